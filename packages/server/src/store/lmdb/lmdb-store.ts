/**
 * The state of one group in an LMDB file (state-file.ts): the rows of its spaces, as they are after
 * an entry of its log. The slot of this entry is written in the same transaction (etcd #13766 shows
 * what happens otherwise).
 *
 * The store queues commits and tasks. The file decides when to write, and when the tasks run.
 */
import { invariant, OxbowError, type Row, type SpaceId } from '@oxbow/sdk/internal';
import { MAP_SPACE } from '../../cluster/placement/map-space.js';
import type { ImportHead, StateExport, StateImport } from '../../snapshots/state-transfer.js';
import { payloadOf } from '../../space/store/slot-payload.js';
import {
  isWrittenAlone, SpaceTooLarge, type PastAsk, type PastFound, type SpaceEntries, type StateStore,
  type StoredSpace, type StorePlace, type NamesAsk, type NamesFound, type LoggedSlot,
  type TableAsk, type Expired, type ExpiryAsk, type RowBatch, type LoadPermit,
  SHORT_LOG_CHARS_MAX, UNQUEUED,
} from '../../space/store/state-store.js';
import type { Gap } from '../../time/lone-time.js';
import type { TransactionRecord } from '../../transactions/log-records.js';
import { dropDamagedCommits } from '../records/damaged-commits.js';
import { expireCommits } from '../records/expired-commits.js';
import { FormerRows } from '../records/former-rows.js';
import { inSlices, Pace } from '../records/pace.js';
import { readNames } from '../records/space-names.js';
import { readPast } from '../records/past-rows.js';
import { SlotMarks } from '../records/slot-marks.js';
import { RecordExport } from '../records/state-chunks.js';
import { isOfSpace } from '../records/store-keys.js';
import { loadRows, readRowBatches } from '../records/store-load.js';
import { damaged, type RecordView } from '../records/store-records.js';
import { mustBelong, mustBeNewer, storeClosed } from '../records/store-refusals.js';
import { readTable, spacesWith } from '../records/table-rows.js';
import { readUnsettled } from '../records/unsettled-records.js';
import {
  ENTRIES_PER_TRANSACTION_MAX, entriesIn, takeNext, type Filling, type StoreTask, type WaitingSlot,
} from '../records/waiting-slots.js';
import type { GroupCommits, GroupWritten } from './commit-transaction.js';
import {
  formerIn, GroupPart, groupRecord, groupsIn, NO_PREFIX, openPart, type OpenPart,
} from './group-part.js';
import {
  emptyStateRecords, metaRecord, nameHash, storeError, type Database, type KeyedRecord,
} from './lmdb-environment.js';
import type { LmdbImport } from './lmdb-import.js';
import type { Suspect } from './lmdb-repair.js';
import type { Pin, Snapshot, Snapshots } from './lmdb-snapshots.js';

export interface StoreOptions {
  /** The folder of the file. It is created if it is missing. */
  readonly path: string;
  /**
   * How many of the newest commits of a space are kept for clients that were away, and how many
   * characters they may have. The newest one is always kept.
   */
  readonly keptEntriesMax?: number;
  readonly keptCharsMax?: number;
  /** How long the past of each row can be read (former-rows.ts). Default: 0, not at all. */
  readonly historyMs?: number;
  /** See `FormerRowsOptions.isTimed`. Partitions always are. Default: false. */
  readonly isTimed?: boolean;
  /**
   * Called when damage is found in an open file. If `space` is given, other spaces may still be
   * readable. If the scrub has found damage outside of spaces, every later call fails.
   */
  readonly onDamaged?: (error: OxbowError, space?: SpaceId) => void;
  /**
   * Called when a space was saved by deleting old commits that were damaged. Without this function
   * the file is not repaired, and the space counts as damaged.
   */
  readonly onCommitsDropped?: (space: SpaceId) => void;
}

