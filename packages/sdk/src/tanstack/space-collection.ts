/**
 * A TanStack DB collection that shows a table or a live query of a space, or of many
 * (`replica.across`).
 *
 * Both sides are optimistic. TanStack shows its guess until its handler ends; the tentative view of
 * the space shows the mutation's real result at once. So the handler runs the mutation, gives the
 * collection the new view, and ends. TanStack then replaces its guess by the view in one step, and
 * no moment shows both or neither. The handler must not wait for the server: while it runs,
 * TanStack holds back all other changes.
 */
import type { CollectionConfig } from '@tanstack/db';
import type {
  AcrossTx, App, AppDefinition, KeyOf, ReadTx, RowOf, TableName, TableOf,
} from '../model/index.js';
import { OxbowError } from '../protocol/index.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';
import type { Across } from '../api/across.js';
import type { SpaceHealth } from '../api/health.js';
import { INSIDES } from '../api/insides.js';
import type { Receipt } from '../api/receipt.js';
import { updateRejected } from '../api/rejections.js';
import type { Mutate, Space } from '../api/space.js';
import type { View } from '../replica/space/live.js';
import type { Stage } from '../replica/log/receipt.js';
import { watch } from '../features/watch/watch.js';
import { rowsOfQuery, rowsOfTable, type RowSource } from './shown-rows.js';

/** The receipts of the mutations that were called for a change of a row. */
export type Called = Receipt | readonly Receipt[];

/** The options of a collection that shows the result of a query on one space. */
export interface SpaceCollectionOptions<
  A extends AppDefinition, R extends object, K extends string | number,
> {
  readonly space: Space<A>;
  /**
   * Returns the collection's rows. The cost of each change grows with the size of the result, so
   * use `table` for a large table.
   */
  readonly query: (tx: ReadTx<A>) => readonly R[];
  readonly getKey: (row: R) => K;
  /** TanStack chooses one by default. */
  readonly id?: string;
  /** Default: `tentative`. */
  readonly view?: View;
  /**
   * The mutation that carries out an insert, an update or a deletion in the collection. TanStack
   * refuses a change that has none. The mutation must write the row under the key that the
   * collection knows.
   */
  readonly insert?: (mutate: Mutate<A>, row: R) => Called;
  readonly update?: (mutate: Mutate<A>, row: R, changes: Partial<R>, before: R) => Called;
  readonly delete?: (mutate: Mutate<A>, row: R) => Called;
  /**
   * How far an update must come before TanStack's `isPersisted` resolves. Default: `local`. With
   * `shared` or `committed` the collection shows no other changes while it waits, and offline it
   * waits for ever.
   */
  readonly until?: Stage;
}

/** Options of a collection over many spaces. */
export interface AcrossCollectionOptions<
  A extends AppDefinition, R extends object, K extends string | number,
> extends Omit<SpaceCollectionOptions<A, R, K>, 'space' | 'query'> {
  readonly space: Across<A>;
  readonly query: (tx: AcrossTx<A>) => readonly R[];
  /**
   * The space in which the mutation for a row is called, or its name. It gets the new row of an
   * insert, and otherwise the row before the change. Needed only for writes.
   */
  readonly spaceOf?: (row: R) => Space<A> | string;
}

/** Options of a collection that shows a whole table. A change costs the same in any size of it. */
export interface TableCollectionOptions<
  A extends AppDefinition, N extends string, R extends object, K extends string | number,
> extends Omit<AcrossCollectionOptions<A, R, K>, 'space' | 'query' | 'getKey'> {
  readonly space: Space<A> | Across<A>;
  readonly table: N;
  /** Default: the key of the table. */
  readonly getKey?: (row: R) => K;
}

type Options<A extends AppDefinition, R extends object, K extends string | number> =
  Omit<TableCollectionOptions<A, string, R, K>, 'table' | 'getKey'> & {
    readonly getKey: (row: R) => K;
    readonly table?: string;
    readonly query?: (tx: AcrossTx<A>) => readonly R[];
  };

/** Available as `collection.utils`. */
export type SpaceUtils = {
  /**
   * Makes the collection show the space's current rows. If you write your own `mutationFn`, call
   * this after its last mutation. In all other cases it happens automatically.
   */
  readonly takeOver: () => void;
};

