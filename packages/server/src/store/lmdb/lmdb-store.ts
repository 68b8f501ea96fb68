/**
 * Stores the rows of all spaces in LMDB (`lmdb`), as they are after an entry of the log. The number
 * of this entry, the applied slot, is written in the same transaction (etcd #13766 shows what
 * happens otherwise).
 *
 * No client waits for this store, because its commit is already in the log on disk. So commits are
 * collected for `applyDelayMs`, or while a transaction is running, and written together. A row that
 * changes often is then written once.
 */
import { isDiskFull } from '@oxbow/sdk/disk';
import { invariant, OxbowError, type SpaceId } from '@oxbow/sdk/protocol';
import { nodeLimits } from '../../clients/limits.js';
import { MAP_SPACE } from '../../cluster/placement/map-space.js';
import {
  SpaceTooLarge,
  type PastAsk, type PastFound, type SpaceEntries, type StateStore, type StoredSpace,
  type StorePlace,
} from '../../space/state-store.js';
import type { ImportHead, StateExport, StateImport } from '../../snapshots/state-transfer.js';
import type { TransactionWord } from '../../transactions/log-words.js';
import { dataError } from '../../drivers/disk/data-error.js';
import {
  attachState, closeState, endedCleanly, isDamage, markShared, mustBeNew, nameHash, openState,
  reasonOf, replaceFile, viewOf, writeRecords, type Database, type OpenState,
} from './lmdb-environment.js';
import type { Gap } from '../../time/lone-time.js';
import { FormerRows } from '../records/former-rows.js';
import { LmdbImport } from './lmdb-import.js';
import { LmdbRewrite } from './lmdb-rewrite.js';
import { Snapshots } from './lmdb-snapshots.js';
import { inSlices, Pace } from '../records/pace.js';
import { readPast } from '../records/past-rows.js';
import { SlotMarks } from '../records/slot-marks.js';
import { RecordExport } from '../records/state-chunks.js';
import { metaKey, spaceKey } from '../records/store-keys.js';
import { loadSpace } from '../records/store-load.js';
import {
  damaged, readSpaceRecord, sealBytes, sealOfBytes, sealRecord,
  type RecordView, type SpaceRecord,
} from '../records/store-records.js';
import { mustBelong, mustBeNewer, storeClosed } from '../records/store-refusals.js';
import { numbersOf, writeRun, type Former, type KeptBounds } from '../records/store-writes.js';
import { readUnsettled } from '../records/unsettled-records.js';
import {
  ENTRIES_PER_TRANSACTION_MAX, entriesIn, putTimestamp, takeNext, timestampOf, type StoreTask,
  type WaitingSlot,
} from '../records/waiting-slots.js';

export interface LmdbStoreOptions {
  /** The store's own folder. It is created if it is missing. */
  readonly path: string;
  /**
   * How many of the newest commits of a space are kept for clients that were away, and how many
   * characters they may have. The newest one is always kept.
   */
  readonly keptEntriesMax?: number;
  readonly keptCharsMax?: number;
  /** How long the past of each row can be read (former-rows.ts). Default: 0, not at all. */
  readonly historyMs?: number;
  /** See `FormerRowsOptions.isTimed`. Default: false. */
  readonly isTimed?: boolean;
  /**
   * How long commits wait for others, to share a transaction. A longer delay only needs more space
   * for the log. A busy node then writes less, because it stores only the last state of each row.
   * Default: 400.
   */
  readonly applyDelayMs?: number;
  /**
   * Files up to this size are checked completely at every start. Larger ones are checked only after
   * a crash. Default: 64 MiB.
   */
  readonly checkBytesMax?: number;
  /** How often the whole file is read to find damage. Default: 6 hours. */
  readonly scrubEveryMs?: number;
  /**
   * Called when damage is found. If the regular check has found it, every later call of the store
   * fails with this error. If it was found while a space was loaded, other spaces may still be
   * readable.
   */
  readonly onDamaged?: (error: OxbowError) => void;
  /** Called with the duration of each transaction, in ms. */
  readonly observeApply?: (durationMs: number) => void;
  readonly monotonicMs?: () => number;
  /** True if other groups use the same log as this state. Default: false. */
  readonly sharesLog?: boolean;
}

