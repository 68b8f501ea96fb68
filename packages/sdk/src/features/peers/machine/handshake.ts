/**
 * How a link between two replicas begins: both ends say `hello`, and prove by a signature that they
 * hold their keys. Of two links between the same two ids, one is kept.
 */
import { CommitSender } from '../../../protocol/exchange/commit-sender.js';
import {
  encodeMessage, profileOf, protocolVersions, SDK_VERSION, signableLink, type LinkBinding,
  type Prove, type SpaceId,
} from '../../../protocol/index.js';
import { Guest } from '../../../replica/links/guest.js';
import { SyncLink } from '../../../replica/links/sync-link.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import type { Meetings } from './meetings.js';
import type { PeerOutputs } from './outputs.js';
import { PeerEnd } from './peer-end.js';
import type { Signatures } from './signatures.js';
import type { Certificates } from './space/certificates.js';
import type { Talk, TalkParts } from './talk.js';

export interface HandshakeParts extends Pick<TalkParts, 'check'> {
  readonly machine: ReplicaMachine;
  readonly out: PeerOutputs;
  readonly ends: Map<LinkId, PeerEnd>;
  readonly signatures: Signatures;
  readonly certificates: Certificates;
  readonly meetings: Meetings;
  /** Only there may a link prove a second id. */
  isInGroup(): boolean;
  isRevoked(): boolean;
  /** The next step, once both ends have proved their keys. */
  sayMembers(end: PeerEnd): void;
  openTalk(end: PeerEnd, space: SpaceId): Talk;
  gone(link: LinkId): void;
}

export const SECOND_LINK = 'there is another connection';

export class Handshake {
  readonly #parts: HandshakeParts;
  readonly #machine: ReplicaMachine;
  readonly #out: PeerOutputs;
  readonly #ends: Map<LinkId, PeerEnd>;

  constructor(parts: HandshakeParts) {
    this.#parts = parts;
    this.#machine = parts.machine;
    this.#out = parts.out;
    this.#ends = parts.ends;
  }

