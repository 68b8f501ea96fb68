/** Runs the simulation with a range of random seeds, for the tests. */
import { expect } from 'vitest';
import { simulate } from './bundled.js';
import { addCoverage, COUNTED_CHECKS, describeTally, emptyCoverage, totalOf, type CountedCheck } from './checks/coverage.js';
import type { Scene } from './swarm.js';
import { WORLDS } from './worlds.js';

/**
 * Long sweeps examine more than 90 %. A test has few seeds, and a single one with a long split of a
 * group may excuse much. So its limit is lower, and leaves room for a few more items.
 */
const SHARE_MIN = 0.8;
const SLACK_ITEMS = 20;

/**
 * Runs the simulation with each seed from `from` to `to`, and lists all that break a guarantee. It
 * also fails if a check has excused too much, or if one of the `busy` checks has examined nothing.
 */
export async function mustHold(
  from: number, to: number, scene: Scene = {}, busy: readonly CountedCheck[] = [],
): Promise<void> {
  const world = Object.keys(WORLDS).find((name) => WORLDS[name] === scene);
  const flags = world ? ` --world ${world}` : scene.train ? ` --train '${JSON.stringify(scene.train)}'`
    : Object.entries(scene).map(([name, count]) => ` --${name} ${count}`).join('');
  const failures: string[] = [];
  const coverage = emptyCoverage();
  for (let seed = from; seed <= to; seed++) {
    const result = await simulate(seed, { scene });
    if (result.violation === undefined) addCoverage(coverage, result.coverage);
    else failures.push(`npm run sim -- --seed ${seed}${flags}\n${result.violation}`);
  }
  expect(failures).toEqual([]);
  for (const check of COUNTED_CHECKS) {
    const tally = coverage[check];
    const least = Math.max(SHARE_MIN * totalOf(tally) - SLACK_ITEMS, Number(busy.includes(check)));
    expect(tally.examined, describeTally(check, tally)).toBeGreaterThanOrEqual(least);
  }
}
