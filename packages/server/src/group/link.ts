/**
 * The connection of one client (a link). It handles the client's first message with the token, its
 * rights, the spaces that it has opened, and updates that must wait because the log is full. No
 * message can do more than its sender has the right to. An invalid message closes this connection
 * with an error code, and disturbs no other client.
 */
import {
  BARRIERS_SINCE, LinkExchanges, OxbowError, decodeMessage, decodePeerMessage, encodeMessage,
  encodePastPage, encodePeerMessage, invariant, isPeerFrame, limits as protocolLimits,
  negotiateVersion, readPastQuestion, unreachable,
} from '@oxbow/sdk/protocol';
import type {
  Barrier, Fail, Hello, Message, ReplicaId, SignedUpdates, SpaceId, SpaceMessage, Unsigned, Update,
  Updates,
} from '@oxbow/sdk/protocol';
import type { Author, SpaceActor } from '../space/actor.js';
import type { PastFound } from '../space/state-store.js';
import { AwaitedSpaces } from './awaited-spaces.js';
import { CertifiedClient } from './certified-client.js';
import type { NodeParts } from './config.js';
import { refusalOf } from '../clients/greeting.js';
import type { Group, Refused } from './group.js';
import { isTooDeep } from '../clients/nesting.js';
import type { Claims, LinkId, Refusal } from '../clients/outputs.js';
import type { PastReader } from './past-reads.js';
import { hasAll, includesRead, isExpired, isMap, rightTo } from '../clients/rights.js';
import type { Right } from '../clients/rights.js';
import { SpaceFeed } from './space-feed.js';
import { WaitingUpdates } from './waiting-updates.js';
import type { WaitingMessage } from './waiting-updates.js';

/** What a connection reports to the server. */
export interface LinkOwner {
  /** The connection has something to send. Call `pump` at the end of the turn. */
  pumpSoon(link: Link): void;
  /**
   * The link calls this when more or fewer updates wait in it: `byChars` is the difference in
   * characters. The machine calls the link's `drainWaiting` later, when it has time for them.
   * Returns false if too many updates wait in all links together.
   */
  waitingChanged(link: Link, byChars: number): boolean;
  ended(link: Link, code: string): void;
}

type Phase =
  | { readonly kind: 'greeting' }
  | { readonly kind: 'verifying'; readonly hello: Hello; readonly version: number }
  | {
      readonly kind: 'live';
      readonly hello: Hello;
      readonly version: number;
      readonly claims: Claims;
    }
  | { readonly kind: 'ended' };

/** The messages that a client may send before its token is checked. Others are not even decoded. */
const EARLY: ReadonlySet<Message['kind']> = new Set(['hello', 'ping', 'pong', 'fail']);

export class Link implements PastReader {
  readonly id: LinkId;
  readonly #node: NodeParts;
  readonly #group: Group;
  readonly #owner: LinkOwner;
  readonly #exchanges: LinkExchanges;
  /** Undefined: the server does not certify replicas. */
  #certified: CertifiedClient | undefined;
  readonly #openedMs: number;
  #phase: Phase = { kind: 'greeting' };
  #isPassed = false;
  /**
   * The client. It is known when its token was accepted, and is remembered after the connection has
   * ended.
   */
  #client: { readonly replica: ReplicaId; readonly user: string | null } | undefined;
  /** The user named by a token that was refused. It is only written to the log. */
  #refusedUser: string | undefined;
  /** The spaces that the client has opened, or has asked to open. */
  readonly #spaces = new Set<SpaceId>();
  /** For each open space, the object that exchanges its commits and updates with the client. */
  readonly #feeds = new Map<SpaceId, SpaceFeed>();
  #heardMs: number;
  #beatMs: number;
  readonly #waiting = new WaitingUpdates();
  readonly #awaited: AwaitedSpaces;
  #barriersWaiting = 0;
  #pastsWaiting = 0;
  /**
   * How often events have happened that a client can cause without end. Only the first one is
   * logged at once.
   */
  readonly #noted = new Map<string, number>();

