import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { removePath, removePathAsync, renameOver, renameOverAsync } from './held-files.js';

let root = '';
beforeEach(() => { root = fs.mkdtempSync(join(tmpdir(), 'oxbow-held-')); });
afterEach(async () => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  await fs.promises.rm(root, { recursive: true });
});

const busy = (): never => { throw Object.assign(new Error('EBUSY'), { code: 'EBUSY' }); };

test.each([
  ['renameOver', (path: string) => renameOver(path, `${path}.2`), ['file.2']],
  ['renameOverAsync', (path: string) => renameOverAsync(path, `${path}.2`), ['file.2']],
  ['removePath', removePath, []],
  ['removePathAsync', removePathAsync, []],
])('%s waits for a virus scanner that holds the file, but only on Windows', async (_name, change, left) => {
  const path = join(root, 'file');
  fs.writeFileSync(path, '');
  const calls = [vi.spyOn(fs, 'renameSync'), vi.spyOn(fs, 'rmSync'), vi.spyOn(fs.promises, 'rename'), vi.spyOn(fs.promises, 'rm')];
  for (const call of [...calls, ...calls, ...calls]) call.mockImplementationOnce(busy);
  syncBuiltinESMExports();
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('linux');
  await expect(async () => change(path)).rejects.toThrow('EBUSY');
  platform.mockReturnValue('win32');
  await change(path);
  expect(fs.readdirSync(root)).toEqual(left);
});

test('removePath deletes a whole folder, but not what its links lead to, and accepts a missing path', () => {
  for (const name of ['Zoë/日本', 'kept']) {
    fs.mkdirSync(join(root, name), { recursive: true });
    fs.writeFileSync(join(root, name, 'rows'), '');
  }
  fs.symlinkSync(join(root, 'kept'), join(root, 'Zoë/link'), 'junction');
  removePath(join(root, 'Zoë'));
  removePath(join(root, 'Zoë'));
  expect(fs.readdirSync(root, { recursive: true })).toEqual(['kept', join('kept', 'rows')]);
});
