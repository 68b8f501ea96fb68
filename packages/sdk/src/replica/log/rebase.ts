/**
 * Keeps the results of *tentative* updates correct. These are calls of mutations that the server
 * has not committed yet. They stand in a log, and each may have read what earlier ones wrote. So
 * their results can change when a commit arrives, when an update of another replica belongs in the
 * middle of the log, or when an update leaves the log.
 *
 * Bayou undoes the log down to the first change and runs everything after it again (SOSP'95 §4.3),
 * so its cost grows with the log. Here an update runs again only if a row or range that it has read
 * was changed (Kung and Robinson 1981: compare the read set with the write sets). All other updates
 * keep their results. If an update that runs again writes other rows, the updates after it are
 * checked against these, too.
 *
 * Use: call `commit`, `remove` and `insert` as often as needed, then `finish` once. These calls are
 * one batch. If the app has updates that write to several spaces, the batch can go on in the logs
 * of other spaces (joint-rebase.ts).
 */
import type { Execution } from '../../model/index.js';
import type { CommitEntry, Effect, Row } from '../../protocol/index.js';
import { isCalm, isDue, isMet, lay, run, withRow } from './layers.js';
import type { Batch, Committed, Layers, Rebased } from './layers.js';
import { isLeft } from './entry-list.js';
import type { LogEntry } from './log.js';
import type { RowChange } from './overlay.js';
import { Touches } from './touch.js';
import { steadyRow } from './version.js';

export const begin = (layers: Layers): Batch =>
  layers.neighbours?.begin(layers) ?? new Rebase(layers);

export class Rebase implements Batch {
  readonly #layers: Layers;
  /** All rows that the batch has touched. */
  readonly #touches: Touches;

  constructor(layers: Layers, touches = touchesOf(layers)) {
    this.#layers = layers;
    this.#touches = touches;
  }

  /**
   * Writes the rows of a commit into the committed rows. `held`: the entry of the update, if it is
   * in the log. If the update had already written an equal row while it was tentative, that row
   * object is used again, so that no listener sees a change.
   */
  commit(
    effects: readonly Effect[], held: LogEntry | undefined, _entry: CommitEntry,
  ): Committed {
    const { base, overlay } = this.#layers;
    const before: (Row | undefined)[] = [];
    const steady: Effect[] = [];
    for (const effect of effects) {
      const { table, key } = effect;
      const old = base.row(table, key);
      const touch = this.#touches.touch(table, key, old);
      const written = held && overlay.written(table, key)?.writtenBy(held);
      const laid = withRow(effect, steadyRow(effect.row, written, old));
      base.write(laid, old);
      overlay.noteCommitted(table, key);
      touch.base = laid.row ?? undefined;
      before.push(old);
      steady.push(laid);
    }
    return { effects: steady, before };
  }

  /** Removes an update from the log, with the rows that it has written. */
  remove(entry: LogEntry, _parts?: CommitEntry['parts']): void {
    const { log, overlay } = this.#layers;
    for (const { table, key } of entry.execution.effects) {
      this.#touches.touch(table, key);
      overlay.remove(table, key, entry);
    }
    log.remove(entry);
  }

  /** Call it once per batch, after all calls of `remove`. */
  insert(entries: readonly LogEntry[]): void {
    this.#layers.log.insert(entries);
  }

  finish(): Rebased {
    const { log, overlay, watch } = this.#layers;
    const above = this.#touches.dropQuiet(log.find(isLeft)?.rank ?? Infinity);
    const changed: LogEntry[] = [];
    const entries = isCalm(this.#layers, above) ? [] : log.entries;
    const written = entries.findLast(({ execution }) => execution.effects.length > 0);
    const highest = written?.rank ?? -1;
    for (const entry of entries) {
      if (entry.removed) continue;
      if (!isDue(this.#layers, entry) && (above.isEmpty || !isMet(entry, above))) continue;
      watch?.reruns(entry, above);
      // If neither this update nor a later one has written anything, this update sees the newest
      // version of each row. Scans of the newest versions are cheaper, as they skip older ones.
      const reader = entry.rank > highest ? overlay.top : overlay.readerAt(entry.rank);
      if (lay(this.#layers, entry, above, run(this.#layers, entry, reader))) changed.push(entry);
    }
    log.compact();
    watch?.finished();
    return { changed, beneath: this.#touches, above };
  }
}

export const touchesOf = ({ runner, base, overlay }: Layers): Touches =>
  new Touches(runner.app, base, overlay);

/**
 * Adds a new update of this replica, whose first run had this result. It is the last one in the
 * log, so no other update is affected. `onWrite` is called for each row that changes.
 */
export function layOnTop(
  { log, overlay, neighbours }: Layers, entry: LogEntry, run: Execution,
  onWrite: (change: RowChange) => void,
): void {
  log.push(entry);
  // reason: no other code has this list yet, so it may be changed here. Only the empty list is
  // shared, and the loop does not write to an empty list.
  const effects = run.effects as Effect[];
  for (let i = 0; i < effects.length; i++) {
    const effect = effects[i];
    if (effect === undefined) continue;
    const change = overlay.putOnTop(effect, entry);
    effects[i] = withRow(effect, change.now ?? null);
    if (change.before !== change.now) onWrite(change);
  }
  entry.ran(run);
  neighbours?.layOnTop(entry, run);
}

/**
 * Runs all updates again after all committed rows were replaced at once. Returns those whose
 * outcome or effects have changed.
 */
export function replayAll(layers: Layers): LogEntry[] {
  const { log, overlay, watch, neighbours } = layers;
  overlay.clear();
  const changed: LogEntry[] = [];
  for (const entry of log.all) {
    // An update of another space does not run here, and keeps what it has written.
    const ran = entry.isPart
      ? undefined : run(layers, entry, overlay.top, neighbours?.onTop(layers));
    for (const effect of (ran ?? entry.execution).effects) overlay.put(effect, entry);
    if (ran === undefined) continue;
    if (entry.ran(ran)) changed.push(entry);
    neighbours?.ranAgain(entry);
  }
  watch?.replayed();
  return changed;
}
