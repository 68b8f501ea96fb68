import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { syncBusyFolder, syncFolder } from './disk-sync.js';
import { ensureFolder } from './folder.js';

const { fsync, fsyncSync } = fs;
let root = '';
beforeEach(() => { root = fs.mkdtempSync(join(tmpdir(), 'oxbow-sync-')); });
afterEach(() => {
  Object.assign(fs, { fsync, fsyncSync });
  syncBuiltinESMExports();
  fs.rmSync(root, { recursive: true });
});

const systemError = (code: string): Error => Object.assign(new Error(code), { code });

/** From now on every sync of an open file or folder fails. */
function refuseSyncs(code: string): void {
  fs.fsyncSync = () => { throw systemError(code); };
  Object.assign(fs, { fsync: (_descriptor: number, done: fs.NoParamCallback) => done(systemError(code)) });
  syncBuiltinESMExports();
}

test.each(['EPERM', 'EINVAL'])('syncing a folder does nothing if the system cannot sync folders (%s)', async (code) => {
  refuseSyncs(code);
  syncFolder(root);
  await syncBusyFolder(root);
});

test('syncing a folder fails if the disk fails', async () => {
  refuseSyncs('EIO');
  expect(() => syncFolder(root)).toThrow('EIO');
  await expect(syncBusyFolder(root)).rejects.toThrow('EIO');
});

test('the name of each new folder is synced, so that a power cut cannot take it away', () => {
  const synced: number[] = [];
  fs.fsyncSync = (descriptor) => void synced.push(fs.fstatSync(descriptor).ino);
  syncBuiltinESMExports();
  ensureFolder(join(root, 'oxbow', 'data'));
  ensureFolder(join(root, 'oxbow', 'data'));
  expect(synced).toEqual([root, join(root, 'oxbow')].map((path) => fs.statSync(path).ino));
});
