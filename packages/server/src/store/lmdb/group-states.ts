/**
 * Stores the states of all groups of a node in one LMDB file. In a partitioned cluster, a node has
 * hundreds of groups. The commits that arrive for them within a moment are written in one
 * transaction. It also notes for each group the last slot that its state includes. With a file for
 * each group, 256 groups would wait ten times as long for the disk.
 *
 * `GroupState` is the state of one group. It keeps the same rules as `lmdb-store.ts`.
 */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { ensureSubfolder, isDiskFull } from '@oxbow/sdk/disk';
import { invariant, OxbowError, type SpaceId } from '@oxbow/sdk/protocol';
import { nodeLimits } from '../../clients/limits.js';
import {
  SpaceTooLarge,
  type PastAsk, type PastFound, type SpaceEntries, type StateStore, type StoredSpace,
  type StorePlace,
} from '../../space/state-store.js';
import type { ImportHead, StateExport, StateImport } from '../../snapshots/state-transfer.js';
import type { TransactionWord } from '../../transactions/log-words.js';
import { dataError } from '../../drivers/disk/data-error.js';
import { FormerRows } from '../records/former-rows.js';
import {
  GroupPart, groupRecord, groupsIn, isKnownLayout, layoutIn, layoutRecord, mustBeSoundPart,
  noGroupRecord, storesIn, type KeyedRecord,
} from './group-part.js';
import {
  clearIncoming, closeState, endedCleanly, isDamage, markOpen, metaRecords, nameHash,
  openDatabase, openError, reasonOf, replaceFile, STATE_FILE, writeRecords, type Database,
} from './lmdb-environment.js';
import { LmdbRewrite } from './lmdb-rewrite.js';
import { Snapshots } from './lmdb-snapshots.js';
import { PageFile } from './lmdb-walk.js';
import { inSlices, Pace } from '../records/pace.js';
import { readPast } from '../records/past-rows.js';
import { SlotMarks } from '../records/slot-marks.js';
import { badSnapshot, decodeRecords, digestOf, RecordExport } from '../records/state-chunks.js';
import { metaKey, spaceKey, SPACES, spaceOf, type MetaName } from '../records/store-keys.js';
import { loadSpace } from '../records/store-load.js';
import { damaged, openRecord, readSpaceRecord, sealBytes, sealOfBytes } from '../records/store-records.js';
import { mustBelong, mustBeNewer, storeClosed } from '../records/store-refusals.js';
import { numbersOf, writeRun, type Former, type KeptBounds } from '../records/store-writes.js';
import { readUnsettled } from '../records/unsettled-records.js';
import {
  ENTRIES_PER_TRANSACTION_MAX, entriesIn, putTimestamp, takeNext, timestampOf, type StoreTask,
  type WaitingSlot,
} from '../records/waiting-slots.js';

/**
 * The folder with the states of the partitions' groups. Group 0, which every cluster has, keeps its
 * state in another folder.
 */
export const partitionsIn = (data: string): string => join(data, 'partitions');

export interface GroupStatesOptions {
  /** The folder of the file. It is created if it is missing. */
  readonly path: string;
  readonly keptEntriesMax?: number;
  readonly keptCharsMax?: number;
  /** See `LmdbStoreOptions.historyMs`. */
  readonly historyMs?: number;
  /** How long commits wait for others, so that they share a transaction, in ms. Default: 400. */
  readonly applyDelayMs?: number;
  /**
   * Called when an unfinished copy of a state is deleted. Its data may still be in unused parts of
   * the file.
   */
  readonly abandoned?: () => void;
}

/** A group's part of the file, and what it is known to contain. */
interface OpenPart {
  readonly part: GroupPart;
  readonly place: StorePlace;
  /** Checksums of the names of all existing spaces. */
  readonly spaces: Set<number>;
  readonly spaceCount: number;
}

const APPLY_DELAY_MS = 400;
const RECORDS_SWEPT_AT_ONCE = 2_000;

