import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SignJWT } from 'jose';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { WebSocket } from 'ws';
import {
  defineApp, limits, type CommitEntry, type Message, type SpaceId,
} from '@oxbow/sdk/internal';
import { backupData, restoreData } from '../backup/backup-data.js';
import { silentLogger, type Logger } from '../drivers/process/log.js';
import { RawClient } from '../drivers/testing/raw-client.js';
import { app } from '../drivers/testing/test-app.js';
import { createServer } from './create-server.js';
import type { OxbowServer, ServerOptions } from './server-options.js';

const SECRET = 'a secret of more than thirty-two bytes, for tests';
const SPACE = 'team';

let data = '';
let servers: OxbowServer[] = [];
let clients: RawClient[] = [];
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-server-'));
});
afterEach(async () => {
  for (const client of clients) client.close();
  for (const server of servers) await server.close();
  [clients, servers] = [[], []];
  rmSync(data, { recursive: true, force: true });
});

test('an update of one client reaches the other, and is still there after the server was restarted', async () => {
  const first = await serve();
  const ann = await client(first, 'replica-a');
  const bob = await client(first, 'replica-b', 'dev:bob');
  await ann.open(SPACE);
  await bob.open(SPACE);
  const seen = bob.next('commits');
  const entry = await ann.commit(SPACE, 'put', { id: '1', text: 'room' });
  expect(entry).toMatchObject({ csn: 1, user: 'ann', outcome: { kind: 'applied' } });
  expect((await seen).entries[0]).toMatchObject({ csn: 1, effects: entry.effects });
  const refused = await bob.commit(SPACE, 'add', { id: '1', text: 'room' });
  expect(refused).toMatchObject({ csn: 2, outcome: { kind: 'rejected', code: 'taken' } });
  await first.server.close();

  const second = await serve();
  const eve = await client(second, 'replica-e', 'dev:eve');
  const everything = eve.next('commits', ({ entries }) => entries.at(-1)?.csn === 2);
  const opened = await eve.open(SPACE);
  expect(opened.summary.csn).toBe(2);
  expect((await everything).entries.at(-1)?.outcome).toEqual({ kind: 'rejected', code: 'taken' });
});

test('if the tables of a single server are damaged, its error says how to rebuild them from the log, and that works', async () => {
  const first = await serve();
  const ann = await client(first, 'replica-a');
  await ann.open(SPACE);
  const entry = await ann.commit(SPACE, 'put', { id: '1', text: 'room' });
  await first.server.close();
  writeFileSync(join(data, 'state', 'data.mdb'), Buffer.alloc(64 * 1024, 7));
  await expect(serve()).rejects.toMatchObject({
    code: 'store-damaged', message: expect.stringContaining("rename the folder 'state'") as string,
  });
  renameSync(join(data, 'state'), join(data, 'damaged-state'));
  const bob = await client(await serve(), 'replica-b', 'dev:bob');
  const everything = bob.next('commits');
  await bob.open(SPACE);
  expect((await everything).entries).toMatchObject([{ csn: 1, effects: entry.effects }]);
});

test('if a single server has lost its log, its error says how to keep the tables, and nothing is missing then', async () => {
  const first = await serve();
  const ann = await client(first, 'replica-a');
  await ann.open(SPACE);
  await ann.commit(SPACE, 'put', { id: '1', text: 'room' });
  await first.server.close();
  rmSync(join(data, 'log'), { recursive: true });
  await expect(serve()).rejects.toMatchObject({
    code: 'log-behind-state', message: expect.stringContaining('`oxbow backup --data`') as string,
  });
  const { path } = await backupData(data, join(data, 'backups'), '2026-01-02T03:04:05.006Z');
  await restoreData(path, join(data, 'restored'));
  const bob = await client(await serve({ data: join(data, 'restored') }), 'replica-b', 'dev:bob');
  expect((await bob.open(SPACE)).summary.csn).toBe(1);
});

test('stopping a busy server loses no acknowledged update, and clients are told to connect again later', async () => {
  const first = await serve();
  const acknowledged = new Map<string, number>();
  const writers = await Promise.all(
    Array.from({ length: 8 }, async (_, index) => {
      const writer = await client(first, `writer-${index}`);
      await writer.open(SPACE);
      return writer;
    }),
  );
  const farewells = writers.map((writer) =>
    writer.next('fail', ({ code }) => code === 'server-stopping'));
  const loads = writers.map(async (writer) => {
    for (;;) {
      const entry = await writer.commit(SPACE, 'put', { id: writer.replica, text: 'x' });
      acknowledged.set(writer.replica, entry.id.seq);
    }
  });
  const ended = Promise.allSettled(loads);
  await expect.poll(() => [...acknowledged.values()].filter((seq) => seq > 5).length).toBe(8);
  await first.server.close();
  await ended;
  for (const farewell of await Promise.all(farewells)) expect(farewell.retryMs).toBeGreaterThan(0);

  const second = await serve();
  expect(acknowledged.size).toBe(8);
  for (const [replica, seq] of acknowledged) {
    const again = await client(second, replica);
    expect((await again.open(SPACE)).settledSeq).toBeGreaterThanOrEqual(seq);
  }
});

