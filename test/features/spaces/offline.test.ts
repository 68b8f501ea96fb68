/** `keepOffline` and `discard` with a real server. The tests mostly wait, so they run together. */
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server, tabs, type Replica, type SpaceId, type Transport } from '@oxbow/sdk/node';
import { keepOffline } from '@oxbow/sdk/offline';
import { openQuery } from '@oxbow/sdk/queries';
import { testServer } from '@oxbow/server/testing';
import { describe, test } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { readSummaries } from '../../../packages/sdk/src/features/stored-spaces/stored.js';
import { app as shop } from '../calls/shop-app.js';
import { album, type Album } from '../files/album-app.js';
import { bytesOf, content, deviceWorld, until } from '../files/device-world.js';
import { add, app as notes, notesIn } from '../../servers/set-back/app.js';
import { Stage } from '../../shared/stage/stage.js';

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, n) => `page/${n}`);
const machineOf = (replica: Replica<Album>) => replica[INSIDES].page.present.machine;
const tabOf = (locks: MemoryTabs) => tabs({ driver: locks.tab((task) => void setImmediate(task)) });

/** Commits a row with this id in each space. */
function write(replica: Replica<Album>, names: readonly string[], id: string): Promise<unknown> {
  return Promise.all(names.map(async (name) => {
    const space = await replica.open(name);
    await space.mutate.put({ id }).until('decided');
    space.close();
  }));
}

/** The ids of the rows that the device has of a space without asking the server. */
async function rowsOffline(replica: Replica<Album>, name: string): Promise<string[]> {
  replica.goOffline();
  const space = await replica.open(name);
  const ids = space.query((tx) => tx.page.all().map(({ id }) => id));
  space.close();
  return ids;
}

/** Records which spaces come into memory, and the most that are there at once. */
function watchMemory(replica: Replica<Album>) {
  const seen = { opened: [] as string[], most: 0 };
  const machine = machineOf(replica);
  machine.extend('observer', {
    onOpened: (space) => {
      seen.opened.push(space);
      seen.most = Math.max(seen.most, machine.spaces.size);
    },
  });
  return seen;
}

