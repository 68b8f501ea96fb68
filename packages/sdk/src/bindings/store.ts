/**
 * A current value that a hook can watch. A live query is such a store already. `storeOf` makes a
 * store of other parts of a space, such as its list of conflicts.
 *
 * React reads a store while it renders, and subscribes only when the render is shown. It may throw
 * the render away in between without saying so. So a store must not open anything, such as a live
 * query, before somebody subscribes. `get` returns the same reference until the value has changed.
 */
import type { Withdrawal } from '../host/withdrawal.js';
import { sameValue } from '../model/index.js';

export { unlessClosed } from '../protocol/data/unless-closed.js';

export interface Store<T> {
  readonly get: () => T;
  readonly subscribe: (fn: () => void) => () => void;
}

/**
 * Makes a store of a function that reads a value. `get` returns the previous reference as long as
 * the new value is equal.
 */
export function storeOf<T>(read: () => T, subscribe: Store<T>['subscribe']): Store<T> {
  let last: { readonly value: T } | undefined;
  const get = (): T => {
    const value = read();
    if (last === undefined || !sameValue(last.value, value)) last = { value };
    return last.value;
  };
  return { get, subscribe };
}

/** Shows `empty()` instead of the store's value once the rows must leave the screen. */
export function untilWithdrawn<T>(
  withdrawal: Withdrawal, empty: () => NoInfer<T>, store: Store<T>,
): Store<T> {
  let last: { readonly value: T } | undefined;
  return {
    get: () => (withdrawal.hasBegun ? (last ??= { value: empty() }).value : store.get()),
    subscribe: (fn) => {
      const stops = withdrawal.hasBegun ? [] : [store.subscribe(fn), withdrawal.subscribe(fn)];
      return () => stops.forEach((stop) => stop());
    },
  };
}

export const NEVER = (): (() => void) => () => undefined;

/** A store without a value, for a hook that has nothing to watch yet. */
export const NOTHING: Store<undefined> = { get: () => undefined, subscribe: NEVER };