test('while a server stops, /readyz fails and /livez succeeds, and the metrics show what it has done', async () => {
  const { server, http } = await serve();
  expect(await status(`${http}/livez`)).toBe(200);
  const ready = await fetch(`${http}/readyz`);
  expect(ready.status).toBe(200);
  expect(await ready.json()).toMatchObject({
    state: 'ready', warnings: [expect.stringContaining('DEVELOPMENT') as string],
  });
  const ann = await client({ url: urlOf(http) }, 'replica-a');
  await ann.open(SPACE);
  await ann.commit(SPACE, 'put', { id: '1', text: 'room' });
  await ann.commit(SPACE, 'add', { id: '1', text: 'room' });
  const metrics = async (): Promise<string> => (await fetch(`${http}/metrics`)).text();
  await expect.poll(metrics, { timeout: 10_000 }).toMatch(/oxbow_store_apply_seconds_count [1-9]/);
  const text = await metrics();
  expect(text).toContain('oxbow_entries_committed_total 2');
  expect(text).toMatch(/^oxbow_slots_proposed_total [12]$/m);
  expect(text).toContain('oxbow_entries_rejected_total 1');
  expect(text).toContain('oxbow_links 1');
  expect(text).toMatch(/oxbow_log_fsync_seconds_count [1-9]/);
  const stopping = server.close();
  const answer = await fetch(`${http}/readyz`).catch(() => undefined);
  if (answer !== undefined) expect(answer.status).toBe(503);
  await stopping;
});

test('two servers cannot use the same data directory, and a failed start releases the directory', async () => {
  const first = await serve();
  await expect(createServer(options()).listen()).rejects.toMatchObject({
    code: 'data-in-use', message: expect.stringContaining(String(process.pid)) as string,
  });
  const { port } = first.server.address ?? { port: 0 };
  const other = mkdtempSync(join(tmpdir(), 'oxbow-server-'));
  const crowded = createServer({ ...options(), data: other, port });
  await expect(crowded.listen()).rejects.toMatchObject({ code: 'port-in-use' });
  const free = createServer({ ...options(), data: other });
  await free.listen();
  await free.close();
  rmSync(other, { recursive: true, force: true });
});

test('createServer refuses an `app` that is not an app, such as the module that exports one', () => {
  // reason: the test passes values that the types forbid.
  expect(() => createServer({ ...options(), app: { app } as never }))
    .toThrow(expect.objectContaining({ code: 'bad-app' }) as Error);
});

test('createServer refuses invalid options, and says what to do', () => {
  const wrong: [more: object, cure: string][] = [
    [{ auth: undefined }, 'exactly one of secret'], [{ port: 99_999 }, 'from 0 to 65535'],
    [{ port: NaN }, 'from 0 to 65535'], [{ data: undefined }, 'a folder on a local disk'],
  ];
  for (const [more, cure] of wrong) {
    expect(() => createServer({ ...options(), ...more })).toThrow(expect.objectContaining({
      code: 'config-invalid', message: expect.stringContaining(cure) as string,
    }) as Error);
  }
});

test('if the authorize function fails, clients are told to try again later, and the log contains the reason', async () => {
  const log: unknown[] = [];
  const cause = new Error('database away');
  let isAway = true;
  const server = await serve({
    logger: { log: (level, event, fields) => log.push([level, event, fields['error']]) },
    auth: {
      authorize: () => {
        if (isAway) throw cause;
        return { user: 'ann', spaces: ['*'] };
      },
    },
  });
  const early = new RawClient({ ...server, replica: 'replica-a' });
  clients.push(early);
  await early.opened();
  const fail = early.next('fail');
  early.hello();
  expect(await fail).toMatchObject({ code: 'auth-unavailable', retryMs: 2_000 });
  expect(log).toContainEqual(['error', 'auth-unavailable', cause]);
  isAway = false;
  await client(server, 'replica-a');
});

test('a data directory belongs to the first app that uses it, in all versions of that app', async () => {
  const named = (name: string, version: number): ServerOptions['app'] =>
    defineApp({ name, version, tables: {}, mutations: {} });
  const { server } = await serve({ app: named('first', 1) });
  await server.close();
  const other = createServer({ ...options(), app: named('other', 1) });
  await expect(other.listen()).rejects.toMatchObject({
    code: 'data-other-app', message: expect.stringContaining("belongs to the app 'first'") as string,
  });
  await serve({ app: named('first', 2) });
});

