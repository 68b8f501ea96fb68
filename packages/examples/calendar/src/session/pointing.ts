/**
 * Where the user points on the board, and where their cursor is in an agenda. A tab has only one
 * value of presence, so the board and the editor put their parts here, and Here.tsx sends them.
 */
import type { Pointing } from '../shapes.js';
import type { Store } from '../stores/store.js';

export interface PointingStore extends Store<Pointing> {
  set(part: Pointing): void;
}

export function pointingStore(): PointingStore {
  let value: Pointing = {};
  const listeners = new Set<() => void>();
  return {
    get: () => value,
    subscribe: (fn) => {
      listeners.add(fn);
      return () => void listeners.delete(fn);
    },
    set: (part) => {
      const next = { ...value, ...part };
      if (JSON.stringify(next) === JSON.stringify(value)) return;
      value = next;
      for (const fn of listeners) fn();
    },
  };
}
