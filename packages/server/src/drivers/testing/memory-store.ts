/**
 * The state store in memory, for tests and the simulation. `MemoryDisk` has what survives a crash.
 * `MemoryStore` is one process that uses it. It writes its transactions one after the other, each
 * completely or not at all. In a crash, the transactions that still wait are lost. All waiting goes
 * through `later`, so the virtual time of the simulation controls it.
 */
import { invariant, OxbowError, type Row, type SpaceId } from '@oxbow/sdk/internal';
import {
  type Expired, type ExpiryAsk, type LoggedSlot, type RowBatch,
  SpaceTooLarge, type PastAsk, type PastFound, type SpaceEntries, type StateStore, type StoredSpace,
  type StorePlace, type NamesAsk, type NamesFound, type TableAsk,
} from '../../space/store/state-store.js';
import { readNames } from '../../store/records/space-names.js';
import type {
  ImportHead, StateChunk, StateExport, StateHead, StateImport,
} from '../../snapshots/state-transfer.js';
import type { TransactionRecord } from '../../transactions/log-records.js';
import { SlotMarks } from '../../store/records/slot-marks.js';
import { badSnapshot, decodeRecords } from '../../store/records/state-chunks.js';
import { readRowBatches } from '../../store/records/store-load.js';
import { mustBeNewer, mustBelong } from '../../store/records/store-refusals.js';
import { readTable, spacesWith } from '../../store/records/table-rows.js';
import { readUnsettled } from '../../store/records/unsettled-records.js';
import { ended, MemoryRecords, type MemoryDisk } from './memory-disk.js';

export { MemoryDisk } from './memory-disk.js';

/** Runs a task after the delay that a disk would need. After a crash, the task never runs. */
export type Later = (task: () => void) => void;

/**
 * A real store writes all slots that wait in one transaction, so a slow disk does not let it fall
 * behind without end. Up to this many tasks get a delay each, so that a crash can part them.
 */
const BACKLOG_MAX = 64;

export class MemoryStore implements StateStore {
  readonly #disk: MemoryDisk;
  readonly #later: Later;
  /** Tasks run one after the other. */
  readonly #tasks: (() => void)[] = [];
  readonly #marks = new SlotMarks();
  /** The last slot that was given to `apply`. */
  #lastSlot: number;
  /** The last slot of the state that was received from another node. */
  #takenSlot = 0;
  #import: MemoryImport | undefined;
  /** A write has read a damaged record. As in LMDB, all later writes fail, too. */
  #damage: OxbowError | undefined;
  #isDead = false;

  constructor(disk: MemoryDisk, later: Later) {
    this.#disk = disk;
    this.#later = later;
    this.#lastSlot = disk.appliedSlot;
  }

  /**
   * Simulates a crash of the process. No callback is called after it. `isFirstDone`: the running
   * task has still reached the disk.
   */
  die(isFirstDone: boolean): void {
    this.#isDead = true;
    if (isFirstDone) this.#tasks[0]?.();
    this.#tasks.length = 0;
  }

  opened(done: (at: StorePlace, error?: Error) => void): void {
    this.#enqueue(() => this.#tell(() => done(this.#disk.place)));
  }

