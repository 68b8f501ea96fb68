/** Reads a store in a React component, and renders again when the store changes. */
import { useSyncExternalStore } from 'react';
import type { Store } from '../../stores/store.js';

export const useStore = <T>(store: Store<T>): T =>
  useSyncExternalStore(store.subscribe, store.get, store.get);