/**
 * Each transaction syncs the disk. During that time the log must wait, and nothing is committed. A
 * longer delay needs more memory for the waiting commits. Measured with 64 writers: a twelfth more
 * commits per second than with a delay of 100 ms.
 */
const APPLY_DELAY_MS = 400;
/**
 * If a space is too large to be loaded, its size is remembered, so that the next request for it
 * costs nothing. This is the limit for such sizes.
 */
const SIZES_MAX = 10_000;
const CHECK_BYTES_MAX = 64 * 1024 * 1024;
const SCRUB_EVERY_MS = 6 * 3_600_000;
/**
 * How soon after the start the file is checked for the first time. Large files were not checked at
 * the start.
 */
const FIRST_SCRUB_MS = 60_000;

const NOWHERE: StorePlace = { appliedSlot: 0, history: '', isBound: false, base: undefined };

export interface ReadableStore extends StateStore {
  /**
   * Reads the records as they are after all earlier calls of `apply`. The store goes on meanwhile.
   * `run` runs the steps of `read`, one after the other. Errors: those of `read`, and
   * `store-closed` if the store was closed or has got another file. Then read again.
   */
  read<T>(
    read: (view: RecordView) => Reading<T>, run?: (reading: Reading<T>) => Promise<T>,
  ): Promise<T>;
}
export type Reading<T> = Generator<undefined, T>;

/**
 * Opens the store, or creates it. `opened` reports the errors: `store-newer`, `store-older`,
 * `store-damaged`, `data-unavailable`.
 */
export function openLmdbStore(
  options: LmdbStoreOptions,
): ReadableStore & { readonly gaps: readonly Gap[] } {
  return new LmdbStore(options);
}

class LmdbStore implements ReadableStore {
  readonly #options: LmdbStoreOptions;
  readonly #bounds: KeptBounds;
  readonly #delayMs: number;
  #open: OpenState | undefined;
  #place: StorePlace = NOWHERE;
  /**
   * The last slot (the number of a log entry) that is in the file. Always: written ≤ reaching ≤
   * last.
   */
  #written = 0;
  /** The last slot that is in the file or in the running transaction. */
  #reaching = 0;
  /** The last slot that was given to `apply`. */
  #last = 0;
  /** The last slot of the state that was received from another node. */
  #taken = 0;
  #waiting: WaitingSlot[] = [];
  #waitingEntries = 0;
  #timer: NodeJS.Timeout | undefined;
  #scrubTimer: NodeJS.Timeout | undefined;
  /** True while the store opens, writes or runs a task. */
  #isBusy = true;
  #tasks: StoreTask[] = [];
  readonly #marks = new SlotMarks();
  readonly #former: FormerRows;
  readonly #snapshots: Snapshots;
  readonly #wasWhole: boolean;
  /**
   * Resolves while the file is still being checked, with the cluster and the slot that it will have
   * if it is undamaged.
   */
  readonly #foreseen: Promise<StorePlace>;
  readonly #opening = new AbortController();
  /**
   * The sizes of spaces that were too large to be loaded. `sum` is the checksum of the space at
   * that time. If it has changed, the size is out of date.
   */
  readonly #sizes = new Map<SpaceId, { readonly sum: number; readonly bytes: number }>();
  #import: LmdbImport | undefined;
  #rewrite: LmdbRewrite | undefined;
  /** Spaces that are being read. */
  readonly #loads = new Set<Promise<unknown>>();
  /** How often the file was written anew. */
  #rewrites = 0;
  /** The first failure. It is final, because nobody knows what is in the file after it. */
  #failure: OxbowError | undefined;

