/** `usePresence`. */
import { useEffect, useMemo, useSyncExternalStore } from 'react';
import type { Presence } from '../api/presence.js';
import type { Space } from '../api/space.js';
import type { AppDefinition, PresenceIn } from '../model/index.js';
import { useOpened, type Opening } from './opened.js';
import { unlessClosed, type Store } from '../bindings/store.js';

/** The result of {@link usePresence}: the other tabs, and how many there are in total. */
export type PresenceState<A> = Pick<Presence<A>, 'others' | 'total'>;

const NOBODY = { others: [], total: 0 } as const;

/**
 * Returns the other tabs that are present in a space, from `space.presence`. If you pass `value`,
 * this tab shares it while the component is mounted. A tab has only one value, so pass it from just
 * one component.
 *
 * @example
 * ```tsx
 * const { others } = usePresence(team, { cell: selected });
 * ```
 */
export function usePresence<A extends AppDefinition>(
  space: Opening<Space<A>>, value?: PresenceIn<A>,
): PresenceState<A> {
  const presence = useOpened(space)?.presence;
  const isShown = value !== undefined;
  // `set` ignores a value that is equal to the last one.
  useEffect(() => {
    if (isShown) unlessClosed(() => presence?.set(value), () => undefined);
  }, [presence, isShown, value]);
  useEffect(() => (isShown ? () => presence?.set(undefined) : undefined), [presence, isShown]);
  const store = useMemo(() => storeFor(presence), [presence]);
  return useSyncExternalStore(store.subscribe, store.get, () => NOBODY);
}

function storeFor<A>(presence: Presence<A> | undefined): Store<PresenceState<A>> {
  let last: PresenceState<A> = NOBODY;
  return {
    get: () => {
      const { others, total } = presence ?? NOBODY;
      if (others !== last.others || total !== last.total) last = { others, total };
      return last;
    },
    subscribe: (fn) => presence?.subscribe(fn) ?? (() => undefined),
  };
}
