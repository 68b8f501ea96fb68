import { describe, expect, test } from 'vitest';
import { MemoryTabs } from '../../drivers/testing/memory-tabs.js';
import type { MemoryTab } from '../../drivers/testing/memory-tabs.js';
import { memory } from '../../drivers/storage/storage-memory.js';
import { fillable } from '../../drivers/testing/fillable.js';
import { memoryTransport } from '../../drivers/transport/transport-memory.js';
import { COLLECTIONS, type Collection, type Storage, type Store } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { lockName, type TabDriver } from './tab-driver.js';
import { ReplicaHealth } from '../../api/health.js';
import { promised } from '../../host/promised.js';
import { OxbowError, SDK_VERSION, type SpaceId } from '../../protocol/index.js';
import { closeTimeoutMs, lingerMs, spacesOpenMax } from '../../protocol/data/limits.js';
import { writeBundle } from '../../protocol/exchange/bundle.js';
import { conflictKey, entryKey, updateRecordKey } from '../../replica/disk/store-keys.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import { OneSpace } from '../../replica/testing/one-space.js';
import { shelfApp as app } from '../../replica/testing/shelf-app.js';
import { whenCurrent } from '../../replica/links/reads.js';
import { takeUnsynced, unsyncedIn } from '../export/rescued-space.js';
import { importBundle } from '../export/space-bundles.js';
import { forget } from '../stored-spaces/forget.js';
import { tendStoredSpaces } from '../stored-spaces/stored-spaces.js';
import { ManualClock, seededEntropy } from '../../host/testing/manual-clock.js';
import { TestServer } from '../../host/testing/test-server.js';
import { items, put, type App } from '../../host/testing/world.js';
import { TabHost } from './tab-host.js';

// reason: test data may use any text as an id.
const ROOM = 'room' as SpaceId;

type Shared = Storage & Required<Pick<Storage, 'share' | 'sharedName'>>;

interface Tab {
  readonly host: TabHost<App>;
  readonly driver: MemoryTab;
  readonly clock: FreezableClock;
  readonly reports: string[];
  open(name?: string): Promise<SpaceReplica<App>>;
  crash(): Promise<void>;
}

/** The clock of one tab. If it stands still, the tab gets no events either, like a frozen tab. */
class FreezableClock {
  readonly #clock: ManualClock;
  #held: (() => void)[] | undefined;
  #isDead = false;

  constructor(clock: ManualClock) {
    this.#clock = clock;
  }

  now(): number {
    return this.#clock.now();
  }

  after(delayMs: number, task: () => void): () => void {
    return this.#clock.after(delayMs, () => this.#run(task));
  }

  readonly soon = (task: () => void): void => this.#clock.soon(() => this.#run(task));

  freeze(): void {
    this.#held ??= [];
  }

  thaw(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const task of held) this.soon(task);
  }

  die(): void {
    this.#isDead = true;
  }

  #run(task: () => void): void {
    if (this.#isDead) return;
    if (this.#held === undefined) task();
    else this.#held.push(task);
  }
}

/**
 * A browser profile with its tabs. `of` can name a clock, a server or a storage that other profiles
 * use, too.
 */
function profile(of: {
  readonly clock?: ManualClock; readonly server?: TestServer; readonly storage?: Storage;
  readonly seed?: number;
} = {}) {
  const { clock = new ManualClock(), server = new TestServer(app), storage: made = memory() } = of;
  const tabs = new MemoryTabs();
  if (made.share === undefined || made.sharedName === undefined) throw new Error('memory is shared');
  // reason: the line above has checked that this storage can be shared.
  const storage = made as Shared;
  let { seed = 0 } = of;
  const settle = async (): Promise<void> => {
    // Run many turns, because each answer of the memory store comes in a later microtask.
    for (let i = 0; i < 60; i++) {
      clock.settle();
      await Promise.resolve();
    }
  };
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 250) {
      clock.pass(250);
      await settle();
    }
  };
  /** `retell` changes what this tab posts to the others. */
  const start = async (user?: string, ownStorage = storage, retell?: Retell): Promise<Tab> => {
    const own = new FreezableClock(clock);
    // Like in a page, the present turn ends before the next message arrives.
    const driver = tabs.tab((task) => { own.after(0, task); });
    if (retell !== undefined) retellPosts(driver, retell);
    const reports: string[] = [];
    const host = new TabHost<App>({
      app, clock: own, entropy: seededEntropy(++seed), dev: true, storage, user,
      transports: [memoryTransport({ clock: own, accept: server.accept })],
      onReport: (error) => reports.push(error.code),
    }, driver, ownStorage);
    host.start((result) => { if (!result.ok) throw result.error; });
    await settle();
    const open = async (name = 'room'): Promise<SpaceReplica<App>> => {
      let space: SpaceReplica<App> | undefined;
      host.open(name, (result) => {
        if (!result.ok) throw result.error;
        space = result.value;
      });
      await settle();
      if (space === undefined) throw new Error('not opened');
      return space;
    };
    const crash = async (): Promise<void> => {
      own.die();
      driver.die();
      await settle();
    };
    return { host, driver, clock: own, reports, open, crash };
  };
  return { clock, server, storage, start, settle, pass };
}

type Retell = (json: string) => string;

function retellPosts(driver: TabDriver, retell: Retell): void {
  const join = driver.channel.bind(driver);
  driver.channel = (name, received) => {
    const channel = join(name, received);
    return { ...channel, post: (message) => channel.post(JSON.parse(retell(JSON.stringify(message)))) };
  };
}

/** A memory storage whose stores are changed by `change` when they are opened. */
function memoryWith(change: (store: Store) => void): Storage {
  const made = memory();
  return {
    ...made,
    open: (done) => made.open(done),
    share: (done) => made.share?.((opened) => {
      if (opened.ok) change(opened.value);
      done(opened);
    }),
  };
}

/** Copies the store, as if somebody had copied the folder of the browser profile. */
async function copyOf(storage: Shared): Promise<Storage> {
  const copy = memory();
  const opened = (of: Storage): Promise<Store> => new Promise((resolve, reject) => {
    // Share it, because the tabs have it open.
    (of.share ?? of.open).call(of, (result) => (result.ok ? resolve(result.value) : reject(result.error)));
  });
  const [from, to] = [await opened(storage), await opened(copy)];
  for (const collection of COLLECTIONS) {
    const pairs = await promised<readonly (readonly [string, string])[]>((done) =>
      from.read(collection, { from: '', to: '\uffff' }, done));
    const ops = pairs.map(([key, value]) => ({ kind: 'put', collection, key, value } as const));
    await promised<void>((done) => to.write(ops, done));
  }
  for (const store of [from, to]) await promised<void>((done) => store.close(done));
  return copy;
}

/** The disk damages the record of the oldest update. */
async function damageFirstUpdate(storage: Shared): Promise<void> {
  const store = await promised<Store>((done) => storage.share(done));
  const [first] = await promised<readonly (readonly [string, string])[]>((done) =>
    store.read('updates', { from: '', to: '\uffff' }, done));
  if (first === undefined) throw new Error('no update is on disk');
  const [key, value] = first;
  const damaged = { kind: 'put', collection: 'updates', key, value: `${value}?` } as const;
  await promised<void>((done) => store.write([damaged], done));
  await promised<void>((done) => store.close(done));
}

/** Deletes a record, as Chrome may when it repairs a database. */
async function leaveOut(storage: Shared, collection: Collection, key: string): Promise<void> {
  const store = await promised<Store>((done) => storage.share(done));
  await promised<void>((done) => store.write([{ kind: 'delete', collection, key }], done));
  await promised<void>((done) => store.close(done));
}

