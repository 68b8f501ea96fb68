/** The messages with which a node reads the clock of a timekeeper. */
import type { MemberId } from '../paxos/data/ballot.js';

/** The voters of group 0. `number` is the number of their configuration. */
export interface TimekeeperList {
  readonly number: number;
  readonly ids: readonly MemberId[];
}

export interface TimeQuestion {
  readonly kind: 'time-question';
  /** The answer repeats this. */
  readonly tag: number;
  /** The number of the newest list that the sender knows. */
  readonly listNumber: number;
}

export interface TimeAnswer {
  readonly kind: 'time-answer';
  readonly tag: number;
  /** Microseconds since 1970, rounded down. Undefined: the clock is silent (own-clock.ts). */
  readonly clockUs: number | undefined;
  /** Only if the clock is silent: the time at which it would begin if it were alone. */
  readonly guessUs?: number | undefined;
  /** How far the timekeeper's wall clock is ahead of `clockUs`. 0 if the clock is silent. */
  readonly wallAheadUs: number;
  /**
   * By how much the wall clock differs from UTC at most, if the time service of the machine knows
   * that. Undefined: nobody knows.
   */
  readonly wallErrorUs?: number | undefined;
  readonly listNumber: number;
  /** The newest list, if the question shows that its sender has an older one. */
  readonly newerList: TimekeeperList | undefined;
}

export type TimeMessage = TimeQuestion | TimeAnswer;
