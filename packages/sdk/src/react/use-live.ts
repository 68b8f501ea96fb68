/** `useLive`: the current result of a query. */
import { useEffect, useMemo, useRef } from 'react';
import type { AcrossTx, AppDefinition, ReadTx } from '../model/index.js';
import type { Across } from '../api/across.js';
import type { Space } from '../api/space.js';
import type { View } from '../replica/space/live.js';
import { LiveStore, type Kept, type Queried } from '../bindings/live-store.js';
import { useOpened, type Opening } from './opened.js';
import { NOTHING, untilWithdrawn, type Store } from '../bindings/store.js';
import { useStore, type ServerValue } from './use-store.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';

/** The options of {@link useLive}. */
export interface LiveOptions<R> extends ServerValue<R> {
  /** Which rows the query sees. The default, `tentative`, includes pending updates. */
  readonly view?: View;
}

/**
 * Returns the result of `query`, and re-renders the component when it changes. A result with equal
 * contents keeps its identity.
 *
 * - `space` can be a space, a promise of one (the component suspends), undefined (the result is
 *   undefined), or the result of `useAcross` or `replica.across`.
 * - `deps` lists the values that the query uses, as for `useMemo`. Without `deps`, an inline query
 *   runs on every render, which is correct but slower.
 * - The option `server` is the result to use during server rendering and hydration, and until the
 *   component first has a space.
 *
 * If the space is closed, the last result stays, and a query that has not run yet sees no rows. An
 * error that the query throws goes to the nearest error boundary.
 *
 * Errors: `too-many-queries`.
 *
 * @example
 * ```tsx
 * const bookings = useLive(
 *   team,
 *   (tx) => tx.booking.index('bySlot').get(room).all(),
 *   [room],
 * );
 * ```
 */
export function useLive<A extends AppDefinition, R>(
  space: Space<A> | PromiseLike<Space<A>>,
  query: (tx: ReadTx<A>) => R,
  deps?: readonly unknown[],
  options?: LiveOptions<R>,
): R;
export function useLive<A extends AppDefinition, R>(
  space: Opening<Space<A>>,
  query: (tx: ReadTx<A>) => R,
  deps?: readonly unknown[],
  options?: LiveOptions<R>,
): R | undefined;
export function useLive<A extends AppDefinition, R>(
  spaces: Across<A>,
  query: (tx: AcrossTx<A>) => R,
  deps?: readonly unknown[],
  options?: LiveOptions<R>,
): R;
export function useLive<A extends AppDefinition, R>(
  spaces: Across<A> | undefined,
  query: (tx: AcrossTx<A>) => R,
  deps?: readonly unknown[],
  options?: LiveOptions<R>,
): R | undefined;
export function useLive<T, R>(
  space: Opening<Queried<T>>,
  query: (tx: T) => R,
  deps?: readonly unknown[],
  options: LiveOptions<R> = {},
): R | undefined {
  mustKnowOptions('useLive', options, { view: true, server: true });
  const opened = useOpened(space);
  const { view = 'tentative', ...server } = options;
  const kept = useMemo((): Kept<R> => ({}), [opened, view, ...deps ?? []]);
  const store = useMemo((): Store<R | undefined> => {
    if (opened === undefined) return NOTHING;
    const live = new LiveStore({ space: opened, query, view, kept });
    return untilWithdrawn(opened.withdrawal, () => opened.queryEmpty(query), live);
  }, [kept, deps === undefined && query]);
  const result = useStore(store, server);
  const hadSpace = useRef(false);
  useEffect(() => {
    hadSpace.current ||= opened !== undefined;
  }, [opened]);
  return opened === undefined && !hadSpace.current ? options.server : result;
}
