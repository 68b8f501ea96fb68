/** What developers' Macs and Windows machines do differently, reproduced on any system. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { networkInterfaces, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { OxbowError } from '@oxbow/sdk/internal';
import { verifyBackup } from '../../../packages/server/src/backup/backup-file.js';
import { loadSource } from '../../../packages/server/src/cli/loading/load-source.js';
import { mistakeOf } from '../../../packages/server/src/cli/loading/mistake.js';
import { shadowOf } from '../../../packages/server/src/cli/dev/shadowed-port.js';
import { WatchedFiles } from '../../../packages/server/src/cli/loading/watched-files.js';
import { explain } from '../../../packages/server/src/cli/main.js';
import { closeToOthers } from '../../../packages/server/src/drivers/disk/data-access.js';
import { clearProcess } from '../../../packages/server/src/drivers/disk/process-data.js';
import { silentLogger } from '../../../packages/server/src/drivers/process/log.js';
import { freePort } from '../../shared/bench/free-ports.js';

const folder = fs.mkdtempSync(join(tmpdir(), 'oxbow-laptops-'));
afterAll(() => fs.rmSync(folder, { recursive: true }));

function write(name: string, content: string | Buffer): string {
  const path = join(folder, name);
  fs.mkdirSync(dirname(path), { recursive: true });
  fs.writeFileSync(path, content);
  return path;
}

const node = (args: string[], env = {}) =>
  spawnSync(process.execPath, args, { env: { ...process.env, ...env }, encoding: 'utf8' });

test('an app or a backup that PowerShell has saved as UTF-16 is refused with that cause', async () => {
  const path = write('app.ts', Buffer.from('\uFEFFexport {};\r\n', 'utf16le'));
  expect(await loadSource(path, new WatchedFiles()).catch(mistakeOf))
    .toMatchObject({ detail: expect.stringContaining('Save it as UTF-8') });
  await expect(verifyBackup(path)).rejects.toThrow('converted to UTF-16');
});

test('a refused connection has a cause even if its host has two addresses', async () => {
  const [cause] = await once(connect({
    host: 'localhost', port: await freePort(),
    lookup: (_host, _options, done) =>
      setImmediate(() => done(null, [{ address: '127.0.0.1', family: 4 }, { address: '::1', family: 6 }])),
  }), 'error');
  expect(explain(new OxbowError('node-unreachable', 'Cannot reach it.', { cause }))).toContain('because: ECONNREFUSED');
});

test('the dev server and the demo notice a program that has their port on ::1, and need no IPv6', async () => {
  const port = await freePort();
  const ours: AddressInfo = { address: '127.0.0.1', family: 'IPv4', port };
  expect(await shadowOf(ours)).toBeUndefined();
  if (!Object.values(networkInterfaces()).flat().some((one) => one?.address === '::1')) return;
  const other = createServer().listen(port, '::1');
  onTestFinished(() => void other.close());
  await once(other, 'listening');
  expect(await shadowOf(ours)).toContain(`[::1]:${port}`);
  expect(node(['scripts/start.mjs'], { OXBOW_PORT: `${port}`, OXBOW_PAGE_PORT: 'none' }).stderr)
    .toContain(`Cannot use port ${port}: another program`);
});

test('the files of Finder do not count as the content of a data directory', () => {
  const data = dirname(write('data/.DS_Store', ''));
  write('data/processes/2/files/.DS_Store', '');
  clearProcess(data, 2, true);
  expect(fs.readdirSync(data).sort()).toEqual(['.DS_Store', 'processes']);
  fs.chmodSync(data, 0o755);
  closeToOthers(data, silentLogger);
  if (process.platform !== 'win32') expect(fs.statSync(data).mode & 0o777).toBe(0o700);
});

test('a clone whose packages were installed on another system counts as not installed', () => {
  const clones = [`${process.platform}-${process.arch}`, 'aix-ppc64'].map((system) => {
    const lock = JSON.stringify({ packages: { [`node_modules/@esbuild/${system}`]: { version: '1.0.0' } } });
    write(`${system}/node_modules/.package-lock.json`, lock);
    return dirname(write(`${system}/package-lock.json`, lock));
  });
  const ask = "import('./scripts/setup.mjs').then((setup) => console.log(process.argv.slice(1).map((root) => setup.isInstalled(root)).join()))";
  expect(node(['--eval', ask, ...clones]).stdout.trim()).toBe('true,false');
});
