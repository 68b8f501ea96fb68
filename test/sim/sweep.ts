/** Runs the simulation with a range of random seeds, for the tests. */
import { afterAll, expect } from 'vitest';
import { endHunts, searchUnchanged } from './bugs/planted.js';
import type { Scene } from './swarm.js';

afterAll(endHunts);

/**
 * Runs the simulation with each seed from `from` to `to`. Fails at the first seed that shows a
 * broken guarantee. It runs the bundled program, because Vitest's modules reach every imported name
 * through a getter, which is slower.
 */
export async function mustHold(from: number, to: number, scene: Scene = {}): Promise<void> {
  const flags = Object.entries(scene).map(([name, count]) => ` --${name} ${count}`).join('');
  const found = await searchUnchanged(scene, Array.from({ length: to - from + 1 }, (_, index) => from + index));
  expect(found?.violation, `replay: npm run sim -- --seed ${found?.seed}${flags}`).toBeUndefined();
}
