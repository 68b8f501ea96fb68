/** The page keeps its place in the address, as in `#workspace=…`, which no server gets to see. */
import { useSyncExternalStore } from 'react';

function subscribe(listener: () => void) {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

export function useHash(name: string): string | null {
  const read = () => new URLSearchParams(location.hash.slice(1)).get(name);
  return useSyncExternalStore(subscribe, read);
}

/** Replaces the address, so that used links leave the browser's history. Nulls are left out. */
export function navigate(values: Record<string, string | null>): void {
  const hash = new URLSearchParams();
  for (const [name, value] of Object.entries(values)) {
    if (value !== null) hash.set(name, value);
  }
  location.replace(`#${hash}`);
}

/** Loads the page anew. It leaves the screens for accounts, but keeps a workspace or invitation. */
export function restart(): void {
  const hash = new URLSearchParams(location.hash.slice(1));
  hash.delete('screen');
  hash.delete('done');
  location.hash = String(hash);
  location.reload();
}
