/** `@oxbow/sdk/files` against a real server. The tests mostly wait, so they run together. */
import { resolveObjectURL } from 'node:buffer';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import {
  destroyStorage, file, memory, openReplica, OxbowError, tabs, type SpaceId, type Storage,
} from '@oxbow/sdk/node';
import type { ChunkStore } from '@oxbow/sdk/storage';
import { describe, test, vi } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { album } from './album-app.js';
import { bytesOf, CHUNK, content, deviceWorld, until, type Device } from './device-world.js';

vi.setConfig({ maxConcurrency: 20 });

const here = ({ photos }: Device, ids: readonly string[]): boolean[] =>
  ids.map((id) => photos.state(id).hereBytes === photos.state(id).bytes);
const never = new Promise<never>(() => undefined);
const pause = (ms: number): Promise<unknown> => new Promise((done) => setTimeout(done, ms));

/** The folders of the copies in a `file()` storage. */
const places = (folder: string): string[] => {
  const root = join(folder, 'store.mdb-files');
  return existsSync(root) ? readdirSync(root).map((place) => join(root, place)) : [];
};

describe.concurrent('uploads', () => {
  test.for(['memory', 'file'])('a file that was added offline to %s reaches others after a restart, although its space stays closed', async (kind, { expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const storage = kind === 'file' ? file(join(world.folder, 'ann')) : memory();
    const ann = await world.device({ storage, offline: true });
    const contents = [content(250), content(CHUNK), content(0)];
    const ids = await Promise.all(contents.map((bytes) => ann.photos.add(new Blob([bytes]))));
    expect(await ann.photos.add(contents[0] ?? content(0))).toBe(ids[0]);
    const unsaved = kind === 'file' ? 0 : 3;
    expect(ann.team.health.files).toMatchObject({ unsynced: 3, unsaved, unsyncedBytes: 350 });
    await until(() => expect(ann.replica.health.files?.hereBytes).toBe(350));
    expect(await Promise.all(ids.map((id) => bytesOf(ann.photos.blob(id))))).toEqual(contents);
    await ann.replica.exportUnsynced();
    expect(ann.reports).toEqual(['files-left-out']);
    ann.team.close();
    await expect(ann.replica.forget('team')).rejects.toMatchObject({ code: 'space-unsynced' });
    await ann.replica.close({ discard: true });

    const { replica, reports } = await world.replica({ storage });
    const bob = await world.device({ user: 'reader' });
    await Promise.all(ids.map((id) => bob.photos.stored(id)));
    expect(await Promise.all(ids.map((id) => bytesOf(bob.photos.blob(id))))).toEqual(contents);
    await until(() => expect(replica.health.files?.unsynced).toBe(0));
    expect(reports).toEqual([]);
  });

  test('an upload that hangs delays no update and no small file, shows its progress, and goes on where it was cut', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const [ann, bob] = [await world.device(), await world.device({ user: 'bob' })];
    world.meddle = (what, pass) => (what === 'POST 7' ? never : pass());
    const video = await ann.photos.add(content(1_000));
    const sent: number[] = [];
    ann.photos.subscribe(video, ({ sentBytes }) => sent.push(sentBytes));
    await until(() => expect(ann.photos.state(video).sentBytes).toBe(900));
    await ann.team.mutate.put({ id: 'video', photo: video }).until('decided');
    await ann.photos.stored(await ann.photos.add(content(150)));
    await until(() => expect(bob.photos.state(video).server).toBe('coming'));
    await expect(bob.photos.blob(video, { timeoutMs: 0 })).rejects.toMatchObject({ code: 'file-missing' });
    expect(ann.replica.health.files).toMatchObject({ unsynced: 1, unsyncedBytes: 100 });

    ann.replica.goOffline();
    await pause(50);
    world.meddle = undefined;
    world.requests.length = 0;
    ann.replica.goOnline();
    await ann.photos.stored(video);
    expect(world.requests).toEqual(['POST list', 'POST 7', 'POST list']);
    expect(sent).toEqual([...sent].sort((a, b) => a - b));
    expect(sent.at(-1)).toBe(1_000);
  });

  test('what cannot be added or uploaded gives its code, and leaves nothing or waits', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished }, { limits: { spaceFileBytesMax: 300 } });
    const { photos, replica, team } = await world.device();
    await expect(photos.add(content(5_001))).rejects.toMatchObject({ code: 'file-too-large' });
    await expect(photos.add('text' as never)).rejects.toMatchObject({ code: 'bad-argument' });
    expect(() => photos.state('photo.jpg')).toThrow(expect.objectContaining({ code: 'bad-argument' }));
    const whole = new Blob([content(300)]);
    const changed = Object.assign(new Blob([whole]), {
      slice: (from: number, to: number) => (from > 0 ? undefined : whole.slice(from, to)),
    });
    await expect(photos.add(changed as Blob)).rejects.toMatchObject({ code: 'file-unreadable' });
    const abort = new AbortController();
    const adding = photos.add(content(5_000), { signal: abort.signal });
    abort.abort('enough');
    await expect(adding).rejects.toBe('enough');
    await until(() => expect(replica.health.files).toMatchObject({ unsynced: 0, hereBytes: 0 }));

    const large = await photos.add(content(301));
    await expect(photos.stored(large)).rejects.toMatchObject({ code: 'files-quota-used' });
    expect(replica.health.files?.unsynced).toBe(1);
    const reader = await world.device({ user: 'reader' });
    await expect(reader.photos.stored(await reader.photos.add(content(1))))
      .rejects.toMatchObject({ code: 'forbidden' });

    const waiting = photos.stored(`oxfile:1:${'0'.repeat(64)}`);
    team.close();
    await expect(waiting).rejects.toMatchObject({ code: 'space-not-open' });
    const plain = await openReplica({ app: { ...album, files: undefined }, storage: memory() });
    const space = await plain.open('team');
    expect(() => files(space)).toThrow(expect.objectContaining({ code: 'files-off' }));
    await plain.close({ discard: true });
  });

  test('a ticket that ends on the way is replaced without a failure', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished }, { limits: { fileTicketMs: 1_000 } });
    const ann = await world.device();
    let refusal: unknown;
    world.meddle = async (what, pass) => {
      if (what !== 'POST 0' || refusal !== undefined) return pass();
      await pause(1_100);
      const answer = await pass();
      refusal = await answer.clone().json();
      return answer;
    };
    const photo = await ann.photos.add(content(50));
    await ann.photos.stored(photo);
    expect(refusal).toMatchObject({ code: 'ticket-ended' });
    expect(world.requests[world.requests.indexOf('POST 0') + 1]).toBe('POST 0');
  });

  test('a device that has a file sends it again when the server has lost a chunk', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const { ids: [photo = ''], contents, replica } = await world.filled(250);
    await until(() => expect(replica.health.files?.unsynced).toBe(0));
    const root = join(world.folder, 'server', 'files');
    const chunk = readdirSync(root, { recursive: true, encoding: 'utf8' }).find((path) => path.endsWith('/1'));
    writeFileSync(join(root, chunk ?? ''), content(CHUNK));
    const ann = await world.device();
    expect(await bytesOf(ann.photos.blob(photo, { timeoutMs: 30_000 }))).toEqual(contents[0]);
  });

  test('a damaged chunk of an unsent file is reported, and a file that nothing names goes after a week', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const folder = join(world.folder, 'ann');
    const before = await world.device({ storage: file(folder), offline: true });
    const damaged = await before.photos.add(content(150));
    writeFileSync(join(places(folder)[0] ?? '', '1'), content(50));
    const [named, unnamed] = [await before.photos.add(content(9)), await before.photos.add(content(9))];
    before.team.mutate.put({ id: '1', photo: `See ![this](${named}) and ${damaged}.` });
    await before.replica.close();
    for (const path of places(folder).map((place) => join(place, 'note'))) {
      const note = JSON.parse(readFileSync(path, 'utf8')) as { usedAt: number };
      writeFileSync(path, JSON.stringify({ ...note, usedAt: note.usedAt - 8 * 86_400_000 }));
    }
    const ann = await world.device({ storage: file(folder), offline: true });
    await until(() => expect(here(ann, [damaged, named, unnamed])).toEqual([true, true, false]));
    ann.replica.goOnline();
    await until(() => expect(ann.replica.health.files).toMatchObject({ unsynced: 0, hereBytes: 9 }));
    expect(ann.reports).toEqual(['file-damaged']);
  });
});

