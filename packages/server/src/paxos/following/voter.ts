/**
 * How a member answers those that ask for its vote to become leader. While it hears from its
 * leader, it votes for nobody else. So a member with a broken connection cannot replace a leader
 * that the others still hear. Only voters of the newest configuration get an answer, so members
 * that were removed cannot disturb the group. Ongaro, "Consensus", 2014, §4.2.3.
 *
 * A ballot is one attempt of a member to lead the group. A log entry is chosen when a majority of
 * the voters has it on disk.
 */
import { isSameBallot } from '../data/ballot.js';
import type { Ballot, MemberId } from '../data/ballot.js';
import { findMember, isVoter } from '../data/configuration.js';
import type { PaxosMessage } from '../data/message.js';
import type { MemberCore } from '../slots/member-core.js';
import type { CatchUp } from './catch-up.js';
import type { Patience } from './patience.js';

export interface VoterParts {
  readonly core: MemberCore;
  readonly patience: Patience;
  readonly catchUp: CatchUp;
}

export class Voter {
  readonly #core: MemberCore;
  readonly #patience: Patience;
  readonly #catchUp: CatchUp;

  constructor({ core, patience, catchUp }: VoterParts) {
    this.#core = core;
    this.#patience = patience;
    this.#catchUp = catchUp;
  }

  /**
   * Tells member `from` whether this member would vote for it. If this member is the leader itself,
   * `led` is its own ballot.
   */
  onPrePrepare(
    from: MemberId,
    { ballot, fromSlot }: PaxosMessage & { readonly kind: 'pre-prepare' },
    { led, now }: VoterState,
  ): void {
    if (!this.#mayAsk(from, fromSlot, now)) return;
    const { acceptor: { promised }, acceptor, outputs } = this.#core;
    const isOld = acceptor.refuses(ballot) ||
      (promised !== undefined && isSameBallot(promised, ballot));
    const isGranted = led === undefined && !isOld && this.#patience.isAnyoneFree(from, now);
    outputs.send(from, { kind: 'pre-promise', ballot, isGranted, promised });
  }

  /**
   * Phase 1a of Paxos: member `from` asks for a promise to follow its ballot. Returns true if this
   * member has given it. The caller must then end this member's own attempt to lead, or its
   * leadership.
   */
  onPrepare(
    from: MemberId,
    { ballot, fromSlot, isHandover }: PaxosMessage & { readonly kind: 'prepare' },
    { led, now }: VoterState,
  ): boolean {
    if (!this.#mayAsk(from, fromSlot, now)) return false;
    const { acceptor, outputs, limits, learner } = this.#core;
    if (acceptor.refuses(ballot)) {
      this.refuse(from, ballot);
      return false;
    }
    const { promised } = acceptor;
    const isNew = promised === undefined || !isSameBallot(promised, ballot);
    // If a lease forbids the promise, send no answer. The other member will ask again.
    if (isNew && !this.#isFree(ballot, isHandover, { led, now })) return false;
    acceptor.promise(ballot);
    const bounds = { chosenUpTo: learner.chosenSlot, bytesMax: limits.partBytesMax };
    for (const part of acceptor.promises(ballot, fromSlot, bounds)) {
      // Write the promise to disk before sending it. Otherwise a crash could make this member
      // forget it.
      outputs.afterPersist(from, part);
    }
    return isNew;
  }

  refuse(to: MemberId, ballot: Ballot): void {
    const { acceptor: { promised }, outputs } = this.#core;
    if (promised !== undefined) outputs.send(to, { kind: 'refused', ballot, promised });
  }

  /**
   * If member `to` was removed from the group, tells it so and returns true. This waits until the
   * new configuration has chosen its first entry. Before that, the removed member may have the only
   * other copy of the last entries.
   */
  maybeSayRemoved(to: MemberId): boolean {
    const { learner: { configuration, chosenSlot }, outputs } = this.#core;
    if (configuration.number === 0 || chosenSlot < configuration.fromSlot) return false;
    if (findMember(configuration, to) !== undefined) return false;
    outputs.send(to, { kind: 'removed', configurationNumber: configuration.number });
    return true;
  }

  /**
   * Returns true if `from` is a voter, so that it may ask for promises. If it is not, but has more
   * chosen entries than this member, a newer configuration may have made it a voter. This member
   * then asks `from` for these entries.
   *
   * A member that has lost its tables does not vote for a voter that needs entries which it has
   * deleted. Its promise would make that voter wait for a copy of tables that nobody may have. It
   * only says that they are deleted, and so chosen. See `Learner.chooseUnanimous`.
   */
  #mayAsk(from: MemberId, fromSlot: number, now: number): boolean {
    const { learner, acceptor: { log }, outputs } = this.#core;
    if (isVoter(learner.configuration, from)) {
      if (!learner.lacksState || fromSlot > log.base) return true;
      outputs.send(from, { kind: 'trimmed', upTo: log.base });
      return false;
    }
    if (fromSlot > learner.chosenSlot + 1) this.#catchUp.want(from, now);
    else this.maybeSayRemoved(from);
    return false;
  }

  #isFree(ballot: Ballot, isHandover: boolean, { led, now }: VoterState): boolean {
    if (led === undefined) return this.#patience.isFree(ballot, isHandover, now);
    return isHandover && ballot.round === led.round + 1;
  }
}

export interface VoterState {
  readonly led: Ballot | undefined;
  readonly now: number;
}
