/** `@oxbow/sdk/svelte`: hooks for components of Svelte 5. See docs/frameworks/svelte.md. */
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
  presenceSignal, replicaSignal, spaceSignal, storeSignal, type FileNaming, type Signals,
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
import { runes } from './runes.svelte.js';

/** What the hooks return. */
export interface Reactive<T> {
  /** The present value. Svelte tracks it like any other state. */
  readonly current: T;
}

/** What the hooks accept: a value, a function that returns it, or the result of another hook. */
export type MaybeReactive<T> = T | (() => T) | Reactive<T>;

/** A server renders once, and may load this package without compiling its runes. */
const ON_SERVER: Signals = {
  cell: (value) => ({ value }), derived: (get) => get,
  effect: () => undefined, onMounted: () => undefined,
};
const signals = (): Signals => (typeof document === 'undefined' ? ON_SERVER : runes);

function getter<T>(source: MaybeReactive<T>): () => T {
  // reason: no value that a hook takes is a function or has a field `current`.
  if (typeof source === 'function') return source as () => T;
  return () => ('current' in Object(source) ? (source as Reactive<T>).current : source as T);
}

const reactive = <T>(get: () => T): Reactive<T> => ({
  get current() {
    return get();
  },
});

/**
 * Opens the user's replica once the component is mounted. The result is undefined on a server,
 * without a user, while the replica opens, and after the user has signed out in any tab. If opening
 * fails, the error goes to the nearest `<svelte:boundary>`.
 *
 * @example
 * ```ts
 * const replica = useReplica(client, () => data.user);
 * ```
 */
export function useReplica<A extends AppDefinition>(
  client: Client<A>, user: MaybeReactive<string | null | undefined>,
): Reactive<Replica<A> | undefined> {
  return reactive(replicaSignal(signals(), client, getter(user)));
}

/**
 * Opens a space. The result is undefined until the space is open, and the space is closed five
 * seconds after the last component that uses it has unmounted. An undefined name opens nothing.
 * This doesn't wait for the first download, so show a loading state while `health.loading` is true.
 *
 * @example
 * ```ts
 * const team = useSpace(replica, () => `team/${data.id}`);
 * ```
 */
export function useSpace<A extends AppDefinition>(
  replica: MaybeReactive<Replica<A> | undefined>, name: MaybeReactive<string | undefined>,
): Reactive<Space<A> | undefined> {
  return reactive(spaceSignal(signals(), getter(replica), getter(name)));
}

/**
 * Returns the result of `query`, or undefined without a space. The query runs again before the next
 * render if rows or reactive state that it has read have changed. A result with equal contents
 * keeps its identity. `space` can also be the result of `useAcross`. You get copies of the rows, so
 * changing them has no effect on the data.
 *
 * @example
 * ```ts
 * const jobs = useLive(team, (tx) =>
 *   tx.job.all().filter((job) => job.title.includes(search)),
 * );
 * ```
 */
export function useLive<A extends AppDefinition, R>(
  space: MaybeReactive<Space<A> | undefined>, query: (tx: ReadTx<A>) => R,
  options?: MaybeReactive<ViewOptions>,
): Reactive<R | undefined>;
export function useLive<A extends AppDefinition, R>(
  spaces: MaybeReactive<Across<A> | undefined>, query: (tx: AcrossTx<A>) => R,
  options?: MaybeReactive<ViewOptions>,
): Reactive<R | undefined>;
export function useLive<T, R>(
  space: MaybeReactive<Queried<T> | undefined>, query: (tx: T) => R,
  options: MaybeReactive<ViewOptions> = {},
): Reactive<R | undefined> {
  return reactive(liveSignal(signals(), getter(space), query, getter(options)));
}

/**
 * Returns the state of a named query, like `openQuery`. Pass the options as a getter if they can
 * change. Invalid arguments and space names show up in `error` instead of being thrown.
 *
 * @example
 * ```ts
 * const found = useQuery(replica, 'search', () => ({
 *   spaces: ['archive'],
 *   args: { text: search },
 * }));
 * ```
 */
export function useQuery<A extends AppDefinition, N extends QueryName<A>>(
  replica: MaybeReactive<Replica<A> | undefined>, name: N,
  options: MaybeReactive<
    UseQueryOptions<NoInfer<QueryValue<A, N>>> & WithQueryArgs<QueryArgs<A, N>>
  >,
): Reactive<QueryState<QueryValue<A, N>>>;
export function useQuery(
  replica: MaybeReactive<Replica<AppDefinition> | undefined>, name: string,
  options: MaybeReactive<AnyQueryOptions>,
): Reactive<QueryState<Value>> {
  return reactive(querySignal(signals(), getter(replica), name, getter(options)));
}

/**
 * Returns the health of a replica or a space, or undefined while `of` is undefined. Pass `select`
 * to pick out one part, so that the result changes only with that part.
 *
 * @example
 * ```ts
 * const problem = useHealth(team, (health) => health.stalled?.message);
 * ```
 */
export function useHealth<H extends ReplicaHealth, S = HealthState<H>>(
  of: MaybeReactive<Watched<H> | undefined>, select?: (health: HealthState<H>) => S,
): Reactive<S | undefined>;
export function useHealth<H extends ReplicaHealth>(
  of: MaybeReactive<Watched<H> | undefined>, select?: (health: HealthState<H>) => unknown,
): Reactive<unknown> {
  return reactive(healthSignal(signals(), getter(of), select));
}

/**
 * Returns `space.conflicts`: the user's updates that didn't turn out as they asked. The list is
 * empty without a space.
 *
 * @example
 * ```ts
 * const conflicts = useConflicts(team);
 * ```
 */
