/** Tests the command `oxbow space` on the data of a stopped server. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { app } from '../drivers/testing/test-app.js';
import { runCommand, startServer } from './testing/server-process.js';

const TIMEOUT_MS = 240_000;

const holds = (path: string, text: string): boolean =>
  readdirSync(path, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .some((entry) => readFileSync(join(entry.parentPath, entry.name)).includes(text));

test('an operator lists, exports and deletes a space, and no later backup has a byte of it', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-space-'));
  const data = join(folder, 'data');
  const space = (...args: string[]) => runCommand(['space', ...args, '--data', data]);
  try {
    const running = await startServer(data);
    const replica = await openReplica({
      app, storage: memory(), sync: [server(running.url, { token: 'dev:ann' })],
    });
    for (const name of ['home/ann', 'team']) {
      const opened = await replica.open(name);
      for (let i = 0; i < 5; i++) {
        await opened.mutate.put({ id: `i${i}`, text: `${name} wrote ${i}` }).until('decided');
      }
    }
    await replica.close({ discard: true });
    await running.end('SIGTERM');

    expect((await space('list')).out).toMatch(/home\/ann +5 [^]*team +5 /);
    expect((await space('export', 'home/ann')).out.split('\n')[4])
      .toBe('{"table":"item","row":{"id":"i4","text":"home/ann wrote 4"},"lines":5}');
    expect(await space('delete', 'home/ann')).toMatchObject({ code: 1 });
    expect(await space('delete', 'home/nobody', '--yes')).toMatchObject({
      code: 1, err: expect.stringContaining('space-unknown') as string,
    });
    // By this folder, a node knows that it has partitions.
    mkdirSync(join(data, 'partitions'));
    expect(await space('delete', 'home/ann', '--yes')).toMatchObject({
      code: 1, err: expect.stringContaining('give --url in place of --data') as string,
    });
    rmSync(join(data, 'partitions'), { recursive: true });
    expect(holds(data, 'home/ann wrote')).toBe(true);
    expect(await space('delete', 'home/ann', '--yes')).toMatchObject({ code: 0 });
    expect(holds(data, 'home/ann wrote')).toBe(false);
    expect(existsSync(join(data, 'purge-due.json'))).toBe(false);

    await runCommand(['backup', '--data', data, '--to', join(folder, 'backups')]);
    expect(holds(join(folder, 'backups'), 'home/ann wrote')).toBe(false);
    expect(holds(join(folder, 'backups'), 'team wrote 4')).toBe(true);
    expect((await space('list')).out).not.toContain('home/ann');
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}, TIMEOUT_MS);
