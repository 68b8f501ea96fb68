/**
 * One timer for the ticks of all groups. A node has several groups, or 256 if its stored map has
 * one for each slot. Each ticks a hundred times a second. With a timer for each, the process
 * would wake up all the time. Here all tasks of the same hundredth of a second run in one turn. So
 * their frames to another node also leave together.
 */
import type { HostClock } from '../../../drivers/process/host-clock.js';

const STEP_MS = 10;

export class SharedTimers {
  readonly #clock: Pick<HostClock, 'after'>;
  readonly #monotonicMs: () => number;
  readonly #tasks = new Map<number, Set<() => void>>();

  constructor(clock: Pick<HostClock, 'after'>, monotonicMs: () => number) {
    this.#clock = clock;
    this.#monotonicMs = monotonicMs;
  }

  /** Runs `task` once after `delayMs`, or up to a hundredth of a second later. */
  after(delayMs: number, task: () => void): () => void {
    const now = this.#monotonicMs();
    const dueMs = Math.ceil((now + delayMs) / STEP_MS) * STEP_MS;
    // The same task may be given twice.
    const entry = (): void => task();
    let tasks = this.#tasks.get(dueMs);
    if (tasks === undefined) {
      tasks = new Set();
      this.#tasks.set(dueMs, tasks);
      this.#clock.after(dueMs - now, () => this.#run(dueMs));
    }
    tasks.add(entry);
    return () => void this.#tasks.get(dueMs)?.delete(entry);
  }

  #run(dueMs: number): void {
    // A task may cancel others that are still to run. The set then no longer contains them.
    for (const task of this.#tasks.get(dueMs) ?? []) task();
    this.#tasks.delete(dueMs);
  }
}
