/**
 * A large space rewrites its pages rarely, so thousands of commits can lie beside them, and
 * decoding those would take much of each start. In quiet times they are therefore *folded*: one
 * record gets the last version of each row that they have changed, so the rows no longer depend on
 * them. A start reads only the keys of a fold, and parses a row when its table is first used.
 *
 *     commits:   … reached | … folded  | … csn
 *     stored in: pages     | folds     | entries
 *
 * A fold is stored, checked and listed like a page. It is never rewritten, so a changed row is
 * folded at most once for each commit, and it is deleted when all pages contain its commits.
 */
import {
  invariant, LEDGER_TABLE, pageHash, type CommitEntry, type KeyText, type Row,
} from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { encodeRow, ofLines } from '../../protocol/wire/record-codec.js';
import { lineStarts, textOf, type Lines } from './lines.js';
import { sealed } from './store-keys.js';
import { rowOfLine, type UnparsedRow } from './text-page.js';

/** The commit `csn` has written or deleted this row. */
type Change = readonly [table: string, key: KeyText, csn: number];

/** The first line of a fold. Each change has one of the other lines, in the same order. */
type Contents = readonly [lastCsn: number, changes: readonly Change[]];

interface StoredFold {
  /** The number in the key of its record. */
  readonly page: number;
  readonly lastCsn: number;
  readonly chars: number;
}

/** A fold names this as its table. No real table has an empty name. */
export const NO_TABLE = '';

export class Folds {
  /** In the order of their commits. */
  #stored: StoredFold[] = [];
  /** What the commits that are in no fold yet have changed, in their order. */
  #unfolded: Change[] = [];

  get pages(): number[] {
    return this.#stored.map(({ page }) => page);
  }

  get chars(): number {
    return this.#stored.reduce((sum, { chars }) => sum + chars, 0);
  }

  /** Must be called at the start for each fold on disk, in order. Returns its rows. */
  found(page: number, lines: Lines): [Change, UnparsedRow][] {
    const starts = lineStarts(lines);
    const line = (at: number): string => textOf(lines, starts[at], starts[at + 1]);
    // reason: the checksum shows that `fold` has written this text.
    const [lastCsn, changes] = JSON.parse(line(0)) as Contents;
    this.#stored.push({ page, lastCsn, chars: lines.length });
    return changes.map((change, at) => [change, () => rowOfLine(line(at + 1))[1]]);
  }

  /** Must be called for each commit that is neither in a fold nor in all pages, in order. */
  add({ csn, effects, id }: CommitEntry): void {
    for (const { table, key } of effects) this.#unfolded.push([table, key, csn]);
    this.#unfolded.push([LEDGER_TABLE, id.replica, csn]);
  }

  /**
   * Folds the oldest commits into a record of about `budgetChars`. `rowOf` gives the present rows,
   * so a row that a later commit changes again is left to that commit.
   */
  fold(
    page: number, budgetChars: number, rowOf: (table: string, key: KeyText) => Row | undefined,
  ): { readonly record: string; readonly lastCsn: number } {
    const latestByRow = new Map(this.#unfolded.map((one) => [`${one[0]}\0${one[1]}`, one]));
    const latest = new Set(latestByRow.values());
    const changes: Change[] = [];
    const rows: string[] = [];
    let chars = 0;
    let lastCsn = 0;
    for (const change of this.#unfolded) {
      const [table, key, csn] = change;
      if (chars >= budgetChars && csn > lastCsn) break;
      lastCsn = csn;
      if (!latest.has(change)) continue;
      const row = rowOf(table, key);
      const line = row ? encodeRow([key, row]) : JSON.stringify([key, null]);
      changes.push(change);
      rows.push(line);
      chars += line.length;
    }
    invariant(lastCsn > 0, explain('there is a commit to fold'));
    const lines = [JSON.stringify([lastCsn, changes] satisfies Contents), ...rows].join('\n');
    this.#stored.push({ page, lastCsn, chars: lines.length });
    this.#forgetChanges(lastCsn);
    const head = JSON.stringify([NO_TABLE, '', pageHash(NO_TABLE, ofLines(lines))]);
    return { record: `${sealed(head)}\n${lines}`, lastCsn };
  }

  /** All pages contain the commits up to `csn`. Returns the folds that the caller must delete. */
  drop(csn: number): number[] {
    const gone = this.#stored.filter(({ lastCsn }) => lastCsn <= csn);
    this.#stored = this.#stored.slice(gone.length);
    this.#forgetChanges(csn);
    return gone.map(({ page }) => page);
  }

  #forgetChanges(throughCsn: number): void {
    this.#unfolded = this.#unfolded.filter(([, , csn]) => csn > throughCsn);
  }
}
