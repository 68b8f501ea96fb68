/**
 * Syncs this replica with other replicas, without a server in between. It extends the replica's
 * machine (replica/machine.ts), like the machine of the tabs, and does not change how a replica
 * works: log, exchange and receipts are the same.
 *
 * The rule that carries the rest: accept only what the server can settle later. So a link between
 * replicas goes through these steps:
 *
 * 1. Both ends say `hello`, and prove by a signature that they hold their keys (handshake.ts).
 * 2. Each end names its spaces in a way that only other members recognize.
 * 3. For the spaces that both have, they show each other the server's certificates
 *    (membership.ts).
 * 4. They exchange these spaces. Each update comes with the signature of its author, and each
 *    commit with that of the server. What is not signed ends the link (frame-reader.ts, talk.ts).
 * 5. They compare the updates that both had already, because a liar may have given them different
 *    ones (space/rivals.ts).
 *
 * A replica without a certificate can only hand over its updates (hand-over.ts). When a server is
 * there again, this replica brings it the updates of others, too (server-links.ts).
 */
import type { AppDefinition } from '../../../model/index.js';
import {
  invariant, isForeign, OxbowError, profileOf,
  type LinkBinding, type Message, type ReplicaId, type SpaceId, type Welcome,
} from '../../../protocol/index.js';
import * as limits from '../../../protocol/data/limits.js';
import type { StoredRecords } from '../../../replica/disk/store-keys.js';
import type { SyncLinkConfig } from '../../../replica/links/sync-link.js';
import type { MemberLinks } from '../../../replica/links/member-links.js';
import type { PeerStatus, WhyAlone } from '../../../replica/links/peer-status.js';
import type { Session } from '../../../replica/links/session.js';
import type { PeersExtension } from '../../../replica/extensions.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { LinkId, Token } from '../../../replica/primitives/outputs.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import { Addresses } from './addresses.js';
import { Certificates } from './space/certificates.js';
import { FrameReader } from './frame-reader.js';
import type { GroupFrames } from './group-frames.js';
import type { HandingOver } from './hand-over.js';
import { Handshake, SECOND_LINK } from './handshake.js';
import { Intake } from './intake.js';
import { LentSpaces } from './lent-spaces.js';
import { Meetings } from './meetings.js';
import { Membership } from './membership.js';
import type { PeerOutputs, PeerStore } from './outputs.js';
import { OwnPatterns } from './own-patterns.js';
import type { PeerEnd } from './peer-end.js';
import { ServerLinks } from './server-links.js';
import { introduce } from './signalling.js';
import { Signatures } from './signatures.js';
import {
  readSigned, writeSigned, type FileParts, type OwnInFile, type SignedPart,
} from './signed-file.js';
import { Markers } from './markers.js';
import { SignedSpace, type SpaceNotes } from './space/signed-space.js';
import type { TalkParts } from './talk.js';
import { Talks } from './talks.js';
import { UpdateSigner } from './update-signer.js';
import { whySilent } from './why-silent.js';

export interface PeerMachineConfig<A extends AppDefinition> {
  readonly machine: ReplicaMachine<A>;
  readonly out: PeerOutputs;
  /** From 0 to 1. */
  readonly random: () => number;
  /** Where others reach this replica without an introduction (fixed-address.ts). */
  readonly address?: string | undefined;
  /** Without it, only what the open spaces have stored is used. */
  readonly store?: PeerStore | undefined;
  /** False while the store is only in memory. Default: it never is. */
  readonly hasDisk?: (() => boolean) | undefined;
}