describe.concurrent('keepOffline', () => {
  // This test runs alone: if the list of heads takes three seconds, the check of closed spaces
  // begins, and opens spaces that have not changed.
  test('downloads a few spaces at a time, and after a restart only those that have changed', { concurrent: false }, async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const names = namesOf(60);
    const { replica: bob } = await world.replica({ user: 'bob' });
    await write(bob, names, 'a');
    const storage = memory();
    const before = await world.replica({ storage });
    const memoryBefore = watchMemory(before.replica);
    expect(await keepOffline(before.replica, [...names, 'page/empty']).whenCurrent())
      .toEqual({ total: 61, available: 61, waiting: 0, refused: [], current: true, stalled: undefined });
    expect(memoryBefore.most).toBeLessThanOrEqual(16);
    await before.replica.close({ discard: true });

    await write(bob, ['page/7', 'page/30'], 'b');
    const { replica, reports } = await world.replica({ storage, offline: true });
    const { opened } = watchMemory(replica);
    const kept = keepOffline(replica, names);
    await until(() => expect(kept.get()).toMatchObject({ available: 60, current: false, stalled: { code: 'offline' } }));
    expect([kept.stateOf('page/7'), kept.stateOf('other')]).toEqual(['stored', undefined]);
    replica.goOnline();
    await kept.whenCurrent();
    expect(opened.sort()).toEqual(['page/30', 'page/7']);

    await write(bob, ['page/8'], 'c');
    await until(() => expect([opened.length, kept.stateOf('page/8')]).toEqual([3, 'current']));
    expect(await rowsOffline(replica, 'page/7')).toEqual(['a', 'b']);
    expect(await rowsOffline(replica, 'page/8')).toEqual(['a', 'c']);
    expect([...before.reports, ...reports]).toEqual([]);
  });

  test('says so if the server ignores the list of names', async ({ expect, onTestFinished }) => {
    const { url } = await deviceWorld({ onTestFinished });
    const real = server(url, { token: 'ann' });
    const withoutEdits: Transport = {
      ...real,
      connect: (events, address) => real.connect(
        { ...events, received: (frame) => events.received(frame.replace(/,"edits":\d+/, '')) }, address),
    };
    const replica = await openReplica({ app: album, user: 'ann', storage: memory(), sync: [withoutEdits] });
    onTestFinished(() => replica.close({ discard: true }));
    const kept = keepOffline(replica, ['page/1']);
    await until(() => expect(kept.get()).toMatchObject({ current: false, stalled: { code: 'server-outdated' } }));
  });

  test('works from a tab that does not have the store, and goes on when the leader tab closes', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const names = namesOf(40);
    const { replica: bob } = await world.replica({ user: 'bob' });
    await write(bob, names, 'a');
    const [storage, locks] = [memory(), new MemoryTabs()];
    const tab = async () => (await world.replica({ storage, tabs: tabOf(locks) })).replica;
    const [first, second, third] = [await tab(), await tab(), await tab()];
    const inThird = watchMemory(third);
    const inFirst = watchMemory(first);
    const kept = keepOffline(third, names);
    await until(() => expect(inFirst.opened).not.toEqual([]));
    await first.close({ discard: true });
    expect(await kept.whenCurrent()).toMatchObject({ available: 40 });
    expect(inThird.opened).toEqual([]);

    await second.forget('page/3');
    await write(bob, ['page/4'], 'b');
    await kept.whenCurrent();
    expect(await rowsOffline(third, 'page/3')).toEqual(['a']);
    expect(await rowsOffline(third, 'page/4')).toEqual(['a', 'b']);
  });

  test('follows a live query, and deletes a copy when its right ends or it is erased', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const names = namesOf(4);
    const { replica: bob } = await world.replica({ user: 'bob' });
    await write(bob, [...names, 'tree'], 'member guest');
    const tree = await bob.open('tree');
    for (const id of names) await tree.mutate.put({ id }).until('decided');
    const { replica } = await world.replica({ user: 'guest' });
    const ownTree = await replica.open('tree');
    await ownTree.read(() => undefined, { timeoutMs: 60_000 });
    const kept = keepOffline(replica, ownTree.live((tx) =>
      tx.page.all().map(({ id }) => id).filter((id) => id.startsWith('page/'))));
    expect(await kept.whenCurrent()).toMatchObject({ total: 4, available: 4 });

    const expel = async (name: string) =>
      (await bob.open(name)).mutate.remove('member guest').until('decided');
    await expel('page/0');
    await tree.mutate.remove('page/0').until('decided');
    await until(async () => expect(await replica.stored()).not.toContain('page/0'));
    await expel('page/1');
    // reason: test data may use any text as an id.
    await new Promise((done) => world.node.command({ kind: 'delete-space', name: 'page/2' as SpaceId }, done));
    expect(await kept.whenCurrent()).toMatchObject({
      total: 3, available: 1,
      refused: [{ space: 'page/1', code: 'access-ended' }, { space: 'page/2', code: 'access-ended' }],
    });
    expect(await replica.stored()).toEqual(['page/3', 'tree']);

    await write(bob, ['page/1'], 'member guest');
    expect(await kept.whenCurrent()).toMatchObject({ available: 2, refused: [{ space: 'page/2' }] });
  });

  test('drops the rows of a space that is erased after it has left the list', async ({ expect, onTestFinished }) => {
    const stage = await Stage.start(notes, { onTestFinished });
    const [ann, bob] = [await stage.device('ann'), await stage.device('bob')];
    await add(await ann.open('page'), 'personal data');
    const index = await bob.open('index');
    const kept = keepOffline(bob, index.live((tx) => (tx.note.has('deleted') ? [] : ['page'])));
    await kept.whenCurrent();
    await add(index, 'deleted');
    await until(() => expect(kept.get().total).toBe(0));
    const storedCsn = () => new Promise((resolve) => readSummaries(bob[INSIDES].page.present, (read) =>
      resolve(read.ok && [...read.value].find(([space]) => space === 'page')?.[1].rows?.csn)));
    const before = await storedCsn();
    await stage.deleteSpace('page');
    await until(async () => expect(await storedCsn()).not.toBe(before));
    bob.goOffline();
    expect(notesIn(await bob.open('page'))).toEqual([]);
  });

  test.for(['a single server', 'partitions'] as const)('deletes the closed spaces that reauthorize takes away, on %s', async (kind, { expect, onTestFinished }) => {
    let pattern = '*';
    const stage = await Stage.start(shop, { kind, onTestFinished, rightsOf: () => ({ [pattern]: 'rw' }) });
    const [ann, bob] = [await stage.device('ann'), await stage.device('bob')];
    const names = ['home', ...namesOf(20)];
    // A forbidden query must not replace the link on which the rights were taken.
    openQuery(bob, 'total', { spaces: ['page/0'] });
    await Promise.all(names.map(async (name) => (await ann.open(name)).mutate.hidden().until('decided')));
    const kept = keepOffline(bob, names);
    await kept.whenCurrent();
    await until(() => expect(bob[INSIDES].page.present.machine.spaces.size).toBe(0));
    pattern = 'home';
    await stage.server.reauthorize('bob');
    const { refused } = await kept.whenCurrent();
    expect(refused.map(({ space }) => space)).toEqual(namesOf(20));
    expect(await bob.stored()).toEqual(['home']);

    pattern = '*';
    await stage.server.reauthorize('bob');
    expect(await kept.whenCurrent()).toMatchObject({ available: 21, refused: [] });
  });

  test('deletes the first rows of a space if the right ends before their head is heard of', async ({ expect, onTestFinished }) => {
    let pattern = '*';
    const stage = await Stage.start(shop, { onTestFinished, rightsOf: () => ({ [pattern]: 'rw' }) });
    const bob = await stage.device('bob');
    const { machine } = bob[INSIDES].page.present;
    await keepOffline(bob, ['page']).whenCurrent();
    // The server's answers are held up, so the head stays absent.
    machine.extend('observer', { frames: { heads: () => true } });
    const page = await bob.open('page');
    await page.mutate.hidden().until('decided');
    page.close();
    await until(() => expect(machine.spaces.size).toBe(0));
    expect(await bob.stored()).toEqual(['page']);

    pattern = 'home';
    await stage.server.reauthorize('bob');
    await until(async () => expect(await bob.stored()).toEqual([]));
  });

  test('does not call a copy current that has commits which the server has lost', async ({ expect, onTestFinished }) => {
    const stage = await Stage.start(notes, { onTestFinished });
    const addTo = async (names: readonly string[], id: string): Promise<void> => {
      const author = await stage.device('ann');
      for (const name of names) await add(await author.open(name), id);
      await author.close({ discard: true });
    };
    const names = ['unharmed', 'shorter', 'as-long'];
    await addTo(names, 'old');
    const copy = await stage.copyData();
    const right = stage.data;
    await addTo(['shorter', 'as-long'], 'lost');
    const bob = await stage.device('bob');
    const kept = keepOffline(bob, names);
    await kept.whenCurrent();
    bob.goOffline();
    await stage.restartOn(copy);
    await addTo(['as-long'], 'new');
    bob.goOnline();
    await until(() => expect(kept.get()).toMatchObject({ waiting: 2, current: false, stalled: { code: 'history-ahead' } }));
    await until(() => expect(names.map(kept.stateOf)).toEqual(['current', 'stored', 'stored']));

    await stage.restartOn(right);
    expect(await kept.whenCurrent()).toMatchObject({ current: true });
    await until(() => expect(bob.unfinished).toEqual([]));
  });

  test('keeps the files beyond the budget, and knows that after a restart', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const { ids, contents, team, photos } = await world.filled(250, 120);
    const storage = memory();
    const before = await world.replica({ storage });
    files(await before.replica.open('other'), { cacheBytes: 10 });
    expect(await keepOffline(before.replica, ['team'], { files: true }).whenCurrent()).toMatchObject({ available: 1 });
    await before.replica.close({ discard: true });

    const { replica, reports } = await world.replica({ storage, offline: true });
    const kept = keepOffline(replica, ['team'], { files: true });
    await until(() => expect(kept.get().available).toBe(1));
    const here = files(await replica.open('team'), { cacheBytes: 10 });
    expect(await Promise.all(ids.map((id) => bytesOf(here.blob(id))))).toEqual(contents);

    const photo = await photos.add(content(330));
    await Promise.all([team.mutate.put({ id: '0', photo }).until('decided'), photos.stored(photo)]);
    replica.goOnline();
    await kept.whenCurrent();
    await until(() => expect(replica.health.files?.hereBytes).toBe(330 + 120));
    expect([...before.reports, ...reports]).toEqual([]);
  });

  test('asks for a new token when a new name is forbidden, and deletes nothing for a token', async ({ expect, onTestFinished }) => {
    let readable = ['page/0'];
    const world = await testServer({
      app: album,
      rights: (user) => Object.fromEntries((user === 'bob' ? ['*'] : readable).map((name) => [name, 'rw'])),
    });
    onTestFinished(world.close);
    await write(await world.device('bob'), namesOf(2), 'a');
    const storage = memory();
    const ann = await world.device('ann', { storage, onReport: () => undefined });
    await keepOffline(ann, ['page/0']).whenCurrent();
    readable = ['page/1'];
    const kept = keepOffline(ann, ['page/1']);
    await until(() => expect(kept.stateOf('page/1')).toBe('current'));
    expect(await keepOffline(ann, ['page/0']).whenCurrent())
      .toMatchObject({ available: 0, refused: [{ space: 'page/0', code: 'forbidden' }] });
    expect(await rowsOffline(ann, 'page/0')).toEqual(['a']);
  });

  test('does not wait for a file that was never uploaded, and fetches it when it is', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const bob = await world.device({ user: 'bob' });
    let allow = (): void => undefined;
    const allowed = new Promise<void>((resolve) => { allow = resolve; });
    world.meddle = (what, pass) => (what.startsWith('POST') ? allowed.then(pass) : pass());
    const photo = await bob.photos.add(content(150));
    await bob.team.mutate.put({ id: 'a', photo }).until('decided');
    const { replica } = await world.replica();
    expect(await keepOffline(replica, ['team'], { files: true }).whenCurrent()).toMatchObject({ available: 1 });
    allow();
    await until(() => expect(replica.health.files?.hereBytes).toBe(150));
  });

  test('keeps its copies for a new version of the app that starts offline', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    await write((await world.replica({ user: 'bob' })).replica, ['page/0'], 'a');
    const storage = memory();
    const before = await world.replica({ storage });
    await keepOffline(before.replica, ['page/0']).whenCurrent();
    await before.replica.close({ discard: true });
    const replica = await openReplica<Album>({ app: { ...album, version: 2 }, storage });
    onTestFinished(() => replica.close({ discard: true }));
    const kept = keepOffline(replica, ['page/0']);
    await until(() => expect(kept.get().available).toBe(1));
    expect(await rowsOffline(replica, 'page/0')).toEqual(['a']);
  });

  test('refuses bad arguments, and ends a wait when it is stopped or the replica closes', async ({ expect }) => {
    const replica = await openReplica({
      app: album, storage: memory(), offline: true
    });
    // @ts-expect-error: a name instead of a list
    expect(() => keepOffline(replica, 'page/1')).toThrow(expect.objectContaining({ code: 'bad-argument' }));
    expect(() => keepOffline(replica, ['a b'])).toThrow(expect.objectContaining({ code: 'bad-space' }));
    expect(() => keepOffline(replica, ['page/*'])).toThrow(expect.objectContaining({ code: 'bad-space' }));
    expect(() => keepOffline(replica, namesOf(50_001))).toThrow(expect.objectContaining({ code: 'too-many-spaces' }));
    const kept = keepOffline(replica, ['a']);
    const waiting = kept.whenCurrent();
    kept.stop();
    await expect(waiting).rejects.toMatchObject({ code: 'offline-stopped' });
    const closed = expect(keepOffline(replica, ['a']).whenCurrent()).rejects.toMatchObject({ code: 'replica-closed' });
    await replica.close({ discard: true });
    await closed;
  });
});

