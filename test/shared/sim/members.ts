/**
 * Draws what happens in a run whose rights come from rows. There are two sites with a month each.
 * The owner's token allows everything, and the owner changes the members. All other tokens say
 * `ask`. Clients also move rows, forget spaces, and keep queries over all their spaces.
 */
import type { Random } from './world/random.js';

/** Names that end in `EveryMs` give a mean time in ms. */
export interface Members {
  /** How often the owner changes the right of a user. */
  readonly changeEveryMs: number;
  /** Probability that the owner changes the same right again a moment later. */
  readonly flickers: number;
  /** Probability that a client forgets a space that it closes. */
  readonly forgets: number;
  /** Probability that a mutation moves a booking to another space. */
  readonly shifts: number;
}

/** The user of the first program. */
export const OWNER = 'client1';

/** The two sites lie in different partitions. */
export const SITE_SPACES = ['{team}', '{team}/may', '{fourth}', '{fourth}/may'];

export const drawMembers = (random: Random): Members => ({
  changeEveryMs: random.pick([150, 500, 1_500]),
  flickers: random.pick([0, 0.5]),
  forgets: random.pick([0, 0.5, 1]),
  shifts: random.pick([0.1, 0.4]),
});
