/**
 * Phase 2 of Paxos, as the leader sees it. Each new value gets the next slot, that is, the next
 * position in the log. Each member receives the values as fast as it can. A value is chosen when a
 * majority of the voters has it on disk. The leader sends a value before its own disk has it, and
 * counts its own vote only afterwards. Lamport, "Paxos Made Simple", 2001, §3.
 *
 * The work for one value does not grow with the number of values that are not chosen yet. Each
 * answer covers all slots up to a number, and the last chosen slot is found by sorting these few
 * numbers.
 */
import { invariant } from '@oxbow/sdk/internal';
import type { Ballot, MemberId } from '../data/ballot.js';
import { quorumSize } from '../data/configuration.js';
import type { Configuration } from '../data/configuration.js';
import type { PaxosMessage } from '../data/message.js';
import type { Value } from '../data/value.js';
import { valueBytes } from '../slots/accepted-log.js';
import type { Entry } from '../slots/accepted-log.js';
import type { MemberCore } from '../slots/member-core.js';
import { Progress } from './progress.js';

type AcceptMessage = PaxosMessage & { readonly kind: 'accept' };

interface Batch {
  readonly message: AcceptMessage;
  readonly end: number;
  readonly bytes: number;
}

export class Proposer {
  readonly ballot: Ballot;
  /** The first slot for which this leader proposes a value. */
  readonly firstSlot: number;
  readonly #core: MemberCore;
  readonly #members = new Map<MemberId, Progress>();
  #voters: readonly Progress[] = [];
  #quorum = 1;
  #lastSlot: number;
  #inFlightBytes = 0;
  /**
   * The last message with values. If another member needs the same slots, it gets the same message.
   */
  #batch: Batch | undefined;
  readonly #scratch: number[] = [];

  constructor(core: MemberCore, ballot: Ballot) {
    this.#core = core;
    this.ballot = ballot;
    this.#lastSlot = core.learner.chosenSlot;
    this.firstSlot = this.#lastSlot + 1;
    this.govern(core.learner.configuration);
  }

  get lastSlot(): number {
    return this.#lastSlot;
  }

  /** The total size of the values that are proposed and not chosen yet. */
  get inFlightBytes(): number {
    return this.#inFlightBytes;
  }

  get inFlightSlots(): number {
    return this.#lastSlot - this.#core.learner.chosenSlot;
  }

