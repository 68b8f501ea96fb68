/**
 * Draws from the random seed how money moves between the spaces of a run. The sum of all money must
 * stay the same, which shows whether updates over several spaces work.
 */
import type { Random } from './world/random.js';

/**
 * How money moves between spaces. Names that end in `EveryMs` give the mean time between two events
 * in ms, and 0 means never.
 */
export interface Money {
  /** Probability that a mutation writes to other spaces. */
  readonly gifts: number;
  /** Probability that such a mutation appends to lists instead of giving money. */
  readonly appends: number;
  /**
   * The time between two swaps. In a swap, a program exchanges the money of two spaces by
   * `replica.transact`.
   */
  readonly swapEveryMs: number;
  /**
   * The time between two counts. In a count, a program reads the money of all spaces as of one
   * moment.
   */
  readonly countEveryMs: number;
  /** Probability that a program opens only some of the spaces. */
  readonly few: number;
}

export const NO_MONEY: Money = { gifts: 0, appends: 0, swapEveryMs: 0, countEveryMs: 0, few: 0 };

/**
 * `isPlain` must be false if a replica is copied in this run, or if files carry updates. The checks
 * for these runs do not know the updates of `transact`, and expect that every replica has all
 * spaces open.
 */
export function drawMoney(random: Random, isPlain: boolean): Money {
  const gifts = random.pick([0, 0.1, 0.5]);
  if (gifts === 0) return NO_MONEY;
  return {
    gifts,
    appends: random.fork('appends').pick([0, 0.5]),
    swapEveryMs: isPlain && random.chance(0.6) ? random.pick([300, 2_000]) : 0,
    countEveryMs: random.pick([300, 1_000]),
    few: isPlain && random.chance(0.5) ? 0.6 : 0,
  };
}
