/**
 * The time of one run of the fuzzer. It passes only when the run says so. So a history gives the
 * same `tx.now` and the same order each time, and nobody waits for a timer.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { OxbowError } from '@oxbow/sdk';
import type { HostClock } from '../drivers/process/host-clock.js';

interface Timer {
  readonly atMs: number;
  readonly task: () => void;
}

const START_MS = Date.UTC(2030, 0, 1, 9);
/** `during` runs timers that are this short, which batch work, and no heartbeats or timeouts. */
const BATCHING_MS_MAX = 100;
/** In real time, for modules that are loaded on demand. */
const WAIT_MS_MAX = 30_000;

export class VirtualClock implements HostClock {
  #nowMs = START_MS;
  /** In the order in which they were set, which breaks ties. */
  readonly #timers = new Set<Timer>();

  readonly uptime = (): { run: string; ms: number } => ({ run: 'fuzz', ms: this.#nowMs - START_MS });

  now(): number {
    return this.#nowMs;
  }

  after(delayMs: number, task: () => void): () => void {
    const timer = { atMs: this.#nowMs + Math.max(0, Math.ceil(delayMs)), task };
    this.#timers.add(timer);
    return () => void this.#timers.delete(timer);
  }

  soon(task: () => void): void {
    this.after(0, task);
  }

  /**
   * Lets time pass until the next whole second, in which all messages arrive. That also evens out
   * how many timers `during` has run while a module was loading.
   */
  async nextSecond(): Promise<void> {
    const endMs = this.#nowMs + 1_000 - this.#nowMs % 1_000;
    do await nextTurn(); while (this.#runNext(endMs));
    this.#nowMs = endMs;
  }

  /** Keeps devices and server working until `work` is done. Errors: `not-settled`. */
  async during<T>(work: Promise<T>): Promise<T> {
    let isDone = false;
    const end = (): void => void (isDone = true);
    work.then(end, end);
    const deadline = AbortSignal.timeout(WAIT_MS_MAX);
    for (await nextTurn(); !isDone; await nextTurn()) {
      if (deadline.aborted) {
        throw new OxbowError('not-settled', '`setup` waits for something that does not happen. Check that its users have the rights for their updates.');
      }
      this.#runNext(this.#nowMs + BATCHING_MS_MAX);
    }
    return work;
  }

  /** Runs the earliest timers. Returns false if none is due until `endMs`. */
  #runNext(endMs: number): boolean {
    const timers = [...this.#timers];
    const atMs = Math.min(...timers.map((timer) => timer.atMs));
    if (atMs > endMs) return false;
    this.#nowMs = atMs;
    for (const timer of timers) if (timer.atMs === atMs && this.#timers.delete(timer)) timer.task();
    return true;
  }
}
