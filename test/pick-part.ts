/**
 * Picks the tests that take turns for a run of CI (rotation.ts). It looks only at code, so a commit
 * that changes nothing but docs runs exactly the tests that have passed for the commit before it.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { AREAS, type Area, type Part } from './rotation.js';

const PARTS = 8;
const CODE = ['packages', 'test', 'scripts', 'deploy', 'site', ':(exclude)*.md'];
/** A change is recent if it was made at most this long before the last change of code. */
const RECENT_S = 6 * 3_600;
/** A run must stay well below the 90 minutes that CI allows, also in its slowest part. */
const AREA_MINUTES_MAX = 9;

export interface PickedPart extends Part {
  /** The areas that have changed recently, but for which no time is left. */
  readonly leftOut: readonly string[];
}

/** `cwd` is the root of a clone. */
export function pickPart(cwd: string): PickedPart {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', [...args, '--', ...CODE], { cwd, encoding: 'utf8', maxBuffer: 2 ** 26 });
  const index = createHash('sha256').update(git('ls-files', '--stage')).digest().readUInt32BE() % PARTS + 1;

  const lastChangeS = Number(git('log', '-1', '--format=%ct'));
  const newestFirst = git('log', `--since=@${lastChangeS - RECENT_S} +0000`, '--format=', '--name-only').split('\n');
  const areasOf = (file: string): Area[] => AREAS.filter(({ sources }) => sources.some((start) => file.startsWith(start)));

  const areas: string[] = [];
  const leftOut: string[] = [];
  let minutesLeft = AREA_MINUTES_MAX;
  for (const { name, minutes } of new Set(newestFirst.flatMap(areasOf))) {
    if (minutes > minutesLeft) {
      leftOut.push(name);
    } else {
      areas.push(name);
      minutesLeft -= minutes;
    }
  }
  return { index, count: PARTS, areas, leftOut };
}
