/**
 * What one link has to do with peers. The client asks for certificates with its public key. From
 * then on it gets one for each space that it opens, and the commits come with signatures, so that
 * it can pass both on. The client may also bring updates of other replicas. Each of them is
 * executed under the user in its author's certificate, whoever the client is.
 *
 * Peers know each other's ids before the server does. So a client must prove that it owns an id
 * that was made from a key. Otherwise it could write under the id of another member.
 */
import {
  decodeCertificate, decodeUpdate, encodeCertificate, encodeEntry, encodeMessage, encodePeerMessage,
  isOfKey, isRevokedBy, isSignedUpdate, isTabOf, limits, OxbowError, profileOf, proofOf,
  publicEntry, signableCertificate, signableCommit, signableKey, signablePattern, signableUpdate,
  SignalBudget, type AppDefinition, type Certificate, type CertificateMessage,
  type CertifiedPatterns, type Certify, type CommitEntry, type FixedAddress, type Message,
  type PeerMessage, type ReplicaId, type RevocationsMessage, type Signal, type Signatures,
  type Signed, type SignedUpdate, type SignedUpdates, type SpaceId, type Update, type Updates,
} from '@oxbow/sdk/internal';
import type { Introductions, Present } from './introductions.js';
import type { Author } from '../../space/ledger/author.js';
import { standInFor } from '../../space/ledger/unproved-ids.js';
import type { Certifier } from '../../clients/certifier.js';
import type { RevocationList } from './revocation-list.js';
import type { Turn } from '../../clients/turn.js';
import type { UserQuotas } from '../../clients/user-quotas.js';
import { isTooDeep } from '../../clients/nesting.js';
import {
  asks, hasAll, isMap, packRights, rightTo, unpackRights, withAnswer,
} from '../../clients/rights.js';
import type { Ask, Right } from '../../space/running/right.js';
import type { Claims } from '../../clients/outputs.js';
import { readSealed, withPayload } from './sealed-claims.js';
import { entriesToCertify } from './token-patterns.js';

/** What certified clients need of their group. See `GroupContext`. */
interface PeerParts {
  readonly config: {
    readonly app: AppDefinition;
    readonly history: string;
    readonly date?: (() => number) | undefined;
    readonly hasSpace?: (space: SpaceId) => boolean;
  };
  readonly turn: Turn;
  readonly budgets: { readonly quotas: Pick<UserQuotas, 'isExempt' | 'isUsedUp'> };
  readonly introductions: Introductions;
  readonly revocations: RevocationList;
}

interface Client {
  /** A message with several commits ends at this size. Default: `limits.messageCharsTarget`. */
  readonly messageChars?: number;
  readonly replica: ReplicaId;
  readonly claims: Claims;
  send(frame: string): void;
  /** True if the replica has written in that open space for that user. */
  hasWritten(space: SpaceId, replica: ReplicaId, user: string | null): boolean;
}

/** Returns true if the space would refuse the update, although its signature is valid. */
type CannotSettle = (update: Update, author: Author) => boolean;

/** Each entry is signed once, for all links. */
const signatures = new WeakMap<CommitEntry, Signed>();

export class CertifiedClient implements Present {
  readonly #node: PeerParts;
  readonly #certifier: Certifier;
  readonly #client: Client;
  /** The client's public key, once it has proved that it holds the private one. */
  #key: string | undefined;
  /** When the first of the client's certificates has passed half of its time. */
  #renewAtMs = Infinity;
  /** The list that the client has got last. */
  #revocations: RevocationsMessage | undefined;
  /** The ids of which the client has proved that its user owns them. */
  readonly #provedIds = new Set<ReplicaId>();
  /** Certificates that the client has shown, by space and replica. */
  readonly #shown = new Map<string, Certificate>();
  readonly #authors = new WeakMap<Update, Author>();
  /** The spaces in which the client wants to be introduced to others. */
  readonly #present = new Set<SpaceId>();
  readonly #signals = new SignalBudget();

  constructor(node: PeerParts, certifier: Certifier, client: Client) {
    this.#node = node;
    this.#certifier = certifier;
    this.#client = client;
  }

  /** The client can pass on what it gets, if that is signed. */
  get isCertified(): boolean {
    return this.#key !== undefined;
  }

