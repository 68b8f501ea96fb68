/**
 * The learner of Paxos: it reads the chosen log entries in order, reports the commands among them,
 * and deletes old entries that nobody needs any more. A slot is a position in the log. "The state"
 * means the tables on disk that result from the commands.
 *
 * A member may hear "all slots up to n are chosen" and have a value for slot n, but not the chosen
 * one: its value may come from an earlier leader. So a value counts as chosen only if it was
 * accepted under the ballot of the leader that says so. All others must be requested. Lamport,
 * "Paxos Made Simple", 2001, §2.3.
 */
import { invariant } from '@oxbow/sdk/internal';
import { isSameBallot } from '../data/ballot.js';
import type { Ballot, MemberId } from '../data/ballot.js';
import { findMember, isVoter, quorumSize } from '../data/configuration.js';
import type { Configuration } from '../data/configuration.js';
import type { PaxosLimits } from '../data/limits.js';
import type { PaxosOutputs } from '../data/outputs.js';
import type { Base } from '../data/record.js';
import type { Value } from '../data/value.js';
import { valueBytes } from './accepted-log.js';
import type { Entry } from './accepted-log.js';
import type { Acceptor } from './acceptor.js';
import { Course } from './chain.js';
import { Holds } from './holds.js';

export interface LearnerOptions {
  readonly self: MemberId;
  readonly acceptor: Acceptor;
  readonly base: Base;
  /** The tables on disk include all slots up to this one, so these are not reported again. */
  readonly appliedSlot: number;
  /**
   * True if the tables on disk end before the log begins, so that a copy from another node must
   * replace them.
   */
  readonly lacksState: boolean;
  readonly limits: PaxosLimits;
  readonly outputs: PaxosOutputs;
  /**
   * Returns the number that the caller of `propose` gave to this command, if this member proposed
   * it. It is called once for each slot, in order.
   */
  readonly tagOf: (slot: number, entry: Entry) => number | undefined;
  /**
   * Called when the list of members has changed, through a chosen log entry or a copy of the tables
   * from another node.
   */
  readonly configured: (configuration: Configuration) => void;
}

/** When the log is too long, a quarter of it is deleted at once. So this happens rarely. */
const KEPT_AFTER_TRIM = 0.75;

export class Learner {
  readonly #options: LearnerOptions;
  /** Reads the log up to the last slot for which this member has all chosen values. */
  #course: Course;
  /**
   * Reads the log a second time, up to the last slot that was deleted from memory. So the log can
   * be read again from there.
   */
  #trail: Course;
  /** The last slot that the tables on disk include. */
  #appliedSlot: number;
  #appliedBytes = 0;
  readonly #holds = new Holds();
  /** True if a copy of the tables was requested and has not arrived yet. */
  isWaitingForState = false;
  #lacksState: boolean;

  constructor(options: LearnerOptions) {
    this.#options = options;
    this.#course = new Course(options.base);
    this.#trail = new Course(options.base);
    this.#appliedSlot = options.base.slot;
    this.#lacksState = options.lacksState;
  }

  /**
   * True if the tables on disk were lost and no copy has arrived yet. The member still collects log
   * entries. It reports them when the copy has arrived.
   */
  get lacksState(): boolean {
    return this.#lacksState;
  }

  /**
   * True while a copy of the tables is on its way that will replace complete ones. Nothing may be
   * reported now, because nobody knows yet which slots the copy includes.
   */
  get isHalted(): boolean {
    return this.isWaitingForState && !this.#lacksState;
  }

  get chosenSlot(): number {
    return this.#course.slot;
  }

  /** The last slot that was reported to the host. */
  get toldSlot(): number {
    return this.#lacksState ? this.#trail.slot : this.#course.slot;
  }

  get configuration(): Configuration {
    return this.#course.configuration;
  }

  /**
   * Describes the position after the last chosen slot. A new `Course` can start here, to read
   * values that are not chosen yet.
   */
  get base(): Base {
    return this.#course.base;
  }

  /** The total size of the values that the tables on disk do not include yet. */
  get unappliedBytes(): number {
    return this.#options.acceptor.log.bytes - this.#appliedBytes;
  }

