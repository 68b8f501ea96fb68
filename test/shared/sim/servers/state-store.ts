/**
 * The simulated store of a server's state: the rows that result from the log. Each write is atomic
 * and takes time. If the server crashes, it loses the writes that are running, or the first of them
 * is completed without an answer. The same holds when a whole state is imported from another
 * server.
 */
import type {
  Expired, ExpiryAsk, LoggedSlot, RowBatch,
  PastAsk, PastFound, SpaceEntries, StateStore, StoredSpace, StorePlace, NamesAsk, NamesFound,
  TableAsk,
} from '../../../../packages/server/src/space/store/state-store.js';
import type {
  ImportHead, StateExport, StateImport,
} from '../../../../packages/server/src/snapshots/state-transfer.js';
import type { TransactionRecord } from '../../../../packages/server/src/transactions/log-records.js';
import type { MemoryRecords } from '../../../../packages/server/src/drivers/testing/memory-disk.js';
import {
  MemoryDisk, MemoryStore,
} from '../../../../packages/server/src/drivers/testing/memory-store.js';
import { startOf, TRANSACTION_KEYS } from '../../../../packages/server/src/store/records/store-keys.js';
import { damaged, isSound } from '../../../../packages/server/src/store/records/store-records.js';
import { OxbowError, type Row, type SpaceId } from '@oxbow/sdk/internal';
import { checkExpiryOn } from '../checks/expiry.js';
import { diskDelayMs, type DiskFaults } from '../world/disk.js';
import type { Random } from '../world/random.js';
import type { Process, World } from '../world/world.js';

export interface SimStateStoreOptions {
  readonly random: Random;
  readonly faults: DiskFaults;
  readonly keptEntries: number;
  /** How many characters of the newest commits the store keeps. Default: no limit. */
  readonly keptChars?: number;
  /** The id that the store has until its node joins a group. Default: 'simulated'. */
  readonly history?: string;
  /** See `ServerSwarm.lostWrites`. */
  readonly lostWrites?: number;
  /** See `StoreOptions.historyMs`. */
  readonly historyMs?: number;
  readonly isTimed?: boolean;
  /** See `BackendSwarm.listingMs`. */
  readonly listingMs?: number;
  /** A disk with data. Default: an empty one. */
  readonly disk?: MemoryDisk;
  /** See `StoreOptions.onDamaged`. */
  readonly onDamaged?: (error: OxbowError) => void;
}

const READ_MS = 400;
/** A real store scrubs its file every few hours. */
const SCRUB_EVERY_MS = 2_000;

export class SimStateStore implements StateStore {
  faults: DiskFaults;
  lostWrites: number;
  readonly disk: MemoryDisk;
  readonly #world: World;
  readonly #process: Process;
  readonly #random: Random;
  readonly #listingMs: number;
  #store: MemoryStore;
  #lastDoneAt = 0;
  #crashes = 0;
  #isKnown = false;
  readonly #onDamaged: SimStateStoreOptions['onDamaged'];
  /** The key of the row that `damageRow` has changed. */
  #damagedKey: Buffer | undefined;

  constructor(world: World, process: Process, options: SimStateStoreOptions) {
    this.#world = world;
    this.#process = process;
    this.#random = options.random;
    this.#listingMs = options.listingMs ?? 0;
    this.#onDamaged = options.onDamaged;
    this.faults = options.faults;
    this.lostWrites = options.lostWrites ?? 0;
    this.disk = options.disk ?? checkExpiryOn(new MemoryDisk({
      history: options.history ?? 'simulated', keptEntriesMax: options.keptEntries,
      keptCharsMax: options.keptChars ?? Infinity,
      historyMs: options.historyMs ?? 0, isTimed: options.isTimed === true, now: () => process.clock.now(),
    }));
    this.#store = this.#opened();
  }

  crash(): void {
    this.#crashes += 1;
    this.#store.die(this.#random.chance(0.5));
    this.#store = this.#opened();
  }

  /**
   * Changes one bit of a row, if there is any. The store finds that out when it loads the row's
   * space, or by a scrub.
   */
  damageRow(): void {
    const { records } = this.disk;
    const rows = [...records.range(startOf('row'), TRANSACTION_KEYS.start)];
    if (rows.length === 0) return;
    const { key, value } = this.#random.pick(rows);
    const flipped = String.fromCharCode(value.charCodeAt(value.length - 1) ^ 1);
    records.write([[key.toString('latin1'), value.slice(0, -1) + flipped]]);
    this.#damagedKey = key;
    const scrub = (): void => {
      if (!this.isDamaged) return;
      this.#onDamaged?.(damaged('a record does not match its checksum'));
      this.#world.after(SCRUB_EVERY_MS, scrub);
    };
    this.#world.after(this.#random.int(0, SCRUB_EVERY_MS), scrub);
  }

