/** `usePending` and `useConflicts`. */
import { useMemo, useSyncExternalStore } from 'react';
import type { AppDefinition } from '../model/index.js';
import type { Across } from '../api/across.js';
import type { ConflictOf } from '../api/conflict.js';
import type { PendingUpdate, Space } from '../api/space.js';
import { useOpened, type Opening } from './opened.js';
import { NEVER, unlessClosed, type Store } from './store.js';

type Lists<A extends AppDefinition> = Pick<Space<A>, 'pending' | 'conflicts' | 'subscribe'>;

const NOTHING: readonly never[] = [];

/**
 * Returns `space.pending()`: the updates that the server has not committed yet, both the user's and
 * other people's.
 *
 * @example
 * ```tsx
 * const unsent = usePending(team).filter((update) => update.own).length;
 * ```
 */
export function usePending<A extends AppDefinition>(
  space: Opening<Space<A> | Across<A>>,
): readonly PendingUpdate[] {
  return useList<A, PendingUpdate>(useOpened(space), pendingOf);
}

/**
 * Returns `space.conflicts`: the user's updates that didn't turn out as they asked. Each one stays
 * in the list until you accept, dismiss or retry it.
 *
 * @example
 * ```tsx
 * const conflicts = useConflicts(team);
 * return conflicts.map((conflict) => (
 *   <Notice
 *     key={`${conflict.id.replica}/${conflict.id.seq}`}
 *     conflict={conflict}
 *   />
 * ));
 * ```
 */
export function useConflicts<A extends AppDefinition>(
  space: Opening<Space<A> | Across<A>>,
): readonly ConflictOf<A>[] {
  return useList<A, ConflictOf<A>>(useOpened(space), conflictsOf);
}

const pendingOf = <A extends AppDefinition>(space: Lists<A>): readonly PendingUpdate[] =>
  space.pending();
const conflictsOf = <A extends AppDefinition>(space: Lists<A>): readonly ConflictOf<A>[] =>
  space.conflicts;

/**
 * The space returns the same array until something changes. Every new array renders the component
 * again, even if it looks equal: the receipts in it may have advanced.
 */
function useList<A extends AppDefinition, T>(
  space: Lists<A> | undefined, read: (space: Lists<A>) => readonly T[],
): readonly T[] {
  const store = useMemo((): Store<readonly T[]> => ({
    get: () => (space === undefined ? NOTHING : unlessClosed(() => read(space), () => NOTHING)),
    subscribe: (fn) => unlessClosed(() => space?.subscribe(fn) ?? NEVER(), NEVER),
  }), [space, read]);
  // The server's page and the first render in the browser must be equal.
  return useSyncExternalStore(store.subscribe, store.get, () => NOTHING);
}
