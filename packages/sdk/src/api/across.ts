/**
 * Queries over many spaces, as the app uses them. `replica.across` returns at once, but the code
 * that opens and merges the spaces is loaded on demand (features/across). Until it is here, every
 * space is missing, which is also what an app sees while the spaces open.
 */
import { Tables } from '../model/index.js';
import { freezeResult } from '../model/values/freeze.js';
import type {
  AcrossTx, AppDefinition, KeyOf, Observed, Reader, TableName,
} from '../model/index.js';
import { OxbowError, type Value } from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';
import type { Waiting } from '../host/closing.js';
import { Withdrawal } from '../host/withdrawal.js';
import { Runner } from '../replica/log/runner.js';
import { newListeners, type Listeners, type Report } from '../replica/primitives/listeners.js';
import type { Stall } from '../replica/primitives/stall.js';
import { LiveQueries, type LiveQuery, type View } from '../replica/space/live.js';
import type { QueryOptions, ViewOptions } from '../replica/space/space.js';
import { mustBeFunction, mustBeList } from './arguments.js';
import type { ConflictOf } from './conflict.js';
import { queryEmpty } from './empty-query.js';
import { loadGuard } from './load-guard.js';
import type { CallParts } from './features.js';
import { INSIDES } from './insides.js';
import type { PendingUpdate, Space } from './space.js';

/** A list of space names that can change over time, such as the result of a live query. */
export interface LiveNames {
  /** Returns the current names. */
  get(): readonly string[];
  /** Calls `fn` when the names change. Returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void;
  /**
   * While this is true, the spaces of the list are missing, and are not opened. React needs that
   * for a render that it may throw away. @internal
   */
  readonly isIdle?: boolean;
}

/** What an `Across` gives to the feature that carries it out. */
export interface AcrossParts<A extends AppDefinition> {
  readonly list: LiveNames;
  /** The names that the list had at the start. */
  readonly names: readonly string[];
  readonly runner: Runner<A>;
  readonly lives: LiveQueries;
  readonly listeners: Listeners;
}

/** What an `Across` expects of the feature. */
export interface ListedSpaces<A extends AppDefinition> {
  readonly names: readonly string[];
  readonly missing: readonly string[];
  readonly loading: boolean;
  readonly pending: readonly PendingUpdate[];
  readonly conflicts: readonly ConflictOf<A>[];
  observe<R>(fn: (tx: AcrossTx<A>) => R, view: View | undefined): Observed<R>;
  /** The present rows of each open space, in the order of the list. */
  rows(view: View | undefined): ReadonlyMap<string, Reader>;
  stalled(name: string): Stall | undefined;
  space(name: string): Space<A> | undefined;
  spaceOf(table: string, key: Value, view: View | undefined): Space<A> | undefined;
  close(): void;
}

export interface AcrossInsides<A extends AppDefinition> {
  readonly parts: AcrossParts<A>;
  readonly spaces: ListedSpaces<A> | undefined;
  readonly error: OxbowError | undefined;
}

/** `replica.open`, without waiting for the first download. */
export type OpenSpace<A extends AppDefinition> =
  (name: string, waiting: Waiting) => Promise<Space<A>>;

/** It is not in `Features`, which `Space` uses, because it uses `Space` itself. */
export interface AcrossFeature {
  across(): Promise<{
    listedSpaces<A extends AppDefinition>(
      call: CallParts<A>, open: OpenSpace<A>, parts: AcrossParts<A>,
    ): ListedSpaces<A>;
  }>;
}

export interface AcrossConfig<A extends AppDefinition> {
  readonly app: A;
  readonly dev: boolean;
  readonly report: Report;
  readonly withdrawal?: Withdrawal;
  /** Loads the feature, and returns the function that begins to open the spaces. */
  readonly load: () => Promise<(parts: AcrossParts<A>) => ListedSpaces<A>>;
}

const NONE: readonly never[] = [];

const isLive = (names: unknown): names is LiveNames => 'subscribe' in Object(names);

/**
 * Many spaces that you can query as if they were one. `replica.across` returns it, and its results
 * grow as the spaces load.
 *
 * Keep primary keys unique across the spaces. If they aren't, a scan returns every row with the
 * key, and `get` returns the one from the first space in the list.
 *
 * @example
 * ```ts
 * const month = replica.across(['{site-7}/2026-12', '{site-9}/2026-12']);
 * const due = month.live((tx) => tx.inspection.index('byDue').limit(50).all());
 * month.spaceOf('inspection', id).mutate.finish({ id });
 * ```
 */
export class Across<A extends AppDefinition> {
  readonly #parts: AcrossParts<A>;
  #spaces: ListedSpaces<A> | undefined;
  /** Why queries fail: the feature could not be loaded, or this object was closed. */
  #error: OxbowError | undefined;
  /** Like `space.withdrawal`. @internal */
  readonly withdrawal: Withdrawal;

