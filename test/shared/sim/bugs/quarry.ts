/** The input and the result of a worker thread that looks for a planted bug. */
import { parentPort } from 'node:worker_threads';
import type { Scene } from '../swarm.js';

export interface Quarry {
  readonly scene: Scene | undefined;
  /** The seeds, in the order in which the thread tries them. */
  readonly seeds: readonly number[];
  /** The promise that must be broken. Undefined: any violation ends the search. */
  readonly breaks: string | undefined;
}

export interface Catch {
  readonly seed: number;
  /** The name of the broken guarantee, and how it was broken. */
  readonly violation: string;
}

/** Whether the violation is one of this promise, which is written as `breaks` of a planted bug. */
export function isBreachOf(promise: string, violation: string): boolean {
  const [firstLine = ''] = violation.split('\n');
  const words = promise.split('…').map((part) => part.replaceAll(/[$()*+.?[\\\]^{|}]/g, '\\$&')).join('[^:]+');
  // The product wraps what a checker throws inside it, as in "A subscriber threw: the promise: …".
  return new RegExp(`(^|: )${words}(:|$)`).test(firstLine);
}

/**
 * For each message of planted.ts, runs its seeds until one of them breaks the promise, and reports
 * that seed.
 */
export function huntWith(
  run: (seed: number, scene: Scene | undefined, breaks: string | undefined) => string | undefined,
): void {
  const firstCatch = ({ scene, seeds, breaks }: Quarry): Catch | undefined => {
    for (const seed of seeds) {
      const violation = run(seed, scene, breaks);
      if (violation === undefined) continue;
      if (breaks === undefined || isBreachOf(breaks, violation)) return { seed, violation };
      process.stderr.write(`Seed ${seed} does not count, because it fails in another way: ${violation.slice(0, 200)}\n`);
    }
    return undefined;
  };
  parentPort?.on('message', (quarry: Quarry) => parentPort?.postMessage(firstCatch(quarry)));
}
