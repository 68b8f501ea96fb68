/** Files in a real S3 store. All its tests are in one file, because it takes seconds to start. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { LinkProxy } from '../../../../../test/servers/cluster/link-proxy.js';
import { copyData } from '../../../../../test/shared/stage/copy-data.js';
import { inParallel } from '../../backup/in-parallel.js';
import { S3Bucket } from '../../drivers/files/s3-bucket.js';
import { resolveS3, type S3Options } from '../../drivers/files/s3-options.js';
import { S3Owner } from '../../drivers/files/s3-owner.js';
import { S3Store } from '../../drivers/files/s3-store.js';
import { S3Server } from '../../drivers/files/testing/s3-server.js';
import { refusalOf } from '../../drivers/testing/file-client.js';
import { query } from '../../engine/postgres/testing/postgres-server.js';
import { SharedPostgres } from '../../engine/postgres/testing/shared-postgres.js';
import { spaceKey } from '../../files/chunk-store.js';
import { chunkStoreLaws, folderOf, promised } from '../../files/testing/chunk-store-laws.js';
import { ends, filesBelow, newFile, newSite } from './testing/files-site.js';

let s3: S3Server;
let database: SharedPostgres;
beforeAll(async () => {
  [s3, database] = await Promise.all([S3Server.start(), SharedPostgres.join()]);
  await s3.untilWritable();
});
afterAll(() => Promise.all([s3.close(), database.close()]));

const KEY = 'a-secret-for-the-tickets-of-this-test';
const UNAVAILABLE = { code: 'files-unavailable' };
const folder = folderOf('team');

async function bucketAt(place: S3Options, callMs?: number): Promise<S3Bucket> {
  const bucket = await S3Bucket.open(resolveS3(place), callMs);
  onTestFinished(() => bucket.close());
  return bucket;
}

async function proxied() {
  const proxy = await LinkProxy.start(s3.port);
  onTestFinished(() => proxy.close());
  return { proxy, place: s3.newPlace(proxy.port) };
}

const chunksOf = async (place: S3Options, space: string): Promise<string[]> =>
  (await s3.keysIn(place)).filter((key) => key.startsWith(`${spaceKey(folderOf(space).space)}/`));

describe('the store', () => {
  chunkStoreLaws(async () => new S3Store(await bucketAt(s3.newPlace())));

  test('a folder may have more pieces than one request lists or deletes', async () => {
    const place = s3.newPlace();
    const store = promised(new S3Store(await bucketAt(place)));
    await inParallel([...Array(1_001).keys()], (piece) => store.put(folder, piece, ''));
    expect(await store.pieces(folder)).toHaveLength(1_001);
    await store.deleteFolder(folder);
    expect(await s3.keysIn(place)).toEqual([]);
  });

  test('a wrong key, a wrong bucket and a silent store are errors, and never look like a missing chunk', async () => {
    const { proxy, place } = await proxied();
    const get = async (options: S3Options, callMs?: number) =>
      promised(new S3Store(await bucketAt(options, callMs))).get(folder, 0);
    await expect(get({ ...place, credentials: { ...place.credentials, secretAccessKey: 'wrong' } }))
      .rejects.toThrow(/SignatureDoesNotMatch/);
    await expect(get({ ...place, url: 's3://no-such-bucket' })).rejects.toThrow(/NoSuchBucket/);
    proxy.cut();
    await expect(get(place, 100)).rejects.toMatchObject(UNAVAILABLE);
  });

  test('of clusters that start at once, only one gets the bucket', async () => {
    const bucket = await bucketAt(s3.newPlace());
    const owners = ['a', 'b', 'c'].map((id) => new S3Owner(bucket, { cluster: () => id, passesOn: true }));
    expect((await Promise.all(owners.map((owner) => owner.isOwn()))).filter(Boolean)).toHaveLength(1);
  });

  test.each([true, false])('a node passes the bucket on to a new id only if it may: %s', async (passesOn) => {
    let id = 'old';
    const owner = new S3Owner(await bucketAt(s3.newPlace()), { cluster: () => id, passesOn });
    expect(await owner.isOwn()).toBe(true);
    id = 'new';
    expect(await owner.isOwn()).toBe(passesOn);
  });
});

test('a restored trial reads the files of the original, and changes nothing until it adopts them', async () => {
  const { path, serve } = newSite();
  const place = s3.newPlace();
  const original = await serve({ data: path('data'), files: { s3: place } });
  const photo = await (await original.member('team')).add('photo');
  await (await original.member('other')).add('photo');
  expect(await ends(0, 'cluster', 'doctor', ...original.door)).toContain('(files-store)');
  await ends(0, 'backup', '--to', path('a.backup'), '--without-files', ...original.door);
  await (await original.member('team')).add('later');
  expect(await ends(0, 'restore', '--from', path('a.backup'), '--data', path('trial'), '--files-store', place.url, ...s3.flagsOf(place)))
    .toContain('0 restored, 2 were there already');

  const trial = await serve({ data: path('trial'), files: { s3: place } });
  const { files } = await trial.member('team');
  expect(await files.download(photo.id)).toEqual(photo.bytes);
  await expect(files.upload(newFile())).rejects.toThrow('503 files-unavailable');
  expect(await ends(1, 'cluster', 'doctor', ...trial.door)).toContain('(files-store-foreign)');
  expect(await ends(2, 'space', 'delete', 'team', '--yes', ...trial.door)).toContain('belongs to another cluster');
  expect(await chunksOf(place, 'team')).toHaveLength(8);

  await ends(1, 'files', 'adopt', ...trial.door);
  await ends(0, 'files', 'adopt', '--yes', ...trial.door);
  await ends(0, 'files', 'sweep', 'team', ...trial.door);
  expect(await chunksOf(place, 'team')).toEqual([]);
  await (await trial.member('other')).add('new');
  await original.server.close();
  const stopped = ['space', 'delete', 'other', '--yes', '--files-store', place.url, ...s3.flagsOf(place)];
  await ends(2, ...stopped, '--data', path('data'));
  expect(await chunksOf(place, 'other')).toHaveLength(8);
  await trial.server.close();
  await ends(0, ...stopped, '--data', path('trial'));
  expect((await s3.keysIn(place)).filter((key) => !key.startsWith('generation-'))).toEqual(['owner']);
});

describe('a server on copied data', () => {
  const PATIENT = { timeout: 60_000 };
  const COPIED = 'its data was copied';

  async function generationIn(place: S3Options): Promise<number> {
    const key = (await s3.keysIn(place)).find((name) => name.startsWith('generation-'));
    return key === undefined ? 0 : Number(Buffer.from(await (await bucketAt(place)).get(key) ?? []).toString());
  }

  async function stoppedOriginal() {
    const { path, serve } = newSite();
    const place = s3.newPlace();
    const start = (name: string) => serve({ data: path(name), files: { s3: place } });
    const original = await start('data');
    const photo = await (await original.member('team')).add('photo');
    await expect.poll(() => generationIn(place), PATIENT).toBeGreaterThan(0);
    await original.server.close();
    return { path, place, start, photo };
  }

  test('deletes nothing in the bucket until it adopts it, even if it starts first', async () => {
    const { path, place, start, photo } = await stoppedOriginal();
    for (const name of ['copy', 'stopped']) copyData(path('data'), path(name));
    const copy = await start('copy');
    expect(await ends(2, 'space', 'delete', 'team', '--yes', ...copy.door)).toContain(COPIED);
    expect(await ends(1, 'cluster', 'doctor', ...copy.door)).toContain('(files-data-copied)');
    expect(copy.events).toContain('files-failed');
    const stopped = ['--data', path('stopped'), '--files-store', place.url, ...s3.flagsOf(place)];
    expect(await ends(2, 'space', 'delete', 'team', '--yes', ...stopped)).toContain(COPIED);

    const before = await generationIn(place);
    const original = await start('data');
    expect(await (await original.member('team')).files.download(photo.id)).toEqual(photo.bytes);
    await expect.poll(() => generationIn(place), PATIENT).toBeGreaterThan(before);
    await ends(0, 'files', 'adopt', '--yes', ...copy.door);
    await ends(0, 'files', 'sweep', 'team', ...copy.door);
    expect(await chunksOf(place, 'team')).toEqual([]);
    expect(await ends(1, 'cluster', 'doctor', ...original.door)).toContain('(files-data-copied)');
  });

  test('is recognised by its generation if its site is the same, as on an image of the disk', async () => {
    const { path, place, start } = await stoppedOriginal();
    const image = readFileSync(path('data/files-generation.json'), 'utf8');
    const { generation } = JSON.parse(image) as { generation: number };
    const original = await start('data');
    await expect.poll(() => generationIn(place), PATIENT).toBeGreaterThan(generation);
    await original.server.close();
    writeFileSync(path('data/files-generation.json'), image);
    expect(await ends(2, 'space', 'delete', 'team', '--yes', ...(await start('data')).door)).toContain(COPIED);
    expect(await chunksOf(place, 'team')).toHaveLength(4);
  });

  test.each(['bucket', 'folder'])('deletes nothing in the %s of the database that was its template', async (kind) => {
    const { path, serve } = newSite();
    const [place, engine] = [s3.newPlace(), await database.createDatabase()];
    const files = kind === 'bucket' ? { s3: place, key: KEY } : { folder: path('files') };
    const chunks = async () => [...await chunksOf(place, 'team'), ...filesBelow(path(`files/${spaceKey(folder.space)}`))];
    const original = await serve({ engine, files });
    await (await original.member('team')).add('photo');
    await expect.poll(async () => existsSync(path('files/generation.json')) || await generationIn(place) > 0, PATIENT).toBe(true);
    await original.server.close();
    const copied = await database.createDatabase();
    const [from, to] = [engine, copied].map((url) => new URL(url).pathname.slice(1));
    await query(database.url, `drop database ${to}`);
    await query(database.url, `create database ${to} template ${from}`);

    const { door } = await serve({ engine: copied, files });
    expect(await ends(2, 'space', 'delete', 'team', '--yes', ...door)).toContain(COPIED);
    expect(await chunks()).toHaveLength(4);
    await ends(0, 'files', 'adopt', '--yes', ...door);
    await ends(0, 'files', 'sweep', 'team', ...door);
    expect(await chunks()).toEqual([]);
  });
});

test('while the store is away, a server starts and commits, and files get files-unavailable', async () => {
  const { path, serve } = newSite();
  const { proxy, place } = await proxied();
  proxy.cut();
  const { door, member, events } = await serve({ data: path('data'), files: { s3: place } });
  const team = await member('team');
  const photo = newFile();
  let isAnswered = false;
  const waiting = team.files.upload(photo).finally(() => (isAnswered = true));
  for (let count = 0; count < 10; count++) await team.write('photo', photo.id);
  expect(isAnswered).toBe(false);
  proxy.mend();
  await waiting;

  await proxy.close();
  expect(await refusalOf(fetch(team.files.url({ id: photo.id })))).toBe('503 files-unavailable');
  await expect(team.files.upload(newFile())).rejects.toThrow('503 files-unavailable');
  expect(await ends(1, 'cluster', 'doctor', ...door)).toMatch(/ECONNREFUSED.*\(files-unavailable\)/);
  expect(await ends(2, 'backup', '--to', path('a.backup'), '--files', path('bytes'), ...door)).toContain(`missing: ${photo.id}`);
  expect(events).toContain('files-failed');
  expect(events).not.toContain('file-lost');
});

test('a node on PostgreSQL with S3 says so if it has no secret for tickets', async () => {
  const { door, member, events } = await newSite().serve({ engine: await database.createDatabase(), files: { s3: s3.newPlace() } });
  await expect(member('team')).rejects.toThrow('files-off');
  expect(events).toContain('files-off');
  expect(await ends(1, 'cluster', 'doctor', ...door)).toContain('--files-key-file');
});

test('files move from a folder to PostgreSQL with S3 and back, and a deleted space leaves no chunk in the bucket', async () => {
  const { path, serve } = newSite();
  const [place, engine] = [s3.newPlace(), await database.createDatabase()];
  const onDatabase = ['--engine', engine, '--files-store', place.url, ...s3.flagsOf(place)];
  const first = await serve({ data: path('data') });
  const photo = await (await first.member('team')).add('photo');
  await ends(0, 'backup', '--to', path('1.backup'), '--files', path('1'), ...first.door);
  await ends(0, 'restore', '--from', path('1.backup'), '--files', path('1'), ...onDatabase);

  const { door, member, events } = await serve({ engine, files: { s3: place, key: KEY } });
  const [team, other] = [await member('team'), await member('other')];
  expect(await team.files.download(photo.id)).toEqual(photo.bytes);
  await other.add('photo');
  const kept = await other.add('photo');
  await ends(0, 'space', 'forget-history', 'other', '--yes', ...door);
  expect(await chunksOf(place, 'other')).toHaveLength(4);
  await ends(0, 'space', 'delete', 'team', '--yes', ...door);
  expect(await chunksOf(place, 'team')).toEqual([]);

  await ends(0, 'engine', 'new-history', '--engine', engine, '--yes');
  await expect.poll(() => events.filter((event) => event === 'term-begun').length).toBe(2);
  await expect.poll(async () => (await ends(0, 'cluster', 'doctor', ...door))).toContain('(files-store)');

  expect(await ends(0, 'backup', '--to', path('2.backup'), '--files', path('2'), ...onDatabase)).toContain('Files: 1 copied');
  await ends(0, 'restore', '--from', path('2.backup'), '--files', path('2'), '--data', path('back'));
  const last = await (await serve({ data: path('back') })).member('other');
  expect(await last.files.download(kept.id)).toEqual(kept.bytes);
});
