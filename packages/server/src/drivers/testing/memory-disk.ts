/**
 * The records of a state store in memory, for tests and the simulation. They survive a simulated
 * crash. Several log entries that are written together are written completely or not at all. The
 * records equal those of the LMDB store byte for byte, so digests of both can be compared.
 */
import { createHash } from 'node:crypto';
import { invariant, type SpaceId } from '@oxbow/sdk/internal';
import { nodeLimits } from '../../clients/limits.js';
import type {
  Expired, ExpiryAsk, PastAsk, PastFound, SpaceEntries, StoredSpace, StorePlace,
} from '../../space/store/state-store.js';
import type { ImportHead, StateChunk } from '../../snapshots/state-transfer.js';
import { expireCommits } from '../../store/records/expired-commits.js';
import { FormerRows } from '../../store/records/former-rows.js';
import { readPast } from '../../store/records/past-rows.js';
import { decodeRecords, encodeRecords, sharedOf, type TravellingRecord } from '../../store/records/state-chunks.js';
import { isTravelling, metaKey } from '../../store/records/store-keys.js';
import { loadSpace } from '../../store/records/store-load.js';
import {
  damaged, isSound, openRecord, type RecordView,
} from '../../store/records/store-records.js';
import { formerOf, numbersOf, writeRun, type RecentBounds } from '../../store/records/store-writes.js';

export interface MemoryDiskOptions {
  /** An id for the store as long as it belongs to no cluster. */
  readonly history: string;
  readonly keptEntriesMax?: number;
  readonly keptCharsMax?: number;
  /** See `StoreOptions.historyMs`. */
  readonly historyMs?: number;
  /** See `StoreOptions.isTimed`. */
  readonly isTimed?: boolean;
  /** The wall clock. Default: that of the machine. */
  readonly now?: () => number;
}

export class MemoryDisk {
  appliedSlot = 0;
  history: string;
  isBound = false;
  base: string | undefined;
  /** Undefined: the log had no timestamps. */
  timestampUs: number | undefined;
  /** The states that this disk had before `setAside` replaced them by an empty one. */
  readonly aside: MemoryRecords[] = [];
  records = new MemoryRecords();
  readonly #firstHistory: string;
  readonly #bounds: RecentBounds;
  readonly #former: FormerRows;

