/**
 * Runs seeds in a bundle of the simulation, because the modules of Vitest and tsx are slower. All
 * callers in a process share one thread, since V8 needs many seconds to optimize the code anew.
 */
import { once } from 'node:events';
import type { Worker } from 'node:worker_threads';
import { endBuilds, startThread } from './bugs/planted.js';
import type { RunOptions, RunResult } from './run.js';

let idleThread: Worker | undefined;

/** Gives the same result as `runSeed`. Wait for it before the next call. */
export async function simulate(seed: number, options: RunOptions = {}): Promise<RunResult> {
  const thread = idleThread ?? await startThread('sweeper.ts', []).finally(endBuilds);
  // A run that throws ends its thread, so the next call must start another one.
  idleThread = undefined;
  thread.ref();
  thread.postMessage({ seed, options });
  // reason: this is what sweeper.ts answers.
  const [result] = await once(thread, 'message') as [RunResult];
  thread.unref();
  idleThread = thread;
  return result;
}
