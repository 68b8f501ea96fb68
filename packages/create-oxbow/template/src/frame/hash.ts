/** Routing by the URL's hash, as in `#workspace=…`, which the browser never sends to a server. */
import { useSyncExternalStore } from 'react';

function subscribe(listener: () => void) {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

export function useHash(name: string): string | null {
  const read = () => new URLSearchParams(location.hash.slice(1)).get(name);
  return useSyncExternalStore(subscribe, read);
}

/** Replaces the URL, so that used links don't stay in the history. Null values are omitted. */
export function navigate(values: Record<string, string | null>): void {
  const hash = new URLSearchParams();
  for (const [name, value] of Object.entries(values)) {
    if (value !== null) hash.set(name, value);
  }
  location.replace(`#${hash}`);
}

/** Reloads the page. It leaves the account screens, but keeps the workspace or invitation. */
export function restart(): void {
  const hash = new URLSearchParams(location.hash.slice(1));
  hash.delete('screen');
  hash.delete('done');
  location.hash = String(hash);
  location.reload();
}
