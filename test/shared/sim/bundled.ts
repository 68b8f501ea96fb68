/**
 * Runs seeds in a bundle of the simulation, because the modules of Vitest and tsx are slower. All
 * callers in a process share their threads, since V8 needs many seconds to optimize the code anew.
 */
import type { Worker } from 'node:worker_threads';
import { build, endBuilds, startThread } from './bugs/planted.js';
import type { RunOptions, RunResult } from './run.js';

/** Most seeds take less than a second. */
const HANGS_AFTER_MS = 300_000;
const LOOKS = 300;

/** Gives each run a thread of its own, and keeps the thread for a later run if it survives. */
export class SeedThreads {
  readonly #program: string;
  readonly #hangsAfterMs: number;
  readonly #idle: Worker[] = [];

  constructor(program: string, hangsAfterMs: number = HANGS_AFTER_MS) {
    this.#program = program;
    this.#hangsAfterMs = hangsAfterMs;
  }

  /** Rejects if the run throws, hangs, or ends its thread. */
  async run(seed: number, options: RunOptions): Promise<RunResult> {
    const thread = this.#idle.pop() ?? startThread(this.#program);
    thread.ref();
    thread.postMessage({ seed, options });
    try {
      const result = await this.#answerOf(thread);
      thread.unref();
      this.#idle.push(thread);
      return result;
    } catch (error) {
      await thread.terminate();
      throw error;
    }
  }

  #answerOf(thread: Worker): Promise<RunResult> {
    return new Promise((resolve, reject) => {
      const onMessage = (result: RunResult): void => {
        stopListening();
        resolve(result);
      };
      const onError = (error: unknown): void => {
        stopListening();
        reject(error);
      };
      const onExit = (code: number): void =>
        onError(new Error(`The run ended its thread with the code ${code}.`));
      const stopListening = (): void => {
        cancel();
        thread.off('message', onMessage).off('error', onError).off('exit', onExit);
      };
      const cancel = afterWorking(this.#hangsAfterMs, () => onError(new Error('The run hangs.')));
      thread.on('message', onMessage).on('error', onError).on('exit', onExit);
    });
  }
}

/**
 * A timer that counts only while this process gets processor time, so that a busy or suspended
 * machine doesn't make a seed look as if it hung. Returns a function that cancels it.
 */
function afterWorking(ms: number, task: () => void): () => void {
  const stepMs = ms / LOOKS;
  let leftMs = ms;
  let before = process.cpuUsage();
  const timer = setInterval(() => {
    const { user, system } = process.cpuUsage(before);
    before = process.cpuUsage();
    leftMs -= Math.min(stepMs, (user + system) / 1_000);
    if (leftMs <= 0) task();
  }, stepMs);
  return () => clearInterval(timer);
}

let threads: Promise<SeedThreads> | undefined;

/** Builds only once, so that all runs of a process use the same code even if you edit it. */
export function seedThreads(): Promise<SeedThreads> {
  threads ??= build('sweeper.ts', []).finally(endBuilds)
    .then((program) => new SeedThreads(program));
  return threads;
}

/** Gives the same result as `runSeed`. */
export async function simulate(seed: number, options: RunOptions = {}): Promise<RunResult> {
  return (await seedThreads()).run(seed, options);
}
