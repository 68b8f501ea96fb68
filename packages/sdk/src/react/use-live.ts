/** `useLive`: the current result of a query. */
import { useMemo } from 'react';
import type { AcrossTx, AppDefinition, ReadTx } from '../model/index.js';
import type { Across } from '../api/across.js';
import type { Space } from '../api/space.js';
import type { View } from '../replica/space/live.js';
import { LiveStore, type Kept, type Queried } from './live-store.js';
import { useOpened, type Opening } from './opened.js';
import { NOTHING, type Store } from './store.js';
import { useStore, type ServerValue } from './use-store.js';

export interface LiveOptions<R> extends ServerValue<R> {
  /** Default: `tentative`. */
  readonly view?: View;
}

/**
 * Returns the result of `query` and renders again when it has changed. An equal result keeps its
 * reference.
 *
 * - `deps` lists the values that the query uses. A change of one runs the new query. Without `deps`
 *   a query that is written inline runs at every render: always correct, but slower.
 * - `space` may be a promise (the component suspends) or undefined (the result is undefined).
 *   It may also be the result of `useAcross` or `replica.across`.
 * - `server` is the result on a server and at hydration.
 * - Once the space is closed, the last result stays. Without one, the query sees no rows.
 *
 * An error that the query throws goes to the nearest error boundary. Errors: `too-many-queries`.
 *
 * @example
 * const bookings = useLive(team, (tx) => tx.booking.index('bySlot').get(room).all(), [room]);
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
  const opened = useOpened(space);
  const { view = 'tentative', ...server } = options;
  const kept = useMemo((): Kept<R> => ({}), [opened, view, ...deps ?? []]);
  const store = useMemo(
    (): Store<R | undefined> =>
      opened === undefined ? NOTHING : new LiveStore({ space: opened, query, view, kept }),
    [kept, deps === undefined && query],
  );
  return useStore(store, server);
}
