/**
 * Runs `use` with the storage. If the browser is set to keep no data, it throws as soon as a page
 * touches its storage. Then the result is `undefined`.
 */
export function withStorage<T>(storage: () => Storage, use: (kept: Storage) => T): T | undefined {
  try {
    return use(storage());
  } catch (error) {
    if (error instanceof DOMException) return undefined;
    throw error;
  }
}
