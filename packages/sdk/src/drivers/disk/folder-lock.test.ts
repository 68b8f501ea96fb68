import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { lockFolder } from './folder-lock.js';

let root = '';
beforeEach(() => { root = fs.mkdtempSync(join(tmpdir(), 'oxbow-lock-')); });
afterEach(() => fs.rmSync(root, { recursive: true }));

async function mustLock(...args: Parameters<typeof lockFolder>) {
  const lock = await lockFolder(...args);
  if ('holder' in lock) throw new Error(`held by ${lock.holder}`);
  return lock;
}

test.skipIf(process.platform === 'win32')('on macOS a folder whose path is too long for a socket can be locked, too', async () => {
  const deep = join(root, 'd'.repeat(100), 'e'.repeat(100));
  const lock = await mustLock(deep, 'darwin');
  expect(await lockFolder(deep, 'darwin')).toEqual({ holder: String(process.pid) });
  expect(await lockFolder(deep)).toEqual({ holder: String(process.pid) });
  await lock.release();
  await (await mustLock(deep, 'darwin')).release();
  expect(fs.readdirSync(deep)).toEqual(['2']);
});

test.skipIf(process.platform === 'win32')('the sockets of a killed holder are removed by the next holder', async () => {
  await (await mustLock(root)).release();
  // A killed process leaves both names of its socket behind.
  fs.linkSync(join(root, '1'), join(root, 'new-0123456789ab'));
  const lock = await mustLock(root);
  await lock.release();
  expect(fs.readdirSync(root)).toEqual(['2']);
});

// Elsewhere the pipe becomes a socket in the current folder.
test('on Windows a folder is locked under all of its names', async () => {
  const before = process.cwd();
  fs.mkdirSync(join(root, 'project'));
  fs.symlinkSync(join(root, 'project'), join(root, 'junction'), 'junction');
  process.chdir(root);
  try {
    const lock = await mustLock('project/lock', 'win32');
    expect(await lockFolder('junction/lock', 'win32')).toEqual({ holder: String(process.pid) });
    await lock.release();
  } finally {
    process.chdir(before);
  }
});
