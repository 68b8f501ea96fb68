/**
 * Tracks how far *own* updates, those made in this browser or program, have come before they are
 * committed: only in memory, on our disk, or known to others. A stage never goes back. An update is
 * sent only when it is on disk. Otherwise others might know an update that we lose in a crash, and
 * we would use its number for another update.
 */
import type { AppDefinition } from '../../model/index.js';
import { byReplica, type UpdateId, type VersionVector } from '../../protocol/index.js';
import type { LogEntry, Reached } from '../log/log.js';
import { flatMapped } from '../primitives/flat-mapped.js';
import type { SpaceState } from './state.js';

interface StagesConfig<A extends AppDefinition> {
  readonly state: SpaceState<A>;
  /** Called when the stage of an update has changed. */
  readonly changed: (entry: LogEntry) => void;
}

export class OwnStages<A extends AppDefinition> {
  readonly #state: SpaceState<A>;
  readonly #changed: (entry: LogEntry) => void;
  /** True if some own updates were sent although they are not on disk. */
  #hasLeftUnsaved = false;
  /** Grows whenever an own update has reached another stage. */
  raised = 0;

  constructor({ state, changed }: StagesConfig<A>) {
    this.#state = state;
    this.#changed = changed;
  }

  /** How many own updates only this replica has, and how many of those are not even on its disk. */
  get unshared(): { readonly unsynced: number; readonly unsaved: number } {
    return this.#state.layers.log.unshared;
  }

  /**
   * True if some own updates are not committed yet. Others may have them already, but could still
   * lose them.
   */
  get hasUnsettled(): boolean {
    return this.#state.layers.log.ownCount > 0;
  }

  /**
   * Must be called after each write to disk. `newest`: for each tab of this browser, its last
   * update that is on disk now. That update and all earlier ones of the tab may be sent. They are
   * sent in the order in which they were made, whichever tab made them, because one tab's update
   * may depend on another's.
   */
  saved(newest: readonly UpdateId[]): void {
    const { log } = this.#state.layers;
    const ours = newest.filter(({ replica }) => this.#state.ids.isOurs(replica));
    if (this.#hasLeftUnsaved) for (const id of ours) this.#savedLate(id);
    const entries = flatMapped(ours, ({ replica, seq }) => log.unreleased(replica, seq));
    if (entries.length === 0) return;
    if (ours.length > 1) entries.sort((a, b) => a.rank - b.rank);
    for (const entry of entries) {
      log.release(entry);
      log.ascend(entry, 'saved');
      this.#changed(entry);
    }
    this.raised += 1;
  }

  /**
   * Sends own updates that are not on disk. The disk has failed for so long that they are safer
   * with others. If this program then restarts without them, the server tells it that their numbers
   * are used.
   */
  releaseUnsaved(): void {
    const { log } = this.#state.layers;
    const entries = log.unreleasedOwn();
    if (entries.length === 0) return;
    for (const entry of entries) log.release(entry);
    this.#hasLeftUnsaved = true;
  }

  /**
   * A file can take an own update to other devices before it is on disk. `ids`: updates that
   * others are known to have. If one of them still waits for the disk, it is sent at once, because
   * the updates that build on it must not be sent first. Returns true in that case.
   */
  releaseIfKnown(ids: readonly UpdateId[]): boolean {
    const { isLeaderTab, layers: { log } } = this.#state;
    const isWaiting = (id: UpdateId): boolean => log.get(id)?.arrival === 0;
    if (!isLeaderTab || !ids.some(isWaiting)) return false;
    this.releaseUnsaved();
    log.rearrive();
    return true;
  }

  /** Another tab writes to the disk, so the update goes to that tab at once. */
  releaseToLeaderTab(entry: LogEntry): void {
    this.#state.layers.log.release(entry);
  }

  /**
   * Others have told how far own updates have come. `vector`: for each tab of this browser, the
   * number of its last update that has reached `stage`.
   */
  raise(stage: Reached, vector: VersionVector): void {
    const { layers: { log } } = this.#state;
    for (const [replica, seq] of byReplica(vector)) {
      if (!this.#state.ids.isOurs(replica)) continue;
      for (const entry of log.lacking(stage, { replica, seq })) {
        if (!this.#isNext(entry, stage)) continue;
        log.ascend(entry, stage);
        this.raised += 1;
        this.#changed(entry);
      }
    }
  }

  /**
   * Usually an update reaches others only after it was saved. The exception are updates that were
   * sent because the disk failed.
   */
  #isNext(entry: LogEntry, stage: Reached): boolean {
    if (entry.stage === 'saved') return stage === 'shared';
    return entry.stage === 'local' && (stage === 'saved' || this.#hasLeft(entry));
  }

  #hasLeft(entry: LogEntry): boolean {
    return this.#hasLeftUnsaved && entry.arrival > 0;
  }

  /** Must be called when updates that were sent unsaved are on disk after all. */
  #savedLate({ replica, seq }: UpdateId): void {
    this.raise('saved', { [replica]: seq });
    this.#hasLeftUnsaved = this.#state.layers.log.entries.some(({ own, arrival, stage }) =>
      own && arrival > 0 && stage === 'local');
  }
}
