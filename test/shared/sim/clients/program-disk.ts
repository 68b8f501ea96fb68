/**
 * The simulated disk of a replica in Node: a `Storage` whose transactions take time. A crash loses
 * the running transactions, or completes one without an answer. A power failure also takes back the
 * last completed ones, because disks report data as written too early.
 */
import type {
  Collection, Done, KeyRange, Storage, Store, StoreOp,
} from '../../../../packages/sdk/src/drivers/storage/storage.js';
import { OxbowError } from '@oxbow/sdk/internal';
import { COLLECTIONS } from '../../../../packages/sdk/src/drivers/storage/storage.js';
import { RECORD_KEY } from '../../../../packages/sdk/src/features/group/machine/record.js';
import { NO_TABLE } from '../../../../packages/sdk/src/replica/disk/folds.js';
import { readPage } from '../../../../packages/sdk/src/replica/disk/pages.js';
import { spaceRange, type Records } from '../../../../packages/sdk/src/replica/disk/store-keys.js';
import { drawDiskDelay, type DiskFaults } from '../world/disk.js';
import type { Random } from '../world/random.js';
import type { StoreFaults } from '../swarm.js';
import type { Process, World } from '../world/world.js';

const UNDO_MAX = 12;

export class ProgramDisk implements Storage {
  readonly #data = new Map<Collection, Map<string, string>>();
  readonly #world: World;
  readonly #process: Process;
  readonly #random: Random;
  readonly #faults: DiskFaults & Pick<StoreFaults, 'broken'>;
  /** True while there is no room for more data. */
  isFull = false;
  /** False from the moment when the store is deleted until the program writes to it again. */
  isWhole = true;
  /** True when the faults of the run are over. From then on, no write fails. */
  isSound = false;
  /** Probability that a read of unsent updates fails. */
  unreadable = 0;
  /** Called with each transaction that has happened, also if the program gets no answer. */
  onApplied: ((ops: readonly StoreOp[]) => void) | undefined;
  /** Called when a transaction begins that folds commits. */
  onFold: (() => void) | undefined;
  /** Called when an empty store replaces a deleted one, before the program hears of it. */
  onRenewed: (() => void) | undefined;
  #isGone = false;
  /**
   * How often a deleted store was replaced by a new one. Transactions that began before the last
   * time are lost.
   */
  #renewals = 0;
  #open: Store | undefined;
  #underWay: { readonly ops: readonly StoreOp[]; readonly renewals: number }[] = [];
  #lastDoneAt = 0;
  #stalledUntil = 0;
  /**
   * For each of the last transactions, the writes that restore the state before it. The newest one
   * is last.
   */
  readonly #undo: (readonly StoreOp[])[] = [];

  constructor(
    world: World, process: Process,
    options: { random: Random; faults: DiskFaults & Pick<StoreFaults, 'broken'> },
  ) {
    this.#world = world;
    this.#process = process;
    this.#random = options.random;
    this.#faults = options.faults;
    for (const collection of COLLECTIONS) this.#data.set(collection, new Map());
  }

  /** True during a transaction that `DiskFaults.slow` has hit. */
  get isStalled(): boolean {
    return this.#world.now < this.#stalledUntil;
  }

