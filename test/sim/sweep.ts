/** Runs the simulation with a range of random seeds, for the tests. */
import { once } from 'node:events';
import { afterAll, expect } from 'vitest';
import { endHunts, unchangedThread } from './bugs/planted.js';
import type { Swept } from './bugs/sweeper.js';
import { COUNTED_CHECKS, describeTally, totalOf, type CountedCheck } from './checks/coverage.js';
import type { Scene } from './swarm.js';

/**
 * Long sweeps examine more than 90 %. A test has few seeds, and a single one with a long split of a
 * group may excuse much. So its limit is lower, and leaves room for a few more items.
 */
const SHARE_MIN = 0.8;
const SLACK_ITEMS = 20;

afterAll(endHunts);

/**
 * Runs the simulation with each seed from `from` to `to`, and lists all that break a guarantee. It
 * also fails if a check has excused too much, or if one of the `busy` checks has examined nothing.
 *
 * It runs the bundled program, because Vitest's modules reach every imported name through a getter,
 * which is slower.
 */
export async function mustHold(
  from: number, to: number, scene: Scene = {}, busy: readonly CountedCheck[] = [],
): Promise<void> {
  const thread = await unchangedThread('sweeper.ts');
  thread.postMessage({ from, to, scene });
  // reason: this is what sweeper.ts answers.
  const [{ failures, coverage }] = await once(thread, 'message') as [Swept];
  const flags = Object.entries(scene).map(([name, count]) => ` --${name} ${count}`).join('');
  expect(failures.map(({ seed, violation }) => `npm run sim -- --seed ${seed}${flags}\n${violation}`)).toEqual([]);
  for (const check of COUNTED_CHECKS) {
    const tally = coverage[check];
    const least = Math.max(SHARE_MIN * totalOf(tally) - SLACK_ITEMS, Number(busy.includes(check)));
    expect(tally.examined, describeTally(check, tally)).toBeGreaterThanOrEqual(least);
  }
}
