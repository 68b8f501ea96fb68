/**
 * How many states are read at the same time. Most states are small, so reading them takes little
 * work. But each step waits for the disk, or for another node.
 */
const AT_ONCE = 16;

export async function inParallel<T, R>(
  items: readonly T[], task: (item: T) => Promise<R>,
): Promise<readonly R[]> {
  const results: R[] = [];
  const waiting = items.entries();
  await Promise.all(Array.from({ length: AT_ONCE }, async () => {
    for (const [at, item] of waiting) results[at] = await task(item);
  }));
  return results;
}