test('closing a server that is still starting rejects its listen(), and releases all files and ports', async () => {
  const early = createServer(options());
  const ends = [expect(early.listen()).rejects.toMatchObject({ code: 'server-stopping' })];
  await expect(early.listen()).rejects.toMatchObject({ code: 'config-invalid' });
  await early.close();
  await Promise.all(ends);
  expect(early.address).toBeUndefined();
  await serve();
});

describe('a server that checks signed tokens', () => {
  const auth = { secret: SECRET };
  const refusals: [what: string, token: () => Promise<string | undefined>, code: string][] = [
    ['no token', () => Promise.resolve(undefined), 'token-missing'],
    ['an expired token', () => token({ sub: 'ann', spaces: ['*'] }, -60), 'token-expired'],
    ['a forged token', () => token({ sub: 'ann', spaces: ['*'] }, 60, SECRET.toUpperCase()), 'token-invalid'],
    ['an unsigned token', () => Promise.resolve(unsigned({ sub: 'ann', spaces: ['*'] })), 'token-invalid'],
    ['a token without a user', () => token({ spaces: ['*'] }), 'token-invalid'],
    ['a token without rights', () => token({ sub: 'ann' }), 'token-invalid'],
  ];
  for (const [what, make, code] of refusals) {
    test(`disconnects a client that has ${what}, with the error ${code}`, async () => {
      const server = await serve({ auth });
      const given = await make();
      const ann = new RawClient({ ...server, replica: 'replica-a', ...(given === undefined ? {} : { token: given }) });
      clients.push(ann);
      await ann.opened();
      const fail = ann.next('fail');
      ann.hello();
      expect(await fail).toMatchObject({ code });
      expect(await ann.end()).toEqual([4000, code]);
    });
  }

  test('refuses a space to which the token gives no right, and the client stays connected with its other spaces', async () => {
    const server = await serve({ auth });
    const spaces = { team: 'rw', 'public/*': 'r' };
    const ann = await client(server, 'replica-a', await token({ sub: 'ann', spaces }));
    const fail = ann.next('fail', ({ space }) => space === 'secret');
    ann.send(openOf('secret'));
    expect((await fail).code).toBe('forbidden');
    await ann.open('public/news');
    const readOnly = refusalOf(ann, 'public/news');
    ann.send(updatesOf(ann, 'public/news'));
    expect(await readOnly).toBe('forbidden');
    await ann.open(SPACE);
    expect(await ann.commit(SPACE, 'put', { id: '1', text: 'x' })).toMatchObject({ csn: 1 });
  });

  test('refuses a client that uses the replica id of another user', async () => {
    const server = await serve({ auth });
    const ann = await client(server, 'replica-a', await token({ sub: 'ann', spaces: ['*'] }));
    await ann.open(SPACE);
    await ann.commit(SPACE, 'put', { id: '1', text: 'x' });
    ann.close();
    const metrics = async (): Promise<string> => (await fetch(`${server.http}/metrics`)).text();
    await expect.poll(metrics, { timeout: 10_000 }).toContain('oxbow_links 0');
    const bob = await client(server, 'replica-a', await token({ sub: 'bob', spaces: ['*'] }));
    const refused = bob.next('fail');
    bob.send(openOf(SPACE));
    bob.send(updatesOf(bob, SPACE, 2));
    expect((await refused).code).toBe('replica-not-yours');
  });

  test('closes the connection with token-expired when the token expires', async () => {
    const server = await serve({ auth: { ...auth, clockToleranceS: 0 } });
    const ann = await client(server, 'replica-a', await token({ sub: 'ann', spaces: ['*'] }, 2));
    expect((await ann.end())[1]).toBe('token-expired');
  });
});

test('no secret or token is written to the log', async () => {
  const lines: string[] = [];
  const logger: ServerOptions['logger'] = {
    log: (level, event, fields) => lines.push(JSON.stringify([level, event, fields])),
  };
  const server = await serve({ auth: { secret: SECRET }, logger });
  const good = await token({ sub: 'ann', spaces: ['*'] });
  await client(server, 'replica-a', good);
  const bad = new RawClient({ ...server, replica: 'replica-b', token: `${good}x` });
  clients.push(bad);
  await bad.opened();
  bad.hello();
  await bad.end();
  expect(lines.length).toBeGreaterThan(0);
  expect(lines.join()).not.toContain(good.slice(0, 20));
  expect(lines.join()).not.toContain(SECRET);
});

