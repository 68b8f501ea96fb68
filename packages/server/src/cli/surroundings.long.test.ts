import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { RawClient } from '../drivers/testing/raw-client.js';
import { serveCommand, startServer, type ServerProcess } from './testing/server-process.js';

let data = '';
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-around-'));
});
afterEach(async () => {
  for (const server of servers.splice(0)) if (!server.hasEnded()) await server.end('SIGKILL');
  rmSync(data, { recursive: true, force: true });
});

const servers: ServerProcess[] = [];

async function started(...how: Parameters<typeof startServer>): Promise<ServerProcess> {
  const server = await startServer(...how);
  servers.push(server);
  return server;
}

test('a server ends on SIGTERM even if the pipe for its log is full, because nobody reads it', async () => {
  const server = spawn('sh', ['-c', `exec ${await serveCommand(data)} --log-level debug`], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const output = server.stdout;
  let text = '';
  while (!text.includes('"listening"')) text += ((await once(output, 'data')) as [Buffer])[0].toString();
  // A pipe holds 64 KiB. When it is full, the server can no longer write its log.
  output.pause();
  const url = /"event":"listening","url":"([^"]+)"/.exec(text)?.[1] ?? '';
  for (let round = 0; round < 60; round++) {
    const clients = Array.from({ length: 10 }, () => new RawClient({ url, replica: 'r'.repeat(36) }));
    await Promise.all(clients.map(async (client) => {
      await client.opened();
      client.socket.send('no message');
      await once(client.socket, 'close');
    }));
  }
  server.kill('SIGTERM');
  expect(await once(server, 'exit')).toEqual([0, null]);
});

test.runIf(existsSync('/usr/bin/script'))('a server in a terminal window ends with the window', async () => {
  const window = spawn('/usr/bin/script', ['-qfc', await serveCommand(data), '/dev/null'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  let text = '';
  window.stdout.on('data', (part: Buffer) => (text += part.toString()));
  await expect.poll(() => text, { timeout: 30_000 }).toContain('"listening"');
  window.kill('SIGKILL');
  // The data directory is locked until the first server has stopped.
  await expect.poll(() => startsAgain(data), { timeout: 30_000, interval: 500 }).toBe(true);
});

async function startsAgain(folder: string): Promise<boolean> {
  const server = await startServer(folder).catch(() => undefined);
  await server?.end('SIGTERM');
  return server !== undefined;
}

test('a health check is answered while clients use all connections that the server may open', async () => {
  const server = await started(data, ['--dev-auth'], { openFilesMax: 150 });
  expect(server.logged).toContainEqual(expect.objectContaining({ event: 'open-files-low' }));
  const { port } = new URL(server.url);
  const arriving = Array.from({ length: 100 }, (_, at) =>
    RawClient.connect({ url: server.url, replica: `replica-${at}`, token: `dev:user-${at}` }));
  const arrived = await Promise.allSettled(arriving);
  expect(arrived.filter(({ status }) => status === 'fulfilled').length).toBeGreaterThan(50);
  expect(arrived.some(({ status }) => status === 'rejected')).toBe(true);
  // All places are taken by clients with valid tokens now, so one more is refused.
  await expect(RawClient.connect({ url: server.url, replica: 'late', token: 'dev:late' })).rejects.toThrow();
  const strangers = Array.from({ length: 200 }, () => {
    const socket = connect(Number(port), '127.0.0.1');
    socket.on('error', () => undefined);
    return socket;
  });
  expect((await fetch(`http://127.0.0.1:${port}/readyz`)).status).toBe(200);
  await expect.poll(() => server.logged).toContainEqual(expect.objectContaining({ event: 'too-many-links' }));
  for (const socket of strangers) socket.destroy();
  for (const client of arrived) if (client.status === 'fulfilled') client.value.close();
  expect(await server.end('SIGTERM')).toBe(0);
});

test('the audit log shows who connected and who wrote what, and continues in a new file after SIGHUP', async () => {
  const file = join(data, 'audit.log');
  const server = await started(data, ['--dev-auth', '--audit-log', file, '--behind-proxy']);
  const ann = await RawClient.connect({ url: server.url, replica: 'replica-a', token: 'dev:ann' });
  await ann.open('team');
  await ann.commit('team', 'put', { id: '1', text: 'a secret room' });
  const lines = (path: string): { event: string }[] => readFileSync(path, 'utf8').split('\n')
    .filter((line) => line !== '').map((line) => JSON.parse(line) as { event: string });
  await expect.poll(() => lines(file)).toContainEqual(expect.objectContaining({
    event: 'committed', user: 'ann', space: 'team', mutation: 'put', outcome: 'applied', csn: 1,
  }));
  expect(lines(file)).toContainEqual(expect.objectContaining({
    event: 'client-connected', user: 'ann', replica: 'replica-a', address: '127.0.0.1',
  }));
  expect(readFileSync(file, 'utf8')).not.toContain('a secret room');
  expect(statSync(file).mode & 0o777).toBe(0o600);

  renameSync(file, `${file}.1`);
  server.signal('SIGHUP');
  await expect.poll(() => existsSync(file)).toBe(true);
  await ann.commit('team', 'put', { id: '2', text: 'another' });
  await expect.poll(() => lines(file)).toContainEqual(expect.objectContaining({ event: 'committed', csn: 2 }));
  ann.close();
  expect(await server.end('SIGTERM')).toBe(0);
  expect(lines(file).at(-1)).toMatchObject({ event: 'link-ended', user: 'ann' });
});

test('LMDB_RESTORE=safe in the environment does not make an undamaged state look damaged', async () => {
  const surroundings = { env: { LMDB_RESTORE: 'safe' } };
  for (let round = 1; round <= 3; round++) {
    const server = await started(data, ['--dev-auth'], surroundings);
    const ann = await RawClient.connect({ url: server.url, replica: `replica-${round}`, token: 'dev:ann' });
    const { summary } = await ann.open('team');
    expect(summary.csn).toBe(round - 1);
    await ann.commit('team', 'put', { id: String(round), text: 'room' });
    ann.close();
    expect(await server.end('SIGTERM')).toBe(0);
  }
});
