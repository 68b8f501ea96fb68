/**
 * Snapshots of a state store, which can be read while the store goes on writing. Each has a read
 * transaction, so that LMDB does not overwrite its pages. All these transactions must end before
 * the database is closed, so `Snapshots` keeps a list of them.
 */
import type { PageFile } from '@oxbow/sdk/internal/disk';
import { openPages, READERS_MAX, type Database, type RecordCheck } from './lmdb-environment.js';
import { Pace } from '../records/pace.js';
import { damaged } from '../records/store-records.js';
import { storeBusy, storeClosed } from '../records/store-refusals.js';

/**
 * The regular check for damage works for 2 ms, and then rests for this long. So it takes a
 * twentieth of one core.
 */
const SCRUB_REST_MS = 40;

/**
 * Snapshots of different moments each need one of LMDB's readers. The store must never run out of
 * them, because it could then not read what it needs for the next write. Clients cause the reads of
 * spaces, so these get only half, and backups and transfers of the state still begin.
 */
const FOR_SPACES_MAX = READERS_MAX / 2;
const FOR_FILES_MAX = READERS_MAX - 16;

/** A snapshot that can be read until `release` is called, or until the database is closed. */
export interface Pin {
  readonly transaction: ReturnType<Database['useReadTransaction']>;
  readonly release: () => void;
  /**
   * Runs `reading` step by step, and stops it when the snapshot has ended. After that, what it
   * reads would look like damage. Errors: `store-closed`.
   */
  guard<T>(reading: Generator<undefined, T>): Generator<undefined, T>;
}

export interface Snapshot {
  readonly file: PageFile;
  readonly release: () => void;
}

export class Snapshots {
  readonly #path: string;
  readonly #pins = new Set<() => void>();
  /** How many pins each transaction has. Pins share one if nothing was written between them. */
  readonly #readers = new Map<Pin['transaction'], number>();

  constructor(path: string) {
    this.#path = path;
  }

  /** Errors: `store-busy`. */
  pin(database: Database, readersMax = FOR_SPACES_MAX): Pin {
    if (this.#readers.size >= readersMax) throw storeBusy();
    const transaction = database.useReadTransaction();
    this.#count(transaction, 1);
    // The reader calls this, or the database that is being closed. Only the first call has an
    // effect.
    const release = (): void => {
      if (!this.#pins.delete(release)) return;
      this.#count(transaction, -1);
      transaction.done();
    };
    this.#pins.add(release);
    const isPinned = (): boolean => this.#pins.has(release);
    return { transaction, release, guard: (reading) => whilst(isPinned, reading) };
  }

  #count(transaction: Pin['transaction'], more: number): void {
    const pins = (this.#readers.get(transaction) ?? 0) + more;
    if (pins > 0) this.#readers.set(transaction, pins);
    else this.#readers.delete(transaction);
  }

  /**
   * Opens a snapshot as a file. Call this while the store writes nothing. Otherwise the file may
   * already be newer than the snapshot. The snapshot can also be read after the file was replaced.
   * Errors: `store-damaged`, `store-busy`.
   */
  open(database: Database): Snapshot {
    const { release } = this.pin(database, FOR_FILES_MAX);
    try {
      const file = openPages(this.#path);
      if (file === undefined) throw damaged('its file is gone');
      return {
        file,
        release: () => {
          release();
          file.close();
        },
      };
    } catch (error) {
      release();
      throw error;
    }
  }

  /** Reads the whole file slowly, to find damage before LMDB meets it. Errors: `store-damaged`. */
  async check(database: Database, check: RecordCheck): Promise<void> {
    const { file, release } = this.open(database);
    try {
      await file.check(Pace.calm(SCRUB_REST_MS), check);
    } finally {
      release();
    }
  }

  releaseAll(): void {
    for (const release of this.#pins) release();
  }
}

function* whilst<T>(
  isPinned: () => boolean, reading: Generator<undefined, T>,
): Generator<undefined, T> {
  for (;;) {
    if (!isPinned()) throw storeClosed();
    const step = reading.next();
    if (step.done === true) return step.value;
    yield;
  }
}
