/**
 * One row that says how much of a lost history has come back to a space. The commits of recovered
 * updates write it, so it survives a crash or a new leader exactly as far as they do. Only the
 * spaces of a recovering history have it.
 */
import { keyText, type Effect, type Reader } from '@oxbow/sdk/internal';
import { hasUndone } from './history-ids.js';

export const RECOVERED_TABLE = '.recovered';
const KEY = keyText('recovered');
/** Devices name the histories. Only repeated restores lose more than one. */
const HISTORIES_MAX = 16;
/** What follows a stretch for which there is no room waits until the period ends. */
const STRETCHES_MAX = 32;

/** A commit of a history that the server has lost. */
export interface LostCommit {
  readonly history: string;
  readonly csn: number;
}

/** The commits from `after` + 1 to `csn`. */
interface Stretch extends LostCommit {
  readonly after: number;
}

type Recovered = {
  /** The history in which the row was written. */
  readonly history: string;
  /** The last commit of the restored data. It counts for the histories that `reached` lacks. */
  readonly restoredCsn: number;
  /** The date of that commit. */
  readonly restoredAt?: number;
  readonly reached: readonly LostCommit[];
  /**
   * What is back beyond `reached`. An update that returns a second time runs at its first place, so
   * it can overtake the new work that preceded it in the first recovery.
   */
  readonly ahead?: readonly Stretch[];
  /** The old timestamp of the commit that has last changed `reached`. */
  readonly us?: number;
};

export class RecoveredRow {
  readonly #rows: Reader;
  readonly #history: string;
  readonly #head: () => Record<'csn' | 'at', number>;

  constructor(rows: Reader, history: string, head: () => Record<'csn' | 'at', number>) {
    this.#rows = rows;
    this.#history = history;
    this.#head = head;
  }

  /** True if the space has come as far as this commit, or if it was undone and never will. */
  has(commit: LostCommit): boolean {
    return isReached(this.#present, commit) || hasUndone(this.#history, commit.history);
  }

  get restoredCsn(): number {
    return this.#present.restoredCsn;
  }

  get restoredAt(): number {
    return this.#present.restoredAt ?? 0;
  }

  get reachedUs(): number {
    return this.#present.us ?? 0;
  }

  /** Adds the row to the effects of the next commit, if that is the first one or brings `back`. */
  completed(
    effects: readonly Effect[],
    back?: LostCommit & { readonly later?: readonly Stretch[]; readonly us?: number },
  ): readonly Effect[] {
    let row = this.#present;
    if (back !== undefined) {
      if (back.us !== undefined && !isReached(row, back)) row = { ...row, us: back.us };
      row = [{ ...back, after: 0 }, ...back.later ?? []].reduce(withStretch, row);
    }
    const isDone = row === this.#stored || effects.some(({ table }) => table === RECOVERED_TABLE);
    return isDone ? effects : [...effects, { table: RECOVERED_TABLE, key: KEY, row }];
  }

  get #stored(): Recovered | undefined {
    // reason: only `completed` writes this row.
    return this.#rows.row(RECOVERED_TABLE, KEY) as Recovered | undefined;
  }

  get #present(): Recovered {
    const [stored, history, { csn, at }] = [this.#stored, this.#history, this.#head()];
    if (stored === undefined) return { history, restoredCsn: csn, restoredAt: at, reached: [] };
    if (stored.history === history) return stored;
    // The backup was taken in an earlier recovering history, whose own recovery may still go on.
    const reached = [...stored.reached, { history: stored.history, csn }].slice(-HISTORIES_MAX);
    return { ...stored, history, reached };
  }
}

const isReached = ({ reached, restoredCsn }: Recovered, { history, csn }: LostCommit): boolean =>
  csn <= (reached.find((one) => one.history === history)?.csn ?? restoredCsn);

function withStretch(row: Recovered, stretch: Stretch): Recovered {
  if (isReached(row, stretch)) return row;
  const { history } = stretch;
  const touching = (row.ahead ?? []).filter((one) =>
    one.history === history && one.after <= stretch.csn && stretch.after <= one.csn);
  const ahead = (row.ahead ?? []).filter((one) => !touching.includes(one));
  const after = Math.min(stretch.after, ...touching.map((one) => one.after));
  const csn = Math.max(stretch.csn, ...touching.map((one) => one.csn));
  if (!isReached(row, { history, csn: after })) {
    return { ...row, ahead: [...ahead, { history, after, csn }].slice(0, STRETCHES_MAX) };
  }
  const others = row.reached.filter((one) => one.history !== history);
  return { ...row, ahead, reached: [...others, { history, csn }].slice(-HISTORIES_MAX) };
}
