/** Begins `task` for each item. Calls `done` with their results, in order, when all have ended. */
export function allDone<Item, Result = void>(
  items: readonly Item[], task: (item: Item, done: (result: Result) => void) => void,
  done: (results: readonly Result[]) => void,
): void {
  const results: Result[] = [];
  let left = items.length;
  if (left === 0) return done(results);
  items.forEach((item, at) => task(item, (result) => {
    results[at] = result;
    left -= 1;
    if (left === 0) done(results);
  }));
}
