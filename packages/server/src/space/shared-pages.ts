/**
 * Lets the clients that load a space share the work of encoding and hashing its pages. In a busy
 * space, nearly every client gets another snapshot, so a page is recognized by its rows instead: a
 * row object never changes, and snapshots share the rows that no commit has replaced.
 */
import {
  cutPages, encodeRows, invariant, type PageRow, type Row, type SnapshotPage,
} from '@oxbow/sdk/internal';
import { rowBytes, valueBytes } from '../transactions/row-bytes.js';
import { Cache, type CacheRoom } from './store/cache-room.js';

/** Shorter pages are cheap to make, and most belong to spaces with a single reader. */
const SHARED_CHARS_MIN = 4_096;

interface MadePage {
  readonly page: SnapshotPage;
  /** The row after the page, which has decided that the page ends there. */
  readonly next: PageRow | undefined;
}

export class SharedPages {
  readonly #byFirstRow: Cache<Row, MadePage>;

  constructor(room: CacheRoom) {
    this.#byFirstRow = new Cache(room);
  }

  /** Yields the same pages as `cutPages`. */
  *cut(table: string, rows: Iterable<PageRow>): Generator<SnapshotPage, void, undefined> {
    const rest = new Lookahead(rows);
    for (let first = rest.at(0); first !== undefined; first = rest.at(0)) {
      yield this.#takePage(table, first[1], rest);
    }
  }

  #takePage(table: string, first: Row, rest: Lookahead): SnapshotPage {
    const made = this.#byFirstRow.get(first);
    const isCurrent = made?.page.table === table
      && made.page.rows.every((row, index) => isSame(row, rest.at(index)))
      && isSame(made.next, rest.at(made.page.rows.length));
    const page = isCurrent ? made.page : this.#makePage(table, first, rest);
    rest.skip(page.rows.length);
    return page;
  }

  #makePage(table: string, first: Row, rest: Lookahead): SnapshotPage {
    const [page] = cutPages(table, rest);
    invariant(page !== undefined, 'one row is enough for a page');
    const text = encodeRows(page.rows);
    if (text.length < SHARED_CHARS_MIN) return page;
    // The page keeps its rows in memory after commits have replaced them, or the space has closed.
    const bytes = page.rows.reduce((sum, [, row]) => sum + rowBytes(row), valueBytes(text));
    this.#byFirstRow.put(first, { page, next: rest.at(page.rows.length) }, bytes);
    return page;
  }
}

const isSame = (a: PageRow | undefined, b: PageRow | undefined): boolean =>
  a?.[0] === b?.[0] && a?.[1] === b?.[1];

/** Rows that can be read several times, until they are skipped. */
class Lookahead implements Iterable<PageRow> {
  readonly #source: Iterator<PageRow>;
  #read: PageRow[] = [];

  constructor(rows: Iterable<PageRow>) {
    this.#source = rows[Symbol.iterator]();
  }

  at(index: number): PageRow | undefined {
    while (this.#read.length <= index) {
      const next = this.#source.next();
      if (next.done === true) return undefined;
      this.#read.push(next.value);
    }
    return this.#read[index];
  }

  skip(count: number): void {
    this.#read = this.#read.slice(count);
  }

  *[Symbol.iterator](): Iterator<PageRow> {
    for (let index = 0, row = this.at(0); row !== undefined; row = this.at(++index)) yield row;
  }
}