describe.concurrent('reads', () => {
  test('a download is checked, goes on after a restart, and then works offline', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const { ids: [photo = ''], contents } = await world.filled(450);
    const storage = memory();
    const before = await world.device({ storage });
    await before.photos.stored(photo);
    world.meddle = async (what, pass) => (what === 'GET 2' ? new Response(content(CHUNK)) : pass());
    await expect(before.photos.blob(photo, { timeoutMs: 200 })).rejects.toMatchObject({ code: 'file-hash-wrong' });
    world.meddle = async () => new Response('<h1>Bad Gateway</h1>', { status: 502 });
    await expect(before.photos.blob(photo, { timeoutMs: 0 })).rejects.toMatchObject({ code: 'files-unavailable' });
    await before.replica.close({ discard: true });

    world.meddle = undefined;
    const ann = await world.device({ storage, offline: true });
    await expect(ann.photos.blob(photo)).rejects.toMatchObject({ code: 'files-unavailable' });
    ann.replica.goOnline();
    world.requests.length = 0;
    const both = [ann.photos.blob(photo), new Response(ann.photos.stream(photo)).blob()];
    expect(await Promise.all(both.map(bytesOf))).toEqual([contents[0], contents[0]]);
    expect(world.requests).toEqual(['GET 2', 'GET 3', 'GET 4']);
    ann.replica.goOffline();
    expect(await bytesOf(ann.photos.blob(photo))).toEqual(contents[0]);
  });

  test('a blob: URL has no type that runs a script', async ({ expect, onTestFinished }) => {
    const { photos } = await (await deviceWorld({ onTestFinished })).device({ offline: true });
    const id = await photos.add(new Blob(['<svg onload="alert(1)"/>'], { type: 'image/svg+xml' }));
    const types = ['image/svg+xml', 'text/html', undefined, 'image/png,text/html', 'IMAGE/PNG'];
    const urls = await Promise.all(types.map((type) => photos.url(id, { type })));
    expect(urls.map(({ url }) => resolveObjectURL(url)?.type))
      .toEqual([...Array<string>(4).fill('application/octet-stream'), 'image/png']);
    for (const { release } of urls) release();
    expect(urls.filter(({ url }) => resolveObjectURL(url))).toEqual([]);
  });
});

