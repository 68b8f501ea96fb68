/**
 * Finds the rows that a pending update edits although their inserts haven't made them
 * (model/run/inserted-rows.ts). The server decides by its corrections. A device has those too, and
 * for an insert that is still pending, it looks at the latest run instead.
 */
import type { Execution, Tables } from '../../model/index.js';
import { hasHash } from '../../model/rows/row-hash.js';
import {
  rowsFoundBy, rowsMadeBy, standInKey, standsInFor, wasMade, wasMadeByStandIn,
} from '../../model/run/inserted-rows.js';
import type { EditedRow, SpaceId, UpdateId } from '../../protocol/index.js';
import type { LogEntry, TentativeLog } from './log.js';
import type { Runner } from './runner.js';

/** As much of `Layers` as the search needs. */
interface Rows {
  readonly runner: Runner;
  readonly log: TentativeLog;
  readonly base: Tables;
  readonly neighbours?: { layersOf(space: SpaceId): Rows | undefined } | undefined;
  hasRun(id: UpdateId): boolean;
}

/** Thousands of edits may ask about one run that has inserted thousands of rows. */
const madeBy = new WeakMap<Execution, readonly number[]>();
const foundBy = new WeakMap<Execution, readonly number[]>();
const madeInsteadBy = new WeakMap<Execution, ReadonlySet<string>>();

type Placed = Pick<LogEntry, 'update' | 'rank'>;

export const missedRowsOf = (layers: Rows, entry: Placed): readonly number[] | undefined =>
  entry.update.edits?.filter((edit) => !isMade(edit, layers, entry)).map(({ row }) => row);

/** Call it after each run, so that later edits find a stand-in without searching the log. */
export function noteStandIn({ standIns }: TentativeLog, entry: LogEntry, run: Execution): void {
  if (run.inserted === undefined) return;
  for (const row of entry.missed ?? []) {
    if (hasHash(run.inserted, row)) standIns.set(row, (standIns.get(row) ?? new Set()).add(entry));
  }
}

function isMade(edit: EditedRow, layers: Rows, { rank }: Placed): boolean {
  const isHere = edit.space === layers.runner.space;
  const home = isHere ? layers : layers.neighbours?.layersOf(edit.space);
  // Only the server knows what has happened in a space that is closed here.
  if (home === undefined) return true;
  const insert = home.log.withFirstId(edit)
    .find((one) => one.update.at === edit.at && !one.repeats && (!isHere || one.rank < rank));
  const isMadeByInsert = insert === undefined
    ? (!isHere || home.hasRun(edit)) && wasMade(edit, home.base) : hasMade(insert, edit);
  return isMadeByInsert || hasStandIn(edit, layers, rank)
    || (!isHere && hasStandIn(edit, home, Infinity));
}

function hasMade({ update, execution }: LogEntry, edit: EditedRow): boolean {
  const made = madeBy.get(execution) ?? rowsMadeBy(update, execution, edit.space);
  madeBy.set(execution, made);
  if (edit.isReference && !hasHash(made, edit.row)) {
    const found = foundBy.get(execution) ?? rowsFoundBy(update, execution, made);
    foundBy.set(execution, found);
    return hasHash(found, edit.row);
  }
  return hasHash(made, edit.row);
}

function hasStandIn(edit: EditedRow, { log, base, runner }: Rows, belowRank: number): boolean {
  for (const { rank, update, execution } of log.standIns.get(edit.row) ?? []) {
    if (rank >= belowRank) continue;
    const names = madeInsteadBy.get(execution)
      ?? new Set(standsInFor(update, execution, runner.space ?? '').map(nameOf));
    madeInsteadBy.set(execution, names);
    if (names.has(nameOf(edit))) return true;
  }
  return wasMadeByStandIn(edit, base);
}

const nameOf = (edit: EditedRow): string => `${standInKey(edit)} ${edit.row}`;
