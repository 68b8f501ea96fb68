/**
 * A live query that exists only while somebody listens to it.
 *
 * React may throw away a render without telling anybody (Suspense, StrictMode, an urgent update). A
 * live query that was opened during such a render would never be closed. So before the first
 * listener the query runs once, and again only when rows have changed.
 */
import type { Withdrawal } from '../host/withdrawal.js';
import { sameResult } from '../model/index.js';
import type { LiveQuery, View } from '../replica/space/live.js';
import type { QueryOptions, ViewOptions } from '../replica/space/space.js';
import { NEVER, unlessClosed, type Store } from './store.js';

/** A `Space` or an `Across`. `T` is the `tx` of its queries. */
export interface Queried<T> {
  readonly revision: number;
  readonly withdrawal: Withdrawal;
  query<R>(fn: (tx: T) => R, options: QueryOptions): R;
  queryEmpty<R>(fn: (tx: T) => R): R;
  live<R>(fn: (tx: T) => R, options: ViewOptions): LiveQuery<R>;
}

export interface LiveStoreOptions<T, R> {
  readonly space: Queried<T>;
  readonly query: (tx: T) => R;
  readonly view: View;
  /** What is shown once the space is closed. The stores of one inline query share it. */
  readonly kept?: Kept<R>;
}

export interface Kept<R> {
  last?: { readonly shown: R };
}

export class LiveStore<T, R> implements Store<R> {
  readonly #options: LiveStoreOptions<T, R>;
  /** Open while there are listeners. */
  #live: LiveQuery<R> | undefined;
  #listeners = 0;
  readonly #kept: Kept<R>;
  /** The last result, as the query gave it and as it was passed on. */
  #last: { readonly given: R; readonly shown: R; readonly revision: number } | undefined;

  constructor(options: LiveStoreOptions<T, R>) {
    this.#options = options;
    this.#kept = options.kept ?? {};
  }

  readonly get = (): R => unlessClosed(() => this.#read(), () => {
    const { space, query } = this.#options;
    return (this.#kept.last ??= { shown: space.queryEmpty(query) }).shown;
  });

  readonly subscribe = (fn: () => void): (() => void) => unlessClosed(() => this.#watch(fn), NEVER);

  #read(): R {
    const { space, query, view } = this.#options;
    const { revision } = space;
    // A result that contains a function never equals another one. Without new rows the old result
    // still holds, although the live query has run again.
    if (this.#last?.revision === revision) return this.#last.shown;
    if (this.#live !== undefined) return this.#show(this.#live.get(), revision);
    return this.#show(space.query(query, { view, isShared: true }), revision);
  }

  #watch(fn: () => void): () => void {
    const { space, query, view } = this.#options;
    this.#live ??= space.live(query, { view });
    const stop = this.#live.subscribe(fn, { isPrompt: true });
    this.#listeners += 1;
    return () => {
      stop();
      this.#listeners -= 1;
      if (this.#listeners > 0) return;
      this.#live?.close();
      this.#live = undefined;
    };
  }

  #show(given: R, revision: number): R {
    const last = this.#last;
    const isSame = last !== undefined && (last.given === given || sameResult(last.shown, given));
    const shown = isSame ? last.shown : given;
    this.#last = { given, shown, revision };
    this.#kept.last = this.#last;
    return shown;
  }
}
