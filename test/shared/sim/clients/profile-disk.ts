/**
 * The simulated IndexedDB store of one browser profile, which several tabs open. The browser
 * carries out transactions in order, even if the tab that asked for them is closed. Only the answer
 * needs the tab. If a tab crashes, its last transactions may or may not have happened.
 */
import { OxbowError, profileOf, updateKey, type ReplicaId, type UpdateId } from '@oxbow/sdk/internal';
import { COLLECTIONS } from '../../../../packages/sdk/src/drivers/storage/storage.js';
import { StoreWitness } from '../../../../packages/sdk/src/drivers/storage/store-witness.js';
import type { WitnessPlace } from '../../../../packages/sdk/src/drivers/storage/witness-place.js';
import type {
  Collection, Done, KeyRange, Salvaged, Storage, Store, StoreOp,
} from '../../../../packages/sdk/src/drivers/storage/storage.js';
import { NOTE_MS } from '../../../../packages/sdk/src/host/last-saved.js';
import { storeRenewalsMax, unsavedLeaveMs } from '../../../../packages/sdk/src/protocol/data/limits.js';
import { conflictPrefix, spaceOfKey, spaceRange, type Records } from '../../../../packages/sdk/src/replica/disk/store-keys.js';
import { Violation, type Truth } from '../checks/checkers.js';
import { diskDelayMs, type DiskFaults } from '../world/disk.js';
import type { Random } from '../world/random.js';
import type { StoreFaults } from '../swarm.js';
import type { Process, World } from '../world/world.js';

export type SharedStorage = Storage & Required<Pick<Storage, 'share' | 'sharedName'>>;

const EVERYTHING: KeyRange = { from: '', to: '\uffff' };

type Faults = DiskFaults & Pick<StoreFaults, 'broken'>;

/** The updates in a record that the browser has left out. */
export interface LeftOut {
  readonly space: string;
  /** The keys of those whose tab has had the time to note that they were saved. */
  readonly noted: readonly string[];
}

export class ProfileDisk {
  readonly #name: string;
  readonly #world: World;
  readonly #random: Random;
  readonly #faults: Faults;
  /** True while there is no room for more data. */
  isFull = false;
  /** True once an open tab has failed to write for so long that it may send its updates unsaved. */
  hasFailedForLong = false;
  /** True when the faults of the run are over. From then on, no write fails. */
  isSound = false;
  /** True while the tabs still have time to react to a deletion. */
  #isJustDeleted = false;
  /** True if the disk has had work without a break from the last deletion to the last request. */
  #isBusySinceDeletion = false;
  readonly #data = new Map<Collection, Map<string, string>>();
  /** Every id that this profile has ever had. A profile gets a new id when its store is new. */
  readonly #ids = new Set<string>();
  /** Every record of updates that was ever written, with the virtual time of that write. */
  readonly #updatesEver: { readonly key: string; readonly value: string; readonly ms: number }[] = [];
  /** For each update that was ever written: whether its tab has had the time to note that. */
  readonly #isNoted = new Map<string, boolean>();
  /** Set while the rows are damaged: how long the tabs get to write a new store. */
  #damageGraceMs: number | undefined;
  #isThere = false;
  /** The `localStorage` of the site. The browser may delete the store and keep this. */
  readonly #besides = new Map<string, string>();
  /**
   * How often the store was deleted. A tab that opened the store before its last deletion has lost
   * it.
   */
  #generation = 0;
  #deletions = 0;
  /** The store as each open tab sees it. */
  readonly #stores = new Set<Store>();
  /** The store object of the tab that has taken over the store last. Only this tab may write. */
  #leaderTab: Store | undefined;
  /**
   * The page that has opened the store, if the pages do not use `tabs()`. No other page can open
   * it.
   */
  #holder: { readonly tab: Process; readonly store: Store } | undefined;
  #lastDoneAt = 0;
  #queued = 0;
  #lastAnsweredAt = -1;
  /** A tab that can neither open the store nor write to it. */
  cutOff: Process | undefined;
  /** If this is set, the store has `free`, and this is called with each space that it deletes. */
  onFreed: ((space: string) => void) | undefined;

