/** `@oxbow/sdk/vue`: composables that take values, refs or getters. See docs/frameworks/vue.md. */
import { computed, toRaw, toValue, type ComputedRef, type MaybeRefOrGetter } from 'vue';
import type { Across, LiveNames } from '../api/across.js';
import type { ConflictOf } from '../api/conflict.js';
import type { ReplicaHealth } from '../api/health.js';
import type { Receipt } from '../api/receipt.js';
import type { Replica } from '../api/replica.js';
import type { PendingUpdate, Space } from '../api/space.js';
import { draftSignal, refusalsSignal } from '../bindings/form-signals.js';
import type { HealthState, Watched } from '../bindings/health-store.js';
import { unfinishedStore } from '../bindings/list-store.js';
import type { Queried } from '../bindings/live-store.js';
import { querySignal } from '../bindings/query-signal.js';
import type { AnyQueryOptions, UseQueryOptions } from '../bindings/query-store.js';
import {
  acrossSignal, conflictsSignal, fileSignal, healthSignal, liveSignal, pendingSignal,
  presenceSignal, replicaSignal, spaceSignal, storeSignal, type FileNaming,
} from '../bindings/signals.js';
import {
  receiptStore, undoStore, type PresenceState, type ReceiptState, type ShownFile, type UndoState,
} from '../bindings/state-stores.js';
import type { Client } from '../client.js';
import type { Form } from '../features/forms/define-form.js';
import type { Draft } from '../features/forms/draft.js';
import type { RefusalOptions, Refusals } from '../features/forms/refusals.js';
import type { QueryState } from '../features/queries/machine/live-query.js';
import type { WithQueryArgs } from '../features/queries/query-call.js';
import type { UndoStack } from '../features/undo/undo-stack.js';
import type { Files } from '../entries/files.js';
import type { QueryArgs, QueryName, QueryValue } from '../model/define/query.js';
import type { AcrossTx, AppDefinition, PresenceIn, ReadTx } from '../model/index.js';
import type { Value } from '../protocol/index.js';
import type { UnfinishedSpace } from '../replica/health.js';
import type { SpaceRight } from '../replica/space/known-right.js';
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
 * seconds after the last component that uses it has unmounted. An undefined name opens nothing.
 * This doesn't wait for the first download, so show a loading state while `health.loading` is true.
 *
 * @example
 * ```ts
 * const team = useSpace(replica, () => `team/${props.id}`);
 * ```
 */
export function useSpace<A extends AppDefinition>(
  replica: MaybeRefOrGetter<Replica<A> | undefined>, name: MaybeRefOrGetter<string | undefined>,
): ComputedRef<Space<A> | undefined> {
  return computed(spaceSignal(reactivity, getter(replica), getter(name)));
}

/**
 * Returns a ref to the result of `query`, which is undefined without a space. The query runs again
 * before the next render if rows or refs that it has read change. A result with equal contents
 * keeps its identity. `space` can also be the result of `useAcross`. You get copies of the rows, so
 * changing them has no effect on the data.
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

/**
 * Returns a ref to `space.pending()`: the updates that the server has not committed yet.
 *
 * @example
 * ```ts
 * const pending = usePending(team);
 * ```
 */
export function usePending<A extends AppDefinition>(
  space: MaybeRefOrGetter<Space<A> | Across<A> | undefined>,
): ComputedRef<readonly PendingUpdate[]> {
  return computed(pendingSignal<A>(reactivity, getter(space)));
}

/**
 * Opens many spaces as one, like `replica.across`, for `useLive`, `usePending` or `useConflicts`.
 * The ref changes with its `names`, `missing` and `loading`, and is undefined without a replica.
 * The spaces are closed five seconds after the component unmounts.
 *
 * @example
 * ```ts
 * const all = useAcross(replica, () => props.teams);
 * ```
 */
export function useAcross<A extends AppDefinition>(
  replica: MaybeRefOrGetter<Replica<A> | undefined>,
  names: MaybeRefOrGetter<readonly string[] | LiveNames | undefined>,
): ComputedRef<Across<A> | undefined> {
  return computed(acrossSignal(reactivity, getter(replica), getter(names)));
}

/**
 * Follows the stage and the outcome of an update. The ref is undefined without a receipt.
 *
 * @example
 * ```ts
 * const sent = useReceipt(() => props.receipt);
 * ```
 */