test('discard deletes the updates and files of a lost space, and later work elsewhere goes on', async ({ expect, onTestFinished }) => {
  const world = await deviceWorld({ onTestFinished });
  const { replica: bob } = await world.replica({ user: 'bob' });
  await write(bob, ['team', 'home'], 'member guest');
  const storage = memory();
  const guest = await world.device({ user: 'guest', storage });
  const home = await guest.replica.open('home');
  await Promise.all([guest.team, home].map((space) => space.read(() => 0, { timeoutMs: 60_000 })));
  guest.replica.goOffline();
  const photo = await guest.photos.add(content(150));
  guest.team.mutate.put({ id: 'draft', photo });
  guest.team.mutate.send({ to: 'home', page: { id: 'sent' } });
  const later = home.mutate.put({ id: 'later' });
  guest.team.close();
  await (await bob.open('team')).mutate.remove('member guest').until('decided');
  guest.replica.goOnline();
  await until(() => expect(guest.replica.unfinished).toContainEqual(
    expect.objectContaining({ space: 'team', pending: 2, files: 1, lost: true })));

  await guest.replica.discard('team');
  expect(guest.replica.unfinished?.map(({ space }) => space)).not.toContain('team');
  expect(await later.until('committed')).toMatchObject({ kind: 'applied' });
  await until(() => expect(guest.replica.unfinished).toEqual([]));
  expect(guest.replica.health).toMatchObject({ unsynced: 0, conflicts: 0, files: { unsynced: 0, hereBytes: 0 } });
  expect(home.query((tx) => tx.page.all().map(({ id }) => id))).toEqual(['later', 'member guest']);
  await guest.replica.close({ discard: true });
  const { replica } = await world.replica({ user: 'guest', storage, offline: true });
  expect([await replica.stored(), replica.health.unsynced]).toEqual([['home'], 0]);
});
