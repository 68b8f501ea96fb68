/**
 * Brings back the values that an update and its stale undo have erased (stale-undos.ts). Only the
 * app's mutations may write rows, and an inverse expects the rows that its update leaves: `add`
 * refuses a row that exists. So the update runs once more and is undone again, and this time its
 * inverse is shown the erased values as the former ones.
 */
import type { AppDefinition, Execution, Inverse } from '../../../model/index.js';
import type { Reader } from '../../../model/rows/reader.js';
import { sameValue } from '../../../model/values/same.js';
import { invariant, OxbowError } from '../../../protocol/index.js';
import type { Row, UpdateId } from '../../../protocol/index.js';
import type { LogEntry } from '../../../replica/log/log.js';
import { rowsAt } from '../../../replica/log/overlay.js';
import type { Receipt } from '../../../replica/log/receipt.js';
import type { ConflictRecord } from '../../../replica/outcomes/conflict.js';
import type { SpaceReplica } from '../../../replica/space/space.js';
import { byRow } from '../../../replica/space/stale-undos.js';
import type { SpaceState } from '../../../replica/space/state.js';
import { runOnTrial } from '../../../replica/space/trial.js';
import { mustHaveRoom, type Call } from '../../../replica/space/writing.js';

/**
 * Returns the receipt of the last update that it has made. The conflict stays until the server has
 * applied that one, because a rejected update and its undo disappear without a conflict of their
 * own. Errors: those of `restoreOverwritten`.
 */
export function restore<A extends AppDefinition>(
  space: SpaceReplica<A>, id: UpdateId, now: number,
): Receipt {
  const { state } = space.insides;
  const record = state.conflicts.get(id);
  if (record?.changed !== 'undo') {
    throw new OxbowError('conflict-unknown', "This conflict is no longer in the list, or its `changed` is not 'undo'.");
  }
  const { name, overwritten, appVersion } = record;
  if (overwritten === undefined) {
    throw impossible('this device keeps none after a snapshot, or if the update wrote to several spaces');
  }

  let restored = [record];
  let last: Receipt;
  if (state.undos.get(id) !== undefined && state.undoOf(id) === undefined) {
    // The stale undo was rejected, so the update still stands, and has the right inverse by now.
    last = space.undo(id, now);
  } else {
    if (appVersion !== state.runner.app.version) {
      throw impossible('they were saved by another version of the app');
    }
    const args = state.runner.migrate(record);
    const records = withOlder(state, record);
    // An older conflict over further rows is only restored in part, so it stays in the list.
    const own = new Set(rowsOf(record));
    restored = records.filter((one) => rowsOf(one).every((row) => own.has(row)));
    mustWork(state, { name, args, now }, records);
    const first = space.mutate(name, args, now);
    // The trial's inverse will not do, because `tx.id()` differs from call to call.
    const entry = state.layers.log.get(first.id);
    invariant(entry !== undefined, 'a new update is in the log');
    const rows = state.layers.overlay.readerAt(entry.rank);
    const inverse = restoringInverse(state, { entry, execution: entry.execution, rows }, records);
    const undoes = { id: first.id, entry };
    last = inverse ? space.mutate(inverse.name, inverse.args, now, { undoes }) : first;
  }
  const stop = last.onChange(() => {
    if (last.stage !== 'committed') return;
    stop();
    // A newer conflict over these rows still needs this one (`withOlder`).
    const isNeeded = state.conflicts.list
      .some((one) => one.csn > record.csn && shareRows(one, record));
    if (last.outcome.kind !== 'applied' || isNeeded) return;
    for (const done of restored) space.accept(done.id);
  });
  return last;
}

/**
 * The conflict, and the older ones over the same rows, newest first. They are restored together,
 * because the newer one has found the stale values of the older ones, and would bring them back.
 * That also happens if a restore has itself met somebody's edit.
 */