  bind(cluster: string, done: (error?: Error) => void): void {
    this.#enqueue(() => this.#answer(done, () => {
      mustBelong(this.#disk, cluster);
      this.#disk.history = cluster;
      this.#disk.isBound = true;
    }));
  }

  load(
    space: SpaceId, done: (stored: StoredSpace | undefined, error?: Error) => void,
    bytesMax?: number,
  ): void {
    this.#enqueue(() => this.#answerWith(done, () => this.#disk.read(space, bytesMax)));
  }

  unsettled(done: (records: readonly TransactionRecord[] | undefined, error?: Error) => void): void {
    this.#enqueue(() => this.#answerWith(done, () => readUnsettled(this.#disk.records)));
  }

  readNames(ask: NamesAsk, done: (found: NamesFound | undefined, error?: Error) => void): void {
    this.#enqueue(() => this.#answerWith(done, () => readNames(this.#disk.records, ask)));
  }

  expireCommits(ask: ExpiryAsk, done: (expired?: Expired, error?: Error) => void): void {
    this.#enqueue(() => this.#answerWith(done, () => this.#disk.expireCommits(ask)));
  }

  readTable(ask: TableAsk, done: (rows?: readonly Row[], error?: Error) => void): void {
    this.#enqueue(() => this.#answerWith(done, () => ended(readTable(this.#disk.records, ask))));
  }

  readRowBatches(
    space: SpaceId, done: (batches?: readonly RowBatch[], error?: Error) => void,
  ): void {
    this.#enqueue(() =>
      this.#answerWith(done, () => ended(readRowBatches(this.#disk.records, space))));
  }

  spacesWith(table: string, done: (spaces?: readonly SpaceId[], error?: Error) => void): void {
    this.#enqueue(() => this.#answerWith(done, () => ended(spacesWith(this.#disk.records, table))));
  }

  readPast(ask: PastAsk, done: (found: PastFound | undefined, error?: Error) => void): void {
    const read = (): void => this.#answerWith(done, () => this.#disk.readPast(ask));
    if (ask.isSettled) this.#later(read);
    else this.#enqueue(read);
  }

  apply(
    slot: number, batches: readonly SpaceEntries[], done: (error?: Error) => void,
    { timestampUs = 0 }: LoggedSlot = {},
  ): void {
    // This commit waited for the log. Meanwhile a state that already contains it came from another
    // node.
    if (slot <= this.#takenSlot) return this.#later(() => this.#tell(done));
    invariant(slot > this.#lastSlot, 'slots are applied in order');
    this.#lastSlot = slot;
    this.#enqueue(() => {
      // A state that came from another node meanwhile may already contain the slot.
      if (slot > this.#disk.appliedSlot && this.#damage === undefined) {
        this.#write(slot, batches, timestampUs);
      }
      this.#tell(() => done(this.#damage));
    });
  }

  #write(slot: number, batches: readonly SpaceEntries[], timestampUs: number): void {
    this.#marks.reached(this.#disk.appliedSlot, slot);
    try {
      this.#disk.apply(slot, batches, timestampUs);
    } catch (error) {
      if (!(error instanceof OxbowError) || error.code !== 'store-damaged') throw error;
      this.#damage = error;
      return;
    }
    this.#marks.reached(slot, undefined);
  }

  get keepsPast(): boolean {
    return this.#disk.keepsPast;
  }

  exportState(
    done: (snapshot: StateExport | undefined, error?: Error) => void, withPast = false,
  ): void {
    this.#enqueue(() => this.#tell(() => done(this.#snapshot(withPast))));
  }

  exportAt(slot: number, done: (snapshot: StateExport | undefined, error?: Error) => void): void {
    const take = (error?: Error): void => {
      const snapshot = error === undefined ? this.#snapshot() : undefined;
      this.#later(() => done(snapshot, error));
    };
    this.#marks.add({ slot, take }, this.#lastSlot);
    this.#enqueue(() => this.#marks.reached(this.#disk.appliedSlot, undefined));
  }

  importState(
    head: ImportHead, done: (taking: StateImport | undefined, error?: Error) => void,
  ): void {
    this.#enqueue(() => this.#answerWith(done, () => {
      mustBelong(this.#disk, head.cluster);
      mustBeNewer(head.slot, this.#disk.appliedSlot);
      this.#import?.giveUp();
      this.#import = new MemoryImport(head, {
        disk: this.#disk,
        enqueue: (done, task) => this.#enqueue(() => this.#answer(done, task)),
        replaced: () => {
          this.#lastSlot = Math.max(this.#lastSlot, head.slot);
          this.#takenSlot = head.slot;
        },
      });
      return this.#import;
    }));
  }

  /** There is nothing to remove, because deleted data does not stay in memory. */
  purge(done: (error?: Error) => void): void {
    this.#enqueue(() => this.#tell(done));
  }

  close(done: () => void): void {
    this.#enqueue(() => this.#tell(done));
  }

  #tell(call: () => void): void {
    if (!this.#isDead) call();
  }

  #answer(done: (error?: Error) => void, task: () => void): void {
    answer((error) => this.#tell(() => done(error)), task);
  }

  #answerWith<T>(
    done: (value: T | undefined, error?: Error) => void, task: () => T | undefined,
  ): void {
    answerWith((value, error) => this.#tell(() => done(value, error)), task);
  }

  #snapshot(withPast = false): StateExport {
    const { appliedSlot, history, records } = this.#disk;
    const head = { slot: appliedSlot, cluster: history, bytes: records.bytes };
    return new MemoryExport(head, records.copy(), this.#later, withPast);
  }

  #enqueue(task: () => void): void {
    this.#tasks.push(task);
    if (this.#tasks.length === 1) this.#later(() => this.#next());
  }

  #next(): void {
    if (this.#isDead) return;
    do {
      this.#tasks[0]?.();
      this.#tasks.shift();
    } while (this.#tasks.length > BACKLOG_MAX);
    if (this.#tasks.length > 0) this.#later(() => this.#next());
  }
}

class MemoryExport implements StateExport {
  readonly head: StateHead;
  readonly #records: MemoryRecords;
  readonly #later: Later;
  readonly #withPast: boolean;

  constructor(head: StateHead, records: MemoryRecords, later: Later, withPast: boolean) {
    this.#withPast = withPast;
    this.head = head;
    this.#records = records;
    this.#later = later;
  }

  read(
    cursor: Uint8Array | undefined, bytesMax: number,
    done: (chunk: StateChunk | undefined, error?: Error) => void,
  ): void {
    this.#later(() => answerWith(done, () => this.#records.chunk(cursor, bytesMax, this.#withPast)));
  }

  digest(done: (hex: string | undefined, error?: Error) => void): void {
    this.#later(() => answerWith(done, () => this.#records.digest(this.#withPast)));
  }

  sharedDigest(done: (hex: string | undefined, error?: Error) => void): void {
    this.#later(() => answerWith(done, () => this.#records.sharedDigest()));
  }

  close(): void {
    // The export has its own copy, so there is nothing to release.
  }
}

interface ImportParts {
  readonly disk: MemoryDisk;
  readonly enqueue: (done: (error?: Error) => void, task: () => void) => void;
  readonly replaced: () => void;
}

class MemoryImport implements StateImport {
  readonly #head: ImportHead;
  readonly #parts: ImportParts;
  readonly #records = new MemoryRecords();
  #last: Buffer | undefined;
  #isOver = false;

  constructor(head: ImportHead, parts: ImportParts) {
    this.#head = head;
    this.#parts = parts;
  }

  giveUp(): void {
    this.#isOver = true;
  }

  write(bytes: Uint8Array, done: (error?: Error) => void): void {
    this.#parts.enqueue(done, () => {
      this.#mustGoOn();
      const records = decodeRecords(bytes, this.#last);
      this.#records.write(records.map(({ key, value }) => [key.toString('latin1'), value.toString()]));
      this.#last = records.at(-1)?.key ?? this.#last;
    });
  }

  finish(digest: string, done: (error?: Error) => void): void {
    this.#parts.enqueue(done, () => {
      this.#mustGoOn();
      this.#isOver = true;
      mustBeNewer(this.#head.slot, this.#parts.disk.appliedSlot);
      if (this.#records.digest(true) !== digest) throw badSnapshot('its digest does not match');
      this.#parts.disk.replace(this.#records, this.#head);
      this.#parts.replaced();
    });
  }

  abort(done: () => void): void {
    this.#isOver = true;
    this.#parts.enqueue(() => done(), () => undefined);
  }

  #mustGoOn(): void {
    if (this.#isOver) throw new OxbowError('snapshot-given-up', 'This import was cancelled, because another one has begun.');
  }
}

function answer(done: (error?: Error) => void, task: () => void): void {
  const error = errorOf(task);
  if (error === undefined) done();
  else done(error);
}

function answerWith<T>(
  done: (value: T | undefined, error?: Error) => void, task: () => T | undefined,
): void {
  let value: T | undefined;
  const error = errorOf(() => (value = task()));
  if (error === undefined) done(value);
  else done(undefined, error);
}

/** Returns only expected errors. Any other error is a bug, and is thrown. */
function errorOf(task: () => void): Error | undefined {
  try {
    task();
    return undefined;
  } catch (error) {
    if (error instanceof SpaceTooLarge) return error;
    if (error instanceof OxbowError && error.code !== 'invariant') return error;
    throw error;
  }
}
