/** `useHealth`: the state of disk, connections and sync. */
import { useMemo } from 'react';
import type { ReplicaHealth } from '../api/health.js';
import { healthStore, type HealthState, type Watched } from '../bindings/health-store.js';
import { sameValue } from '../model/index.js';
import { useOpened, type Opening } from './opened.js';
import { NOTHING, type Store } from '../bindings/store.js';
import { useStore, type ServerValue } from './use-store.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';

/**
 * Returns the health of a replica or a space, or undefined while `of` is undefined. Pass `select`
 * to pick out one part, so that the component re-renders only when that part changes. The option
 * `server` is the result to use during server rendering and hydration.
 *
 * @example
 * ```tsx
 * const problem = useHealth(team, (health) => health.stalled?.message);
 * ```
 */
export function useHealth<H extends ReplicaHealth, S = HealthState<H>>(
  of: Watched<H> | PromiseLike<Watched<H>>, select?: (health: HealthState<H>) => S,
  options?: ServerValue<S>,
): S;
export function useHealth<H extends ReplicaHealth, S = HealthState<H>>(
  of: Opening<Watched<H>>, select?: (health: HealthState<H>) => S, options?: ServerValue<S>,
): S | undefined;
export function useHealth<H extends ReplicaHealth>(
  of: Opening<Watched<H>>, select?: (health: HealthState<H>) => unknown,
  options?: ServerValue<unknown>,
): unknown {
  mustKnowOptions('useHealth', options, { server: true });
  const health = useOpened(of)?.health;
  const store = useMemo(() => (health === undefined ? NOTHING : healthStore(health)), [health]);
  const selected = useMemo((): Store<unknown> => ({
    subscribe: store.subscribe,
    get: selecting(store, select),
  }), [store, select]);
  return useStore(selected, options);
}

/**
 * Calls `select` only when the state has changed, and keeps the previous result if the new one is
 * equal.
 */
function selecting<H extends ReplicaHealth>(
  store: Store<HealthState<H> | undefined>,
  select: ((health: HealthState<H>) => unknown) | undefined,
): () => unknown {
  let last: { readonly of: HealthState<H> | undefined; readonly selected: unknown } | undefined;
  return () => {
    const state = store.get();
    if (state === undefined || select === undefined) return state;
    if (last?.of === state) return last.selected;
    const selected = select(state);
    const isSame = last !== undefined && sameValue(last.selected, selected);
    last = { of: state, selected: isSame ? last?.selected : selected };
    return last.selected;
  };
}
