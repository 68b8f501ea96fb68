/** What an operator sees of servers on a real PostgreSQL. */
import { once } from 'node:events';
import { connect, Server, type AddressInfo } from 'node:net';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import { adminTokenOf } from '../admin/admin-http.js';
import type { Finding } from '../admin/finding.js';
import type { DatabaseStatus } from '../cluster/status/database-status.js';
import type { Logger } from '../drivers/process/log.js';
import { RawClient } from '../drivers/testing/raw-client.js';
import { app } from '../drivers/testing/test-app.js';
import type { EngineOptions } from '../engine/postgres/operating/options.js';
import { PostgresServer } from '../engine/postgres/testing/postgres-server.js';
import { createServer } from './create-server.js';
import type { OxbowServer, ServerOptions } from './server-options.js';

const PASSWORD = 'hunter2-of-the-database';
const TOKEN = 'a-token-of-more-than-thirty-two-characters';
const WAIT = { timeout: 20_000, interval: 20 };

let postgres: PostgresServer;
let servers: OxbowServer[] = [];
let clients: RawClient[] = [];
let logged: { readonly event: string }[] = [];
let schemas = 0;
const logger: Logger = { log: (_level, event, fields) => void logged.push({ event, ...fields }) };

beforeAll(async () => {
  postgres = await PostgresServer.start({ password: PASSWORD });
}, 60_000);
afterAll(() => postgres.close());
afterEach(async () => {
  for (const client of clients) client.close();
  await Promise.all(servers.map((server) => server.close()));
  expect(JSON.stringify(logged)).not.toContain(PASSWORD);
  [servers, clients, logged] = [[], [], []];
  schemas += 1;
});

function made(engine: Partial<EngineOptions> = {}, more: Partial<ServerOptions> = { adminToken: TOKEN }): OxbowServer {
  const server = createServer({
    app, logger, port: 0, auth: { devAuth: true },
    engine: { url: postgres.url, schema: `test ${schemas}`, ...engine }, ...more,
  });
  servers.push(server);
  return server;
}

async function started(...options: Parameters<typeof made>): Promise<OxbowServer> {
  const server = made(...options);
  await server.listen();
  return server;
}

const ask = (server: OxbowServer, path: string, method = 'GET', token = TOKEN): Promise<Response> =>
  fetch(`http://127.0.0.1:${server.address?.port ?? 0}${path}`, { method, headers: { authorization: `Bearer ${token}` } });
const statusOf = async (server: OxbowServer): Promise<DatabaseStatus> =>
  await (await ask(server, '/cluster/status')).json() as DatabaseStatus;
const findingsOf = async (server: OxbowServer): Promise<string[]> =>
  (await (await ask(server, '/cluster/doctor')).json() as { findings: Finding[] })
    .findings.map(({ level, code }) => `${level} ${code}`).filter((text) => !/ database(-slow)?$/.test(text));
const sharesOf = async (server: OxbowServer): Promise<unknown[]> =>
  (await statusOf(server)).nodes.map(({ partitions, isUp }) => [partitions, isUp]);

async function client(server: OxbowServer, replica: string): Promise<RawClient> {
  const url = `ws://127.0.0.1:${server.address?.port ?? 0}/sync`;
  const connected = await RawClient.connect({ url, replica, token: 'dev:ann' });
  clients.push(connected);
  return connected;
}

test('a second server with the same options joins, takes half, and serves the spaces of both', async () => {
  const [first, second] = [await started(), await started()];
  for (const server of [first, second]) {
    await expect.poll(() => sharesOf(server), WAIT).toEqual([[512, true], [512, true]]);
  }
  for (let at = 0; at < 8; at++) {
    const ann = await client(second, `replica-${at}`);
    await ann.open(`space-${at}`);
    expect(await ann.commit(`space-${at}`, 'put', { id: '1', text: 'room' })).toMatchObject({ csn: 1 });
  }
  const status = await statusOf(first);
  expect(JSON.stringify(status)).not.toContain(PASSWORD);
  expect(status).toMatchObject({
    partitions: { count: 1024, unowned: 0 },
    database: { schema: `test ${schemas}`, isSynchronous: false, lineage: { timeline: '00000001' } },
  });
  expect(status.nodes[0]?.peerAddress).toMatch(/^127\.0\.0\.1:\d+$/);
  expect(await findingsOf(first)).toEqual(['ok tolerance', 'ok failover', 'warning database-fsync-off']);

  const drain = await ask(first, `/cluster/drain?name=${status.node}`, 'POST');
  expect([drain.status, await drain.json()]).toMatchObject([409, { code: 'command-needless' }]);
  await second.close();
  await expect.poll(() => sharesOf(first), WAIT).toEqual([[1024, true]]);
});

test('the doctor names a node that cannot be reached, and a promise that the database does not keep', async () => {
  const first = await started({ synchronous: true });
  await started({ secret: TOKEN });
  await expect.poll(() => findingsOf(first), WAIT).toEqual([
    'ok tolerance', expect.stringMatching(/^error peer-un(listed|proven)$/),
    'warning database-not-synchronous', 'warning database-fsync-off',
  ]);
});

test('the pages of operators are closed unless the server has an admin token or a cluster secret', async () => {
  expect((await ask(await started({}, {}), '/cluster/status')).status).toBe(403);
  const withSecret = await started({ secret: TOKEN, schema: 'with a secret' }, {});
  expect((await ask(withSecret, '/cluster/status', 'GET', adminTokenOf(TOKEN))).status).toBe(200);
});

test('a wrong password ends the start, and the right one may come apart from the URL', async () => {
  const url = postgres.url.replace(PASSWORD, 'wrong');
  await expect(started({ url })).rejects.toMatchObject({ code: 'database-login' });
  await started({ url, password: PASSWORD });
});

test('while the database is away, a server waits and says why; it can be closed, or starts by itself', async () => {
  await postgres.stop();
  const [patient, closed] = [made(), made()];
  const [listening, refused] = [patient.listen(), closed.listen().catch((error: unknown) => error)];
  try {
    await expect.poll(() => logged.filter(({ event }) => event === 'database-awaited').length, WAIT).toBe(2);
    const answer = await ask(patient, '/readyz');
    expect([answer.status, await answer.json()]).toMatchObject([503, { state: 'starting', reason: 'database-away' }]);
    expect(await statusOf(patient)).toMatchObject({ state: 'starting', advice: { code: 'database-away' } });
    await closed.close();
    expect(await refused).toMatchObject({ code: 'server-stopping' });
  } finally {
    await postgres.start();
  }
  await listening;
  expect((await ask(patient, '/readyz')).status).toBe(200);
});

test.runIf(process.platform === 'linux')('nodes announce the interface on which they listen for each other', async () => {
  const first = await started({ peerHost: '127.0.0.2' });
  await started({ peerHost: '127.0.0.3' });
  await expect.poll(() => sharesOf(first), WAIT).toEqual([[512, true], [512, true]]);
});

test('the owners of all partitions, which an idle node reads each second, take less than 700 bytes', async () => {
  const url = new URL(postgres.url);
  const port = Number(url.port);
  const sizes: number[] = [];
  const meter = new Server((node) => {
    const link = connect(port, '127.0.0.1').on('data', (bytes) => bytes.includes('client_url') && sizes.push(bytes.length));
    node.on('error', () => link.destroy()).pipe(link.on('error', () => node.destroy())).pipe(node);
  });
  await once(meter.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void meter.close());
  url.port = String((meter.address() as AddressInfo).port);
  await started({ url: url.href });
  sizes.length = 0;
  await expect.poll(() => sizes[0], WAIT).toBeLessThan(700);
});
