/**
 * Runs the jobs of a store in the order of the calls. Reads may run at the same time, but each
 * write runs alone, even if the platform could do more: a write that is repeated after a lost
 * connection would come after a later one. The stored log could then have a hole.
 */
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { withCure } from '../../protocol/data/with-cure.js';
import * as limits from '../../protocol/data/limits.js';
import type { Done, StoreOp } from './storage.js';

export const succeeded = <T>(value: T): { readonly ok: true; readonly value: T } => ({
  ok: true,
  value,
});

export const failed = (error: OxbowError): { readonly ok: false; readonly error: OxbowError } => ({
  ok: false,
  error,
});

/** The error for the first operation that no driver could store; undefined if there is none. */
export function refusal(ops: readonly StoreOp[]): OxbowError | undefined {
  const op = ops.find(({ key }) => key.length > limits.storeKeyUnitsMax);
  if (op === undefined) return undefined;
  return new OxbowError(
    'store-key-too-long',
    explain(() => `Cannot write to '${op.collection}': the key has ${op.key.length} code units ` +
      `of at most ${limits.storeKeyUnitsMax}. Shorten the names in it.`),
  );
}

/** The error of a write that was requested with `unless`, if the store has that key. */
export const keyTaken = (key: string, cause?: unknown): OxbowError => new OxbowError(
  'store-key-taken',
  explain(() => `The store has ${JSON.stringify(key)}, so nothing was written.`),
  { cause },
);

/** The error of a store that was deleted on purpose and must not be created again. */
export const storeDeleted = (): OxbowError => new OxbowError(
  'store-deleted',
  withCure('The store was deleted, as on signing out.', explain('Open the replica again.')),
);

interface Job {
  readonly run: () => void;
  readonly isRead: boolean;
}

export class StoreQueue {
  readonly #jobs: Job[] = [];
  readonly #name: string;
  /** How many jobs are running: one, or several reads. */
  #running = 0;
  #isExclusive = false;
  #isClosed = false;
  #lost: OxbowError | undefined;

  constructor(name: string) {
    this.#name = name;
  }

  /**
   * Runs `work` after all earlier jobs that must not overlap with it. `work` calls `settle` once,
   * and `done` gets the result in a later turn.
   */
  add<T>(work: (settle: Done<T>) => void, done: Done<T>, isRead = false): void {
    const error = this.#refusal();
    if (error !== undefined) {
      queueMicrotask(() => done(failed(error)));
      return;
    }
    this.#enqueue<T>((settle) => {
      if (this.#lost === undefined) work(settle);
      else settle(failed(this.#lost));
    }, done, isRead);
  }

  /** Refuses all later jobs and runs `work` last. Closing twice does no harm. */
  close(work: (settle: Done<void>) => void, done: Done<void>): void {
    const isFirst = !this.#isClosed;
    this.#isClosed = true;
    this.#enqueue(isFirst ? work : (settle) => settle(succeeded(undefined)), done);
  }

  /**
   * Call this when the store can no longer be used. Waiting and later jobs are refused with
   * `error`. Returns false if this was known already.
   */
  lose(error: OxbowError): boolean {
    const isNews = this.#lost === undefined;
    this.#lost ??= error;
    return isNews;
  }

  /** Call this when the store was created again and is empty. Later jobs run normally. */
  renewed(): void {
    this.#lost = undefined;
  }

  /**
   * Starts the next write now if it waits only for reads. Call this when the page is left: the
   * write would never begin otherwise, and nobody needs the results of the reads.
   */
  rushWrite(): void {
    const job = this.#isExclusive ? undefined : this.#jobs.shift();
    if (job === undefined) return;
    this.#running += 1;
    this.#isExclusive = true;
    job.run();
  }

  #enqueue<T>(work: (settle: Done<T>) => void, done: Done<T>, isRead = false): void {
    const run = (): void => work((result) => {
      this.#running -= 1;
      try {
        done(result);
      } finally {
        this.#startNext();
      }
    });
    this.#jobs.push({ run, isRead });
    this.#startNext();
  }

  #startNext(): void {
    for (let job = this.#jobs[0]; job !== undefined; job = this.#jobs[0]) {
      if (this.#running > 0 && (this.#isExclusive || !job.isRead)) return;
      this.#jobs.shift();
      this.#running += 1;
      this.#isExclusive = !job.isRead;
      // Never run a job in the caller's turn: `done` must not be called before the call has
      // returned.
      queueMicrotask(job.run);
    }
  }

  #refusal(): OxbowError | undefined {
    if (this.#isClosed) return this.#closed();
    return this.#jobs.length + this.#running > limits.storeJobsMax ? this.#busy() : undefined;
  }

  #closed(): OxbowError {
    return new OxbowError(
      'store-closed',
      explain(() => `The store '${this.#name}' is closed. Open it again.`),
    );
  }

  #busy(): OxbowError {
    return new OxbowError(
      'store-busy',
      explain(() => `The store '${this.#name}' has ${limits.storeJobsMax} jobs waiting. ` +
        'Wait for some of them.'),
    );
  }
}
