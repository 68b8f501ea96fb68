/**
 * A transfer is a long sequence of steps that each wait for a disk or a server. A task tells it in
 * order, like an async function. It is a generator, because promises resolve outside of the loop
 * that the simulation controls.
 */
import { OxbowError } from '../../../protocol/index.js';

export type Result<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly error: OxbowError };
export type Done<T> = (result: Result<T>) => void;
export type Task<T> = Generator<(done: Done<unknown>) => void, T, unknown>;

export const OK = { ok: true, value: undefined } as const;

/** Waits for a call with a callback, and throws its error. */
export function* call<T>(begin: (done: Done<T>) => void): Task<T> {
  // reason: `run` resumes the task with the value that `begin` has passed to its callback.
  return (yield begin) as T;
}

/** Any other error than an `OxbowError` is a bug, and is thrown at whoever resumed the task. */
export function run<T>(task: Task<T>, done: Done<T>, last: Result<unknown> = OK): void {
  let step;
  try {
    step = last.ok ? task.next(last.value) : task.throw(last.error);
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    return done({ ok: false, error });
  }
  if (step.done === true) done({ ok: true, value: step.value });
  else step.value((result) => run(task, done, result));
}

/** Returns the failure of a task instead of throwing it. */
export const attempt = <T>(task: Task<T>): Task<Result<T>> =>
  call((done) => run(task, (value) => done({ ok: true, value })));

/** Runs at least one task at the same time, and waits for all. Throws the first error. */
export const all = (tasks: readonly Task<void>[]): Task<void> => call((done) => {
  let left = tasks.length;
  let outcome: Result<void> = OK;
  for (const task of tasks) {
    run(task, (result) => {
      if (outcome.ok) outcome = result;
      if (--left === 0) done(outcome);
    });
  }
});

/** Callers that want the same thing at the same time share one run of the task. */
export class Shared<T> {
  readonly #waiting = new Map<string, Done<T>[]>();

  get(key: string, task: Task<T>): Task<T> {
    return call((done) => {
      const known = this.#waiting.get(key);
      if (known !== undefined) return void known.push(done);
      const waiting = [done];
      this.#waiting.set(key, waiting);
      run(task, (result) => {
        this.#waiting.delete(key);
        for (const one of waiting) one(result);
      });
    });
  }
}

/** A semaphore: at most `width` tasks run, and the others wait in order. */
export class Slots {
  width: number;
  #used = 0;
  #isAdmitting = false;
  readonly #waiting: Done<void>[] = [];

  constructor(width = 1) {
    this.width = width;
  }

  *use<T>(task: Task<T>): Task<T> {
    yield* call<void>((done) => {
      this.#waiting.push(done);
      this.#admit();
    });
    try {
      return yield* task;
    } finally {
      this.#used--;
      this.#admit();
    }
  }

  /** Thousands of tasks may fail at once. If each admitted the next, the stack would overflow. */
  #admit(): void {
    if (this.#isAdmitting) return;
    this.#isAdmitting = true;
    try {
      while (this.#used < this.width && this.#waiting.length > 0) {
        this.#used++;
        this.#waiting.shift()?.(OK);
      }
    } finally {
      this.#isAdmitting = false;
    }
  }
}
