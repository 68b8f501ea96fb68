/**
 * Stores commits on disk. A commit entry says what one update has done: its number (csn) and the
 * rows that it has changed. Entries that are written together share a record, because a browser
 * writes a few records much faster than many (update-packs.ts). A record is never rewritten. It is
 * deleted when none of its entries is needed any more.
 */
import type { CommitEntry } from '../../protocol/index.js';
import { entryPackCharsMax } from '../../protocol/data/limits.js';
import { entryTextAlone } from '../../protocol/wire/record-codec.js';
import { entryKey, sealed } from './store-keys.js';

/** One record with several entries. Its key contains the csn of the first one. */
interface Pack {
  readonly key: string;
  /** The csn of the last entry in the record. */
  readonly last: number;
  readonly chars: number;
}

export class EntryPacks {
  readonly #prefix: string;
  /** The records on disk, in the order of their commits. */
  readonly #packs: Pack[] = [];
  /** Entries that the next write will store. They are newer than those on disk. */
  #added: CommitEntry[] = [];
  #charsOver = 0;

  /** `prefix`: see `entryKey`. */
  constructor(prefix: string) {
    this.#prefix = prefix;
  }

  /** Entries that are not on disk yet. */
  get added(): readonly CommitEntry[] {
    return this.#added;
  }

  /**
   * The committed rows are stored in pages. This is the length of all entries whose changes are
   * missing in the pages and folds. The next start has to decode these entries and apply them.
   */
  get charsOver(): number {
    return this.#charsOver;
  }

  /** The last commit that can go if at least `keptChars` of newer ones must stay. 0: none. */
  lastBeyond(keptChars: number): number {
    let chars = 0;
    const beyond = this.#packs.findLast((pack) => (chars += pack.chars) - pack.chars >= keptChars);
    return beyond?.last ?? 0;
  }

  /** Must be called at the start for each record on disk, in csn order. */
  found(key: string, last: number, chars: number): void {
    this.#packs.push({ key, last, chars });
    this.#charsOver += chars;
  }

  add(entry: CommitEntry): void {
    this.#added.push(entry);
  }

  /**
   * Returns the records for the next write. Their texts are created only now, so that the app can
   * show the new data first.
   */
  take(): [key: string, record: string][] {
    const records: [key: string, record: string][] = [];
    let lines: string[] = [];
    let pack: CommitEntry[] = [];
    let chars = 0;
    const close = (): void => {
      const [first] = pack;
      if (first === undefined) return;
      const [key, record] = [entryKey(this.#prefix, first.csn), sealed(lines.join('\n'))];
      records.push([key, record]);
      this.found(key, pack.at(-1)?.csn ?? 0, record.length);
      [lines, pack, chars] = [[], [], 0];
    };
    for (const entry of this.#added) {
      const text = entryTextAlone(entry);
      if (chars + text.length > entryPackCharsMax) close();
      pack.push(entry);
      lines.push(text);
      chars += text.length;
    }
    close();
    this.#added = [];
    return records;
  }

  /** Must be called when pages and folds contain the changes of all commits up to `csn`. */
  reached(csn: number): void {
    this.#charsOver = 0;
    for (const { last, chars } of this.#packs) if (last > csn) this.#charsOver += chars;
  }

  /**
   * Forgets the records that have only commits up to `csn`. Returns their keys. The caller deletes
   * them from disk.
   */
  drop(csn: number): string[] {
    const kept = this.#packs.findIndex(({ last }) => last > csn);
    const gone = this.#packs.splice(0, kept < 0 ? Infinity : kept);
    return gone.map(({ key }) => key);
  }

  /** Forgets all records. Returns their keys. The caller deletes them from disk. */
  clear(): string[] {
    this.#added = [];
    this.#charsOver = 0;
    return this.drop(Infinity);
  }
}
