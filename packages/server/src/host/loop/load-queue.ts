/**
 * Limits how many spaces a node reads at once. Until a space is open, its commits count towards no
 * limit, and neither do its rows if they are few. Loads that all share the time would also all end
 * late.
 *
 * A load takes one of many places for its rows, so a few large spaces leave room for the small
 * ones. It takes one of a few further places only for a long log, which needs much more memory but
 * little time. It keeps both until the group has the space.
 */
import type { LoadPermit } from '../../space/store/state-store.js';

export interface LoadBounds {
  readonly loadsMax: number;
  readonly longLogsMax: number;
}

const BOUNDS: LoadBounds = { loadsMax: 16, longLogsMax: 3 };
/** A small load ends at once and starts the next, so a long queue would block the event loop. */
const STARTS_IN_A_ROW_MAX = 128;

export class LoadQueue {
  readonly #soon: (task: () => void) => void;
  readonly #bounds: LoadBounds;
  /** A node has at most `spacesMax` loads, which bounds this queue. */
  readonly #waiting = new Map<LoadPermit, () => void>();
  readonly #running = new Set<LoadPermit>();
  readonly #waitingForLog = new Map<LoadPermit, () => void>();
  readonly #withLongLog = new Set<LoadPermit>();
  #startsLeft = STARTS_IN_A_ROW_MAX;

  constructor(soon: (task: () => void) => void, bounds = BOUNDS) {
    this.#bounds = bounds;
    this.#soon = soon;
  }

  /** Returns the permit for one load. Pass it to `enqueue`, and release it in the end. */
  newPermit(): LoadPermit {
    const permit: LoadPermit = {
      whenLogFits: (read) => {
        if (!this.#running.has(permit)) return read();
        this.#waitingForLog.set(permit, read);
        this.#startLogs();
      },
      releaseLog: () => {
        this.#withLongLog.delete(permit);
        this.#startLogs();
      },
      release: () => this.#release(permit),
    };
    return permit;
  }

  /** Calls `start` when there is room, unless the permit is released before. */
  enqueue(permit: LoadPermit, start: () => void): void {
    this.#waiting.set(permit, start);
    this.#startLoads();
  }

  #release(permit: LoadPermit): void {
    const read = this.#waitingForLog.get(permit);
    for (const list of [this.#waiting, this.#running, this.#waitingForLog, this.#withLongLog]) {
      list.delete(permit);
    }
    // The store holds a snapshot for this load, and cannot close before the load has ended.
    read?.();
    this.#startLogs();
    this.#startLoads();
  }

  #startLoads(): void {
    for (const [permit, start] of this.#waiting) {
      if (this.#running.size === this.#bounds.loadsMax || this.#startsLeft === 0) return;
      this.#waiting.delete(permit);
      this.#running.add(permit);
      this.#startsLeft -= 1;
      if (this.#startsLeft === 0) this.#soon(() => this.#resume());
      start();
    }
  }

  #resume(): void {
    this.#startsLeft = STARTS_IN_A_ROW_MAX;
    this.#startLoads();
  }

  #startLogs(): void {
    for (const [permit, read] of this.#waitingForLog) {
      if (this.#withLongLog.size === this.#bounds.longLogsMax) return;
      this.#waitingForLog.delete(permit);
      this.#withLongLog.add(permit);
      read();
    }
  }
}