  constructor(name: string, world: World, options: { random: Random; faults: Faults }) {
    this.#name = name;
    this.#world = world;
    this.#random = options.random;
    this.#faults = options.faults;
    for (const collection of COLLECTIONS) this.#data.set(collection, new Map());
  }

  /** The store for a tab that uses `tabs()`. */
  storageFor(tab: Process): SharedStorage {
    const share = (done: Done<Store>): void =>
      this.#later(tab, () => done(tab === this.cutOff ? { ok: false, error: unavailable() } : { ok: true, value: this.#store(tab) }));
    return { sharedName: this.#name, open: share, share };
  }

  /** The store for a page that does not use `tabs()`. */
  storageForOne(tab: Process): Storage {
    return {
      open: (done) => this.#later(tab, () => {
        if (this.#holder?.tab.isAlive === true) {
          return done({ ok: false, error: new OxbowError('store-in-use', 'simulated') });
        }
        const store = this.#store(tab);
        const { write, close, leave } = store;
        const release = (): void => {
          if (this.#holder?.store === store) this.#holder = undefined;
        };
        this.#holder = { tab, store };
        this.#leaderTab = store;
        store.write = (...asked) => {
          if (this.#holder?.store === store) return write(...asked);
          throw new Violation('only the page that has the store writes to it', tab.name);
        };
        store.close = (closed) => {
          release();
          close(closed);
        };
        store.leave = () => {
          release();
          leave?.();
        };
        done({ ok: true, value: store });
      }),
    };
  }

  /**
   * Call this when the user has left the page. The browser then gives the page's lock on the store
   * to another page.
   */
  takeFrom(tab: Process): void {
    if (this.#holder?.tab === tab) this.#holder = undefined;
  }

  /**
   * True if the store may be deleted while tabs are open. This may not happen too often, because a
   * tab writes a new store only a few times (limits.storeRenewalsMax).
   */
  get mayBeDeleted(): boolean {
    return this.isRewritten && !this.isFull && this.#deletions < storeRenewalsMax - 1;
  }

  /**
   * False from the moment when the store is deleted until a tab has surely written a new one. No
   * other fault may happen then. Time alone does not tell, because the news of the deletion and
   * each step of the rewrite wait in the disk's queue, where one slow request can take seconds.
   */
  get isRewritten(): boolean {
    return !this.#isJustDeleted && (!this.#isBusySinceDeletion || this.#isIdle);
  }

  /** A tab makes its next request at the moment of an answer, so that moment is not a break. */
  get #isIdle(): boolean {
    return this.#queued === 0 && this.#world.now > this.#lastAnsweredAt;
  }

  /** The user deletes the site's data while tabs are open. They get at least `graceMs` to react. */
  delete(graceMs: number): void {
    this.#isJustDeleted = true;
    this.#deletions += 1;
    this.#clear();
    for (const store of this.#stores) store.onLost?.(lost());
    this.#isBusySinceDeletion = true;
    this.#world.after(graceMs, () => { this.#isJustDeleted = false; });
  }

  /**
   * The browser needs room, and deletes the store while no tab is open. With `isWitnessed`,
   * `localStorage` remains. It tells the next tab that a store existed.
   */
  evict(isWitnessed: boolean): void {
    this.#clear();
    if (!isWitnessed) this.#besides.clear();
  }

  /**
   * The browser repairs the store while no tab is open, and leaves out a record of updates. That is
   * mostly the last one of a replica, whose absence no other record shows.
   */
  leaveOutRecord(random: Random, done: (leftOut: LeftOut) => void): void {
    this.#after(() => {
      const records = this.#read('updates', EVERYTHING);
      const last = records.at(-1);
      if (last === undefined) return;
      const [key, record] = random.chance(0.6) ? last : random.pick(records);
      this.#table('updates').delete(key);
      done({ space: spaceOfKey(key), noted: updatesIn(key, record).filter((one) => this.#isNoted.get(one)).map(withoutSpace) });
    });
  }

  /** The next read of pages by the tab that has the store costs the store, as it does in Chrome. */
  damageRows(graceMs: number): void {
    this.#damageGraceMs = graceMs;
  }

  /** Returns what the driver can still read, if this read meets damaged rows. */
  #meetDamage(store: Store, collection: Collection): Salvaged | undefined {
    const graceMs = this.#damageGraceMs;
    const isOwner = store === this.#leaderTab && store.onLost !== undefined;
    if (graceMs === undefined || collection !== 'pages' || !isOwner) return undefined;
    this.#damageGraceMs = undefined;
    if (this.isSound || !this.mayBeDeleted) return undefined;
    const salvaged = { meta: this.#read('meta', EVERYTHING), updates: this.#read('updates', EVERYTHING) };
    this.#world.trace(`the rows of ${this.#name} cannot be read`);
    this.delete(graceMs);
    return salvaged;
  }

  #clear(): void {
    for (const update of this.#isNoted.keys()) this.#isNoted.set(update, false);
    this.#generation += 1;
    this.#isThere = false;
    this.#leaderTab = undefined;
    for (const table of this.#data.values()) table.clear();
  }

  /** The keys of the updates of this space that are stored on this disk. */
  updatesOf(space: string): Set<string> {
    return new Set(this.records('updates', space).flatMap(([key, record]) => updatesIn(key, record).map(withoutSpace)));
  }

  /** True if the update is stored on this disk under a new id. */
  holdsReissued(space: string, { replica, seq }: UpdateId): boolean {
    const formerly = `"formerly":{"replica":"${replica}","seq":${seq}}`;
    return this.records('updates', space).some(([, record]) => record.includes(formerly));
  }

  /** True if the update is stored on this disk. */
  holds(space: string, id: UpdateId): boolean {
    return hasUpdate([...this.#table('updates')], space, id);
  }

  /**
   * True if an update of this profile was committed before it had been on this disk. A later write
   * makes no difference, because a tab may have noticed by then that the server was ahead.
   */
  wasBehind(space: string, truth: Truth): boolean {
    return truth.entries.some(({ id, csn }) => {
      if (!this.everKnew(profileOf(id.replica))) return false;
      const earlier = this.#updatesEver.filter(({ ms }) => ms <= truth.chosenMsOf(csn));
      return !hasUpdate(earlier.map(({ key, value }) => [key, value]), space, id);
    });
  }

  records(collection: Collection, space: string): Records {
    return this.#read(collection, spaceRange(space));
  }

  /** True if the profile has ever had this id. */
  everKnew(profile: ReplicaId): boolean {
    return this.#ids.has(profile);
  }

  #store(tab: Process): Store {
    let generation = this.#generation;
    const witness = new StoreWitness(this.#name, () => this.#witnessPlace);
    const meetWitness = (): readonly string[] | undefined => {
      const isFresh = !this.#isThere;
      this.#isThere = true;
      return witness.meet(isFresh);
    };
    let vanished = meetWitness();
    let onLost: Store['onLost'];
    let salvaged: Salvaged | undefined;
    const isLost = (): boolean => generation !== this.#generation;
    let failingSinceMs: number | undefined;
    const noteAnswer = (error: OxbowError | undefined): void => {
      if (error?.code !== 'store-full' && error?.code !== 'store-failed') failingSinceMs = undefined;
      else if (failingSinceMs === undefined) {
        const sinceMs = this.#world.now;
        failingSinceMs = sinceMs;
        this.#world.after(unsavedLeaveMs, () => {
          const isOpen = tab.isAlive && this.#stores.has(store);
          if (isOpen && failingSinceMs === sinceMs) this.hasFailedForLong = true;
        });
      }
    };
    const store: Store = {
      kind: 'simulated',
      fresh: false,
      get vanished() {
        return vanished;
      },
      get salvaged() {
        return salvaged;
      },
      noteUnsettled: (space, isSo) => witness.note(space, isSo),
      noteSaved: (saved) => witness.noteSaved(saved),
      lastSaved: () => witness.lastSaved(),
      // When the store is deleted, the tab hears of it in a later event, as in a browser.
      get onLost() {
        return onLost;
      },
      set onLost(listener) {
        onLost = listener && ((error) => tell(() => listener(error)));
      },
      renew: (done) => this.#later(tab, () => {
        generation = this.#generation;
        salvaged = undefined;
        vanished = meetWitness();
        done({ ok: true, value: undefined });
      }),
      read: (collection, range, done) => {
        let read: readonly (readonly [string, string])[] = [];
        this.#transaction(tab, () => {
          if (tab.isAlive && this.#stores.has(store)) salvaged ??= this.#meetDamage(store, collection);
          if (!isLost()) read = this.#read(collection, range);
        }, () => done(isLost() ? { ok: false, error: lost() } : { ok: true, value: read }));
      },
      write: (ops, done, unless) => {
        let error: OxbowError | undefined;
        let added: readonly string[] = [];
        this.#transaction(tab, () => {
          if (isLost()) error = lost();
          else if (tab === this.cutOff) error = unavailable();
          else if (unless !== undefined && this.#table('meta').has(unless)) error = taken();
          else error = this.#failure();
          // If the connection breaks, nobody knows whether the transaction was completed.
          const isDone = error?.code === 'store-failed' ? this.#random.chance(0.5) : error === undefined;
          if (!isDone || ops.length === 0) return;
          // A tab takes over the store by writing the record `unless`. This transaction fails if
          // another tab has written that record before.
          if (ops.some(({ key }) => key === unless)) this.#leaderTab = store;
          this.#leaderTab ??= store;
          if (this.#leaderTab !== store) throw new Violation('a tab writes no more after another has taken the store over', tab.name);
          added = this.#newUpdatesIn(ops);
          this.#apply(ops);
        }, () => {
          if (error === undefined && added.length > 0) {
            const writtenIn = generation;
            this.#world.after(2 * NOTE_MS, tab.bound(() => {
              if (!this.#stores.has(store) || writtenIn !== this.#generation) return;
              for (const update of added) this.#isNoted.set(update, true);
            }));
          }
          noteAnswer(error);
          done(error === undefined ? { ok: true, value: undefined } : { ok: false, error });
        });
      },
      free: this.onFreed && ((range, done, unless) => {
        let error: OxbowError | undefined;
        this.#transaction(tab, () => {
          if (isLost()) error = lost();
          else if (unless !== undefined && this.#table('meta').has(unless)) error = taken();
          else this.#free(range);
        }, () => done(error === undefined ? { ok: true, value: undefined } : { ok: false, error }));
      }),
      leave: () => { this.#stores.delete(store); },
      close: (done) => {
        this.#stores.delete(store);
        this.#later(tab, () => done({ ok: true, value: undefined }));
      },
    };
    const tell = (task: () => void): void => this.#later(tab, task);
    this.#stores.add(store);
    return store;
  }

  get #witnessPlace(): WitnessPlace {
    const items = this.#besides;
    return {
      getItem: (key) => items.get(key) ?? null,
      setItem: (key, value) => void items.set(key, value),
      removeItem: (key) => void items.delete(key),
    };
  }

  #failure(): OxbowError | undefined {
    if (this.isSound || !this.isRewritten) return undefined;
    if (this.isFull) return new OxbowError('store-full', 'No room.');
    const isBroken = this.#faults.broken > 0 && this.#random.chance(this.#faults.broken);
    return isBroken ? new OxbowError('store-failed', 'The connection was lost.') : undefined;
  }

  /**
   * Carries out a transaction after the delay of the disk, even if the tab is frozen by then. If
   * the tab has crashed by then, the transaction happens half of the time.
   */
  #transaction(tab: Process, happens: () => void, answered: () => void): void {
    const survives = this.#random.chance(0.5);
    const answer = tab.bound(answered);
    const isLeft = aliveness(tab);
    this.#after(() => {
      if (!isLeft() && !survives) return;
      happens();
      answer();
    });
  }

  #later(tab: Process, run: () => void): void {
    this.#after(tab.bound(run));
  }

  #after(run: () => void): void {
    if (this.#isIdle) this.#isBusySinceDeletion = false;
    this.#queued += 1;
    const at = this.#world.now + diskDelayMs(this.#random, this.#faults);
    this.#lastDoneAt = Math.max(this.#lastDoneAt + 0.001, at);
    this.#world.after(this.#lastDoneAt - this.#world.now, () => {
      this.#queued -= 1;
      this.#lastAnsweredAt = this.#world.now;
      run();
    });
  }

  #read(collection: Collection, range: KeyRange): readonly (readonly [string, string])[] {
    return [...this.#table(collection)]
      .filter(([key]) => key >= range.from && key < range.to)
      .sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0));
  }

  #free(range: KeyRange): void {
    const space = spaceOfKey(range.from);
    this.#world.trace(`${this.#name} frees ${space || '"the reserve"'}`);
    const conflicts = this.#read('meta', range).filter(([key]) => key.startsWith(conflictPrefix(space)));
    const [work] = [...this.#read('updates', range), ...conflicts];
    if (work !== undefined) throw new Violation('making room deletes only downloads', JSON.stringify(work[0]));
    for (const collection of COLLECTIONS) {
      for (const [key] of this.#read(collection, range)) this.#table(collection).delete(key);
    }
    if (space !== '') this.onFreed?.(space);
  }

  #newUpdatesIn(ops: readonly StoreOp[]): string[] {
    const added = ops
      .flatMap((op) => (op.kind === 'put' && op.collection === 'updates' ? updatesIn(op.key, op.value) : []))
      .filter((update) => !this.#isNoted.has(update));
    for (const update of added) this.#isNoted.set(update, false);
    return added;
  }

  #apply(ops: readonly StoreOp[]): void {
    for (const op of ops) {
      if (op.kind === 'put') this.#put(op.collection, op.key, op.value);
      else this.#table(op.collection).delete(op.key);
    }
  }

  #put(collection: Collection, key: string, value: string): void {
    this.#table(collection).set(key, value);
    if (collection === 'updates') this.#updatesEver.push({ key, value, ms: this.#world.now });
    if (collection !== 'meta') return;
    const id = /"replica":"([^"]+)"/.exec(value)?.[1];
    if (id !== undefined) this.#ids.add(id);
  }

  #table(collection: Collection): Map<string, string> {
    const table = this.#data.get(collection);
    if (table === undefined) throw new Error(`no collection ${collection}`);
    return table;
  }
}

function hasUpdate(records: Records, space: string, { replica, seq }: UpdateId): boolean {
  const { from, to } = spaceRange(space);
  const line = `\n{"id":{"replica":"${replica}","seq":${seq}},`;
  return records.some(([key, record]) => key >= from && key < to && record.includes(line));
}

/** Each update of the record, as its space and its key with a blank between them. */
function updatesIn(key: string, record: string): string[] {
  return [...record.matchAll(/\n\{"id":(\{[^}]+\})/g)]
    .map(([, id = '']) => `${spaceOfKey(key)} ${updateKey(JSON.parse(id))}`);
}

const withoutSpace = (update: string): string => update.slice(update.indexOf(' ') + 1);

const aliveness = (tab: Process) => (): boolean => tab.isAlive;

const lost = (): OxbowError => new OxbowError('store-lost', 'It was deleted while it was open.');
const unavailable = (): OxbowError => new OxbowError('store-unavailable', 'simulated');
const taken = (): OxbowError => new OxbowError('store-key-taken', 'simulated');