  constructor(given: readonly string[] | LiveNames, config: AcrossConfig<A>) {
    const { app, dev, report, load } = config;
    this.withdrawal = config.withdrawal ?? new Withdrawal();
    const first = isLive(given) ? given.get() : given;
    mustBeList(first, "replica.across(['a', 'b'])");
    const names = [...new Set(first)];
    const list = isLive(given) ? given : { get: () => names, subscribe: () => () => undefined };
    const runner = new Runner({ app, dev, migrations: { isBehind: false } });
    const lives = new LiveQueries(() => runner);
    const listeners = newListeners();
    this.#parts = { list, names, runner, lives, listeners };
    load().then((begin) => {
      if (this.#error === undefined) this.#spaces = begin(this.#parts);
    }, (error: OxbowError) => {
      report(this.#error = error);
      lives.onReplaced();
      lives.notify(report);
      listeners.call(report);
    });
  }

  /** Only for other entries of this package. It may change at any time. @hidden */
  get [INSIDES](): AcrossInsides<A> {
    return { parts: this.#parts, spaces: this.#spaces, error: this.#error };
  }

  /** The current list of spaces, without duplicates. It is the same array until it changes. */
  get names(): readonly string[] {
    return (this.#spaces ?? this.#parts).names;
  }

  /**
   * The listed spaces whose data is not here, because they are still loading, the server refuses
   * them, or they cannot be opened. It is the same array until it changes.
   */
  get missing(): readonly string[] {
    return this.#spaces?.missing ?? this.names;
  }

  /**
   * True while a missing space may still arrive. It is false when the device is offline, and
   * refused spaces don't count.
   */
  get loading(): boolean {
    return this.#spaces?.loading ?? (this.#error === undefined && this.names.length > 0);
  }

  /** Returns the reason why a space cannot be opened, or otherwise its `health.stalled`. */
  stalled(name: string): Stall | undefined {
    return this.#error ?? this.#spaces?.stalled(name);
  }

  /**
   * Like `space.query`, but over the rows of all the spaces. Use `tx.in(name)` to read just one of
   * them. A space that is missing or not in the list appears empty.
   *
   * Errors: `query-in-query`, `part-unavailable`, `live-closed`.
   */
  query<R>(fn: (tx: AcrossTx<A>) => R, options: QueryOptions = {}): R {
    mustBeFunction(fn, explain('across.query((tx) => …)'));
    mustKnowOptions('across.query', options, { view: true, isShared: 'internal' });
    loadGuard.check?.(() => this.missing[0]);
    const { view, isShared = false } = options;
    this.#parts.runner.mustBeIdle('query');
    const run = this.#observe(fn, view, isShared);
    if (!run.ok) throw run.error;
    return run.result;
  }

  /** Like `space.queryEmpty`. @internal */
  queryEmpty<R>(fn: (tx: AcrossTx<A>) => R): R {
    return queryEmpty(this.#parts.runner.app, fn);
  }

  /**
   * Like `space.live`, but over the rows of all the spaces. The query runs at most once per turn of
   * the event loop, however many spaces have changed. It also runs when `names`, `missing` or
   * `loading` change, so it is safe to read them inside it.
   *
   * Errors: `too-many-queries`.
   */
  live<R>(fn: (tx: AcrossTx<A>) => R, options: ViewOptions = {}): LiveQuery<R> {
    mustBeFunction(fn, explain('across.live((tx) => …)'));
    mustKnowOptions('across.live', options, { view: true });
    loadGuard.check?.(() => this.missing[0]);
    const { view = 'tentative' } = options;
    return this.#parts.lives.open(() => this.#observe(fn, view, true), view);
  }

  /** Like `space.revision`, but for all the spaces. */
  get revision(): number {
    return this.#parts.lives.revision;
  }

  /**
   * Returns the space that holds this row, so that you can call a mutation in it. Don't close that
   * space: it stays open for as long as it is in the list.
   *
   * Errors: `row-missing`.
   */
  spaceOf<N extends TableName<A>>(table: N, key: KeyOf<A, N>, options?: ViewOptions): Space<A> {
    mustKnowOptions('across.spaceOf', options, { view: true });
    const space = this.#spaces?.spaceOf(table, key, options?.view);
    if (space !== undefined) return space;
    throw new OxbowError(
      'row-missing', explain(() => `None of these spaces has '${String(key)}' in '${table}'. Check first.`),
    );
  }

  /**
   * Returns a listed space by name. As with `spaceOf`, don't close it. To write to a space that may
   * still be opening, use `replica.open` instead.
   *
   * Errors: `space-not-open`.
   */
  space(name: string): Space<A> {
    const space = this.#spaces?.space(name);
    if (space !== undefined) return space;
    throw new OxbowError(
      'space-not-open', explain(() => `Space '${name}' is not in the list, or not open yet. Use replica.open.`),
    );
  }

  /** Returns the `pending()` updates of all the spaces, in the order of the list. */
  pending(): readonly PendingUpdate[] {
    return this.#spaces?.pending ?? NONE;
  }

  /** The `conflicts` of all the spaces, in the order of the list. */
  get conflicts(): readonly ConflictOf<A>[] {
    return this.#spaces?.conflicts ?? NONE;
  }

  /**
   * Calls `fn` when `names`, `missing`, `loading`, `pending()` or `conflicts` may have changed.
   * Returns a function that unsubscribes.
   */
  subscribe(fn: () => void): () => void {
    mustBeFunction(fn, explain('across.subscribe(() => …)'));
    return this.#parts.listeners.add(fn);
  }

  /**
   * Ends the live queries and closes the spaces. If the list of names came from a live query, that
   * query stays open.
   */
  close(): void {
    this.#error = new OxbowError('live-closed', explain('These spaces were closed. Call across() again.'));
    this.#parts.lives.closeAll();
    this.#spaces?.close();
  }

  /** Calls `close` at the end of a block that has declared this with `using`. */
  [Symbol.dispose](): void {
    this.close();
  }

  #observe<R>(fn: (tx: AcrossTx<A>) => R, view: View | undefined, isShared: boolean): Observed<R> {
    const { runner } = this.#parts;
    const run = (!this.#error && this.#spaces?.observe(fn, view)) ||
      runner.observe(new Tables(runner.app), (tx) => {
        if (this.#error) throw this.#error;
        // reason: no space has rows yet, so each of them looks like all together.
        return fn(Object.assign(tx, { in: () => tx }) as AcrossTx<A>);
      });
    if (isShared && run.ok) freezeResult(run.result);
    return run;
  }
}
