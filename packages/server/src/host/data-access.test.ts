import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { backupData, restoreData } from '../backup/backup-data.js';
import { dataOfProcess } from '../drivers/disk/process-data.js';
import type { Logger } from '../drivers/process/log.js';
import { oneCommit } from './testing/one-commit.js';

let root = '';
let umask = 0;
let events: string[] = [];
const logger: Logger = { log: (_level, event) => events.push(event) };
beforeEach(() => {
  root = fs.mkdtempSync(join(tmpdir(), 'oxbow-access-'));
  events = [];
  // With this umask, all users can read and change new files, unless the server restricts that.
  umask = process.umask(0);
});
afterEach(() => {
  process.umask(umask);
  fs.rmSync(root, { recursive: true });
});

/**
 * Returns the files and folders that more users can read or change than these modes allow. The
 * folder itself is checked, too.
 */
function moreOpenThan(folderMode: number, fileMode: number, folder: string): string[] {
  const names = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return [folder, ...names.map((name) => join(folder, name))].filter((path) => {
    const stats = fs.lstatSync(path);
    const allowed = stats.isDirectory() ? folderMode : fileMode;
    // The lock of the data directory is a socket. It contains no data.
    return !stats.isSocket() && (stats.mode & 0o777 & ~allowed) !== 0;
  });
}

test('only the user that runs the server can read the data directory and backups, whatever the umask is', async () => {
  const data = join(root, 'data');
  await oneCommit(data, logger);
  const { path } = await backupData(data, join(root, 'backups'), '2026-01-02T03:04:05.006Z');
  await restoreData(path, join(root, 'restored'));
  await oneCommit(join(root, 'restored'), logger);
  for (const name of ['data', 'backups', 'restored']) {
    expect(moreOpenThan(0o700, 0o600, join(root, name))).toEqual([]);
  }
  expect(events).not.toContain('data-closed-to-others');
});

test('the folders of further processes are private, so a restart has nothing to warn of', async () => {
  const data = join(root, 'data');
  await oneCommit(data, logger);
  await oneCommit(dataOfProcess(data, 2), logger);
  expect(moreOpenThan(0o700, 0o600, data)).toEqual([]);
  await oneCommit(data, logger);
  expect(events).not.toContain('data-closed-to-others');
});

test('a data directory that every user can read is closed to others when the server starts, and this is logged once', async () => {
  const data = join(root, 'data');
  await oneCommit(data);
  // Nodes of a cluster also have this file.
  fs.writeFileSync(join(data, 'clock'), '');
  // An app with files has these.
  fs.mkdirSync(join(data, 'files'));
  fs.writeFileSync(join(data, 'files-key.json'), '');
  // Let all users read everything, as in data directories of earlier versions.
  const names = fs.readdirSync(data, { recursive: true, encoding: 'utf8' });
  for (const path of [data, ...names.map((name) => join(data, name))]) {
    fs.chmodSync(path, fs.statSync(path).isDirectory() ? 0o755 : 0o644);
  }
  expect(await oneCommit(data, logger)).toBe(2);
  expect(moreOpenThan(0o700, 0o600, data)).toEqual([]);
  await oneCommit(data, logger);
  expect(events.filter((event) => event === 'data-closed-to-others')).toHaveLength(1);
});

test('if the operator allows a group to read the data directory, the group can also read new files', async () => {
  const data = join(root, 'data');
  fs.mkdirSync(data, { mode: 0o750 });
  await oneCommit(data, logger);
  expect(moreOpenThan(0o750, 0o640, data)).toEqual([]);
  expect(fs.statSync(join(data, 'log')).mode & 0o777).toBe(0o750);
  expect(fs.statSync(join(data, 'state', 'data.mdb')).mode & 0o777).toBe(0o640);
  expect(events).not.toContain('data-closed-to-others');
});

test('if the data directory also contains other files, only the server\'s own files are closed to others', async () => {
  fs.chmodSync(root, 0o755);
  fs.mkdirSync(join(root, 'public'), { mode: 0o755 });
  await oneCommit(root, logger);
  expect(moreOpenThan(0o700, 0o600, root)).toEqual([root, join(root, 'public')]);
});