describe('tabs of one profile', () => {
  test('number their own updates, show the updates of the others, and know how far each update has come', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    const first = a.mutate('put', put('x'), 1);
    const second = b.mutate('put', put('y'), 2);
    expect([first.id.replica, second.id.replica]).toEqual([a.profile, `${a.profile}_1`]);
    expect(items(b)).toContain('y@a');
    await settle();
    expect(items(a)).toEqual(['x@a', 'y@a']);
    expect(items(b)).toEqual(['x@a', 'y@a']);
    expect([first.stage, second.stage]).toEqual(['committed', 'committed']);
    expect(a.receipt(second.id)?.stage).toBe('committed');
    const timestamps = [first, second, a.receipt(second.id)].map((receipt) => receipt?.timestampUs);
    expect(timestamps).toEqual([10_001, 20_001, 20_001]);
    expect([one.reports, two.reports]).toEqual([[], []]);
  });

  test('refuse a tab in which another user is signed in', async () => {
    const { start } = profile();
    const room = await (await start()).open();
    await expect(start('bob')).rejects.toMatchObject({ code: 'store-other-user' });
    const again = await (await start('ann')).open();
    expect(again.profile).toBe(room.profile);
  });

  test('report an update as saved when the tab that has the disk has written it, also offline', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    two.host.goOffline();
    await settle();
    expect(one.host.machine.isOnline).toBe(false);
    const receipt = b.mutate('put', put('y'), 2);
    expect(receipt.stage).toBe('local');
    await settle();
    expect(receipt.stage).toBe('saved');
    expect(a.pending().map(({ own, receipt: of }) => [own, of?.stage])).toEqual([[true, 'saved']]);
    one.host.goOnline();
    await settle();
    expect(receipt.stage).toBe('committed');
  });

  test('work alone in memory if the page may hold no locks, or fail, as the app chooses', async () => {
    const { clock, storage, settle } = profile();
    const driver: TabDriver = {
      lock: (_name, _how, { lost }) => {
        clock.soon(lost);
        return () => undefined;
      },
      channel: () => ({ post: () => undefined, close: () => undefined }),
    };
    const outcomes: string[] = [];
    for (const fallbackToMemory of [true, false]) {
      const host = new TabHost<App>({
        app, clock, entropy: seededEntropy(1), dev: true, storage, transports: [], fallbackToMemory,
      }, driver, storage);
      host.start((result) => outcomes.push(result.ok ? host.storage.kind : result.error.code));
      await settle();
    }
    expect(outcomes).toEqual(['memory', 'store-unavailable']);
  });

  test('replace a tab that crashes: nothing is lost or done twice', async () => {
    const { start, settle, server } = profile();
    const [one, two, three] = [await start(), await start(), await start()];
    const [a, b, c] = [await one.open(), await two.open(), await three.open()];
    a.mutate('put', put('x'), 1);
    await settle();
    b.mutate('put', put('y'), 2);
    await one.crash();
    const late = c.mutate('put', put('z'), 3);
    await settle();
    expect(items(b)).toEqual(['x@a', 'y@a', 'z@a']);
    expect(items(c)).toEqual(['x@a', 'y@a', 'z@a']);
    expect(late.stage).toBe('committed');
    const four = await start();
    const d = await four.open();
    const again = d.mutate('put', put('w'), 4);
    // The new tab gets the number of the crashed one, and continues its sequence numbers.
    expect(again.id).toEqual({ replica: a.profile, seq: 2 });
    await settle();
    expect(again.stage).toBe('committed');
    expect(items(c)).toEqual(['w@a', 'x@a', 'y@a', 'z@a']);
    expect(server).toBeDefined();
  });

  test('replace the tab that has the disk if it is frozen, and get its unsaved updates when it continues', async () => {
    const { start, settle, pass } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    const unsaved = a.mutate('put', put('x'), 1);
    one.clock.freeze();
    await settle();
    const waiting = b.mutate('put', put('y'), 2);
    await settle();
    expect(waiting.stage).toBe('local');
    await pass(12_000);
    expect(waiting.stage).toBe('committed');
    expect(items(b)).toEqual(['y@a']);
    one.clock.thaw();
    await settle();
    await pass(3_000);
    expect(unsaved.stage).toBe('committed');
    expect(items(a)).toEqual(['x@a', 'y@a']);
    expect(items(b)).toEqual(['x@a', 'y@a']);
    a.mutate('put', put('z'), 3);
    await settle();
    expect(items(b)).toEqual(['x@a', 'y@a', 'z@a']);
  });

  test('lose no update whose record on disk is damaged, if the tab that takes over still has the update', async () => {
    const { start, settle, pass, server, storage } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    server.stop();
    for (const id of ['x', 'y', 'z']) {
      a.mutate('put', put(id), 1);
      await settle();
    }
    await damageFirstUpdate(storage);
    await one.crash();
    await pass(3_000);
    expect(items(b)).toEqual(['x@a', 'y@a', 'z@a']);
    server.isDown = false;
    await pass(60_000);
    expect([items(b, 'committed'), b.unsettledCount]).toEqual([['x@a', 'y@a', 'z@a'], 0]);
  });

  test('send an update that builds on a lost one of another tab, if the committed rows are lost too', async () => {
    const { start, settle, pass, server, storage } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    a.mutate('put', put('x'), 1);
    await pass(1_000);
    server.stop();
    const lost = b.mutate('put', put('y'), 2);
    await settle();
    a.mutate('put', put('z'), 3);
    await settle();
    await two.crash();
    await one.crash();
    await leaveOut(storage, 'entries', entryKey(ROOM, 1));
    const three = await start();
    (await three.open()).mutate('put', put('zz'), 4);
    await settle();
    await three.crash();
    await leaveOut(storage, 'updates', updateRecordKey(ROOM, lost.id));
    const four = await start();
    const room = await four.open();
    server.isDown = false;
    await pass(60_000);
    expect([items(room, 'committed'), room.unsettledCount]).toEqual([['x@a', 'z@a', 'zz@a'], 0]);
    expect(four.reports).toEqual(['store-damaged']);
  });

  test('report a conflict whose record is missing when another tab takes over', async () => {
    const { start, pass, storage } = profile();
    const one = await start();
    const two = await start();
    const space = await one.open();
    await two.open();
    const { id } = space.mutate('move', { id: 'x', shelf: 'b' }, 1);
    await pass(1_000);
    await leaveOut(storage, 'meta', conflictKey(ROOM, id));
    await one.crash();
    await pass(3_000);
    expect(two.reports).toEqual(['store-damaged']);
  });

  test('lose only the update whose record is damaged, if the tab that takes over has nothing but the disk', async () => {
    const { start, settle, pass, server, storage } = profile();
    const [one, two] = [await start(), await start()];
    const a = await one.open();
    server.stop();
    for (const id of ['x', 'y', 'z']) {
      a.mutate('put', put(id), 1);
      await settle();
    }
    await damageFirstUpdate(storage);
    one.clock.freeze();
    // The first tab is frozen and does not answer. So the space is still empty here when this tab
    // takes over the disk.
    const opened = promised<SpaceReplica<App>>((done) => two.host.open('room', done));
    await pass(12_000);
    await one.crash();
    const b = await opened;
    expect(items(b)).toEqual(['y@a', 'z@a']);
    server.isDown = false;
    await pass(60_000);
    expect([items(b, 'committed'), b.unsettledCount]).toEqual([['y@a', 'z@a'], 0]);
  });

  /**
   * An update of another profile that was never sent: once in a bundle, which only shows it, and
   * once in a file of unsynced updates, which the reader sends.
   */
  async function unsent(clock: ManualClock) {
    const elsewhere = profile({ clock });
    const author = await elsewhere.start();
    const there = await author.open();
    author.host.goOffline();
    there.mutate('put', put('x'), 1);
    await elsewhere.settle();
    const bundle = new TextEncoder().encode(writeBundle(ROOM, there));
    const file = unsyncedIn(ROOM, there);
    if (file === undefined) throw new Error('nothing is unsynced');
    return { bundle, file };
  }

  test('send the updates of a file, whichever tab imports it, even if they were known from a bundle before', async () => {
    const { bundle, file } = await unsent(new ManualClock());
    const { start, settle } = profile({ seed: 10 });
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    importBundle({ id: ROOM, replica: b }, bundle);
    await settle();
    expect(a.pending()).toHaveLength(1);
    takeUnsynced({ ...file, history: b.summary().history }, b);
    await settle();
    expect([a.pending(), b.pending(), items(a), items(b)]).toEqual([[], [], ['x@a'], ['x@a']]);
  });

  test('send the updates of a file even if the tab that has the disk crashes right after the import', async () => {
    const { bundle, file } = await unsent(new ManualClock());
    const { start, settle, pass } = profile({ seed: 10 });
    const [one, , two] = [await start(), await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    importBundle({ id: ROOM, replica: b }, bundle);
    // The disk has the update as one from a bundle, which only its author sends.
    await pass(20_000);
    expect(a.pending()).toHaveLength(1);
    takeUnsynced({ ...file, history: b.summary().history }, b);
    await one.crash();
    await settle();
    await pass(20_000);
    expect([b.pending(), items(b)]).toEqual([[], ['x@a']]);
  });

  test('send the updates of a file even if another tab imports a bundle with them at the same time', async () => {
    const { bundle, file } = await unsent(new ManualClock());
    const { start, pass } = profile({ seed: 10 });
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    importBundle({ id: ROOM, replica: a }, bundle);
    takeUnsynced({ ...file, history: b.summary().history }, b);
    await pass(20_000);
    expect([a.pending(), b.pending(), items(a)]).toEqual([[], [], ['x@a']]);
  });

  test('send the updates of a file from another history under the id of the tab that imports it', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    a.mutate('put', put('x'), 1);
    await settle();
    const other = new OneSpace(app, 'other');
    other.mutate('put', put('y'));
    const file = unsyncedIn(ROOM, other.space);
    if (file === undefined) throw new Error('nothing is unsynced');
    takeUnsynced({ ...file, history: 'before' }, b);
    await settle();
    expect([b.pending(), items(a)]).toEqual([[], ['x@a', 'y@a']]);
  });

  test('start with a full disk and its data, and save their updates when there is room', async () => {
    const storage = fillable(memory());
    const { start, settle, pass } = profile({ storage });
    const before = await start();
    const first = (await before.open()).mutate('put', put('x'), 1);
    await settle();
    expect(first.stage).toBe('committed');
    before.host.close(() => undefined);
    await settle();
    storage.isFull = true;
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    expect(items(a)).toEqual(['x@a']);
    two.host.goOffline();
    await settle();
    const [mine, theirs] = [a.mutate('put', put('y'), 2), b.mutate('put', put('z'), 3)];
    await pass(1_000);
    expect(one.reports).toEqual(['store-full']);
    expect(two.host.facts(ROOM)?.stalled?.code).toBe('store-full');
    // Updates that are on no disk are not sent to other tabs.
    expect([items(a), items(b)]).toEqual([['x@a', 'y@a', 'z@a'], ['x@a', 'z@a']]);
    expect([mine.stage, theirs.stage]).toEqual(['local', 'local']);
    storage.isFull = false;
    await pass(5_000);
    expect([mine.stage, theirs.stage]).toEqual(['saved', 'saved']);
    expect(items(b)).toEqual(['x@a', 'y@a', 'z@a']);
    two.host.goOnline();
    await settle();
    expect([mine.stage, theirs.stage]).toEqual(['committed', 'committed']);
  });

  test('all say why the server refuses their updates, until it accepts them', async () => {
    const server = new TestServer(app);
    const { start, settle, pass } = profile({ server });
    server.space('room').isReadOnly = true;
    const [one, two] = [await start(), await start()];
    await one.open();
    const written = (await two.open()).mutate('put', put('x'), 1);
    await pass(1_000);
    const codes = (): unknown[] => [one, two].map(({ host }) => host.facts(ROOM)?.stalled?.code);
    expect([written.stage, ...codes()]).toEqual(['saved', 'forbidden', 'forbidden']);
    server.space('room').isReadOnly = false;
    two.host.goOffline();
    await settle();
    two.host.goOnline();
    await settle();
    expect([written.stage, ...codes()]).toEqual(['committed', undefined, undefined]);
  });

  test('all know which version of the app the server runs', async () => {
    const server = new TestServer(app);
    server.appVersion = 7;
    const { start, settle } = profile({ server });
    const all = [await start(), await start()];
    await settle();
    expect(all.map(({ host }) => host.machine.links[0]?.appVersion)).toEqual([7, 7]);
  });

  test('all know whether the server answers, even if no update is waiting', async () => {
    const server = new TestServer(app);
    const { start, settle, pass } = profile({ server });
    const all = [await start(), await start()];
    const online = (): boolean[] => all.map(({ host }) => new ReplicaHealth({
      storage: () => host.storage, unshared: () => host.unshared, links: () => host.machine.links,
      onChange: () => () => undefined,
    }).online);
    await settle();
    expect(online()).toEqual([true, true]);
    server.stop();
    await pass(3_000);
    expect(online()).toEqual([false, false]);
    const three = await start();
    all.push(three);
    expect(online()).toEqual([false, false, false]);
    server.isDown = false;
    all[0]?.host.hurry();
    await pass(2_000);
    expect(online()).toEqual([true, true, true]);
    // The tab that takes over the disk next never reaches the server.
    const told: (boolean | undefined)[] = [];
    three.host.machine.onHealthChange(() => told.push(online()[2]));
    const crashed = all[0]?.crash();
    server.stop();
    await crashed;
    await pass(3_000);
    expect(told.slice(told.indexOf(false))).not.toContain(true);
  });

  test('all know which spaces have no leader', async () => {
    const server = new TestServer(app);
    const { start, settle, pass } = profile({ server });
    const all = [await start(), await start()];
    for (const tab of all) await tab.open();
    await all[1]?.open('hall');
    const seen = (): unknown[] => all.flatMap(({ host }) =>
      [host.machine.links[0]?.leaderless, host.facts(ROOM)?.links[0]?.leaderless]);
    server.loseLeader('hall');
    await settle();
    expect(seen()).toEqual([['hall'], undefined, ['hall'], undefined]);
    server.leaderless.clear();
    server.loseLeader('room');
    await pass(1_000);
    expect(seen()).toEqual([['room'], ['room'], ['room'], ['room']]);
  });

  test('all say why a space has not loaded yet, and when it is empty', async () => {
    const server = new TestServer(app);
    const { start, settle, pass } = profile({ server });
    server.refuseHello = () => ({ code: 'token-expired', message: 'As told.' });
    const all = [await start(), await start()];
    for (const tab of all) await tab.open();
    await pass(9_000);
    const seen = (): unknown[] => all.map(({ host }) => {
      const { isLoaded, stalled } = host.facts(ROOM) ?? {};
      return [isLoaded, stalled?.code];
    });
    expect(seen()).toEqual([[false, 'token-expired'], [false, 'token-expired']]);
    server.refuseHello = undefined;
    all[0]?.host.hurry();
    await settle();
    expect(seen()).toEqual([[true, undefined], [true, undefined]]);
  });

  test('all say how many commits are missing, whichever tab learns it', async () => {
    const server = new TestServer(app);
    const { clock, start, settle, pass } = profile({ server });
    const there = await (await profile({ clock, server, seed: 50 }).start()).open();
    for (let i = 0; i < 6; i++) there.mutate('put', put(`y${i}`), 1);
    await pass(1_000);
    server.space('room').isTelling = false;
    const all = [await start(), await start()];
    for (const tab of all) await tab.open();
    const seen = (): unknown[] => all.map(({ host }) => {
      const { behind, isLoaded, stalled } = host.facts(ROOM) ?? {};
      return [behind, isLoaded, stalled?.code];
    });
    expect(seen()).toEqual([[6, false, undefined], [6, false, undefined]]);
    await pass(60_000);
    expect(seen()).toEqual([[6, false, 'no-progress'], [6, false, 'no-progress']]);
    server.space('room').isTelling = true;
    server.commit('room');
    await settle();
    expect(seen()).toEqual([[0, true, undefined], [0, true, undefined]]);
  });

  test('save everything when they close, even if the store is taken over again meanwhile', async () => {
    const storage = fillable(memory());
    const { start, settle, pass } = profile({ storage });
    storage.isFull = true;
    const one = await start();
    const a = await one.open();
    one.host.goOffline();
    const receipt = a.mutate('put', put('x'), 1);
    await pass(1_000);
    let closed: unknown;
    one.host.close((result) => { closed = result; });
    await settle();
    storage.isFull = false;
    await pass(5_000);
    expect(closed).toEqual({ ok: true, value: undefined });
    expect(receipt.stage).toBe('saved');
    const again = await (await start()).open();
    expect(items(again)).toEqual(['x@a']);
  });

  test('say why the last updates could not be saved when they close, whichever tab has the disk', async () => {
    const storage = fillable(memory());
    const { start, settle, pass } = profile({ storage });
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    one.host.goOffline();
    storage.isFull = true;
    a.mutate('put', put('x'), 1);
    b.mutate('put', put('y'), 2);
    await pass(1_000);
    const ends: string[] = [];
    for (const { host } of [two, one]) {
      host.close((result) => ends.push(result.ok ? 'saved' : result.error.message));
      await pass(closeTimeoutMs + 1_000);
    }
    expect(ends).toEqual([expect.stringContaining('store-full'), expect.stringContaining('It takes')]);
    // Nobody has the store open any more, so it can be opened alone.
    await settle();
    await promised<void>((done) => storage.open((opened) =>
      opened.ok ? opened.value.close(done) : done(opened)));
  });

  test('take over the store later if it cannot be opened at first, and report that once', async () => {
    const made = memory();
    let isBroken = false;
    const storage: Storage = {
      ...made,
      open: (done) => made.open(done),
      share: (done) => {
        if (!isBroken) return made.share?.(done);
        done({ ok: false, error: new OxbowError('store-newer', 'simulated') });
      },
    };
    const { start, settle, pass } = profile({ storage });
    const [one, two] = [await start(), await start()];
    await one.open();
    const b = await two.open();
    isBroken = true;
    await one.crash();
    const receipt = b.mutate('put', put('x'), 1);
    await pass(20_000);
    expect(receipt.stage).toBe('local');
    expect(two.reports).toEqual(['store-newer']);
    isBroken = false;
    await pass(20_000);
    await settle();
    expect(receipt.stage).toBe('committed');
  });

  test('can open a space even if the store is lost while it is read', async () => {
    const lost = failed(new OxbowError('store-lost', 'As told.'));
    let taken: Store | undefined;
    let isLost = false;
    const { start, settle } = profile({ storage: memoryWith((store) => {
      taken = store;
      const read = store.read.bind(store);
      store.read = (...asked) => {
        if (isLost) queueMicrotask(() => asked[2](lost));
        else read(...asked);
      };
      Object.assign(store, {
        renew: ((renewed) => queueMicrotask(() => {
          isLost = false;
          renewed(succeeded(undefined));
        })) satisfies Store['renew'],
      });
    }) });
    const { host } = await start();
    const answers: string[] = [];
    isLost = true;
    host.open('room', (opened) => answers.push(opened.ok ? 'opened' : opened.error.code));
    taken?.onLost?.(lost.error);
    await settle();
    expect(answers).toEqual(['opened']);
  });

  test('report an overdue update until it is saved, even after its tab has taken over the disk', async () => {
    let held: (() => void)[] | undefined;
    const { start, pass } = profile({ storage: memoryWith((store) => {
      const write = store.write.bind(store);
      store.write = (...asked) => {
        if (held !== undefined && JSON.stringify(asked[0]).includes('bump')) held.push(() => write(...asked));
        else write(...asked);
      };
    }) });
    const [leader, tab] = [await start(), await start()];
    const space = await tab.open();
    tab.host.goOffline();
    held = [];
    const receipt = space.mutate('bump', { id: 'n' }, 1);
    await pass(7_000);
    expect(tab.host.storage.failing?.code).toBe('leader-tab-silent');
    held = [];
    await leader.crash();
    await pass(500);
    expect(held).toHaveLength(1);
    expect([receipt.stage, tab.host.storage.failing?.code]).toEqual(['local', 'leader-tab-silent']);

    const told: unknown[] = [];
    tab.host.machine.onHealthChange(() => told.push(tab.host.storage.failing));
    for (const write of held.splice(0)) write();
    await pass(500);
    expect([receipt.stage, told.slice(-1)]).toEqual(['saved', [undefined]]);
  });

  test('report an update that they could not save until it is saved, even after losing the disk', async () => {
    const held: (() => void)[] = [];
    let broken: unknown;
    let isMended = false;
    const { start, pass } = profile({ storage: memoryWith((store) => {
      broken ??= store;
      const write = store.write.bind(store);
      store.write = (...asked) => {
        if (isMended || !JSON.stringify(asked[0]).includes('bump')) write(...asked);
        else if (store !== broken) held.push(() => write(...asked));
        else asked[1](failed(new OxbowError('store-failed', 'The disk is broken.')));
      };
    }) });
    const [first, second] = [await start(), await start()];
    const space = await first.open();
    first.host.goOffline();
    const receipt = space.mutate('bump', { id: 'n' }, 1);
    await pass(250);
    expect(first.host.storage.failing?.code).toBe('store-failed');
    for (let ms = 0; ms < 30_000 && first.host.isLeaderTab; ms += 250) await pass(250);
    expect(second.host.isLeaderTab).toBe(true);
    expect([receipt.stage, first.host.storage.failing?.code]).toEqual(['local', 'leader-tab-silent']);

    const told: unknown[] = [];
    first.host.machine.onHealthChange(() => told.push(first.host.storage.failing));
    isMended = true;
    for (const write of held.splice(0)) write();
    await pass(2_000);
    expect([receipt.stage, told.slice(-1)]).toEqual(['saved', [undefined]]);
  });

  /** The app has the receipt of a frozen tab's update, which a closed space has failed to save. */
  async function withPartedReceipt() {
    let isMended = false;
    const { server, start, settle, pass } = profile({ storage: memoryWith((store) => {
      const write = store.write.bind(store);
      store.write = (...asked) => {
        if (isMended || !JSON.stringify(asked[0]).includes('bump')) write(...asked);
        else asked[1](failed(new OxbowError('store-failed', 'The disk is broken.')));
      };
    }) });
    const first = await start();
    const second = await start();
    const author = await start();
    const space = await first.open();
    const authors = await author.open();
    server.stop();
    authors.mutate('bump', { id: 'n' }, 1);
    await settle();
    author.clock.freeze();
    const receipt = space.pending()[0]?.receipt;
    first.host.closeSpace(ROOM);
    for (let ms = 0; ms < 30_000 && first.host.isLeaderTab; ms += 250) await pass(250);
    await pass(lingerMs);
    expect([second.host.isLeaderTab, space.pending(), receipt?.stage]).toEqual([true, [], 'local']);
    isMended = true;
    server.isDown = false;
    return { first, second, author, receipt, pass };
  }

  test('learn the outcome of an update that another tab sends again, even in a closed space', async () => {
    const { first, author, receipt, pass } = await withPartedReceipt();
    author.clock.thaw();
    await pass(30_000);
    expect([receipt?.stage, first.host.machine.spaceIds]).toEqual(['committed', []]);
  });

  test('can forget a space although a tab that has crashed never sends its update again', async () => {
    const { first, second, author, pass } = await withPartedReceipt();
    tendStoredSpaces(second.host);
    await author.crash();
    const results: unknown[] = [];
    forget(first.host, ROOM, (result) => results.push(result));
    await pass(35_000);
    expect(results).toEqual([succeeded(undefined)]);
  });

  test.each(['store-failed', 'store-full'] as const)('keep reporting an unsaved update when the leader tab stops reporting %s', async (code) => {
    let broken: unknown;
    const { start, pass } = profile({ storage: memoryWith((store) => {
      broken ??= store;
      const write = store.write.bind(store);
      // The first leader tab fails to write the update, and the next one gets no answer.
      store.write = (...asked) => {
        if (!JSON.stringify(asked[0]).includes('bump')) write(...asked);
        else if (store === broken) asked[1](failed(new OxbowError(code, 'The disk is broken.')));
      };
    }) });
    const first = await start();
    const second = await start();
    const third = await start();
    const space = await third.open();
    first.host.goOffline();
    const receipt = space.mutate('bump', { id: 'n' }, 1);
    await pass(6_500);
    expect(third.host.storage.failing?.code).toBe(code);

    second.host.takeLead();
    for (let ms = 0; ms < 3_000; ms += 250) {
      await pass(250);
      expect([receipt.stage, third.host.storage.failing?.code]).toEqual(['local', 'leader-tab-silent']);
    }
    expect(second.host.isLeaderTab).toBe(true);
  });

  test('continue while the store does not answer, and lose or repeat nothing if it answers later', async () => {
    let held: (() => void)[] | undefined;
    const { start, settle, pass, server, storage } = profile({ storage: memoryWith((store) => {
      const write = store.write.bind(store);
      store.write = (...asked) => {
        if (held === undefined) write(...asked);
        else held.push(() => write(...asked));
      };
    }) });
    const tabs = [await start(), await start(), await start()] as const;
    const spaces = [];
    for (const tab of tabs) spaces.push(await tab.open());
    const [, b, c] = spaces;
    held = [];
    const receipts = [b?.mutate('bump', { id: 'n' }, 1)];
    await pass(20_000);
    expect(receipts[0]?.stage).toBe('committed');
    await tabs[0].crash();
    receipts.push(b?.mutate('bump', { id: 'n' }, 2));
    const late = await start();
    await pass(60_000);
    receipts.push((await late.open()).mutate('bump', { id: 'n' }, 3));
    await pass(2_000);
    for (const write of held.splice(0)) write();
    held = undefined;
    await pass(60_000);
    expect(receipts.map((receipt) => receipt?.stage)).toEqual(receipts.map(() => 'committed'));
    expect(c?.query((tx) => tx.counter.get('n')?.value)).toBe(3);
    for (const { host } of [tabs[1], tabs[2], late]) host.close(() => undefined);
    await settle();
    const after = await (await profile({ server, storage, seed: 50 }).start()).open();
    await pass(5_000);
    expect(after.query((tx) => tx.counter.get('n')?.value)).toBe(3);
  });

  test('keep updates that were reported as saved by a tab that could not open the store', async () => {
    const made = memory();
    let isThere = true;
    const { start, settle, pass } = profile({ storage: {
      ...made,
      open: (done) => made.open(done),
      share: (done) => {
        if (isThere) return made.share?.(done);
        queueMicrotask(() => done(failed(new OxbowError('store-unavailable', 'simulated'))));
      },
    } });
    // After this the profile exists on disk.
    const before = await start();
    (await before.open()).mutate('bump', { id: 'n' }, 1);
    await settle();
    before.host.close(() => undefined);
    await settle();
    isThere = false;
    const [one, two] = [await start(), await start()];
    await one.open();
    const space = await two.open();
    two.host.goOffline();
    await settle();
    const receipt = space.mutate('bump', { id: 'n' }, 2);
    await settle();
    expect([receipt.stage, one.host.storage.kind]).toEqual(['saved', 'memory']);
    isThere = true;
    await one.crash();
    await pass(5_000);
    two.host.goOnline();
    await pass(5_000);
    expect([receipt.stage, receipt.outcome]).toEqual(['committed', { kind: 'applied' }]);
    expect(space.query((tx) => tx.counter.get('n')?.value, { view: 'committed' })).toBe(2);
  });

  test('stay online when the tab that has the connection closes', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    await one.open();
    const b = await two.open();
    one.host.close(() => undefined);
    await settle();
    const receipt = b.mutate('put', put('y'), 2);
    await settle();
    expect(two.host.machine.isOnline).toBe(true);
    expect(receipt.stage).toBe('committed');
  });

  test('save everything when they close, and leave their number to the next tab', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    two.host.goOffline();
    await settle();
    const receipt = b.mutate('put', put('y'), 2);
    let closed: unknown;
    two.host.close((result) => { closed = result; });
    await settle();
    expect(closed).toEqual({ ok: true, value: undefined });
    expect(receipt.stage).toBe('saved');
    expect(items(a)).toEqual(['y@a']);
    const three = await start();
    const c = await three.open();
    expect(c.mutate('put', put('z'), 3).id).toEqual({ replica: `${a.profile}_1`, seq: 2 });
    one.host.close(() => undefined);
    await settle();
    three.host.goOnline();
    await settle();
    expect(c.pending()).toEqual([]);
    expect(items(c)).toEqual(['y@a', 'z@a']);
  });

  test('know all spaces with unsynced updates, whichever tab has them open', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    await two.open();
    one.host.goOffline();
    await settle();
    const other = await one.open('other');
    other.mutate('put', put('x'), 1);
    await settle();
    const spaces = async (tab: Tab) => {
      let named: readonly string[] = [];
      tab.host.spacesWithUpdates((all) => { named = [...all].sort(); });
      await settle();
      return named;
    };
    expect(await spaces(one)).toContain('other');
    expect(await spaces(two)).toEqual(['other', 'room']);
    // The space opens here, too, although only the other tab can read the disk.
    const brought = await two.open('other');
    expect(brought.pending().map(({ name, own }) => [name, own])).toEqual([['put', true]]);
  });

  test('send waiting updates of a space that no tab opens again', async () => {
    const { start, settle, server } = profile();
    const one = await start();
    one.host.goOffline();
    (await one.open()).mutate('put', put('x'), 1);
    await settle();
    await one.crash();
    const [two, three] = [await start(), await start()];
    await three.open('other');
    expect(server.space('room').primary.csn).toBe(1);
    expect(three.host.machine.spaceIds).toEqual(['other']);
    expect(items(await two.open())).toEqual(['x@a']);
  });

  /** Asks the tab to open a space, and notes the answer. */
  const asked = (tab: Tab, space: string): { answer: string } => {
    const told = { answer: 'none' };
    tab.host.open(space, (result) => { told.answer = result.ok ? 'open' : result.error.code; });
    return told;
  };

  test('can open other spaces after tabs with many open spaces were closed', async () => {
    const { start, settle, server } = profile();
    const [one, two, three] = [await start(), await start(), await start()];
    const opened = Array.from({ length: spacesOpenMax }, (_, i) => asked(two, `s${i}`));
    await settle();
    expect(new Set(opened.map(({ answer }) => answer))).toEqual(new Set(['open']));
    const refused = [asked(one, 'more'), asked(three, 'more')];
    await settle();
    expect(refused.map(({ answer }) => answer)).toEqual(['too-many-spaces', 'too-many-spaces']);

    (await two.open('s1')).mutate('put', put('x'), 1);
    await settle();
    two.host.goOffline();
    await settle();
    // This space would be closed first to make room, but the server does not have its update yet.
    (await two.open('s0')).mutate('put', put('y'), 2);
    two.host.close(() => undefined);
    await settle();
    const more = [asked(one, 'more'), asked(three, 'other')];
    await settle();
    expect(more.map(({ answer }) => answer)).toEqual(['open', 'open']);
    one.host.goOnline();
    await settle();
    expect(server.space('s0').primary.csn).toBe(1);
    const again = await three.open('s1');
    const receipt = again.mutate('put', put('z'), 3);
    await settle();
    expect([receipt.stage, items(again)]).toEqual(['committed', ['x@a', 'z@a']]);
    expect([one.reports, three.reports]).toEqual([[], []]);
  });

  test('keep a space open until the last of them has closed it, and can open it again', async () => {
    const { start, pass, server } = profile();
    const [one, two] = [await start(), await start()];
    await one.open();
    const room = await two.open();
    one.host.closeSpace(ROOM);
    const first = room.mutate('put', put('x'), 1);
    await pass(1_000);
    expect([first.stage, one.host.machine.spaceIds]).toEqual(['committed', ['room']]);
    const last = room.mutate('put', put('y'), 2);
    two.host.closeSpace(ROOM);
    await pass(1_000);
    expect([last.stage, one.host.machine.spaceIds, two.host.machine.spaceIds]).toEqual(['committed', [], []]);
    expect(server.heard).toContainEqual({ kind: 'leave', space: 'room' });
    const again = await two.open();
    const next = again.mutate('put', put('z'), 3);
    await pass(1_000);
    expect([next.stage, next.id.seq, items(again)]).toEqual(['committed', 3, ['x@a', 'y@a', 'z@a']]);
    expect([one.reports, two.reports]).toEqual([[], []]);
  });

  test('send the updates of a closed space even if the tab that has the disk crashes', async () => {
    const { start, pass, server } = profile();
    const [one, two] = [await start(), await start()];
    const room = await two.open();
    one.clock.freeze();
    const receipt = room.mutate('put', put('x'), 1);
    two.host.closeSpace(ROOM);
    await one.crash();
    await pass(3_000);
    expect([receipt.stage, server.space('room').primary.csn, two.host.machine.spaceIds]).toEqual(['committed', 1, []]);
  });

  test('keep only the spaces of their own app open after another tab has taken over the store', async () => {
    const { start, settle, pass } = profile();
    const [one, two] = [await start(), await start()];
    await one.open();
    await two.open('other');
    expect(one.host.machine.spaceIds).toEqual(['room', 'other']);
    one.clock.freeze();
    await pass(12_000);
    one.clock.thaw();
    await settle();
    await pass(3_000);
    expect(one.host.machine.spaceIds).toEqual(['room']);
  });

  test('get an error if the tab that has the disk cannot read a space, and may try again', async () => {
    const made = memory();
    let isBroken = false;
    const storage: Storage = {
      ...made,
      open: (done) => made.open(done),
      share: (done) => made.share?.((shared) => {
        if (!shared.ok) return done(shared);
        const store = shared.value;
        const read = store.read.bind(store);
        store.read = (collection, range, answer) => {
          if (!isBroken) return read(collection, range, answer);
          queueMicrotask(() => answer({ ok: false, error: new OxbowError('store-failed', 'simulated') }));
        };
        done(shared);
      }),
    };
    const { start, settle } = profile({ storage });
    const [one, two] = [await start(), await start()];
    await one.open();
    isBroken = true;
    const refused = asked(two, 'other');
    await settle();
    expect(refused.answer).toBe('store-failed');
    isBroken = false;
    const other = await two.open('other');
    const receipt = other.mutate('put', put('x'), 1);
    await settle();
    expect(receipt.stage).toBe('committed');
  });

  test('can each ask the browser to keep the store', async () => {
    const storage = memory();
    const share = storage.share?.bind(storage);
    let asked = 0;
    storage.share = (done) => share?.((result) => {
      if (result.ok) {
        const keep: Store['keep'] = (answer) => {
          asked++;
          queueMicrotask(() => answer({ ok: true, value: { persisted: true } }));
        };
        Object.assign(result.value, { keep });
      }
      done(result);
    });
    const { start, settle } = profile({ storage });
    await start();
    const two = await start();
    expect(two.host.storage.condition.persisted).not.toBe(true);
    let kept: boolean | undefined;
    two.host.keepStorage((result) => { kept = result.ok && result.value; });
    await settle();
    expect([kept, asked]).toEqual([true, 1]);
    expect(two.host.storage.condition.persisted).toBe(true);
  });

  test('show a conflict in every tab until it is dismissed in one, also after a restart', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    b.mutate('move', { id: 'none', shelf: 'a' }, 1);
    a.mutate('move', { id: 'none', shelf: 'b' }, 2);
    await settle();
    const listed = (space: SpaceReplica<App>) => space.conflicts().map(({ id }) => id.replica).sort();
    const both = [a.profile, `${a.profile}_1`];
    expect([listed(a), listed(b)]).toEqual([both, both]);
    const [first, second] = [...a.conflicts()].sort((x, y) => (x.id.replica < y.id.replica ? -1 : 1));
    if (first === undefined || second === undefined) throw new Error('two conflicts');
    // Each conflict is dismissed in the tab that did not write the update.
    a.dismiss(second.id);
    b.dismiss(first.id);
    await settle();
    expect([listed(a), listed(b)]).toEqual([[], []]);
    await one.crash();
    await two.crash();
    const later = await (await start()).open();
    expect(listed(later)).toEqual([]);
  });

  test('know the conflicts of a space as soon as the space is open', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    const a = await one.open();
    a.mutate('move', { id: 'none', shelf: 'b' }, 1);
    await settle();
    expect(a.conflicts()).toHaveLength(1);
    let listed: unknown;
    two.host.open('room', (result) => { listed = result.ok && result.value.conflicts(); });
    await settle();
    expect(listed).toEqual(a.conflicts());
  });

  test('never show a dismissed conflict again, even if the tab that has the disk crashes at once', async () => {
    const { start, settle, pass } = profile();
    const [one, next, two] = [await start(), await start(), await start()];
    const [, b] = [await one.open(), await two.open()];
    b.mutate('move', { id: 'none', shelf: 'a' }, 1);
    await settle();
    const [conflict] = b.conflicts();
    if (conflict === undefined) throw new Error('a conflict');
    b.dismiss(conflict.id);
    await one.crash();
    await pass(20_000);
    expect(b.conflicts()).toEqual([]);
    expect((await next.open()).conflicts()).toEqual([]);
  });

  test('never show a dismissed conflict again, even if the tab is closed in the same turn', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    b.mutate('move', { id: 'none', shelf: 'a' }, 1);
    await settle();
    const [conflict] = b.conflicts();
    if (conflict === undefined) throw new Error('a conflict');
    let closed: unknown;
    b.dismiss(conflict.id);
    two.host.close((result) => { closed = result; });
    await settle();
    expect([closed, a.conflicts()]).toEqual([{ ok: true, value: undefined }, []]);
  });

  test('learn the outcomes of their updates after they were frozen, even if the old commits are gone', async () => {
    const clock = new ManualClock();
    const server = new TestServer(app);
    const { start, settle, pass } = profile({ clock, server });
    const other = profile({ clock, server, seed: 50 });
    (await (await other.start()).open()).mutate('put', put('x'), 1);
    await other.settle();
    const room = server.space('room');
    room.keptFrom = 1;
    room.isCommitting = false;
    server.isDown = true;
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    const receipts = [
      b.mutate('move', { id: 'none', shelf: 'a' }, 1),
      b.mutate('move', { id: 'nobody', shelf: 'a' }, 2),
      b.mutate('put', put('y'), 3),
    ];
    await settle();
    two.clock.freeze();
    server.isDown = false;
    one.host.hurry();
    await pass(60_000);
    server.commit('room');
    await pass(120_000);
    const [dismissed, open] = a.conflicts();
    if (dismissed === undefined || open === undefined) throw new Error('two conflicts');
    a.dismiss(dismissed.id);
    two.clock.thaw();
    await pass(5_000);
    expect(receipts.map(({ outcome }) => outcome))
      .toEqual([{ kind: 'unknown' }, { kind: 'rejected', code: 'gone' }, { kind: 'applied' }]);
    expect(b.conflicts()).toEqual([open]);
  });

  test('can read right after the first commit of a space', async () => {
    const clock = new ManualClock();
    const { start, pass, server } = profile({ clock });
    const [one, two] = [await start(), await start()];
    await one.open();
    await two.open();
    await pass(500);
    const otherDevice = await profile({ clock, server, seed: 10 }).start();
    (await otherDevice.open()).mutate('put', put('x'), 1);
    await pass(500);
    let isRead = false;
    whenCurrent(two.host.machine, ROOM, () => { isRead = true; });
    await pass(500);
    expect(isRead).toBe(true);
  });

  test('cause no requests to the server after they have crashed', async () => {
    const { start, settle, pass, server } = profile();
    const [one, two] = [await start(), await start()];
    (await one.open()).mutate('put', put('x'), 1);
    await settle();
    await two.open();
    server.stop();
    whenCurrent(two.host.machine, ROOM, () => undefined);
    await pass(1_000);
    await two.crash();
    // Wait until the tab with the disk has given up the link.
    await pass(180_000);
    server.isDown = false;
    one.host.hurry();
    await pass(5_000);
    expect([one.host.machine.links[0]?.state, server.heard.filter(({ kind }) => kind === 'barrier')])
      .toEqual(['live', []]);
  });

  test('can be closed after a conflict was dismissed that the tab with the disk does not know', async () => {
    const { start, settle } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    b.mutate('move', { id: 'none', shelf: 'a' }, 1);
    await settle();
    const [conflict] = a.conflicts();
    if (conflict === undefined) throw new Error('a conflict');
    a.dismiss(conflict.id);
    await settle();
    // Now only this tab knows the conflict. In practice this can happen when all committed rows
    // arrive at once and another program has used the sequence number.
    b.insides.state.conflicts.put(conflict);
    b.dismiss(conflict.id);
    let closed: unknown;
    two.host.close((result) => { closed = result; });
    await settle();
    expect(closed).toEqual({ ok: true, value: undefined });
  });

  test('all get a new replica id if a copy of their store uses the old one, and each update happens once', async () => {
    const { clock, server, storage, start, settle, pass } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    a.mutate('bump', { id: 'n' }, 1);
    b.mutate('bump', { id: 'n' }, 2);
    await settle();
    const { profile: former } = a;
    const copy = profile({ clock, server, storage: await copyOf(storage), seed: 50 });
    one.host.goOffline();
    await settle();
    const receipts = [a, b, a, b].map((space, i) => space.mutate('bump', { id: 'n' }, 10 + i));
    await settle();
    // The two tabs of the copy have the same numbers as the two tabs here.
    for (const tab of [await copy.start(), await copy.start()]) {
      (await tab.open()).mutate('bump', { id: 'copied' }, 100);
    }
    await copy.pass(5_000);
    one.host.goOnline();
    await pass(180_000);
    expect(receipts.map(({ stage }) => stage)).toEqual(receipts.map(() => 'committed'));
    const total = (id: string) => [a, b].map((space) =>
      space.query((tx) => tx.counter.get(id)?.value ?? 0, { view: 'committed' }));
    expect([total('n'), total('copied')]).toEqual([[6, 6], [2, 2]]);
    expect([a.profile === former, a.profile === b.profile]).toEqual([false, true]);
    expect([a.replica, b.replica]).toEqual([a.profile, `${a.profile}_1`]);
    const more = b.mutate('bump', { id: 'n' }, 1_000);
    await pass(2_000);
    expect([more.stage, total('n')]).toEqual(['committed', [7, 7]]);
  });

  test.each([0, 1])('lose and repeat no update if another tab takes the number of tab %i', async (tabNumber) => {
    const { storage, start, settle, pass } = profile();
    const tabs = [await start(), await start()];
    const spaces = [];
    for (const tab of tabs) spaces.push(await tab.open());
    const receipts = spaces.map((space, i) => space.mutate('bump', { id: 'n' }, 1 + i));
    await settle();
    const none = () => undefined;
    const letGo = tabs[tabNumber]?.driver.lock(
      lockName(storage.sharedName, `seat:${tabNumber}`), 'steal', { held: none, taken: none, lost: none });
    // These updates are written before the tab learns that another tab has taken its number.
    receipts.push(...spaces.map((space, i) => space.mutate('bump', { id: 'n' }, 3 + i)));
    await settle();
    letGo?.();
    spaces.push(await (await start()).open());
    receipts.push(...spaces.map((space, i) => space.mutate('bump', { id: 'n' }, 5 + i)));
    await pass(180_000);
    expect(receipts.map(({ stage }) => stage)).toEqual(receipts.map(() => 'committed'));
    const total = (space: SpaceReplica<App>) => space.query((tx) => tx.counter.get('n')?.value);
    expect(spaces.map(total)).toEqual([7, 7, 7]);
    expect(new Set(spaces.map(({ replica }) => replica)).size).toBe(3);
    expect(tabs.map(({ host }) => host.storage.loss?.code))
      .toEqual([0, 1].map((of) => (of === tabNumber ? 'store-in-use' : undefined)));
    const ends: string[] = [];
    for (const { host } of tabs) {
      host.close((closed) => ends.push(closed.ok ? 'closed' : closed.error.code));
    }
    await settle();
    expect(ends).toEqual(['closed', 'closed']);
  });

  test('all learn which commits a restored server has lost, also after another tab has taken over the disk', async () => {
    const { start, settle, pass, server } = profile();
    const [one, two] = [await start(), await start()];
    const [a, b] = [await one.open(), await two.open()];
    a.mutate('put', put('x'), 1);
    await settle();
    b.mutate('put', put('y'), 2);
    a.mutate('put', put('z'), 3);
    await settle();
    // The third tab starts later and has none of the commits. Only the tab with the disk can tell
    // it of the loss.
    const three = await start();
    const c = await three.open();
    const restoreTo = async (csn: number, history: string): Promise<void> => {
      server.stop();
      server.space('room').primary.rollBack(csn, history);
      server.isDown = false;
      await pass(5_000);
    };
    const inbox = (space: SpaceReplica<App>) => space.conflicts()
      .map(({ id, outcome }) => `${id.replica.slice(a.profile.length)}/${id.seq} ${outcome.kind}`).sort();

    const former = a.profile;
    await restoreTo(1, 'two');
    expect([a.profile === former, b.profile === a.profile, c.profile === a.profile]).toEqual([false, true, true]);
    const told = ['/2 rolled-back', '_1/1 rolled-back'];
    expect([inbox(a), inbox(b), inbox(c)]).toEqual([told, told, told]);
    expect([items(a), items(b), items(c)]).toEqual([['x@a'], ['x@a'], ['x@a']]);

    const [record] = b.conflicts();
    if (record === undefined) throw new Error('nothing to ask for again');
    b.retry(record.id, undefined, 4);
    await settle();
    expect([items(a).length, inbox(a).length, inbox(c).length]).toEqual([2, 1, 1]);

    await one.crash();
    await pass(3_000);
    const leaderTab = [b, c].find(({ isLeaderTab }) => isLeaderTab);
    expect(leaderTab?.head.former).toContain(former);
    await restoreTo(0, 'three');
    // The retried update is lost again, and so is 'x', which has outlasted the first download.
    expect([inbox(b).length, inbox(c).length]).toEqual([3, 3]);
    expect(inbox(b)).toEqual(inbox(c));
    expect([...two.reports, ...three.reports]).not.toContain('updates-rolled-back');
  });
});