export class PeerMachine<A extends AppDefinition = AppDefinition> implements PeersExtension {
  readonly #machine: ReplicaMachine<A>;
  readonly #out: PeerOutputs;
  readonly #certificates = new Certificates();
  readonly #addresses = new Addresses();
  readonly #signatures: Signatures;
  readonly #intake: Intake;
  readonly #meetings: Meetings;
  readonly #handshake: Handshake;
  readonly #patterns: OwnPatterns;
  readonly #lent: LentSpaces;
  readonly #servers: ServerLinks<A>;
  readonly #spaces = new Map<SpaceId, SignedSpace>();
  readonly #ends = new Map<LinkId, PeerEnd>();
  readonly #talkParts: TalkParts;
  readonly #talks: Talks;
  readonly #membership: Membership;
  readonly #reader: FrameReader;
  readonly #signer: UpdateSigner;
  readonly #linksMax: number;
  /** The app wants connections to be ready when the server is lost. */
  isReady = false;
  group: GroupFrames | undefined;
  /** The spaces that no server serves now. They are exchanged with other replicas. */
  readonly #alone = new Set<SpaceId>();
  /** What our clock said last, and when: the machine itself has no clock. */
  #clock = { wallMs: 0, atMs: 0 };
  readonly markers: Markers;
  readonly members: MemberLinks = {
    linksIn: (space, feature) => new Map([...this.#ends].flatMap(([link, end]) => {
      const isShared = end.features.includes(feature) && this.#talks.isNeeded(end, space)
        && this.#talks.of(end, space)?.mayRead === true && end.claims(space) && !end.isSilent;
      return isShared ? [[link, profileOf(end.guest.replica)] as const] : [];
    })),
    readerOf: (space, replica) => {
      const { certificate } = this.#certificates.of(space, replica) ?? {};
      const mayRead = certificate && this.#certificates.mayRead(certificate, this.members.wallMs());
      return mayRead === true && !this.#membership.isForbidden(space) ? certificate : undefined;
    },
    isFetching: (space) => this.#servers.isFetching(space),
    wallMs: () => this.#talkParts.wallMs(),
    sign: (replica, text, then) =>
      this.#signatures.sign(replica, [text], ([signature = '']) => then(signature)),
    check: (link, check, then, forged) => {
      const end = this.#ends.get(link);
      if (end !== undefined) this.#reader.check(end, { others: [check] }, then, forged);
    },
    send: (link, message) => {
      const author = message.kind === 'signed-presence'
        ? this.#certificates.of(message.space, message.replica) : undefined;
      if (author !== undefined) this.#ends.get(link)?.show(author);
      this.#ends.get(link)?.say(message);
    },
  };

  constructor(config: PeerMachineConfig<A>) {
    const { machine, out, random, address, store, hasDisk = () => true } = config;
    this.#machine = machine;
    this.#out = out;
    const nextNumber = (): Token => machine.nextNumber();
    const certificates = this.#certificates;
    const { name: app } = machine.app;
    const now = (): number => machine.now;
    const serverKeys = (): readonly string[] => certificates.serverKeys;
    this.#signatures = new Signatures({ out, nextNumber, serverKeys });
    this.#intake = new Intake({ app, certificates, random, now });
    this.#talkParts = {
      app, certificates, now, hasDisk, intake: this.#intake,
      whenSaved: ({ open }, saved) => {
        // Changes that wait are written soon anyway.
        if (!open.hasChanges) machine.endTurnSoon();
        open.save({ ops: [], saved });
      },
      wallMs: () => this.#clock.wallMs + machine.now - this.#clock.atMs,
      check: (end, proof, then) => this.#reader.check(end, proof, then),
      pass: (end, message, chars) => machine.toLink(end.peer, message, chars),
    };
    this.#talks = new Talks({
      talkParts: this.#talkParts, spaces: this.#spaces, alone: this.#alone,
    });
    this.markers = new Markers({
      ...this.#talkParts, machine, random, spaces: this.#spaces, ends: this.#ends,
      signatures: this.#signatures, alone: this.#alone, readerOf: this.members.readerOf,
    });
    this.#linksMax = address === undefined ? limits.peerLinksMax : limits.fixedLinksMax;
    const members = (isSilent: boolean) => (): ReadonlySet<ReplicaId> =>
      new Set([...this.#ends.values()].flatMap((end) =>
        (end.isMember && end.isSilent === isSilent ? [profileOf(end.guest.replica)] : [])));
    const linksMax = (): number =>
      (this.group?.role() === 'primary' ? limits.fixedLinksMax : this.#linksMax);
    this.#meetings = new Meetings({
      out, random, nextNumber, self: () => machine.replica,
      linked: members(false), silent: members(true),
      isSilent: (link) => this.isSilent(link),
      isMember: (space, replica) => {
        if (this.#membership.isForbidden(space)) return false;
        const { certificate } = this.#certificates.of(space, replica) ?? {};
        return certificate === undefined || !this.#certificates.isRevoked(certificate);
      },
      say: (introducer, signal) => {
        this.#servers.say(introducer, signal);
        this.#ends.get(introducer)?.say(signal);
      },
      addresses: (space) => this.#addresses.of(space),
      get linksMax() { return linksMax(); },
      needsPrimary: () => this.group?.role() === 'seeker',
    });
    this.#handshake = new Handshake({
      machine, out, certificates, ends: this.#ends, signatures: this.#signatures,
      meetings: this.#meetings, check: this.#talkParts.check,
      isInGroup: () => this.group !== undefined,
      isRevoked: () => this.isRevoked,
      sayMembers: (end) => this.#membership.sayMembers(end),
      openTalk: (end, space) => this.#talks.open(end, space),
      gone: (link) => this.#onGone(link),
    });
    this.#patterns = new OwnPatterns({
      machine, store, certificates, changed: () => this.#onCertified(),
    });
    this.#lent = new LentSpaces({
      machine, store, ends: this.#ends, areServersGone: () => this.#servers.areGone,
      isKnown: (open) => {
        const own = certificates.ownOf(open)?.certificate;
        return open.replica.csn > 0 || (own !== undefined && own.pattern === undefined);
      },
    });
    this.#servers = new ServerLinks({
      machine, out, address, addresses: this.#addresses, spaces: this.#spaces,
      certificates, signatures: this.#signatures, meetings: this.#meetings,
      hasPeers: () => this.#ends.size > 0 || (this.isReady && this.canDial),
      certified: () => this.#onCertified(),
      forbidden: (space) => this.#membership.forbid(space),
      revoked: (list, patterns) => {
        this.#patterns.told(patterns);
        // The server's keys may have changed, too.
        if (!this.#membership.revoke(list)) this.#membership.saveRevocations();
      },
      changed: (space) => { for (const { peer } of this.#ends.values()) peer?.changed(space); },
    });
    const shared = {
      machine, out, ends: this.#ends, signatures: this.#signatures, talks: this.#talks,
      handshake: this.#handshake, meetings: this.#meetings, members: this.members,
      group: () => this.group,
    };
    const membership = new Membership({
      ...shared, certificates, spaces: this.#spaces, alone: this.#alone, lent: this.#lent,
      patterns: this.#patterns, servers: this.#servers, check: this.#talkParts.check,
      fileParts: () => this.fileParts,
    });
    this.#membership = membership;
    this.#reader = new FrameReader({
      ...shared, membership, markers: this.markers, answering: () => this.#answering,
    });
    this.#signer = new UpdateSigner({ ...shared, membership });
    invariant(machine.spaces.size === 0, 'a replica is extended before it opens spaces');
    machine.extend('peers', this);
  }

  get list(): readonly PeerStatus[] {
    const isListed = ({ isEstablished, isSilent, spares }: PeerEnd): boolean =>
      isEstablished && !isSilent && ![...spares].some(({ guest }) => this.#ends.has(guest.link));
    // A member has several links if we have got a new id since the first one opened.
    const byPeer = new Map<ReplicaId | PeerEnd, readonly [PeerEnd, ...PeerEnd[]]>();
    for (const end of [...this.#ends.values()].filter(isListed)) {
      const peer = end.isMember ? end.guest.replica : end;
      byPeer.set(peer, [end, ...byPeer.get(peer) ?? []]);
    }
    return [...byPeer.values()].map((ends) => this.#statusOf(ends));
  }

  /** `ends`: the links to one replica, the newest one first. */
  #statusOf(ends: readonly [PeerEnd, ...PeerEnd[]]): PeerStatus {
    const spaces = [...this.#spaces.keys()];
    const [member] = spaces.flatMap((space) => ends.flatMap((end) => end.memberOf(space) ?? []));
    const handOvers = ends.map((end) => this.#membership.handOverOf(end));
    const reasons = [...this.#spaces].flatMap(([space, signed]) => {
      const whys = ends.map((end) => {
        if (!end.hasNamedSpaces || !this.#talks.isNeeded(end, space)) return undefined;
        const proof = this.#membership.proofFor(end, space);
        return whySilent(end, signed, proof, this.#certificates)
          ?? this.#talks.withMember(end, space)?.why;
      });
      const [why] = whys;
      return why === undefined || whys.includes(undefined) ? [] : [[space, why] as const];
    });
    return {
      replica: ends[0].guest.replica,
      user: this.#certificates.serverKeys.length > 0 ? member?.user : undefined,
      spaces: spaces.filter((space) => !this.#membership.isForbidden(space)
        && ends.some((end) => end.memberOf(space) !== undefined && end.claims(space))),
      why: reasons.flatMap(([, why]) => (why === 'not-shared' ? [] : why))[0],
      whyBySpace: reasons.length > 0 ? Object.fromEntries(reasons) : undefined,
      asks: handOvers.flatMap(({ request }) => request ?? [])[0],
      handOver: handOvers.flatMap(({ stage }) => stage ?? [])[0],
    };
  }

  isEstablished(link: LinkId): boolean {
    return this.#ends.get(link)?.isEstablished === true;
  }

  /** One of this replica's own certificates is revoked. */
  get isRevoked(): boolean {
    const own = [...this.#spaces.keys()]
      .flatMap((space) => this.#membership.ownCertificate(space) ?? []);
    return own.some(({ certificate }) => this.#certificates.isRevoked(certificate));
  }

  /** A link that has fallen silent stays `live` for a long time, but does not count here. */
  get reachesServer(): boolean {
    return this.#machine.links.some(({ state }) => state === 'live') && !this.#servers.areSilent;
  }

  isSilent(link: LinkId): boolean {
    return this.#ends.get(link)?.isSilent ?? this.#servers.isSilent(link);
  }

  /** The server has certified this replica for at least one of its open spaces. */
  get isCertified(): boolean {
    return [...this.#spaces.keys()].some((space) => this.isCertifiedIn(space));
  }

  isCertifiedIn(space: SpaceId): boolean {
    return this.#membership.ownCertificate(space) !== undefined;
  }

  /** Undefined: other replicas are connected, or there is no need. */
  get whyAlone(): WhyAlone | undefined {
    const isWanted = this.#alone.size > 0 && this.#machine.isOnline;
    if (!isWanted || this.#answering.some(({ isMember }) => isMember)) return undefined;
    const isRefused = [...this.#spaces.values()].some(({ isForbidden }) => isForbidden);
    if (this.isRevoked || (isRefused && !this.isCertified)) return 'revoked';
    if (!this.isReady) return undefined;
    const fixed = this.#fixed;
    if (fixed.length === 0) return 'no-introducer';
    return this.#meetings.hasMissed(fixed) ? 'no-answer' : undefined;
  }

  /** There is a replica that can be reached without an introduction. */
  get canDial(): boolean {
    return this.#fixed.length > 0;
  }

  /** False if another tab writes to the disk. That may also be so after this tab was frozen. */
  get isLeaderTab(): boolean {
    return [...this.#machine.spaces.values()].every(({ replica }) => replica.isLeaderTab);
  }

  /** The links that are not silent. */
  get #answering(): readonly PeerEnd[] {
    return [...this.#ends.values()].filter(({ isSilent }) => !isSilent);
  }

  /** True if the nodes keep updates of an open space when it cannot commit (keep/keeping.ts). */
  get mayKeep(): boolean {
    return [...this.#spaces.keys()]
      .some((space) => this.#membership.ownCertificate(space)?.certificate.isKept);
  }

  /** The spaces for which they do so now. */
  get keptSpaces(): readonly SignedSpace[] {
    return [...this.#alone].filter((space) => this.#isKept(space))
      .flatMap((space) => this.#spaces.get(space) ?? []);
  }

  #isKept(space: SpaceId): boolean {
    return this.#alone.has(space)
      && this.#membership.ownCertificate(space)?.certificate.isKept === true
      && this.#spaces.get(space)?.open.replica.isLeaderTab === true;
  }

  get #fixed(): readonly ReplicaId[] {
    return [...this.#spaces.keys()].flatMap((space) => [...this.#addresses.of(space).keys()]);
  }

  /** For the other tabs of this browser. */
  get notes(): Readonly<Record<SpaceId, SpaceNotes>> {
    return Object.fromEntries([...this.#spaces].map(([space, { notes }]) => [space, notes]));
  }

  // ---- inputs

  /** Another tab has the connections, and has told its `notes`. */
  told(notes: Readonly<Record<SpaceId, SpaceNotes>>): void {
    for (const [space, signed] of this.#spaces) {
      const told = Object.hasOwn(notes, space) ? notes[space] : undefined;
      if (told !== undefined) signed.told(told);
    }
  }

  /** Asks a connected replica to vouch for this one. Errors: `peer-failed`, `user-unknown`. */
  handOver(to: string, now: number): void {
    const { replica, user } = this.#machine;
    this.#machine.turn(now, () => {
      for (const handOver of this.#handOversWith(to)) handOver.ask(replica, user);
    });
    this.#machine.onHealth();
  }

  /** Errors: `peer-failed`, `not-asked`, `may-not-vouch`. */
  vouch(replica: string, user: string, now: number): void {
    // The device may name another user on a second connection.
    const asking = this.#handOversWith(replica).filter(({ request }) => request?.user === user);
    if (asking.length === 0) {
      throw new OxbowError('not-asked', `That device has not asked to hand over updates of '${user}' in a space that is open here. Call handOver there first.`);
    }
    this.#machine.turn(now, () => {
      for (const handOver of asking) handOver.vouch();
    });
  }

  /** Two devices may have several connections until they have seen each other's certificates. */
  #handOversWith(replica: string): readonly HandingOver[] {
    const ends = this.#answering
      .filter(({ isProved, guest }) => isProved && guest.replica === replica);
    if (ends.length > 0) return ends.map((end) => this.#membership.handOverOf(end));
    throw new OxbowError('peer-failed', `Replica '${replica}' is not connected. Connect the two devices again.`);
  }

  /** What an open space adds to a file of unsynced updates. */
  writeFile(space: SpaceId, done: (part: SignedPart | undefined) => void): void {
    const signed = this.#spaces.get(space);
    if (signed === undefined) done(undefined);
    else writeSigned(this.fileParts, signed, done);
  }

  readFile(space: SpaceId, part: SignedPart, done: (result: OwnInFile | OxbowError) => void): void {
    const signed = this.#spaces.get(space);
    if (signed === undefined) done(new OxbowError('peer-failed', `The tab that writes to the disk has not opened '${space}' yet. Try again.`));
    else readSigned(this.fileParts, signed, part, done);
  }

  get fileParts(): FileParts {
    const { app: { name: app }, user } = this.#machine;
    return {
      app, user, out: this.#out, certificates: this.#certificates, signatures: this.#signatures,
      intake: this.#intake,
    };
  }

  /** From now on, keeps connections to other replicas ready. */
  prepare(now: number): void {
    this.isReady = true;
    this.#machine.turn(now, () => {
      this.#servers.bePresent(true);
      this.#introduce();
    });
  }

  /** Ends all connections to other replicas, and makes no more by itself. */
  leave(now: number): void {
    this.isReady = false;
    this.#machine.turn(now, () => {
      this.#servers.bePresent(false);
      this.#cutAll('the app has ended it');
    });
  }

  #cutAll(reason: string): void {
    for (const { guest } of [...this.#ends.values()]) guest.cut(reason);
  }

  /** The answer to `describe`. `text`: undefined if the connection could not be prepared. */
  described(meeting: Token, text: string | undefined, now: number): void {
    this.#machine.turn(now, () => this.#meetings.described(meeting, text, now));
  }

  /**
   * A link to another replica is open. The other end calls this, too. `link`: a new number from
   * `machine.nextNumber()`. `binding`: the two ends differ, and somebody who relays their frames
   * cannot take the place of either. `isByHand`: people have carried the descriptions.
   */
  linkOpened(link: LinkId, binding: LinkBinding, now: number, isByHand = false): void {
    this.#machine.turn(now, () => this.#handshake.open(link, binding, now, isByHand));
  }

  /**
   * A new history gives all replicas new ids. A group has no server that could introduce them
   * again, so its links stay, and each end proves its new id. A space that was empty has kept the
   * old id. It changes, too, because new links accept only certificates for the new one.
   */
  #keepUpWithId(): void {
    const machine = this.#machine;
    for (const end of this.#ends.values()) this.#handshake.proveAgain(end);
    for (const open of machine.spaces.values()) {
      const { profile, isLeaderTab, head } = open.replica;
      const isServed = isLeaderTab && !this.#alone.has(open.space);
      if (profile === machine.replica || open.isWaiting || !isServed) continue;
      // The rows of the new history bring the new id by themselves.
      if (isForeign(head.history, this.group?.history() ?? '')) continue;
      open.forceReissue();
      machine.endTurnSoon();
    }
  }

  /** The answers of `group` have changed. */
  groupChanged(now: number): void {
    this.#machine.turn(now, () => this.#meetings.lookAgain());
  }

  #onGone(link: LinkId): void {
    const end = this.#ends.get(link);
    this.#ends.delete(link);
    this.group?.gone(link);
    this.#meetings.introducerGone(link);
    if (end?.isMember === true) {
      const { now } = this.#machine;
      this.#meetings.parted(profileOf(end.guest.replica), now - end.openedMs, now);
    }
    this.#machine.onHealth();
  }

  signed(token: Token, signatures: readonly string[], now: number): void {
    this.#machine.turn(now, () => this.#signatures.signed(token, signatures));
  }

  signingFailed(now: number): void {
    this.#machine.turn(now, () => this.#servers.onSigningFailed());
  }

  /** `wallMs`: the time by our clock, ms since 1970. */
  checked(token: Token, results: readonly boolean[], wallMs: number, now: number): void {
    const isFirst = this.#clock.wallMs === 0;
    this.#clock = { wallMs, atMs: now };
    this.#machine.turn(now, () => {
      // Only now can we tell which of our certificates have ended.
      if (isFirst) this.#onCertified();
      this.#signatures.checked(token, results);
    });
  }

  // ---- what the replica's machine tells

  get deadlineMs(): number {
    let next = Math.min(this.#meetings.deadlineMs, this.#servers.deadlineMs);
    for (const { deadlineMs } of this.markers.takings) next = Math.min(next, deadlineMs);
    for (const end of this.#ends.values()) next = Math.min(next, end.deadlineMs);
    return next;
  }

  onOpened(space: SpaceId, { meta }: StoredRecords): void {
    const open = this.#machine.spaces.get(space);
    if (open === undefined) return;
    open.keptChars = limits.keptCharsWithPeers;
    const former = this.#spaces.get(space);
    this.#leave(space);
    this.#certificates.read(space, meta);
    const signed = new SignedSpace(open, meta, this.#certificates);
    if (former?.open === open) signed.takeOver(former);
    this.#spaces.set(space, signed);
    this.#addresses.read(space, meta);
    if (this.#servers.areGone) this.#certifyByPattern(signed);
    this.#sayMembers();
  }

  isForbidden(space: SpaceId): boolean {
    return this.#membership.isForbidden(space);
  }

  /** Others may rely on this replica to bring their updates to the server. */
  isNeeded(open: OpenSpace): boolean {
    const { space, replica } = open;
    if (!replica.isLeaderTab || this.#membership.isForbidden(space)) return false;
    return replica.insides.state.layers.log.size > 0 || this.#servers.isFetching(space)
      || (this.#lent.isWanted(open) && this.isCertifiedIn(space))
      || [...this.#ends.values()].some((end) => end.isChecking && end.memberOf(space));
  }

  onRowsDropped(open: OpenSpace, isForgotten: boolean): void {
    const { space } = open;
    const former = this.#spaces.get(space);
    // A peer shows each certificate only once on a link, so a link cannot outlive them.
    for (const end of [...this.#ends.values()]) {
      if (end.memberOf(space)) end.guest.cut('the rows of a space were dropped');
    }
    this.onClosed(space);
    const signed = new SignedSpace(open, [], this.#certificates);
    this.#spaces.set(space, signed);
    if (isForgotten) return;
    signed.setForbidden(true);
    // These belong to the updates that still wait.
    signed.updates.note(former?.updates.all ?? []);
    signed.keepKeyProofs(former?.keyProofs ?? []);
  }

  onClosed(space: SpaceId): void {
    const { open } = this.#spaces.get(space) ?? {};
    if (open !== undefined) this.#lent.closed(open);
    this.#servers.closed(space);
    this.#leave(space);
    this.#alone.delete(space);
    this.#addresses.forget(space);
    // A peer shows each certificate only once on a link.
    const isShared = [...this.#ends.values()].some((end) => end.memberOf(space));
    if (!isShared) this.#certificates.forget(space);
    this.#sayMembers();
  }

  /** The space was closed here, or is open again as another object. */
  #leave(space: SpaceId): void {
    if (!this.#spaces.delete(space)) return;
    for (const { peer } of this.#ends.values()) peer?.leave(space);
  }

  frame(link: LinkId, text: string): boolean | Message {
    const end = this.#ends.get(link);
    if (end !== undefined) {
      if (end.heard(this.#machine.now)) {
        this.#meetings.lookAgain();
        this.group?.recovered();
      }
      this.#handshake.cutSpares(end);
      if (end.arrived(text)) this.#reader.read(end);
      else end.guest.cut('too much was sent at once');
      return true;
    }
    return this.#servers.frame(link, text) ?? false;
  }

  linkClosed(link: LinkId): boolean {
    const end = this.#ends.get(link);
    end?.guest.closed();
    return end !== undefined;
  }

  endTurn(news: readonly SpaceId[]): void {
    // The app has gone offline on purpose, so nobody gets anything.
    if (!this.#machine.isOnline) this.#cutAll('the app is offline');
    if (!this.isLeaderTab) this.#cutAll('another tab has the connections');
    this.#servers.endTurn();
    this.#patterns.keepUp();
    if (this.#lent.keepUp()) this.#sayMembers();
    this.#noteServers();
    if (this.group !== undefined) this.#keepUpWithId();
    for (const [space, signed] of this.#spaces) {
      const isDecided = signed.keepUp(this.group !== undefined);
      if (signed.mayLackCommits) this.#servers.askSignatures(space);
      signed.mayLackCommits = false;
      if (!isDecided) continue;
      for (const end of this.#ends.values()) this.#talks.withMember(end, space)?.compare();
    }
    for (const space of news) for (const { peer } of this.#ends.values()) peer?.changed(space);
    if (this.#meetings.takeNews()) this.#introduce();
    const ends = [...this.#ends.values()];
    for (const [space, signed] of this.#spaces) {
      const isWanted = this.#isKept(space) || ends.some((end) => this.#talks.isNeeded(end, space));
      if (isWanted) this.#signer.sign(signed);
      // A peer sends refused updates again, so they can leave the log only after the exchange.
      else if (!this.#alone.has(space)) signed.dropRefused();
      if (signed.hasNewNotes) this.#machine.onHealth();
      signed.hasNewNotes = false;
    }
    for (const end of this.#ends.values()) {
      end.peer?.pump(this.#machine.now);
      for (const talk of this.#talks.needed(end)) if (talk.tellMore()) this.#machine.onHealth();
      // A hand-over is no longer done when the user writes more.
      if (news.length > 0 && this.#membership.stageOfHandOver(end)) this.#machine.onHealth();
    }
  }

  tick(): void {
    const { now } = this.#machine;
    this.#meetings.tick(now);
    this.#servers.tick();
    for (const taking of this.markers.takings) taking.tick();
    for (const end of [...this.#ends.values()]) {
      if (end.isReplaced(now)) end.guest.cut(SECOND_LINK);
      else if (end.tick(now)) this.#onSilent(end);
    }
  }

  /** Others are called in place of a silent link. Of too many, the longest silent one ends. */
  #onSilent(end: PeerEnd): void {
    if (end.isMember) this.#meetings.fellSilent(profileOf(end.guest.replica));
    this.#meetings.lookAgain();
    const silent = [...this.#ends.values()].filter(({ isSilent }) => isSilent)
      .sort((a, b) => b.pulse.heardMs - a.pulse.heardMs);
    for (const { guest } of silent.slice(this.#linksMax)) guest.cut('nothing was heard for long');
  }

  onWelcome(
    session: Session, link: LinkId, welcome: Welcome,
  ): Partial<Pick<SyncLinkConfig, 'role' | 'encode' | 'send'>> | undefined {
    return this.#servers.onWelcome(session, link, welcome);
  }

  /** Tells each linked replica which spaces we have now. */
  #sayMembers(): void {
    for (const end of this.#ends.values()) this.#membership.sayMembers(end);
  }

  // ---- introductions

  /** Begins to exchange a space with other replicas when its server is lost, and ends it again. */
  #noteServers(): void {
    const changed = [...this.#spaces]
      .filter(([space, { open }]) => this.#servers.cannotServe(open) !== this.#alone.has(space));
    if (changed.length === 0) return;
    for (const [space] of changed) if (!this.#alone.delete(space)) this.#alone.add(space);
    this.#onCertified();
    for (const end of this.#ends.values()) this.#lent.openFor(end);
    this.#introduce();
  }

  /** Looks for missing connections, and tells each replica to which others we are connected. */
  #introduce(): void {
    const { isOnline, now } = this.#machine;
    this.#machine.onHealth();
    for (const space of this.#spaces.keys()) {
      const isAlone = this.#alone.has(space);
      if (this.isReady && isOnline && this.isLeaderTab) this.#meetings.seek(space, isAlone, now);
      const members = this.#answering.filter((end) => this.#talks.of(end, space)?.mayRead);
      introduce(space, members, (end) => this.#talks.open(end, space),
        ({ guest }) => this.group?.isToPrimary(guest.link) === true);
    }
  }

  // ---- certificates

  /** Our certificates have changed, or the spaces in which we depend on them. */
  #onCertified(): void {
    for (const [space, signed] of this.#spaces) {
      if (this.#alone.has(space)) this.#certifyByPattern(signed);
    }
    this.#sayMembers();
    this.#machine.onHealth();
  }

  #certifyByPattern({ open, isForbidden }: SignedSpace): void {
    if (isForbidden || !open.replica.isLeaderTab) return;
    this.#patterns.certify(open, this.members.wallMs());
  }
}
