/**
 * The seed and the length of all random tests. The seed is a constant, so that two runs on one
 * commit draw the same inputs, and a failure comes from a change and not from luck. Other inputs:
 * `SEED=7 npx vitest run FILE`. The simulation has seeds of its own (test/shared/sim), and the
 * fuzzers in test/sets.ts get a new one whenever they run at length.
 */
import { Random } from './shared/sim/world/random.js';

/** fast-check cuts a seed to a signed 32-bit number. */
const SEED_MAX = 2 ** 31 - 1;

export function readSeed(text: string | undefined): number {
  if (text === undefined || text === '') return 1;
  if (/^\d+$/.test(text) && Number(text) <= SEED_MAX) return Number(text);
  throw new Error(`SEED must be a whole number from 0 to ${SEED_MAX}, but it is "${text}".`);
}

export const SEED = readSeed(process.env.SEED);

/** Whether the tests run at length, as they do in the gate and the extended set. */
export const isAtLength = process.env.OXBOW_TESTS === 'all';

/** How often a random test repeats: `count` times at length, and otherwise a tenth of that. */
export const runs = (count: number): number => (isAtLength ? count : Math.ceil(count / 10));

/** One seed for each of `count` runs. They are 1, 2, 3 and so on, unless `SEED` is set. */
export const seeds = (count: number): number[] =>
  Array.from({ length: count }, (_, at) => (Math.imul(SEED - 1, 1_000_003) + at + 1) >>> 0);

/** Random numbers that depend only on the seed and the name, not on what other tests have drawn. */
export const randomFor = (name: string): Random => new Random(SEED).fork(name);

export function bytesFrom(random: Random, size: number): Buffer<ArrayBuffer> {
  const words = new Uint32Array(Math.ceil(size / 4)).map(() => random.uint32());
  return Buffer.from(words.buffer, 0, size);
}
