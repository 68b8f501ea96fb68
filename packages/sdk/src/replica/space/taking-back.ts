/**
 * `undo`: creates the opposite call (the inverse) of an own update from the rows that the update
 * has replaced. While the update waits for the server, those rows are known here. When it is
 * committed, the inverse is created and stored (undo.ts).
 */
import type { AppDefinition } from '../../model/index.js';
import type { KnownInverse } from '../../model/run/inverse.js';
import { OxbowError } from '../../protocol/index.js';
import type { UpdateId, Value } from '../../protocol/index.js';
import type { Undone } from './built-on.js';
import { impossible, pendingInverse, repeatedInverse } from './inverses.js';
import type { LogEntry } from '../log/log.js';
import type { FinalOutcome, Receipt } from '../log/receipt.js';
import type { UndoRecord } from '../outcomes/undo.js';
import type { SpaceState } from './state.js';
import { mustAccept } from './writing.js';

/** What `undo` needs of its space. */
export interface TakingBack<A extends AppDefinition> {
  readonly state: SpaceState<A>;
  write(name: string, args: Value, undoes: Undone): Receipt;
  report(error: OxbowError): void;
  receiptOf(entry: LogEntry): Receipt;
  outcomeOf(id: UpdateId): FinalOutcome | undefined;
}

/**
 * Undoes the update. A second call returns the same receipt, unless the first undo was refused.
 * Errors: those of `SpaceReplica.undo`.
 */
export function takeBack<A extends AppDefinition>(space: TakingBack<A>, id: UpdateId): Receipt {
  const { layers: { log }, undos } = space.state;
  const by = space.state.undoOf(id);
  const done = by === undefined ? undos.doneFor(id) : space.receiptOf(by);
  if (done !== undefined) return done;
  const inverse = inverseFor(space.state, id, space.outcomeOf);
  if (inverse === undefined) throw new OxbowError('undo-unknown', 'This update has nothing to undo.');
  const entry = log.get(id);
  const undone = entry?.own ? { id, entry } : { id, origin: inverse.undone };
  const receipt = space.write(inverse.name, inverse.args, undone);
  undos.done(id, receipt);
  if (inverse.isPartial) {
    space.report(new OxbowError('undo-partial', 'A deleted row is back without the fields that this version of the app does not know.'));
  }
  return receipt;
}

/** What the retry of an undo takes back. By now that update may be lost, or pending again. */
export function undoneAgain<A extends AppDefinition>(
  state: SpaceState<A>, id: UpdateId, origin: Undone['origin'],
): Undone {
  const isSettled = id.seq <= state.settledSeq(id.replica);
  return { id, origin, isNeeded: !isSettled || state.refusals.standingOf(id) === 'refused' };
}

/** See `SpaceReplica.checkUndo`. */
export function checkUndo<A extends AppDefinition>(state: SpaceState<A>, id: UpdateId): boolean {
  if (state.undoOf(id) ?? state.undos.doneFor(id)) return true;
  const inverse = inverseFor(state, id);
  if (inverse !== undefined) mustAccept(state, inverse);
  return inverse !== undefined;
}

/** Returns undefined if the update has nothing to undo, and throws if it cannot be undone. */
function inverseFor<A extends AppDefinition>(
  state: SpaceState<A>, id: UpdateId, outcomeOf?: TakingBack<A>['outcomeOf'],
): (KnownInverse & Pick<UndoRecord, 'undone'>) | undefined {
  const entry = state.layers.log.get(id);
  if (entry?.own && !entry.repeats) return pendingInverse(state, entry);
  const record = entry?.own ? repeatedInverse(state, entry) : state.undos.get(id);
  if (record === undefined) throw impossible(state, outcomeOf?.(id));
  if ('name' in record) return { ...record, args: state.runner.migrate(record) };
  if (record.error !== undefined) throw record.error;
  return undefined;
}
