/** The released builds. Each has a folder beside this file, with its client, server and data. */
import { readdirSync } from 'node:fs';
import { isAtLength } from '../../chance.js';

/** The newest build that has stored every kind of data. Later ones have only their additions. */
const NEWEST = 'a6fa1693';

export const builds = readdirSync(import.meta.dirname, { withFileTypes: true })
  .filter((entry) => entry.isDirectory()).map(({ name }) => name);

export const isBefore05 = (build: string): boolean =>
  ['a0870e5', '4166b556', 'c37881b0', '1311e094'].includes(build);

export const isBefore06 = (build: string): boolean => isBefore05(build) || build === 'b80b8e0f';

export const isBefore07 = (build: string): boolean => isBefore06(build) || build === '1de86d7b';

export const isBefore08 = (build: string): boolean => isBefore07(build) || build === 'a936a331';

/** For the short tests: they take the older builds only with `npm test -- --all`. */
export const isInThisRun = (build: string): boolean => isAtLength || build === NEWEST;

/**
 * From the oldest to the newest. test/product/house/sets.test.ts checks that no folder is missing.
 */
export const BUILDS_BY_AGE: readonly string[] = [
  'a0870e5', '4166b556', 'c37881b0', '1311e094', 'b80b8e0f', '1de86d7b', 'a936a331', 'a6fa1693', 'a9df5a09',
  '54f7f68c', '3917d552',
];

/**
 * The gate opens the data of every release, but would grow with each one if it also ran all their
 * clients and servers. So it runs those of the oldest, of the two newest, and of `NEWEST`, without
 * which most apps here would meet no old program. List a test file that asks this in
 * `WITH_OLD_PROGRAMS` of test/sets.ts, so that the extended set runs the others.
 */
export const runsProgramsOf = (build: string): boolean =>
  process.env.OXBOW_OLD_PROGRAMS !== 'few' || build === NEWEST
  || !BUILDS_BY_AGE.slice(1, -2).includes(build);
