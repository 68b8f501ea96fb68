/**
 * Removes data from this server's disk completely after an operator has deleted it. Deleted rows
 * disappear from the tables at once. But their text is still in unused parts of the database file,
 * and in old files of the log. So this writes the database file anew. Then it lets the log continue
 * in a new file, and deletes the old ones.
 *
 * Before the rows are deleted from the tables, a small file is written that says that this work
 * must be done. So if the server crashes meanwhile, it does the work after its next start.
 */
import type { PurgeNote } from '../../../drivers/disk/purge-note.js';
import type { HostClock } from '../../../drivers/process/host-clock.js';
import type { Logger } from '../../../drivers/process/log.js';
import type { StateStore } from '../../../space/store/state-store.js';

export interface PurgingParts {
  readonly note: PurgeNote;
  readonly store: Pick<StateStore, 'purge'>;
  readonly purgeLog: (done: (error?: Error) => void) => void;
  readonly clock: HostClock;
  readonly logger: Logger;
}

/** How long to wait after a failed attempt, for example if the disk is full. */
const RETRY_MS = 60_000;
/**
 * A rewrite copies the whole database, and in many apps any user can cause one. So the server rests
 * for this many times as long as a rewrite took, and the deletions of that time share the next one.
 */
const REST_FACTOR = 4;
const REST_MS_MIN = 1_000;
const REST_MS_MAX = 5 * 60_000;

export class Purging {
  readonly #parts: PurgingParts;
  /**
   * The log entry of the newest deletion whose data may still be on the disk. Undefined if there is
   * none.
   */
  #slot: number | undefined;
  /** The last log entry that the database includes. */
  #appliedSlot = 0;
  /** True if the database file was written anew. The old files of the log can then be deleted. */
  #isStateNew = false;
  /** True while the server copies the data of another one. */
  #isReplacing = false;
  #isRunning = false;
  /** Set while the server rests after a rewrite. */
  #cancelRest: (() => void) | undefined;
  #isOver = false;

  constructor(parts: PurgingParts) {
    this.#parts = parts;
  }

  /** True if deleted data may still be on this disk. */
  get isDue(): boolean {
    return this.#slot !== undefined;
  }

  /**
   * Call this when the server has joined its cluster. It continues work that was interrupted by a
   * restart.
   */
  begin(): void {
    if (!this.#parts.note.isDue()) return;
    this.#slot ??= 0;
    this.#maybeRun();
  }

  /**
   * Call this when the log contains a deletion at `slot`, before the database includes it. Errors:
   * `data-unavailable`.
   */
  foreseen(slot: number): void {
    if (this.#slot === undefined) this.#parts.note.setDue(true);
    this.#slot = slot;
    this.#isStateNew = false;
  }

  /** Call this when the database includes all log entries up to `slot`. */
  applied(slot: number): void {
    this.#appliedSlot = slot;
    this.#maybeRun();
  }

  /**
   * Call this before the server copies the data of another one. Its own log may contain data that
   * were deleted there meanwhile. Errors: `data-unavailable`.
   */
  replacing(): void {
    this.#isReplacing = true;
    this.#parts.note.setDue(true);
  }

  /** Call this when the copy is complete. It includes all log entries up to `slot`. */
  replaced(slot: number): void {
    this.#isReplacing = false;
    this.#slot = slot;
    this.#isStateNew = true;
    this.applied(slot);
  }

  stop(): void {
    this.#isOver = true;
    this.#cancelRest?.();
  }

  #maybeRun(): void {
    const slot = this.#slot;
    if (slot === undefined || slot > this.#appliedSlot || this.#isRunning || this.#isOver) return;
    if (this.#cancelRest !== undefined && !this.#isStateNew) return;
    const { purgeLog, logger } = this.#parts;
    this.#isRunning = true;
    logger.log('info', 'purge-begins', { slot });
    const thenLog = (error?: Error): void => {
      if (error === undefined) purgeLog((failure) => this.#ended(slot, failure));
      else this.#ended(slot, error);
    };
    if (this.#isStateNew) thenLog();
    else this.#rewrite(thenLog);
  }

  #rewrite(done: (error?: Error) => void): void {
    const { store, clock } = this.#parts;
    const startedAt = clock.now();
    store.purge((error) => {
      if (error === undefined && !this.#isOver) this.#rest(REST_FACTOR * (clock.now() - startedAt));
      done(error);
    });
  }

  #rest(wantedMs: number): void {
    const restMs = Math.min(Math.max(wantedMs, REST_MS_MIN), REST_MS_MAX);
    this.#cancelRest = this.#parts.clock.after(restMs, () => {
      this.#cancelRest = undefined;
      this.#maybeRun();
    });
  }

  #ended(slot: number, error: Error | undefined): void {
    this.#isRunning = false;
    if (this.#isOver) return;
    const { note, clock, logger } = this.#parts;
    if (error !== undefined) {
      logger.log('warn', 'purge-failed', { error, retryMs: RETRY_MS });
      clock.after(RETRY_MS, () => this.#maybeRun());
      return;
    }
    // If `#slot` has changed, more data was deleted meanwhile, and the work must be done again.
    if (this.#slot === slot) {
      this.#slot = undefined;
      if (!this.#isReplacing) note.setDue(false);
      logger.log('info', 'purged', { slot });
    }
    this.#maybeRun();
  }
}
