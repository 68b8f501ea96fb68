/**
 * All updates of a space in one list: tentative ones, committed ones that the replica still keeps,
 * and conflicts that the user has not dismissed yet.
 */
import type { Context, Effect, UpdateId, Value } from '../../protocol/index.js';
import { updateKey } from '../../protocol/index.js';
import { isWithheld } from '../../protocol/data/withheld.js';
import type { ConflictRecord, FinalOutcome, Obstacle } from '../../replica/outcomes/conflict.js';
import type { RecentEntry } from '../../replica/log/recent-log.js';
import type { LogEntry } from '../../replica/log/log.js';
import type { Stage } from '../../replica/log/receipt.js';
import { constraintIn, constraintNamedBy, constraintOfCommit } from './broken-constraint.js';
import { readWords, type ReadWords } from './key-words.js';
import type { InspectedState } from './inspected-state.js';

/** Everything that the inspector knows about one update. */
export interface UpdateView {
  readonly id: UpdateId;
  readonly own: boolean;
  /** How far your update has got, or `held` for another replica's pending update. */
  readonly stage: Stage | 'held';
  /**
   * The Lamport counter, which orders updates that are not committed yet. Undefined if only the
   * record of a conflict is left.
   */
  readonly lamport: number | undefined;
  /** The update's place in the final order. Undefined before the commit. */
  readonly csn: number | undefined;
  /** Which updates and commits the author had when writing this update. */
  readonly context: Context | undefined;
  /**
   * The name of the mutation. Undefined if the content of the update never reached this replica.
   */
  readonly name: string | undefined;
  readonly version: number | undefined;
  readonly args: Value;
  /** When the mutation was called, by the author's clock, in ms since 1970. */
  readonly at: number | undefined;
  readonly committedAt: number | undefined;
  readonly user: string | null;
  readonly outcome: FinalOutcome;
  /**
   * The constraint that has kept the update from being applied as asked, such as
   * `unique booking.bySlot` or `constraints.booking`. Undefined if there is none, or if the replica
   * no longer knows the rows that a committed update has met.
   */
  readonly constraint: string | undefined;
  /**
   * This version of the app does not know the mutation. The update is stored and passed on, but not
   * run.
   */
  readonly opaque: boolean;
  readonly effects: readonly Effect[];
  /**
   * The rows that the update wrote when it first ran here. Undefined if they are the same as
   * `effects`.
   */
  readonly attempt: readonly Effect[] | undefined;
  /** What the update has read when it last ran here. Undefined after the commit. */
  readonly reads: ReadWords | undefined;
  /** The first id of the update, if the replica had to give it a new one. */
  readonly formerly: UpdateId | undefined;
  /**
   * The updates that caused the conflict. Undefined if there is none, or if the user has dismissed
   * it.
   */
  readonly obstacles: readonly Obstacle[] | undefined;
}

/**
 * Newest first: tentative updates from the end of the log, then committed ones by csn.
 * `isInMemoryOnly`: the store works in memory because the disk failed, so no update is `saved`.
 */
export function updatesOf(state: InspectedState, isInMemoryOnly: boolean): readonly UpdateView[] {
  const conflicts = new Map(state.conflicts.list.map((one) => [updateKey(one.id), one]));
  const tentative = state.layers.log.entries.map(tentativeView)
    .map((view) => (view.stage === 'saved' && isInMemoryOnly ? { ...view, stage: 'local' as const } : view))
    .reverse();
  const settled = state.kept.since(0).map(({ entry }) => {
    const conflict = conflicts.get(updateKey(entry.id));
    conflicts.delete(updateKey(entry.id));
    return settledView(state, entry, conflict);
  });
  const older = [...conflicts.values()].map(conflictView);
  return [...tentative, ...settled.reverse(), ...older.reverse()];
}

function tentativeView(entry: LogEntry): UpdateView {
  const { update, own, user, execution, attempt, outcome } = entry;
  const { id, lamport, context, name, version, args, at, formerly } = update;
  const { effects, opaque, reads } = execution;
  return {
    id, own, lamport, context, name, version, args, at, user, outcome, opaque, effects, formerly,
    stage: own ? entry.stage : 'held',
    csn: undefined, committedAt: undefined, obstacles: undefined,
    attempt: attempt === effects ? undefined : attempt,
    reads: readWords(reads),
    constraint: constraintIn(execution),
  };
}

function settledView(
  state: InspectedState, entry: RecentEntry['entry'], conflict: ConflictRecord | undefined,
): UpdateView {
  const { csn, at: committedAt, id, lamport, user, outcome, effects, body } = entry;
  const call = isWithheld(body) ? undefined : body;
  return {
    id, lamport, csn, committedAt, user, outcome, effects,
    own: state.ids.isOurs(id.replica), stage: 'committed',
    context: body?.context, name: body?.name, version: call?.version, args: call?.args,
    at: body?.at ?? entry.madeAt, formerly: body?.formerly,
    opaque: false, reads: undefined,
    attempt: conflict?.attempt, obstacles: conflict?.obstacles,
    // This may run the update again, which is too much work for each line of a long list.
    get constraint() {
      return constraintOfCommit(state, entry);
    },
  };
}

/** Shows an update of which only the conflict is left, because its commit is no longer kept. */
function conflictView(record: ConflictRecord): UpdateView {
  const { id, csn, name, version, args, outcome, effects, attempt, obstacles } = record;
  return {
    id, name, version, args, outcome, effects, attempt, obstacles,
    own: true, stage: 'committed', csn: csn === 0 ? undefined : csn,
    at: record.askedAt, committedAt: record.at,
    lamport: undefined, context: undefined, user: null, opaque: false, reads: undefined,
    formerly: undefined, constraint: constraintNamedBy(outcome),
  };
}
