/**
 * Updates that the server has not committed yet run again when something that they have read
 * changes. This is a *rebase*. This file has the data that a rebase works on, and the run of a
 * single update. rebase.ts and joint-rebase.ts decide which updates run.
 */
import { OUTCOME_TABLE, refusalByNeeds, sameValue } from '../../model/index.js';
import type {
  Done, Execution, NamedSpaces, Reader, Standing, Tables,
} from '../../model/index.js';
import type {
  CommitEntry, Delays, EditedRow, Effect, Outcome, Row, Sending, SpaceId, Update, UpdateId,
} from '../../protocol/index.js';
import type { LogEntry, TentativeLog } from './log.js';
import { missedRowsOf, noteStandIn } from './missed-rows.js';
import type { Overlay } from './overlay.js';
import type { Runner } from './runner.js';
import type { Touches } from './touch.js';
import { steadyRow } from './version.js';

/**
 * The data of one space. `base` has the committed rows, `log` the updates that are not committed
 * yet, and `overlay` the rows that these have written. `base` is replaced by another object when a
 * server sends all rows at once.
 */
export interface Layers {
  readonly runner: Runner;
  readonly log: TentativeLog;
  readonly overlay: Overlay;
  base: Tables;
  /**
   * Tells if the update `id` was refused. It need not be committed yet. `neededBy`: the entry of
   * the update that depends on it.
   */
  standingOf(id: UpdateId, neededBy?: LogEntry): Standing;
  /** True if the update with this first id is committed, as far as this replica can tell. */
  hasRun(firstId: UpdateId): boolean;
  /** Set if the app has mutations that write to several spaces. */
  readonly neighbours: Neighbours | undefined;
  /** Set while the inspector shows which updates run again, and why. */
  watch?: RebaseWatch | undefined;
}

export interface RebaseWatch {
  /**
   * The update runs again, because it is new or because one of the changes in `above` affects what
   * it read.
   */
  reruns(entry: LogEntry, above: Touches): void;
  /** The batch of changes has ended, and all updates have their new effects. */
  finished(): void;
  /** A server has sent all committed rows at once, and every update has run again. */
  replayed(): void;
}

export interface Rebased {
  /** Updates in the log whose outcome or effects have changed. */
  readonly changed: readonly LogEntry[];
  /**
   * The rows that may look different to readers of committed rows. Pass the rank `COMMITTED` to its
   * methods.
   */
  readonly beneath: Touches;
  /**
   * The rows that may look different to readers that also see uncommitted updates. Pass the rank
   * `TENTATIVE` to its methods.
   */
  readonly above: Touches;
}

/** Changes of the log and of the committed rows that belong together (rebase.ts). */
export interface Batch {
  commit(effects: readonly Effect[], held: LogEntry | undefined, entry: CommitEntry): Committed;
  remove(entry: LogEntry, parts?: CommitEntry['parts']): void;
  insert(entries: readonly LogEntry[]): void;
  finish(): Rebased;
}

/** The rows that a commit has written, and the rows that they have replaced. */
export interface Committed {
  readonly effects: readonly Effect[];
  readonly before: readonly (Row | undefined)[];
}

/**
 * An update can write to several spaces. This is what a space needs for that (joint-space.ts).
 * Pages load that code only for apps that have such updates.
 */
export interface Neighbours {
  readonly log: TentativeLog;
  /** True if own updates of other spaces have written rows here that no commit has brought yet. */
  readonly hasOwnWrites: boolean;
  /** Begins a batch of changes. If necessary, it goes on in the logs of other spaces. */
  begin(layers: Layers): Batch;
  /** The rows of other spaces for an update that comes last in all of them. */
  onTop(layers: Layers): NamedSpaces;
  /** The rows and pending updates of another space. Undefined if it is closed. */
  layersOf(space: SpaceId): Layers | undefined;
  /**
   * Runs a new update. It must come last in all spaces that it writes to, so it may get a higher
   * Lamport counter.
   */
  run(layers: Layers, entry: LogEntry): Execution;
  /** Adds a new update to the logs of the other spaces that it writes to. */
  layOnTop(entry: LogEntry, run: Execution): void;
  /** Must be called when an update of this space has run again. */
  ranAgain(entry: LogEntry): void;
  /**
   * What the update has done in other spaces. Needed to undo it. `parts`: set if the update is
   * committed.
   */
  done(layers: Layers, entry: LogEntry, parts?: CommitEntry['parts']): Done['others'];
  /**
   * Called when a server has sent all committed rows of the space, before removed updates are
   * dropped from the log. Returns a function to call after the remaining updates have run again.
   */
  replaced(csn: number, isNewHistory: boolean): (change: ChangeLog) => void;
  /** The own inserts of the other open spaces that a server with this history may have lost. */
  insertsAtRisk(history: string): readonly EditedRow[];
  /** Set if updates of other spaces decide that this one is rejected. */
  refusalOf(entry: LogEntry): Outcome | undefined;
  /** Holds back updates that may not go to the server yet. `mustWait`: another reason for that. */
  delays(link: Sending, mustWait?: (update: Update) => boolean): Delays;
}