export function useConflicts<A extends AppDefinition>(
  space: MaybeReactive<Space<A> | Across<A> | undefined>,
): Reactive<readonly ConflictOf<A>[]> {
  return reactive(conflictsSignal<A>(signals(), getter(space)));
}

/**
 * Returns `space.pending()`: the updates that the server has not committed yet.
 *
 * @example
 * ```ts
 * const pending = usePending(team);
 * ```
 */
export function usePending<A extends AppDefinition>(
  space: MaybeReactive<Space<A> | Across<A> | undefined>,
): Reactive<readonly PendingUpdate[]> {
  return reactive(pendingSignal<A>(signals(), getter(space)));
}

/**
 * Opens many spaces as one, like `replica.across`, for `useLive`, `usePending` or `useConflicts`.
 * The result changes with its `names`, `missing` and `loading`, and is undefined without a replica.
 * The spaces are closed five seconds after the component unmounts.
 *
 * @example
 * ```ts
 * const all = useAcross(replica, () => props.teams);
 * ```
 */
export function useAcross<A extends AppDefinition>(
  replica: MaybeReactive<Replica<A> | undefined>,
  names: MaybeReactive<readonly string[] | LiveNames | undefined>,
): Reactive<Across<A> | undefined> {
  return reactive(acrossSignal(signals(), getter(replica), getter(names)));
}

/**
 * Follows the stage and the outcome of an update. The result is undefined without a receipt.
 *
 * @example
 * ```ts
 * const sent = useReceipt(() => props.receipt);
 * ```
 */
export function useReceipt(
  receipt: MaybeReactive<Receipt | undefined>,
): Reactive<ReceiptState | undefined> {
  return reactive(storeSignal(signals(), getter(receipt), receiptStore));
}

/**
 * Returns the URL and the state of an attached file. The URL is renewed when it expires, and
 * released when the component unmounts. Without `files` or `id`, all fields are undefined.
 *
 * @example
 * ```ts
 * const photo = useFile(photos, () => props.id, { type: 'image/jpeg' });
 * ```
 */
export function useFile<A extends AppDefinition>(
  files: MaybeReactive<Files<A> | undefined>, id: MaybeReactive<string | null | undefined>,
  options: MaybeReactive<FileNaming> = {},
): Reactive<ShownFile> {
  return reactive(fileSignal(signals(), getter(files), getter(id), getter(options)));
}

/**
 * Returns the other tabs that are present in a space. If you pass `value`, this tab shares it until
 * the component unmounts. A tab has only one value, so pass it from just one component.
 *
 * @example
 * ```ts
 * const present = usePresence(team, () => ({ cell: props.cell }));
 * ```
 */
export function usePresence<A extends AppDefinition>(
  space: MaybeReactive<Space<A> | undefined>,
  value?: PresenceIn<A> | (() => PresenceIn<A> | undefined),
): Reactive<PresenceState<A>> {
  // The app's own value may have a field named `current`.
  const getValue = typeof value === 'function' ? getter(value) : () => value;
  return reactive(presenceSignal<A>(signals(), getter(space), getValue));
}

/**
 * Returns the state of an undo stack, with the functions `undo` and `redo`.
 *
 * @example
 * ```ts
 * const steps = useUndo(history);
 * ```
 */
export function useUndo<L = string>(
  stack: MaybeReactive<UndoStack<L> | undefined>,
): Reactive<UndoState<L>> {
  return reactive(storeSignal(signals(), getter(stack), undoStore<L>));
}

/**
 * Follows `space.right`: what the user may currently do in a space.
 *
 * @example
 * ```ts
 * const right = useRight(team);
 * ```
 */
export function useRight<A extends AppDefinition>(
  space: MaybeReactive<Space<A> | undefined>,
): Reactive<SpaceRight | undefined> {
  return useHealth(space, ({ right }) => right);
}

/**
 * Returns `replica.unfinished`: the spaces, open or closed, that have conflicts or stalled work.
 *
 * @example
 * ```ts
 * const unfinished = useUnfinished(replica);
 * ```
 */
export function useUnfinished<A extends AppDefinition>(
  replica: MaybeReactive<Replica<A> | undefined>,
): Reactive<readonly UnfinishedSpace[]> {
  return reactive(storeSignal(signals(), getter(replica), unfinishedStore<A>));
}

/**
 * Returns the state of a form for the row with this ID, which is undefined without a
 * space. The typing lasts until the space or the ID changes. `initial` has the values to show while
 * there is no row. Change a field with `set`, because writing to `values` saves nothing.
 *
 * @example
 * ```ts
 * const draft = useDraft(team, jobForm, () => id);
 * ```
 */
export function useDraft<A extends AppDefinition, Row, Values>(
  space: MaybeReactive<Space<A> | undefined>, form: Form<A, Row, Values>,
  id: MaybeReactive<string>, initial?: NoInfer<Partial<Values>>,
): Reactive<Draft<Row, Values> | undefined> {
  return reactive(draftSignal(signals(), getter(space), getter(id), { form, initial }));
}

/**
 * Returns the user's changes in a space that did not turn out as they asked, with the
 * functions that handle them.
 *
 * @example
 * ```ts
 * const refusals = useRefusals(replica, team, { forms: [jobForm] });
 * ```
 */
export function useRefusals<A extends AppDefinition>(
  replica: MaybeReactive<Replica<A> | undefined>, space: MaybeReactive<Space<A> | undefined>,
  options: NoInfer<RefusalOptions<A>> = {},
): Reactive<Refusals> {
  return reactive(refusalsSignal(signals(), getter(replica), getter(space), options));
}

export type { FileNaming, PresenceState, ReceiptState, ShownFile, UndoState };
