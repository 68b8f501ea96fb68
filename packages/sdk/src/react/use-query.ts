/** `@oxbow/sdk/queries/react`: a named query for a component. */
import { useInsertionEffect, useMemo, useReducer, useSyncExternalStore } from 'react';
import type { Replica } from '../api/replica.js';
import {
  checked, keyOf, listKeyOf, queryStore, ServedValue, shownState, type AnyQueryOptions,
  type UseQueryOptions,
} from '../bindings/query-store.js';
import { NOTHING } from '../bindings/store.js';
import type { QueryState } from '../features/queries/machine/live-query.js';
import type { WithQueryArgs } from '../features/queries/query-call.js';
import type { AppDefinition } from '../model/index.js';
import type { QueryArgs, QueryName, QueryValue } from '../model/define/query.js';
import type { Value } from '../protocol/index.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';
import { useOpened, type Opening } from './opened.js';
import { useLayoutEffectInBrowser } from './use-store.js';

export type { UseQueryOptions };

/**
 * Runs a named query in a component, like `openQuery`. The component doesn't suspend while it waits
 * for answers, and you can pass new `spaces` and `args` objects in each render. Invalid arguments
 * and space names show up in `error` instead of being thrown.
 *
 * Errors: `query-unknown`, `bad-argument`.
 *
 * @example
 * ```tsx
 * const { value = [], loading } = useQuery(replica, 'search', {
 *   spaces: months,
 *   args: { text },
 * });
 * ```
 */
export function useQuery<A extends AppDefinition, N extends QueryName<A>>(
  replica: Opening<Replica<A>>, name: N,
  options: UseQueryOptions<NoInfer<QueryValue<A, N>>> & WithQueryArgs<QueryArgs<A, N>>,
): QueryState<QueryValue<A, N>>;
export function useQuery(
  replica: Opening<Replica<AppDefinition>>, name: string, options: AnyQueryOptions,
): QueryState<Value> {
  mustKnowOptions('useQuery', options, { spaces: true, args: true, server: true });
  const opened = useOpened(replica);
  const { args } = options;
  const spaces = useMemo(() => checked(options.spaces), [listKeyOf(options.spaces)]);
  const serverKey = useMemo(() => keyOf(options.server), [options.server]);
  const served = useMemo(() => new ServedValue(name, options), [serverKey]);
  // Unlike other effects, this one stays while `Activity` hides the component.
  const [, renderAgain] = useReducer((renders: number) => renders + 1, 0);
  useInsertionEffect(() => served.signOut.subscribe(renderAgain), [served]);
  const server = served.valueFor(opened, name, options);
  const store = useMemo(
    () => queryStore(opened, { name, args, list: spaces.list, isServed: server !== undefined }),
    [opened, name, keyOf(args)]);
  useLayoutEffectInBrowser(() => store.follow(spaces.list), [store, spaces]);
  const state = useSyncExternalStore(store.subscribe, store.get, NOTHING.get);
  return useMemo(() => shownState(store, state, spaces, server), [store, state, spaces, server]);
}