describe.concurrent('the cache', () => {
  test('the least recently used files go, but none that is kept, unsent, or named by an update or a conflict', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const { ids } = await world.filled(100, 100, 100, 100, 100, 100);
    const [, inUpdate = '', inConflict = '', usedAgain = ''] = ids;
    const ann = await world.device();
    const stop = ann.photos.keep((tx) => [tx.page.get('0')?.photo]);
    await until(() => expect(here(ann, ids)[0]).toBe(true));
    for (const id of ids) await ann.photos.blob(id).then(() => pause(2));
    await ann.team.mutate.begin({ id: '0', photo: inConflict }).until('decided');
    ann.replica.goOffline();
    ann.team.mutate.put({ id: 'new', photo: inUpdate });
    const unsent = await ann.photos.add(content(100));
    await pause(1_050);
    await ann.photos.blob(usedAgain);
    const all = [...ids, unsent];

    files(ann.team, { cacheBytes: 600 });
    await until(() => expect(here(ann, all)).toEqual([true, true, true, true, false, true, true]));
    files(ann.team, { cacheBytes: 0 });
    await until(() => expect(here(ann, all)).toEqual([true, true, true, false, false, false, true]));
    stop();
    await until(() => expect(here(ann, all)).toEqual([false, true, true, false, false, false, true]));
  });

  test('files of a closed space stay kept after a restart, and its other files make room', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const { ids } = await world.filled(300, 200);
    const storage = memory();
    const before = await world.device({ storage, cacheBytes: 250 });
    await before.photos.blob(ids[0] ?? '');
    expect(before.replica.health.files?.hereBytes).toBe(0);
    files(before.team, { cacheBytes: 500 }).keep((tx) => [tx.page.get('0')?.photo]);
    await until(() => expect(here(before, ids)).toEqual([true, false]));
    await before.photos.blob(ids[1] ?? '');
    await pause(100);
    await before.replica.close({ discard: true });

    const { replica } = await world.replica({ storage, offline: true });
    await files(await replica.open('other'), { cacheBytes: 500 }).add(content(400));
    await until(() => expect(replica.health.files?.hereBytes).toBe(700));
  });

  test('a full disk empties the cache for a new file, however slowly, and else gives store-full', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const { ids } = await world.filled(300);
    const folder = join(world.folder, 'ann');
    const real = file(folder);
    const chunks = real.chunks as ChunkStore;
    const full = new OxbowError('store-full', 'The disk is full.');
    const put: ChunkStore['put'] = (place, piece, bytes, done) => {
      const count = places(folder).flatMap((path) => readdirSync(path)).filter((name) => /\d/.test(name)).length;
      if (count < 4) chunks.put(place, piece, bytes, done);
      else queueMicrotask(() => done({ ok: false, error: full }));
    };
    const remove: ChunkStore['remove'] = (place, done) => void pause(1_500).then(() => chunks.remove(place, done));
    const storage: Storage = { open: (done) => real.open(done), chunks: { ...chunks, put, remove } };
    const ann = await world.device({ storage });
    await ann.photos.blob(ids[0] ?? '');
    ann.replica.goOffline();
    const own = await ann.photos.add(content(200));
    await expect(ann.photos.add(content(300))).rejects.toMatchObject({ code: 'store-full' });
    expect(here(ann, [...ids, own])).toEqual([false, true]);
    await until(() => expect(places(folder)).toHaveLength(1));
  });

  test('files go with forget, with the right to their space, and with destroyStorage', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const { ids: [photo = ''], team } = await world.filled(150);
    await team.mutate.put({ id: 'member guest' }).until('decided');
    const folder = join(world.folder, 'guest');
    const guest = await world.device({ user: 'guest', storage: file(folder) });
    await guest.photos.blob(photo);
    expect(places(folder)).toHaveLength(1);
    guest.team.close();
    await guest.replica.forget('team');
    await until(() => expect(places(folder)).toEqual([]));

    const photos = files(await guest.replica.open('team'));
    photos.keep(() => [photo]);
    await until(() => expect(photos.state(photo).hereBytes).toBe(150));
    world.meddle = () => never;
    const own = await photos.add(content(7));
    team.mutate.remove('member guest');
    await until(() => expect(places(folder)).toHaveLength(1));
    expect(photos.state(own).hereBytes).toBe(7);
    await guest.replica.close();
    await destroyStorage(file(folder));
    expect(existsSync(join(folder, 'store.mdb-files'))).toBe(false);
  });

  test('the files of a deleted space go from devices, and one that was added before is not sent', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const { ids: [photo = ''], replica } = await world.filled(150);
    const ann = await world.device();
    await ann.photos.blob(photo);
    ann.replica.goOffline();
    const own = await ann.photos.add(content(7));
    ann.team.mutate.put({ id: 'own', photo: own });
    await new Promise((done) => world.node.command({ kind: 'delete-space', name: 'team' as SpaceId }, done));
    world.requests.length = 0;
    ann.replica.goOnline();
    await until(() => expect(ann.replica.health.files).toMatchObject({ unsynced: 0, hereBytes: 7 }));
    await until(() => expect(replica.health.files?.hereBytes).toBe(0));
    expect(world.requests).toEqual([]);
    await until(() => expect(ann.team.conflicts).toHaveLength(1));
    ann.team.conflicts[0]?.retry();
    await ann.photos.stored(own);
  });
});