  get isDamaged(): boolean {
    const key = this.#damagedKey;
    const value = key && this.disk.records.get(key);
    return key !== undefined && value !== undefined && !isSound(key, Buffer.from(value));
  }

  /** Fills the store with records. Call this only while no server uses the store. */
  begin(records: MemoryRecords, slot: number): void {
    const { history: cluster } = this.disk;
    this.disk.replace(records, { slot, cluster, base: undefined, isBound: false });
    this.#store = this.#opened();
  }

  /**
   * Makes the store empty, as if somebody had moved its folder away. Call this only while no server
   * uses the store.
   */
  setAsideOffline(): void {
    this.disk.setAside();
    this.#store = this.#opened();
  }

  /**
   * Reports how far the stored state is. After some crashes this takes longer than an election, as
   * it does with a large state.
   */
  opened(
    done: (at: StorePlace, error?: Error) => void, foreseen?: (at: StorePlace) => void,
  ): void {
    const readMs = foreseen === undefined || this.#isKnown ? 0 : (this.#crashes % 4) * READ_MS;
    this.#isKnown = true;
    if (readMs > 0) {
      const { place } = this.disk;
      this.#world.after(1, this.#process.bound(() => foreseen?.(place)));
      this.#lastDoneAt = Math.max(this.#lastDoneAt, this.#world.now + readMs);
    }
    this.#store.opened(done);
  }

  bind(cluster: string, done: (error?: Error) => void): void {
    this.#store.bind(cluster, done);
  }

  load(
    space: SpaceId, done: (stored: StoredSpace | undefined, error?: Error) => void,
    bytesMax?: number,
  ): void {
    this.#store.load(space, (stored, error) => {
      if (error instanceof OxbowError && error.code === 'store-damaged') this.#onDamaged?.(error);
      done(stored, error);
    }, bytesMax);
  }

  unsettled(done: (records: readonly TransactionRecord[] | undefined, error?: Error) => void): void {
    this.#store.unsettled(done);
  }

  readNames(ask: NamesAsk, done: (found: NamesFound | undefined, error?: Error) => void): void {
    if (ask.wantsHeads !== true || this.#listingMs === 0) return this.#store.readNames(ask, done);
    this.#store.readNames(ask, (...answer) =>
      this.#process.clock.after(this.#listingMs, () => done(...answer)));
  }

  expireCommits(ask: ExpiryAsk, done: (expired?: Expired, error?: Error) => void): void {
    this.#store.expireCommits(ask, done);
  }

  readTable(ask: TableAsk, done: (rows?: readonly Row[], error?: Error) => void): void {
    this.#store.readTable(ask, done);
  }

  readRowBatches(
    space: SpaceId, done: (batches?: readonly RowBatch[], error?: Error) => void,
  ): void {
    this.#store.readRowBatches(space, done);
  }

  spacesWith(table: string, done: (spaces?: readonly SpaceId[], error?: Error) => void): void {
    this.#store.spacesWith(table, done);
  }

  readPast(ask: PastAsk, done: (found: PastFound | undefined, error?: Error) => void): void {
    this.#store.readPast(ask, done);
  }

  apply(
    slot: number, batches: readonly SpaceEntries[], done: (error?: Error) => void,
    logged?: LoggedSlot,
  ): void {
    this.#store.apply(slot, batches, done, logged);
  }

  get keepsPast(): boolean {
    return this.#store.keepsPast;
  }

  exportState(
    done: (snapshot: StateExport | undefined, error?: Error) => void, withPast?: boolean,
  ): void {
    this.#store.exportState(done, withPast);
  }

  exportAt(slot: number, done: (snapshot: StateExport | undefined, error?: Error) => void): void {
    this.#store.exportAt(slot, done);
  }

  importState(
    head: ImportHead, done: (taking: StateImport | undefined, error?: Error) => void,
  ): void {
    this.#store.importState(head, (taking, error) => done(taking && this.#unreliable(taking), error));
  }

  /** The disk sometimes says that it has written something, and has not. */
  #unreliable(taking: StateImport): StateImport {
    return {
      write: (bytes, done) => {
        const isLost = this.lostWrites > 0 && this.#random.chance(this.lostWrites);
        if (isLost) this.#later(() => done());
        else taking.write(bytes, done);
      },
      finish: (digest, done) => taking.finish(digest, done),
      abort: (done) => taking.abort(done),
    };
  }

  purge(done: (error?: Error) => void): void {
    this.#store.purge(done);
  }

  close(done: () => void): void {
    this.#store.close(done);
  }

  #opened(): MemoryStore {
    this.#isKnown = false;
    return new MemoryStore(this.disk, (task) => this.#later(task));
  }

  #later(task: () => void): void {
    const at = this.#world.now + diskDelayMs(this.#random, this.faults);
    this.#lastDoneAt = Math.max(this.#lastDoneAt + 0.001, at);
    this.#world.after(this.#lastDoneAt - this.#world.now, this.#process.bound(task));
  }
}
