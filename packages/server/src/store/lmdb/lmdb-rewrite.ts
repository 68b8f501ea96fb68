/**
 * Copies a state into a new file, so that no byte of deleted data is left. LMDB overwrites nothing.
 * A deleted record stays in the file until something else needs its place.
 *
 * The store goes on meanwhile. First, all records are copied as they are at one moment. Then those
 * that have changed since are copied, in rounds that get shorter. The last round and the change of
 * files happen while the store writes nothing. Until then the old file is in use.
 */
import { statfsSync } from 'node:fs';
import { removePathAsync, type PageFile } from '@oxbow/sdk/internal/disk';
import { invariant, OxbowError } from '@oxbow/sdk/internal';
import {
  incomingFolder, openDatabase, openPages, syncIncoming, writeRecords, type Database,
  type RecordCheck,
} from './lmdb-environment.js';
import { Pace } from '../records/pace.js';
import { damaged } from '../records/store-records.js';

function recordsIn(folder: string): number | undefined {
  const file = openPages(folder);
  file?.close();
  return file?.meta.main.entries;
}

/** The log needs this much room to go on while the copy is made. */
const SPARE_BYTES = 64 * 1024 * 1024;

/** A copy that fills the disk would stop the server. Errors: `disk-full`, `store-damaged`. */
export function mustHaveRoomForCopy(folder: string): void {
  const file = openPages(folder);
  if (file === undefined) throw damaged('its file is gone');
  file.close();
  const { pageBytes, main: { branchPages, leafPages, overflowPages } } = file.meta;
  const needed = pageBytes * (branchPages + leafPages + overflowPages) + SPARE_BYTES;
  const { bavail, bsize } = statfsSync(folder);
  if (bavail * bsize >= needed) return;
  throw new OxbowError('disk-full', `The copy of '${folder}' needs ${Math.ceil(needed / 1e6)} MB of free disk space. Make room first.`);
}

/** The last round copies at most this many changes. It blocks the store for some milliseconds. */
const LAST_ROUND_MAX = 2_000;
const RECORDS_AT_ONCE = 500;

export class LmdbRewrite {
  readonly #path: string;
  readonly #from: Database;
  readonly #to: Database;
  readonly #folder: string;
  readonly #check: RecordCheck;
  /** Keys of records that have changed since they were copied. */
  #changed = new Set<string>();
  #isOver = false;

  constructor(path: string, from: Database, check: RecordCheck) {
    this.#check = check;
    this.#path = path;
    this.#from = from;
    this.#folder = incomingFolder(path);
    this.#to = openDatabase(this.#folder, { noSync: true });
  }

  /** The store calls this with the keys that it has written, as Latin-1. */
  noteChanged(keys: Iterable<string>): void {
    for (const key of keys) this.#changed.add(key);
  }

  /** `file` has the state as it was when this object was created. Errors: `store-damaged`. */
  async copy(file: PageFile): Promise<void> {
    let waiting: (readonly [Buffer, Buffer])[] = [];
    for await (const records of file.records(Pace.brisk())) {
      if (this.#isOver) return;
      this.#check(records);
      for (const { key, value } of records) waiting.push([Buffer.from(key), Buffer.from(value)]);
      if (waiting.length < RECORDS_AT_ONCE) continue;
      await writeRecords(this.#to, waiting);
      waiting = [];
    }
    if (this.#isOver) return;
    await writeRecords(this.#to, waiting);
    while (this.#changed.size > LAST_ROUND_MAX && !this.#isOver) await this.#copyChanged();
    if (this.#isOver) return;
    await syncIncoming(this.#path);
    await this.#mustBeWhole();
  }

  /**
   * Copies the last changes. Call this while the store writes nothing. Afterwards the new file can
   * replace the old one.
   */
  async finish(): Promise<void> {
    await this.#copyChanged();
    this.#isOver = true;
    await this.#to.close();
    const [found, wanted] = [this.#folder, this.#path].map(recordsIn);
    invariant(found === wanted, 'a state that was written anew has all records');
  }

  /** Deletes the new file. Does nothing after `finish` has succeeded. */
  async giveUp(): Promise<void> {
    if (this.#isOver) return;
    this.#isOver = true;
    await this.#to.close();
    // The disk may be full of it. If this fails, the next attempt or the next start deletes it.
    await removePathAsync(this.#folder).catch(() => undefined);
  }

  async #copyChanged(): Promise<void> {
    const keys = [...this.#changed];
    this.#changed = new Set();
    const pace = Pace.brisk();
    for (let at = 0; at < keys.length; at += RECORDS_AT_ONCE) {
      await writeRecords(this.#to, keys.slice(at, at + RECORDS_AT_ONCE).map((name) => {
        const key = Buffer.from(name, 'latin1');
        const value = this.#from.getBinary(key);
        return [key, value === undefined ? null : Buffer.from(value)];
      }));
      await pace.maybeRest();
    }
  }

  /** Reads and checks the whole new file, because the old one will be deleted. */
  async #mustBeWhole(): Promise<void> {
    const file = openPages(this.#folder);
    if (file === undefined) throw damaged('what was written anew is gone');
    try {
      await file.check(Pace.brisk(), this.#check);
    } finally {
      file.close();
    }
  }
}