  /** Call this when all slots up to `upTo` are chosen and this member has their values. */
  choose(upTo: number): void {
    const { log } = this.#options.acceptor;
    while (this.#course.slot < upTo && !this.isHalted) {
      const entry = log.at(this.#course.slot + 1);
      invariant(entry !== undefined, 'a chosen slot has a value here');
      this.#take(entry);
    }
  }

  /**
   * Call this when the leader with this ballot says that all slots up to `upTo` are chosen. Returns
   * false if this member lacks some of their values.
   */
  hear(ballot: Ballot, upTo: number): boolean {
    if (this.isHalted) return false;
    const { log } = this.#options.acceptor;
    while (this.#course.slot < upTo) {
      const entry = log.at(this.#course.slot + 1);
      if (entry === undefined || !isSameBallot(entry.ballot, ballot)) return false;
      this.#take(entry);
    }
    return true;
  }

  /**
   * Call this when all slots up to `upTo` are chosen, but their values are not told. Where the only
   * majority is all voters, as with two, each voter has accepted the chosen value, and later
   * ballots can only have repeated it. So the value in this member's own log is the chosen one.
   */
  chooseUnanimous(upTo: number): void {
    const { self, acceptor: { log } } = this.#options;
    while (this.#course.slot < upTo && !this.isHalted) {
      const { configuration } = this.#course;
      const isUnanimous = quorumSize(configuration) === configuration.voters.length;
      const entry = log.at(this.#course.slot + 1);
      if (!isUnanimous || !isVoter(configuration, self) || entry === undefined) return;
      this.#take(entry);
    }
  }

  /** Stores chosen values that another member sent. */
  learn(firstSlot: number, values: readonly Value[]): void {
    const { log } = this.#options.acceptor;
    let slot = firstSlot;
    for (const value of values) {
      if (slot === this.#course.slot + 1 && !this.isHalted) {
        this.#options.acceptor.keepChosen(slot, value);
        const entry = log.at(slot);
        invariant(entry !== undefined, 'the stored value can be read');
        this.#take(entry);
      }
      slot += 1;
    }
  }

  /**
   * Call this when the tables on disk were replaced by a copy that includes all slots up to
   * `base.slot`.
   */
  install(base: Base): void {
    invariant(base.slot >= this.toldSlot, 'a state never goes backwards');
    const { slot: chosenSlot, configuration: { number } } = this.#course;
    this.#options.acceptor.log.trim(base.slot);
    this.#course = new Course(base);
    this.#trail = new Course(base);
    this.#appliedSlot = base.slot;
    this.#appliedBytes = 0;
    this.#lacksState = false;
    this.#sayTrimmed();
    if (base.configuration.number > number) this.#options.configured(base.configuration);
    // Report the slots that were chosen before the copy arrived.
    this.choose(chosenSlot);
  }

  /**
   * Keeps the log entries after `slot` for another member, for `holdMs`. If they take too much
   * memory, they are deleted earlier.
   */
  hold(holder: string, slot: number, now: number): void {
    this.#holds.hold(holder, { slot, until: now + this.#options.limits.holdMs }, now);
  }

  /** Call this when the tables on disk include all slots up to `slot`. */
  applied(slot: number, now: number): void {
    const { log } = this.#options.acceptor;
    const upTo = Math.min(slot, this.#course.slot);
    while (this.#appliedSlot < upTo) {
      this.#appliedSlot += 1;
      const entry = log.at(this.#appliedSlot);
      if (entry !== undefined) this.#appliedBytes += valueBytes(entry.value);
    }
    const kept = this.#appliedSlot - log.base;
    const { keptSlotsMax } = this.#options.limits;
    if (kept <= keptSlotsMax && this.#appliedBytes <= this.#keptBytesMax) return;
    this.#trim(now, {
      slots: Math.floor(keptSlotsMax * KEPT_AFTER_TRIM),
      bytes: this.#keptBytesMax * KEPT_AFTER_TRIM,
    });
  }

  /**
   * Deletes all log entries that the tables on disk include. Members that lack some of them get a
   * copy of the tables instead. Also deletes proposals of earlier leaders that were never chosen,
   * because they may contain data that was erased since.
   */
  forget(now: number): void {
    const { slot, epoch } = this.#course.base;
    if (epoch !== undefined) this.#options.acceptor.forgetSuperseded(slot, epoch);
    if (this.#trail.slot < this.#appliedSlot) this.#trim(now, { slots: 0, bytes: 0 });
  }

  /** True if slots that are in the state on this disk were not trimmed. */
  get keepsApplied(): boolean {
    return this.#trail.slot < this.#appliedSlot;
  }

  /**
   * Describes the position after `slot`. Returns undefined if `slot` is not chosen here, or its
   * entry is deleted.
   */
  baseAt(slot: number): Base | undefined {
    if (slot < this.#trail.slot || slot > this.#course.slot) return undefined;
    const walk = new Course(this.#trail.base);
    while (walk.slot < slot) {
      const entry = this.#options.acceptor.log.at(walk.slot + 1);
      invariant(entry !== undefined, 'a chosen slot has a value here');
      walk.step(entry.value);
    }
    return walk.base;
  }

  #take(entry: Entry): void {
    const { outputs, appliedSlot, tagOf, configured } = this.#options;
    const { value } = entry;
    const counts = this.#course.step(value);
    const slot = this.#course.slot;
    const tag = tagOf(slot, entry);
    if (slot > appliedSlot && !this.#lacksState) {
      outputs.chosen(slot, counts && value.kind === 'command'
        ? { kind: 'command', payload: value.payload, tag }
        : { kind: 'nothing' });
    }
    if (counts && value.kind === 'stop') {
      // Write to disk that this slot is chosen, before this member votes among the new members.
      // After a crash, too few of the former members may be left to tell it.
      outputs.persist({ kind: 'chosen', upTo: slot });
      configured(this.#course.configuration);
    }
  }

  get #keptBytesMax(): number {
    const { keptBytesMax, keptAloneBytesMax } = this.#options.limits;
    const { voters, learners } = this.configuration;
    const isAlone = voters.length + learners.length === 1;
    return isAlone ? Math.min(keptBytesMax, keptAloneBytesMax) : keptBytesMax;
  }

  /**
   * Deletes old log entries that the tables on disk include. At most `slots` of them, and at most
   * `bytes` bytes, remain.
   */
  #trim(
    now: number, { slots, bytes }: { readonly slots: number; readonly bytes: number },
  ): void {
    const { acceptor: { log } } = this.#options;
    const held = this.#heldFrom(now);
    while (this.#appliedSlot - this.#trail.slot > slots || this.#appliedBytes > bytes) {
      if (this.#trail.slot >= held) break;
      const entry = log.at(this.#trail.slot + 1);
      if (entry === undefined || this.#isFarewell(entry.value)) break;
      this.#trail.step(entry.value);
      this.#appliedBytes -= valueBytes(entry.value);
    }
    if (this.#trail.slot === log.base) return;
    invariant(this.#trail.slot <= this.#appliedSlot, 'only slots that the state has are deleted');
    log.trim(this.#trail.slot);
    this.#sayTrimmed();
  }

  /**
   * Returns the slot after which log entries are kept for other members. If these entries take too
   * much memory, they are no longer kept, and the result is Infinity.
   */
  #heldFrom(now: number): number {
    const { limits, outputs } = this.#options;
    const held = this.#holds.lowest(now);
    if (held === Infinity || this.#appliedBytes <= limits.heldBytesMax) return held;
    this.#holds.release();
    outputs.log('warn', 'log-no-longer-held', { slot: held, bytes: this.#appliedBytes });
    return Infinity;
  }

  /**
   * Returns true for the log entry that removes this member from the group. That entry is never
   * deleted. After a restart, this member must still know that it once belonged to the group,
   * because the others may be unable to tell it.
   */
  #isFarewell(value: Value): boolean {
    if (value.kind !== 'stop') return false;
    const { self } = this.#options;
    const next = new Course(this.#trail.base);
    next.step(value);
    return findMember(this.#trail.configuration, self) !== undefined &&
      findMember(next.configuration, self) === undefined;
  }

  #sayTrimmed(): void {
    const { outputs } = this.#options;
    const { base } = this.#trail;
    outputs.persist({ kind: 'trimmed', base });
    outputs.trimmed(base);
  }
}
