import type { Done } from './chunk-store.js';

/** Runs a task for one item after the other, and stops at the first error. */
export function inTurn<T>(
  items: readonly T[], task: (item: T, next: Done) => void, done: Done, from = 0,
): void {
  const item = items[from];
  if (item === undefined) return done();
  task(item, (error) => (error === undefined ? inTurn(items, task, done, from + 1) : done(error)));
}
