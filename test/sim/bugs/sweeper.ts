/** A worker thread that runs the simulation with the seeds of a test, and sums up the results. */
import { parentPort } from 'node:worker_threads';
import { addCoverage, emptyCoverage, type Coverage } from '../checks/coverage.js';
import { runSeed } from '../run.js';
import type { Scene } from '../swarm.js';
import type { Catch } from './quarry.js';

export interface Swept {
  readonly failures: readonly Catch[];
  /** Of the seeds that have held. */
  readonly coverage: Coverage;
}

parentPort?.on('message', ({ from, to, scene }: { from: number; to: number; scene: Scene }) => {
  const failures: Catch[] = [];
  const coverage = emptyCoverage();
  for (let seed = from; seed <= to; seed++) {
    const result = runSeed(seed, { scene });
    if (result.violation === undefined) addCoverage(coverage, result.coverage);
    else failures.push({ seed, violation: result.violation });
  }
  parentPort?.postMessage({ failures, coverage } satisfies Swept);
});