  /** All members that receive messages from this leader, which itself is left out. */
  *others(): Generator<Progress> {
    for (const progress of this.#members.values()) {
      if (progress.id !== this.#core.self) yield progress;
    }
  }

  member(id: MemberId): Progress | undefined {
    return this.#members.get(id);
  }

  /**
   * Replaces the list of members: from now on, only they receive messages, and only its voters are
   * counted.
   */
  govern(configuration: Configuration): void {
    const { voters, learners } = configuration;
    const known = new Map(this.#members);
    this.#members.clear();
    for (const { id } of [...voters, ...learners]) {
      this.#members.set(id, known.get(id) ?? new Progress(id));
    }
    this.#voters = voters.flatMap(({ id }) => this.#members.get(id) ?? []);
    this.#quorum = quorumSize(configuration);
  }

  propose(value: Value, tag: number | undefined, now: number): void {
    this.append(value, tag);
    this.publish(now);
  }

  append(value: Value, tag: number | undefined): void {
    invariant(this.inFlightSlots >= 0, 'a leader proposes nothing for a chosen slot');
    this.#lastSlot += 1;
    this.#inFlightBytes += valueBytes(value);
    this.#core.acceptor.accept(this.ballot, this.#lastSlot, value, tag);
  }

  /** Sends the values that were added with `append`. */
  publish(now: number): void {
    for (const progress of this.#members.values()) {
      if (progress.id !== this.#core.self) this.stream(progress, now);
    }
    const { self, outputs, learner } = this.#core;
    outputs.afterPersist(self, {
      kind: 'accepted', ballot: this.ballot, upTo: this.#lastSlot, chosenUpTo: learner.chosenSlot,
    });
  }

  /** Call this when a slot was chosen. Its value no longer counts in `inFlightBytes`. */
  passed(slot: number, { value }: Entry): void {
    if (slot <= this.#lastSlot) this.#inFlightBytes -= valueBytes(value);
    else this.#lastSlot = slot;
  }

  /**
   * Call this when member `from` reports that it has all slots up to `upTo` on disk. If a majority
   * now has further slots on disk, they are chosen.
   */
  onAccepted(from: MemberId, upTo: number, now: number): void {
    const progress = this.#members.get(from);
    if (progress === undefined) return;
    progress.onDisk(Math.min(upTo, this.#lastSlot), now);
    if (progress.next === undefined && progress.match >= this.#floor) {
      progress.rewind(progress.match + 1);
    }
    const { learner } = this.#core;
    if (progress.match > learner.chosenSlot) {
      const chosen = this.reached('match');
      if (chosen > learner.chosenSlot) learner.choose(chosen);
    }
    if (from !== this.#core.self) this.stream(progress, now);
  }

  onHeard(from: MemberId, round: number, upTo: number, now: number): void {
    const progress = this.#members.get(from);
    if (progress === undefined) return;
    progress.heard(round, Math.min(upTo, this.#lastSlot), this.#floor);
    this.stream(progress, now);
    if (upTo > progress.match && !progress.isWaiting) this.#askAgain(progress);
  }

  /**
   * Call this when member `from` has promised to follow this leader. It already has all slots up to
   * `chosenUpTo`, so they are not sent to it.
   */
  onPromised(from: MemberId, chosenUpTo: number): void {
    const progress = this.#members.get(from);
    const upTo = Math.min(chosenUpTo, this.#lastSlot);
    if (progress === undefined || progress.next !== undefined || upTo < this.#floor) return;
    progress.rewind(upTo + 1);
  }

  linked(id: MemberId, isUp: boolean, now: number): void {
    const progress = this.#members.get(id);
    if (progress === undefined) return;
    progress.isUp = isUp;
    this.#restart(progress, now);
  }

  /** Sends messages again if they were not answered in time. */
  tick(now: number): void {
    for (const progress of this.#members.values()) {
      if (!progress.isWaiting || now - progress.movedAt < this.#core.limits.resendMs) continue;
      progress.movedAt = now;
      this.#restart(progress, now);
    }
  }

  /**
   * Returns the highest number that a majority of the voters has reached: the slot on disk
   * (`match`), or the answered heartbeat (`round`).
   */
  reached(what: 'match' | 'round' | 'aliveRound'): number {
    const scratch = this.#scratch;
    scratch.length = 0;
    for (const voter of this.#voters) {
      const value = voter[what];
      let at = scratch.length;
      while (at > 0 && (scratch[at - 1] ?? 0) < value) at -= 1;
      scratch.splice(at, 0, value);
    }
    return scratch[this.#quorum - 1] ?? 0;
  }

  stream(progress: Progress, now: number): void {
    while (progress.canSend(this.#core.limits) && (progress.next ?? Infinity) <= this.#lastSlot) {
      const batch = this.#from(progress.next ?? 0);
      if (batch === undefined) return progress.stop();
      this.#core.outputs.send(progress.id, batch.message);
      progress.sent(batch.end, batch.bytes, now);
    }
  }

  /**
   * Asks a member again which slots it has on disk. It has received more slots than it has
   * confirmed, and no message to it is unanswered, so its last answer was lost.
   */
  #askAgain({ id, next }: Progress): void {
    if (next === undefined) return;
    const { outputs, learner: { chosenSlot: chosenUpTo } } = this.#core;
    outputs.send(id, {
      kind: 'accept', ballot: this.ballot, firstSlot: next, values: [], chosenUpTo,
    });
  }

  /**
   * The leader can send new slots to a member only if that member has all slots up to this one.
   * Earlier slots were proposed by other leaders, or are deleted from the log.
   */
  get #floor(): number {
    return Math.max(this.firstSlot - 1, this.#core.acceptor.log.base);
  }

  #restart(progress: Progress, now: number): void {
    if (progress.next === undefined) return;
    if (progress.match >= this.#floor) {
      progress.rewind(progress.match + 1);
      this.stream(progress, now);
    } else {
      progress.stop();
    }
  }

  #from(firstSlot: number): Batch | undefined {
    const { acceptor: { log }, learner: { chosenSlot }, limits } = this.#core;
    const made = this.#batch;
    if (made?.message.firstSlot === firstSlot && made.end === this.#lastSlot &&
      made.message.chosenUpTo === chosenSlot) return made;
    const values: Value[] = [];
    let bytes = 0;
    for (let slot = firstSlot; slot <= this.#lastSlot; slot++) {
      const entry = log.at(slot);
      if (entry === undefined) break;
      const size = valueBytes(entry.value);
      if (values.length > 0 && bytes + size > limits.partBytesMax) break;
      values.push(entry.value);
      bytes += size;
    }
    if (values.length === 0) return undefined;
    this.#batch = {
      message: { kind: 'accept', ballot: this.ballot, firstSlot, values, chosenUpTo: chosenSlot },
      end: firstSlot + values.length - 1,
      bytes,
    };
    return this.#batch;
  }
}
