/**
 * Finds the devices that have written a row since some commit. A device may return with thousands
 * of updates, and searching the commits for each of them would take quadratic time. So the commits
 * are indexed, but only once somebody asks, which most spaces never do.
 */
import { nameOfUpdate, type Effect, type SpaceId } from '@oxbow/sdk/internal';
import { isAboutInserts } from '../ledger/corrections.js';
import { addWrite, isOfApp, writerOf, type Commits, type Write } from '../ledger/writes.js';
import { repeatedBy } from './retry-notes.js';

/** Beyond this, the index starts again with the commits that the log still has. */
const ROWS_MAX = 131_072;

const nameOf = ({ table, key }: Pick<Effect, 'table' | 'key'>): string => `${table} ${key}`;

/** The first known write of a row since it was last deleted, which may have inserted it. */
interface Birth extends Write {
  /** The time of the update, if its author was surely shown the row under this key. */
  readonly shownAt: number | undefined;
}

export class RowWriters {
  readonly #space: SpaceId;
  readonly #commits: Commits;
  readonly #rows = new Map<string, Write[]>();
  readonly #births = new Map<string, Birth>();
  /** The index has the commits after `#from`, up to `#to`. */
  #from: number;
  #to: number;
  /** True if the log has no commits up to `#from`. */
  #isWhole = false;
  #rowsMax = ROWS_MAX;

  constructor(space: SpaceId, commits: Commits, csn: number) {
    this.#space = space;
    this.#commits = commits;
    this.#from = csn;
    this.#to = csn;
  }

  /** The last commit that anybody has asked about. */
  get lastCsn(): number {
    return this.#to;
  }

  /** Returns undefined if the commits after `csn` are no longer all known. */
  after(csn: number, row: Pick<Effect, 'table' | 'key'>): readonly Write[] | undefined {
    this.#indexAfter(csn);
    if (csn < this.#from) return undefined;
    return this.#rows.get(nameOf(row))?.filter((write) => write.csn > csn) ?? [];
  }

  /** A row without a `birth` was made by one of the commits up to `knownAfter`. */
  birthOf(row: Pick<Effect, 'table' | 'key'>): { birth: Birth | undefined; knownAfter: number } {
    this.#indexAfter(0);
    return { birth: this.#births.get(nameOf(row)), knownAfter: this.#from };
  }

  #indexAfter(csn: number): void {
    if (this.#rows.size > this.#rowsMax || (csn < this.#from && !this.#isWhole)) {
      this.#rows.clear();
      this.#births.clear();
      this.#from = 0;
      this.#to = 0;
      this.#isWhole = true;
      this.#catchUp();
      this.#rowsMax = this.#rows.size + ROWS_MAX;
    }
    this.#catchUp();
  }

  #catchUp(): void {
    const headCsn = this.#commits.headCsn();
    if (this.#to === headCsn) return;
    const entries = this.#commits.after(this.#to);
    const before = (entries[0]?.csn ?? headCsn + 1) - 1;
    if (before > this.#to) {
      this.#rows.clear();
      this.#births.clear();
      this.#from = before;
      this.#isWhole = true;
    }
    this.#to = headCsn;
    for (const entry of entries) {
      const replica = writerOf(entry);
      if (replica === undefined) continue;
      const { csn, id, of, body, effects } = entry;
      const name = of ? undefined : body && nameOfUpdate(body.formerly ?? id, body.at);
      const write = { replica, csn, name, retries: repeatedBy(entry, this.#space) };
      // Only the commit in an update's home says whether its inserts have got other keys.
      const shownAt = of || effects.some(isAboutInserts) ? undefined : body?.at;
      for (const effect of effects.filter(isOfApp)) {
        const row = nameOf(effect);
        const writes = this.#rows.get(row);
        if (writes === undefined) this.#rows.set(row, [write]);
        else addWrite(writes, write);
        if (effect.row === null) this.#births.delete(row);
        else if (!this.#births.has(row)) this.#births.set(row, { ...write, shownAt });
      }
    }
  }
}
