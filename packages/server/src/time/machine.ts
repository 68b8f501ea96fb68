/**
 * The common time of a cluster, as one node knows it. The voters of group 0 are the timekeepers.
 * Every node asks them for their clocks several times a second (clock-samples.ts), and combines the
 * answers into an interval that contains the cluster's time (interval.ts). Timestamps and the rule
 * that makes them agree with what people have seen are in timestamps.ts.
 *
 * `now` is always the monotonic clock of this node, in microseconds.
 */
import { invariant } from '@oxbow/sdk/internal';
import type { MemberId } from '../paxos/data/ballot.js';
import { Ceiling } from './ceiling.js';
import { civilTimeOf, type CivilTime } from './civil-time.js';
import { ClockSamples } from './clock-samples.js';
import { distanceFrom, intervalOf, middleOf, type Bounds, type Interval } from './interval.js';
import type { TimeLimits } from './limits.js';
import type { TimeAnswer, TimekeeperList, TimeMessage, TimeQuestion } from './message.js';
import { OwnClock, timeIn } from './own-clock.js';
import { slewFor } from './slewing.js';
import { SteadyDate } from './steady-date.js';

export interface TimeConfig {
  readonly self: MemberId;
  readonly limits: TimeLimits;
  /** The last ceiling that was saved on this disk. */
  readonly ceilingUs: number | undefined;
  /** The highest timestamp of a commit on this disk. 0: there is none. */
  readonly highestUs: number;
}

export interface TimeOutputs {
  send(to: MemberId, message: TimeMessage): void;
  /**
   * Write this to disk, then call `ceilingSaved`. If writing fails, try again. Until it succeeds,
   * this node may have to stop answering as a timekeeper.
   */
  saveCeiling(ceilingUs: number): void;
}

/**
 * Timekeepers whose clocks are off take turns to set them anew. This is the length of a turn, in
 * lives of a sample.
 */
const TURN = 4;

export class TimeMachine {
  readonly #config: TimeConfig;
  readonly #limits: TimeLimits;
  readonly #out: TimeOutputs;
  readonly #ceiling: Ceiling;
  /** Undefined if this node is not a timekeeper. */
  #clock: OwnClock | undefined;
  #list: TimekeeperList = { number: -1, ids: [] };
  /** The timekeepers that know this list or a newer one. */
  #knowing = new Set<MemberId>();
  #listKnownSince: number | undefined;
  readonly #samples = new Map<MemberId, ClockSamples>();
  /** When each question was sent. Answers to other questions are ignored. */
  readonly #questions = new Map<number, number>();
  #lastTag = 0;
  /** When another node last asked for the clock of this one. */
  #watchedAt = -Infinity;
  /** How far the wall clock of this node is ahead of its monotonic clock. */
  #wallOffsetUs: number;
  readonly #date: SteadyDate;
  /** How long the machine is known to have slept, in all. */
  #asleepUs = 0;
  /** See `TimeAnswer.wallErrorUs`. */
  #wallErrorUs: number | undefined;
  #patientUntil: number;
  /** The highest timestamp of a commit on this disk, as far as it was read. */
  #highestUs: number;

  constructor(config: TimeConfig, out: TimeOutputs, wallUs: number, now: number) {
    this.#config = config;
    this.#limits = config.limits;
    this.#out = out;
    this.#ceiling = new Ceiling(config.limits, config.ceilingUs, (us) => out.saveCeiling(us));
    this.#wallOffsetUs = wallUs - now;
    this.#date = new SteadyDate(config.limits, wallUs, now);
    this.#patientUntil = now + config.limits.patienceUs;
    this.#highestUs = config.highestUs;
  }

  get list(): TimekeeperList {
    return this.#list;
  }

  /** Since when a majority of the timekeepers knows the newest list. Undefined: it does not. */
  get listKnownSince(): number | undefined {
    return this.#listKnownSince;
  }

  /** True if samples are missing because this node has just started, slept, or got a new list. */
  isPatient(now: number): boolean {
    return now < this.#patientUntil;
  }

