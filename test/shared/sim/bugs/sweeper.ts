/** A worker thread that runs the simulation with each seed that ../bundled.ts sends. */
import { parentPort } from 'node:worker_threads';
import { runSeed, type RunOptions } from '../run.js';

parentPort?.on('message', ({ seed, options }: { seed: number; options: RunOptions }) =>
  parentPort?.postMessage(runSeed(seed, options)));