/** Runs `fill` on a new batch, finishes the batch, and tells the app what has changed. */
export type ChangeLog = (fill: (batch: Batch) => void) => void;

/**
 * True if the update must run again, because one of the changes in `above` affects what it has
 * read.
 */
export function isMet(entry: LogEntry, above: Touches): boolean {
  const { onlyRead, onlyReadHash, execution, rank } = entry;
  if (onlyRead === undefined) return above.meets(execution.reads, rank);
  return above.mayHave(onlyReadHash) && above.meetsRow(onlyRead.table, onlyRead.key, rank);
}

export const refusalOf = (
  { standingOf, neighbours }: Layers, entry: LogEntry,
): Outcome | undefined => entry.repeats?.outcome ?? neighbours?.refusalOf(entry)
  ?? refusalByNeeds(entry.update.needs, (id) => standingOf(id, entry));

/**
 * True if the update must run again whatever it has read: it is stale, or an update that it depends
 * on was refused since its last run, is no longer refused, or has inserted other rows.
 */
export const isDue = (layers: Layers, entry: LogEntry): boolean => entry.stale
  || (entry.update.edits !== undefined && !sameValue(missedRowsOf(layers, entry), entry.missed))
  || (entry.update.needs !== undefined && !sameValue(refusalOf(layers, entry), entry.refusal));

/**
 * True if no update of the log has to run again, so that the batch need not look at them. That is
 * the usual case while a queue drains, because the commits write what their updates had written.
 */
export function isCalm(layers: Layers, above: Touches): boolean {
  // The server adds its own records of outcomes to some commits, and no mutation can read those.
  if (!above.isOnlyIn(OUTCOME_TABLE)) return false;
  for (const entry of layers.log.watched) if (isDue(layers, entry)) return false;
  return true;
}

/** Runs the update. `others`: the rows of other spaces, if its mutation writes to several. */
export function run(
  layers: Layers, entry: LogEntry, reader: Reader, others?: NamedSpaces,
): Execution {
  layers.log.reruns += 1;
  entry.refusal = refusalOf(layers, entry);
  entry.missed = missedRowsOf(layers, entry);
  const execution = layers.runner.run(entry, reader, others);
  noteStandIn(layers.log, entry, execution);
  return execution;
}

/**
 * Replaces what the update has written by the effects of a new run. Returns true if the outcome or
 * the effects have changed.
 */
export function lay(layers: Layers, entry: LogEntry, above: Touches, rerun: Execution): boolean {
  const { overlay } = layers;
  const before = entry.execution;
  const effects = rerun.effects.map((effect) => {
    const { table, key } = effect;
    const versions = overlay.written(table, key);
    const written = versions?.writtenBy(entry);
    const below = overlay.rowBelow(table, key, entry.rank, above.get(table, key)?.base);
    const row = steadyRow(effect.row, written, below);
    const laid = withRow(effect, row);
    // Even a run that writes the same row may now insert it instead of updating it.
    if (versions) versions.known = undefined;
    if (row !== written) {
      const touch = above.touch(table, key);
      overlay.put(laid, entry);
      above.wrote(touch, row);
    }
    return laid;
  });
  for (const { table, key } of unwritten(before.effects, effects)) {
    above.touch(table, key);
    overlay.remove(table, key, entry);
  }
  return entry.ran(rerun, effects);
}

export const withRow = (effect: Effect, row: Row | null): Effect =>
  effect.row === row ? effect : { table: effect.table, key: effect.key, row };

/** The effects in `before` whose keys are not in `after`. */
function unwritten(before: readonly Effect[], after: readonly Effect[]): readonly Effect[] {
  const isSame = (effect: Effect, i: number): boolean =>
    effect.key === after[i]?.key && effect.table === after[i].table;
  // The usual case: the new run has written the same rows.
  if (before.every(isSame)) return [];
  const written = new Set(after.map(({ table, key }) => `${table}\u0000${key}`));
  return before.filter(({ table, key }) => !written.has(`${table}\u0000${key}`));
}
