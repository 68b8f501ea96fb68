/**
 * One row that says how much of a lost history has come back to a space. The commits of recovered
 * updates write it, so it survives a crash or a new leader exactly as far as they do. Only the
 * spaces of a recovering history have it.
 */
import { keyText, type Reader } from '@oxbow/sdk/model';
import type { Effect } from '@oxbow/sdk/protocol';

export const RECOVERED_TABLE = '.recovered';
const KEY = keyText('recovered');
/** Devices name the histories. Only repeated restores lose more than one. */
const HISTORIES_MAX = 16;

/** A commit of a history that the server has lost. */
export interface LostCommit {
  readonly history: string;
  readonly csn: number;
}

type Recovered = {
  /** The history in which the row was written. */
  readonly history: string;
  /** The last commit of the restored data. It counts for the histories that `reached` lacks. */
  readonly restoredCsn: number;
  readonly reached: readonly LostCommit[];
};

export class RecoveredRow {
  readonly #rows: Reader;
  readonly #history: string;
  readonly #headCsn: () => number;

  constructor(rows: Reader, history: string, headCsn: () => number) {
    this.#rows = rows;
    this.#history = history;
    this.#headCsn = headCsn;
  }

  /** True if the space has come as far as this commit. */
  has({ history, csn }: LostCommit): boolean {
    const { reached, restoredCsn } = this.#present;
    return csn <= (reached.find((one) => one.history === history)?.csn ?? restoredCsn);
  }

  /** Adds the row to the effects of the next commit, if that is the first one or brings `back`. */
  completed(effects: readonly Effect[], back?: LostCommit): readonly Effect[] {
    let row = this.#present;
    if (back !== undefined && !this.has(back)) {
      const others = row.reached.filter(({ history }) => history !== back.history);
      row = { ...row, reached: [...others, back].slice(-HISTORIES_MAX) };
    }
    const isDone = row === this.#stored || effects.some(({ table }) => table === RECOVERED_TABLE);
    return isDone ? effects : [...effects, { table: RECOVERED_TABLE, key: KEY, row }];
  }

  get #stored(): Recovered | undefined {
    // reason: only `completed` writes this row.
    return this.#rows.row(RECOVERED_TABLE, KEY) as Recovered | undefined;
  }

  get #present(): Recovered {
    const [stored, history, csn] = [this.#stored, this.#history, this.#headCsn()];
    if (stored === undefined) return { history, restoredCsn: csn, reached: [] };
    if (stored.history === history) return stored;
    // The backup was taken in an earlier recovering history, whose own recovery may still go on.
    const reached = [...stored.reached, { history: stored.history, csn }].slice(-HISTORIES_MAX);
    return { ...stored, history, reached };
  }
}
