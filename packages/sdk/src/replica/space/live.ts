/**
 * Live queries, whose results are kept current. A live query remembers which rows it has read, and
 * runs again only when one of them has changed (read-index.ts). A change only marks the query. It
 * runs when the app asks for the result, or at the end of the turn if it has listeners. So many
 * changes in one turn cost one run.
 */
/// <reference lib="esnext.disposable" preserve="true" />
import { NO_READS, sameResult } from '../../model/index.js';
import type { Observed, ReadSet } from '../../model/index.js';
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import * as limits from '../../protocol/data/limits.js';
import { newListeners } from '../primitives/listeners.js';
import type { Report } from '../primitives/listeners.js';
import type { RowChange } from '../log/overlay.js';
import type { Rebased } from '../log/layers.js';
import type { Runner } from '../log/runner.js';
import { COMMITTED, TENTATIVE } from '../log/touch.js';
import { ReadIndex } from './read-index.js';

/**
 * Some listeners must be called before the write that changes a result returns (`isPrompt`). That
 * costs a run of the query for each write. After this many writes in a turn, the query waits for
 * the end of the turn. The text that the user has typed is in the first or second write.
 */
const PROMPT_RUNS = 3;

/**
 * Which rows a query sees. With `committed`, it sees only what the server has committed. With
 * `tentative`, it also sees the changes of pending updates.
 */
export type View = 'tentative' | 'committed';

/** A query whose result stays up to date. `space.live` returns it. */
export interface LiveQuery<R> {
  /**
   * Returns the current result, which is the same object for as long as its contents are equal.
   * Don't modify it, because it is shared and frozen.
   *
   * Errors: `live-closed`, `query-in-query`, and whatever the query throws.
   */
  get(): R;
  /**
   * Calls `fn` when the result changes, at most once per turn of the event loop. Returns a function
   * that unsubscribes.
   *
   * With `isPrompt`, the first local write that changes the result calls all listeners before that
   * write returns. React needs this for text inputs, because it restores the old text unless the
   * new value arrives synchronously.
   */
  subscribe(fn: () => void, options?: { readonly isPrompt?: boolean }): () => void;
  /** Stops the query. After that, `get` throws `live-closed`. */
  close(): void;
  /** Calls `close` at the end of a block that has declared this with `using`. */
  [Symbol.dispose](): void;
}

/** The result of the latest run, as `get` returns or throws it. */
type Result<R> =
  | { readonly kind: 'none' }
  | { readonly kind: 'value'; readonly value: R }
  | { readonly kind: 'error'; readonly error: unknown };

/** The part of a live query that does not depend on the type of its result. */
interface Watched {
  readonly reads: ReadSet;
  /** True if the query must run again before its result is used. */
  isStale: boolean;
  close(): void;
  notify(report: Report): void;
  notifyPromptly(report: Report): void;
}

/** Learns of each change of rows at once, with the name of the space (features/watch). */
export interface RowListener {
  onWrite(change: RowChange, space: string): void;
  onRebase(rebased: Rebased, space: string): void;
  onReplaced(): void;
}

