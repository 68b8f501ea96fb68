/** The input and the result of a worker thread that looks for a planted bug. */
import { parentPort } from 'node:worker_threads';
import type { Scene } from '../swarm.js';

export interface Quarry {
  readonly scene: Scene | undefined;
  /** The seeds, in the order in which the thread tries them. */
  readonly seeds: readonly number[];
}

export interface Catch {
  readonly seed: number;
  /** The name of the broken guarantee, and how it was broken. */
  readonly violation: string;
}

/**
 * For each message of planted.ts, runs its seeds until one of them shows a broken guarantee, and
 * reports that seed.
 */
export function huntWith(run: (seed: number, scene: Scene | undefined) => string | undefined): void {
  const firstCatch = ({ scene, seeds }: Quarry): Catch | undefined => {
    for (const seed of seeds) {
      const violation = run(seed, scene);
      if (violation !== undefined) return { seed, violation };
    }
    return undefined;
  };
  parentPort?.on('message', (quarry: Quarry) => parentPort?.postMessage(firstCatch(quarry)));
}
