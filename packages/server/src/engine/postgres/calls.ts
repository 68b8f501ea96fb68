/**
 * Repeats calls of the database until they succeed, with growing pauses. It also has the timers of
 * their callers, so that one `stop` ends everything that a term has begun.
 */
import { backoffMs, OxbowError } from '@oxbow/sdk/internal';
import type { HostClock } from '../../drivers/process/host-clock.js';
import type { Done } from './database.js';

export interface CallsParts {
  readonly clock: HostClock;
  /** A statement has failed with a transient error. */
  readonly troubled: (error: OxbowError) => void;
  readonly failed: (error: OxbowError) => void;
}

type Otherwise = (error: OxbowError) => void;

/** The longest pause is well below the time after which other nodes take a silent one for dead. */
const PAUSES = { baseMs: 10, maxMs: 1_000 };

export const pauseMs = (failures: number): number => backoffMs(PAUSES, failures);

export class Calls {
  readonly #parts: CallsParts;
  readonly #cancels = new Set<() => void>();
  #isStopped = false;

  constructor(parts: CallsParts) {
    this.#parts = parts;
  }

  /** Use this only for calls that may take effect twice. */
  persist<T>(call: (done: Done<T>) => void, then: (value: T) => void, failures = 0): void {
    this.once(call, then, () =>
      this.after(pauseMs(failures), () => this.persist(call, then, failures + 1)));
  }

  /** `otherwise`: the call has failed for now, and may have taken effect. */
  once<T>(call: (done: Done<T>) => void, then: (value: T) => void, otherwise: Otherwise): void {
    this.#run(() => call((answer) => this.#run(() => {
      if (answer.kind === 'done') return then(answer.value);
      if (answer.kind === 'fatal') return this.#fail(answer.error);
      this.#parts.troubled(answer.error);
      otherwise(answer.error);
    })));
  }

  /** Returns a function that cancels the task. */
  after(delayMs: number, task: () => void): () => void {
    if (this.#isStopped) return () => undefined;
    const cancel = this.#parts.clock.after(delayMs, () => {
      this.#cancels.delete(cancel);
      this.#run(task);
    });
    this.#cancels.add(cancel);
    return () => {
      if (this.#cancels.delete(cancel)) cancel();
    };
  }

  /** No callback runs after this. */
  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#cancels) cancel();
    this.#cancels.clear();
  }

  #run(task: () => void): void {
    if (this.#isStopped) return;
    try {
      task();
    } catch (cause) {
      const message = `The node stopped because of an unexpected error: ${String(cause)}`;
      this.#fail(cause instanceof OxbowError ? cause : new OxbowError('invariant', message, { cause }));
    }
  }

  #fail(error: OxbowError): void {
    this.stop();
    this.#parts.failed(error);
  }
}
