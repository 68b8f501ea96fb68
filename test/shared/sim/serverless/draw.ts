/** Draws what the people of a group without a server do, and what happens to their primary. */
import type { Money } from '../money.js';
import type { Random } from '../world/random.js';

/** Names that end in `EveryMs` give a mean time in ms. 0 means never. */
export interface Serverless {
  /** How often somebody without a primary links with one, or is invited by one. */
  readonly visitEveryMs: number;
  readonly deputyEveryMs: number;
  /** How often a deputy tries to take over, whether the primary is gone or not. */
  readonly takeOverEveryMs: number;
  /** Probability that the deputy does so although a device still reaches the primary. */
  readonly forces: number;
  /** How often a primary is switched off for some seconds. */
  readonly downEveryMs: number;
  /** How often a primary, perhaps with one member, loses all others. It goes on committing. */
  readonly cutOffEveryMs: number;
  /** Probability that a primary is cut off when a new deputy has the key but lacks a space. */
  readonly cutsCopying: number;
  /** How often people end a split that a device shows. */
  readonly endSplitEveryMs: number;
  /** How often somebody tries an invitation that another device has got. */
  readonly reuseEveryMs: number;
  /** How often a member sends an old or a forged view. */
  readonly falseViewEveryMs: number;
  /** The faults of the primary's own database. */
  readonly fullEveryMs: number;
  readonly broken: number;
  /** Probability that a crash takes back the last writes to that database. */
  readonly powerLoss: number;
  readonly wallJumpEveryMs: number;
  /** True if the group moves to a server when the faults are over. */
  readonly moves: boolean;
}

/** Updates over several spaces, among members that open only some of them. */
export const GROUP_MONEY: Money = { gifts: 0.5, appends: 0.3, swapEveryMs: 0, countEveryMs: 0, few: 0.6 };

export function drawServerless(random: Random): Serverless {
  return {
    visitEveryMs: random.pick([300, 800]),
    deputyEveryMs: random.pick([500, 2_000]),
    takeOverEveryMs: random.pick([500, 2_000]),
    forces: random.pick([0, 0.2, 0.6]),
    downEveryMs: random.maybe(0.5, 4_000, 10_000),
    cutOffEveryMs: random.maybe(0.8, 1_500, 4_000),
    endSplitEveryMs: random.maybe(0.5, 3_000),
    reuseEveryMs: random.maybe(0.5, 1_500),
    falseViewEveryMs: random.maybe(0.5, 2_000),
    fullEveryMs: random.maybe(0.3, 6_000),
    broken: random.maybe(0.2, 0.02),
    powerLoss: random.maybe(0.2, 0.7),
    wallJumpEveryMs: random.maybe(0.2, 3_000),
    moves: random.chance(0.3),
    cutsCopying: random.maybe(0.5, 1),
  };
}