test('limits in the options are applied, and impossible ones are refused before anything is opened', async () => {
  expect(() => createServer({ ...options(), limits: { tickMs: 60_000 } })).toThrow(expect.objectContaining({
    code: 'config-invalid', message: expect.stringContaining("'tickMs'"),
  }));
  const running = await serve({ limits: { linksMax: 1 } });
  await client(running, 'replica-a');
  await expect(client(running, 'replica-b', 'dev:bob')).rejects.toThrow();
});

test('in development mode, web pages from other origins cannot connect unless they are listed', async () => {
  const told: string[] = [];
  const logger: Logger = { log: (_level, event) => told.push(event) };
  const answerOf = async (more: Partial<ServerOptions>): Promise<string> => {
    const { server, url } = await serve(more);
    const page = new WebSocket(url, 'oxbow', { origin: 'https://calendar.example' });
    const answer = await once(page, 'open').then(() => 'open', String);
    await server.close();
    return answer;
  };
  expect(await answerOf({ logger })).toContain('403');
  expect(told).toContain('origin-refused');
  expect(await answerOf({ origins: ['https://calendar.example/'] })).toBe('open');
  expect(await answerOf({ auth: { secret: SECRET } })).toBe('open');
});

test('the longest valid token is accepted, and a client that sends more before its token is checked is disconnected', async () => {
  const longest = '\u0007'.repeat(limits.tokenCharsMax);
  const authorize = (token?: string) =>
    token === longest ? { user: 'ann', spaces: { '*': 'rw' } } as const : undefined;
  const server = await serve({ auth: { authorize } });
  const ann = await client(server, 'r'.repeat(limits.replicaCharsMax), longest);
  await ann.open(SPACE);
  expect(await ann.commit(SPACE, 'put', { id: '1', text: 'x'.repeat(500_000) })).toMatchObject({ csn: 1 });
  const stranger = new RawClient({ ...server, replica: 'replica-b' });
  clients.push(stranger);
  await stranger.opened();
  stranger.sendText('['.repeat(500_000));
  expect((await stranger.end())[0]).toBe(1006);
  const metrics = await (await fetch(`${server.http}/metrics`)).text();
  expect(metrics).toContain('oxbow_links_closed_total{code="message-too-large"} 1');
});

interface Running {
  readonly server: OxbowServer;
  readonly url: string;
  readonly http: string;
}

function options(): ServerOptions {
  return { app, data, port: 0, auth: { devAuth: true }, logger: silentLogger };
}

async function serve(more: Partial<ServerOptions> = {}): Promise<Running> {
  const server = createServer({ ...options(), ...more });
  servers.push(server);
  const { url } = await server.listen();
  return { server, url, http: url.replace('ws:', 'http:').replace('/sync', '') };
}

async function client({ url }: { url: string }, replica: string, token = 'dev:ann'): Promise<RawClient> {
  const made = await RawClient.connect({ url, replica, token });
  clients.push(made);
  return made;
}

const urlOf = (http: string): string => `${http.replace('http:', 'ws:')}/sync`;

async function status(url: string): Promise<number> {
  return (await fetch(url)).status;
}

function openOf(space: string): Message {
  return {
    kind: 'open', space: space as SpaceId, round: 1, wants: 'all',
    summary: { history: '', csn: 0, vector: {} }, settledSeq: 0,
  };
}

function updatesOf(from: RawClient, space: string, seq = 1): Message {
  return { kind: 'updates', space: space as SpaceId, updates: [from.update('put', { id: 'x', text: 'y' }, seq)] };
}

/**
 * Returns the reason for which the server refuses an update. It sends the reason in a `fail`
 * message, or as the result of a commit.
 */
async function refusalOf(from: RawClient, space: string): Promise<string> {
  const fail = from.next('fail', (message) => message.space === space).then(({ code }) => code);
  const entry = from.next('commits', (message) => message.space === space)
    .then(({ entries }) => entries.map(rejection).join());
  return Promise.race([fail, entry]);
}

function rejection({ outcome }: CommitEntry): string {
  return outcome.kind === 'rejected' ? outcome.code : outcome.kind;
}

function token(claims: Record<string, unknown>, forS = 60, secret = SECRET): Promise<string> {
  return new SignJWT(claims)
    .setProtectedHeader({ alg: 'HS256' })
    .setExpirationTime(Math.floor(Date.now() / 1_000) + forS)
    .sign(new TextEncoder().encode(secret));
}

function unsigned(claims: unknown): string {
  const part = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url');
  return `${part({ alg: 'none', typ: 'JWT' })}.${part(claims)}.${createHmac('sha256', '').digest('base64url')}`;
}
