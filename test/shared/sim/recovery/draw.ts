/** Draws a lost day and its recovery (day.ts). */
import type { Random } from '../world/random.js';

export interface Disaster {
  readonly groups: number;
  readonly tabs: number;
  /** How many commits the server keeps. With few, a device that was away gets all rows. */
  readonly keptEntries: number;
  /** See `NodeLimits.keptMs`. */
  readonly keptMs?: number | undefined;
  /** The step of the day at which the backup is taken. At 0, the workspace does not exist yet. */
  readonly backupAt: number;
  /** `late`: one device returns after the waiting period. `never`: it does not return. */
  readonly straggler: 'none' | 'late' | 'never';
  /** Whether the server and the tabs crash, and links break, during the recovery. */
  readonly crashes: boolean;
  /** The backup for a second restore: the same, a later one of the day, or one of the recovery. */
  readonly again: 'no' | 'same' | 'later' | 'recovering';
  readonly erasure: 'none' | 'delete-space' | 'forget-history';
  /** True if a device misses the erasure, so that the operator has to repeat it. */
  readonly missesErasure: boolean;
  /** True if a device learns of some of its commits only with all rows. */
  readonly isDeaf: boolean;
  /** True if people correct each other's pending work while the server is away. */
  readonly hasPeers: boolean;
  /** True if somebody does new work before the devices have returned. */
  readonly isEager: boolean;
  readonly hasJobs: boolean;
  /** True if the operator holds new work. */
  readonly holds: boolean;
  /** True if people number invoices in a space that they have closed, and that has a lock. */
  readonly hasBooks: boolean;
  /** True if couriers deliver the last updates of two devices, which never hear of the commits. */
  readonly hasCouriers: boolean;
  /** True if people who are back overwrite rows, while others may still be away. */
  readonly worksOn: boolean;
  /** True if a plain restore undid a device's work before the day, and it has slept since. */
  readonly hasSleeper: boolean;
}

export const STEPS = 36;

export const CALM: Disaster = {
  groups: 1, tabs: 1, keptEntries: 1_000, backupAt: 0, straggler: 'none', crashes: false, again: 'no',
  erasure: 'none', missesErasure: false, isDeaf: false, hasPeers: false, isEager: false, hasJobs: false, holds: false,
  hasBooks: false, hasCouriers: false, worksOn: false, hasSleeper: false,
};

export const drawDisaster = (random: Random): Disaster => ({
  groups: random.pick([1, 3]), tabs: random.pick([1, 1, 2]), keptEntries: random.pick([6, 1_000, 1_000]),
  backupAt: random.pick([0, random.int(1, STEPS / 2)]), straggler: random.pick(['none', 'none', 'none', 'late', 'never'] as const),
  crashes: random.chance(0.5), again: random.pick(['no', 'no', 'no', 'same', 'later', 'recovering'] as const),
  erasure: random.pick(['none', 'delete-space', 'forget-history'] as const), missesErasure: random.chance(0.5),
  isDeaf: random.chance(0.2), hasPeers: random.chance(0.5), isEager: random.chance(0.5), hasJobs: random.chance(0.3),
  holds: random.chance(0.4), hasBooks: random.chance(0.5), hasCouriers: random.chance(0.3), worksOn: random.chance(0.5),
  ...random.chance(0.25) && { keptMs: 1_000 }, hasSleeper: random.chance(0.3),
});
