import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { MemberId } from '../paxos/data/ballot.js';
import { digestNow } from '../space/testing/state-transfer-laws.js';
import { apply, close, entry, mustLoad, opened, put, sorted, space } from '../space/testing/store-calls.js';
import { mustBelongTo } from '../drivers/disk/app-note.js';
import { lockData } from '../drivers/disk/data-lock.js';
import { memberNotes } from '../drivers/disk/member-note.js';
import { openLmdbStore, partitionsIn, StateFile } from '../store/lmdb/state-file.js';
import { backupData, restoreData } from './backup-data.js';
import { saveBackup, verifyBackup } from './backup-file.js';

const NOW = '2026-01-02T03:04:05.006Z';
const TEAM = space('team');
let folder = '';
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'oxbow-backup-'));
});
afterEach(() => fs.rmSync(folder, { recursive: true, force: true }));

const openAt = (data: string) => openLmdbStore({ path: join(data, 'state'), applyDelayMs: 1 });

async function filled(): Promise<{ data: string; digest: string; history: string }> {
  const data = join(folder, 'data');
  const store = openAt(data);
  await new Promise<void>((done) => store.bind('K1', () => done()));
  for (let slot = 1; slot <= 30; slot++) {
    const effects = [put(`k${slot}`, { text: 'x'.repeat(slot * 40) })];
    await apply(store, slot, [{ space: TEAM, entries: [entry(slot, { effects })] }]);
  }
  const digest = await digestNow(store);
  const { history } = await opened(store);
  await close(store);
  return { data, digest, history };
}

test('a restored state equals the backup, but belongs to no cluster and begins a new history', async () => {
  const { data, digest, history } = await filled();
  const { path, report } = await backupData(data, folder, NOW);
  expect(path).toBe(join(folder, 'oxbow-2026-01-02T03-04-05-006Z.backup'));
  expect(report).toMatchObject({
    slot: 30, cluster: 'K1', takenAt: NOW, caution: undefined, spaces: 1, digest,
  });
  expect(await verifyBackup(path)).toEqual(report);
  const target = join(folder, 'restored');
  expect(await restoreData(path, target)).toEqual(report);
  const [before, after] = [openAt(data), openAt(target)];
  const place = await opened(after);
  expect(place).toMatchObject({ appliedSlot: 30, isBound: false, base: undefined });
  expect(place.history).not.toBe(history);
  expect(sorted(await mustLoad(after, TEAM))).toEqual(sorted(await mustLoad(before, TEAM)));
  expect(await digestNow(after)).toBe(digest);
  await close(before);
  await close(after);
  expect(fs.readdirSync(target).sort()).toEqual(['lock', 'state']);
});

test('a backup creates missing folders, and gets a default name if a folder is given', async () => {
  const { data } = await filled();
  const name = 'oxbow-2026-01-02T03-04-05-006Z.backup';
  for (const to of [join(folder, 'all', 'backups'), `${join(folder, 'at.home')}/`]) {
    const { path } = await backupData(data, to, NOW);
    expect(path).toBe(join(to, name));
    await expect(backupData(data, to, NOW)).rejects.toMatchObject({ code: 'backup-exists' });
  }
  const named = join(folder, 'newer', 'x.backup');
  expect((await backupData(data, named, NOW)).path).toBe(named);
  fs.writeFileSync(join(folder, 'plain'), '');
  await expect(backupData(data, join(folder, 'plain'), NOW)).rejects.toMatchObject({ code: 'backup-exists' });
  await expect(backupData(data, join(folder, 'plain', 'b'), NOW)).rejects.toMatchObject({ code: 'backup-failed' });
});

test('a backup of one app can be restored into a directory that belonged to another app', async () => {
  const { data } = await filled();
  const { path } = await backupData(data, join(folder, 'b.backup'), NOW);
  const target = join(folder, 'target');
  fs.mkdirSync(target);
  mustBelongTo('former', target);
  await restoreData(path, target);
  expect(() => mustBelongTo('present', target)).not.toThrow();
});