  constructor(options: LmdbStoreOptions) {
    this.#options = options;
    this.#bounds = {
      keptEntriesMax: options.keptEntriesMax ?? nodeLimits.keptEntriesMax,
      keptCharsMax: options.keptCharsMax ?? nodeLimits.keptCharsMax,
    };
    const { historyMs: keepMs = 0, isTimed = false } = options;
    this.#former = new FormerRows({ keepMs, isTimed });
    this.#snapshots = new Snapshots(options.path);
    this.#wasWhole = endedCleanly(options.path);
    this.#delayMs = options.applyDelayMs ?? APPLY_DELAY_MS;
    const checkBytesMax = options.checkBytesMax ?? CHECK_BYTES_MAX;
    this.#foreseen = new Promise((foreseen) => {
      const { signal } = this.#opening;
      void this.#attach(() => openState(options.path, checkBytesMax, foreseen, signal))
        .then(() => this.#settle());
    });
    const everyMs = options.scrubEveryMs ?? SCRUB_EVERY_MS;
    this.#scrubLater(Math.min(everyMs, FIRST_SCRUB_MS), everyMs);
  }

  opened(
    done: (at: StorePlace, error?: Error) => void, foreseen?: (at: StorePlace) => void,
  ): void {
    this.#alone(() => done(this.#place, this.#failure), 0);
    if (foreseen === undefined) return;
    void this.#foreseen.then((at) => {
      if (this.#open === undefined && this.#failure === undefined) foreseen(at);
    });
  }

  bind(cluster: string, done: (error?: Error) => void): void {
    this.#alone(async () => done(await this.#errorOf(async () => {
      const { database } = this.#mustBeOpen();
      mustBelong(this.#place, cluster);
      if (this.#place.isBound) return;
      await database.batch(() => {
        for (const [name, text] of [['history', cluster], ['bound', '1']] as const) {
          const key = metaKey(name);
          database.put(key, sealRecord(key, text)).catch(() => undefined);
        }
      });
      this.#place = { ...this.#place, history: cluster, isBound: true };
    })));
  }

  load(
    space: SpaceId, done: (stored: StoredSpace | undefined, error?: Error) => void,
    bytesMax?: number,
  ): void {
    this.#alone(() => {
      if (this.#failure !== undefined) return done(undefined, this.#failure);
      const loading = this.#load(space, bytesMax);
      this.#loads.add(loading);
      loading.finally(() => this.#loads.delete(loading)).catch(() => undefined);
      loading.then(
        (stored) => done(stored),
        (error: unknown) => {
          if (error instanceof SpaceTooLarge) return done(undefined, error);
          // The record is undamaged, but this version of the program cannot read its format. Every
          // node has the same record, so another node could not repair it.
          if (isOfUnknownForm(error) || isPassing(error)) return done(undefined, error);
          const damage = damaged(`space '${space}' cannot be read`, error);
          this.#options.onDamaged?.(damage);
          done(undefined, damage);
        },
      );
    });
  }

  unsettled(done: (words: readonly TransactionWord[] | undefined, error?: Error) => void): void {
    this.#alone(async () => {
      let words: readonly TransactionWord[] | undefined;
      const error = await this.#errorOf(() => {
        words = readUnsettled(viewOf(this.#mustBeOpen().database));
      });
      done(words, error);
    });
  }

  read<T>(
    read: (view: RecordView) => Reading<T>,
    run: (reading: Reading<T>) => Promise<T> = (reading) => inSlices(reading),
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#alone(() => {
        const reading = this.#read(read, run);
        this.#loads.add(reading);
        reading.finally(() => this.#loads.delete(reading)).then(resolve, reject);
      });
    });
  }

  readPast(ask: PastAsk, done: (found: PastFound | undefined, error?: Error) => void): void {
    const read = (): void => {
      this.#former.noteRead(ask.atUs);
      const reading = this.#read(
        (view) => readPast(view, ask, this.#former.timeline), (steps) => inSlices(steps));
      this.#loads.add(reading);
      reading.finally(() => this.#loads.delete(reading)).catch(() => undefined);
      reading.then(
        (found) => done(found),
        (error: unknown) => done(undefined, writeError(this.#options.path, error)));
    };
    if (ask.isSettled) read();
    else this.#alone(read);
  }

  async #read<T>(
    read: (view: RecordView) => Reading<T>, run: (reading: Reading<T>) => Promise<T>,
  ): Promise<T> {
    const { database } = this.#mustBeOpen();
    const { transaction, release, guard } = this.#snapshots.pin(database);
    const rewrites = this.#rewrites;
    try {
      const reading = read(viewOf(database, transaction));
      return await run(guard(endedWhen(() => this.#rewrites !== rewrites, reading)));
    } finally {
      release();
    }
  }

  apply(
    slot: number, batches: readonly SpaceEntries[], done: (error?: Error) => void, timestampUs = 0,
  ): void {
    // This commit waited for the log. Meanwhile a state that already contains it came from another
    // node.
    if (slot <= this.#taken) return void setImmediate(done);
    invariant(slot > this.#last, 'slots are applied in order');
    this.#last = slot;
    this.#waiting.push({ slot, batches, done, timestampUs });
    for (const { entries } of batches) this.#waitingEntries += entries.length;
    // When the map of the partitions changes, clients may be waiting for it.
    const isUrgent = this.#waitingEntries >= ENTRIES_PER_TRANSACTION_MAX ||
      batches.some(({ space }) => space === MAP_SPACE);
    this.#flushSoon(isUrgent ? 0 : this.#delayMs);
  }

  /** See `LoneTimeParts.gaps`. */
  get gaps(): readonly Gap[] {
    return this.#former.timeline?.gaps ?? [];
  }

  get keepsPast(): boolean {
    return this.#former.isKept;
  }

  exportState(
    done: (picture: StateExport | undefined, error?: Error) => void, withPast = false,
  ): void {
    this.#alone(() => this.#takePicture(done, withPast));
  }

  exportAt(slot: number, done: (picture: StateExport | undefined, error?: Error) => void): void {
    const take = (error?: Error): void => {
      const later: typeof done = (...answer) => setImmediate(() => done(...answer));
      if (error === undefined) this.#takePicture(later);
      else later(undefined, error);
    };
    this.#marks.add({ slot, take }, this.#reaching);
    this.#alone(() => this.#reachMarks(), 0);
  }

  importState(
    head: ImportHead, done: (taking: StateImport | undefined, error?: Error) => void,
  ): void {
    this.#alone(async () => {
      const error = await this.#errorOf(async () => {
        this.#mustBeOpen();
        mustBelong(this.#place, head.cluster);
        mustBeNewer(head.slot, this.#written);
        if (this.#import?.isEnding === true) throw givenUp();
        await this.#import?.giveUp();
        await this.#rewrite?.giveUp();
        this.#rewrite = undefined;
        this.#import = new LmdbImport(head, {
          path: this.#options.path,
          replace: (taken) => this.#replace(taken),
          mapError: (cause) => writeError(this.#options.path, cause),
        });
      });
      if (error === undefined) done(this.#import);
      else done(undefined, error);
    });
  }

  purge(done: (error?: Error) => void): void {
    this.#alone(async () => {
      const error = await this.#errorOf(async () => {
        const { database } = this.#mustBeOpen();
        if (this.#import?.isEnding === true) throw givenUp();
        // End a running import or an older rewrite first, because they would use the same folder.
        await this.#import?.giveUp();
        await this.#rewrite?.giveUp();
        const rewrite = new LmdbRewrite(this.#options.path, database);
        this.#rewrite = rewrite;
        const { file, release } = this.#snapshots.open(database);
        void this.#errorOf(() => rewrite.copy(file).finally(release))
          .then((failure) => this.#finishRewrite(rewrite, failure, done));
      });
      if (error !== undefined) done(error);
    });
  }

  close(done: () => void, isWhole?: boolean): void {
    // A node that has failed does not need its state, so stop checking it.
    if (isWhole === false) this.#opening.abort(storeClosed());
    this.#alone(async () => {
      clearTimeout(this.#scrubTimer);
      await this.#import?.giveUp().catch(() => undefined);
      await this.#rewrite?.giveUp().catch(() => undefined);
      this.#snapshots.releaseAll();
      const open = this.#open;
      this.#open = undefined;
      // The caller already knows of a failure. The file `running` stays in that case, so the next
      // start checks the state.
      if (open === undefined) return done();
      const closing = (isWhole ?? this.#wasWhole) && this.#failure === undefined
        ? closeState(this.#options.path, open) : open.database.close();
      await closing.catch(() => undefined);
      done();
    });
  }

  #alone(run: () => Promise<void> | void, after = this.#last): void {
    this.#tasks.push({ after, run });
    this.#flushSoon(0);
  }

  /** Runs the tasks whose slot is in the file, and then allows the next transaction. */
  async #settle(): Promise<void> {
    for (;;) {
      const index = this.#tasks.findIndex(
        ({ after }) => after <= this.#written || this.#failure !== undefined);
      if (index < 0) break;
      await this.#tasks.splice(index, 1)[0]?.run();
    }
    this.#isBusy = false;
    if (this.#tasks.length > 0) this.#flushSoon(0);
    else if (this.#waiting.length > 0) this.#flushSoon(this.#delayMs);
  }

  #flushSoon(delayMs: number): void {
    if (this.#isBusy) return;
    if (delayMs === 0) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      // Write later, not while the caller is still running. More commits of this turn of the event
      // loop can then join.
      this.#isBusy = true;
      setImmediate(() => void this.#flush());
    } else {
      this.#timer ??= setTimeout(() => this.#flushSoon(0), delayMs);
    }
  }

  async #flush(): Promise<void> {
    const group = this.#takeGroup();
    const last = group.at(-1);
    if (last !== undefined && this.#failure === undefined) await this.#write(group, last.slot);
    for (const { done } of group) done(this.#failure);
    await this.#settle();
  }

  #takeGroup(): WaitingSlot[] {
    this.#reachMarks();
    const group = takeNext(this.#waiting, this.#marks.lowest);
    this.#waitingEntries -= entriesIn(group);
    return group;
  }

  async #write(group: readonly WaitingSlot[], slot: number): Promise<void> {
    const now = this.#options.monotonicMs ?? (() => 0);
    const startedMs = now();
    this.#reaching = slot;
    const error = await this.#errorOf(() => this.#writeRun(group, slot));
    if (error !== undefined) {
      this.#fail(error);
      return;
    }
    this.#written = slot;
    const timestampUs = timestampOf(group, this.#place);
    this.#place = { ...this.#place, appliedSlot: slot, timestampUs };
    this.#options.observeApply?.(now() - startedMs);
    this.#reachMarks();
  }

  async #writeRun(group: readonly WaitingSlot[], slot: number): Promise<void> {
    const open = this.#mustBeOpen();
    const { database } = open;
    invariant((group[0]?.slot ?? slot) > this.#written, 'slots are applied in order');
    const batches = group.flatMap((waiting) => waiting.batches);
    // Collect all records before the first write, so that an exception leaves no half-written
    // transaction.
    const puts: [Buffer, Buffer | null][] = [];
    const run = { batches, spaces: open.spaceCount };
    const put = (key: Buffer, value: Buffer | null): unknown => puts.push([key, value]);
    // Work in slices, because this may be half a second's commits of all spaces.
    const created = await inSlices(writeRun(run, formerIn(open), this.#bounds, put));
    const applied = metaKey('applied');
    puts.push([applied, sealBytes(applied, String(slot))]);
    putTimestamp(timestampOf(group, this.#place), this.#place, put);
    const numberOf = numbersOf(formerIn(open), created, open.spaceCount);
    await inSlices(this.#former.write({ slots: group, numberOf }, formerIn(open), put));
    await writeRecords(database, puts);
    this.#rewrite?.noteChanged(puts.map(([key]) => key));
    for (const space of created) open.spaces.add(nameHash(space));
    this.#open = { ...open, spaceCount: open.spaceCount + created.length };
  }

  #reachMarks(): void {
    if (this.#failure !== undefined) this.#marks.fail(this.#failure);
    else this.#marks.reached(this.#written, this.#waiting[0]?.slot);
  }

  async #load(space: SpaceId, bytesMax = Infinity): Promise<StoredSpace | undefined> {
    const open = this.#mustBeOpen();
    const { database, spaces, spaceCount } = open;
    const sum = formerIn(open).space(space)?.sum ?? 0;
    const size = this.#sizes.get(space);
    if (size?.sum === sum && size.bytes > bytesMax) throw new SpaceTooLarge(space, size.bytes);
    const { transaction, release, guard } = this.#snapshots.pin(database);
    try {
      const reading = loadSpace(viewOf(database, transaction), space, bytesMax);
      const stored = await inSlices(guard(reading));
      const isKnown = spaces.has(nameHash(space));
      if (stored === undefined && isKnown) mustBeNew(database, spaceCount);
      return stored;
    } catch (error) {
      if (error instanceof SpaceTooLarge) this.#noteSize(space, { sum, bytes: error.bytes });
      throw error;
    } finally {
      release();
    }
  }

  #noteSize(space: SpaceId, size: { readonly sum: number; readonly bytes: number }): void {
    this.#sizes.delete(space);
    this.#sizes.set(space, size);
    const [oldest] = this.#sizes.keys();
    if (this.#sizes.size > SIZES_MAX && oldest !== undefined) this.#sizes.delete(oldest);
  }

  #takePicture(
    done: (picture: StateExport | undefined, error?: Error) => void, withPast = false,
  ): void {
    let picture: StateExport;
    try {
      picture = this.#picture(withPast);
    } catch (error) {
      return done(undefined, writeError(this.#options.path, error));
    }
    done(picture);
  }

  /**
   * Takes a snapshot. Call this while the store writes nothing, because the snapshot is read from
   * the file, and the file must not be newer.
   */
  #picture(withPast: boolean): StateExport {
    const { file, release } = this.#snapshots.open(this.#mustBeOpen().database);
    const head = { slot: this.#written, cluster: this.#place.history, bytes: file.bytes };
    return new RecordExport(head, {
      brisk: (after) => file.records(Pace.brisk(), after),
      calm: (after) => file.records(Pace.calm(), after),
    }, release, withPast);
  }

  #finishRewrite(
    rewrite: LmdbRewrite, failure: OxbowError | undefined, done: (error?: Error) => void,
  ): void {
    this.#alone(async () => {
      const error = failure ?? await this.#errorOf(async () => {
        if (this.#rewrite !== rewrite) throw givenUp();
        // `read` may take minutes, and nobody could write so long. So end it.
        this.#rewrites += 1;
        await Promise.allSettled(this.#loads);
        await rewrite.finish();
        await this.#changeFile(this.#mustBeOpen().database);
      });
      await rewrite.giveUp();
      if (this.#rewrite === rewrite) this.#rewrite = undefined;
      done(error);
    });
  }

  /**
   * Puts the new state file in the place of the present one. Nothing else may use the store
   * meanwhile.
   */
  async #changeFile(database: Database): Promise<void> {
    this.#snapshots.releaseAll();
    this.#open = undefined;
    await database.close();
    const failed = await this.#errorOf(() => replaceFile(this.#options.path));
    // The old or the new file is in place now. Both are complete.
    await this.#attach(() => attachState(this.#options.path));
    if (failed !== undefined) throw failed;
    if (this.#failure !== undefined) throw this.#failure;
  }

  #replace(head: ImportHead): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#alone(async () => {
        const error = await this.#errorOf(async () => {
          const { database } = this.#mustBeOpen();
          mustBelong(this.#place, head.cluster);
          mustBeNewer(head.slot, this.#written);
          await this.#changeFile(database).finally(() => (this.#taken = this.#written));
        });
        if (error === undefined) resolve();
        else reject(error);
      });
    });
  }

  async #attach(open: () => Promise<OpenState>): Promise<void> {
    try {
      this.#open = await open();
      if (this.#options.sharesLog === true) await markShared(this.#open.database);
      this.#place = this.#open.place;
      this.#former.open(viewOf(this.#open.database), this.#place);
      this.#written = this.#place.appliedSlot;
      this.#reaching = this.#written;
      this.#last = this.#waiting.at(-1)?.slot ?? this.#written;
    } catch (error) {
      this.#fail(writeError(this.#options.path, error));
    }
  }

  #mustBeOpen(): OpenState {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#open !== undefined) return this.#open;
    throw storeClosed();
  }

  #fail(error: OxbowError): void {
    this.#failure ??= error;
    this.#marks.fail(this.#failure);
  }

  async #errorOf(task: () => Promise<void> | void): Promise<OxbowError | undefined> {
    try {
      await task();
      return undefined;
    } catch (error) {
      return writeError(this.#options.path, await reasonOf(error));
    }
  }

  #scrubLater(delayMs: number, everyMs: number): void {
    this.#scrubTimer = setTimeout(() => {
      this.#alone(() => void this.#scrub().then(() => {
        if (this.#open !== undefined) this.#scrubLater(everyMs, everyMs);
      }));
    }, delayMs).unref();
  }

  async #scrub(): Promise<void> {
    const database = this.#open?.database;
    if (database === undefined) return;
    const failure = await this.#errorOf(() => this.#snapshots.check(database));
    // Damage does not matter if the state has been replaced meanwhile.
    const isPresent = this.#open?.database === database && this.#failure === undefined;
    if (failure?.code !== 'store-damaged' || !isPresent) return;
    this.#fail(failure);
    this.#options.onDamaged?.(failure);
  }
}

