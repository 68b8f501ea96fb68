/** `@oxbow/sdk/vue`: composables that take values, refs or getters. See docs/frameworks.md. */
import { computed, toRaw, toValue, type ComputedRef, type MaybeRefOrGetter } from 'vue';
import type { Across } from '../api/across.js';
import type { ConflictOf } from '../api/conflict.js';
import type { ReplicaHealth } from '../api/health.js';
import type { Replica } from '../api/replica.js';
import type { Space } from '../api/space.js';
import type { HealthState, Watched } from '../bindings/health-store.js';
import type { Queried } from '../bindings/live-store.js';
import { querySignal } from '../bindings/query-signal.js';
import type { AnyQueryOptions, UseQueryOptions } from '../bindings/query-store.js';
import {
  conflictsSignal, healthSignal, liveSignal, replicaSignal, spaceSignal,
} from '../bindings/signals.js';
import type { Client } from '../client.js';
import type { QueryState } from '../features/queries/machine/live-query.js';
import type { WithQueryArgs } from '../features/queries/query-call.js';
import type { QueryArgs, QueryName, QueryValue } from '../model/define/query.js';
import type { AcrossTx, AppDefinition, ReadTx } from '../model/index.js';
import type { Value } from '../protocol/index.js';
import type { ViewOptions } from '../replica/space/space.js';
import { reactivity } from './reactivity.js';

/** The private fields of a replica or a space don't work through the proxy of a `ref`. */
const getter = <T>(source: MaybeRefOrGetter<T>) => (): T => {
  const value = toValue(source);
  return value instanceof Object && value.constructor !== Object ? toRaw(value) : value;
};

/**
 * Opens the user's replica once the component is mounted. The result is undefined on a server,
 * without a user, while the replica opens, and after the user has signed out in any tab. If opening
 * fails, the error goes to `onErrorCaptured`.
 *
 * @example
 * ```ts
 * const replica = useReplica(client, () => props.user);
 * ```
 */
export function useReplica<A extends AppDefinition>(
  client: Client<A>, user: MaybeRefOrGetter<string | null | undefined>,
): ComputedRef<Replica<A> | undefined> {
  return computed(replicaSignal(reactivity, client, getter(user)));
}

/**
 * Opens a space. The ref is undefined until the space is open, and the space is closed five
 * seconds after the last component that uses it has unmounted.
 *
 * @example
 * ```ts
 * const team = useSpace(replica, () => `team/${props.id}`);
 * ```
 */
export function useSpace<A extends AppDefinition>(
  replica: MaybeRefOrGetter<Replica<A> | undefined>, name: MaybeRefOrGetter<string>,
): ComputedRef<Space<A> | undefined> {
  return computed(spaceSignal(reactivity, getter(replica), getter(name)));
}

/**
 * Returns a ref to the result of `query`, which is undefined without a space. The query runs again
 * before the next render if rows or refs that it has read change. A result with equal contents
 * keeps its identity. `space` can also be the result of `replica.across`.
 *
 * @example
 * ```ts
 * const jobs = useLive(team, (tx) =>
 *   tx.job.all().filter((job) => job.title.includes(search.value)),
 * );
 * ```
 */
export function useLive<A extends AppDefinition, R>(
  space: MaybeRefOrGetter<Space<A> | undefined>, query: (tx: ReadTx<A>) => R,
  options?: MaybeRefOrGetter<ViewOptions>,
): ComputedRef<R | undefined>;
export function useLive<A extends AppDefinition, R>(
  spaces: MaybeRefOrGetter<Across<A> | undefined>, query: (tx: AcrossTx<A>) => R,
  options?: MaybeRefOrGetter<ViewOptions>,
): ComputedRef<R | undefined>;
export function useLive<T, R>(
  space: MaybeRefOrGetter<Queried<T> | undefined>, query: (tx: T) => R,
  options: MaybeRefOrGetter<ViewOptions> = {},
): ComputedRef<R | undefined> {
  return computed(liveSignal(reactivity, getter(space), query, getter(options)));
}

/**
 * Returns a ref to the state of a named query. Pass the options as a ref or a getter if they can
 * change. Invalid arguments and space names show up in `error` instead of being thrown.
 *
 * @example
 * ```ts
 * const found = useQuery(replica, 'search', () => ({
 *   spaces: ['archive'],
 *   args: { text: search.value },
 * }));
 * ```
 */
export function useQuery<A extends AppDefinition, N extends QueryName<A>>(
  replica: MaybeRefOrGetter<Replica<A> | undefined>, name: N,
  options: MaybeRefOrGetter<
    UseQueryOptions<NoInfer<QueryValue<A, N>>> & WithQueryArgs<QueryArgs<A, N>>
  >,
): ComputedRef<QueryState<QueryValue<A, N>>>;
export function useQuery(
  replica: MaybeRefOrGetter<Replica<AppDefinition> | undefined>, name: string,
  options: MaybeRefOrGetter<AnyQueryOptions>,
): ComputedRef<QueryState<Value>> {
  return computed(querySignal(reactivity, getter(replica), name, getter(options)));
}

/**
 * Returns a ref to the health of a replica or a space, or to undefined without one. Pass `select`
 * to pick out one part, so that the result changes only with that part.
 *
 * @example
 * ```ts
 * const problem = useHealth(team, (health) => health.stalled?.message);
 * ```
 */
export function useHealth<H extends ReplicaHealth, S = HealthState<H>>(
  of: MaybeRefOrGetter<Watched<H> | undefined>, select?: (health: HealthState<H>) => S,
): ComputedRef<S | undefined>;
export function useHealth<H extends ReplicaHealth>(
  of: MaybeRefOrGetter<Watched<H> | undefined>, select?: (health: HealthState<H>) => unknown,
): ComputedRef<unknown> {
  return computed(healthSignal(reactivity, getter(of), select));
}

/**
 * Returns a ref to `space.conflicts`: the user's updates that didn't turn out as they asked. The
 * list is empty without a space.
 *
 * @example
 * ```ts
 * const conflicts = useConflicts(team);
 * ```
 */
export function useConflicts<A extends AppDefinition>(
  space: MaybeRefOrGetter<Space<A> | Across<A> | undefined>,
): ComputedRef<readonly ConflictOf<A>[]> {
  return computed(conflictsSignal<A>(reactivity, getter(space)));
}