test('a backup can be restored into a directory whose data was moved away, and then founds a new cluster', async () => {
  const { data } = await filled();
  const { path } = await backupData(data, join(folder, 'b.backup'), NOW);
  memberNotes(data).write({
    // reason: any text can be a member id here.
    kind: 'member', id: 'a.1' as MemberId, cluster: 'K1', first: undefined, isLogged: true,
  });
  fs.rmSync(join(data, 'state'), { recursive: true });
  await restoreData(path, data);
  expect(memberNotes(data).read()).toBeUndefined();
});

test.runIf(process.geteuid?.() === 0)('data that root restores belongs to the owner of the directory', async () => {
  const { data } = await filled();
  const { path } = await backupData(data, join(folder, 'b.backup'), NOW);
  const home = join(folder, 'home');
  fs.mkdirSync(home);
  fs.chownSync(home, 65_534, 65_534);
  for (const target of [home, join(home, 'data')]) {
    await restoreData(path, target);
    const made = ['.', 'lock', 'state', join('state', 'data.mdb'), join('state', 'lock.mdb')];
    expect(made.map((name) => fs.statSync(join(target, name)).uid)).toEqual(made.map(() => 65_534));
  }
});

/** Windows has no `ulimit`, no files with holes by default, and no links for ordinary users. */
const unixTest = test.skipIf(process.platform === 'win32');

