/**
 * Reads the commits in a store without freezing the page. A large space has thousands beside its
 * pages, which are needed for the rows, so they are decoded in slices before it opens. A typist
 * also keeps tens of thousands for a recovery. A start only verifies their checksums, and they are
 * decoded in the background or when somebody needs them.
 */
import { decodeEntry, type CommitEntry } from '../../protocol/index.js';
import { undamaged } from './pages.js';
import { olderPrefix, unsealed, type Records } from './store-keys.js';

/** Decoding this much takes about 10 ms on a laptop. Tests use a smaller value. */
export const COMMIT_BOUNDS = { charsPerSlice: 128 * 1024 };

/** The cost of verifying a record's checksum, relative to that of decoding it. */
const CHECKSUM_COST = 1 / 16;

export interface ReadPack {
  readonly text: string;
  /** Of a record with older own commits, this has only the last one. */
  readonly entries: readonly CommitEntry[];
}

const packs = new WeakMap<Records[number], ReadPack>();

/** Returns undefined if the record is damaged. A second call costs nothing. */
export function readPack(space: string, record: Records[number]): ReadPack | undefined {
  if (packs.has(record)) return packs.get(record);
  const text = unsealed(record[1], record.check?.isIntact);
  if (text === undefined) return undefined;
  const entries = entriesIn(isOlder(space, record) ? text.slice(text.lastIndexOf('\n') + 1) : text);
  if (entries !== undefined) packs.set(record, { text, entries });
  return packs.get(record);
}

/** Reads a slice of the records in advance, and returns the position at which the next begins. */
export function readAhead(space: string, records: Records, from: number): number {
  let left = COMMIT_BOUNDS.charsPerSlice;
  for (let record; left > 0 && (record = records[from]); from++) {
    readPack(space, record);
    left -= record[1].length * (isOlder(space, record) ? CHECKSUM_COST : 1);
  }
  return from;
}

const isOlder = (space: string, [key]: Records[number]): boolean =>
  key.startsWith(olderPrefix(space));

const entriesIn = (text: string): CommitEntry[] | undefined =>
  undamaged(() => text.split('\n').map((line) => decodeEntry(line)));

export class UnreadCommits {
  /** Called if a record has the right checksum, but cannot be decoded. */
  onDamage: (() => void) | undefined;
  /** The next text to read is the last one. */
  readonly #texts: string[];
  readonly #beforeCsn: number | undefined;
  #entries: CommitEntry[] = [];

  /**
   * The texts are in the order of their commits. With `beforeCsn`, the list ends before that
   * commit, and must have no gap up to there, because a missing commit would count as applied.
   */
  constructor(texts: readonly string[], beforeCsn?: number) {
    this.#texts = [...texts].reverse();
    this.#beforeCsn = beforeCsn;
  }

  get all(): readonly CommitEntry[] {
    while (this.#texts.length > 0) this.readSlice();
    return this.#entries;
  }

  /** Returns true if more is left. */
  readSlice(): boolean {
    let left = COMMIT_BOUNDS.charsPerSlice;
    for (let text; left > 0 && (text = this.#texts.pop()) !== undefined; left -= text.length) {
      const entries = entriesIn(text);
      if (entries === undefined) {
        if (this.#beforeCsn !== undefined) this.#entries = [];
        this.onDamage?.();
      } else {
        this.#entries.push(...entries.filter(({ csn }) => csn < (this.#beforeCsn ?? Infinity)));
      }
    }
    return this.#texts.length > 0;
  }
}