  constructor(id: LinkId, node: NodeParts, group: Group, owner: LinkOwner) {
    this.id = id;
    this.#node = node;
    this.#group = group;
    this.#owner = owner;
    this.#awaited = new AwaitedSpaces(
      group.spaces, () => this.user, node.config.limits.retryMs);
    this.#openedMs = node.turn.elapsedMs;
    this.#heardMs = this.#openedMs;
    this.#beatMs = this.#openedMs;
    this.#exchanges = new LinkExchanges({
      send: (frame) => this.#send(frame),
      encode: (message) => this.#certified?.encode(message) ?? encodeMessage(message),
      wanted: (space) => this.#onWanted(space),
      failed: ({ code, space }) => this.#onFailed(space, code),
      refused: ({ code, space }) => this.#onRefused(space, code),
      left: (space) => this.#leave(space),
      pumpSoon: () => owner.pumpSoon(this),
    });
  }

  get replica(): ReplicaId | undefined {
    return this.#client?.replica;
  }

  get user(): string | null | undefined {
    return this.#client?.user;
  }

  /**
   * The client, for the log. If the client was refused, only the user is known that its token
   * names.
   */
  get who(): { readonly user: string | null | undefined; readonly replica: ReplicaId | undefined } {
    return { user: this.#client?.user ?? this.#refusedUser, replica: this.#client?.replica };
  }

  get waitingChars(): number {
    return this.#waiting.chars;
  }

  /**
   * True if the next update that waits here needs spaces that are still being read from disk, or
   * waits for other groups.
   */
  get awaitsSpaces(): boolean {
    return this.#awaited.isWaiting;
  }

  // Take in a frame.

  /** Handles a message of the client. Never throws. */
  onFrame(frame: string): void {
    this.#guarded(() => {
      if (this.#phase.kind === 'ended') return;
      this.#heardMs = this.#node.turn.elapsedMs;
      if (this.#certified !== undefined && isPeerFrame(frame)) {
        return this.#onPeerFrame(frame, this.#certified);
      }
      const message = this.#decoded(frame);
      if (message !== undefined) this.#onMessage(message, frame.length);
    });
  }

  #decoded(frame: string): Message | undefined {
    if (isTooDeep(frame)) {
      this.refuse(TOO_DEEP);
      return undefined;
    }
    try {
      return decodeMessage(frame, this.#phase.kind === 'live' ? undefined : EARLY);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      this.refuse(error);
      return undefined;
    }
  }

  #onPeerFrame(frame: string, client: CertifiedClient): void {
    if (isTooDeep(frame)) return this.refuse(TOO_DEEP);
    try {
      const message = decodePeerMessage(frame);
      switch (message.kind) {
        case 'certify':
          if (!client.certify(message)) return;
          for (const space of this.#feeds.keys()) this.#sendCertificate(space);
          return;
        case 'certificate':
          return client.show(message);
        case 'signed-updates':
          return this.#onSignedUpdates(message, frame.length, client);
        case 'unsigned':
          return this.#sendSignatures(message, client);
        case 'present':
          if (this.#feeds.has(message.space)) client.meet(message.space);
          return;
        case 'signal':
          return client.signal(message);
        case 'address':
          return client.announce(message);
        case 'revocations':
        case 'signed-commits':
        case 'refused':
        case 'signatures':
        case 'prove':
        case 'members':
        case 'withheld':
        case 'digests':
        case 'rival':
        case 'hand-over':
        case 'taken':
          return this.#unexpected(message.kind);
      }
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      this.refuse(error);
    }
  }

  #onSignedUpdates(signed: SignedUpdates, chars: number, client: CertifiedClient): void {
    const { space } = signed;
    const feed = this.#feeds.get(space);
    const { message, refused } = client.read(signed, (update, author) =>
      feed?.cannotSettle(update, author) === true);
    if (refused.length > 0) this.#giveBack(space, refused);
    this.#onSpaceMessage(message, chars);
  }

  #giveBack(space: SpaceId, signatures: readonly string[]): void {
    this.#note('carried-refused', { space, updates: signatures.length });
    this.#send(encodePeerMessage({ kind: 'refused', space, signatures }));
    // The client would wait for the outcomes of these updates before it sends many more.
    this.#exchanges.restart(space);
  }

  /** The replica asks again when it has the answer, so it cannot make the server send much. */
  #sendSignatures({ space, csn }: Unsigned, client: CertifiedClient): void {
    const feed = client.isCertified ? this.#feeds.get(space) : undefined;
    const kept = feed?.entriesAfter(csn, SIGNED_AT_ONCE);
    const entries = kept === undefined || kept === 'trimmed' ? [] : kept;
    this.#send(encodePeerMessage(client.signaturesOf(space, entries)));
  }

  #sendCertificate(space: SpaceId): void {
    // The replica gets another id when it writes. Nobody could settle what it signs with this one.
    if (this.#feeds.get(space)?.isAnothers() === true) return;
    const certificate = this.#certified?.certificateFor(space);
    if (certificate === undefined) return;
    this.#send(encodePeerMessage(certificate));
    this.#certified?.sendAddresses(space);
  }

  #onMessage(message: Message, chars: number): void {
    switch (message.kind) {
      case 'hello':
        return this.#onHello(message);
      case 'ping':
        return this.#send(PONG);
      case 'pong':
        return;
      case 'welcome':
      case 'barrier-at':
      case 'barrier-failed':
        return this.#unexpected(message.kind);
      case 'barrier':
        return this.#onBarrier(message);
      case 'ack':
        return this.#exchanges.onMessage(message, chars, this.#node.turn.elapsedMs);
      case 'fail':
        // If the message names no space, the client wants to end the whole connection.
        if (message.space === undefined) return this.end('client-refused');
        return this.#onSpaceMessage({ ...message, space: message.space }, chars);
      case 'updates':
        return this.#onSpaceMessage(this.#certified?.withoutFalseIds(message) ?? message, chars);
      default:
        return this.#onSpaceMessage(message, chars);
    }
  }

  #onSpaceMessage(message: SpaceMessage, chars: number): void {
    const self = this.#phase;
    if (self.kind !== 'live') return this.#unexpected(message.kind);
    if (this.#isExpired(self.claims)) return;
    if (message.kind === 'updates') return this.#onUpdates(message, chars);
    if (message.kind === 'leave' && !this.#exchanges.has(message.space)) {
      this.#leave(message.space);
    }
    this.#toExchanges(message, chars);
  }

  #onUpdates(message: Updates, chars: number): void {
    this.#node.tally.add('updates_received', message.updates.length);
    const whole = { message, chars, isRest: false };
    const mustWait = !this.#waiting.isEmpty || this.#isFull;
    const rest = mustWait ? whole : this.#take(whole);
    if (rest !== undefined) this.#wait(rest);
  }

  /** Executes updates. Returns those that must wait, because the turn has no time for them. */
  #take({ message, chars, isRest }: WaitingMessage): WaitingMessage | undefined {
    this.#toExchanges(message, isRest ? 0 : chars);
    const updates = this.#feeds.get(message.space)?.takeLeftOver() ?? NONE;
    if (updates.length === 0) return undefined;
    return { message: { ...message, updates }, chars, isRest: true };
  }

  #toExchanges(message: SpaceMessage, chars: number): void {
    this.#exchanges.onMessage(message, chars, this.#node.turn.elapsedMs);
    this.#refuseIfAhead(message.space);
  }

  #refuseIfAhead(space: SpaceId): void {
    if (this.#feeds.get(space)?.isClientAhead !== true) return;
    this.#leave(space);
    this.#node.outputs.log('error', 'history-ahead', { link: this.id, ...this.who, space });
    this.#exchanges.refuse(space, 'history-ahead', AHEAD);
  }

  // Updates that wait.

  /**
   * True if updates must wait: the log is full, a space is still being read, or this user has used
   * up their part of the turn.
   */
  get #isFull(): boolean {
    return this.awaitsSpaces || this.#group.isFull || this.#node.turn.isSpent(this.user);
  }

  #wait(waiting: WaitingMessage): void {
    this.#waiting.push(waiting);
    const isRoom = this.#owner.waitingChanged(this, waiting.chars);
    if (this.#waiting.chars > this.#node.config.limits.waitingCharsPerLinkMax) {
      return this.refuse({
        code: 'window-exceeded', message: 'More was sent than flow control allows.',
      });
    }
    if (!isRoom) this.refuse({ code: 'server-busy', isPassing: true, message: 'Too much waits.' });
  }

  /** Executes the updates that wait, as long as the server has time for them. */
  drainWaiting(): void {
    this.#guarded(() => {
      // The token has expired since these updates arrived. They are not rejected: the client sends
      // them again when it has connected with a new token.
      if (this.#phase.kind === 'live' && this.#isExpired(this.#phase.claims)) return;
      const takenChars = this.#waiting.drain(
        () => this.#phase.kind !== 'ended' && !this.#isFull,
        (waiting) => this.#take(waiting),
      );
      if (this.#waiting.isEmpty) this.#awaited.letGo();
      this.#owner.waitingChanged(this, -takenChars);
    });
  }

  // Tell the client.

  spaceChanged(space: SpaceId): void {
    this.#guarded(() => this.#exchanges.changed(space));
  }

  /**
   * Sends the commits that the client lacks, as far as the protocol allows without an
   * acknowledgement. Returns the length of what was sent.
   */
  pump(): number {
    if (this.#phase.kind !== 'live') return 0;
    return this.#guarded(() => this.#exchanges.pump(this.#node.turn.elapsedMs)) ?? 0;
  }

  #send(frame: string): void {
    this.#node.tally.add('frames_sent');
    this.#node.outputs.send(this.id, frame);
  }

  // Greeting.

  /**
   * Handles the client's first message. Networks may repeat messages, so a repeated one is ignored.
   */
  #onHello(hello: Hello): void {
    const self = this.#phase;
    switch (self.kind) {
      case 'greeting':
        if (this.#greet(hello)) this.#node.outputs.verify(this.id, hello.token, hello.replica);
        return;
      case 'verifying':
      case 'live':
        return self.hello.replica === hello.replica ? undefined : this.#unexpected('second hello');
      case 'ended':
        return;
      default:
        return unreachable(self);
    }
  }

  /** The hello of a client whose token was already verified. Call `onVerified` next. */
  onPassed(hello: Hello): void {
    this.#isPassed = true;
    this.#greet(hello);
  }

  /** True: the link comes from the front of a node, which logs the client's coming and going. */
  get isPassed(): boolean {
    return this.#isPassed;
  }

  /** Returns false if the client is refused. */
  #greet(hello: Hello): boolean {
    const refused = this.#group.closedFor ?? refusalOf(hello, this.#node.config.app);
    if (refused === undefined) {
      this.#phase = { kind: 'verifying', hello, version: negotiateVersion(hello.versions) };
    } else this.refuse(refused);
    return refused === undefined;
  }

  /**
   * Called when the token was checked. If the client may stay, returns what the token says, and the
   * caller must call `welcome`. Returns undefined if the client was refused.
   */
  onVerified(result: Claims | Refusal): Claims | undefined {
    return this.#guarded(() => {
      const self = this.#phase;
      if (self.kind !== 'verifying') return undefined;
      if ('code' in result) {
        this.#refusedUser = result.user;
        this.refuse(result);
        return undefined;
      }
      if (Object.keys(result.spaces).length > this.#node.config.limits.claimPatternsMax) {
        this.refuse({ code: 'token-invalid', message: 'The token names too many spaces. Use patterns.' });
        return undefined;
      }
      if (this.#isExpired(result)) return undefined;
      const { hello, version } = self;
      this.#phase = { kind: 'live', hello, version, claims: result };
      this.#client = { replica: hello.replica, user: result.user };
      return result;
    });
  }

  welcome(): void {
    const self = this.#phase;
    invariant(self.kind === 'live', 'only a verified client is welcome');
    const { hello: { replica }, version, claims } = self;
    const { user } = claims;
    const { app: { version: appVersion }, certifier } = this.#node.config;
    this.#certified = certifier && new CertifiedClient(this.#node, certifier, {
      replica, claims, send: (frame) => this.#send(frame),
      hasWritten: (space, id, whom) => this.#feeds.get(space)?.hasWritten(id, whom) === true,
    });
    this.#send(encodeMessage({
      kind: 'welcome', version, replica, user, appVersion,
      ...(certifier && { keys: certifier.publicKeys }),
    }));
  }

  // Spaces.

  #onWanted(space: SpaceId): void {
    const self = this.#phase;
    if (self.kind !== 'live') return;
    if (!includesRead(this.#rightTo(space, self.claims))) {
      this.#note('space-forbidden', { space });
      return this.#exchanges.refuse(space, 'forbidden', `You have no right to '${space}'.`);
    }
    this.#spaces.add(space);
    this.#group.spaces.want(space, this);
  }

  spaceReady(actor: SpaceActor): void {
    const self = this.#phase;
    if (self.kind !== 'live') return;
    const { space } = actor;
    const holder = new SpaceFeed(actor, this.#group, this.#node, {
      author: () => this.#author(space), awaited: this.#awaited,
      authorOf: (update) => this.#certified?.authorOf(update),
      owns: (replica, user) => this.#certified?.owns(space, replica, user) ?? true,
      isCertified: () => this.#certified?.isCertified === true,
      giveBack: (signature) => this.#giveBack(space, [signature]),
    });
    this.#feeds.set(space, holder);
    this.#guarded(() => {
      this.#sendCertificate(space);
      this.#exchanges.open(space, { holder, wants: 'updates', peer: self.hello.replica });
      this.#refuseIfAhead(space);
    });
  }

  spaceRefused(space: SpaceId, code: string, message: string, isPassing: boolean): void {
    this.#spaces.delete(space);
    this.#feeds.delete(space);
    this.#certified?.leave(space);
    const retryMs = isPassing ? this.#node.config.limits.retryMs : undefined;
    this.#exchanges.refuse(space, code, message, retryMs);
  }

  #leave(space: SpaceId): void {
    this.#spaces.delete(space);
    this.#feeds.delete(space);
    this.#certified?.leave(space);
    this.#group.spaces.leave(space, this);
  }

  #rightTo(space: SpaceId, claims: Claims): Right {
    return isMap(space, this.#node.config) ? 'none' : rightTo(space, claims);
  }

  /** Returns the client as the author of updates in this space, with its present rights. */
  #author(space: SpaceId): Author {
    const self = this.#phase;
    invariant(self.kind === 'live', 'only a live link has an author');
    const { turn, budgets: { quotas } } = this.#node;
    const { hello: { replica }, claims } = self;
    // An update over several groups runs again later. By then the token may have expired, but the
    // server took the update while it was valid.
    const hasExpired = isExpired(claims, turn.now);
    const mayWrite = rightTo(space, claims) === 'rw' && !hasExpired;
    const hasUsedQuota = (): boolean => quotas.isUsedUp(claims.user, turn.now);
    return {
      replica, user: claims.user, mayWrite, hasUsedQuota,
      rightTo: (other) => (hasExpired ? 'none' : this.#rightTo(other, claims)),
      hasAll: (other) => !hasExpired &&
        this.#rightTo(other, claims) !== 'none' && hasAll(other, claims),
    };
  }

  #onFailed(space: SpaceId, code: string): void {
    if (code === 'commit-out-of-order' && this.#feeds.get(space)?.oweBase() === true) {
      return this.#exchanges.restart(space);
    }
    this.#note('client-refused', { code, space });
  }

  #onRefused(space: SpaceId, code: string): void {
    this.#node.tally.add('updates_refused');
    this.#note('update-refused', { replica: this.replica, space, code });
  }

  // Barriers.

  /**
   * The client asks which commit its data must include to be up to date. Its right to read was
   * checked when it opened the space.
   */
  #onBarrier({ space, id, past, reserves }: Barrier): void {
    const self = this.#phase;
    const isKnown = self.kind === 'live' && self.version >= BARRIERS_SINCE;
    if (!isKnown) return this.#unexpected('barrier');
    if (this.#isExpired(self.claims)) return;
    this.#barriersWaiting += 1;
    if (!this.#exchanges.has(space)) return this.barrierFailed(space, id, 'space-not-open');
    if (this.#barriersWaiting > protocolLimits.barriersPerLinkMax) {
      return this.barrierFailed(space, id, 'too-many-barriers');
    }
    if (past !== undefined) return this.#onPast(space, id, past);
    if (reserves !== undefined && hasAll(space, self.claims)) {
      this.#group.reservations[reserves ? 'reserve' : 'release'](space, self.hello.replica);
    }
    this.#group.barriers.ask({ guest: this, space, id });
  }

  barrierReached(space: SpaceId, id: number, csn: number): void {
    this.#barriersWaiting -= 1;
    if (this.#phase.kind === 'ended') return;
    const isUnbound = this.#isUnbound(space, csn) ? true : undefined;
    this.#send(encodeMessage({ kind: 'barrier-at', space, id, csn, isUnbound }));
  }

  /** See `BarrierAt.isUnbound`. Within one group, timestamps are always in order. */
  #isUnbound(space: SpaceId, csn: number): boolean {
    const { hasSpace, hasPassed } = this.#node.config;
    if (hasSpace === undefined || csn === 0) return false;
    const kept = this.#group.spaces.actor(space)?.entriesAfter(csn - 1, 1);
    const lastUs = kept === 'trimmed' ? undefined : kept?.[0]?.timestampUs;
    return hasPassed?.(lastUs ?? 0) === false;
  }

  barrierFailed(space: SpaceId, id: number, code: string, past?: number): void {
    this.#barriersWaiting -= 1;
    if (this.#phase.kind === 'ended') return;
    this.#send(encodeMessage({ kind: 'barrier-failed', space, id, code, past }));
  }

  // The past.

  /** The client asks for rows as they were. */
  #onPast(space: SpaceId, id: number, past: unknown): void {
    const question = readPastQuestion(past);
    if (question === undefined) {
      return this.refuse({ code: 'bad-message', message: 'Cannot read the question about the past.' });
    }
    this.#pastsWaiting += 1;
    if (this.#pastsWaiting > protocolLimits.pastsPerLinkMax) {
      return this.pastFailed(space, id, 'too-many-reads');
    }
    const { at: atUs, after, isNow } = question;
    this.#group.past.ask({ reader: this, space, id, atUs, after, isNow });
  }

  pastFound(space: SpaceId, id: number, found: PastFound): void {
    if (found.kind === 'off') return this.pastFailed(space, id, 'history-off');
    if (found.kind === 'missing') {
      const since = found.sinceUs === Infinity ? undefined : found.sinceUs;
      return this.pastFailed(space, id, 'history-missing', since);
    }
    this.#pastsWaiting -= 1;
    this.#barriersWaiting -= 1;
    if (this.#phase.kind === 'ended') return;
    const form = this.#feeds.get(space)?.formRow;
    this.#send(encodePastPage({ kind: 'barrier-at', space, id, csn: 0 }, { ...found, form }));
  }

  pastFailed(space: SpaceId, id: number, code: string, since?: number): void {
    this.#pastsWaiting -= 1;
    this.barrierFailed(space, id, code, since);
  }

  // Time.

  tick(): void {
    this.#guarded(() => {
      const self = this.#phase;
      if (self.kind === 'ended') return;
      const { turn: { elapsedMs }, config: { limits: { helloMs, silentMs } } } = this.#node;
      if (self.kind !== 'live') {
        if (elapsedMs - this.#openedMs < helloMs) return;
        return this.refuse({ code: 'hello-timeout', message: 'No hello in time, or no verdict on its token.' });
      }
      if (elapsedMs - this.#heardMs >= silentMs) {
        return this.refuse({ code: 'link-silent', message: 'Nothing was heard for too long: ping more often.' });
      }
      if (this.#isExpired(self.claims)) return;
      if (this.#exchanges.tick(elapsedMs) === 'stalled') {
        return this.refuse({ code: 'link-stalled', message: 'What was sent is not acknowledged.' });
      }
      if (this.#certified?.takeRenewal() === true) {
        for (const space of this.#feeds.keys()) this.#sendCertificate(space);
      }
      if (elapsedMs - this.#beatMs < protocolLimits.pingIntervalMs) return;
      this.#beatMs = elapsedMs;
      this.#exchanges.beat(elapsedMs);
    });
  }

  #isExpired(claims: Claims): boolean {
    if (!isExpired(claims, this.#node.turn.now)) return false;
    this.refuse({ code: 'token-expired', message: 'The token has expired. Come back with a new one.' });
    return true;
  }

  // The end.

  #unexpected(what: string): void {
    this.refuse({ code: 'unexpected-message', message: `'${what}' is not expected here.` });
  }

  /** Sends the reason to the client, and closes the connection. */
  refuse(why: Refused): void {
    if (this.#phase.kind === 'ended') return;
    const { code, message, isPassing, redirect } = why;
    const { retryMs = this.#node.config.limits.retryMs } = why;
    const fail: Fail = {
      kind: 'fail', code, message: message.slice(0, protocolLimits.textCharsMax),
      ...(isPassing === true ? { retryMs } : {}),
      ...(redirect === undefined ? {} : { redirect }),
    };
    this.#send(encodeMessage(fail));
    this.end(code);
  }

  /** Closes the connection without sending a reason. */
  end(code: string): void {
    if (this.#phase.kind === 'ended') return;
    this.#phase = { kind: 'ended' };
    this.#owner.waitingChanged(this, -this.#waiting.clear());
    this.#awaited.letGo();
    this.#certified?.end();
    for (const space of this.#spaces) this.#group.spaces.leave(space, this);
    for (const [event, count] of this.#noted) {
      if (count > 1) this.#node.outputs.log('info', event, { link: this.id, user: this.user, count });
    }
    this.#owner.ended(this, code);
  }

  /**
   * Logs an event that a client can cause without end. The first one is logged at once, and the
   * number of all when the connection ends.
   */
  #note(event: string, fields: Readonly<Record<string, unknown>>): void {
    const count = (this.#noted.get(event) ?? 0) + 1;
    this.#noted.set(event, count);
    if (count > 1) return;
    this.#node.outputs.log('info', event, { link: this.id, user: this.user, ...fields });
  }

  /**
   * Runs `task`, and closes this connection if it throws. So a bug that one client triggers does
   * not affect the others.
   */
  #guarded<T>(task: () => T): T | undefined {
    try {
      return task();
    } catch (error) {
      const { message, stack } = error instanceof Error ? error : new Error(String(error));
      this.#node.outputs.log('error', 'internal-error', { link: this.id, reason: message, stack });
      this.refuse({ code: 'internal-error', message: 'The server failed on this link. Its log says why.', isPassing: true });
      return undefined;
    }
  }
}

const AHEAD =
  'You hold commits of this history that the server does not: it was set back to an older state. Its operator must give the state a new history.';
const TOO_DEEP: Refused = {
  code: 'bad-message', message: 'Cannot read the frame: it is nested too deeply.',
};
const NONE: readonly Update[] = [];
/** Signing so many commits takes about as long as executing a few updates. */
const SIGNED_AT_ONCE = 64;
const PONG = encodeMessage({ kind: 'pong' });
