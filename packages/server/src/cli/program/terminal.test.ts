/** A user puts terminal escapes into a name and a row. An operator reads the server's output. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createLogger } from '../../drivers/process/log.js';
import { app } from '../../drivers/testing/test-app.js';
import { table } from '../table.js';
import { runCommand, startServer } from '../testing/server-process.js';

const TEXT = 'ann\u009b2J\u202egnp\u2066\u2028\u007f ü 👩‍🔬';
const RAW = /[\u007f-\u009f\u2028\u202e\u2066]/;

test('the audit log, exported rows and errors have no raw control characters, and their JSON means the same', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-terminal-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [data = '', audit = '', token = ''] = ['data', 'audit', 'token'].map((name) => join(folder, name));
  writeFileSync(token, 'a-token-for-operators-of-this-test');
  const running = await startServer(data, ['--dev-auth', '--audit-log', audit, '--admin-token-file', token]);
  onTestFinished(async () => void (running.hasEnded() || await running.end('SIGKILL')));
  const replica = await openReplica({ app, storage: memory(), sync: [server(running.url, { token: `dev:${TEXT}` })] });
  await (await replica.open('team')).mutate.put({ id: 'a', text: TEXT }).until('decided');
  await replica.close({ discard: true });
  const online = await runCommand(['space', 'export', 'team', '--url', running.url, '--admin-token-file', token]);
  await running.end('SIGTERM');
  const offline = await runCommand(['space', 'export', 'team', '--data', data]);
  const { err } = await runCommand(['space', 'show', TEXT, '--data', data]);

  const lines = readFileSync(audit, 'utf8');
  for (const text of [lines, online.out, offline.out, err]) {
    expect(text).not.toMatch(RAW);
    expect(text).toContain('ann\\u009b2J\\u202egnp\\u2066\\u2028\\u007f ü 👩‍🔬');
  }
  expect(lines.trim().split('\n').map((line) => JSON.parse(line) as unknown))
    .toContainEqual(expect.objectContaining({ event: 'committed', user: TEXT }));
  for (const { out } of [online, offline]) expect(JSON.parse(out)).toMatchObject({ row: { text: TEXT } });
});

test('the log of the server has no raw control characters', () => {
  let line = '';
  createLogger({ level: 'info', write: (text) => (line = text) }).log('info', 'client-connected', { user: TEXT });
  expect(line).not.toMatch(RAW);
  expect(JSON.parse(line)).toMatchObject({ user: TEXT });
});

test('a cell can neither add a line to a table nor move the cursor', () => {
  expect(table(['name', 'rows'], [['a\nb\u001b', '1']])).toBe('name        rows\na\\nb\\u001b     1');
});