export class GroupStates {
  readonly path: string;
  readonly bounds: KeptBounds;
  readonly snapshots: Snapshots;
  readonly historyMs: number;
  readonly #delayMs: number;
  readonly #abandoned: () => void;
  readonly #groups = new Map<number, GroupState>();
  #database: Database | undefined;
  /** The last store number that was given to a group. */
  #lastStore = 0;
  #failure: OxbowError | undefined;
  /** True while the file opens, or a transaction or a task is running. */
  #isBusy = true;
  #timer: NodeJS.Timeout | undefined;
  #rewrite: LmdbRewrite | undefined;
  /** Steps that run between two transactions. */
  readonly #steps: (() => Promise<void>)[] = [];
  /** The store numbers of replaced and incomplete states, whose records are being deleted. */
  #toSweep: number[] = [];
  /** Steps that wait until all these records are deleted. */
  #afterSweep: (() => Promise<void>)[] = [];
  #closed: (() => void) | undefined;

  constructor(options: GroupStatesOptions) {
    const { path, keptEntriesMax, keptCharsMax, applyDelayMs, abandoned } = options;
    this.path = path;
    this.#abandoned = abandoned ?? (() => undefined);
    this.historyMs = options.historyMs ?? 0;
    this.bounds = {
      keptEntriesMax: keptEntriesMax ?? nodeLimits.keptEntriesMax,
      keptCharsMax: keptCharsMax ?? nodeLimits.keptCharsMax,
    };
    this.#delayMs = applyDelayMs ?? APPLY_DELAY_MS;
    this.snapshots = new Snapshots(path, mustBeSoundPart);
    void this.errorOf(() => this.#open()).then((error) => {
      this.#failure = error;
      this.#isBusy = false;
      this.flushSoon(true);
    });
  }

  /** Opens the state of a group. Call this once for each group, and again only after `drop`. */
  store(group: number): StateStore {
    const state = new GroupState(group, this);
    this.#groups.set(group, state);
    this.flushSoon(true);
    return state;
  }

  /** Deletes the state of a group that this node has left. Close the state first. */
  drop(group: number, done: (error?: OxbowError) => void): void {
    this.#groups.delete(group);
    void this.inTurn(() => this.errorOf(async () => {
      const store = groupsIn(this.database).get(group);
      if (store === undefined) return;
      await this.write([noGroupRecord(group)]);
      this.#toSweep.push(store);
    })).then(done);
  }

  /** The size of the file. */
  bytes(): number {
    return statSync(join(this.path, STATE_FILE), { throwIfNoEntry: false })?.size ?? 0;
  }

  /** The groups whose states are in the file. Errors: as `StateStore.opened`. */
  stored(): Promise<readonly number[]> {
    return this.inTurn(() => [...groupsIn(this.database).keys()]);
  }

  /**
   * Exports the states of these groups as they are on disk now, in the same order. They share one
   * snapshot. Default: all groups whose states are open. Errors: `snapshot-given-up` if this node
   * has just left one of the groups.
   */
  exportAll(groups: readonly number[] = [...this.#groups.keys()]): Promise<readonly StateExport[]> {
    return this.inTurn(() => {
      const states = groups.flatMap((group) => this.#groups.get(group) ?? []);
      if (states.length < groups.length) throw new OxbowError('snapshot-given-up', 'A partition has just moved to other nodes. Try again.');
      const { file, release } = this.snapshots.open(this.database);
      let open = states.length;
      const releaseOne = (): void => {
        open -= 1;
        if (open === 0) release();
      };
      try {
        if (open === 0) release();
        return states.map((state) => state.pictureIn(file, releaseOne));
      } catch (error) {
        release();
        throw error;
      }
    });
  }

  /** Close the states of all groups first. */
  close(done: () => void): void {
    this.#closed = done;
    this.flushSoon(true);
  }

  // For the states of the groups.

  get failure(): OxbowError | undefined {
    return this.#failure;
  }

  get database(): Database {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#database === undefined) throw storeClosed();
    return this.#database;
  }

  nextStore(): number {
    this.#lastStore += 1;
    return this.#lastStore;
  }

  /** Deletes a state that was not received or copied completely. */
  abandon(store: number): void {
    this.sweep(store);
    this.noteAbandoned();
  }

  /**
   * Call this when records of an unfinished copy are deleted. They may have data that an operator
   * wants to be gone, and it stays in unused parts of the file until the file is written anew.
   */
  noteAbandoned(): void {
    this.#abandoned();
  }

  /** The records of this store number are no longer needed. They are deleted little by little. */
  sweep(store: number): void {
    this.#toSweep.push(store);
    this.flushSoon(true);
  }

  async write(records: readonly KeyedRecord[]): Promise<void> {
    await writeRecords(this.database, records);
    this.#rewrite?.noteChanged(records.map(([key]) => key));
  }

  /** Runs a task between two transactions. Rejects with its error. */
  inTurn<T>(task: () => Promise<T> | T): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#steps.push(async () => {
        try {
          resolve(await task());
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
        }
      });
      this.flushSoon(true);
    });
  }

  async errorOf(task: () => Promise<void> | void): Promise<OxbowError | undefined> {
    try {
      await task();
      return undefined;
    } catch (error) {
      return writeError(this.path, await reasonOf(error));
    }
  }

  /**
   * Writes the whole file anew, because unused parts of the old one still contain deleted data.
   * Then calls `done`. The groups go on meanwhile.
   */
  purge(done: (error?: Error) => void): void {
    void this.inTurn(() => this.#purge(done));
  }

  async #purge(done: (error?: Error) => void): Promise<void> {
    // A replaced state may contain deleted data. Wait until all its records are gone.
    if (this.#toSweep.length > 0) {
      this.#afterSweep.push(() => this.#purge(done));
      return;
    }
    const error = await this.errorOf(async () => {
      const { database } = this;
      await this.#rewrite?.giveUp();
      const rewrite = new LmdbRewrite(this.path, database, mustBeSoundPart);
      this.#rewrite = rewrite;
      const { file, release } = this.snapshots.open(database);
      void this.errorOf(() => rewrite.copy(file).finally(release)).then((failure) => {
        void this.inTurn(async () => {
          const failed = failure ?? await this.errorOf(() => this.#finishRewrite(rewrite));
          await this.errorOf(() => rewrite.giveUp());
          if (this.#rewrite === rewrite) this.#rewrite = undefined;
          done(failed);
        });
      });
    });
    if (error !== undefined) done(error);
  }

  flushSoon(isUrgent: boolean): void {
    if (this.#isBusy) return;
    if (!isUrgent) {
      this.#timer ??= setTimeout(() => this.flushSoon(true), this.#delayMs);
      return;
    }
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#isBusy = true;
    // Write in a later turn, so that more commits of this turn can join.
    setImmediate(() => void this.#flush());
  }

  async #open(): Promise<void> {
    try {
      ensureSubfolder(this.path);
      clearIncoming(this.path);
      const file = endedCleanly(this.path) ? undefined : PageFile.open(this.path);
      await file?.check(Pace.brisk(), mustBeSoundPart).finally(() => file.close());
      markOpen(this.path);
      this.#database = openDatabase(this.path);
      const layout = layoutIn(this.#database);
      if (layout === undefined) await writeRecords(this.#database, [layoutRecord()]);
      else if (!isKnownLayout(layout)) throw storeNewer(layout);
    } catch (error) {
      throw openError(this.path, error);
    }
    const used = new Set(groupsIn(this.#database).values());
    const stores = storesIn(this.#database);
    this.#lastStore = Math.max(0, ...stores, ...used);
    // An import that was not finished, or a state that was replaced, may have left records.
    this.#toSweep = stores.filter((store) => !used.has(store));
    if (this.#toSweep.length > 0) this.#abandoned();
  }

  async #flush(): Promise<void> {
    const states = [...this.#groups.values()];
    const records: KeyedRecord[] = [];
    const taken: (() => void)[] = [];
    let entries = 0;
    for (const state of states) {
      if (entries >= ENTRIES_PER_TRANSACTION_MAX) break;
      entries += await state.take(records, taken);
    }
    if (records.length > 0) {
      const error = await this.errorOf(() => this.write(records));
      this.#failure ??= error;
    }
    for (const tell of taken) tell();
    // Run the tasks of all groups at once, because LMDB gathers what is written meanwhile into one
    // transaction. A new node creates 256 states. One after the other, they would wait for the disk
    // 512 times.
    await Promise.all(states.map((state) => state.runTasks()));
    for (const step of this.#steps.splice(0)) await step();
    await this.#sweepSome();
    this.#isBusy = false;
    this.#goOn();
  }

  #goOn(): void {
    // More groups may have been opened meanwhile.
    const states = [...this.#groups.values()];
    const isMore = this.#steps.length > 0 || this.#toSweep.length > 0 ||
      this.#afterSweep.length > 0 || states.some((state) => state.hasTasks);
    if (isMore) this.flushSoon(true);
    else if (this.#closed !== undefined) void this.#close(this.#closed);
    else if (states.some((state) => state.isWaiting)) this.flushSoon(false);
  }

  async #sweepSome(): Promise<void> {
    const [store] = this.#toSweep;
    if (store === undefined || this.#database === undefined || this.#failure !== undefined) {
      this.#toSweep = [];
      for (const step of this.#afterSweep.splice(0)) await step();
      return;
    }
    const keys = new GroupPart(this.#database, store).keys(RECORDS_SWEPT_AT_ONCE);
    const error = await this.errorOf(() => this.write(keys.map((key) => [key, null])));
    this.#failure ??= error;
    if (keys.length < RECORDS_SWEPT_AT_ONCE) this.#toSweep.shift();
  }

  async #finishRewrite(rewrite: LmdbRewrite): Promise<void> {
    if (this.#rewrite !== rewrite) throw new OxbowError('snapshot-given-up', 'This rewrite of the state was given up, because another one has begun.');
    this.#rewrite = undefined;
    const { database } = this;
    for (const state of this.#groups.values()) await state.loadsEnded();
    await rewrite.finish();
    this.snapshots.releaseAll();
    this.#database = undefined;
    await database.close();
    const failed = await this.errorOf(() => replaceFile(this.path));
    // The old or the new file is in place now. Both are complete.
    this.#database = openDatabase(this.path);
    for (const state of this.#groups.values()) state.fileChanged(this.#database);
    if (failed !== undefined) throw failed;
  }

  async #close(done: () => void): Promise<void> {
    this.#isBusy = true;
    clearTimeout(this.#timer);
    await this.#rewrite?.giveUp().catch(() => undefined);
    this.snapshots.releaseAll();
    const database = this.#database;
    this.#database = undefined;
    if (database !== undefined) {
      const closing = this.#failure === undefined
        ? closeState(this.path, { database }) : database.close();
      await closing.catch(() => undefined);
    }
    done();
  }
}

class GroupState implements StateStore {
  readonly #group: number;
  readonly #states: GroupStates;
  #open: OpenPart | undefined;
  #failure: OxbowError | undefined;
  /** The last slot on disk. */
  #written = 0;
  /**
   * The last slot of the newest transaction, which may still be running. Always: written ≤ reaching
   * ≤ last.
   */
  #reaching = 0;
  /** The last slot that was given to `apply`. */
  #last = 0;
  /** The slot of the last imported state. */
  #taken = 0;
  #waiting: WaitingSlot[] = [];
  #tasks: StoreTask[] = [];
  readonly #marks = new SlotMarks();
  readonly #loads = new Set<Promise<unknown>>();
  readonly #former: FormerRows;
  #import: GroupImport | undefined;

  constructor(group: number, states: GroupStates) {
    this.#group = group;
    this.#states = states;
    this.#former = new FormerRows({ keepMs: states.historyMs, isTimed: true });
    this.#alone(() => this.#attach());
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** True if a task can run once the waiting slots are written. */
  get hasTasks(): boolean {
    return this.#tasks.length > 0;
  }

  opened(done: (at: StorePlace, error?: Error) => void): void {
    this.#alone(() => done(this.#open?.place ?? NOWHERE, this.#error), 0);
  }

  bind(cluster: string, done: (error?: Error) => void): void {
    this.#alone(async () => done(await this.#errorOf(async () => {
      const open = this.#mustBeOpen();
      mustBelong(open.place, cluster);
      if (open.place.isBound) return;
      const texts: [MetaName, string][] = [['history', cluster], ['bound', '1']];
      await this.#states.write(texts.map(([name, text]) => {
        const key = metaKey(name);
        return [open.part.key(key), sealBytes(key, text)];
      }));
      this.#open = { ...open, place: { ...open.place, history: cluster, isBound: true } };
    })));
  }

  load(
    space: SpaceId, done: (stored: StoredSpace | undefined, error?: Error) => void,
    bytesMax?: number,
  ): void {
    this.#alone(() => {
      if (this.#error !== undefined) return done(undefined, this.#error);
      const loading = this.#load(space, bytesMax);
      this.#loads.add(loading);
      loading.finally(() => this.#loads.delete(loading)).catch(() => undefined);
      loading.then((stored) => done(stored), (error: unknown) => {
        const isTold = error instanceof SpaceTooLarge ||
          (error instanceof OxbowError && error.code !== 'store-damaged');
        done(undefined, isTold ? error : damaged(`space '${space}' cannot be read`, error));
      });
    });
  }

  unsettled(done: (words: readonly TransactionWord[] | undefined, error?: Error) => void): void {
    this.#alone(async () => {
      let words: readonly TransactionWord[] | undefined;
      const error = await this.#errorOf(() => {
        words = readUnsettled(this.#mustBeOpen().part.viewOf());
      });
      done(words, error);
    });
  }

  readPast(ask: PastAsk, done: (found: PastFound | undefined, error?: Error) => void): void {
    const read = (): void => {
      this.#former.noteRead(ask.atUs);
      const reading = this.#readPast(ask);
      this.#loads.add(reading);
      reading.finally(() => this.#loads.delete(reading)).catch(() => undefined);
      reading.then(
        (found) => done(found),
        (error: unknown) => done(undefined, writeError(this.#states.path, error)));
    };
    if (ask.isSettled) read();
    else this.#alone(read);
  }

  async #readPast(ask: PastAsk): Promise<PastFound> {
    const { part } = this.#mustBeOpen();
    const { transaction, release, guard } = this.#states.snapshots.pin(this.#states.database);
    try {
      return await inSlices(guard(readPast(part.viewOf(transaction), ask, this.#former.timeline)));
    } finally {
      release();
    }
  }

  apply(
    slot: number, batches: readonly SpaceEntries[], done: (error?: Error) => void, timestampUs = 0,
  ): void {
    // This commit waited for the log while a state was imported that already contains it.
    if (slot <= this.#taken) return void setImmediate(done);
    invariant(slot > this.#last, 'slots are applied in order');
    this.#last = slot;
    this.#waiting.push({ slot, batches, done, timestampUs });
    this.#states.flushSoon(false);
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
      const error = await this.#errorOf(() => {
        mustBelong(this.#mustBeOpen().place, head.cluster);
        mustBeNewer(head.slot, this.#written);
        this.#import?.giveUp();
        this.#import = new GroupImport(head, this.#states, (store) => this.#replace(head, store));
      });
      if (error === undefined) done(this.#import);
      else done(undefined, error);
    });
  }

  purge(done: (error?: Error) => void): void {
    this.#alone(() => this.#states.purge(done));
  }

  close(done: () => void): void {
    this.#alone(async () => {
      this.#import?.giveUp();
      await this.loadsEnded();
      this.#failure ??= storeClosed();
      done();
    });
  }

  // For the transactions of all groups.

  /**
   * Adds the records of waiting slots to the next transaction. `taken` gets functions to call when
   * the records are on disk. Returns the number of entries.
   */
  async take(records: KeyedRecord[], taken: (() => void)[]): Promise<number> {
    // The group's part of the file is not open yet. A task opens it after this transaction.
    if (this.#open === undefined && this.#error === undefined) return 0;
    this.#reachMarks();
    const group = takeNext(this.#waiting, this.#marks.lowest);
    const last = group.at(-1);
    if (last === undefined) return 0;
    const { slot } = last;
    this.#reaching = slot;
    const own: KeyedRecord[] = [];
    let next: OpenPart | undefined;
    const error = await this.#errorOf(async () => {
      next = await this.#recordsOf(group, slot, own);
    });
    if (error === undefined) records.push(...own);
    else this.#failure ??= error;
    taken.push(() => {
      if (this.#error === undefined) {
        this.#open = next;
        this.#written = slot;
      }
      this.#reachMarks();
      for (const { done } of group) done(this.#error);
    });
    return entriesIn(group);
  }

  /** Runs the tasks whose slot is on disk. */
  async runTasks(): Promise<void> {
    for (;;) {
      const index = this.#tasks.findIndex(
        ({ after }) => after <= this.#written || this.#error !== undefined);
      if (index < 0) return;
      await this.#tasks.splice(index, 1)[0]?.run();
    }
  }

  async loadsEnded(): Promise<void> {
    await Promise.allSettled(this.#loads);
  }

  fileChanged(database: Database): void {
    if (this.#open === undefined) return;
    this.#open = { ...this.#open, part: new GroupPart(database, this.#open.part.store) };
  }

  #alone(run: () => Promise<void> | void, after = this.#last): void {
    this.#tasks.push({ after, run });
    this.#states.flushSoon(true);
  }

  get #error(): OxbowError | undefined {
    return this.#failure ?? this.#states.failure;
  }

  #errorOf(task: () => Promise<void> | void): Promise<OxbowError | undefined> {
    return this.#error === undefined ? this.#states.errorOf(task) : Promise.resolve(this.#error);
  }

  #mustBeOpen(): OpenPart {
    if (this.#error !== undefined) throw this.#error;
    invariant(this.#open !== undefined, 'a state is attached before it is used');
    return this.#open;
  }

  /** Opens the group's part of the file, or creates it. */
  async #attach(): Promise<void> {
    const error = await this.#errorOf(async () => {
      const { database } = this.#states;
      let store = groupsIn(database).get(this.#group);
      if (store === undefined) {
        store = this.#states.nextStore();
        const head = { slot: 0, cluster: crypto.randomUUID(), base: undefined, isBound: false };
        const part = new GroupPart(database, store);
        await this.#states.write([
          ...metaRecords(head).map(([key, value]): KeyedRecord =>
            [part.key(key), Buffer.from(value)]),
          groupRecord(this.#group, store),
        ]);
      }
      this.#use(await openPart(new GroupPart(database, store)));
    });
    this.#failure ??= error;
  }

  #use(open: OpenPart): void {
    this.#open = open;
    this.#former.open(open.part.viewOf(), open.place);
    this.#written = open.place.appliedSlot;
    this.#reaching = this.#written;
    this.#last = this.#waiting.at(-1)?.slot ?? Math.max(this.#last, this.#written);
  }

  async #recordsOf(
    group: readonly WaitingSlot[], slot: number, records: KeyedRecord[],
  ): Promise<OpenPart> {
    const open = this.#mustBeOpen();
    const { part } = open;
    const batches = group.flatMap((waiting) => waiting.batches);
    const put = (key: Buffer, value: Buffer | null): unknown =>
      records.push([part.key(key), value]);
    const run = { batches, spaces: open.spaceCount };
    const created = await inSlices(writeRun(run, formerIn(open), this.#states.bounds, put));
    const applied = metaKey('applied');
    put(applied, sealBytes(applied, String(slot)));
    const timestampUs = timestampOf(group, open.place);
    putTimestamp(timestampUs, open.place, put);
    const numberOf = numbersOf(formerIn(open), created, open.spaceCount);
    await inSlices(this.#former.write({ slots: group, numberOf }, formerIn(open), put));
    for (const space of created) open.spaces.add(nameHash(space));
    return {
      ...open, spaceCount: open.spaceCount + created.length,
      place: { ...open.place, appliedSlot: slot, timestampUs },
    };
  }

  #reachMarks(): void {
    if (this.#error !== undefined) this.#marks.fail(this.#error);
    else this.#marks.reached(this.#written, this.#waiting[0]?.slot);
  }

  async #load(space: SpaceId, bytesMax?: number): Promise<StoredSpace | undefined> {
    const { part, spaces, spaceCount } = this.#mustBeOpen();
    const { transaction, release, guard } = this.#states.snapshots.pin(this.#states.database);
    try {
      const stored = await inSlices(guard(loadSpace(part.viewOf(transaction), space, bytesMax)));
      if (stored === undefined && spaces.has(nameHash(space))) mustBeAll(part, spaceCount);
      return stored;
    } finally {
      release();
    }
  }

  #takePicture(
    done: (picture: StateExport | undefined, error?: Error) => void, withPast = false,
  ): void {
    let picture: StateExport;
    try {
      this.#mustBeOpen();
      const { file, release } = this.#states.snapshots.open(this.#states.database);
      picture = this.pictureIn(file, release, withPast);
    } catch (error) {
      return done(undefined, writeError(this.#states.path, error));
    }
    done(picture);
  }

  /** The group's state in a snapshot that was taken in this turn. */
  pictureIn(file: PageFile, release: () => void, withPast = false): StateExport {
    const { part, place } = this.#mustBeOpen();
    const head = { slot: this.#written, cluster: place.history, bytes: file.bytes };
    return new RecordExport(head, {
      brisk: part.recordsIn(file, () => Pace.brisk()),
      calm: part.recordsIn(file, () => Pace.calm()),
    }, release, withPast);
  }

  /** Replaces the state by the one under this store number, which is complete and checked. */
  #replace(head: ImportHead, store: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#alone(async () => {
        const error = await this.#errorOf(async () => {
          const former = this.#mustBeOpen();
          mustBelong(former.place, head.cluster);
          mustBeNewer(head.slot, this.#written);
          const next = await openPart(new GroupPart(this.#states.database, store));
          await this.loadsEnded();
          await this.#states.write([groupRecord(this.#group, store)]);
          this.#use(next);
          this.#taken = this.#written;
          this.#states.sweep(former.part.store);
        });
        if (error === undefined) resolve();
        else reject(error);
      });
    });
  }
}

/** Receives a state, and stores it under a new store number. */
class GroupImport implements StateImport {
  readonly #head: ImportHead;
  readonly #states: GroupStates;
  readonly #replace: (store: number) => Promise<void>;
  readonly #store: number;
  #last: Buffer | undefined;
  #isOver = false;
  /** The end of the last step. Each step waits for the one before. */
  #step: Promise<void> = Promise.resolve();

  constructor(head: ImportHead, states: GroupStates, replace: (store: number) => Promise<void>) {
    this.#head = head;
    this.#states = states;
    this.#replace = replace;
    this.#store = states.nextStore();
  }

  write(bytes: Uint8Array, done: (error?: Error) => void): void {
    this.#next(async () => {
      const records = decodeRecords(bytes, this.#last);
      await this.#put(records.map(({ key, value }) => [key, value]));
      this.#last = Buffer.from(records.at(-1)?.key ?? this.#last ?? []);
    }, done);
  }

  finish(digest: string, done: (error?: Error) => void): void {
    this.#next(async () => {
      await this.#put(metaRecords(this.#head).map(([key, value]) => [key, Buffer.from(value)]));
      const { part, file, release } = await this.#states.inTurn(() => {
        const { database, snapshots } = this.#states;
        return { part: new GroupPart(database, this.#store), ...snapshots.open(database) };
      });
      const found = await digestOf(part.recordsIn(file, () => Pace.brisk())).finally(release);
      if (found !== digest) throw badSnapshot('its digest does not match');
      if (this.#isOver) throw givenUp();
      // From now on, the records may count. So `giveUp` must not delete them.
      this.#isOver = true;
      await this.#replace(this.#store).catch((error: unknown) => {
        this.#states.abandon(this.#store);
        throw error;
      });
    }, (error) => {
      if (error !== undefined) this.giveUp();
      done(error);
    });
  }

  abort(done: () => void): void {
    this.giveUp();
    this.#step.then(done, done);
  }

  giveUp(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const abandon = (): void => this.#states.abandon(this.#store);
    this.#step.then(abandon, abandon);
  }

  #next(task: () => Promise<void>, done: (error?: Error) => void): void {
    const step = this.#step.then(() => {
      if (!this.#isOver) return task();
      throw givenUp();
    });
    this.#step = step.catch(() => undefined);
    step.then(() => done(), async (error: unknown) =>
      done(writeError(this.#states.path, await reasonOf(error))));
  }

  #put(records: readonly (readonly [Buffer, Buffer])[]): Promise<void> {
    return this.#states.inTurn(() => {
      const part = new GroupPart(this.#states.database, this.#store);
      return this.#states.write(records.map(([key, value]) => [part.key(key), value]));
    });
  }
}