  /** Returns true if the client gets certificates from now on. Errors: `key-invalid`. */
  certify({ key, signature }: Certify): boolean {
    const { claims: { user } } = this.#client;
    const { app } = this.#node.config;
    const replica = this.#certifier.replicaOf(key);
    const isFor = (whom: string | null): boolean => replica !== undefined &&
      this.#certifier.isSigned({
        key, signature, text: signableKey({ app: app.name, replica, user: whom }),
      });
    if (replica !== this.replica || this.#provedIds.has(replica)) {
      // The proof may come from a file, which anybody may import if no user had signed in. A wrong
      // one does not end the link, because the client would send it again on each link.
      const mayCount = replica !== undefined && this.#provedIds.size < limits.provedIdsMax;
      if (mayCount && (isFor(user) || isFor(null))) this.#provedIds.add(replica);
      return false;
    }
    if (!isFor(user)) {
      throw new OxbowError('key-invalid', `The key does not belong to replica '${this.replica}'. Take the id that belongs to the key.`);
    }
    this.#provedIds.add(this.replica);
    if (user === null) return false;
    this.#key = key;
    this.#sendRevocations();
    return true;
  }

  /**
   * True if the user may write under that id, or name it as an earlier one. Ids that were not made
   * from a key need no proof, because peers never learn them.
   */
  owns(space: SpaceId, id: ReplicaId, user: string | null): boolean {
    const replica = profileOf(id);
    return !isOfKey(replica)
      || (user === this.#client.claims.user && this.#provedIds.has(replica))
      || this.#client.hasWritten(space, replica, user)
      || this.#shown.get(keyOf(space, replica))?.user === user;
  }

  /** Call it when the client needs new certificates, before it gets those of its open spaces. */
  renewPatterns(): void {
    if (this.#revocations) this.send({ ...this.#revocations, patterns: this.#patterns() });
  }

  #sendRevocations(): void {
    const { revocations, turn } = this.#node;
    const [former, list] = [this.#revocations, revocations.of(this.#certifier, turn.elapsedMs)];
    if (list === former) return;
    this.#revocations = list;
    this.renewPatterns();
    // Peers refuse the client's certificates as soon as the key that has signed them is removed.
    if (former !== undefined && former.keys?.[0] !== list.keys?.[0]) this.#renewAtMs = 0;
  }

  /** For updates of the client itself. */
  withoutFalseIds(message: Updates): Updates {
    const { space, updates } = message;
    const believed = (update: Update): Update => (this.#withoutFalseId(space, update) === update
      ? update : { ...update, formerly: update.formerly && standInFor(update.formerly) });
    return { ...message, updates: updates.map(believed) };
  }

  /**
   * Returns the update without `formerly` if nothing proves that its author has used that id.
   * Others may know an update before the server does. With its id in `formerly`, they could take
   * its place. `user`: the author.
   */
  #withoutFalseId(space: SpaceId, update: Update, user = this.#client.claims.user): Update {
    const { formerly } = update;
    const isProved = formerly === undefined || this.owns(space, formerly.replica, user);
    return isProved ? update : { ...update, formerly: undefined };
  }

  /**
   * Call it at each tick. Sends the revocations if they have changed. Returns true once if the
   * client needs new certificates, because its connection lasts long or another key signs.
   */
  takeRenewal(): boolean {
    if (this.isCertified) this.#sendRevocations();
    if (this.#date() < this.#renewAtMs) return false;
    this.#renewAtMs = Infinity;
    this.renewPatterns();
    return true;
  }

  get renewsInMs(): number {
    return this.#renewAtMs - this.#date();
  }

  /** One certificate from a wrong date would end all others on the devices that see it. */
  #date(): number {
    return this.#node.config.date?.() ?? this.#node.turn.now;
  }

  /** `right`: the client's present one. Undefined: the client has no key, or no right. */
  certificateFor(space: SpaceId, right: Right): CertificateMessage | undefined {
    if (right === 'none') return undefined;
    const { claims } = this.#client;
    // The answer of the app's `access` is not sealed in: the rule runs again for each update.
    const isAsked = rightTo(space, claims) !== 'rw' && asks(space, claims);
    const holder = this.#holder(space, { [space]: isAsked ? 'ask' : right });
    if (holder === undefined) return undefined;
    const text = encodeCertificate({
      ...holder, space, right, ...(this.#certifier.isKeeping === true && { isKept: true }),
      rank: this.#raisedRank(space, holder.issuedAt),
    });
    return { kind: 'certificate', text, signature: this.#certifier.sign(signableCertificate(text)) };
  }

  /**
   * Undefined if the date alone outranks the certificate that the client has shown as its own. The
   * date itself stays true, because the end of a certificate and its revocation depend on it.
   */
  #raisedRank(space: SpaceId, issuedAt: number): number | undefined {
    const shown = this.#shown.get(keyOf(space, this.replica));
    if (shown === undefined || shown.vouched !== undefined) return undefined;
    const rank = (shown.rank ?? shown.issuedAt) + 1;
    return rank > issuedAt ? rank : undefined;
  }

  /** Undefined if the token gives no right by itself. */
  #patterns(): CertifiedPatterns | undefined {
    const entries = entriesToCertify(this.#client.claims);
    const [first] = entries;
    const fields = first && this.#holder(ANY_SPACE, { [first.pattern]: first.right });
    if (fields === undefined) return undefined;
    const holder = JSON.stringify(fields);
    return {
      holder,
      entries: entries.map((entry) =>
        ({ ...entry, signature: this.#certifier.sign(signablePattern(entry, holder)) })),
    };
  }

  /** What each certificate says of the client. `few`: sealed in if there are too many rights. */
  #holder(place: string, few: Claims['spaces']): Omit<Certificate, 'space' | 'right'> | undefined {
    const { claims } = this.#client;
    const { config: { app } } = this.#node;
    if (this.#key === undefined || claims.user === null) return undefined;
    const issuedAt = Math.trunc(this.#date());
    this.#renewAtMs = Math.min(this.#renewAtMs, issuedAt + this.#certifier.certificateMs / 2);
    const about = aboutOf(place, this.replica, issuedAt);
    const all = JSON.stringify(packRights(claims.spaces));
    const rights = all.length <= RIGHTS_CHARS_MAX ? all : JSON.stringify(packRights(few));
    return {
      app: app.name, replica: this.replica, key: this.#key, user: claims.user,
      rights: this.#certifier.seal(withPayload(rights, claims.payload), about),
      appVersion: app.version,
      issuedAt, endsAt: issuedAt + this.#certifier.certificateMs,
      ...(this.#certifier.mayVouch(claims.user) && { mayVouch: true }),
    };
  }

  /**
   * The client shows the certificate of a replica whose updates it brings, or its own if that
   * outranks the one that it was sent. Returns undefined if it is not valid, or no longer.
   */
  show({ text, signature }: CertificateMessage): Certificate | undefined {
    const certificate = decodeCertificate(text);
    const { byServer, others } = proofOf(certificate, { text, signature });
    const isValid = certificate.app === this.#node.config.app.name && this.#isOurs(byServer)
      && others.every((check) => this.#certifier.isSigned(check));
    if (!isValid) return undefined;
    const { space, replica } = certificate;
    this.#shown.delete(keyOf(space, replica));
    this.#shown.set(keyOf(space, replica), certificate);
    const [oldest] = this.#shown.keys();
    if (this.#shown.size > limits.certificatesMax && oldest) this.#shown.delete(oldest);
    return certificate;
  }

  /**
   * Checks the signatures, and remembers the author of each update for `authorOf`. `refused`: the
   * signatures of updates that cannot be settled. The client only carries them, so its link goes
   * on. Errors: `bad-message` for an update of the client itself.
   */
  read({ space, updates: signed }: SignedUpdates, cannotSettle: CannotSettle): {
    readonly message: Updates; readonly refused: readonly string[];
  } {
    const updates: Update[] = [];
    const refused: string[] = [];
    for (const one of signed) {
      if (!isSignedUpdate(one)) {
        updates.push(this.#withoutFalseId(space, readUpdate(one.text)));
        continue;
      }
      const update = this.#proved(space, one, cannotSettle);
      if (update === undefined) refused.push(one.signature);
      else updates.push(update);
    }
    return { message: { kind: 'updates', space, updates }, refused };
  }

  #proved(space: SpaceId, one: SignedUpdate, cannotSettle: CannotSettle): Update | undefined {
    try {
      const signed = readUpdate(one.text);
      const author = this.#findAuthor(space, signed, one);
      if (author === undefined || cannotSettle(signed, author)) return undefined;
      const update = this.#withoutFalseId(space, signed, author.user);
      // A carrier could leave out the certificate of the first id, so that the update runs twice.
      const former = update === signed ? undefined : signed.formerly?.replica;
      if (former && !this.#shown.has(keyOf(space, profileOf(former)))) return undefined;
      this.#authors.set(update, author);
      return update;
    } catch (error) {
      if (error instanceof OxbowError) return undefined;
      throw error;
    }
  }

  /** Undefined: the client has made the update itself. */
  authorOf(update: Update): Author | undefined {
    return this.#authors.get(update);
  }

  /**
   * Makes the frame of a message. Commits are signed if the client can pass them on. A very large
   * one stays without a signature. If the client gets arguments or a detail that its peers must not
   * see, it gets the signed commits without them separately.
   */
  encode(message: Message): string {
    if (message.kind !== 'commits' || !this.isCertified || !message.entries.every(isSignable)) {
      return encodeMessage(message);
    }
    const { space, history } = message;
    if (message.entries.some((entry) => publicEntry(entry) !== entry)) {
      this.send(this.signaturesOf(space, message.entries));
      return encodeMessage(message);
    }
    const entries = message.entries.map((entry) => this.#signed(space, entry));
    return encodePeerMessage({ kind: 'signed-commits', space, history, entries });
  }

  /** The signatures of the first of these commits, as many as fit into a message. */
  signaturesOf(space: SpaceId, entries: readonly CommitEntry[]): Signatures {
    const { messageChars = limits.messageCharsTarget } = this.#client;
    const signed: Signed[] = [];
    let chars = 0;
    for (const entry of entries.map(publicEntry)) {
      if (!isSignable(entry)) continue;
      chars += encodeEntry(entry).length;
      if (signed.length > 0 && chars > messageChars) break;
      signed.push(this.#signed(space, entry));
    }
    return { kind: 'signatures', space, history: this.#node.config.history, entries: signed };
  }

  #signed(space: SpaceId, entry: CommitEntry): Signed {
    const known = signatures.get(entry);
    if (known !== undefined) return known;
    const { app, history } = this.#node.config;
    const text = encodeEntry(entry);
    const place = { app: app.name, space, history };
    const signed = { text, signature: this.#certifier.sign(signableCommit(place, text)) };
    signatures.set(entry, signed);
    return signed;
  }

  // Introductions.

  get replica(): ReplicaId {
    return profileOf(this.#client.replica);
  }

  send(message: PeerMessage): void {
    this.#client.send(encodePeerMessage(message));
  }

  /** `space`: one that the client has open. */
  meet(space: SpaceId): void {
    if (!this.isCertified || !this.#signals.take(this.#node.turn.elapsedMs)) return;
    this.#present.add(space);
    this.#node.introductions.add(space, this);
  }

  signal(message: Signal): void {
    if (this.#signals.take(this.#node.turn.elapsedMs)) this.#node.introductions.pass(this, message);
  }

  announce(message: FixedAddress): void {
    if (this.#signals.take(this.#node.turn.elapsedMs)) {
      this.#node.introductions.announce(this, message);
    }
  }

  /** Tells the client, which must be certified, where it can reach others without the server. */
  sendAddresses(space: SpaceId): void {
    const { introductions } = this.#node;
    for (const address of introductions.addressesFor(this.replica, space)) this.send(address);
  }

  leave(space: SpaceId): void {
    if (this.#present.delete(space)) this.#node.introductions.delete(space, this);
  }

  end(): void {
    for (const space of this.#present) this.leave(space);
  }

  // Updates of others.

  /** Undefined: nothing proves who the author is. */
  #findAuthor(
    space: SpaceId, update: Update, { text, signature, history, afterAt }: SignedUpdate,
  ): Author | undefined {
    const { config: { app }, turn, budgets: { quotas } } = this.#node;
    const replica = profileOf(update.id.replica);
    const certificate = this.#shown.get(keyOf(space, replica));
    const isItsOwn = certificate !== undefined && update.rescued !== true
      && isTabOf(replica, update.id.replica) && this.#isFromHere(history, update)
      && this.#certifier.isSigned({
        key: certificate.key, signature,
        text: signableUpdate({ app: app.name, space, history, afterAt }, certificate.user, text),
      });
    if (!isItsOwn) return undefined;
    const { user, vouched } = certificate;
    // A replica that another one has vouched for can do no more than that one.
    const by = vouched?.by ?? certificate;
    const claims = { user: by.user, ...this.#sealedIn(by) };
    const isVoid = isRevokedBy(this.#certifier.revocations, certificate)
      || (by.user !== user && !this.#certifier.mayVouch(by.user));
    const rightOf = (whom: string, other: SpaceId, ask: Ask | undefined): Right => {
      const given = this.#certifier.rightOf?.(whom, other) ?? rightTo(other, claims);
      return withAnswer(given, other, { user: whom, spaces: claims.spaces }, ask);
    };
    const right = (other: SpaceId, ask?: Ask): Right => {
      if (isVoid || isMap(other, this.#node.config)) return 'none';
      const own = rightOf(user, other, ask);
      return by.user === user ? own : common(own, rightOf(by.user, other, ask));
    };
    return {
      replica, user, isCertified: true, afterAt, signature, mayWrite: right(space) === 'rw',
      hasUsedQuota: by.user === user && !isVoid && quotas.isExempt(claims, space)
        ? undefined : () => quotas.isUsedUp(by.user, turn.now),
      rightTo: right,
      // The claims of a voucher say nothing about another user.
      payload: by.user === user ? claims.payload : undefined,
      hasAll: (other) => by.user === user && right(other) !== 'none' && hasAll(other, claims),
    };
  }

  /** The rights and claims of the replica's user when the certificate was issued. */
  #sealedIn(
    { space, replica, issuedAt, right, rights, pattern }: Certificate,
  ): Pick<Claims, 'spaces' | 'payload'> {
    const about = aboutOf(pattern === undefined ? space : ANY_SPACE, replica, issuedAt);
    const all = this.#certifier.unseal(rights, about);
    const named = { [pattern ?? space]: right };
    if (all === undefined) return { spaces: named };
    const sealed = readSealed(all);
    const spaces = unpackRights(sealed.spaces);
    return { ...sealed, spaces: pattern === undefined ? spaces : { ...named, ...spaces } };
  }

  /** An author who had seen no commit could not know the history. */
  #isFromHere(history: string, { context }: Update): boolean {
    return history === this.#node.config.history || (history === '' && context.csn === 0);
  }

  #isOurs(signed: Signed): boolean {
    return this.#certifier.publicKeys.some((key) => this.#certifier.isSigned({ ...signed, key }));
  }
}

/** What both rights allow. */
function common(a: Right, b: Right): Right {
  if (a === b || b === 'rw') return a;
  return a === 'rw' ? b : 'none';
}

/** Above this length, a certificate names only the right to its own space. */
const RIGHTS_CHARS_MAX = 1_024;

/** Beside its signature, the text of a commit stands in quotes. It may take twice as many chars. */
const SIGNED_ENTRY_CHARS_MAX = (limits.frameCharsMax - limits.envelopeChars) / 2;

const isSignable = (entry: CommitEntry): boolean =>
  signatures.has(entry) || encodeEntry(entry).length <= SIGNED_ENTRY_CHARS_MAX;

/** Stands for the space in what the patterns of a token have in common. */
const ANY_SPACE = '*';

const aboutOf = (space: string, replica: ReplicaId, issuedAt: number): string =>
  `${space} ${replica} ${issuedAt}`;

const keyOf = (space: SpaceId, replica: ReplicaId): string => `${space} ${replica}`;

/** Errors: `bad-message`. */
function readUpdate(text: string): Update {
  if (!isTooDeep(text)) return decodeUpdate(text);
  throw new OxbowError('bad-message', 'Cannot read an update: it is nested too deeply.');
}
