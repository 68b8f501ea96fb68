/**
 * What the tentative updates before some position of the log add to the totals of one table. A
 * write is only noted, and the next total brings the difference up to date.
 *
 * A rebase runs the updates from first to last, and each may ask for a total. Computing the
 * difference for each of them would take quadratic time. So it moves along with the rebase, and
 * looks at all rows only when a reader goes back in the log.
 */
import { Difference, type IndexShape, type Reader } from '../../model/index.js';
import type { KeyText } from '../../protocol/index.js';
import type { LogEntry } from './log.js';
import type { RowTable } from './row-table.js';
import type { TentativeRow } from './version.js';

/** The committed table under the tentative rows. */
export interface Beneath {
  readonly base: Reader;
  readonly table: string;
  readonly indexes: readonly IndexShape[];
}

/** Once this many keys have changed, plus two for each tentative row, it starts over. */
const CHANGED_SPARE = 64;

export class TentativeDifference {
  readonly beneath: Beneath;
  readonly #rows: RowTable;
  #difference: Difference | undefined;
  /** The keys whose tentative or committed row has changed since the last total. */
  readonly #changed = new Set<KeyText>();
  /** The versions that the last reader could not see yet, with the end of the log first. */
  #later: { readonly of: TentativeRow; readonly entry: LogEntry }[] = [];
  /** The last update that has a version outside `#later`. A rank would not do, as ranks change. */
  #last: LogEntry | undefined;

  constructor(rows: RowTable, beneath: Beneath) {
    this.#rows = rows;
    this.beneath = beneath;
  }

  /**
   * `entry` is the update that writes the row, if any. Returns false if the caller should drop this
   * object.
   */
  note(key: KeyText, entry: LogEntry | undefined): boolean {
    if (entry === undefined && this.#rows.get(key) === undefined && !this.#difference?.has(key)) {
      return true;
    }
    this.#changed.add(key);
    if (entry !== undefined) this.#reach(entry);
    return this.#changed.size <= CHANGED_SPARE + 2 * this.#rows.size;
  }

  /** The difference as an update at position `rank` of the log sees it. */
  at(rank: number): Difference {
    const last = this.#last;
    const goesBack = rank !== Infinity && last !== undefined && (last.removed || last.rank >= rank);
    if (this.#difference === undefined || goesBack) this.#lookAtAll(rank);
    else this.#advanceTo(rank);
    const { base, table, indexes } = this.beneath;
    const difference = (this.#difference ??= new Difference(indexes));
    for (const key of this.#changed) {
      const version = this.#rows.get(key)?.below(rank);
      difference.set(key, version?.row ?? undefined, version && base.row(table, key));
    }
    this.#changed.clear();
    return difference;
  }

  #lookAtAll(rank: number): void {
    this.#last = undefined;
    this.#later = [];
    for (const of of this.#rows.values()) {
      this.#changed.add(of.key);
      if (rank === Infinity) continue;
      for (const { entry } of of.versions) {
        if (entry.rank < rank) this.#reach(entry);
        else this.#later.push({ of, entry });
      }
    }
    this.#later.sort((a, b) => b.entry.rank - a.entry.rank);
  }

  #advanceTo(rank: number): void {
    for (let next = this.#later.at(-1); next !== undefined; next = this.#later.at(-1)) {
      const { of, entry } = next;
      // An update that has left the log has no rows, and its rank means nothing any more.
      if (!entry.removed) {
        if (entry.rank >= rank) return;
        this.#reach(entry);
      }
      this.#changed.add(of.key);
      this.#later.pop();
    }
  }

  #reach(entry: LogEntry): void {
    const last = this.#last;
    if (last === undefined || (!last.removed && entry.rank > last.rank)) this.#last = entry;
  }
}
