/** Runs the simulation with a range of random seeds, for the tests. */
import { once } from 'node:events';
import { afterAll, expect } from 'vitest';
import { endHunts, unchangedThread } from './bugs/planted.js';
import type { Swept } from './bugs/sweeper.js';
import { COUNTED_CHECKS, describeTally, totalOf, type CountedCheck } from './checks/coverage.js';
import type { Scene } from './swarm.js';

/**
 * Long sweeps examine more than 90 %. A test has few seeds, and one of them with a long split of a
 * group may excuse much, so its limit is lower. Below `ITEMS_MIN`, a share says nothing.
 */
const SHARE_MIN = 0.75;
const ITEMS_MIN = 20;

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
    const total = totalOf(tally);
    const least = Math.max(total < ITEMS_MIN ? 0 : SHARE_MIN * total, Number(busy.includes(check)));
    expect(tally.examined, describeTally(check, tally)).toBeGreaterThanOrEqual(least);
  }
}