/** What {@link spaceCollection} returns, ready to pass to `createCollection`. */
export type SpaceCollectionConfig<R extends object, K extends string | number> =
  CollectionConfig<R, K, never, SpaceUtils> & { readonly utils: SpaceUtils; schema?: never };

const receipts = new WeakMap<object, readonly Receipt[]>();

/** The receipts of the mutations that the handlers called for this transaction. */
export const receiptsOf = (transaction: object): readonly Receipt[] =>
  receipts.get(transaction) ?? [];

/**
 * Returns the options for TanStack DB's `createCollection`, for a collection that shows a table.
 *
 * If a mutation is rejected on the device, `isPersisted` rejects with `update-rejected` (with the
 * outcome as its cause), and the collection rolls the change back. If the server rejects it later,
 * the collection follows the space's rows, and the update appears in `space.conflicts`.
 *
 * On a new device, the collection is loading until the first rows arrive. Offline, it is ready
 * immediately with whatever rows are here, and `space.health.loaded` stays false.
 *
 * @example
 * ```ts
 * const bookings = createCollection(
 *   spaceCollection({
 *     space: team,
 *     table: 'booking',
 *     insert: (mutate, row) => mutate.book({ ...row, orElse: [] }),
 *   }),
 * );
 * bookings.insert({ id: 'b1', room: 'blue', hour: 9, title: 'Planning' });
 * ```
 */
export function spaceCollection<
  A extends AppDefinition, N extends TableName<A>,
  K extends string | number = KeyOf<A, N> & (string | number),
>(
  options: TableCollectionOptions<A, N, RowOf<A, N> & object, K>,
): SpaceCollectionConfig<RowOf<A, N> & object, K>;
/** Returns the options for a collection that shows the result of a query. */
export function spaceCollection<
  A extends AppDefinition, R extends object, K extends string | number,
>(options: SpaceCollectionOptions<A, R, K>): SpaceCollectionConfig<R, K>;
/**
 * Returns the options for a collection over many spaces, which is loading while `across.loading` is
 * true.
 */
export function spaceCollection<
  A extends AppDefinition, R extends object, K extends string | number,
>(options: AcrossCollectionOptions<A, R, K>): SpaceCollectionConfig<R, K>;
export function spaceCollection<
  A extends AppDefinition, R extends object, K extends string | number,
>(
  options: Omit<Options<A, R, K>, 'getKey'> & { readonly getKey?: (row: R) => K },
): SpaceCollectionConfig<R, K> {
  mustKnowOptions('spaceCollection', options, {
    space: true, table: true, query: true, getKey: true, id: true, view: true, until: true,
    spaceOf: true, insert: true, update: true, delete: true,
  });
  const { id, getKey = keyOfTable<A, R, K>(options), insert, update, delete: remove } = options;
  const shown = new ShownSpace({ ...options, getKey });
  return {
    ...(id === undefined ? {} : { id }),
    getKey,
    sync: { sync: (to) => shown.showIn(to), rowUpdateMode: 'full' },
    ...(insert && {
      onInsert: ({ transaction }) =>
        shown.write(transaction, ({ modified }) => insert(shown.mutateOf(modified), modified)),
    }),
    ...(update && {
      onUpdate: ({ transaction }) =>
        shown.write(transaction, ({ modified, changes, original }) =>
          update(shown.mutateOf(original), modified, changes, original)),
    }),
    ...(remove && {
      onDelete: ({ transaction }) =>
        shown.write(transaction, ({ original }) => remove(shown.mutateOf(original), original)),
    }),
    utils: { takeOver: () => shown.takeOver() },
  };
}

/** Errors: `bad-argument`. */
function keyOfTable<A extends AppDefinition, R, K>(
  { space, table = '' }: { readonly space: Space<A> | Across<A>; readonly table?: string },
): (row: R) => K {
  const { app } = isAcross(space) ? space[INSIDES].parts.runner : space[INSIDES].parts;
  const field = app.shapes.get(table)?.key;
  if (field !== undefined) return (row) => Object(row)[field];
  throw new OxbowError('bad-argument', 'Give the name of a `table` of the app, or `query` and `getKey`.');
}

