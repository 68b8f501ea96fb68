/** The released builds. Each has a folder beside this file, with its data, client and server. */
import { readdirSync } from 'node:fs';
import { isAtLength } from '../chance.js';

const NEWEST = '1311e094';

export const builds = readdirSync(import.meta.dirname, { withFileTypes: true })
  .filter((entry) => entry.isDirectory()).map(({ name }) => name);

/** For the short tests: they take the older builds only with `npm test -- --all`. */
export const isInThisRun = (build: string): boolean => isAtLength || build === NEWEST;
