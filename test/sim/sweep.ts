/** Runs the simulation with a range of random seeds, for the tests. */
import { expect } from 'vitest';
import { runSeed } from './run.js';
import type { Scene } from './swarm.js';

/**
 * Runs the simulation with each seed from `from` to `to`. Fails at the first seed that shows a
 * broken guarantee.
 */
export function mustHold(from: number, to: number, scene: Scene = {}): void {
  const flags = Object.entries(scene).map(([name, count]) => ` --${name} ${count}`).join('');
  for (let seed = from; seed <= to; seed++) {
    expect(runSeed(seed, { scene }).violation, `replay: npm run sim -- --seed ${seed}${flags}`).toBeUndefined();
  }
}