function withOlder(
  { conflicts }: SpaceState<AppDefinition>, record: ConflictRecord,
): ConflictRecord[] {
  const older = conflicts.list.filter((one) =>
    one.csn < record.csn && one.appVersion === record.appVersion && shareRows(one, record));
  return [record, ...older.reverse()];
}

const rowsOf = ({ left = [] }: ConflictRecord): string[] => [...byRow(left).keys()];

function shareRows(one: ConflictRecord, other: ConflictRecord): boolean {
  const rows = byRow(other.left ?? []);
  return rowsOf(one).some((row) => rows.has(row));
}

/** An update cannot be withdrawn, so this tries both calls before the first is made. */
function mustWork<A extends AppDefinition>(
  state: SpaceState<A>, call: Call, records: readonly ConflictRecord[],
): void {
  mustHaveRoom(state, 2);
  const repeat = trial(state, call, state.layers.overlay.top);
  const parts = [...repeat.execution.parts?.values() ?? []];
  if (parts.some(({ effects }) => effects.length > 0)) {
    throw impossible(`'${call.name}' would now write to another space`);
  }
  const inverse = restoringInverse(state, repeat, records);
  if (inverse === undefined) return;
  const after = rowsAt(state.runner.app, repeat.entry, repeat.rows)(repeat.execution.effects);
  trial(state, { ...call, name: inverse.name, args: inverse.args }, after);
}

function trial<A extends AppDefinition>(state: SpaceState<A>, call: Call, rows: Reader): Run {
  const { entry, execution } = runOnTrial(state, call, rows);
  const { outcome } = execution;
  if (outcome.kind === 'rejected') throw impossible(`'${call.name}' is now rejected with '${outcome.code}'`);
  return { entry, execution, rows };
}

/** A run of an update, and the rows that it has found. */
interface Run {
  readonly entry: LogEntry;
  readonly execution: Execution;
  readonly rows: Reader;
}

/** The call that leads from the result of the repeat to the restored rows. */
function restoringInverse<A extends AppDefinition>(
  { runner, layers }: SpaceState<A>, { entry, execution, rows }: Run,
  records: readonly ConflictRecord[],
): Inverse | undefined {
  // An erased row is not there for the repeat to write, but the inverse must learn of it.
  const untouched = (records[0]?.left ?? [])
    .map((one) => ({ ...one, row: rows.row(one.table, one.key) ?? null }));
  const effects = byRow([...untouched, ...execution.effects]);
  const merges = records.map(({ left = [], overwritten = [] }) =>
    ({ stale: byRow(left), theirs: byRow(overwritten) }));
  const before = [...effects].map(([name, { table, key }]) => {
    let row = rows.row(table, key);
    for (const { stale, theirs } of merges) {
      if (!theirs.has(name)) continue;
      row = merged(row, stale.get(name)?.row ?? undefined, theirs.get(name)?.row ?? undefined);
    }
    return row;
  });
  const { outcome } = execution;
  const rowsWith = rowsAt(runner.app, entry, rows);
  // The repeat only reads other spaces, so it has no parts there.
  const others = layers.neighbours?.done(layers, entry, {});
  return runner.inverse(entry, {
    outcome, effects: [...effects.values()], before, rowsWith, others,
  });
}

/** Takes the values of `theirs`, except where the row has been edited since it was `stale`. */
function merged(
  present: Row | undefined, stale: Row | undefined, theirs: Row | undefined,
): Row | undefined {
  if (sameValue(present, stale)) return theirs;
  if (!present || !stale || !theirs) return present;
  const fields = [...new Set([...Object.keys(present), ...Object.keys(theirs)])];
  const values = fields.map((field) =>
    [field, (sameValue(present[field], stale[field]) ? theirs : present)[field]] as const);
  return Object.fromEntries(values.filter(([, value]) => value !== undefined));
}

const impossible = (reason: string): OxbowError => new OxbowError(
  'undo-unknown',
  `Cannot restore the overwritten values, because ${reason}. Ask the user to check the rows, and dismiss the conflict.`,
);