const givenUp = (): OxbowError =>
  new OxbowError('snapshot-given-up', 'This import was cancelled, because another one has begun.');

const NOWHERE: StorePlace = { appliedSlot: 0, history: '', isBound: false, base: undefined };

/** Errors: `store-damaged`. */
async function openPart(part: GroupPart): Promise<OpenPart> {
  const read = (name: MetaName): string | undefined => {
    const key = metaKey(name);
    const value = part.get(key);
    return value === undefined ? undefined : openRecord(key, value);
  };
  const [applied, history] = [read('applied'), read('history')];
  if (applied === undefined || history === undefined) throw damaged('the head of a group is missing');
  const [isBound, base] = [read('bound') === '1', read('base')];
  const timestampUs = Number(read('timestamp') ?? '0') || undefined;
  const place = { appliedSlot: Number(applied), history, isBound, base, timestampUs };
  const spaces = new Set<number>();
  const pace = Pace.brisk();
  for (const { key, value } of part.range(SPACES)) {
    readSpaceRecord(key, value);
    spaces.add(nameHash(spaceOf(key)));
    await pace.maybeRest();
  }
  const spaceCount = Number(read('spaces') ?? '0');
  mustBeAll(part, spaceCount);
  return { part, place, spaces, spaceCount };
}

function mustBeAll(part: GroupPart, spaceCount: number): void {
  if (part.spaceCount !== spaceCount) throw damaged('spaces are missing');
}

function formerIn({ part, spaces, spaceCount }: OpenPart): Former {
  return {
    range: (span) => part.range(span),
    value: (key) => part.get(key),
    seal: (key) => {
      const value = part.getBinaryFast(key);
      // NaN would silently spoil the sum, so a checksum that is not a number counts as 0.
      return value === undefined ? undefined : sealOfBytes(value) || 0;
    },
    space: (space) => {
      const key = spaceKey(space);
      const value = part.get(key);
      if (value !== undefined) return readSpaceRecord(key, value);
      if (spaces.has(nameHash(space))) mustBeAll(part, spaceCount);
      return undefined;
    },
  };
}

const storeNewer = (layout: string): OxbowError => new OxbowError(
  'store-newer',
  `Cannot open the states of the partitions: they have layout ${layout}, which this program does not know. Start the newer program.`,
);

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
