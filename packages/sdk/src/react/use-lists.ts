/** `usePending` and `useConflicts`. */
import { useMemo, useSyncExternalStore } from 'react';
import type { AppDefinition } from '../model/index.js';
import type { Across } from '../api/across.js';
import type { ConflictOf } from '../api/conflict.js';
import type { PendingUpdate, Space } from '../api/space.js';
import { useOpened, type Opening } from './opened.js';
import { conflictsOf, emptyList, listStore, pendingOf, type Lists } from '../bindings/list-store.js';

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
 * in the list until you dismiss or retry it.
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

function useList<A extends AppDefinition, T>(
  space: Lists<A> | undefined, read: (space: Lists<A>) => readonly T[],
): readonly T[] {
  const store = useMemo(() => listStore(space, read), [space, read]);
  // The server's page and the first render in the browser must be equal.
  return useSyncExternalStore(store.subscribe, store.get, emptyList);
}
