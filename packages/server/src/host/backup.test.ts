/**
 * Takes a backup of a running server and restores it in a new server. Everything in the backup must
 * be there, and clients must notice that later commits are lost.
 */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { memory, openReplica } from '@oxbow/sdk';
import { server } from '@oxbow/sdk/node';
import { freePort } from '../../../../test/shared/bench/free-ports.js';
import { backupCommand, restoreCommand } from '../cli/backup.js';
import { silentLogger } from '../drivers/process/log.js';
import { app } from '../drivers/testing/test-app.js';
import { createServer } from './create-server.js';
import type { OxbowServer } from './server-options.js';

const TOKEN = 't'.repeat(40);
let folder = '';
const servers: OxbowServer[] = [];
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'oxbow-backup-'));
});
afterEach(async () => {
  for (const started of servers.splice(0)) await started.close();
  fs.rmSync(folder, { recursive: true, force: true });
});

async function start(data: string, port: number): Promise<{ server: OxbowServer; http: string; url: string }> {
  const started = createServer({
    app, data: join(folder, data), port, auth: { devAuth: true }, logger: silentLogger,
    adminToken: TOKEN,
  });
  servers.push(started);
  const { url } = await started.listen();
  return { server: started, url, http: url.replace('ws:', 'http:').replace('/sync', '') };
}

test('a client of a server that was restored from a backup keeps its unsent updates, and learns which commits were lost', async () => {
  const port = await freePort();
  const first = await start('data', port);
  const replica = await openReplica({
    app, storage: memory(), sync: [server(first.url, { token: 'dev:ann' })],
  });
  const team = await replica.open('team');
  await team.mutate.put({ id: '1', text: 'before' }).until('decided');

  await expect(backup('--url', first.http, '--to', folder, '--admin-token-file', tokenFile('wrong'.repeat(10))))
    .rejects.toMatchObject({ code: 'admin-unauthorized', message: expect.stringMatching(/^Give the admin token/) as string });
  const file = join(folder, 'team.backup');
  await backup('--url', first.http, '--to', file, '--admin-token-file', tokenFile(TOKEN));

  await team.mutate.put({ id: '2', text: 'after the backup' }).until('decided');
  replica.goOffline();
  const unsent = team.mutate.put({ id: '3', text: 'never sent' });
  await first.server.close();
  await restoreCommand().parseAsync(['--from', file, '--data', join(folder, 'restored')], { from: 'user' });
  await start('restored', port);
  replica.goOnline();
  expect(await unsent.until('committed')).toMatchObject({ kind: 'applied' });
  const ids = team.query((tx) => tx.item.all().map(({ id }) => id), { view: 'committed' });
  // The second commit was made after the backup, so it is lost. The client is told about it.
  expect(ids).toEqual(['1', '3']);
  expect(team.conflicts).toMatchObject([{
    name: 'put', args: { id: '2' }, outcome: { kind: 'rolled-back', was: { kind: 'applied' } },
  }]);
  await team.conflicts[0]?.retry().until('decided');
  expect(team.query((tx) => tx.item.has('2'), { view: 'committed' })).toBe(true);
  expect(team.conflicts).toEqual([]);
  await replica.close({ discard: true });
});

function tokenFile(token: string): string {
  const path = join(folder, 'token');
  fs.writeFileSync(path, `${token}\n`);
  return path;
}

async function backup(...args: string[]): Promise<void> {
  await backupCommand().exitOverride().parseAsync(args, { from: 'user' });
}
