/** Connects a store (bindings/store.ts) to React. */
import { useEffect, useLayoutEffect, useState, useSyncExternalStore } from 'react';
import { sameResult } from '../model/index.js';
import type { Store } from '../bindings/store.js';

/** The option that hooks take for server-side rendering. */
export interface ServerValue<T> {
  /** The value to render on the server and during hydration. */
  readonly server?: T;
}

/**
 * Returns the value of the store. While the value stays equal, this is the same object as in the
 * last render, even if the component now uses another store.
 */
export function useStore<T>(store: Store<T>, options: ServerValue<T> = {}): T {
  const onServer = options.server === undefined ? store.get : fixed(options.server);
  const given = useSyncExternalStore(store.subscribe, store.get, onServer);
  const [kept] = useState(() => ({ given, shown: given }));
  const isSame = kept.given === given || sameResult(kept.shown, given);
  const shown = isSame ? kept.shown : given;
  useEffect(() => {
    kept.given = given;
    kept.shown = shown;
  });
  return shown;
}

const fixed = <T>(value: T) => (): T => value;

/** React 18 warns of each layout effect that it meets on a server. */
export const useLayoutEffectInBrowser: typeof useEffect = (effect, deps) =>
  (typeof window === 'undefined' ? useEffect : useLayoutEffect)(effect, deps);
