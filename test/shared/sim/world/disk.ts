/**
 * The simulated disk with the log of a server. Of each file it knows the data that was synced, and
 * the later writes, which are still in the cache of the operating system. After a power failure,
 * any of these later writes may be on the disk, and the last one of them may be torn: only its
 * first part is there.
 */
import type { SegmentDirectory, SegmentFile } from '../../../../packages/server/src/log/wal/append-file.js';
import type { Random } from './random.js';
import { isOfLog } from './rot.js';
import type { Process, World } from './world.js';

export interface DiskFaults {
  /** The mean time of a sync or a transaction, in ms. */
  readonly meanMs: number;
  /** Probability that a sync or a transaction takes a hundred times as long. */
  readonly slow: number;
  /**
   * True if the last write that survives a power failure is torn, so that only its first part is on
   * the disk.
   */
  readonly tears: boolean;
}

export function drawDiskDelay(random: Random, faults: DiskFaults): { ms: number; isSlow: boolean } {
  const base = 0.05 + random.exponential(faults.meanMs);
  const isSlow = random.chance(faults.slow);
  return { ms: isSlow ? base * 100 : base, isSlow };
}

export const diskDelayMs = (random: Random, faults: DiskFaults): number =>
  drawDiskDelay(random, faults).ms;

interface Write {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

interface FileState {
  durable: Uint8Array;
  unsynced: Write[];
  /** The newest sync has written the data from this offset up to `syncedEnd`. */
  syncedFrom: number;
  syncedEnd: number;
  /**
   * After the data before this offset, there is other data on the disk that was written later. So
   * if this data is damaged, the server can see that it was not just a write that a power failure
   * has cut off.
   */
  followedEnd: number;
}

function put(file: Uint8Array, write: Write): Uint8Array {
  const end = write.offset + write.bytes.length;
  let target = file;
  if (end > file.length) {
    target = new Uint8Array(end);
    target.set(file);
  }
  target.set(write.bytes, write.offset);
  return target;
}

function noteSynced(file: FileState, writes: readonly Write[]): void {
  if (writes.length === 0) return;
  file.syncedFrom = Math.min(...writes.map(({ offset }) => offset));
  file.followedEnd = Math.min(file.syncedEnd, file.syncedFrom);
  file.syncedEnd = Math.max(...writes.map(({ offset, bytes }) => offset + bytes.length));
}

/**
 * Updates `followedEnd` after a power failure: some writes have reached the disk without a sync.
 */
function noteSurvivors(file: FileState, writes: readonly Write[]): void {
  const offsets = writes.filter(({ offset }) => offset >= file.syncedEnd).map(({ offset }) => offset);
  if (offsets.length > 0) file.followedEnd = Math.max(file.followedEnd, file.syncedEnd);
}

export class SimDirectory implements SegmentDirectory {
  readonly #files = new Map<string, FileState>();
  readonly #world: World;
  readonly #process: Process;
  readonly #random: Random;
  readonly #faults: DiskFaults;
  readonly #onSync: () => void;
  #stalledUntil = 0;
  #isFailing = false;

  /** `onSync` is called when a sync begins. A crash does the most harm at that moment. */
  constructor(
    world: World, process: Process,
    options: { random: Random; faults: DiskFaults; onSync: () => void },
  ) {
    this.#world = world;
    this.#process = process;
    this.#random = options.random;
    this.#faults = options.faults;
    this.#onSync = options.onSync;
  }

  /**
   * Decides what is on the disk after a crash. If the power failed, each write that was not synced
   * survives by chance, and the last one may be torn. If only the process has died, all its writes
   * survive, because the operating system still has them.
   */
  crash(isPowerLost = true): void {
    this.#isFailing = false;
    if (!isPowerLost) return this.#keepAll();
    for (const file of this.#files.values()) {
      const survivors = file.unsynced.filter(() => this.#random.chance(0.5));
      const last = survivors.at(-1);
      const isTorn = last !== undefined && this.#faults.tears;
      noteSurvivors(file, isTorn ? survivors.slice(0, -1) : survivors);
      if (isTorn) {
        const kept = this.#random.int(0, last.bytes.length);
        survivors[survivors.length - 1] = { offset: last.offset, bytes: last.bytes.subarray(0, kept) };
      }
      for (const write of survivors) file.durable = put(file.durable, write);
      file.unsynced = [];
    }
  }

  #keepAll(): void {
    for (const file of this.#files.values()) {
      noteSurvivors(file, file.unsynced);
      for (const write of file.unsynced) file.durable = put(file.durable, write);
      file.unsynced = [];
    }
  }