export class LiveQueries {
  /** The runner of the replica whose rows are shown at present. */
  readonly #runner: () => Runner;
  /** Empty for queries over several spaces. */
  readonly #space: string;
  readonly #rowListeners = new Set<RowListener>();
  readonly #watched: Readonly<Record<View, Set<Watched>>> = {
    tentative: new Set(),
    committed: new Set(),
  };
  /** The queries that are not stale. */
  readonly #fresh: Readonly<Record<View, ReadIndex<Watched>>> = {
    tentative: new ReadIndex((live) => this.#mark(live)),
    committed: new ReadIndex((live) => this.#mark(live)),
  };
  /** The queries that a change in this turn has affected. */
  #marked = new Set<Watched>();
  /** Those among them that were affected since the last `notifyPromptly`. */
  readonly #newlyMarked = new Set<Watched>();
  /** The queries over several spaces that include this one. They learn of every change here. */
  readonly followers = new Set<LiveQueries>();
  /** Grows with every change of rows, in either view. */
  revision = 0;

  constructor(runner: () => Runner, space = '') {
    this.#runner = runner;
    this.#space = space;
  }

  /** True if some queries must run again. */
  get hasMarked(): boolean {
    for (const follower of this.followers) if (follower.hasMarked) return true;
    return this.#marked.size > 0;
  }

  /**
   * Opens a live query. `run` reads the present rows of that view. `listener` is told of all
   * changes until the query is closed. Errors: `too-many-queries`.
   */
  open<R>(run: () => Observed<R>, view: View, listener?: RowListener): LiveQuery<R> {
    const watched = this.#watched[view];
    if (watched.size >= limits.liveQueriesMax) {
      throw new OxbowError(
        'too-many-queries',
        explain(() => `Cannot open more than ${limits.liveQueriesMax} live queries. Close those no longer shown.`),
      );
    }
    const current = this.#fresh[view];
    const live: Live<R> = new Live(run, this.#runner, current, () => {
      watched.delete(live);
      current.delete(live);
      if (listener) this.#rowListeners.delete(listener);
    });
    watched.add(live);
    if (listener) this.#rowListeners.add(listener);
    return live;
  }

  closeAll(): void {
    for (const live of [...this.#watched.tentative, ...this.#watched.committed]) live.close();
  }

  onWrite(change: RowChange, space = this.#space): void {
    for (const follower of this.followers) follower.onWrite(change, space);
    for (const listener of this.#rowListeners) listener.onWrite(change, space);
    this.revision += 1;
    this.#fresh.tentative.onWrite(this.#runner().app, change);
  }

  onRebase(rebased: Rebased, space = this.#space): void {
    for (const follower of this.followers) follower.onRebase(rebased, space);
    for (const listener of this.#rowListeners) listener.onRebase(rebased, space);
    const { above, beneath } = rebased;
    if (!above.isEmpty || !beneath.isEmpty) this.revision += 1;
    const { app } = this.#runner();
    this.#fresh.tentative.onRebase(app, above, TENTATIVE);
    this.#fresh.committed.onRebase(app, beneath, COMMITTED);
  }

  onReplaced(): void {
    for (const follower of this.followers) follower.onReplaced();
    for (const listener of this.#rowListeners) listener.onReplaced();
    this.revision += 1;
    for (const live of [...this.#watched.tentative, ...this.#watched.committed]) {
      this.#fresh.tentative.delete(live);
      this.#fresh.committed.delete(live);
      if (!live.isStale) this.#mark(live);
    }
  }

  /**
   * Called at the end of each write in this program, for listeners that cannot wait for the end of
   * the turn.
   */
  notifyPromptly(report: Report): void {
    for (const live of this.#newlyMarked) {
      this.#newlyMarked.delete(live);
      live.notifyPromptly(report);
    }
    for (const follower of this.followers) follower.notifyPromptly(report);
  }

  notify(report: Report): void {
    for (const follower of this.followers) follower.notify(report);
    const marked = this.#marked;
    if (marked.size === 0) return;
    this.#marked = new Set();
    this.#newlyMarked.clear();
    for (const live of marked) live.notify(report);
  }

  #mark(live: Watched): void {
    live.isStale = true;
    this.#marked.add(live);
    this.#newlyMarked.add(live);
  }
}

class Live<R> implements LiveQuery<R>, Watched {
  readonly #run: () => Observed<R>;
  readonly #runner: () => Runner;
  readonly #index: ReadIndex<Watched>;
  readonly #forget: () => void;
  readonly #listeners = newListeners();
  #result: Result<R> = { kind: 'none' };
  /** The result at the last call of the listeners. */
  #told: Result<R> = this.#result;
  /** True if at least one listener must be called before the write returns. */
  #isPrompt = false;
  /** How many prompt runs are left in this turn. */
  #promptRuns = PROMPT_RUNS;
  #closed = false;
  reads: ReadSet = NO_READS;
  isStale = true;

  constructor(
    run: () => Observed<R>, runner: () => Runner, index: ReadIndex<Watched>, forget: () => void,
  ) {
    this.#run = run;
    this.#runner = runner;
    this.#index = index;
    this.#forget = forget;
  }

  get(): R {
    if (this.#closed) {
      throw new OxbowError('live-closed', explain('This live query was closed. Open another one.'));
    }
    this.#runner().mustBeIdle('query');
    const result = this.#current();
    if (result.kind === 'error') throw result.error;
    return result.value;
  }

  subscribe(fn: () => void, { isPrompt = false } = {}): () => void {
    // The query must run once, so that we know what to watch.
    if (this.#listeners.count === 0 && !this.#closed) this.#told = this.#current();
    // The next write would not mark a query that is stale already.
    if (isPrompt && !this.#closed) this.#current();
    this.#isPrompt ||= isPrompt;
    return this.#listeners.add(fn);
  }

  close(): void {
    this.#closed = true;
    this.#forget();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  notify(report: Report): void {
    this.#promptRuns = PROMPT_RUNS;
    this.#tell(report);
  }

  /** Calls the listeners at most once per turn. */
  notifyPromptly(report: Report): void {
    const isNews = this.isStale || this.#result !== this.#told;
    if (!this.#isPrompt || !isNews || this.#promptRuns === 0) return;
    this.#promptRuns = this.#tell(report) ? 0 : this.#promptRuns - 1;
  }

  #tell(report: Report): boolean {
    if (this.#closed || this.#listeners.count === 0) return false;
    const current = this.#current();
    if (current === this.#told) return false;
    this.#told = current;
    this.#listeners.call(report);
    return true;
  }

  #current(): Exclude<Result<R>, { kind: 'none' }> {
    const last = this.#result;
    if (!this.isStale && last.kind !== 'none') return last;
    const run = this.#run();
    this.isStale = false;
    this.reads = run.reads;
    if (!this.#closed) this.#index.add(this);
    if (!run.ok) return (this.#result = { kind: 'error', error: run.error });
    if (last.kind === 'value' && sameResult(last.value, run.result)) return last;
    return (this.#result = { kind: 'value', value: run.result });
  }
}