test.concurrent('an upload does not begin anew when its space is deleted on the way', async ({ expect, onTestFinished }) => {
  const world = await deviceWorld({ onTestFinished });
  const { photos, replica } = await world.filled(1);
  world.requests.length = 0;
  world.meddle = async (_what, pass) => {
    world.meddle = undefined;
    await new Promise((done) => world.node.command({ kind: 'delete-space', name: 'team' as SpaceId }, done));
    return pass();
  };
  await photos.add(content(7));
  await until(() => expect(replica.health.files?.hereBytes).toBe(0));
  expect(world.requests).toEqual(['POST list']);
});

test.concurrent('an upload does not begin anew with a ticket from after the deletion of its space', async ({ expect, onTestFinished }) => {
  const world = await deviceWorld({ onTestFinished });
  const { photos, replica, team } = await world.filled(1);
  world.requests.length = 0;
  world.meddle = async (_what, pass) => {
    world.meddle = undefined;
    await new Promise((done) => world.node.command({ kind: 'delete-space', name: 'team' as SpaceId }, done));
    // The old ticket is refused only when the space is open again, so the device gets a new one.
    await until(() => expect(team.query((tx) => tx.page.get('0'))).toBeUndefined());
    return pass();
  };
  await photos.add(content(7));
  await until(() => expect(replica.health.files?.hereBytes).toBe(0));
  expect(world.requests).toEqual(['POST list']);
});

