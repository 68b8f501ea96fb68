/**
 * Notices in development that an `inverse` takes an existing row for a missing one. `before` and
 * `after` hold only the rows that the update wrote, so that `all()` lists what it has done. Any
 * other read may pass over a row of the space.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { Hits, PRIMARY } from '../rows/reader.js';
import type { IndexHit, Range, Reader } from '../rows/reader.js';
import type { DoneThere } from './inverse.js';

/** Answers as `written` does. Adds a table to `missed` if a read passes over another row of it. */
export class WatchedRows implements Reader {
  readonly #written: Reader;
  readonly #keys: ReadonlySet<string>;
  readonly #all: Reader | undefined;
  readonly #missed: Set<string>;

  constructor(written: Reader, { effects, rows }: DoneThere, missed: Set<string>) {
    this.#written = written;
    this.#keys = new Set(effects.map(({ table, key }) => `${table}\u0000${key}`));
    this.#all = rows;
    this.#missed = missed;
  }

  row(table: string, key: KeyText): Row | undefined {
    if (!this.#isWritten(table, key) && this.#all?.row(table, key)) this.#missed.add(table);
    return this.#written.row(table, key);
  }

  scan(table: string, index: string, range: Range, reverse: boolean): Hits {
    const hits = this.#written.scan(table, index, range, reverse);
    if (index === PRIMARY && range.from === '' && range.to === undefined) return hits;
    for (const other of this.#all?.scan(table, index, range, reverse) ?? []) {
      if (this.#isWritten(table, other.key)) continue;
      return new WatchedHits(hits, (hit) => {
        const isPassed = hit === undefined || (hit.place < other.place) === reverse;
        if (isPassed) this.#missed.add(table);
      });
    }
    return hits;
  }

  #isWritten(table: string, key: KeyText): boolean {
    return this.#keys.has(`${table}\u0000${key}`);
  }
}

class WatchedHits extends Hits {
  readonly #hits: Hits;
  readonly #onTake: (hit: IndexHit | undefined) => void;

  constructor(hits: Hits, onTake: (hit: IndexHit | undefined) => void) {
    super();
    this.#hits = hits;
    this.#onTake = onTake;
  }

  take(): IndexHit | undefined {
    const hit = this.#hits.take();
    this.#onTake(hit);
    return hit;
  }
}
