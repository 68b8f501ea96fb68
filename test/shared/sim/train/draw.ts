/** Draws a train ride (ride.ts). */
import type { Random } from '../world/random.js';
import type { LineQuality } from './line.js';

export const ERRAND_NAMES = [
  'a first load', 'first loads of several spaces', 'a large update',
  'many missed commits', 'a large missed commit', 'more missed commits than the server keeps',
  'the upload of a file', 'the download of a file', 'a large result', 'many small results',
  'spaces for offline use', 'a file for offline use',
] as const;
export type ErrandName = (typeof ERRAND_NAMES)[number];

export interface Ride extends LineQuality {
  readonly errand: ErrandName;
  /** How long the network stays between two tunnels, give or take a fifth. 0: there are none. */
  readonly openMs: number;
  readonly tunnelMs: number;
  readonly groups: number;
  /** With several addresses, a device suspects a silent server much sooner. */
  readonly addresses: number;
  /** How many commits the server keeps. Default: as many as usual. */
  readonly keptEntries?: number;
  /** True if the teammate's writes do not reach the server during the ride. */
  readonly isAlone?: boolean;
  /** Set if the errand cannot be done on this ride. The device must then say so in these words. */
  readonly hopeless?: string;
}

export const TRAIN: Partial<Ride> = { roundTripMs: 600, bytesPerMs: 50, openMs: 20_000, tunnelMs: 0 };

/** Consecutive seeds take the errands in turn. */
export const drawRide = (seed: number, random: Random): Ride => ({
  errand: ERRAND_NAMES[seed % ERRAND_NAMES.length] ?? 'a first load',
  roundTripMs: random.pick([100, 600]), bytesPerMs: random.pick([12, 25, 50]),
  openMs: random.maybe(0.8, 20_000, 20_000, 45_000), tunnelMs: random.pick([0, 0, 2_000, 12_000]),
  groups: random.pick([1, 2]), addresses: random.pick([1, 2]),
});
