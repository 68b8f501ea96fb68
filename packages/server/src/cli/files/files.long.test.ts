import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import type { FileId } from '@oxbow/sdk/internal';
import { backupBytes, BackupReader, saveBackup } from '../../backup/backup-file.js';
import { cutFile, refusalOf, type CutFile } from '../../drivers/testing/file-client.js';
import { app } from '../../drivers/testing/test-app.js';
import type { StateExport } from '../../snapshots/state-transfer.js';
import { encodeRecords, type TravellingRecord } from '../../store/records/state-chunks.js';
import { sealBytes, textOf } from '../../store/records/store-records.js';
import { notingFiles } from './export-files.js';
import { ends, filesBelow, newFile, newSite } from './testing/files-site.js';

/** The paths at which a folder has the second chunk of a file. */
const chunkIn = (folder: string, { chunks: [, chunk] }: CutFile): string[] =>
  filesBelow(folder).filter((path) => chunk?.equals(readFileSync(path)));

async function started() {
  const { path, serve } = newSite();
  const running = await serve({ data: path('data') });
  return { path, serve, ...running, team: await running.member('team'), store: path('data/files') };
}

test('a backup copies only new files, and a restored server has the bytes of all', async () => {
  const { path, serve, door, team, member } = await started();
  const files = [await team.add('photo'), await team.add('empty', 0)];
  await team.files.postList(newFile());
  const backup = (name: string) => ends(0, 'backup', '--to', path(name), '--files', path('bytes'), ...door);
  expect(await backup('1.backup')).toContain('Files: 2 copied, 0 were there already.');
  const first = filesBelow(path('bytes'));
  const inodes = first.map((one) => statSync(one).ino);
  const other = await (await member('other')).add('photo');
  expect(await backup('2.backup')).toContain('Files: 1 copied, 2 were there already.');
  expect(first.map((one) => statSync(one).ino)).toEqual(inodes);

  expect(await ends(0, 'restore', '--from', path('2.backup'), '--data', path('new'), '--files', path('bytes')))
    .toContain('Files: 3 restored');
  const restored = await serve({ data: path('new') });
  for (const { id, bytes } of files) expect(await (await restored.member('team')).files.download(id)).toEqual(bytes);
  expect(await (await restored.member('other')).files.download(other.id)).toEqual(other.bytes);
});

test('backup, verify and restore name damaged files, and do all others', async () => {
  const { path, serve, server, team, store } = await started();
  const [good, rotten, cut] = [await team.add('good'), await team.add('rotten'), await team.add('cut')];
  await server.close();
  writeFileSync(chunkIn(store, rotten)[0] ?? '', 'x'.repeat(100));
  const files = ['--files', path('bytes')];
  const saved = await ends(2, 'backup', '--data', path('data'), '--to', path('a.backup'), ...files);
  expect(saved).toContain(`missing: ${rotten.id} of 'team'`);
  expect(saved).toContain('Files: 2 copied, 0 were there already, 1 missing.');

  writeFileSync(chunkIn(path('bytes'), cut)[0] ?? '', 'x');
  expect(await ends(2, 'backup', 'verify', path('a.backup'), ...files)).toContain('Files: 1 are whole, 2 missing.');
  const restore = ['restore', '--from', path('a.backup'), '--data', path('new')];
  expect(await ends(0, ...restore)).toContain('The backup names 3 files');
  const { member } = await serve({ data: path('new') });
  const out = await ends(2, ...restore, '--files-only', ...files);
  expect([good, rotten, cut].map(({ id }) => out.includes(`missing: ${id}`))).toEqual([false, true, true]);
  const { files: client } = await member('team');
  expect(await client.download(good.id)).toEqual(good.bytes);
  expect(await refusalOf(fetch(client.url({ id: cut.id, piece: 1 })))).toBe('404 file-missing');
});

test('a wrong place for files is refused before anything is written', async () => {
  const { path, door } = await started();
  expect(await ends(1, 'backup', '--to', path('a.backup'), '--files', 's3://bucket', ...door)).toContain('names a folder');
  await ends(0, 'backup', '--to', path('a.backup'), '--without-files', ...door);
  expect(await ends(1, 'restore', '--from', path('a.backup'), '--data', path('new'), '--files', path('typo')))
    .toContain('Cannot use the folder');
  expect(await ends(1, 'backup', '--to', path('b.backup'), '--files', path('bytes'), '--engine', 'postgres://127.0.0.1:1/x', '--files-store', 'bucket'))
    .toContain('s3://');
  expect(readdirSync(path('')).sort()).toEqual(['a.backup', 'bytes', 'data', 'token']);
  expect(await ends(1, 'files', 'adopt', '--yes', ...door)).toContain('command-needless');
});

