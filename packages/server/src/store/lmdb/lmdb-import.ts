/**
 * Receives a state from another node or from a backup, and writes it into a new file next to the
 * present one. It writes without syncs. At the end it reads the file back from disk and compares
 * its digest, and the store replaces its file.
 */
import { OxbowError } from '@oxbow/sdk/protocol';
import type { ImportHead, StateImport } from '../../snapshots/state-transfer.js';
import {
  incomingFolder, metaRecords, openDatabase, reasonOf, syncIncoming, type Database,
} from './lmdb-environment.js';
import { PageFile } from './lmdb-walk.js';
import { Pace } from '../records/pace.js';
import { badSnapshot, decodeRecords, digestOf } from '../records/state-chunks.js';

export interface ImportOwner {
  readonly path: string;
  /** Closes the present file, renames the new one over it, and opens that. */
  replace(head: ImportHead): Promise<void>;
  mapError(cause: unknown): Error;
}

export class LmdbImport implements StateImport {
  readonly #head: ImportHead;
  readonly #owner: ImportOwner;
  readonly #folder: string;
  readonly #database: Database;
  #last: Buffer | undefined;
  #isOver = false;
  #isEnding = false;
  /**
   * The last step. Each step begins when the one before has ended, and so does the end of a
   * cancelled import.
   */
  #step: Promise<void> = Promise.resolve();

  constructor(head: ImportHead, owner: ImportOwner) {
    this.#head = head;
    this.#owner = owner;
    this.#folder = incomingFolder(owner.path);
    this.#database = openDatabase(this.#folder, { noSync: true });
  }

  /**
   * True while the new file is checked, and then takes the place of the present one. Until then,
   * nothing else may use the folder for new files.
   */
  get isEnding(): boolean {
    return this.#isEnding;
  }

  write(bytes: Uint8Array, done: (error?: Error) => void): void {
    this.#next(() => this.#write(bytes), done);
  }

  finish(digest: string, done: (error?: Error) => void): void {
    this.#next(() => this.#finish(digest), done);
  }

  abort(done: () => void): void {
    this.giveUp().then(done, done);
  }

  async giveUp(): Promise<void> {
    // The store may be waiting for this call, and the import for the store.
    if (this.#isEnding) return;
    if (this.#isOver) return this.#step;
    this.#isOver = true;
    this.#step = this.#step.then(() => this.#database.close(), () => this.#database.close());
    return this.#step;
  }

  #next(task: () => Promise<void>, done: (error?: Error) => void): void {
    const step = this.#step.then(() => {
      if (!this.#isOver) return task();
      throw givenUp();
    });
    this.#step = step.catch(() => undefined);
    step.then(
      () => done(), async (error: unknown) => done(this.#owner.mapError(await reasonOf(error))));
  }

  async #write(bytes: Uint8Array): Promise<void> {
    const records = decodeRecords(bytes, this.#last);
    await this.#put(records.map(({ key, value }) => [key, value.toString()]));
    this.#last = Buffer.from(records.at(-1)?.key ?? this.#last ?? []);
  }

  async #finish(digest: string): Promise<void> {
    await this.#put(metaRecords(this.#head));
    if (this.#isOver) throw givenUp();
    this.#isOver = true;
    this.#isEnding = true;
    await this.#takePlace(digest).finally(() => (this.#isEnding = false));
  }

  async #takePlace(digest: string): Promise<void> {
    await this.#database.close();
    await syncIncoming(this.#owner.path);
    const file = PageFile.open(this.#folder);
    if (file === undefined) throw badSnapshot('nothing was written');
    try {
      const found = await digestOf((after) => file.records(Pace.brisk(), after));
      if (found !== digest) throw badSnapshot('its digest does not match');
    } finally {
      file.close();
    }
    await this.#owner.replace(this.#head);
  }

  async #put(records: Iterable<readonly [Buffer, string]>): Promise<void> {
    await this.#database.batch(() => {
      for (const [key, value] of records) {
        // Ignore a failure here, because the batch's promise reports it, too.
        this.#database.put(key, value).catch(() => undefined);
      }
    });
  }
}

const givenUp = (): OxbowError =>
  new OxbowError('snapshot-given-up', 'This import was cancelled, because another one has begun.');
