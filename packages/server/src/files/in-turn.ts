import type { OxbowError } from '@oxbow/sdk/internal';

/** Runs a task for one item after the other, and stops at the first error or other reason. */
export function inTurn<T, Reason = OxbowError>(
  items: readonly T[], task: (item: T, next: (stop?: Reason) => void) => void,
  done: (stop?: Reason) => void, from = 0,
): void {
  const item = items[from];
  if (item === undefined) return done();
  task(item, (stop) => (stop ? done(stop) : inTurn(items, task, done, from + 1)));
}