test('after oxbow space delete, the folder has no chunk of the space, and prune removes it from backups', async () => {
  const { path, door, team, member, store } = await started();
  const [secret, other] = [await team.add('secret'), await (await member('other')).add('photo')];
  await team.files.postList(newFile());
  const files = ['--files', path('bytes')];
  await ends(0, 'backup', '--to', path('1.backup'), ...files, ...door);
  await ends(0, 'space', 'delete', 'team', '--yes', ...door);
  expect([readdirSync(store).length, filesBelow(store).length]).toEqual([1, 4]);
  expect(chunkIn(store, other)).toHaveLength(1);

  await ends(0, 'backup', '--to', path('2.backup'), ...files, ...door);
  expect(await ends(0, 'backup', 'prune', path('1.backup'), path('2.backup'), ...files)).toContain('0 deleted');
  await ends(1, 'backup', 'prune', path('2.backup'), path('typo.backup'), ...files);
  expect(chunkIn(path('bytes'), secret)).toHaveLength(1);
  expect(await ends(0, 'backup', 'prune', path('2.backup'), ...files)).toContain('1 deleted');
  expect(chunkIn(path('bytes'), secret)).toEqual([]);
  await ends(0, 'backup', 'verify', path('2.backup'), ...files);
});

test('prune keeps the files of a backup that began after the listed ones', async () => {
  const { path, door, team } = await started();
  const files = ['--files', path('bytes')];
  await ends(0, 'backup', '--to', path('1.backup'), ...files, ...door);
  await team.add('photo');
  await ends(0, 'backup', '--to', path('2.backup'), ...files, ...door);
  expect(await ends(0, 'backup', 'prune', path('1.backup'), ...files)).toContain('0 deleted, 1 kept');
  await ends(0, 'backup', 'verify', path('2.backup'), ...files);
});

test('prune keeps the files of a space whose rows cannot be decoded', async () => {
  const { path, door, team } = await started();
  const photo = await team.add('photo');
  await ends(0, 'backup', '--to', path('whole.backup'), '--files', path('bytes'), ...door);
  const whole = await BackupReader.open(path('whole.backup'));
  const records: TravellingRecord[] = [];
  for await (const chunk of whole.chunks()) records.push(...chunk.records);
  const bytes = encodeRecords(records.map(({ key, value }) =>
    ({ key, value: sealBytes(key, textOf(value).replace('"stored"', '"stored')) })));
  const snapshot: StateExport = {
    head: { ...whole.head, bytes: bytes.length },
    read: (_cursor, _bytesMax, done) => done({ bytes, next: undefined }),
    digest: () => expect.unreachable(),
    sharedDigest: () => expect.unreachable(),
    close: () => undefined,
  };
  const { report } = await saveBackup(backupBytes(snapshot, whole.head), path('damaged.backup'), '');
  expect(report).toMatchObject({ damaged: ['team'], files: [] });

  await ends(0, 'backup', 'prune', path('damaged.backup'), '--files', path('bytes'));
  expect(chunkIn(path('bytes'), photo)).toHaveLength(1);
});

test('forget-history deletes the files that no row names, with their ids', async () => {
  const { path, door, team, store } = await started();
  const [kept, replaced] = [await team.add('kept'), await team.add('replaced')];
  await team.write('replaced', 'nothing');
  await ends(0, 'space', 'forget-history', 'team', '--yes', ...door);
  expect([chunkIn(store, kept).length, filesBelow(store).length]).toEqual([1, 4]);
  expect(filesBelow(path('data')).filter((one) => readFileSync(one).includes(replaced.id))).toEqual([]);
});

test('the files of a stopped server are erased, too, or the command says what is left', async () => {
  const { path, server, team, member, store } = await started();
  const other = await member('other');
  await Promise.all([team.add('photo'), other.add('photo'), (await member('third')).add('photo')]);
  await other.write('photo', 'nothing');
  await server.close();
  const stopped = ['--yes', '--data', path('data')];
  await ends(0, 'space', 'forget-history', 'team', ...stopped);
  expect(await ends(2, 'space', 'forget-history', 'other', ...stopped)).toContain('again with --url');
  expect(filesBelow(store)).toHaveLength(12);
  await ends(0, 'space', 'delete', 'team', ...stopped);
  expect(filesBelow(store)).toHaveLength(8);
  rmSync(store, { recursive: true });
  expect(await ends(2, 'space', 'delete', 'third', ...stopped)).toContain('--files-store is not given');
});

test('an export saves the files that its rows name, of a running or a stopped server', async () => {
  const { path, server, door, team } = await started();
  const [photo, unsent] = [await team.add('photo'), newFile()];
  await team.files.upload(newFile());
  await team.write('unsent', unsent.id);
  for (const [name, place] of [['running', door], ['stopped', ['--data', path('data')]]] as const) {
    const out = await ends(2, 'space', 'export', 'team', '--to', path(`${name}.jsonl`), '--files', path(name), ...place);
    expect(out).toContain(`missing: ${unsent.id}`);
    expect(filesBelow(path(name))).toEqual([join(path(name), photo.id.replaceAll(':', '-'))]);
    expect(readFileSync(filesBelow(path(name))[0] ?? '')).toEqual(photo.bytes);
    expect(readFileSync(path(`${name}.jsonl`), 'utf8')).toContain(photo.id);
    await server.close();
  }
});