describe('large commits', () => {
  const save = async (space: SpaceReplica<App>, count: number, settle: () => Promise<void>): Promise<void> => {
    for (let rank = 0; rank < count; rank++) {
      const row = { id: 'note', shelf: 'a', rank, text: '.'.repeat(20_000) };
      space.mutate('put', row, 1);
      await settle();
    }
  };

  test('leave the memory of a tab that does not write to the disk', async () => {
    const { start, settle } = profile();
    const [leading, other] = [await (await start()).open(), await (await start()).open()];
    await save(leading, 200, settle);
    expect([other.csn, other.entriesAfter(0, 1)]).toEqual([200, 'trimmed']);
    expect(other.entriesAfter(120, 200)).toHaveLength(80);
  });

  test('of a tab that has gone are rolled back by a restore, after a later tab has trimmed the log', async () => {
    const { server, start, settle, pass } = profile();
    const first = await start();
    await save(await first.open(), 40, settle);
    await pass(3_000);
    const second = await start();
    const space = await second.open();
    await first.crash();
    await save(space, 40, settle);
    await pass(3_000);
    server.stop();
    await second.crash();
    server.history = 'two';
    server.space('room').primary.rollBack(0, 'two');
    server.isDown = false;
    const restored = await (await start()).open();
    await pass(1_000);
    expect(restored.conflicts().filter(({ outcome }) => outcome.kind === 'rolled-back')).toHaveLength(80);
  });
});