type SyncRun<R extends object, K extends string | number> =
  Parameters<SpaceCollectionConfig<R, K>['sync']['sync']>[0];

/** Connects one collection to the space. */
class ShownSpace<A extends AppDefinition, R extends object, K extends string | number> {
  readonly #options: Options<A, R, K>;
  /** Shows the present rows in the collection. Set while TanStack uses the collection. */
  #takeOver: (() => void) | undefined;

  constructor(options: Options<A, R, K>) {
    this.#options = options;
  }

  /** The mutations of the space that has the row. Errors: `bad-argument`, `space-not-open`. */
  mutateOf(row: R): Mutate<A> {
    const { space: all, spaceOf } = this.#options;
    if (!isAcross(all)) return all.mutate;
    const space = spaceOf?.(row);
    if (space === undefined) {
      throw new OxbowError('bad-argument', 'To write to one of many spaces, pass `spaceOf`.');
    }
    return (typeof space === 'string' ? all.space(space) : space).mutate;
  }

  takeOver(): void {
    this.#takeOver?.();
  }

  /**
   * Fills the collection with the rows of the query and keeps it up to date. Returns a function
   * that stops this.
   */
  showIn({ begin, write, commit, markReady }: SyncRun<R, K>): () => void {
    const { space } = this.#options;
    const live = this.#source();
    const takeOver = (): void => {
      const changes = space.withdrawal.hasBegun ? live.clear() : live.take();
      if (changes.length === 0) return;
      begin();
      for (const change of changes) write(change);
      commit();
    };
    try {
      takeOver();
    } catch (error) {
      live.close();
      throw error;
    }
    const stop = live.subscribe(takeOver);
    const stopWithdrawal = space.withdrawal.subscribe(takeOver);
    this.#takeOver = takeOver;
    const stopWaiting = whenLoaded(isAcross(space) ? space : space.health, () => {
      takeOver();
      markReady();
    });
    return () => {
      this.#takeOver = undefined;
      stopWaiting();
      stopWithdrawal();
      stop();
      live.close();
    };
  }

  #source(): RowSource<R, K> {
    const { space, table, query, view, getKey } = this.#options;
    // reason: the overloads of `spaceCollection` fit the query and the table to the space.
    const typed = space as unknown as Across<App<Record<string, TableOf<R, R, string, object>>>>;
    // reason: as above.
    if (query !== undefined) return rowsOfQuery(typed.live(query as () => R[], { view }), getKey);
    const name = String(table);
    const present = (key: unknown): R | undefined =>
      typed.query((tx) => Object(tx)[name].get(key), { view });
    const changed = watch(typed, name, { view });
    return rowsOfTable<R, K>(changed, getKey, isAcross(space) ? present : undefined);
  }

  /**
   * Calls the mutations for the changes of a TanStack transaction, and shows their results. Rejects
   * if one of them is refused.
   */
  async write<M>(
    transaction: { readonly mutations: readonly M[] },
    call: (change: M) => Called,
  ): Promise<void> {
    const { until = 'local' } = this.#options;
    const called: Receipt[] = [];
    receipts.set(transaction, called);
    try {
      for (const change of transaction.mutations) {
        called.push(...asList(call(change)));
      }
    } finally {
      this.takeOver();
    }
    if (until !== 'local') await Promise.all(called.map((receipt) => receipt.until(until)));
    for (const receipt of called) mustStand(receipt);
  }
}

/**
 * Calls `ready` once: when the first rows are here, or at once if none can come. Returns a function
 * that stops waiting.
 */
function whenLoaded(
  state: Pick<SpaceHealth, 'loading' | 'subscribe'>, ready: () => void,
): () => void {
  const look = (): void => {
    if (state.loading) return;
    stop();
    ready();
  };
  const stop = state.subscribe(look);
  look();
  return stop;
}

const isAcross = <A extends AppDefinition>(space: Space<A> | Across<A>): space is Across<A> =>
  'missing' in space;

const asList = (called: Called): readonly Receipt[] => ('until' in called ? [called] : called);

function mustStand({ name, outcome }: Receipt): void {
  if (outcome.kind === 'rejected') throw updateRejected({ name, outcome });
}