test('a space goes from a backup into a running server under a new name, with its files', async () => {
  const { path, serve } = newSite();
  const { door, member } = await serve({ data: path('data'), app: { ...app, files: {} } });
  const team = await member('team');
  const photos = [0, 2 ** 20, 2 ** 20 + 1].map((size) => cutFile(randomBytes(size)));
  for (const [index, photo] of photos.entries()) {
    await team.files.upload(photo);
    await team.write(`photo-${index}`, photo.id);
  }
  await (await member('other')).write('secret', 'of another team');
  await ends(0, 'backup', '--to', path('a.backup'), '--files', path('bytes'), ...door);
  await ends(0, 'space', 'delete', 'team', '--yes', ...door);
  await ends(0, 'backup', '--to', path('b.backup'), '--without-files', ...door);

  expect(await ends(0, 'space', 'list', '--backup', path('a.backup'))).toMatch(/other +1 .*team +3 /s);
  const exporting = ['space', 'export', 'team', '--to', path('team.jsonl')];
  expect(await ends(1, ...exporting, '--backup', path('b.backup'))).toContain('space-unknown');
  expect(await ends(1, ...exporting, '--backup', path('a.backup'), ...door)).toContain('With --backup, leave out');
  writeFileSync(path('cut.backup'), readFileSync(path('a.backup')).subarray(0, -10));
  expect(await ends(1, ...exporting, '--backup', path('cut.backup'))).toContain('bad-snapshot');
  expect(await ends(1, 'space', 'export', 'team', '--backup', path('a.backup'), '--to', path('none.jsonl'), '--files-store', 'bytes', '--files', path('none')))
    .toContain('begin the path of a folder with / or ./');
  await ends(0, ...exporting, '--backup', path('a.backup'), '--files-store', path('bytes'), '--files', path('out'));
  expect(readFileSync(path('team.jsonl'), 'utf8')).not.toContain('another team');

  const importing = ['space', 'import', path('team.jsonl'), '--space', 'copy', ...door];
  expect(await ends(2, ...importing)).toContain('again with --files');
  const damaged = filesBelow(path('out')).at(-1) ?? '';
  const whole = readFileSync(damaged);
  writeFileSync(damaged, 'x');
  expect(await ends(2, ...importing, '--files', path('out'))).toContain('is damaged');
  writeFileSync(damaged, whole);
  expect(await ends(0, ...importing, '--files', path('out'))).toContain('Files: 1 imported, 2 were there already.');
  const { files } = await member('copy');
  for (const { id, bytes } of photos) expect(bytes.equals(await files.download(id))).toBe(true);
});

test('the route for uploads needs the admin token, and takes only the right bytes', async () => {
  const { path, url } = await started();
  const { id, list } = newFile();
  const send = (piece: string, body: Uint8Array, token = readFileSync(path('token'), 'utf8')) => fetch(
    new URL(`/cluster/files/upload?name=team&id=${id}&piece=${piece}`, url.replace('ws', 'http')),
    { method: 'POST', body: new Uint8Array(body), headers: { authorization: `Bearer ${token}` } });
  expect(await refusalOf(send('list', list, 'wrong'))).toBe('401 admin-unauthorized');
  expect((await send('list', list)).status).toBe(200);
  expect(await refusalOf(send('0', randomBytes(100)))).toContain('file-hash-wrong');
  expect(await refusalOf(send('3', randomBytes(100)))).toBe('400 bad-request');
  expect(await refusalOf(send('0', randomBytes(2 ** 20 + 1)))).toBe('400 bad-request');
});

test('an export finds an id wherever the answer of the server is cut', async () => {
  const { id } = newFile();
  const line = `{"photo":"${id}"}`;
  for (let at = 0; at < line.length; at++) {
    const ids = new Set<FileId>();
    for await (const text of notingFiles(Readable.from([line.slice(0, at), line.slice(at)]), ids)) void text;
    expect([...ids]).toEqual([id]);
  }
});

test('the route for pieces needs the admin token, and takes no path for a place', async () => {
  const { path, url, team } = await started();
  const { id } = await team.add('photo');
  const ask = (query: string, token = readFileSync(path('token'), 'utf8')) => fetch(
    new URL(`/cluster/files/piece?name=team&id=${id}&${query}`, url.replace('ws', 'http')),
    { headers: { authorization: `Bearer ${token}` } });
  expect((await ask('piece=0')).status).toBe(200);
  expect(await refusalOf(ask('piece=0', 'wrong'))).toBe('401 admin-unauthorized');
  expect(await refusalOf(ask('piece=0&place=..'))).toBe('400 bad-request');
  expect(await refusalOf(ask('piece=3'))).toBe('404 file-missing');
  expect((await ask('piece=0')).status).toBe(200);
});