  constructor(options: MemoryDiskOptions) {
    const { historyMs: keepMs = 0, isTimed = false, now } = options;
    this.#former = new FormerRows({ keepMs, isTimed, now, monotonicMs: now });
    this.#firstHistory = options.history;
    this.history = options.history;
    this.#bounds = {
      keptEntriesMax: options.keptEntriesMax ?? nodeLimits.keptEntriesMax,
      keptCharsMax: options.keptCharsMax ?? nodeLimits.keptCharsMax,
    };
    this.#former.open(this.records, this.place);
  }

  get place(): StorePlace {
    const { appliedSlot, history, isBound, base, timestampUs } = this;
    return { appliedSlot, history, isBound, base, timestampUs };
  }

  /** Writes everything in one transaction. */
  apply(slot: number, batches: readonly SpaceEntries[], timestampUs = 0): void {
    invariant(slot > this.appliedSlot, 'slots are applied in order');
    const { records } = this;
    const puts: [string, string | null][] = [];
    const run = { batches, spaces: this.#spaces() };
    const put = (key: Buffer, value: Buffer | null): unknown =>
      puts.push([key.toString('latin1'), value === null ? null : value.toString()]);
    const former = formerOf(records);
    const created = ended(writeRun(run, former, this.#bounds, put));
    const numberOf = numbersOf(former, created, run.spaces);
    const slots = [{ slot, batches, timestampUs }];
    ended(this.#former.write({ slots, numberOf }, former, put));
    records.write(puts);
    this.appliedSlot = slot;
    this.timestampUs = timestampUs || this.timestampUs;
  }

  expireCommits(ask: ExpiryAsk): Expired {
    const puts: [string, string | null][] = [];
    const expired = ended(expireCommits(this.records, ask, (key, value) =>
      puts.push([key.toString('latin1'), value?.toString() ?? null])));
    this.records.write(puts);
    return expired;
  }

  get keepsPast(): boolean {
    return this.#former.isKept;
  }

  read(space: SpaceId, bytesMax?: number): StoredSpace | undefined {
    return ended(loadSpace(this.records, space, bytesMax));
  }

  readPast(ask: PastAsk): PastFound {
    this.#former.noteRead(ask.atUs);
    return ended(readPast(this.records, ask, this.#former.timeline));
  }

  replace(records: MemoryRecords, { slot, cluster, base, isBound = true }: ImportHead): void {
    this.records = records;
    this.appliedSlot = slot;
    this.history = cluster;
    this.isBound = isBound;
    this.base = base;
    this.timestampUs = undefined;
    this.#former.open(records, this.place);
  }

  /** Goes on with the data of another disk. */
  continue({ records, place }: MemoryDisk): void {
    const { appliedSlot: slot, history: cluster, base, isBound, timestampUs } = place;
    this.timestampUs = timestampUs;
    this.replace(records, { slot, cluster, base, isBound });
  }

  setAside(): void {
    this.aside.push(this.records);
    this.replace(new MemoryRecords(), {
      slot: 0, cluster: this.#firstHistory, base: undefined, isBound: false,
    });
  }

  #spaces(): number {
    const key = metaKey('spaces');
    const value = this.records.get(key);
    return value === undefined ? 0 : Number(openRecord(key, value));
  }
}

export function ended<T>(steps: Generator<undefined, T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** Each key is a text with one character per byte (Latin-1). Such texts sort like the bytes. */
export class MemoryRecords implements RecordView {
  readonly #values: Map<string, string>;
  #sorted: string[] | undefined;

  constructor(values = new Map<string, string>()) {
    this.#values = values;
  }

  get bytes(): number {
    let bytes = 0;
    for (const [key, value] of this.#values) bytes += key.length + value.length;
    return bytes;
  }

  get(key: Buffer): string | undefined {
    return this.#values.get(key.toString('latin1'));
  }

  write(puts: Iterable<readonly [string, string | null]>): void {
    for (const [key, value] of puts) {
      const isChanged = value === null ? this.#values.delete(key) : !this.#values.has(key);
      if (value !== null) this.#values.set(key, value);
      if (!isChanged || this.#sorted === undefined) continue;
      const at = this.#firstFrom(key);
      if (value === null) this.#sorted.splice(at, 1);
      else this.#sorted.splice(at, 0, key);
    }
  }

  *range(start: Buffer, end: Buffer): Generator<{ key: Buffer; value: string }> {
    // Take a copy of the keys, because the caller may delete records meanwhile.
    const [from, to] = [start, end].map((key) => this.#firstFrom(key.toString('latin1')));
    for (const key of this.#keys().slice(from, to)) {
      yield { key: Buffer.from(key, 'latin1'), value: this.#values.get(key) ?? '' };
    }
  }

  copy(): MemoryRecords {
    return new MemoryRecords(new Map(this.#values));
  }

  /** Errors: `store-damaged`. */
  chunk(cursor: Uint8Array | undefined, bytesMax: number, withPast = false): StateChunk {
    const after = cursor === undefined ? '' : Buffer.from(cursor).toString('latin1');
    const keys = this.#keys();
    const taken: TravellingRecord[] = [];
    let bytes = 0;
    for (let index = this.#firstFrom(after); index < keys.length; index++) {
      const text = keys[index] ?? '';
      const record = { key: Buffer.from(text, 'latin1'), value: Buffer.from(this.#values.get(text) ?? '') };
      if (text === after || !isTravelling(record.key, withPast)) continue;
      if (!isSound(record.key, record.value)) throw damaged('a record does not match its checksum');
      const size = 8 + record.key.length + record.value.length;
      if (taken.length > 0 && bytes + size > bytesMax) {
        return { bytes: encodeRecords(taken), next: taken.at(-1)?.key };
      }
      taken.push(record);
      bytes += size;
    }
    return { bytes: encodeRecords(taken), next: undefined };
  }

  /** Errors: `store-damaged`. */
  digest(withPast = false): string {
    return sha256(this.chunk(undefined, Infinity, withPast).bytes);
  }

  /** Errors: `store-damaged`. */
  sharedDigest(): string {
    return sha256(encodeRecords(sharedOf(decodeRecords(this.chunk(undefined, Infinity).bytes, undefined))));
  }

  /**
   * Simulates damage on the disk: flips one bit of a value. `pick`, from 0 to below 1, chooses the
   * value. Returns false if there is no record.
   */
  damage(pick: number): boolean {
    const keys = this.#keys();
    const key = keys[Math.floor(pick * keys.length)];
    const value = key === undefined ? undefined : this.#values.get(key);
    if (key === undefined || value === undefined) return false;
    const at = Math.floor(value.length / 2);
    const flipped = String.fromCharCode(value.charCodeAt(at) ^ 1);
    this.#values.set(key, value.slice(0, at) + flipped + value.slice(at + 1));
    return true;
  }

  #keys(): string[] {
    this.#sorted ??= [...this.#values.keys()].sort();
    return this.#sorted;
  }

  #firstFrom(key: string): number {
    const keys = this.#keys();
    let [low, high] = [0, keys.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((keys[middle] ?? '') < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