  /** Returns a copy of the disk for another machine. */
  copyFor(process: Process, random: Random): ProgramDisk {
    const copy = new ProgramDisk(this.#world, process, { random, faults: this.#faults });
    for (const [collection, records] of this.#data) copy.#data.set(collection, new Map(records));
    return copy;
  }

  /**
   * Ends the program's access to the disk. The first of the running transactions may still be
   * completed, but the program gets no answer.
   */
  crash(): void {
    const first = this.#underWay[0];
    // A transaction that began in a deleted store cannot end in the new one.
    const isOfThisStore = !this.#isGone && first?.renewals === this.#renewals;
    if (first !== undefined && this.#random.chance(0.5) && isOfThisStore) this.#apply(first.ops);
    this.#underWay = [];
    this.#open = undefined;
    this.#isGone = false;
  }

  /** Somebody deletes the store. The program may have it open. */
  delete(): void {
    for (const records of this.#data.values()) records.clear();
    this.#undo.length = 0;
    this.isWhole = false;
    // A driver reports a loss only once, because nothing is there to delete until it has renewed
    // the store. A second report would lead to a renewal that doesn't begin with an empty store.
    if (this.#open === undefined || this.#isGone) return;
    this.#isGone = true;
    const store = this.#open;
    this.#later(() => store.onLost?.(lost()));
  }

  /** Takes back some of the last completed transactions. Call this after `crash`. */
  losePower(): void {
    for (let lost = this.#random.int(1, UNDO_MAX); lost > 0; lost--) {
      const undo = this.#undo.pop();
      if (undo !== undefined) this.#put(undo);
    }
    this.#undo.length = 0;
  }

  records(collection: Collection, space: string): Records {
    return this.read(collection, spaceRange(space));
  }

  open(done: Done<Store>): void {
    this.#later(() => done({ ok: true, value: this.#open = this.#store() }));
  }

  #store(): Store {
    return {
      kind: 'simulated',
      fresh: false,
      read: (collection, range, done) => {
        if (collection === 'updates' && !this.isSound && this.unreadable > 0 && this.#random.chance(this.unreadable)) {
          return this.#later(() => done({ ok: false, error: new OxbowError('store-failed', 'The read has failed.') }));
        }
        this.#later(() => done(this.#isGone
          ? { ok: false, error: lost() }
          : { ok: true, value: this.read(collection, range) }));
      },
      write: (ops, done) => {
        const renewals = this.#renewals;
        const transaction = { ops, renewals };
        this.#underWay.push(transaction);
        if (ops.some(isFold)) this.onFold?.();
        this.#later(() => {
          this.#underWay = this.#underWay.filter((other) => other !== transaction);
          const error = renewals === this.#renewals ? this.#failure() : lost();
          // If the connection breaks, nobody knows whether the transaction was completed.
          const isDone = error?.code === 'store-failed' ? this.#random.chance(0.5) : error === undefined;
          if (isDone) this.#apply(ops);
          done(error === undefined ? { ok: true, value: undefined } : { ok: false, error });
        });
      },
      renew: (done) => this.#later(() => {
        this.#isGone = false;
        this.#renewals += 1;
        this.onRenewed?.();
        done({ ok: true, value: undefined });
      }),
      close: (done) => this.#later(() => done({ ok: true, value: undefined })),
    };
  }

  #failure(): OxbowError | undefined {
    if (this.#isGone) return lost();
    if (this.isSound) return undefined;
    if (this.isFull) return new OxbowError('store-full', 'No room.');
    const isBroken = this.#faults.broken > 0 && this.#random.chance(this.#faults.broken);
    return isBroken ? new OxbowError('store-failed', 'The connection was lost.') : undefined;
  }

  read(collection: Collection, range: KeyRange): readonly (readonly [string, string])[] {
    const rows = [...this.#table(collection)];
    return rows
      .filter(([key]) => key >= range.from && key < range.to)
      .sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
  }

  #apply(ops: readonly StoreOp[]): void {
    // A group writes its record by itself, which does not bring the replica's data back.
    this.isWhole ||= ops.some(({ key }) => key !== RECORD_KEY);
    const undo = ops.map(({ collection, key }): StoreOp => {
      const value = this.#table(collection).get(key);
      return value === undefined
        ? { kind: 'delete', collection, key }
        : { kind: 'put', collection, key, value };
    });
    this.#undo.push(undo.reverse());
    if (this.#undo.length > UNDO_MAX) this.#undo.shift();
    this.#put(ops);
    this.onApplied?.(ops);
  }

  #put(ops: readonly StoreOp[]): void {
    for (const op of ops) {
      if (op.kind === 'put') this.#table(op.collection).set(op.key, op.value);
      else this.#table(op.collection).delete(op.key);
    }
  }

  #table(collection: Collection): Map<string, string> {
    const table = this.#data.get(collection);
    if (table === undefined) throw new Error(`no collection ${collection}`);
    return table;
  }

  /** Runs the task after the delay of the disk. Tasks run in the order in which they were added. */
  #later(run: () => void): void {
    const { ms, isSlow } = drawDiskDelay(this.#random, this.#faults);
    const at = this.#world.now + ms;
    if (isSlow) this.#stalledUntil = Math.max(this.#stalledUntil, at);
    this.#lastDoneAt = Math.max(this.#lastDoneAt + 0.001, at);
    this.#world.after(this.#lastDoneAt - this.#world.now, this.#process.bound(run));
  }
}

const isFold = (op: StoreOp): boolean =>
  op.kind === 'put' && op.collection === 'pages' && readPage(0, op.value, true)?.slot.table === NO_TABLE;

const lost = (): OxbowError => new OxbowError('store-lost', 'It was deleted while it was open.');