  /** See `PeerMachine.linkOpened`. */
  open(link: LinkId, binding: LinkBinding, now: number, isByHand: boolean): void {
    const { app, replica } = this.#machine;
    const guest = new Guest({
      link, app: app.name, now, isMutual: true,
      out: {
        send: (to, frame) => this.#out.send(to, frame),
        cut: (to, reason) => this.#out.cut(to, reason),
        report: (error) => this.#machine.report(error),
      },
      owner: {
        user: null,
        onLive: () => undefined,
        onGone: () => this.#parts.gone(link),
      },
    });
    const send = (to: LinkId, frame: string): void => this.#out.send(to, frame);
    const end = new PeerEnd(guest, binding, now, send);
    end.self = replica;
    // A group keeps the link to a removed member, who may be joining again.
    end.isOnTrial = isByHand && !this.#parts.isInGroup();
    this.#ends.set(link, end);
    guest.send({
      kind: 'hello', versions: protocolVersions, sdkVersion: SDK_VERSION,
      app: app.name, appVersion: app.version, replica,
    });
    const key = this.#out.publicKeyOf(replica);
    if (key === undefined) return guest.cut('this replica has no key yet');
    const text = signableLink(app.name, replica, binding);
    this.#parts.signatures.sign(replica, [text], ([signature = '']) => {
      if (!this.#ends.has(link)) return;
      end.say({ kind: 'prove', key, signature });
      const { revocations } = this.#parts.certificates;
      if (revocations !== undefined) end.say({ kind: 'revocations', ...revocations });
      end.hasProved = true;
      this.#machine.onHealth();
      this.#parts.sayMembers(end);
    });
  }

  /** Call this when either side has named its spaces. See `PeerEnd.isOnTrial`. */
  onMembers(end: PeerEnd): void {
    if (!end.isOnTrial || !end.isProved || !end.hasNamedSpaces) return;
    // A second link to an accepted member may be dropped before a ping could be answered.
    if (this.#duplicatesOf(end).length > 0 && !this.#parts.isRevoked()) this.endTrial(end);
    else end.guest.send({ kind: 'ping' });
  }

  endTrial(end: PeerEnd): void {
    if (!end.isOnTrial || !end.hasNamedSpaces) return;
    end.isOnTrial = false;
    this.#machine.onHealth();
  }

  /** Proves the new id, if this replica has got one. */
  proveAgain(end: PeerEnd): void {
    const { app: { name: app }, replica } = this.#machine;
    if (end.self === replica || !end.hasProved) return;
    const key = this.#out.publicKeyOf(replica);
    if (key === undefined) return;
    end.self = replica;
    const text = signableLink(app, replica, end.binding);
    this.#parts.signatures.sign(replica, [text], ([signature = '']) => {
      if (!this.#ends.has(end.guest.link) || end.self !== replica) return;
      end.say({ kind: 'prove', key, signature, replica });
      end.showAgain();
      this.#parts.sayMembers(end);
    });
  }

  onProve(end: PeerEnd, proof: Prove): void {
    const { guest, binding: { here, there } } = end;
    const { key, signature, replica = guest.replica } = proof;
    if (end.key !== undefined && (replica === guest.replica || !this.#parts.isInGroup())) return;
    const text = signableLink(this.#machine.app.name, replica, { here: there, there: here });
    const check = { key, signature, text, replica: profileOf(replica) };
    this.#parts.check(end, { others: [check] }, () => {
      const { now } = this.#machine;
      end.key = key;
      guest.rename(replica);
      if (end.peer !== undefined) return this.#parts.meetings.met(profileOf(replica));
      end.peer = new SyncLink({
        session: guest, now, send: (frame) => this.#out.send(guest.link, frame),
        Commits: CommitSender, newTogether: this.#machine.joint?.newTogether,
        role: {
          isAuthority: false, idIn: () => guest.replica,
          view: ({ space }) => this.#parts.openTalk(end, space).view,
        },
        encode: (message) => (message.kind === 'updates' || message.kind === 'commits'
          ? this.#parts.openTalk(end, message.space).encode(message) : encodeMessage(message)),
        owner: {
          endTurnSoon: () => this.#machine.endTurnSoon(),
          onHealth: () => this.#machine.onHealth(),
          report: (error) => this.#machine.report(error),
          // Only a server can tell whose id ours is.
          onSpaceReplicaRefused: () => undefined,
        },
      });
      this.#parts.sayMembers(end);
      this.#machine.onHealth();
    });
  }

  /**
   * Two connections between the same replicas can open at the same time. Both sides keep the same
   * one. But the older one may be dead, for example because the other page was loaded anew. So it
   * wins only when it has answered a ping. Only a certificate shows that both lead to the same
   * replica. Otherwise a stranger could end the connections of others.
   */
  keepOne(end: PeerEnd): void {
    for (const other of this.#duplicatesOf(end)) {
      if (other.tag < end.tag) {
        other.spares.add(end);
        other.guest.send({ kind: 'ping' });
      } else other.guest.cut(SECOND_LINK);
    }
  }

  /**
   * A link from before we got a new id is no duplicate of a later one, because on each of them the
   * other side accepts only the certificates for the id that we have proved there.
   */
  #duplicatesOf(end: PeerEnd): readonly PeerEnd[] {
    const replica = profileOf(end.guest.replica);
    return [...this.#ends.values()].filter((other) =>
      other !== end && other.self === end.self && other.isMember && other.isLiveAs(replica));
  }

  /** A frame has arrived, so the link is alive. */
  cutSpares({ spares }: PeerEnd): void {
    for (const spare of spares) {
      spares.delete(spare);
      if (this.#ends.has(spare.guest.link)) spare.guest.cut(SECOND_LINK);
    }
  }
}
