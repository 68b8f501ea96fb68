/**
 * The connections to servers that certify replicas. From such a server we get certificates and
 * signed commits, to pass them on when it is away. We bring it the updates of others, too, and it
 * introduces us to other members of our spaces.
 *
 * A session needs half a minute to give up a server that has fallen silent. Peers begin long before
 * that (pulse.ts), and the connection stays, because it may only be slow.
 */
import type { AppDefinition } from '../../../model/index.js';
import {
  decodeCertificate, decodeEntry, decodeMessage, decodePeerMessage, encodeMessage,
  encodePeerMessage, encodeUpdate, isOfKey, isPeerFrame, isTabOf, OxbowError, profileOf,
  signableKey, type Message, type PeerMessage, type ReplicaId, type Signed, type SpaceId,
  type Update, type Unsigned, type Welcome,
} from '../../../protocol/index.js';
import type { CertifiedPatterns } from '../../../protocol/wire/signed.js';
import * as limits from '../../../protocol/data/limits.js';
import { kindNamedIn } from '../../../protocol/wire/frames.js';
import type { SyncLinkConfig } from '../../../replica/links/sync-link.js';
import type { Session } from '../../../replica/links/session.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import type { Addresses } from './addresses.js';
import type { Certificates } from './space/certificates.js';
import type { Meetings } from './meetings.js';
import type { PeerOutputs } from './outputs.js';
import { Pulse } from './pulse.js';
import type { Signatures } from './signatures.js';
import type { SignedSpace } from './space/signed-space.js';
import { carrierView } from './carrier-view.js';

export interface ServerLinksConfig<A extends AppDefinition> {
  readonly machine: ReplicaMachine<A>;
  readonly out: Pick<PeerOutputs, 'publicKeyOf' | 'ids' | 'hasNextKey'>;
  /** Where others reach this replica without an introduction. */
  readonly address: string | undefined;
  readonly addresses: Addresses;
  readonly spaces: ReadonlyMap<SpaceId, SignedSpace>;
  readonly certificates: Certificates;
  readonly signatures: Signatures;
  readonly meetings: Meetings;
  /** True if this replica could go on with peers. Otherwise pings would only cost battery. */
  readonly hasPeers: () => boolean;
  /** The server has certified us in that space. */
  readonly certified: () => void;
  /** The server has said that our user may not read that space. */
  readonly forbidden: (space: SpaceId) => void;
  /** The server has sent its list of revoked certificates, and what our token gives us. */
  readonly revoked: (list: Signed, patterns: CertifiedPatterns | undefined) => void;
  /** Called when other replicas may get more updates or commits of that space from us. */
  readonly changed: (space: SpaceId) => void;
}

interface Server {
  readonly link: LinkId;
  readonly replica: ReplicaId;
  /** The replicas whose certificates the server has got since we opened the space on this link. */
  readonly shown: Map<SpaceId, Set<ReplicaId>>;
  /** How many of our keys the server must still hear of. */
  toProve: number;
  /**
   * The frames of the exchange that wait for those proofs. The server signs only for a replica that
   * it has certified, so an earlier `open` would bring commits that we could not pass on.
   */
  held: string[] | undefined;
  /** The keys in the proofs from imported files that the server has got. */
  readonly proved: Set<string>;
  /** The spaces for which it has certified us, each with our open question for signatures. */
  readonly asked: Map<SpaceId, Question | undefined>;
  readonly pulse: Pulse;
}

interface Question extends Pick<Unsigned, 'before'> {
  readonly atMs: number;
}

export class ServerLinks<A extends AppDefinition> {
  readonly #config: ServerLinksConfig<A>;
  readonly #servers = new Map<LinkId, Server>();
  /** The server would certify us, but our id was not made from a key. */
  #needsKey: Session | undefined;
  /** True if we want to be introduced to others. */
  #isPresent = false;
  /** When the last server was lost, or when the replica started. */
  #lostMs = 0;
  #tickedMs = 0;

  constructor(config: ServerLinksConfig<A>) {
    this.#config = config;
  }

