/**
 * Loads code that the first page doesn't need. With `lazy` of React, a failed load would replace
 * the whole calendar by the page for bugs.
 */
import { useEffect, useState } from 'react';

/** `load` must stay the same function. Returns undefined while it is under way. */
export function useLoaded<T extends object>(load: () => Promise<T>): T | 'failed' | undefined {
  const [loaded, setLoaded] = useState<T | 'failed'>();
  useEffect(() => {
    load().then(setLoaded, () => setLoaded('failed'));
  }, [load]);
  return loaded;
}