function formerIn({ database, spaces, spaceCount }: OpenState): Former {
  return {
    range: ({ start, end }) => database.getRange({ start, end }),
    value: (key) => database.get(key),
    seal: (key) => {
      const value = database.getBinaryFast(key);
      // NaN would silently spoil the sum, so a checksum that is not a number counts as 0.
      return value === undefined ? undefined : sealOfBytes(value) || 0;
    },
    space: (space): SpaceRecord | undefined => {
      const key = spaceKey(space);
      const value = database.get(key);
      if (value !== undefined) return readSpaceRecord(key, value);
      if (spaces.has(nameHash(space))) mustBeNew(database, spaceCount);
      return undefined;
    },
  };
}

const isOfUnknownForm = (error: unknown): error is OxbowError =>
  error instanceof OxbowError && (error.code === 'bad-message' || error.code === 'message-too-large');

/** Ends the reading early, so that it closes its cursors. Errors: `store-closed`. */
function* endedWhen<T>(isOver: () => boolean, reading: Reading<T>): Reading<T> {
  for (;;) {
    const step = isOver() ? reading.throw(storeClosed()) : reading.next();
    if (step.done === true) return step.value;
    yield;
  }
}

const givenUp = (): OxbowError =>
  new OxbowError('snapshot-given-up', 'Another state is taking the place of this one. Try again later.');

const isPassing = (error: unknown): error is OxbowError =>
  error instanceof OxbowError && (error.code === 'store-closed' || error.code === 'store-busy');

function writeError(path: string, cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  if (isDamage(cause)) return damaged('LMDB refuses it', cause);
  if (isDiskFull(cause)) return dataError(path, cause);
  const why = cause instanceof Error ? cause.message : String(cause);
  return new OxbowError(
    'store-failed',
    `Cannot write the state store '${path}': ${why}. Everything that was acknowledged is safe in the log: ` +
      'repair the disk and start again.',
    { cause },
  );
}