  /** Returns undefined if too few timekeepers have answered lately. */
  interval(now: number): Interval | undefined {
    return intervalOf(this.#list.ids.map((id) => this.#boundsOf(id, now)));
  }

  /** The timekeepers whose clocks are certainly wrong. */
  clocksOff(now: number): readonly MemberId[] {
    const interval = this.interval(now);
    if (interval === undefined) return [];
    return this.#list.ids.filter((id) => {
      const bounds = this.#boundsOf(id, now);
      return bounds !== undefined && distanceFrom(interval, bounds) > 0;
    });
  }

  /** Where UTC is, as the timekeepers know it. Undefined: none has told its wall clock lately. */
  civil(now: number): CivilTime | undefined {
    const clockUs = this.#clock?.read(now);
    const own = clockUs === undefined ? [] : [{
      id: this.#config.self, aheadUs: this.#wallUs(now) - clockUs, errorUs: this.#wallErrorUs,
    }];
    const others = [...this.#samples].flatMap(([id, samples]) =>
      (samples.bounds(now) === undefined ? [] : [{ id, ...samples.wall }]));
    return civilTimeOf([...own, ...others]);
  }

  /** A log on this node has a timestamp that is as high as this. */
  noteTimestamp(timestampUs: number): void {
    this.#highestUs = Math.max(this.#highestUs, timestampUs);
  }

  /** Call this when the voters of group 0 have changed, and after a start. */
  configured(list: TimekeeperList, now: number): void {
    if (list.number <= this.#list.number) return;
    const before = this.interval(now);
    this.#list = list;
    this.#listKnownSince = undefined;
    this.#knowing = new Set();
    const { self } = this.#config;
    for (const id of this.#samples.keys()) if (!list.ids.includes(id)) this.#samples.delete(id);
    for (const id of list.ids) {
      if (id === self || this.#samples.has(id)) continue;
      this.#samples.set(id, new ClockSamples(this.#limits));
    }
    this.#patientUntil = Math.max(this.#patientUntil, now + this.#limits.sampleLifeUs);
    if (list.ids.includes(self)) {
      const dateUs = this.#dateUs(now);
      const highestUs = this.#highestUs;
      const firstUs = before
        ? timeIn(before, { dateUs, highestUs }, this.#limits) : Math.max(dateUs, highestUs + 1);
      this.#clock ??= new OwnClock(this.#limits, this.#ceiling, firstUs, now);
      this.#noteKnowing(self, now);
    } else this.#clock = undefined;
    this.#ask(now);
    this.#tendClock(now);
  }

  /** Call this every `askEveryUs`. `wallErrorUs`: see `TimeAnswer.wallErrorUs`. */
  tick(wallUs: number, now: number, wallErrorUs?: number): void {
    this.#wallOffsetUs = wallUs - now;
    this.#wallErrorUs = wallErrorUs;
    this.#ask(now);
    this.#tendClock(now);
  }

  /**
   * Call this when the machine may have slept, before anything else in the same turn. Nobody knows
   * exactly how long it slept, so all samples are worthless. `asleepUs`: how long it has slept
   * since the start, as far as the system says.
   */
  slept(wallUs: number, now: number, asleepUs = 0): void {
    this.#asleepUs = asleepUs;
    this.#wallOffsetUs = wallUs - now;
    this.#patientUntil = now + this.#limits.patienceUs;
    this.#questions.clear();
    for (const id of this.#samples.keys()) this.#samples.set(id, new ClockSamples(this.#limits));
    if (!this.#isUnwatched(now)) this.#clock?.beginAgain(now);
    this.tick(wallUs, now);
  }

  message(from: MemberId, message: TimeMessage, now: number): void {
    if (message.kind === 'time-question') this.#answer(from, message, now);
    else this.#heard(from, message, now);
  }

  ceilingSaved(ceilingUs: number): void {
    this.#ceiling.saved(ceilingUs);
  }

  #boundsOf(id: MemberId, now: number): Bounds | undefined {
    if (id !== this.#config.self) return this.#samples.get(id)?.bounds(now);
    const clockUs = this.#clock?.read(now);
    if (clockUs === undefined) return undefined;
    const isSure = this.#list.ids.length === 1 || this.#ceiling.covers(clockUs);
    return isSure ? { low: clockUs, high: clockUs } : undefined;
  }

  #wallUs(now: number): number {
    return now + this.#wallOffsetUs;
  }

  #dateUs(now: number): number {
    return this.#date.read(this.#wallUs(now), now + this.#asleepUs);
  }

  #ask(now: number): void {
    for (const [tag, askedAt] of this.#questions) {
      if (now - askedAt > this.#limits.sampleLifeUs) this.#questions.delete(tag);
    }
    const tag = ++this.#lastTag;
    this.#questions.set(tag, now);
    const question: TimeQuestion = { kind: 'time-question', tag, listNumber: this.#list.number };
    for (const id of this.#samples.keys()) this.#out.send(id, question);
  }

  #answer(from: MemberId, { tag, listNumber }: TimeQuestion, now: number): void {
    this.#watchedAt = now;
    if (this.#clock === undefined) return;
    const clockUs = this.#clock.read(now);
    if (clockUs !== undefined) {
      this.#ceiling.raise(clockUs);
      if (!this.#ceiling.covers(clockUs)) return;
    }
    this.#out.send(from, {
      kind: 'time-answer', tag,
      clockUs: clockUs && Math.floor(clockUs),
      guessUs: clockUs === undefined
        ? Math.floor(this.#clock.guess(this.#dateUs(now), this.#highestUs)) : undefined,
      wallAheadUs: clockUs === undefined ? 0 : Math.round(this.#wallUs(now) - clockUs),
      wallErrorUs: this.#wallErrorUs && Math.ceil(this.#wallErrorUs),
      listNumber: this.#list.number,
      newerList: listNumber < this.#list.number ? this.#list : undefined,
    });
  }

  #heard(from: MemberId, answer: TimeAnswer, now: number): void {
    const askedAt = this.#questions.get(answer.tag);
    if (askedAt === undefined) return;
    if (answer.newerList !== undefined) this.configured(answer.newerList, now);
    const samples = this.#samples.get(from);
    if (samples === undefined) return;
    if (answer.clockUs === undefined) {
      invariant(answer.guessUs !== undefined, 'a silent clock tells its guess');
      samples.addSilence(answer.guessUs, now);
    } else {
      samples.add(askedAt, answer.clockUs, now);
      samples.wall = { aheadUs: answer.wallAheadUs, errorUs: answer.wallErrorUs };
    }
    if (answer.listNumber >= this.#list.number) this.#noteKnowing(from, now);
  }

  #noteKnowing(id: MemberId, now: number): void {
    this.#knowing.add(id);
    if (this.#knowing.size > this.#list.ids.length / 2) this.#listKnownSince ??= now;
  }

  #tendClock(now: number): void {
    const dateUs = this.#dateUs(now);
    const clock = this.#clock;
    if (clock === undefined) return;
    const interval = this.interval(now);
    const clockUs = clock.read(now);
    if (clockUs === undefined) {
      const guesses = [...this.#samples.values()].flatMap((samples) =>
        (samples.bounds(now) === undefined ? samples.guess(now) ?? [] : []));
      const timekeepers = this.#otherBounds(now);
      clock.tend({ interval, timekeepers, guesses, dateUs, highestUs: this.#highestUs }, now);
    } else if (this.#isUnwatched(now)) {
      // The logs of partitions are read after the clock has started.
      clock.jumpTo(Math.max(dateUs, this.#highestUs + 1), now);
    } else {
      this.#ceiling.raise(clockUs);
      if (interval === undefined) return;
      // The only timekeeper follows its date forward. Others use its clock, so it must not jump.
      const isBehind = this.#list.ids.length === 1 && dateUs - clockUs > this.#limits.wrongDateUs;
      if (isBehind || this.#isToBeginAgain(clockUs, interval, now)) clock.beginAgain(now);
      else {
        const othersAheadUs = middleOf(interval) - clockUs;
        clock.slew(slewFor(othersAheadUs, this.civil(now)?.aheadUs ?? 0), now);
      }
    }
  }

  /** Whether only this node uses its clock, so that the clock may jump forward. */
  #isUnwatched(now: number): boolean {
    return this.#list.ids.length === 1 && now - this.#watchedAt > this.#limits.silenceUs;
  }

  /**
   * Whether the clock is so far off that it must be set anew. The timekeepers take turns, and all
   * others must answer, so that a majority of the clocks can always be read.
   */
  #isToBeginAgain(clockUs: number, interval: Interval, now: number): boolean {
    if (distanceFrom(interval, { low: clockUs, high: clockUs }) <= this.#limits.offUs) return false;
    const { ids } = this.#list;
    const turn = interval.latest / (TURN * this.#limits.sampleLifeUs);
    const isOurs = Math.floor(turn) % ids.length === ids.indexOf(this.#config.self);
    // Late in its turn, the timekeeper would still be silent when the next one begins.
    return isOurs && turn % 1 < 0.5 && !this.#otherBounds(now).includes(undefined);
  }

  #otherBounds(now: number): readonly (Bounds | undefined)[] {
    return [...this.#samples.values()].map((samples) => samples.bounds(now));
  }
}
