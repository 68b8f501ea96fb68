/** A form can outlive its space, for example when another tab signs out, and keeps its typing. */
import type { Space } from '../../api/space.js';
import type { AppDefinition } from '../../model/index.js';
import { unlessClosed } from '../../protocol/data/unless-closed.js';

/** A value that changes, in the shape that `useSyncExternalStore` and its kin take. */
export interface Watchable<T> {
  /** Returns the same object until something has changed. */
  readonly get: () => T;
  /** Calls `fn` when something may have changed. Returns a function that unsubscribes. */
  readonly subscribe: (fn: () => void) => () => void;
}

export const NONE: readonly never[] = [];

export function whileOpen<A extends AppDefinition, T>(space: Space<A>, read: () => T, empty: T): T {
  return space.withdrawal.hasBegun ? empty : unlessClosed(read, () => empty);
}

/** Returns the functions that unsubscribe. */
export function onChangeOf<A extends AppDefinition>(
  space: Space<A>, fn: () => void,
): readonly (() => void)[] {
  return whileOpen(space, () => [space.subscribe(fn), space.withdrawal.subscribe(fn)], []);
}
