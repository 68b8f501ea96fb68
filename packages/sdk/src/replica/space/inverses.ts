/**
 * Finds the inverse of an own update from the rows that it has replaced. These are gone once the
 * update is settled, so the inverse is found at that moment, when the commit tells exactly which
 * rows they were. If a snapshot skips the commit, the update keeps the inverse that it had while it
 * was pending.
 */
import type { AppDefinition, Inverse } from '../../model/index.js';
import { TRANSACTED_TABLE } from '../../model/rows/outcome-row.js';
import type { KnownInverse } from '../../model/run/inverse.js';
import { explain } from '../../protocol/data/explain.js';
import { withCure } from '../../protocol/data/with-cure.js';
import { OxbowError, type Effect, type ReceivedBase, type Update } from '../../protocol/index.js';
import { Ledger } from '../log/ledger.js';
import type { LogEntry } from '../log/log.js';
import { rowsAt } from '../log/overlay.js';
import type { FinalOutcome } from '../log/receipt.js';
import type { RecentEntry } from '../log/recent-log.js';
import type { NoInverse, UndoRecord } from '../outcomes/undo.js';
import { originOf } from '../identity/naming.js';
import type { SpaceState } from './state.js';

export type FoundInverse = UndoRecord | NoInverse;

/** Even a repeat, which runs no mutation, may note what its author had seen. */
export const isNote = ({ table }: Effect): boolean => table === TRANSACTED_TABLE;

/** An undo or a retry has no effects if another one of the same update came first. */
export const isFollowUp = ({ needs }: Update): boolean => Boolean(needs?.undoes ?? needs?.retries);

/** Returns undefined if nothing is known about how to undo the update. */
export function committedInverse<A extends AppDefinition>(
  state: SpaceState<A>, held: LogEntry, settled: RecentEntry,
): FoundInverse | undefined {
  const { firstId, update: { id: heldAs, at, formerly, context: { was, isUnsure } } } = held;
  const { runner, layers, kept } = state;
  const { id, csn, outcome } = settled.entry;
  if (!isInvertible(state, held, outcome)) return undefined;
  // The user has undone the update already. That undo names the update by the id that it had in
  // the log. If we stored an inverse under the id of the commit, the update could be undone twice.
  if (heldAs.replica !== id.replica && state.undoOf(heldAs) !== undefined) return undefined;
  // After a second restore, even a repeat writes rows of the server.
  const isEmpty = settled.entry.parts === undefined
    && settled.entry.effects.every(was && isUnsure ? ({ table }) => table[0] === '.' : isNote);
  if (isEmpty && isFollowUp(held.update) && !formerly) return { id, csn, error: undefined };
  // The server may have committed the update earlier, under its first id. Then this commit has no
  // effects, and the first commit has them.
  const { entry, before } = (isEmpty && formerly ? kept.find(firstId) : settled) ?? {};
  if (before === undefined || entry?.body?.at !== at) return undefined;
  return found(state, held, { id, csn }, () => {
    const { effects, parts = {} } = entry;
    const others = layers.neighbours?.done(layers, held, parts);
    const rowsWith = rowsAt(runner.app, held, layers.base, kept.writtenAfter(entry.csn));
    return runner.inverse(held, { outcome, effects, before, rowsWith, others });
  });
}

/** The inverse of a pending update that changes no row, because a commit has already done so. */
export function repeatedInverse<A extends AppDefinition>(
  state: SpaceState<A>, held: LogEntry,
): FoundInverse | undefined {
  const commit = held.repeats && state.kept.find(held.repeats.id);
  return commit && committedInverse(state, held, commit);
}

/** The inverses of the own updates that a snapshot includes. Call it before the rows change. */
export function skippedInverses<A extends AppDefinition>(
  state: SpaceState<A>, base: ReceivedBase,
): ReadonlyMap<LogEntry, FoundInverse> {
  const inverses = new Map<LogEntry, FoundInverse>();
  // An inverse must neither take rows that were never loaded for missing, nor keep erased ones.
  if (!state.isLoaded || (base.erasedCsn ?? base.deletedCsn ?? 0) > state.csn) return inverses;
  const ledger = new Ledger(base.ledger);
  for (const entry of state.layers.log.entries) {
    const { id, formerly } = entry.update;
    if (!entry.own || id.seq > ledger.seqOf(id.replica)) continue;
    // The rows below a reissued update may already include its first copy.
    const mayBeRepeat = formerly && formerly.seq <= state.settledSeq(formerly.replica);
    if (mayBeRepeat || !isInvertible(state, entry, entry.outcome)) continue;
    const commit = { id, csn: base.csn };
    inverses.set(entry, found(state, entry, commit, () => pendingInverse(state, entry)));
  }
  return inverses;
}

function found<A extends AppDefinition>(
  { runner: { app } }: SpaceState<A>, held: LogEntry, { id, csn }: Pick<UndoRecord, 'id' | 'csn'>,
  find: () => Inverse | undefined,
): FoundInverse {
  try {
    const inverse = find();
    if (inverse === undefined) return { id, csn, error: undefined };
    const version = app.definitions.get(inverse.name)?.version ?? 1;
    return { ...inverse, id, undone: originOf(held), csn, version, args: inverse.args };
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    return { id, csn, error };
  }
}

/** The inverse of a pending update, from the rows that it has replaced on this device. */
export function pendingInverse<A extends AppDefinition>(
  state: SpaceState<A>, entry: LogEntry,
): KnownInverse | undefined {
  const { runner, layers } = state;
  const { execution: { effects, outcome }, rank } = entry;
  if (!isInvertible(state, entry, outcome)) throw impossible(state, outcome);
  const before = effects.map(({ table, key }) => layers.overlay.rowBelow(table, key, rank));
  const others = layers.neighbours?.done(layers, entry);
  const rowsWith = rowsAt(runner.app, entry, layers.overlay.readerAt(rank));
  return runner.inverse(entry, { outcome, effects, before, rowsWith, others });
}

/** If the rows are of a newer version of the app, an inverse would erase their new fields. */
export const isInvertible = <A extends AppDefinition>(
  { migrations }: SpaceState<A>, { parsed }: LogEntry, { kind }: FinalOutcome,
): boolean => kind !== 'rejected' && !migrations.isBehind
  && parsed?.kind === 'ready' && parsed.definition.inverse !== undefined;

export function impossible<A extends AppDefinition>(
  { migrations }: SpaceState<A>, outcome: FinalOutcome | undefined,
): OxbowError {
  if (outcome?.kind === 'rejected') {
    const problem = `The update was refused (${outcome.code}), so there is nothing to undo.`;
    return new OxbowError('undo-rejected', problem);
  }
  if (migrations.isBehind) {
    return new OxbowError('app-outdated', 'Cannot undo this update: its rows are of a newer version of the app.');
  }
  return new OxbowError(
    'undo-unknown',
    withCure(
      'Cannot undo this update.',
      explain('It has no inverse, needs rows that this device lacks, is too old, or was undone.'),
    ),
  );
}
