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

export const areIdentical = (one: readonly unknown[], other: readonly unknown[]): boolean =>
  one.length === other.length && one.every((item, at) => item === other[at]);
