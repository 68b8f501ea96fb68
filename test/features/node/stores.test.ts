/** What a Node program gets if its store cannot be opened, or if another process has it open. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { file, openReplica, type OpenOptions } from '@oxbow/sdk/node';
import { sqlite } from '@oxbow/sdk/sqlite';
import { describe, expect, onTestFinished, test } from 'vitest';
import { addTasks, app, type Tasks } from './task-app.js';

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-stores-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
  return folder;
}

async function open(options: Omit<OpenOptions<Tasks>, 'app'>) {
  const replica = await openReplica({ app, onReport: () => undefined, ...options });
  onTestFinished(() => replica.close({ discard: true }));
  return replica;
}

describe('a store that cannot be opened', () => {
  const underAFile = () => {
    const path = join(newFolder(), 'notes.txt');
    writeFileSync(path, '');
    return file(join(path, 'store'));
  };
  const closedDatabase = () => {
    const fail = (): never => {
      throw new Error('database is not open');
    };
    return sqlite({ prepare: fail });
  };

  test.each([
    ['file', underAFile, /notes\.txt.*Choose a folder/],
    ['sqlite', closedDatabase, /not open.*must be open and writable/],
  ])('is an error with %s, unless the program asks for memory', async (_, storage, message) => {
    await expect(open({ storage: storage() }))
      .rejects.toMatchObject({ code: 'store-unavailable', message: expect.stringMatching(message) });
    const replica = await open({ storage: storage(), fallbackToMemory: true });
    expect(replica.health.storage).toMatchObject({ status: 'memory', code: 'store-unavailable' });
  });
});

describe('with waitForLock, a replica', () => {
  test('opens when the other one has closed, and sees its work', async () => {
    const folder = newFolder();
    const first = await open({ storage: file(folder) });
    const opening = open({ storage: file(folder, { waitForLock: true }) });
    await expect(open({ storage: file(folder) })).rejects.toMatchObject({ code: 'store-in-use' });
    await addTasks(first, 'home', 'milk');
    await first.close({ discard: true });
    const home = await (await opening).open('home', { wait: false });
    expect(home.query((tx) => tx.task.has('milk'))).toBe(true);
  });

  test('stops waiting with its signal, and leaves the store to others', async () => {
    const folder = newFolder();
    const first = await open({ storage: file(folder) });
    const storage = file(folder, { waitForLock: true });
    const openStore = storage.open.bind(storage);
    const ended = new Promise((resolve) => {
      storage.open = (_, signal) => openStore(resolve, signal);
    });
    await expect(open({ storage, signal: AbortSignal.timeout(50) })).rejects.toMatchObject({ name: 'TimeoutError' });
    expect(await ended).toMatchObject({ ok: false, error: { code: 'store-in-use' } });
    await first.close({ discard: true });
    await open({ storage: file(folder) });
  });

  test('opens when the other process is killed', async () => {
    const folder = newFolder();
    const holder = spawn(process.execPath, ['--input-type=module', '-e', `
      import { file } from '@oxbow/sdk/node';
      file(${JSON.stringify(folder)}).open(({ ok }) => console.log(ok));
      process.stdin.resume();
    `], { stdio: ['pipe', 'pipe', 'inherit'] });
    onTestFinished(() => void holder.kill('SIGKILL'));
    expect(String(await once(holder.stdout, 'data'))).toContain('true');
    const opening = open({ storage: file(folder, { waitForLock: true }) });
    expect(await Promise.race([opening, sleep(100, 'waits')])).toBe('waits');
    holder.kill('SIGKILL');
    expect((await opening).health.storage).toMatchObject({ kind: 'file', status: 'ok' });
  });
});
