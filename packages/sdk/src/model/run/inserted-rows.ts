/**
 * Keeps an edit off the row of somebody else. A pending `insert` is only a guess, because the
 * server may reject it or give it another key, and a later edit still names the guessed key.
 *
 * The commit of the insert can't prove anything, since a long queue pushes its own first commits
 * out of the log. So the insert says which rows its author was shown (`Update.inserts`), and the
 * server writes a *correction* only if it has made other ones. An edit names the inserts of its
 * rows (`Update.edits`), and counts on each of them unless it finds a correction. See
 * docs/internals/inserted-rows.md.
 */
import { updateKey } from '../../protocol/index.js';
import type { EditedRow, Effect, KeyText, Outcome, SpaceId, Update } from '../../protocol/index.js';
import { quickHash } from '../../protocol/wire/replaced-rows.js';
import type { AppDefinition } from '../define/definition.js';
import { OUTCOME_TABLE } from '../rows/outcome-row.js';
import type { Reader } from '../rows/reader.js';
import { hasHash, rowHash, tableOfHash } from '../rows/row-hash.js';
import type { Transaction } from '../rows/transaction.js';
import { fieldText, keyText } from '../values/key.js';
import type { Written } from './constraints.js';
import type { Execution, Part } from './execution.js';

export const ROW_NOT_INSERTED = 'row-not-inserted';

/** What one run has done. */
type Done = Pick<Execution, 'outcome' | 'effects' | 'inserted' | 'parts' | 'steps'>;

/**
 * The key of a correction in the table of outcomes, if `name` is the first ID of an update. For the
 * ID of a replica, that row says up to which number its corrections may have been deleted.
 */
export const correctionKey = (name: string): KeyText => keyText(`${name} inserts`);

export const isCorrection = ({ table, row }: Effect): boolean =>
  table === OUTCOME_TABLE && row?.['inserter'] !== undefined;

/** The key of the row that lists what stand-ins have made for the insert that an edit names. */
export const standInKey = (edit: EditedRow): KeyText =>
  correctionKey(`${updateKey(edit)} ${edit.at} ${quickHash(edit.space)}`);

type RowName = Pick<Effect, 'table' | 'key'>;
const NO_ROWS: readonly RowName[] = [];

/** The rows to which written rows point by the `references` of their tables, each one once. */
export function rowsReferredToBy(
  effects: readonly Effect[], { constraintsByTable }: AppDefinition,
): readonly RowName[] {
  if (constraintsByTable === undefined) return NO_ROWS;
  const rows = new Map<string, RowName>();
  for (const { table, row } of effects) {
    if (row === null) continue;
    for (const { field, target } of constraintsByTable.get(table)?.references ?? []) {
      const key = fieldText(row[field]);
      rows.set(`${target} ${key}`, { table: target, key });
    }
  }
  return [...rows.values()];
}

/** Calls `meet` for the rows that the update of this run may edit or refer to. */
export function forEachUsedRow(
  run: Execution, home: SpaceId, app: AppDefinition,
  meet: (space: SpaceId, table: string, key: KeyText, isReference?: true) => void,
): void {
  const meetAll = ({ effects, reads }: Part, of: SpaceId): void => {
    for (const { table, key } of effects) meet(of, table, key);
    for (const { table, key } of rowsReferredToBy(effects, app)) meet(of, table, key, true);
    // A run that writes nothing here may write on the server, and only its reads say where.
    if (effects.length > 0) return;
    for (const [table, keys] of reads.keys) for (const key of keys) meet(of, table, key);
  };
  meetAll(run, home);
  run.parts?.forEach(meetAll);
}

/** The hashes of the rows that later updates may edit as those which this run has made. */
export function rowsMadeBy(
  { inserts = [], needs }: Update, run: Done, home: string,
): readonly number[] {
  // An undo that needn't run finds its rows in place, because nothing has deleted them.
  if (needs?.undoes && run.steps === undefined) return inserts;
  const { inserted = [] } = run;
  if (run.outcome.kind === 'rejected') return [];
  if (inserts.every((row) => hasHash(inserted, row))) return inserted;
  // A mutation may update a row if it is there, and insert it otherwise. But if it has inserted
  // another row into that table instead, then the one under the first key is somebody else's.
  return [[home, run] as const, ...run.parts ?? []].flatMap(([space, { effects }]) => {
    const rows = effects.map(({ table, key }) => ({ table, row: rowHash(space, table, key) }));
    const moved = rows.filter(({ row }) => hasHash(inserted, row) && !hasHash(inserts, row));
    const movedIn = new Set(moved.map(({ table }) => table));
    return rows.flatMap(({ table, row }) =>
      (hasHash(inserted, row) || (hasHash(inserts, row) && !movedIn.has(table)) ? row : []));
  });
}