/** What a store needs of its file. */
export interface FileOfStore {
  readonly options: StoreOptions;
  /** False: the file belongs to one group alone. */
  readonly hasPrefixes: boolean;
  readonly snapshots: Snapshots;
  /** See `StateStore.opened`. Resolves only while a large file of one group is checked. */
  readonly foreseen: Promise<StorePlace>;
  /** True if the file was closed as whole the last time. */
  readonly wasWhole: boolean;
  readonly failure: OxbowError | undefined;
  /** Errors: the failure, `store-closed`. */
  readonly database: Database;
  /** Asks for a round: at once, or when commits have waited long enough. */
  wake(isUrgent: boolean): void;
  write(records: readonly KeyedRecord[]): Promise<void>;
  errorOf(task: () => unknown): Promise<OxbowError | undefined>;
  /** An error of this task becomes the failure of the file, and so of all its groups. */
  failOnError(task: () => unknown): Promise<void>;
  /** Makes this the failure of the file, too. */
  giveUp(error: OxbowError): void;
  inTurn<T>(task: () => Promise<T> | T): Promise<T>;
  /** Call this with a record that does not match its checksum. It is dropped, or reported. */
  examine(suspect: Suspect): Promise<void>;
  nextStore(): number;
  /** Deletes the records of this store number, little by little. */
  sweep(store: number): void;
  /** `replace` is called with the store number of the new state, when it is whole and checked. */
  beginImport(head: ImportHead, replace: (store: number) => Promise<void>): Promise<LmdbImport>;
  /** Puts the new file in the place of the present one. Nothing else may use the file meanwhile. */
  changeFile(): Promise<void>;
  purge(done: (error?: Error) => void): void;
  stopChecking(): void;
  close(done: () => void, isWhole: boolean): void;
}

export type Reading<T> = Generator<undefined, T>;
type Exported = (snapshot: StateExport | undefined, error?: Error) => void;

/** How many sizes of spaces that are too large a store remembers. */
const SIZES_MAX = 10_000;
const utf8 = { encode: (text: string): Uint8Array => Buffer.from(text) };
const NOWHERE: StorePlace = { appliedSlot: 0, history: '', isBound: false, base: undefined };

export class LmdbStore implements StateStore {
  readonly #group: number;
  readonly #file: FileOfStore;
  readonly #former: FormerRows;
  readonly #marks = new SlotMarks();
  /** Undefined before the part is opened, and while the file is replaced by an import. */
  #open: OpenPart | undefined;
  #isClosed = false;
  /** The last slot on disk. Always: written ≤ reaching ≤ last. */
  #written = 0;
  /** The last slot that is on disk or in the running transaction. */
  #reaching = 0;
  /** The last slot that was given to `apply`. */
  #last = 0;
  /** The slot of the last imported state. */
  #imported = 0;
  #waiting: WaitingSlot[] = [];
  #waitingEntries = 0;
  /** The last slot of each space that has one in `#waiting` or `#taken`. */
  readonly #unwritten = new Map<SpaceId, number>();
  /** True from `endReadings` until the next round, because the file is replaced meanwhile. */
  #isChanging = false;
  /** The slots in the running transaction. */
  #taken: readonly WaitingSlot[] = [];
  /** Reads of the past that wait for the end of this transaction. */
  readonly #afterTaken: (() => void)[] = [];
  readonly #tasks: StoreTask[] = [];
  readonly #readings = new Set<Promise<unknown>>();
  /** Counted up to end the running calls of `read`. */
  #readEpoch = 0;
  /**
   * The sizes of spaces that were too large to be loaded, so that the next request costs nothing.
   * If `sum`, the checksum of the space, has changed, the size is out of date.
   */
  readonly #sizes = new Map<SpaceId, { readonly sum: number; readonly bytes: number }>();
  #import: LmdbImport | undefined;

  constructor(group: number, file: FileOfStore) {
    this.#group = group;
    this.#file = file;
    const { historyMs: keepMs = 0, isTimed = false } = file.options;
    this.#former = new FormerRows({ keepMs, isTimed: isTimed || file.hasPrefixes });
    this.#queue(() => this.#attach());
  }