  /** True if no server has been there or has answered for a while. A short loss does not count. */
  get areGone(): boolean {
    if (this.#servers.size > 0) return this.areSilent;
    return this.#config.machine.now >= this.#lostMs + limits.resumeMs;
  }

  /** True if there are links to servers, and none of them answers. */
  get areSilent(): boolean {
    return this.#servers.size > 0 && [...this.#servers.keys()].every((link) => this.isSilent(link));
  }

  isSilent(link: LinkId): boolean {
    return this.#servers.get(link)?.pulse.isSilent === true;
  }

  /** True if the servers are gone, or if none of them reaches the leader of the space. */
  cannotServe({ space, replica: { profile } }: OpenSpace): boolean {
    let isRefused = false;
    for (const { replica, leaderless, isLive } of this.#config.machine.sessions.all) {
      if (leaderless.has(space)) isRefused = true;
      else if (isLive && replica === profile) return this.areGone;
    }
    return isRefused || this.areGone;
  }

  get deadlineMs(): number {
    const { machine: { now }, spaces } = this.#config;
    if (this.#servers.size === 0) return this.areGone ? Infinity : this.#lostMs + limits.resumeMs;
    let next = Math.min(...this.#watched.map(({ pulse }) => pulse.deadlineMs));
    for (const { updates: { carryAtMs } } of spaces.values()) {
      if (carryAtMs > now) next = Math.min(next, carryAtMs);
    }
    return next;
  }

  get #watched(): readonly Server[] {
    return this.#config.hasPeers() ? [...this.#servers.values()] : [];
  }

  has(link: LinkId): boolean {
    return this.#servers.has(link);
  }

  say(link: LinkId, message: PeerMessage): void {
    if (this.#servers.has(link)) this.#config.machine.out.send(link, encodePeerMessage(message));
  }

  /** Returns how to treat the connection, if the server certifies replicas. */
  onWelcome(
    session: Session, link: LinkId, { keys, user }: Welcome,
  ): Partial<Pick<SyncLinkConfig, 'role' | 'encode' | 'send'>> | undefined {
    const { machine, out, spaces, certificates, signatures } = this.#config;
    if (keys === undefined) return undefined;
    certificates.trust(keys);
    const { replica } = session;
    const server: Server = {
      link, replica, shown: new Map(), toProve: 0, proved: new Set(), asked: new Map(),
      held: undefined, pulse: new Pulse(TIMES, machine.now, session.roundTripMs),
    };
    this.#servers.set(link, server);
    const key = out.publicKeyOf(replica);
    this.#needsKey = key === undefined && user !== null ? session : undefined;
    for (const signed of spaces.values()) signed.updates.forgetRefusals();
    // The server believes an id only with a proof. Waiting updates may name earlier ids, too.
    const former = out.ids.filter((id) => id !== replica).slice(-FORMER_IDS_MAX);
    for (const id of key === undefined ? former : [...former, replica]) {
      server.toProve += 1;
      server.held ??= [];
      const text = signableKey({ app: machine.app.name, replica: id, user });
      signatures.sign(id, [text], ([signature = '']) => {
        this.say(link, { kind: 'certify', key: out.publicKeyOf(id) ?? '', signature });
        server.toProve -= 1;
        if (server.toProve > 0) return;
        this.#sendHeld(server);
        for (const space of spaces.keys()) machine.syncLinks.get(link)?.changed(space);
      });
    }
    return {
      role: {
        isAuthority: true,
        idIn: () => undefined,
        view: (open) => carrierView(open, {
          signed: (space) => spaces.get(space), now: () => machine.now,
          hasProved: () => server.toProve === 0,
        }),
      },
      encode: (message) => this.#encode(server, message),
      send: (frame) => {
        if (server.held === undefined) machine.out.send(link, frame);
        else server.held.push(frame);
      },
    };
  }

  /** A replica that cannot prove its keys still gets commits, although they have no signatures. */
  onSigningFailed(): void {
    for (const server of this.#servers.values()) this.#sendHeld(server);
  }

  #sendHeld(server: Server): void {
    const { link, held = [] } = server;
    server.held = undefined;
    if (!this.#servers.has(link)) return;
    for (const frame of held) this.#config.machine.out.send(link, frame);
  }

  /** Undefined: the message concerns only the usual exchange, and is a usual one. */
  frame(link: LinkId, text: string): true | Message | undefined {
    const server = this.#servers.get(link);
    if (server === undefined) return undefined;
    const { machine, spaces } = this.#config;
    // An ack ends no turn by itself.
    if (server.pulse.heard(machine.now)) machine.endTurnSoon();
    try {
      if (isPeerFrame(text)) return this.#onMessage(server, decodePeerMessage(text));
      const message = kindNamedIn(text) === 'fail' ? decodeMessage(text) : undefined;
      if (message?.kind !== 'fail' || message.space === undefined) return undefined;
      const { code, space, sendingOnly } = message;
      if (code === 'context-missing') spaces.get(space)?.dropStuck();
      if (code === 'forbidden' && sendingOnly !== true) this.#config.forbidden(space);
      return undefined;
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      machine.sessions.byLink(link)?.refuse(error, machine.now);
      return true;
    }
  }

  /** Asks the servers to introduce us to other members of our spaces. */
  bePresent(isPresent: boolean): void {
    this.#isPresent = isPresent;
    for (const space of this.#config.spaces.keys()) this.#sayPresent(space);
  }

  isFetching(space: SpaceId): boolean {
    const { now } = this.#config.machine;
    return [...this.#servers.values()].some(({ asked }) =>
      now < (asked.get(space)?.atMs ?? -Infinity) + ANSWER_MS);
  }

  /** The space has got rows in place of commits, or commits without signatures. */
  askSignatures(space: SpaceId): void {
    for (const server of this.#servers.values()) {
      if (server.asked.has(space)) this.#askSignatures(server, space);
    }
  }

  closed(space: SpaceId): void {
    for (const { asked } of this.#servers.values()) asked.delete(space);
  }

  endTurn(): void {
    this.#forgetLost();
    this.#maybeTakeKey();
  }

  tick(): void {
    const { machine: { now, syncLinks, sessions }, spaces } = this.#config;
    for (const { link, pulse } of this.#watched) {
      if (pulse.tick(now) === 'ping') sessions.byLink(link)?.send({ kind: 'ping' });
    }
    // Updates of others that had to wait may go to the servers now.
    for (const [space, { updates: { carryAtMs } }] of spaces) {
      if (carryAtMs <= this.#tickedMs || carryAtMs > now) continue;
      for (const link of this.#servers.keys()) syncLinks.get(link)?.changed(space);
    }
    this.#tickedMs = now;
  }

  #forgetLost(): void {
    const { machine: { now, syncLinks }, meetings } = this.#config;
    for (const { link, pulse } of this.#servers.values()) {
      if (syncLinks.has(link)) continue;
      this.#servers.delete(link);
      meetings.introducerGone(link);
      // Peers that have begun because of the silence must not pause now.
      if (this.#servers.size === 0) this.#lostMs = pulse.askedMs ?? now;
    }
  }

  /**
   * A profile from before it used peers takes an id that was made from a key. It waits until its
   * updates are settled, so that none of them needs a new id.
   */
  #maybeTakeKey(): void {
    const { machine, out } = this.#config;
    const session = this.#needsKey;
    if (session === undefined || !session.isLive || !out.hasNextKey) return;
    if ([...machine.spaces.values()].some(({ isWaiting }) => isWaiting)) return;
    this.#needsKey = undefined;
    machine.onReplicaRefused(session);
  }

  /** Updates of others go with their signatures. */
  #encode(server: Server, message: Message): string {
    // The space may have another leader now, behind the same connection.
    if (message.kind === 'open') server.shown.delete(message.space);
    const signed = message.kind === 'updates' ? this.#config.spaces.get(message.space) : undefined;
    if (message.kind !== 'updates' || signed === undefined) return encodeMessage(message);
    const isOwn = ({ id }: Update): boolean => isTabOf(profileOf(server.replica), id.replica);
    const isCarried = (update: Update): boolean => !isOwn(update) && update.rescued !== true;
    for (const update of message.updates) {
      if (!isOwn(update) || update.formerly !== undefined) this.#proveIds(server, signed, update);
    }
    if (!message.updates.some(isCarried)) return encodeMessage(message);
    const updates = message.updates.flatMap((update) =>
      (isCarried(update) ? signed.updates.of(update.id) ?? [] : { text: encodeUpdate(update) }));
    return encodePeerMessage({ kind: 'signed-updates', space: message.space, updates });
  }

  /** Tells the server to whom the ids in the update belong, unless it was told before. */
  #proveIds(
    { link, replica: self, shown, proved }: Server, signed: SignedSpace, update: Update,
  ): void {
    const { open: { space }, keyProofs } = signed;
    const known = shown.get(space) ?? new Set<ReplicaId>();
    shown.set(space, known);
    for (const replica of signed.profilesOf(update).filter(isOfKey)) {
      const author = known.has(replica) ? undefined : this.#config.certificates.of(space, replica);
      if (author === undefined) continue;
      known.add(replica);
      this.say(link, { kind: 'certificate', ...author.signed });
    }
    const ownKey = this.#config.out.publicKeyOf(self);
    for (const proof of keyProofs.filter(({ key }) => key !== ownKey && !proved.has(key))) {
      proved.add(proof.key);
      this.say(link, proof);
    }
  }

  #onMessage(server: Server, message: PeerMessage): true | Message {
    const { link } = server;
    const { machine, spaces, certificates, meetings, addresses, certified, changed } = this.#config;
    switch (message.kind) {
      case 'certificate': {
        // The link proves that the server has sent it.
        const certificate = decodeCertificate(message.text);
        const { text, signature } = message;
        const { space } = certificate;
        certificates.keep({ certificate, signed: { text, signature } }, machine.spaces.get(space));
        // The server's clock was set back. It answers with one that outranks what we have.
        const newest = certificates.of(space, certificate.replica)?.signed;
        if (newest && newest.text !== text) this.say(link, { kind: 'certificate', ...newest });
        spaces.get(space)?.setForbidden(false);
        certified();
        spaces.get(space)?.freeOwnUpdates();
        this.#askSignatures(server, space);
        this.#sayPresent(space);
        return true;
      }
      case 'revocations':
        certificates.trust(message.keys ?? certificates.serverKeys);
        this.#config.revoked(
          { text: message.text, signature: message.signature }, message.patterns,
        );
        return true;
      case 'refused': {
        const { space, signatures } = message;
        spaces.get(space)?.updates.refuse(signatures);
        const count = spaces.get(space)?.dropRefused() ?? 0;
        if (count === 0) return true;
        const problem = `The server cannot settle ${count} updates of other replicas in space '${space}'. Their authors must bring them.`;
        machine.report(new OxbowError('carried-refused', problem));
        return true;
      }
      case 'signatures': {
        const { space, history, entries: signed } = message;
        const entries = signed.map(({ text }) => decodeEntry(text));
        const known = spaces.get(space)?.commits;
        known?.note(history, entries, signed);
        const { before = 0 } = server.asked.get(space) ?? {};
        // Newer signatures are no answer. They come with a commit that has a private detail.
        if (before > (entries[0]?.csn ?? 0)) this.#askSignatures(server, space, before);
        changed(space);
        return true;
      }
      case 'signed-commits': {
        const { space, history, entries: signed } = message;
        const entries = signed.map(({ text }) => decodeEntry(text));
        spaces.get(space)?.commits.note(history, entries, signed);
        return { kind: 'commits', space, history, entries };
      }
      case 'present':
        meetings.named(link, message);
        return true;
      case 'signal':
        if (this.#isPresent) meetings.onSignal(link, message, machine.now);
        return true;
      case 'address':
        addresses.keep(message, machine.spaces.get(message.space));
        return true;
      default:
        throw new OxbowError('unexpected-message', `'${message.kind}' is not expected from a server.`);
    }
  }

  /** `answered`: our last question. If the same is still lacking, the server does not have it. */
  #askSignatures({ link, asked }: Server, space: SpaceId, answered?: number): void {
    const { machine, spaces } = this.#config;
    const lacking = spaces.get(space)?.commits.lacking;
    const isNew = lacking !== undefined && lacking.before !== answered;
    asked.set(space, isNew ? { before: lacking.before, atMs: machine.now } : undefined);
    if (isNew) this.say(link, { kind: 'unsigned', space, ...lacking });
    machine.endTurnSoon();
  }

  #sayPresent(space: SpaceId): void {
    const { machine, certificates, address: text } = this.#config;
    const { replica } = machine;
    const open = machine.spaces.get(space);
    if (!this.#isPresent || open === undefined || certificates.ownOf(open) === undefined) return;
    for (const link of this.#servers.keys()) {
      this.say(link, { kind: 'present', space, replicas: [] });
      if (text !== undefined) this.say(link, { kind: 'address', space, replica, text });
    }
  }
}

/** A closed space waits no longer for signatures. A change of the leader may lose the question. */
const ANSWER_MS = 10_000;
const TIMES = { idleMs: limits.serverIdleMs, answerMs: limits.resumeMs };
/** A replica rarely takes another id, and only its waiting updates name the earlier ones. */
const FORMER_IDS_MAX = 16;
