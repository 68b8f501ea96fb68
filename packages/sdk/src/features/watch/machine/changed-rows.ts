/**
 * Collects which rows of one table have changed. A live query gives only a new result, and to
 * compare two results costs as much as the table is large.
 *
 * Each key has one entry, with the row that the caller has got last and the present row. So the
 * memory is bounded by the number of rows, however seldom the caller takes the changes.
 */
import { ALL, isInRange, keyValue, PRIMARY } from '../../../model/index.js';
import type { Key, Range, Reader, ReadSet } from '../../../model/index.js';
import { freezeRow } from '../../../model/values/freeze.js';
import { startBounds } from '../../../model/values/key.js';
import type { KeyText, Row } from '../../../protocol/index.js';
import type { Rebased } from '../../../replica/log/layers.js';
import type { RowChange } from '../../../replica/log/overlay.js';
import { COMMITTED, TENTATIVE } from '../../../replica/log/touch.js';
import type { LiveQueries, LiveQuery, RowListener, View } from '../../../replica/space/live.js';

/** One row that is new (`before` is undefined), deleted (`now` is undefined), or different. */
export interface ChangedRow<R, K> {
  /** The name of the row's space. */
  readonly space: string;
  readonly key: K;
  readonly before: R | undefined;
  readonly now: R | undefined;
}

/** What `take` returns. */
export type RowNews<R, K> =
  | {
    readonly kind: 'all';
    /** Space by space, and within a space in the order of the keys. */
    readonly rows: readonly R[];
    readonly bySpace: ReadonlyMap<string, readonly R[]>;
  }
  | { readonly kind: 'changes'; readonly changes: readonly ChangedRow<R, K>[] };

/** What `watch` returns. */
export interface Watch<R, K> {
  /**
   * Returns the rows that have changed since the last call, each once. The first call returns all
   * rows, and so does the first after the rows were replaced as a whole. Do not change the rows.
   * Errors: `live-closed`, `query-in-query`.
   */
  take(): RowNews<R, K>;
  /** Calls `fn` after rows have changed. Returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void;
  /** Ends the watch; `take` then throws `live-closed`. */
  close(): void;
}

export interface WatchedRows {
  readonly lives: LiveQueries;
  /** The present rows of the view, by space. */
  readonly readers: () => ReadonlyMap<string, Reader>;
  readonly table: string;
  readonly view: View;
  readonly startsWith: string | undefined;
}

interface Entry {
  readonly before: Row | undefined;
  now: Row | undefined;
}

export class ChangedRows implements Watch<Row, Key>, RowListener {
  readonly #of: WatchedRows;
  readonly #range: Range;
  /** Its result is `#revision`. It calls the listeners, and ends with the space. */
  readonly #live: LiveQuery<number>;
  #revision = 0;
  /** By space and key. Undefined: the caller gets all rows next. */
  #changed: Map<string, Map<KeyText, Entry>> | undefined;

  constructor(of: WatchedRows) {
    const { lives, table, view, startsWith } = of;
    const [from, to] = startsWith === undefined ? [ALL.from, ALL.to] : startBounds([startsWith]);
    const reads: ReadSet = { keys: new Map(), ranges: [{ table, index: PRIMARY, from, to }] };
    this.#of = of;
    this.#range = { from, to };
    this.#live = lives.open(() => ({ ok: true, result: this.#revision, reads }), view, this);
  }

  take(): RowNews<Row, Key> {
    this.#live.get();
    const changed = this.#changed;
    const news = changed === undefined ? this.#all() : this.#changes(changed);
    this.#changed = new Map();
    return news;
  }

  subscribe(fn: () => void): () => void {
    return this.#live.subscribe(fn);
  }

  close(): void {
    this.#live.close();
    this.#changed = undefined;
  }

  onWrite(change: RowChange, space: string): void {
    if (this.#of.view === 'tentative' && this.#isWatched(change)) this.#note(space, change);
  }

  onRebase({ above, beneath }: Rebased, space: string): void {
    const [touches, rank] = this.#of.view === 'tentative'
      ? [above, TENTATIVE] : [beneath, COMMITTED];
    for (const touch of touches.all()) {
      if (!this.#isWatched(touch)) continue;
      const [before, now] = [touches.before(touch, rank), touches.now(touch, rank)];
      if (before !== now) this.#note(space, { table: touch.table, key: touch.key, before, now });
    }
  }

  onReplaced(): void {
    this.#revision += 1;
    this.#changed = undefined;
  }

  #isWatched({ table, key }: Pick<RowChange, 'table' | 'key'>): boolean {
    return table === this.#of.table && isInRange(this.#range, key);
  }

  #note(space: string, { key, before, now }: RowChange): void {
    this.#revision += 1;
    if (this.#changed === undefined) return;
    let entries = this.#changed.get(space);
    if (entries === undefined) this.#changed.set(space, entries = new Map<KeyText, Entry>());
    const entry = entries.get(key);
    if (entry === undefined) entries.set(key, { before, now });
    else if (entry.before === now) entries.delete(key);
    else entry.now = now;
  }

  #changes(changed: ReadonlyMap<string, ReadonlyMap<KeyText, Entry>>): RowNews<Row, Key> {
    const changes: ChangedRow<Row, Key>[] = [];
    for (const [space, entries] of changed) {
      for (const [key, { before, now }] of entries) {
        changes.push({
          space,
          key: keyValue(key),
          before: before && freezeRow(before),
          now: now && freezeRow(now),
        });
      }
    }
    return { kind: 'changes', changes };
  }

  /** A query could read only 200,000 rows. */
  #all(): RowNews<Row, Key> {
    const bySpace = new Map<string, Row[]>();
    for (const [space, reader] of this.#of.readers()) {
      const rows: Row[] = [];
      const hits = reader.scan(this.#of.table, PRIMARY, this.#range, false);
      for (let hit = hits.take(); hit; hit = hits.take()) rows.push(freezeRow(hit.row));
      bySpace.set(space, rows);
    }
    return { kind: 'all', rows: [...bySpace.values()].flat(), bySpace };
  }
}
