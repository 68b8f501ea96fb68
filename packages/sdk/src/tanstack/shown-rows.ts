/**
 * Finds what a TanStack collection must be told: by comparing the results of a query, or from the
 * changes of a table.
 */
import type { Watch } from '../features/watch/machine/changed-rows.js';
import { sameValue } from '../model/index.js';
import type { LiveQuery } from '../replica/space/live.js';

export type RowChange<R, K> =
  | { readonly type: 'insert' | 'update'; readonly value: R }
  | { readonly type: 'delete'; readonly key: K };

/** The rows of a collection. `take` returns what has changed since its last call. */
export interface RowSource<R, K> extends Pick<LiveQuery<unknown>, 'subscribe' | 'close'> {
  take(): RowChange<R, K>[];
  /** Returns the changes that empty the collection. */
  clear(): RowChange<R, K>[];
}

export function rowsOfQuery<R extends object, K>(
  live: LiveQuery<readonly R[]>, getKey: (row: R) => K,
): RowSource<R, K> {
  const shown = new ShownRows(getKey);
  return {
    take: () => shown.showAll(live.get()), clear: () => shown.showAll([]),
    subscribe: (fn) => live.subscribe(fn), close: () => live.close(),
  };
}

/** `present`: over many spaces, another one may have the key of a row that has gone. */
export function rowsOfTable<R extends object, K>(
  watch: Watch<R, unknown>, getKey: (row: R) => K, present?: (key: unknown) => R | undefined,
): RowSource<R, K> {
  const shown = new ShownRows(getKey);
  const take = (): RowChange<R, K>[] => {
    const news = watch.take();
    if (news.kind === 'all') return shown.showAll(news.rows);
    const rows = new Map<K, R | undefined>();
    for (const { before } of news.changes) if (before) rows.set(getKey(before), undefined);
    for (const { key, now } of news.changes) {
      const row = now ?? present?.(key);
      if (row !== undefined) rows.set(getKey(row), row);
    }
    return shown.show(rows);
  };
  return {
    take, clear: () => shown.showAll([]),
    subscribe: (fn) => watch.subscribe(fn), close: () => watch.close(),
  };
}

/** Remembers the rows that the collection has received. An equal row is not a change. */
class ShownRows<R extends object, K> {
  readonly #getKey: (row: R) => K;
  readonly #rows = new Map<K, R>();

  constructor(getKey: (row: R) => K) {
    this.#getKey = getKey;
  }

  showAll(all: readonly R[]): RowChange<R, K>[] {
    const now = new Map(all.map((row) => [this.#getKey(row), row]));
    const gone = [...this.#rows.keys()].filter((key) => !now.has(key));
    return [...this.show(gone.map((key) => [key, undefined])), ...this.show(now)];
  }

  show(rows: Iterable<readonly [K, R | undefined]>): RowChange<R, K>[] {
    const changes: RowChange<R, K>[] = [];
    for (const [key, value] of rows) {
      const old = this.#rows.get(key);
      if (old === value) continue;
      if (value === undefined) this.#rows.delete(key);
      else this.#rows.set(key, value);
      if (value === undefined) changes.push({ type: 'delete', key });
      else if (old === undefined) changes.push({ type: 'insert', value });
      else if (!sameValue(old, value)) changes.push({ type: 'update', value });
    }
    return changes;
  }
}
