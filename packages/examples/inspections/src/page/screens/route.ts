import { useSyncExternalStore } from 'react';

function subscribe(changed: () => void): () => void {
  addEventListener('hashchange', changed);
  return () => removeEventListener('hashchange', changed);
}

/** The parts of the address, as model/links.ts writes them. */
export const useRoute = (): string[] =>
  useSyncExternalStore(subscribe, () => location.hash).split('/').slice(1);
