/**
 * How a follower answers its leader. It confirms values with `accepted` only when they are on its
 * disk. It answers heartbeats with `heard` at once. Otherwise the leader would think that a
 * follower with a slow disk is dead.
 *
 * A slot is a position in the replicated log. A ballot is one attempt of a member to lead the
 * group.
 */
import type { MemberId } from '../data/ballot.js';
import type { PaxosMessage } from '../data/message.js';
import type { MemberCore } from '../slots/member-core.js';
import type { CatchUp } from './catch-up.js';

export class Follower {
  readonly #core: MemberCore;
  readonly #catchUp: CatchUp;

  constructor(core: MemberCore, catchUp: CatchUp) {
    this.#core = core;
    this.#catchUp = catchUp;
  }

  /** Phase 2a of Paxos: stores the values that the leader proposes. */
  accept(from: MemberId, message: PaxosMessage & { readonly kind: 'accept' }, now: number): void {
    const { acceptor, learner, limits } = this.#core;
    const { ballot, firstSlot, values } = message;
    if (learner.unappliedBytes <= limits.unappliedBytesMax) {
      const last = learner.chosenSlot + limits.aheadSlotsMax;
      let slot = firstSlot;
      for (const value of values) {
        if (slot > learner.chosenSlot && slot <= last) acceptor.accept(ballot, slot, value);
        slot += 1;
      }
    }
    this.#learn(from, message, now);
    this.answer(from);
  }

  heartbeat(
    from: MemberId,
    message: PaxosMessage & { readonly kind: 'heartbeat' },
    { now, canLead }: { readonly now: number; readonly canLead: boolean },
  ): void {
    const { acceptor, learner, outputs } = this.#core;
    const { ballot, round } = message;
    this.#learn(from, message, now);
    outputs.send(from, {
      kind: 'heard', ballot, round, upTo: acceptor.heldUpTo(ballot, learner.chosenSlot),
      chosenUpTo: learner.chosenSlot, canLead,
    });
  }

  /** Phase 2b of Paxos: tells the leader up to which slot this member has everything on disk. */
  answer(leader: MemberId): void {
    const { acceptor, learner: { chosenSlot }, outputs } = this.#core;
    const ballot = acceptor.promised;
    if (ballot === undefined || ballot.member !== leader) return;
    outputs.afterPersist(leader, {
      kind: 'accepted', ballot, upTo: acceptor.heldUpTo(ballot, chosenSlot), chosenUpTo: chosenSlot,
    });
  }

  #learn(
    leader: MemberId,
    { ballot, chosenUpTo }: PaxosMessage & { readonly kind: 'accept' | 'heartbeat' },
    now: number,
  ): void {
    this.#catchUp.maybeWantState(leader, now);
    if (!this.#core.learner.hear(ballot, chosenUpTo)) this.#catchUp.want(leader, now);
  }
}