  /** The disk hangs: it completes nothing during this time. */
  stall(ms: number): void {
    this.#stalledUntil = this.#world.now + ms;
  }

  /** The disk is full or broken: every sync and every new file fails until the next crash. */
  fail(): void {
    this.#isFailing = true;
  }

  /** Replaces the disk by an empty one. Call this only while no server uses the disk. */
  wipe(): void {
    this.#files.clear();
  }

  /**
   * Changes one random bit, often in the data that was written last. Call this only while no server
   * uses the disk.
   *
   * The very end of the data is left alone, because damage there looks like a torn write. Returns
   * `log` if the bit belongs to the log. Then the server must notice the damage. Returns `unused`
   * if it does not, and undefined if there was nothing to change.
   */
  rot(random: Random): 'log' | 'unused' | undefined {
    const sorted = [...this.#files].sort(([a], [b]) => (a < b ? -1 : 1));
    const files = sorted.filter(([, { followedEnd }]) => followedEnd > 0);
    if (files.length === 0) return undefined;
    const newest = files.findLast(([, file]) => file.followedEnd > file.syncedFrom);
    const isNewest = newest !== undefined && random.chance(0.5);
    const [name, { durable, syncedFrom, followedEnd }] = isNewest ? newest : random.pick(files);
    const at = random.int(isNewest ? syncedFrom : 0, followedEnd);
    const isHit = isOfLog(sorted.map(([each, file]) => [each, file.durable]), name, at);
    durable[at] = (durable[at] ?? 0) ^ (1 << random.int(0, 8));
    return isHit ? 'log' : 'unused';
  }

  /** Everything that is in the files, also in those parts that are not in use. */
  get contents(): readonly (readonly [name: string, bytes: Uint8Array])[] {
    return [...this.#files].map(([name, { durable, unsynced }]) => [name, unsynced.reduce(put, durable.slice())]);
  }

  list(done: (names: readonly string[], error?: Error) => void): void {
    this.#later(() => done([...this.#files.keys()].sort()));
  }

  read(name: string, done: (bytes: Uint8Array, error?: Error) => void): void {
    this.#later(() => {
      const file = this.#files.get(name);
      if (file === undefined) return done(new Uint8Array(), new Error(`no file ${name}`));
      let view: Uint8Array = file.durable.slice();
      for (const write of file.unsynced) view = put(view, write);
      done(view);
    });
  }

  open(
    name: string,
    sizeBytes: number,
    done: (file: SegmentFile | undefined, error?: Error) => void,
  ): void {
    this.#later(() => {
      if (this.#isFailing) return done(undefined, new Error('no space left on the disk'));
      const file = this.#files.get(name) ?? {
        durable: new Uint8Array(sizeBytes), unsynced: [],
        syncedFrom: 0, syncedEnd: 0, followedEnd: 0,
      };
      this.#files.set(name, file);
      done(this.#handle(name, file));
    });
  }

  rename(name: string, newName: string, done: (error?: Error) => void): void {
    this.#later(() => {
      const file = this.#files.get(name);
      if (file === undefined) return done(new Error(`no file ${name}`));
      this.#files.delete(name);
      // The file is used again for new data, so forget what is known about its old content.
      this.#files.set(newName, { ...file, syncedFrom: 0, syncedEnd: 0, followedEnd: 0 });
      done();
    });
  }

  remove(name: string, done: (error?: Error) => void): void {
    this.#later(() => {
      this.#files.delete(name);
      done();
    });
  }

  #handle(name: string, file: FileState): SegmentFile {
    return {
      name,
      write: (offset, bytes) => {
        file.unsynced.push({ offset, bytes: bytes.slice() });
      },
      sync: (done) => {
        const writes = [...file.unsynced];
        this.#onSync();
        this.#later(() => {
          if (this.#isFailing) return done(new Error('the disk has failed'));
          for (const write of writes) file.durable = put(file.durable, write);
          noteSynced(file, writes);
          file.unsynced = file.unsynced.filter((write) => !writes.includes(write));
          done();
        });
      },
      close: () => {},
    };
  }

  #later(run: () => void): void {
    const stalledMs = Math.max(0, this.#stalledUntil - this.#world.now);
    const delayMs = stalledMs + diskDelayMs(this.#random, this.#faults);
    this.#world.after(delayMs, this.#process.bound(run));
  }
}