test.concurrent('each tab adds, reads and keeps files, and the next leader tab goes on with an upload', async ({ expect, onTestFinished }) => {
  const world = await deviceWorld({ onTestFinished });
  const { ids: [kept = '', read = ''], contents, photos: bobs } = await world.filled(150, 150);
  const [storage, browser] = [memory(), new MemoryTabs()];
  const tab = (): Promise<Device> =>
    world.device({ storage, tabs: tabs({ driver: browser.tab((task) => void setTimeout(task)) }) });
  const [leaderTab, second] = [await tab(), await tab()];
  expect(await bytesOf(second.photos.blob(read))).toEqual(contents[1]);
  second.photos.keep((tx) => [tx.page.get('0')?.photo]);
  files(second.team, { cacheBytes: 0 });
  await until(() => expect(here(leaderTab, [kept, read])).toEqual([true, false]));

  world.meddle = (what, pass) => (what === 'POST 3' ? never : pass());
  const bytes = content(500);
  const video = await second.photos.add(bytes);
  await until(() => expect(second.photos.state(video).sentBytes).toBe(400));
  const third = await tab();
  expect(await bytesOf(third.photos.blob(video))).toEqual(bytes);
  expect(third.replica.health.files?.unsynced).toBe(1);
  world.meddle = undefined;
  world.requests.length = 0;
  // A replica in memory can't know that these tabs share its store, and its upload is hanging.
  await expect(leaderTab.replica.close()).rejects.toMatchObject({ code: 'close-unsaved', unconfirmed: { files: 1 } });
  await third.photos.stored(video);
  expect(world.requests).toEqual(['POST list', 'POST 3', 'POST list']);
  expect(await bytesOf(bobs.blob(video))).toEqual(bytes);
  await until(() => expect(here(third, [kept, video])).toEqual([true, false]));
  expect([...leaderTab.reports, ...second.reports, ...third.reports]).toEqual([]);
});
