/**
 * Runs load-worker.ts, which sends the requests of a benchmark, in its own process. So it does not
 * slow down the program that measures.
 */
import { fork } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import type { LoadAnswer, LoadOrder, LoadReport, Period } from './load-worker.js';

/** Writers whose connections and spaces stay open between two measurements. */
export class Load {
  readonly #order: LoadOrder;
  readonly #worker = fork(fileURLToPath(new URL('load-worker.ts', import.meta.url)), {
    execArgv: process.execArgv,
  });

  constructor(order: LoadOrder) {
    this.#order = order;
  }

  /** Lets the writers work for one period. They connect at the first call. */
  run(period: Period): Promise<LoadReport> {
    const worker = this.#worker;
    return new Promise((resolve, reject) => {
      worker.once('error', reject);
      worker.once('message', (answer: LoadAnswer) => {
        worker.off('error', reject);
        if ('report' in answer) resolve(answer.report);
        else reject(new Error(answer.error));
      });
      worker.send({ ...this.#order, ...period });
    });
  }

  close(): void {
    if (this.#worker.connected) this.#worker.disconnect();
  }
}

export async function runLoad(order: LoadOrder & Period): Promise<LoadReport> {
  const load = new Load(order);
  try {
    return await load.run(order);
  } finally {
    load.close();
  }
}