export function useReceipt(
  receipt: MaybeRefOrGetter<Receipt | undefined>,
): ComputedRef<ReceiptState | undefined> {
  return computed(storeSignal(reactivity, getter(receipt), receiptStore));
}

/**
 * Returns a ref to the URL and state of an attached file. The URL is renewed when it expires, and
 * released when the component unmounts. Without `files` or `id`, all fields are undefined.
 *
 * @example
 * ```ts
 * const photo = useFile(photos, () => props.id, { type: 'image/jpeg' });
 * ```
 */
export function useFile<A extends AppDefinition>(
  files: MaybeRefOrGetter<Files<A> | undefined>, id: MaybeRefOrGetter<string | null | undefined>,
  options: MaybeRefOrGetter<FileNaming> = {},
): ComputedRef<ShownFile> {
  return computed(fileSignal(reactivity, getter(files), getter(id), getter(options)));
}

/**
 * Returns a ref to the other tabs in a space. If you pass `value`, this tab shares it until
 * the component unmounts. A tab has only one value, so pass it from just one component.
 *
 * @example
 * ```ts
 * const present = usePresence(team, () => ({ cell: props.cell }));
 * ```
 */
export function usePresence<A extends AppDefinition>(
  space: MaybeRefOrGetter<Space<A> | undefined>,
  value?: MaybeRefOrGetter<PresenceIn<A> | undefined>,
): ComputedRef<PresenceState<A>> {
  return computed(presenceSignal<A>(reactivity, getter(space), getter(value)));
}

/**
 * Returns a ref to the state of an undo stack, with the functions `undo` and `redo`.
 *
 * @example
 * ```ts
 * const steps = useUndo(history);
 * ```
 */
export function useUndo<L = string>(
  stack: MaybeRefOrGetter<UndoStack<L> | undefined>,
): ComputedRef<UndoState<L>> {
  return computed(storeSignal(reactivity, getter(stack), undoStore<L>));
}

/**
 * Returns a ref to `space.right`: what the user may currently do in a space.
 *
 * @example
 * ```ts
 * const right = useRight(team);
 * ```
 */
export function useRight<A extends AppDefinition>(
  space: MaybeRefOrGetter<Space<A> | undefined>,
): ComputedRef<SpaceRight | undefined> {
  return useHealth(space, ({ right }) => right);
}

/**
 * Returns a ref to `replica.unfinished`: the open or closed spaces with conflicts or stalled work.
 *
 * @example
 * ```ts
 * const unfinished = useUnfinished(replica);
 * ```
 */
export function useUnfinished<A extends AppDefinition>(
  replica: MaybeRefOrGetter<Replica<A> | undefined>,
): ComputedRef<readonly UnfinishedSpace[]> {
  return computed(storeSignal(reactivity, getter(replica), unfinishedStore<A>));
}

/**
 * Returns a ref to the state of a form for the row with this ID, which is undefined without a
 * space. The typing lasts until the space or the ID changes. `initial` has the values to show while
 * there is no row. Change a field with `set`, because writing to `values` saves nothing.
 *
 * @example
 * ```ts
 * const draft = useDraft(team, jobForm, () => props.id);
 * ```
 */
export function useDraft<A extends AppDefinition, Row, Values>(
  space: MaybeRefOrGetter<Space<A> | undefined>, form: Form<A, Row, Values>,
  id: MaybeRefOrGetter<string>, initial?: NoInfer<Partial<Values>>,
): ComputedRef<Draft<Row, Values> | undefined> {
  return computed(draftSignal(reactivity, getter(space), getter(id), { form, initial }));
}

/**
 * Returns a ref to the user's changes in a space that did not turn out as they asked, with the
 * functions that handle them.
 *
 * @example
 * ```ts
 * const refusals = useRefusals(replica, team, { forms: [jobForm] });
 * ```
 */
export function useRefusals<A extends AppDefinition>(
  replica: MaybeRefOrGetter<Replica<A> | undefined>, space: MaybeRefOrGetter<Space<A> | undefined>,
  options: NoInfer<RefusalOptions<A>> = {},
): ComputedRef<Refusals> {
  return computed(refusalsSignal(reactivity, getter(replica), getter(space), options));
}

export type { FileNaming, PresenceState, ReceiptState, ShownFile, UndoState };