describe('a tab that cannot open the store', () => {
  const deadFor = ({ sharedName }: Shared): Shared => {
    const open: Shared['open'] = (done) => queueMicrotask(() => done(failed(new OxbowError('store-unavailable', 'dead'))));
    return { sharedName, open, share: open };
  };

  test.each(['from its start', 'after the leader tab has gone'])('and leads %s hands its work to a tab that can', async (when) => {
    const { storage, start, pass } = profile();
    const earlier = [await start(), await start()];
    earlier[0]?.host.goOffline();
    for (const [at, tab] of earlier.entries()) (await tab.open()).mutate('put', put(`disk${at}`), 1);
    await pass(1_000);
    await earlier[1]?.crash();
    if (when === 'from its start') await earlier[0]?.crash();
    const broken = await start(undefined, deadFor(storage));
    await earlier[0]?.crash();
    broken.host.goOffline();
    const inMemory = await broken.open();
    inMemory.mutate('put', put('memory'), 2);
    await pass(1_000);
    expect(broken.host.storage.loss?.code).toBe('store-unavailable');

    const sound = await start();
    await pass(20_000);
    expect([sound.host.isLeaderTab, broken.host.storage.loss]).toEqual([true, undefined]);
    expect(inMemory.stages.unshared.unsaved).toBe(0);
    await broken.crash();
    await sound.crash();
    const last = await (await start()).open();
    await pass(10_000);
    expect([items(last), last.pending().length]).toEqual([['disk0@a', 'disk1@a', 'memory@a'], 0]);
  });
});

