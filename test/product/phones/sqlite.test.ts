/** `sqlite()` on `node:sqlite`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { createServer } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';
import { testApp as app } from '../../../packages/server/src/group/testing/test-app.js';
import { album } from '../../features/files/album-app.js';
import { bundled, expectLaws, run, scratch } from './with-library.js';

const node = process.execPath;

test('a store in node:sqlite obeys the storage laws', () => expectLaws('node-sqlite'));

test('a store obeys the laws on a connection that returns lists and bigints', () =>
  expectLaws('node-sqlite-options'));

test('a replica on SQLite survives kill -9 with all saved updates, and each is committed once, also from a backup', async () => {
  const [program, path] = [await bundled('sqlite-writer.js', 'node-sqlite'), join(scratch(), 'replica.db')];
  let saved = 0;
  for (const more of [1, 7, 30, 100, 3]) {
    const writer = spawn(node, ['--no-warnings', program, path], { stdio: ['ignore', 'pipe', 'inherit'] });
    onTestFinished(() => void writer.kill('SIGKILL'));
    const ended = once(writer, 'exit');
    const before = saved;
    let seen = 0;
    for await (const line of createInterface({ input: writer.stdout })) {
      expect(Number(line), line).toBeGreaterThan(saved);
      saved = Number(line);
      if (++seen !== more) continue;
      if (before === 0) expect((await run(node, [program, path])).stdout).toBe('store-in-use\n');
      writer.kill('SIGKILL');
    }
    expect(await ended).toEqual([null, 'SIGKILL']);
  }
  // The phone's backup has the same replica id, and the same waiting updates.
  const backup = scratch();
  cpSync(dirname(path), backup, { recursive: true });
  const server = createServer({ app, data: scratch(), port: 0, auth: { devAuth: true }, logger: { log: () => undefined } });
  const { url } = await server.listen();
  try {
    const { stdout } = await run(node, [program, path, url]);
    const [stored, committed] = stdout.trim().split('\n').map(Number);
    expect(stored, stdout).toBeGreaterThanOrEqual(saved);
    expect(committed).toBe(stored);
    expect((await run(node, [program, join(backup, 'replica.db'), url])).stdout).toBe(stdout);
  } finally {
    await server.close();
  }
});

test('a file on SQLite survives a restart, is sent without WebCrypto, and leaves no record', async () => {
  const program = await bundled('sqlite-files.js', 'node-sqlite');
  const server = createServer({ app: album, data: scratch(), port: 0, auth: { devAuth: true }, logger: { log: () => undefined } });
  const { url } = await server.listen();
  try {
    const { stdout } = await run(node, ['--no-warnings', program, join(scratch(), 'replica.db'), url]);
    expect(JSON.parse(stdout)).toEqual({ offline: true, hasRecords: true, fromServer: true });
  } finally {
    await server.close();
  }
});

test('a start on SQLite skips the slow hashes, but still reports damage and never shows it', async () => {
  const program = await bundled('sqlite-sums.js', 'node-sqlite');
  const server = createServer({ app: album, data: scratch(), port: 0, auth: { devAuth: true }, logger: { log: () => undefined } });
  const { url } = await server.listen();
  onTestFinished(() => server.close());
  const quick = { rows: 3_001, hashesRows: false, photo: true, hashesPhoto: false, reports: [] };
  const slowOnce = [{ ...quick, hashesRows: true, hashesPhoto: true }, quick];
  const damaged = { rows: 0, reports: ['store-damaged'], repaired: 3_000 };
  expect(JSON.parse((await run(node, [program, scratch(), url])).stdout)).toMatchObject({
    intact: quick, withoutSums: slowOnce, wrongSums: slowOnce,
    row: damaged, rowWithoutSums: damaged, firstLine: damaged, commit: damaged,
    photo: { rows: 3_001, photo: 'files-unavailable', reports: ['file-damaged'] },
    file: { rows: 3_002, reports: ['store-damaged'], storage: 'failing', destroyed: 'store-damaged' },
  });
}, 300_000);
