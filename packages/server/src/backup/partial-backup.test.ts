/** Interrupts `oxbow backup` while its server has sent only the start of a backup. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { oneCommit } from '../host/testing/one-commit.js';
import { backupData } from './backup-data.js';

const NOW = '2026-01-02T03:04:05.006Z';
const PARTIAL = '.monday.backup.partial';
let folder = '';
beforeEach(() => { folder = mkdtempSync(join(tmpdir(), 'oxbow-partial-')); });
afterEach(() => rmSync(folder, { recursive: true }));

const hidden = (): string[] => readdirSync(folder).filter((name) => name.startsWith('.')).sort();

async function interruptedBy(signal: NodeJS.Signals): Promise<unknown> {
  const head = JSON.stringify({ oxbow: 'backup', version: 1, slot: 1, cluster: 'K1', takenAt: NOW });
  const stalled = createServer((_request, response) => void response.write(`${head}\nrows`));
  await once(stalled.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void stalled.close());
  writeFileSync(join(folder, 'token'), 'x'.repeat(40));
  const child = spawn(process.execPath, [
    fileURLToPath(new URL('../../bin/oxbow.js', import.meta.url)), 'backup', '--to', 'monday.backup',
    '--url', `http://127.0.0.1:${(stalled.address() as AddressInfo).port}`, '--admin-token-file', 'token',
  ], { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
  onTestFinished(() => void child.kill('SIGKILL'));
  await expect.poll(() => statSync(join(folder, PARTIAL)).size, { timeout: 120_000 }).toBeGreaterThan(head.length);
  child.kill(signal);
  return (await once(child, 'exit'))[0];
}

test.skipIf(process.platform === 'win32')('a backup that is stopped with Ctrl-C leaves no file', async () => {
  expect([await interruptedBy('SIGINT'), hidden()]).toEqual([130, []]);
});

test('a later backup deletes the file of one that was killed, but no file that may be in use or is not a backup', async () => {
  await interruptedBy('SIGKILL');
  writeFileSync(join(folder, '.film.partial'), 'Of another program\n');
  const data = join(folder, 'data');
  await oneCommit(data);
  await backupData(data, join(folder, 'meanwhile.backup'), NOW);
  expect(hidden()).toEqual(['.film.partial', PARTIAL]);
  for (const name of hidden()) utimesSync(join(folder, name), 1, 1);
  await backupData(data, join(folder, 'tuesday.backup'), NOW);
  expect(hidden()).toEqual(['.film.partial']);
});
