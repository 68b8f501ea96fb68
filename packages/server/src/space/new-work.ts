/**
 * Remembers which rows people have written since a recovery began, so that older work which arrives
 * later does not replace them in silence. New work names nothing that it has overtaken, and the
 * server cannot know whether a device is still missing. So all new work of a history counts as one
 * source in overtaken.ts, which has overtaken everything that was made in earlier histories.
 *
 * A recovering history never ends, so rows are listed only at first. After that, a single row says
 * that the space has new work, and every latecomer is told.
 */
import {
  calledAt, isRecoveringHistory, PRIMARY, sameValue, wasCommitted, type Effect, type Reader,
  type Update,
} from '@oxbow/sdk/internal';
import { begunMs } from './ledger/history-ids.js';
import { isOfApp } from './ledger/writes.js';
import { KEPT_MS, OVERTAKEN_TABLE, type Overtaken, type Position } from './shown/overtaken.js';

/** Each source is named after the time at which its history began. */
const SOURCES = { from: 'since ', to: 'since!' };
const LISTED_MAX = 10_000;

export class NewWork {
  readonly #rows: Reader;
  readonly #overtaken: Overtaken;
  readonly #history: string;
  readonly #begunAt: number;

  constructor(rows: Reader, overtaken: Overtaken, history: string) {
    this.#rows = rows;
    this.#overtaken = overtaken;
    this.#history = history;
    this.#begunAt = begunMs(history) ?? 1;
  }

  /**
   * The earlier history in which an update was made. Returns undefined for new work, and an empty
   * string if its device knew no history, because it had no commit of the space.
   */
  madeIn(update: Update): string | undefined {
    const { was, csn } = update.context;
    if (wasCommitted(was)) return was.history;
    if (calledAt(update) >= this.#begunAt) return undefined;
    return was?.history ?? (csn === 0 ? '' : undefined);
  }

  /**
   * The rows that record what the commit `csn` writes. `listing` returns those of `Overtaken.using`
   * for some more positions. The new work of an earlier recovery counts when it returns, too.
   */
  recording(
    madeIn: string | undefined, effects: readonly Effect[],
    { csn, now }: { readonly csn: number; readonly now: number },
    listing: (more: readonly Position[]) => Effect[],
  ): Effect[] {
    if (!isRecoveringHistory(madeIn ?? this.#history) || !effects.some(isOfApp)) return listing([]);
    const begunAt = this.#beginningOf(madeIn);
    const key = SOURCES.from + begunAt;
    const known = this.#overtaken.skipped([key, 1]);
    const { at = begunAt, listed = 0 } = known ?? {};
    const isListing = now - at <= KEPT_MS;
    const rows = listing(isListing ? [[key, 1]] : []);
    if (known !== undefined && (!isListing || rows.length === 0)) return rows;
    // A list that is full counts as one that has expired.
    const row = { through: 1, csn, at: listed < LISTED_MAX ? at : 0, listed: listed + rows.length };
    return [...rows, { table: OVERTAKEN_TABLE, key, row }];
  }

  /** True if these effects of an update from an earlier history change what newer work wrote. */
  isReplacedBy(madeIn: string | undefined, effects: readonly Effect[], now: number): boolean {
    if (madeIn === undefined) return false;
    const newer = [...this.#rows.scan(OVERTAKEN_TABLE, PRIMARY, SOURCES, false)]
      .filter(({ key }) => Number(key.slice(SOURCES.from.length)) > this.#beginningOf(madeIn))
      .map(({ key }): Position => [key, 1]);
    if (newer.length === 0) return false;
    const changes = effects.filter(isOfApp)
      .filter(({ table, key, row }) => !sameValue(row, this.#rows.row(table, key) ?? null));
    return this.#overtaken.disturbs(newer, changes, now);
  }

  /** A lost history is older than the present one, whatever its ID says. */
  #beginningOf(madeIn: string | undefined): number {
    return madeIn === undefined ? this.#begunAt : Math.min(begunMs(madeIn) ?? 0, this.#begunAt - 1);
  }
}
