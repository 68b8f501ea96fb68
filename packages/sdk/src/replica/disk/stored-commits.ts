/**
 * Reads the commits in a store without freezing the page. Those that are needed for the rows are
 * decoded in slices before the space opens. Others are in the pages or folds already, and a
 * typist keeps tens of thousands for a recovery. A start only verifies the checksums of these, and
 * they are decoded in the background or when somebody needs them.
 */
import { decodeEntry, type CommitEntry } from '../../protocol/index.js';
import { lineStarts } from './lines.js';
import { undamaged } from './pages.js';
import { numberOfKey, olderPrefix, unsealed, type Records } from './store-keys.js';

/** Decoding this much takes about 10 ms on a laptop. Tests use a smaller value. */
export const COMMIT_BOUNDS = { charsPerSlice: 128 * 1024 };

/** The cost of verifying a record's checksum, relative to that of decoding it. */
const CHECKSUM_COST = 1 / 16;

export interface ReadPack {
  readonly text: string;
  readonly lastCsn: number;
  /** Undefined if pages or folds contain the commits, or if they are older own ones. */
  readonly entries?: readonly CommitEntry[];
}

const packs = new WeakMap<Records[number], ReadPack>();

/** Returns undefined if the record is damaged. A second call costs nothing. */
export function readPack(
  space: string, record: Records[number], foldedCsn: number,
): ReadPack | undefined {
  const pack = packs.get(record) ?? packIn(space, record, foldedCsn);
  if (pack !== undefined) packs.set(record, pack);
  return pack;
}

function packIn(space: string, record: Records[number], foldedCsn: number): ReadPack | undefined {
  const text = unsealed(record[1], record.check?.isIntact);
  if (text === undefined) return undefined;
  if (record[0].startsWith(olderPrefix(space))) {
    const [last] = entriesIn(text.slice(text.lastIndexOf('\n') + 1)) ?? [];
    return last && { text, lastCsn: last.csn };
  }
  const lastCsn = numberOfKey(record[0]) + lineStarts(text).length - 1;
  if (lastCsn <= foldedCsn) return { text, lastCsn };
  const entries = entriesIn(text);
  return entries && { text, lastCsn: entries.at(-1)?.csn ?? 0, entries };
}

/** Reads a slice of the records in advance, and returns the position at which the next begins. */
export function readAhead(
  space: string, records: Records, from: number, foldedCsn: number,
): number {
  let left = COMMIT_BOUNDS.charsPerSlice;
  for (let record; left > 0 && (record = records[from]); from++) {
    left -= record[1].length * (readPack(space, record, foldedCsn)?.entries ? 1 : CHECKSUM_COST);
  }
  return from;
}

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
