/** The memory of `oxbow space import` does not grow with its file. */
import { execFile } from 'node:child_process';
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { createServer } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';
import { tripApp } from './trip-app.js';

const HEAP_MB = 96;

test('a file of twice the heap is sorted, checked and imported', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-large-import-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const adminToken = 'a'.repeat(32);
  writeFileSync(join(folder, 'token'), adminToken, { mode: 0o600 });
  const server = createServer({
    app: tripApp(), data: join(folder, 'data'), port: 0, adminToken, auth: { devAuth: true }, logger: { log: () => undefined },
  });
  onTestFinished(() => server.close());
  const { url } = await server.listen();
  const guest = 'x'.repeat(10_000);
  for (let id = 0; id < 2 * HEAP_MB; id++) {
    const lines = Array.from({ length: 100 }, (_, space) => JSON.stringify({ space: `s${space}`, table: 'room', row: { id, guest } }));
    appendFileSync(join(folder, 'rows.jsonl'), `${lines.join('\n')}\n`);
  }
  const { stdout } = await promisify(execFile)(process.execPath, [
    `--max-old-space-size=${HEAP_MB}`, 'packages/server/bin/oxbow.js', 'space', 'import', join(folder, 'rows.jsonl'),
    '--url', url, '--admin-token-file', join(folder, 'token'),
  ]);
  expect(stdout).toContain('In all, 19200 rows imported into 100 spaces.');
}, 900_000);
