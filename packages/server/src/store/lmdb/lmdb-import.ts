/**
 * Receives a state from another node or from a backup, and writes it beside the present one: into a
 * new file, or under a new prefix if other groups use the same file. At the end it reads the state
 * back from disk and compares its digest. Only then does the new state replace the old one.
 */
import type { ImportHead, StateImport } from '../../snapshots/state-transfer.js';
import { Pace } from '../records/pace.js';
import { badSnapshot, decodeRecords, digestOf } from '../records/state-chunks.js';
import { givenUp } from '../records/store-refusals.js';
import { NO_PREFIX } from './group-part.js';
import {
  incomingFolder, metaRecords, openDatabase, openPages, storeError, syncIncoming, writeRecords,
  type KeyedRecord,
} from './lmdb-environment.js';

export interface ImportTarget {
  /** The store number of the new state. */
  readonly store: number;
  put(records: readonly KeyedRecord[]): Promise<unknown>;
  /** Ends the writing, and reads everything back from disk. */
  digest(): Promise<string>;
  discard(): unknown;
}

/** A new file in the folder `path`. It is written without syncs, and synced once at the end. */
export function newFileIn(path: string): ImportTarget {
  const folder = incomingFolder(path);
  const database = openDatabase(folder, { noSync: true });
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => (closing ??= database.close());
  return {
    store: NO_PREFIX,
    put: (records) => writeRecords(database, records),
    digest: async () => {
      await close();
      await syncIncoming(path);
      const file = openPages(folder);
      if (file === undefined) throw badSnapshot('nothing was written');
      return digestOf((after) => file.records(Pace.brisk(), after)).finally(() => file.close());
    },
    discard: close,
  };
}

export class LmdbImport implements StateImport {
  readonly #path: string;
  readonly #head: ImportHead;
  readonly #target: ImportTarget;
  readonly #replace: (store: number) => Promise<void>;
  #last: Buffer | undefined;
  #isCancelled = false;
  #isEnding = false;
  #hasReplaced = false;
  /** The end of the last step. Each step waits for the one before, and so does discarding. */
  #step: Promise<unknown> = Promise.resolve();

  constructor(
    path: string, head: ImportHead, target: ImportTarget, replace: (store: number) => Promise<void>,
  ) {
    this.#path = path;
    this.#head = head;
    this.#target = target;
    this.#replace = replace;
  }

  /** True while the new state is checked, and then takes the place of the present one. */
  get isEnding(): boolean {
    return this.#isEnding;
  }

  write(bytes: Uint8Array, done: (error?: Error) => void): void {
    this.#next(async () => {
      const records = decodeRecords(bytes, this.#last);
      await this.#target.put(records.map(({ key, value }) => [key, value]));
      this.#last = Buffer.from(records.at(-1)?.key ?? this.#last ?? []);
    }, done);
  }

  finish(digest: string, done: (error?: Error) => void): void {
    this.#next(async () => {
      try {
        await this.#target.put(metaRecords(this.#head));
        this.#mustGoOn();
        this.#isEnding = true;
        if (await this.#target.digest() !== digest) throw badSnapshot('its digest does not match');
        this.#mustGoOn();
        await this.#replace(this.#target.store);
        this.#hasReplaced = true;
      } finally {
        this.#isEnding = false;
        this.cancel();
      }
    }, done);
  }

  abort(done: () => void): void {
    this.cancel();
    void this.#step.then(() => done());
  }

  /** Refuses further steps, and discards the new state unless it has replaced the old one. */
  cancel(): void {
    if (this.#isCancelled) return;
    this.#isCancelled = true;
    // If discarding fails, the next start deletes the state.
    this.#step = this.#step
      .then(() => (this.#hasReplaced ? undefined : this.#target.discard())).catch(() => undefined);
  }

  /** Cancels the import, and waits until it writes no more. */
  async giveUp(): Promise<void> {
    this.cancel();
    // An import that is ending may wait for the file, which waits for this call.
    if (!this.#isEnding) await this.#step;
  }

  #mustGoOn(): void {
    if (this.#isCancelled) throw givenUp();
  }

  #next(task: () => Promise<void>, done: (error?: Error) => void): void {
    const step = this.#step.then(() => this.#mustGoOn()).then(task);
    this.#step = step.catch(() => undefined);
    step.then(() => done(), async (error: unknown) => done(await storeError(this.#path, error)));
  }
}