describe('a user who was verified while the leader tab could not save', () => {
  test('stays the owner under the next leader tab, which saves for the others', async () => {
    const { storage, server, start, pass } = profile();
    server.isDown = true;
    const disk = fillable(storage, 'store-failed');
    const first = await start(undefined, disk);
    const second = await start();
    const third = await start();
    const space = await third.open();
    disk.isFull = true;
    server.isDown = false;
    first.host.hurry();
    await pass(1_000);
    expect(third.host.machine.user).toBe('ann');

    server.isDown = true;
    await first.crash();
    space.mutate('put', put('later'), 1);
    await pass(1_000);
    expect(second.host.isLeaderTab).toBe(true);
    expect(space.stages.unshared.unsaved).toBe(0);
    await second.crash();
    await third.crash();
    expect((await start()).host.machine.user).toBe('ann');
  });
});

describe('tabs of different releases', () => {
  test("name the SDK's version in their first messages, and work with tabs that don't", async () => {
    const { start, settle, storage } = profile();
    const named = new Set<string>();
    const withoutVersion: Retell = (json) => {
      const { sdkVersion, ...message } = JSON.parse(json) as { kind: string; sdkVersion?: string };
      if (sdkVersion === SDK_VERSION) named.add(message.kind);
      return JSON.stringify(message);
    };
    await start(undefined, storage, withoutVersion);
    const follower = await start(undefined, storage, withoutVersion);
    const receipt = (await follower.open()).mutate('put', put('x'), 1);
    await settle();
    expect(receipt.stage).toBe('committed');
    expect([...named].sort()).toEqual(['connect', 'lead', 'seek']);
  });

  test.each<[string, Retell]>([
    ['has no features in its welcome', (json) => json.replace(/,\\"features\\":\[.*?\]/, '')],
    ['has no version of the app in its status', (json) => json.replace(/,"appVersion":\d+/g, '')],
  ])('refuse a leader tab that %s, and take over the store without a loss', async (_, retell) => {
    const { start, pass, storage } = profile();
    const old = await start(undefined, storage, retell);
    old.host.goOffline();
    const before = await old.open();
    const unsent = before.mutate('put', put('x'), 1);
    const fresh = await start();
    expect(fresh.host.machine.links).toMatchObject([
      { state: 'refused', code: 'protocol-version', reason: expect.stringMatching(/too old.*eload the other tabs/) },
    ]);
    fresh.host.open('room', () => undefined);
    await pass(30_000);
    const room = await fresh.open();
    const later = room.mutate('put', put('y'), 2);
    await pass(1_000);
    expect([unsent.stage, later.stage]).toEqual(['committed', 'committed']);
    expect(items(room)).toEqual(['x@a', 'y@a']);
  });
});