  /** See `LoneTimeParts.gaps`. */
  get gaps(): readonly Gap[] {
    return this.#former.timeline?.gaps ?? [];
  }

  get keepsPast(): boolean {
    return this.#former.isKept;
  }

  opened(
    done: (at: StorePlace, error?: Error) => void, foreseen?: (at: StorePlace) => void,
  ): void {
    this.#queue(() => done(this.#open?.place ?? NOWHERE, this.#error), 0);
    void this.#file.foreseen.then((at) => {
      if (this.#open === undefined && this.#error === undefined) foreseen?.(at);
    });
  }

  bind(cluster: string, done: (error?: Error) => void): void {
    this.#answer(async (open) => {
      mustBelong(open.place, cluster);
      if (open.place.isBound) return;
      const records = [metaRecord('history', cluster), metaRecord('bound', '1')];
      await this.#file.write(open.part.keyed(records));
      this.#open = { ...open, place: { ...open.place, history: cluster, isBound: true } };
    }, (_nothing, error) => done(error));
  }

  apply(
    slot: number, batches: readonly SpaceEntries[], done: (error?: Error) => void,
    { timestampUs = 0, payload }: LoggedSlot = {},
  ): void {
    // This commit waited for the log while a state was imported that already contains it.
    if (slot <= this.#imported) return void setImmediate(done);
    invariant(slot > this.#last, 'slots are applied in order');
    this.#last = slot;
    const spaces = batches.map(({ space }) => space);
    const entries = batches.reduce((sum, batch) => sum + batch.entries.length, 0);
    const payloads = payload ? [payload] : batches.map((batch) => payloadOf(batch, utf8));
    const isAlone = isWrittenAlone(batches);
    this.#waiting.push({ slot, payloads, timestampUs, spaces, entries, isAlone, done });
    this.#waitingEntries += entries;
    for (const space of spaces) this.#unwritten.set(space, slot);
    // When the map of the partitions changes, clients may be waiting for it.
    this.#file.wake(this.isUrgent || spaces.includes(MAP_SPACE));
  }

  load(
    space: SpaceId, done: (stored: StoredSpace | undefined, error?: Error) => void,
    bytesMax = Infinity, permit = UNQUEUED,
  ): void {
    const { onCommitsDropped } = this.#file.options;
    const inTurn = (mayRepair = true): void => this.#queue(() => {
      if (this.#error !== undefined) return done(undefined, this.#error);
      this.#load(space, bytesMax, permit).then(done, async (error: unknown) => {
        if (error instanceof SpaceTooLarge || isHarmless(error)) return done(undefined, error);
        if (mayRepair && onCommitsDropped !== undefined) {
          if (await this.#dropDamagedCommits(space)) onCommitsDropped(space);
          // Even if nothing was dropped, another load or the scrub may just have done it.
          return inTurn(false);
        }
        const failure = damaged(`space '${space}' cannot be read`, error);
        // If reading itself is broken, no other space can be read either.
        if (failure.code !== 'store-damaged') this.#file.giveUp(failure);
        done(undefined, this.#report(failure, space));
      });
    });
    if (!this.#isOnDisk(space)) return inTurn();
    // A running transaction may create spaces, and a count that differs then looks like damage. So
    // only a failure between two transactions counts.
    this.#load(space, bytesMax, permit).then(done, (error: unknown) =>
      (error instanceof SpaceTooLarge ? done(undefined, error) : inTurn()));
  }

  /** Returns true if commits were dropped. If this fails, so will the next load, which tells. */
  #dropDamagedCommits(space: SpaceId): Promise<boolean> {
    const file = this.#file;
    return file.inTurn(async () => {
      const writes: KeyedRecord[] = [];
      const error = await file.errorOf(async () => {
        const { part } = this.#mustBeOpen();
        const put = (...record: KeyedRecord): void => void writes.push(record);
        if (dropDamagedCommits(part.viewOf(), space, put)) await file.write(part.keyed(writes));
      });
      return error === undefined && writes.length > 0;
    });
  }

  expireCommits(ask: ExpiryAsk, done: (expired?: Expired, error?: Error) => void): void {
    this.#answer(async ({ part }) => {
      const writes: KeyedRecord[] = [];
      const put = (...record: KeyedRecord): void => void writes.push(record);
      const expired = await this.#read((view) => expireCommits(view, ask, put));
      if (writes.length > 0) await this.#file.write(part.keyed(writes));
      return expired;
    }, done);
  }

  /** True if the space can be read at once. A task forces a transaction, and waits for its sync. */
  #isOnDisk(space: SpaceId): boolean {
    const isSteady = this.#open !== undefined && !this.#isChanging && this.#tasks.length === 0;
    return isSteady && this.#error === undefined && !this.#unwritten.has(space);
  }

  unsettled(
    done: (records: readonly TransactionRecord[] | undefined, error?: Error) => void,
  ): void {
    this.#answer(({ part }) => readUnsettled(part.viewOf()), done);
  }

  readNames(ask: NamesAsk, done: (found: NamesFound | undefined, error?: Error) => void): void {
    this.#answer(({ part }) => readNames(part.viewOf(), ask), done);
  }

  readTable(ask: TableAsk, done: (rows?: readonly Row[], error?: Error) => void): void {
    this.#pass(this.read((view) => readTable(view, ask)), done);
  }

  readRowBatches(
    space: SpaceId, done: (batches?: readonly RowBatch[], error?: Error) => void,
  ): void {
    this.#pass(this.read((view) => readRowBatches(view, space)), done, space);
  }

  spacesWith(table: string, done: (spaces?: readonly SpaceId[], error?: Error) => void): void {
    this.#pass(this.read((view) => spacesWith(view, table)), done);
  }

  #pass<T>(
    reading: Promise<T>, done: (value: T | undefined, error?: Error) => void, space?: SpaceId,
  ): void {
    reading.then(done, async (error: unknown) =>
      done(undefined, this.#report(await storeError(this.#file.options.path, error), space)));
  }

  readPast(ask: PastAsk, done: (found: PastFound | undefined, error?: Error) => void): void {
    const read = (): void => {
      this.#former.noteRead(ask.atUs);
      this.#pass(this.#read((view) => readPast(view, ask, this.#former.timeline)), done);
    };
    if (!ask.isSettled) this.#queue(read);
    // The running transaction may delete old values, and only its result says which ones.
    else if (this.#taken.length > 0) this.#afterTaken.push(read);
    else read();
  }

  /**
   * Reads the records as they are after all earlier calls of `apply`. The store goes on meanwhile.
   * `run` runs the steps of `read`, one after the other. Errors: those of `read`, and
   * `store-closed` if the store was closed or has got another file. Then read again.
   */
  read<T>(
    read: (view: RecordView) => Reading<T>, run?: (reading: Reading<T>) => Promise<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#queue(() => {
        const epoch = this.#readEpoch;
        this.#read(read, run, () => this.#readEpoch !== epoch).then(resolve, reject);
      });
    });
  }

  exportState(done: Exported, withPast = false): void {
    this.#answer(() => this.#export(withPast), done);
  }

  exportAt(slot: number, done: Exported): void {
    const take = (error?: Error): void => {
      const later: Exported = (...answer) => setImmediate(() => done(...answer));
      if (error !== undefined) return later(undefined, error);
      // `errorOf` begins its task at once, so the snapshot is taken before the next transaction.
      void this.#file.errorOf(() => later(this.#export())).then((failure) => {
        if (failure !== undefined) later(undefined, failure);
      });
    };
    this.#marks.add({ slot, take }, this.#reaching);
    this.#queue(() => this.#reachMarks(), 0);
  }

  importState(
    head: ImportHead, done: (taking: StateImport | undefined, error?: Error) => void,
  ): void {
    this.#answer(async (open) => {
      mustBeReplaceable(open.place, head);
      const next = await this.#file.beginImport(head, (store) => this.#replace(head, store));
      this.#import?.cancel();
      this.#import = next;
      return next;
    }, done);
  }

  purge(done: (error?: Error) => void): void {
    this.#queue(() => this.#file.purge(done));
  }

  close(done: () => void, isWhole?: boolean): void {
    const file = this.#file;
    // A node that has failed does not need its state.
    if (isWhole === false && !file.hasPrefixes) file.stopChecking();
    this.#queue(() => {
      this.#isClosed = true;
      this.#import?.cancel();
      if (file.hasPrefixes) done();
      else file.close(done, isWhole ?? file.wasWhole);
    });
  }

  // For the rounds of the file.

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  get isUrgent(): boolean {
    return this.#tasks.length > 0 || this.#waitingEntries >= ENTRIES_PER_TRANSACTION_MAX;
  }

  /**
   * Takes waiting slots for the next transaction. Undefined: there is nothing to write. In both
   * cases, call `written` after the transaction.
   */
  take(filling: Filling): GroupCommits | undefined {
    const open = this.#open;
    // A task opens the part after this transaction.
    if (open === undefined && this.#error === undefined) return undefined;
    this.#reachMarks();
    const slots = takeNext(this.#waiting, this.#marks.lowest, filling);
    this.#waitingEntries -= entriesIn(slots);
    this.#taken = slots;
    const last = slots.at(-1);
    if (last === undefined || open === undefined || this.#error !== undefined) return undefined;
    this.#reaching = last.slot;
    const unknown = new Set<SpaceId>();
    for (const { spaces } of slots) for (const space of spaces) unknown.add(space);
    for (const space of unknown) if (open.spaces.has(nameHash(space))) unknown.delete(space);
    return {
      slots, unknown, store: open.part.store, appliedSlot: this.#written,
      spaceCount: open.spaceCount, past: this.#former.progress,
    };
  }

  /** `result` is undefined if nothing was written. */
  written(result: GroupWritten | undefined): void {
    const slots = this.#taken;
    this.#taken = [];
    this.#noteWritten(slots);
    if (result !== undefined && this.#open !== undefined && this.#error === undefined) {
      const { place, created, past } = result;
      const { part, spaces, spaceCount } = this.#open;
      for (const space of created) spaces.add(nameHash(space));
      this.#open = { part, place, spaces, spaceCount: spaceCount + created.length };
      this.#written = place.appliedSlot;
      this.#former.resume(past);
    }
    this.#reachMarks();
    for (const read of this.#afterTaken.splice(0)) read();
    for (const { done } of slots) done(this.#error);
  }

  #noteWritten(slots: readonly WaitingSlot[]): void {
    const unwritten = this.#unwritten;
    for (const { slot, spaces } of slots) {
      for (const space of spaces) if (unwritten.get(space) === slot) unwritten.delete(space);
    }
  }

  /** Runs the tasks whose slot is on disk. */
  async runTasks(): Promise<void> {
    this.#isChanging = false;
    for (;;) {
      if (this.#error !== undefined) this.#marks.fail(this.#error);
      const index = this.#tasks.findIndex(
        ({ after }) => after <= this.#written || this.#error !== undefined);
      if (index < 0) return;
      await this.#tasks.splice(index, 1)[0]?.run();
    }
  }

  /** Waits for loads. `read` may take minutes, and nobody could write so long, so it is ended. */
  async endReadings(): Promise<void> {
    this.#readEpoch += 1;
    this.#isChanging = true;
    await Promise.allSettled(this.#readings);
  }

  fileChanged(database: Database): void {
    if (this.#open === undefined) return;
    this.#open = { ...this.#open, part: new GroupPart(database, this.#open.part.store) };
  }

  /** The group's state in a snapshot of the file that was taken since the last transaction. */
  exportFrom({ file, release }: Snapshot, withPast = false): StateExport {
    const { part, place } = this.#mustBeOpen();
    const head = { slot: this.#written, cluster: place.history, bytes: file.bytes };
    return new RecordExport(head, {
      brisk: part.recordsIn(file, () => Pace.brisk()),
      calm: part.recordsIn(file, () => Pace.calm()),
      onUnsound: async (key) => {
        if (isOfSpace(key)) await this.#file.examine({ store: part.store, key: Buffer.from(key) });
      },
    }, release, withPast);
  }

  get #error(): OxbowError | undefined {
    return this.#file.failure ?? (this.#isClosed ? storeClosed() : undefined);
  }

  #mustBeOpen(): OpenPart {
    if (this.#error !== undefined || this.#open === undefined) throw this.#error ?? storeClosed();
    return this.#open;
  }

  /** Runs a task between two transactions, when the slot `after` is on disk. */
  #queue(run: StoreTask['run'], after = this.#last): void {
    // The file may have dropped this group, so no round would run the task.
    if (this.#isClosed) return void setImmediate(() => void run());
    this.#tasks.push({ after, run });
    this.#file.wake(true);
  }

  /** Queues a task that needs the open part, and passes on its result or its error. */
  #answer<T>(
    task: (open: OpenPart) => T | Promise<T>, done: (value: T | undefined, error?: Error) => void,
  ): void {
    this.#queue(async () => {
      let value: T | undefined;
      const error = await this.#file.errorOf(async () => (value = await task(this.#mustBeOpen())));
      done(value, error);
    });
  }

  /** Opens the group's part of the file, or creates it. */
  #attach(): Promise<void> {
    const file = this.#file;
    return file.failOnError(async () => {
      const { database } = file;
      const known = file.hasPrefixes ? groupsIn(database).get(this.#group) : NO_PREFIX;
      const part = new GroupPart(database, known ?? file.nextStore());
      if (known === undefined) {
        const records = part.keyed(emptyStateRecords());
        await file.write([...records, groupRecord(this.#group, part.store)]);
      }
      this.#use(await openPart(part));
    });
  }

  #use(open: OpenPart): void {
    this.#open = open;
    this.#former.open(open.part.viewOf(), open.place);
    this.#written = open.place.appliedSlot;
    this.#reaching = this.#written;
    this.#last = Math.max(this.#last, this.#written);
  }

  #reachMarks(): void {
    if (this.#error !== undefined) this.#marks.fail(this.#error);
    else this.#marks.reached(this.#written, this.#waiting[0]?.slot);
  }

  /** Reads from a snapshot, while the store goes on writing. */
  #read<T>(
    read: (view: RecordView) => Reading<T>,
    run: (reading: Reading<T>) => Promise<T> = (reading) => inSlices(reading),
    isEnded?: () => boolean,
  ): Promise<T> {
    return this.#withSnapshot((view, guard) => run(guard(read(view))), isEnded);
  }

  /** `guard` ends a reading when the store closes, after which the view must not be used. */
  async #withSnapshot<T>(
    use: (view: RecordView, guard: Pin['guard']) => Promise<T>, isEnded = (): boolean => false,
  ): Promise<T> {
    const { part } = this.#mustBeOpen();
    const { transaction, release, guard } = this.#file.snapshots.pin(this.#file.database);
    let reading: Promise<T> | undefined;
    try {
      const view = part.viewOf(transaction);
      reading = use(view, (steps) => guard(endedWhen(() => this.#isClosed || isEnded(), steps)));
      this.#readings.add(reading);
      return await reading;
    } finally {
      if (reading !== undefined) this.#readings.delete(reading);
      release();
    }
  }

  async #load(
    space: SpaceId, bytesMax: number, permit: LoadPermit,
  ): Promise<StoredSpace | undefined> {
    const { part, spaces, spaceCount } = this.#mustBeOpen();
    // This also checks that damage does not hide the space.
    const former = formerIn(part, spaceCount, (name) => spaces.has(nameHash(name)));
    const sum = former.space(space)?.sum ?? 0;
    const size = this.#sizes.get(space);
    if (size?.sum === sum && size.bytes > bytesMax) throw new SpaceTooLarge(space, size.bytes);
    try {
      return await this.#withSnapshot(async (view, guard) => {
        const begun = await inSlices(guard(loadRows(view, space, bytesMax)));
        if (begun === undefined) return undefined;
        if (begun.logChars > SHORT_LOG_CHARS_MAX) {
          await new Promise<void>((resolve) => permit.whenLogFits(resolve));
        }
        return inSlices(guard(begun.loadLog()));
      });
    } catch (error) {
      // Another attempt waits for the file, which may wait for loads that need this memory.
      permit.releaseLog();
      if (error instanceof SpaceTooLarge) this.#noteSize(space, { sum, bytes: error.bytes });
      throw error;
    }
  }

  #noteSize(space: SpaceId, size: { readonly sum: number; readonly bytes: number }): void {
    this.#sizes.delete(space);
    this.#sizes.set(space, size);
    const [oldest] = this.#sizes.keys();
    if (this.#sizes.size > SIZES_MAX && oldest !== undefined) this.#sizes.delete(oldest);
  }

  #report(error: OxbowError, space?: SpaceId): OxbowError {
    const isNews = error.code === 'store-damaged' && this.#error === undefined;
    if (isNews) this.#file.options.onDamaged?.(error, space);
    return error;
  }

  #export(withPast = false): StateExport {
    this.#mustBeOpen();
    return this.exportFrom(this.#file.snapshots.open(this.#file.database), withPast);
  }

  /** Replaces the state by the imported one, which has this store number. */
  #replace(head: ImportHead, store: number): Promise<void> {
    const file = this.#file;
    return new Promise((resolve, reject) => this.#answer(async (old) => {
      mustBeReplaceable(old.place, head);
      await this.endReadings();
      try {
        if (file.hasPrefixes) {
          const next = await openPart(new GroupPart(file.database, store));
          await file.write([groupRecord(this.#group, store)]);
          this.#use(next);
          file.sweep(old.part.store);
        } else {
          this.#open = undefined;
          await file.changeFile().finally(() => this.#attach());
          this.#mustBeOpen();
        }
      } finally {
        this.#skipImported();
      }
    }, (_nothing, error) => (error === undefined ? resolve() : reject(error))));
  }

  /** Slots that were applied while the state was replaced may be part of the new state. */
  #skipImported(): void {
    this.#imported = this.#written;
    const included = this.#waiting.filter(({ slot }) => slot <= this.#imported);
    this.#waiting = this.#waiting.slice(included.length);
    this.#waitingEntries -= entriesIn(included);
    this.#noteWritten(included);
    for (const { done } of included) setImmediate(done);
  }
}

/** Errors: `store-foreign`, `snapshot-outdated`. */
function mustBeReplaceable(place: StorePlace, head: ImportHead): void {
  mustBelong(place, head.cluster);
  mustBeNewer(head.slot, place.appliedSlot);
}

/**
 * Errors of a load that are no damage. With the first two, this program cannot read the format of
 * an undamaged record. Every node has the same record, so another node could not repair it.
 */
const HARMLESS = new Set(['bad-message', 'message-too-large', 'store-closed', 'store-busy']);
const isHarmless = (error: unknown): error is OxbowError =>
  error instanceof OxbowError && HARMLESS.has(error.code);

/** Ends the reading early, so that it closes its cursors. Errors: `store-closed`. */
function* endedWhen<T>(isOver: () => boolean, reading: Reading<T>): Reading<T> {
  for (;;) {
    const step = isOver() ? reading.throw(storeClosed()) : reading.next();
    if (step.done === true) return step.value;
    yield;
  }
}