/**
 * The rows of `inserts` that a successful run has neither made nor given another key, such as a tag
 * that a teammate had added already. Later updates may refer to them, but not edit them.
 */
export function rowsFoundBy(
  { inserts = [] }: Update, { outcome, steps }: Pick<Done, 'outcome' | 'steps'>,
  made: readonly number[],
): readonly number[] {
  const hasApplied = outcome.kind === 'applied' || outcome.kind === 'alternative';
  if (!hasApplied || steps === undefined) return [];
  const movedIn = new Set(made.filter((row) => !hasHash(inserts, row)).map(tableOfHash));
  return inserts.filter((row) => !hasHash(made, row) && !movedIn.has(tableOfHash(row)));
}

/**
 * The edits whose rows this run has inserted itself, which makes it a *stand-in* for their inserts.
 * But if one of its own rows is missing from that table, it may only have moved to the free key.
 */
export function standsInFor(update: Update, run: Done, home: string): readonly EditedRow[] {
  const { inserts = [], edits = [] } = update;
  const inserted = edits.filter(({ row }) => hasHash(run.inserted, row));
  if (inserted.length === 0) return inserted;
  const made = rowsMadeBy(update, run, home);
  const movedIn = new Set(inserts.filter((row) => !hasHash(made, row)).map(tableOfHash));
  return inserted.filter(({ row }) => !movedIn.has(tableOfHash(row)));
}

/** True if a committed stand-in has made this row. `rows` are those of the stand-in's home. */
export function wasMadeByStandIn(edit: EditedRow, rows: Pick<Reader, 'row'>): boolean {
  const { madeInstead } = rows.row(OUTCOME_TABLE, standInKey(edit)) ?? {};
  return Array.isArray(madeInstead) && hasHash(madeInstead, edit.row);
}

/** True if the committed insert has surely made this row. `rows` are those of its home. */
export function wasMade(edit: EditedRow, rows: Pick<Reader, 'row'>): boolean {
  const correction = rows.row(OUTCOME_TABLE, correctionKey(updateKey(edit)));
  const { made, found, insertedAt } = correction ?? {};
  const { seq = 0 } = rows.row(OUTCOME_TABLE, correctionKey(edit.replica)) ?? {};
  const isAsShown = !edit.needsProof && edit.seq > Number(seq);
  if (!Array.isArray(made)) return isAsShown;
  const isFound = edit.isReference === true && Array.isArray(found) && hasHash(found, edit.row);
  // A correction with another time is that of a copy's update, which proves nothing.
  return (isFound || hasHash(made, edit.row)) && (isAsShown || insertedAt === edit.at);
}

/**
 * Returns the rejection of a run that has changed one of the `missed` rows or referred to one, or
 * has thrown after looking one up. `isTaken` says that another row has such a key, which a retry
 * would use.
 */
export function refusalByMissed(
  { app, transaction: home, others }: Pick<Written, 'app' | 'transaction' | 'others'>,
  missed: readonly number[], hasThrown: boolean,
): Outcome | undefined {
  let detail: { readonly table: string; readonly isTaken: boolean } | undefined;
  for (const transaction of [home, ...others?.transactions.values() ?? []]) {
    const effects = transaction.effects();
    const used =
      hasThrown ? keysReadBy(transaction) : [...effects, ...rowsReferredToBy(effects, app)];
    for (const { table, key } of used) {
      const row = rowHash(transaction.space, table, key);
      if (detail?.isTaken || hasHash(home.inserted, row) || !hasHash(missed, row)) continue;
      transaction.readKey(table, key);
      detail = { table, isTaken: transaction.reader.row(table, key) !== undefined };
    }
  }
  return detail && { kind: 'rejected', code: ROW_NOT_INSERTED, detail };
}

/** True for such a rejection, unless it says that the key is free. */
export function mayBeTaken(outcome: { kind: string; code?: string; detail?: unknown }): boolean {
  const { code, detail } = outcome;
  const isFree = typeof detail === 'object' && detail !== null && 'isTaken' in detail
    && detail.isTaken === false;
  return code === ROW_NOT_INSERTED && !isFree;
}

const keysReadBy = (transaction: Transaction): RowName[] =>
  [...transaction.reads().keys]
    .flatMap(([table, keys]) => [...keys].map((key) => ({ table, key })));
