/**
 * How a member becomes the leader of its group. A ballot is one attempt to lead. A slot is a
 * position in the log; it is chosen when a majority has the same value for it on disk.
 *
 * 1. The pre-vote asks the other members whether they would promise to follow this ballot. The
 *    question changes nothing. So a member with a broken connection cannot replace a leader that
 *    the others still hear (Ongaro, "Consensus", 2014, §9.6).
 * 2. Phase 1 asks for the real promises, for all slots at once (Lamport, "Paxos Made Simple", 2001,
 *    §3).
 *
 * A promise lists the values that a member has accepted. If a slot is missing from the list, it may
 * still have a value: the member may have deleted it from its log, because it is chosen. So before
 * the new leader proposes anything, it must have every slot that any of these members knows as
 * chosen.
 */
import { invariant } from '@oxbow/sdk/internal';
import { compareBallots, isSameBallot } from '../data/ballot.js';
import type { Ballot, MemberId } from '../data/ballot.js';
import { isVoter, quorumSize } from '../data/configuration.js';
import type { Configuration } from '../data/configuration.js';
import type { AcceptedValue } from '../data/message.js';
import type { Value } from '../data/value.js';
import type { Acceptor } from '../slots/acceptor.js';
import type { PromiseMessage } from '../slots/acceptor.js';
import { Course } from '../slots/chain.js';
import type { Learner } from '../slots/learner.js';

export class PreVote {
  readonly ballot: Ballot;
  readonly startedAt: number;
  readonly #granted = new Set<MemberId>();
  readonly #denied = new Set<MemberId>();

  constructor(ballot: Ballot, now: number) {
    this.ballot = ballot;
    this.startedAt = now;
    this.#granted.add(ballot.member);
  }

  answer(from: MemberId, isGranted: boolean): void {
    (isGranted ? this.#granted : this.#denied).add(from);
    if (isGranted) this.#denied.delete(from);
  }

  isWon(configuration: Configuration): boolean {
    return count(configuration, this.#granted) >= quorumSize(configuration);
  }

  isLost(configuration: Configuration): boolean {
    const left = configuration.voters.length - count(configuration, this.#denied);
    return left < quorumSize(configuration);
  }
}

const count = ({ voters }: Configuration, ids: ReadonlySet<MemberId>): number =>
  voters.reduce((sum, { id }) => sum + (ids.has(id) ? 1 : 0), 0);

interface Promised {
  readonly accepted: AcceptedValue[];
  readonly chosenUpTo: number;
  isWhole: boolean;
}

export type Plan =
  | { readonly kind: 'waiting' }
  /** `member` knows that all slots up to `upTo` are chosen, and this member must get them first. */
  | { readonly kind: 'behind'; readonly member: MemberId; readonly upTo: number }
  /** The values to propose for the slots right after the last chosen one. */
  | { readonly kind: 'ready'; readonly values: readonly Value[] };

type Held = Pick<AcceptedValue, 'ballot' | 'value'>;

export interface Phase1Options {
  readonly ballot: Ballot;
  /** True if the previous leader asked this member to replace it. */
  readonly isHandover: boolean;
}

export class Phase1 {
  readonly ballot: Ballot;
  readonly isHandover: boolean;
  readonly #promises = new Map<MemberId, Promised>();

  constructor({ ballot, isHandover }: Phase1Options) {
    this.ballot = ballot;
    this.isHandover = isHandover;
  }

  has(member: MemberId): boolean {
    return this.#promises.get(member)?.isWhole === true;
  }

  /**
   * Lists the members that have promised, each with the last slot up to which it knows all slots as
   * chosen.
   */
  *chosenUpTo(): Generator<readonly [MemberId, number]> {
    for (const [member, { isWhole, chosenUpTo }] of this.#promises) {
      if (isWhole) yield [member, chosenUpTo];
    }
  }

  /**
   * Stores one part of the promise of member `from`. `part` is the number of values in the earlier
   * parts. So parts of two different answers are never mixed.
   */
  onPromise(from: MemberId, message: PromiseMessage): void {
    invariant(isSameBallot(message.ballot, this.ballot), 'a promise counts only for its ballot');
    const { part, accepted, chosenUpTo, isLast } = message;
    const held = this.#promises.get(from);
    if (held?.isWhole === true) return;
    if (part === 0) {
      this.#promises.set(from, { accepted: [...accepted], chosenUpTo, isWhole: isLast });
      return;
    }
    if (held?.accepted.length !== part || held.chosenUpTo !== chosenUpTo) return;
    for (const value of accepted) held.accepted.push(value);
    held.isWhole = isLast;
  }

  /**
   * Returns what the new leader must propose first, or why it must still wait. Only promises of
   * voters count, according to the list of members that is valid for the first slot that is not
   * chosen.
   */
  plan(learner: Learner, acceptor: Acceptor): Plan {
    const { configuration, chosenSlot } = learner;
    let promised = 0;
    let ahead: { member: MemberId; upTo: number } | undefined;
    for (const [member, upTo] of this.chosenUpTo()) {
      if (!isVoter(configuration, member)) continue;
      promised += 1;
      if (upTo > Math.max(chosenSlot, ahead?.upTo ?? 0)) ahead = { member, upTo };
    }
    if (promised < quorumSize(configuration)) return { kind: 'waiting' };
    if (ahead !== undefined) return { kind: 'behind', ...ahead };
    return { kind: 'ready', values: this.#values(learner, acceptor) };
  }

  /**
   * Returns the values that the new leader proposes first. For each slot, this is the value that
   * the members have accepted under the highest ballot. If none of them has accepted a value, no
   * majority has, and a no-op fills the slot. The last value is `begin`, the first entry of the new
   * leader itself. If one of the values is a valid stop-sign (the last entry under the present list
   * of members), the list ends there, because the next members decide about the slots after it.
   *
   * A gap is never filled with a new command. That command would come before others that clients
   * already wait for (Lamport, "The Part-Time Parliament", 1998, §3.2).
   */
  #values(learner: Learner, acceptor: Acceptor): Value[] {
    const best = this.#highest(learner, acceptor);
    const course = new Course(learner.base);
    let last = learner.chosenSlot;
    for (const slot of best.keys()) last = Math.max(last, slot);
    const values: Value[] = [];
    for (let slot = learner.chosenSlot + 1; slot <= last; slot++) {
      const value: Value = best.get(slot)?.value ?? { kind: 'no-op', origin: this.ballot };
      values.push(value);
      if (course.step(value) && value.kind === 'stop') return values;
    }
    values.push({ kind: 'begin', origin: this.ballot });
    return values;
  }

  #highest(learner: Learner, { log }: Acceptor): Map<number, Held> {
    const { configuration, chosenSlot } = learner;
    const best = new Map<number, Held>();
    for (let slot = chosenSlot + 1; slot <= log.end; slot++) {
      const entry = log.at(slot);
      if (entry !== undefined) best.set(slot, entry);
    }
    for (const [member, { accepted, isWhole }] of this.#promises) {
      if (!isWhole || member === this.ballot.member || !isVoter(configuration, member)) continue;
      for (const one of accepted) {
        if (one.slot <= chosenSlot) continue;
        const rival = best.get(one.slot);
        if (rival !== undefined && compareBallots(one.ballot, rival.ballot) <= 0) continue;
        best.set(one.slot, one);
      }
    }
    return best;
  }
}