unixTest.each([8, 80])('a restore on a full disk says so, and leaves no partial state (%i blocks)', async (blocks) => {
  const { data } = await filled();
  const { path } = await backupData(data, join(folder, 'b.backup'), NOW);
  const target = join(folder, 'target');
  const command = fileURLToPath(new URL('../cli/testing/run-cli.ts', import.meta.url));
  const restore = ['--conditions=oxbow-source', '--import', 'tsx', command, 'restore', '--from', path, '--data', target];
  const { status, stderr } = spawnSync('sh', [
    '-c', `ulimit -f ${blocks}; trap "" XFSZ; exec "$0" "$@"`, process.execPath, ...restore,
  ], { encoding: 'utf8' });
  expect(status).toBe(1);
  expect(stderr).toMatch(/Cannot restore into '.*Make room, .*\n {2}code: backup-failed/);
  expect(fs.readdirSync(target)).toEqual(['lock']);
});

unixTest('a restore does not begin if the backup is larger than the free space on the disk', async () => {
  const { data } = await filled();
  const { path } = await backupData(data, join(folder, 'b.backup'), NOW);
  fs.truncateSync(path, 2 ** 43);
  await expect(restoreData(path, join(folder, 'target'))).rejects.toMatchObject({
    code: 'backup-failed', message: expect.stringMatching(/: 8796093022208 bytes are needed, and \d+ are free\./) as string,
  });
});

test('backup and restore overwrite nothing', async () => {
  const { data } = await filled();
  const { path } = await backupData(data, join(folder, 'b.backup'), NOW);
  await expect(backupData(data, path, NOW)).rejects.toMatchObject({ code: 'backup-exists' });
  await expect(restoreData(path, data)).rejects.toMatchObject({ code: 'data-not-empty' });
});

unixTest('any failure to write a backup is reported as `backup-failed`', async () => {
  const { data } = await filled();
  const unwritable = (): string => {
    fs.symlinkSync(join(folder, 'gone', 'b'), join(folder, '.b.backup.partial'));
    return join(folder, 'b.backup');
  };
  await expect(backupData(data, unwritable(), NOW)).rejects.toMatchObject({ code: 'backup-failed' });
  // The file cannot be opened. That is known while the backup still waits for its second chunk.
  const slow = async function* (): AsyncGenerator<Uint8Array> {
    yield Buffer.from('head');
    await new Promise((later) => setImmediate(later));
    await new Promise((later) => setImmediate(later));
    yield Buffer.alloc(1 << 20);
    yield Buffer.alloc(1 << 20);
  };
  await expect(saveBackup(slow(), unwritable(), 'b')).rejects.toMatchObject({ code: 'backup-failed' });
  await expect(saveBackup(slow(), join(folder, 'cut.backup'), 'b')).rejects.toMatchObject({
    code: 'backup-failed', message: expect.stringContaining('Make it again') as string,
  });
  expect(fs.readdirSync(folder)).toEqual(['data']);
});

test('a backup is refused if the data directory is in use or empty, and contains a warning after a crash', async () => {
  const { data } = await filled();
  const lock = await lockData(data);
  await expect(backupData(data, folder, NOW)).rejects.toMatchObject({ code: 'data-in-use' });
  await lock.release();
  await expect(backupData(folder, folder, NOW)).rejects.toMatchObject({ code: 'config-invalid' });
  // A node that was stopped before it was added to a cluster has an empty state.
  const empty = openAt(join(folder, 'empty'));
  await opened(empty);
  await close(empty);
  await expect(backupData(join(folder, 'empty'), folder, NOW)).rejects.toMatchObject({ code: 'config-invalid' });
  fs.writeFileSync(join(data, 'state', 'running'), '');
  // The second backup carries the warning, too, because no server has read the log in between.
  for (const name of ['killed.backup', 'again.backup']) {
    const { path } = await backupData(data, join(folder, name), NOW);
    expect((await verifyBackup(path)).caution).toMatch(/was killed, or failed/);
  }
});

test('a backup of partitions after a crash warns that it may have incomplete updates', async () => {
  const { data } = await filled();
  const states = new StateFile({ kind: 'partitions', path: partitionsIn(data), applyDelayMs: 1 });
  const store = states.store(1);
  await opened(store);
  await apply(store, 1, [{ space: space('moved'), entries: [entry(1, { effects: [put('a', { n: 1 })] })] }]);
  await close(store);
  await new Promise<void>((done) => states.close(done));
  const clean = await backupData(data, join(folder, 'clean.backup'), NOW);
  expect(clean.report).toMatchObject({ spaces: 2, caution: undefined });
  fs.writeFileSync(join(data, 'state', 'running'), '');
  const killed = await backupData(data, join(folder, 'killed.backup'), NOW);
  expect(killed.report.caution).toMatch(/was killed, or failed.* may be missing in some of its spaces/);
});

test('a backup of a damaged state fails and leaves no file', async () => {
  const { data } = await filled();
  const file = join(data, 'state', 'data.mdb');
  const bytes = fs.readFileSync(file);
  // Damage all pages with this text, because some of them are no longer in use.
  for (let at = 0; (at = bytes.indexOf('xxxxxx', at)) >= 0; at += 4_096) bytes.write('y', at);
  fs.writeFileSync(file, bytes);
  await expect(backupData(data, folder, NOW)).rejects.toMatchObject({ code: 'store-damaged' });
  expect(fs.readdirSync(folder)).toEqual(['data']);
});

test('a backup file that is cut short or damaged is refused, and nothing is restored', async () => {
  const { data } = await filled();
  const { path } = await backupData(data, join(folder, 'whole.backup'), NOW);
  const whole = fs.readFileSync(path);
  const bad = join(folder, 'bad');
  for (let n = 0; n < 300; n++) {
    const at = (n * 7_919) % whole.length;
    const bytes = Buffer.from(whole);
    if (n % 3 === 0) fs.writeFileSync(bad, bytes.subarray(0, at));
    else {
      bytes[at] = (bytes[at] ?? 0) ^ (1 << (n % 8));
      fs.writeFileSync(bad, bytes);
    }
    const found = await verifyBackup(bad).catch((error: unknown) => error);
    // Up to byte 120, the file says when and where it was taken, which no digest covers.
    if (at > 120) expect(found).toMatchObject({ code: 'bad-snapshot' });
    else if (found instanceof Error) expect(found).toMatchObject({ code: 'bad-snapshot' });
  }
  fs.writeFileSync(bad, whole.subarray(0, -20));
  for (const use of [verifyBackup, (path: string) => restoreData(path, join(folder, 'none'))]) {
    await expect(use(bad)).rejects.toMatchObject({
      code: 'bad-snapshot',
      message: `Cannot use the backup '${bad}': it is not a backup file, or its end is missing. Use another backup.`,
    });
  }
  expect(fs.existsSync(join(folder, 'none', 'state'))).toBe(false);
});
