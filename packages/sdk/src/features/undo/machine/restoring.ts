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
import { checkedEntry, mustAccept, mustHaveRoom } from '../../../replica/space/writing.js';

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
  if (overwritten === undefined) throw impossible('this device does not know them');

  let first: Receipt;
  let last: Receipt;
  if (state.undos.get(id) !== undefined && state.undoOf(id) === undefined) {
    // The stale undo was rejected, so the update still stands, and has the right inverse by now.
    first = space.undo(id, now);
    last = first;
  } else {
    if (appVersion !== state.runner.app.version) {
      throw impossible('they were saved by another version of the app');
    }
    const args = state.runner.migrate(record);
    mustWork(state, checkedEntry(state, { name, args, now }), record);
    first = space.mutate(name, args, now);
    // The trial's inverse will not do, because `tx.id()` differs from call to call.
    const entry = state.layers.log.get(first.id);
    invariant(entry !== undefined, 'a new update is in the log');
    const rows = state.layers.overlay.readerAt(entry.rank);
    const inverse = restoringInverse(state, { entry, execution: entry.execution, rows }, record);
    const undoes = { id: first.id, entry };
    last = inverse ? space.mutate(inverse.name, inverse.args, now, { undoes }) : first;
  }
  const stop = last.onChange(() => {
    if (last.stage !== 'committed') return;
    stop();
    // If somebody has edited the rows meanwhile, the repeat has become a conflict in its turn.
    const isDone = last.outcome.kind === 'applied' && state.conflicts.get(first.id) === undefined;
    if (isDone) space.accept(id);
  });
  return last;
}

/** An update cannot be withdrawn, so this tries both calls before the first is made. */
function mustWork<A extends AppDefinition>(
  state: SpaceState<A>, entry: LogEntry, record: ConflictRecord,
): void {
  const { runner, layers } = state;
  const rows = layers.overlay.top;
  const execution = layers.neighbours?.run(layers, entry) ?? runner.run(entry, rows);
  const { outcome, parts } = execution;
  const { name } = entry.update;
  if (outcome.kind === 'rejected') throw impossible(`'${name}' is now rejected with '${outcome.code}'`);
  if (parts?.size) throw impossible(`'${name}' now writes to several spaces`);
  const inverse = restoringInverse(state, { entry, execution, rows }, record);
  if (inverse !== undefined) mustAccept(state, inverse);
  mustHaveRoom(state, 2);
}

/** A run of the repeated update, and the rows that it has found. */
interface Repeat {
  readonly entry: LogEntry;
  readonly execution: Execution;
  readonly rows: Reader;
}

/** The call that leads from the result of the repeat to the restored rows. */
function restoringInverse<A extends AppDefinition>(
  { runner }: SpaceState<A>, { entry, execution, rows }: Repeat,
  { overwritten = [], left = [] }: ConflictRecord,
): Inverse | undefined {
  // An erased row is not there for the repeat to write, but the inverse must learn of it.
  const untouched = left.map((one) => ({ ...one, row: rows.row(one.table, one.key) ?? null }));
  const effects = byRow([...untouched, ...execution.effects]);
  const theirs = byRow(overwritten);
  const stale = byRow(left);
  const before = [...effects].map(([name, { table, key }]) => {
    const present = rows.row(table, key);
    if (!theirs.has(name)) return present;
    return merged(present, stale.get(name)?.row ?? undefined, theirs.get(name)?.row ?? undefined);
  });
  const { outcome } = execution;
  const rowsWith = rowsAt(runner.app, entry, rows);
  return runner.inverse(entry, { outcome, effects: [...effects.values()], before, rowsWith });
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
