import {
  existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, renameSync, rmSync,
  symlinkSync, writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { freePorts } from '../../../../test/shared/bench/free-ports.js';
import { backupCommand } from '../cli/backup.js';
import { restoreData } from '../backup/backup-data.js';
import { verifyBackup } from '../backup/backup-file.js';
import { adminTokenOf } from '../admin/admin-http.js';
import { silentLogger, type Logger } from '../drivers/process/log.js';
import { RawClient } from '../drivers/testing/raw-client.js';
import { app } from '../drivers/testing/test-app.js';
import { TestAuthority } from '../drivers/testing/test-certificates.js';
import type { Finding } from '../admin/finding.js';
import type { ClusterStatus } from '../cluster/status/cluster-status.js';
import { createServer } from './create-server.js';
import type { OxbowServer, ServerOptions } from './server-options.js';

const SECRET = 'a secret that the three nodes of this test share';
const WAIT = { timeout: 20_000, interval: 20 };
const SPACE = 'team';

interface Node {
  readonly name: string;
  readonly data: string;
  readonly server: OxbowServer;
  /** The address of the server, such as `http://127.0.0.1:8787`. */
  readonly http: string;
}

let folder = '';
let nodes = new Map<string, Node>();
let clients: RawClient[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-cluster-'));
  nodes = new Map();
});
afterEach(async () => {
  for (const client of clients) client.close();
  clients = [];
  await Promise.all([...nodes.values()].map(({ server }) => server.close()));
  rmSync(folder, { recursive: true, force: true });
});

test('three servers form a cluster, and no acknowledged update is lost when the leader fails', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  await Promise.all(['a', 'b', 'c'].map((name) => start(name, list)));
  const leader = await theLeader();
  const ann = await client(leader, 'replica-a');
  await ann.open(SPACE);
  expect(await ann.commit(SPACE, 'put', { id: '1', text: 'room' })).toMatchObject({ csn: 1 });

  const follower = [...nodes.values()].find(({ name }) => name !== leader.name);
  const refused = new RawClient({ url: syncUrl(follower), replica: 'replica-b', token: 'dev:bob' });
  clients.push(refused);
  await refused.opened();
  const fail = refused.next('fail');
  refused.hello();
  expect(await fail).toMatchObject({ code: 'not-leader', redirect: syncUrl(leader) });

  await stop(leader.name);
  const next = await theLeader();
  expect(next.name).not.toBe(leader.name);
  const bob = await client(next, 'replica-b', 'dev:bob');
  expect((await bob.open(SPACE)).summary.csn).toBe(1);
  expect(await bob.commit(SPACE, 'put', { id: '2', text: 'desk' })).toMatchObject({ csn: 2 });

  await start(leader.name, list);
  await expect.poll(async () => (await status(next)).votersUp, WAIT).toBe(3);
  await expect.poll(async () => lagOf(await status(next), leader.name), WAIT).toBe(0);
});

test('closing a server that still waits for the others rejects its listen()', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  const alone = createServer({
    app, data: join(folder, 'a'), port: 0, auth: { devAuth: true }, logger: silentLogger,
    cluster: { node: 'a', nodes: list, secret: SECRET },
  });
  const waiting = expect(alone.listen()).rejects.toMatchObject({ code: 'server-stopping' });
  await expect.poll(() => alone.address).toBeDefined();
  await alone.close();
  await waiting;
});

test('a server that returns with an empty disk gets a new id and votes again, and is refused if it later returns with the old disk', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  await Promise.all(['a', 'b', 'c'].map((name) => start(name, list)));
  const leader = await theLeader();
  const ann = await client(leader, 'replica-a');
  await ann.open(SPACE);
  for (let i = 0; i < 20; i++) await ann.commit(SPACE, 'put', { id: String(i), text: 'x' });
  const victim = [...nodes.values()].find(({ name }) => name !== leader.name)?.name ?? '';
  const before = idOf(await status(leader), victim);
  await stop(victim);
  const old = join(folder, 'old');
  renameSync(join(folder, victim), old);
  await start(victim, list);
  await expect.poll(async () => {
    const seen = (await status(leader)).nodes.find(({ name }) => name === victim);
    return [seen?.role, seen?.id !== before, seen?.lagSlots];
  }, WAIT).toEqual(['voter', true, 0]);
  expect(await ann.commit(SPACE, 'put', { id: 'after', text: 'y' })).toMatchObject({ csn: 21 });
  await stop(victim);
  const end = new Promise((onFailure) => {
    start(victim, list, { data: old, onFailure }).catch(onFailure);
  });
  expect(await end).toMatchObject({
    code: 'removed', message: expect.stringContaining('the newer data directory is the right one') as string,
  });
});

test('a server can copy its data from one that was itself refilled, and then knows the leader', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  await Promise.all(['a', 'b', 'c'].map((name) => start(name, list)));
  const first = await theLeader();
  const [next = '', last = ''] = [...nodes.keys()].filter((name) => name !== first.name);
  const refill = async (name: string, leader: Node): Promise<void> => {
    const before = idOf(await status(leader), name);
    await stop(name);
    rmSync(join(folder, name), { recursive: true });
    await start(name, list);
    await expect.poll(async () => {
      const seen = (await status(leader)).nodes.find((node) => node.name === name);
      return [seen?.role, seen?.id !== before, seen?.lagSlots];
    }, WAIT).toEqual(['voter', true, 0]);
  };
  await refill(next, first);
  await command(first, `transfer-leader?name=${next}`);
  await expect.poll(async () => (await theLeader()).name, WAIT).toBe(next);
  await refill(last, await theLeader());
  const { http } = nodes.get(last) ?? first;
  await expect.poll(async () => (await fetch(`${http}/readyz`)).status, WAIT).toBe(200);
});

for (const [what, isOther, why, ruin] of [
  ['log is damaged gets a new id and copies the data of the others', true, 'log-damaged', (log: string) => rot(log)],
  ['log is gone gets a new id and copies the data of the others', true, 'log-behind-state',
    (log: string) => rmSync(log, { recursive: true })],
  ['database is damaged keeps its id and copies the data of the others', false, 'store-damaged',
    (log: string) => rotState(join(log, '..', 'state'))],
] as const) {
  test(`a server whose ${what}, and the others continue`, async () => {
    const list = await freeAddresses(['a', 'b', 'c']);
    await Promise.all(['a', 'b', 'c'].map((name) => start(name, list)));
    const leader = await theLeader();
    const ann = await client(leader, 'replica-a');
    await ann.open(SPACE);
    for (let i = 0; i < 50; i++) await ann.commit(SPACE, 'put', { id: String(i), text: 'x' });
    const victim = [...nodes.values()].find(({ name }) => name !== leader.name)?.name ?? '';
    const before = idOf(await status(leader), victim);
    await stop(victim);
    ruin(join(folder, victim, 'log'));
    await start(victim, list);
    await expect.poll(async () => {
      const seen = (await status(leader)).nodes.find(({ name }) => name === victim);
      return [seen?.role, seen?.id !== before, seen?.lagSlots];
    }, WAIT).toEqual(['voter', isOther, 0]);
    expect(readdirSync(join(folder, victim))).toContain(`set-aside-1-${why}`);
    expect(await findingsOf(nodes.get(victim) ?? leader)).toContain('warning data-set-aside');
    expect(await ann.commit(SPACE, 'put', { id: 'after', text: 'y' })).toMatchObject({ csn: 51 });
    expect((await status(leader)).isLeading).toBe(true);
  });
}

test('a single server does not set damaged data aside, because no other server could replace it', async () => {
  const list = await freeAddresses(['a']);
  const ann = await client(await start('a', list), 'replica-a');
  await ann.open(SPACE);
  await ann.commit(SPACE, 'put', { id: '1', text: 'room' });
  await stop('a');
  const data = join(folder, 'a');
  writeFileSync(join(data, 'state', 'data.mdb'), Buffer.alloc(64 * 1024, 7));
  // Further servers are on the list but have never joined. They have no data and so cannot help
  // either.
  const more = await freeAddresses(['b', 'c']);
  for (const known of [list, { ...list, ...more }]) {
    await expect(start('a', known)).rejects.toMatchObject({ code: 'store-damaged' });
    expect(readdirSync(data).filter((name) => name.startsWith('set-aside'))).toEqual([]);
  }
  rmSync(join(data, 'state'), { recursive: true });
  const bob = await client(await start('a', list), 'replica-b', 'dev:bob');
  expect((await bob.open(SPACE)).summary.csn).toBe(1);
});

test('a log that is damaged before its server joined a cluster contains nothing yet, and the error says how to start again', async () => {
  const list = await freeAddresses(['a', 'b']);
  const begun = async (): Promise<void> => {
    // This start fails, because the server is stopped before it is ready.
    start('a', list).catch(() => undefined);
    await httpOf('a');
    await expect.poll(() => existsSync(join(folder, 'a', 'member.json')), WAIT).toBe(true);
    await stop('a');
  };
  await begun();
  const log = join(folder, 'a', 'log');
  const [segment = ''] = readdirSync(log).sort();
  const bytes = readFileSync(join(log, segment));
  bytes[20] = (bytes[20] ?? 0) ^ 1;
  writeFileSync(join(log, segment), bytes);
  await expect(start('a', list)).rejects.toMatchObject({
    code: 'log-damaged', message: expect.stringContaining("remove the folder 'log'") as string,
    cause: { code: 'log-damaged' },
  });
  rmSync(log, { recursive: true });
  await begun();
});

test('a failed start is reported and releases all files and ports, even if it fails while damaged data is set aside', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  await Promise.all(['a', 'b', 'c'].map((name) => start(name, list)));
  await theLeader();
  await stop('a');
  const data = join(folder, 'a');
  rmSync(join(data, 'log'), { recursive: true });
  // Nothing exists under this name, but no folder can be created there, because it is a broken
  // link.
  symlinkSync(join(folder, 'nowhere'), join(data, 'set-aside-1-log-behind-state'));
  await expect(start('a', list)).rejects.toMatchObject({ code: 'log-behind-state' });
  rmSync(join(data, 'set-aside-1-log-behind-state'));
  // A folder with this name prevents the server from writing its file `member.json`, as a full disk
  // would.
  mkdirSync(join(data, 'member.json.new'));
  rmSync(join(data, 'log'), { recursive: true, force: true });
  await expect(start('a', list)).rejects.toMatchObject({ code: 'log-behind-state' });
  rmSync(join(data, 'member.json.new'), { recursive: true });
  rmSync(join(data, 'log'), { recursive: true, force: true });
  writeFileSync(join(data, 'log'), 'no folder');
  await expect(start('a', list)).rejects.toMatchObject({ code: 'data-unavailable' });
  rmSync(join(data, 'log'));
  // The failed starts have released their port, so this one succeeds. The server gets a new id, and
  // copies its data from the others.
  await start('a', list);
});

for (const [when, event] of [
  ['opens its data', 'http-listening'], ['replaces its damaged data', 'data-set-aside'],
] as const) {
  test(`a server that is closed while it ${when} leaves no file open`, async () => {
    const list = await freeAddresses(['a', 'b', 'c']);
    await Promise.all(['a', 'b', 'c'].map((name) => start(name, list)));
    await theLeader();
    await stop('a');
    const data = join(folder, 'a');
    rmSync(join(data, 'log'), { recursive: true });
    let held: Promise<readonly string[]> | undefined;
    const logger: Logger = {
      log: (_level, told) => {
        if (told === event) held = nodes.get('a')?.server.close().then(() => openIn(data));
      },
    };
    await expect(start('a', list, { logger })).rejects.toMatchObject({ code: 'server-stopping' });
    expect(await held).toEqual([]);
  });
}

test('the servers of a cluster can use certificates instead of a secret', async () => {
  const list = await freeAddresses(['a', 'b']);
  const authority = new TestAuthority();
  for (const name of ['a', 'b']) certify(name, authority);
  await Promise.all(['a', 'b'].map((name) => start(name, list, {
    adminToken: adminTokenOf(SECRET),
    cluster: { node: name, nodes: list, tls: filesOf(name) },
  })));
  const leader = await theLeader();
  const ann = await client(leader, 'replica-a');
  await ann.open(SPACE);
  expect(await ann.commit(SPACE, 'put', { id: '1', text: 'room' })).toMatchObject({ csn: 1 });
});

test('a server with certificates but without an admin token warns at its start that operators cannot send commands to it', async () => {
  const list = await freeAddresses(['a']);
  certify('a', new TestAuthority());
  const warnings: string[] = [];
  const logger: Logger = { log: (level, event) => void (level === 'warn' && warnings.push(event)) };
  await start('a', list, { logger, cluster: { node: 'a', nodes: list, tls: filesOf('a') } });
  expect(warnings).toContain('admin-disabled');
});

test('without a majority, a server reports that it is alive but not ready, and stops at once when asked to', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  const events: string[] = [];
  const logger = { log: (_level: string, event: string) => events.push(event) };
  const refused = expect(start('a', list, { logger })).rejects.toMatchObject({ code: 'server-stopping' });
  const http = await httpOf('a');
  expect((await fetch(`${http}/livez`)).status).toBe(200);
  const ready = await fetch(`${http}/readyz`);
  expect([ready.status, await ready.json()]).toMatchObject([503, { ready: false, state: 'starting' }]);
  await expect.poll(async () => {
    const seen = await fetch(`${http}/cluster/status`, { headers: bearer });
    return ((await seen.json()) as ClusterStatus).advice;
  }, WAIT).toMatchObject({ code: 'waiting-for-nodes', message: expect.stringContaining('b, c') as string });
  expect(await (await fetch(`${http}/readyz`)).json()).toMatchObject({ reason: 'waiting-for-nodes' });
  await stop('a');
  await refused;
  expect(events).toContain('stopped');
  expect(events).not.toContain('drain-timeout');
});

test('if a majority has lost its disks, the remaining server says so, and a backup of it can start a new cluster', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  await Promise.all(['a', 'b', 'c'].map((name) => start(name, list)));
  const left = await theLeader();
  const ann = await client(left, 'replica-a');
  await ann.open(SPACE);
  expect(await ann.commit(SPACE, 'put', { id: '1', text: 'room' })).toMatchObject({ csn: 1 });
  const lost = [...nodes.keys()].filter((name) => name !== left.name);
  for (const name of lost) {
    await stop(name);
    rmSync(join(folder, name), { recursive: true });
  }
  const refused = lost.map((name) => expect(start(name, list)).rejects.toMatchObject({ code: 'server-stopping' }));
  await expect.poll(() => findingsOf(left), WAIT).toContain('error majority-lost');
  const [first = ''] = lost;
  const empty = { ...left, http: await httpOf(first) };
  await expect.poll(async () => (await status(empty)).advice, WAIT).toMatchObject({ code: 'waiting-to-be-filled' });
  await expect.poll(() => command(left, `add?name=${first}`), WAIT).toMatchObject({ code: 'no-leader' });

  const refusal = (): Promise<unknown> => backupFrom(empty.http).catch((error: unknown) => error);
  await expect.poll(refusal, WAIT).toMatchObject({
    code: 'backup-incomplete', message: expect.stringContaining(`Take the backup from '${left.name}'`) as string,
  });
  const file = await backupFrom(left.http);
  expect(await verifyBackup(file)).toMatchObject({
    spaces: 1, caution: expect.stringContaining('No leader answered when this was taken') as string,
  });
  await Promise.all([...nodes.keys()].map(stop));
  await Promise.all(refused);
  rmSync(join(folder, first), { recursive: true });
  await restoreData(file, join(folder, first));
  const founder = await start(first, { [first]: list[first] ?? { peer: '' } });
  const bob = await client(founder, 'replica-b', 'dev:bob');
  expect((await bob.open(SPACE)).summary.csn).toBe(1);

  // Two servers that were believed to be lost start again: one with its old data, and one with an
  // empty disk.
  const [, second = ''] = lost;
  const old = expect(start(left.name, list)).rejects.toMatchObject({ code: 'server-stopping' });
  void start(second, list);
  await expect.poll(async () => (await status(founder)).advice, WAIT).toMatchObject({ code: 'cluster-mismatch' });
  await expect.poll(() => command(founder, `add?name=${left.name}`), WAIT).toMatchObject({ code: 'cluster-mismatch' });
  await expect.poll(() => command(founder, `add?name=${second}`), WAIT).toMatchObject({ code: 'done' });
  await expect.poll(async () => (await status(founder)).voters, WAIT).toBe(2);
  expect(await bob.commit(SPACE, 'put', { id: '2', text: 'desk' })).toMatchObject({ csn: 2 });
  await stop(left.name);
  await old;
});

test('a server without a majority logs this once, and logs once when there is a leader again', async () => {
  const list = await freeAddresses(['a', 'b']);
  const told: string[] = [];
  const logger: Logger = { log: (level, event) => told.push(`${level} ${event}`) };
  const news = (): readonly string[] => told.filter((line) => /no-leader|leader-back/.test(line));
  await Promise.all([start('a', list, { logger }), start('b', list)]);
  await stop('b');
  await expect.poll(news, WAIT).toEqual(['error no-leader']);
  await start('b', list);
  await expect.poll(news, WAIT).toEqual(['error no-leader', 'info leader-back']);
});

test('the metrics describe the whole cluster, and a server that is down does not make the health checks of others fail', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  await Promise.all(['a', 'b', 'c'].map((name) => start(name, list)));
  const leader = await theLeader();
  const victim = [...nodes.values()].find(({ name }) => name !== leader.name)?.name ?? '';
  await stop(victim);
  await expect.poll(async () => (await status(leader)).votersUp, WAIT).toBe(2);
  for (const { http } of nodes.values()) expect((await fetch(`${http}/readyz`)).status).toBe(200);
  const scrape = async (): Promise<string> => (await fetch(`${leader.http}/metrics`)).text();
  const text = await scrape();
  for (const line of ['oxbow_ready 1', 'oxbow_leading 1', 'oxbow_voters 3', 'oxbow_peers_linked 1', 'oxbow_snapshot_running 0']) {
    expect(text).toContain(line);
  }
  await expect.poll(() => findingsOf(leader), WAIT).toEqual(expect.arrayContaining([
    'error no-tolerance', 'error peer-unreachable',
    expect.stringMatching(/^(ok disk|warning disk-slow)$/) as string,
  ]));
  const [other = ''] = [...nodes.keys()].filter((name) => name !== leader.name);
  await stop(other);
  await expect.poll(async () => {
    const ready = await fetch(`${leader.http}/readyz`);
    return [ready.status, await ready.json()];
  }, WAIT).toMatchObject([503, { ready: false, state: 'unavailable', reason: 'no-leader' }]);
  // For up to a second, the server repeats the metrics that it has computed before.
  await expect.poll(scrape, WAIT).toContain('oxbow_ready 0');
});

test('a single server can be extended to three while it serves clients', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  const alone = await start('a', undefined);
  const ann = await client(alone, 'replica-a');
  await ann.open(SPACE);
  expect(await ann.commit(SPACE, 'put', { id: '1', text: 'room' })).toMatchObject({ csn: 1 });
  await stop('a');

  const first = await start('a', list);
  void start('b', list);
  void start('c', list);
  const bob = await client(first, 'replica-b', 'dev:bob');
  expect((await bob.open(SPACE)).summary.csn).toBe(1);
  for (const name of ['b', 'c']) {
    await expect.poll(() => command(first, `add?name=${name}`), WAIT).toMatchObject({ code: 'done' });
  }
  await expect.poll(async () => (await status(first)).voters, WAIT).toBe(3);
  expect(await bob.commit(SPACE, 'put', { id: '2', text: 'desk' })).toMatchObject({ csn: 2 });
  expect(await command(first, 'transfer-leader?name=b')).toMatchObject({ code: 'done' });
  await expect.poll(async () => (await theLeader()).name, WAIT).toBe('b');
  const eve = await client(await theLeader(), 'replica-e', 'dev:eve');
  expect((await eve.open(SPACE)).summary.csn).toBe(2);
});

test('a single server can be extended even if its file with the first members of the cluster is lost', async () => {
  const list = await freeAddresses(['a', 'b']);
  await start('a', undefined);
  await stop('a');
  rmSync(join(folder, 'a', 'member.json'));
  const a = await start('a', list);
  const joined = start('b', list);
  await expect.poll(() => command(a, 'add?name=b'), WAIT).toMatchObject({ code: 'done' });
  await joined;
  await expect.poll(async () => (await status(a)).voters, WAIT).toBe(2);
});

test('a new server that is given the address of a follower finds the leader, and can be added with a command to a follower', async () => {
  const list = await freeAddresses(['a', 'b', 'c', 'd']);
  const { a = { peer: '' }, b = a, c = a, d = a } = list;
  await Promise.all(['a', 'b', 'c'].map((name) => start(name, { a, b, c })));
  const leader = await theLeader();
  const [follower = ''] = [...nodes.keys()].filter((name) => name !== leader.name);
  void start('d', { [follower]: list[follower] ?? a, d });
  const waiting = await httpOf('d');
  await expect.poll(() => commandAt(waiting, 'add?name=d'), WAIT).toMatchObject({
    code: 'waiting-to-be-added',
    message: expect.stringContaining('`oxbow cluster add d` at one of them') as string,
  });
  const passesOn = nodes.get(follower) ?? leader;
  await expect.poll(() => command(passesOn, 'add?name=d'), WAIT).toMatchObject({
    code: 'done', message: expect.stringMatching(/^'d' is a learner/) as string,
  });
  await expect.poll(async () => (await status(leader)).voters, WAIT).toBe(4);
});

test('a server that waits to be added to a cluster refuses a backup, because the backup would be valid but empty', async () => {
  const list = await freeAddresses(['a', 'b']);
  const { a = { peer: '' } } = list;
  const first = await start('a', { a });
  const ann = await client(first, 'replica-a');
  await ann.open(SPACE);
  await ann.commit(SPACE, 'put', { id: '1', text: 'room' });
  void start('b', list);
  const waiting = await httpOf('b');
  await expect(backupFrom(waiting)).rejects.toMatchObject({ code: 'backup-incomplete' });
  await expect.poll(() => command(first, 'add?name=b'), WAIT).toMatchObject({ code: 'done' });
  await expect.poll(async () => (await status(first)).voters, WAIT).toBe(2);
  const report = await verifyBackup(await backupFrom(waiting));
  expect([report.spaces, report.caution]).toEqual([1, undefined]);
});

test('a backup of a follower contains everything that was acknowledged before the backup was requested', async () => {
  const list = await freeAddresses(['a', 'b', 'c']);
  await Promise.all(['a', 'b', 'c'].map((name) => start(name, list)));
  const leader = await theLeader();
  const follower = [...nodes.values()].find(({ name }) => name !== leader.name);
  const ann = await client(leader, 'replica-a');
  await ann.open(SPACE);
  for (let i = 0; i < 5; i++) {
    await ann.commit(SPACE, 'put', { id: '1', text: `room ${i} of ours` });
    const answer = await fetch(`${follower?.http}/cluster/backup`, { headers: bearer });
    expect(await answer.text()).toContain(`room ${i} of ours`);
  }
});

test('the last server of a cluster can start without the list of the others', async () => {
  const list = await freeAddresses(['a', 'b']);
  await Promise.all(['a', 'b'].map((name) => start(name, list)));
  // If b is the leader, this command works only after b has learned that a has all data. So try it
  // several times.
  await expect.poll(async () => command(await theLeader(), 'remove?name=b'), WAIT).toMatchObject({ code: 'done' });
  await stop('b');
  const left = await theLeader();
  await expect.poll(async () => (await status(left)).voters, WAIT).toBe(1);
  await stop('a');
  const alone = await start('a', undefined);
  const ann = await client(alone, 'replica-a');
  await ann.open(SPACE);
  expect(await ann.commit(SPACE, 'put', { id: '1', text: 'room' })).toMatchObject({ csn: 1 });
});

test('commands and the status of the cluster need the admin token', async () => {
  const list = await freeAddresses(['a']);
  const { http } = await start('a', list);
  expect((await fetch(`${http}/cluster`)).status).toBe(200);
  for (const headers of [{}, { authorization: 'Bearer nothing' }, { authorization: `Bearer ${SECRET}` }]) {
    expect((await fetch(`${http}/cluster/status`, { headers })).status).toBe(401);
    expect((await fetch(`${http}/cluster/remove?name=a`, { method: 'POST', headers })).status).toBe(401);
  }
  expect((await fetch(`${http}/cluster/remove?name=a`, { headers: bearer })).status).toBe(405);
  const last = await fetch(`${http}/cluster/remove?name=a`, { method: 'POST', headers: bearer });
  expect([last.status, await last.json()]).toMatchObject([409, { code: 'quorum-at-risk' }]);
});

const bearer = { authorization: `Bearer ${adminTokenOf(SECRET)}` };

/** Starts a server. If `list` is undefined, the server knows no others. */
async function start(
  name: string, list: Record<string, { peer: string }> | undefined, more: Partial<ServerOptions> = {},
): Promise<Node> {
  const data = join(folder, name);
  const options: ServerOptions = { app, data, port: 0, auth: { devAuth: true }, logger: silentLogger };
  const server = createServer({
    ...options,
    ...(list === undefined ? {} : { cluster: { node: name, nodes: list, secret: SECRET } }),
    ...more,
  });
  // Add the server to the list before it is ready, so that it is closed even if the test fails
  // meanwhile.
  nodes.set(name, { name, data, server, http: '' });
  const { url } = await server.listen();
  const node = { name, data, server, http: url.replace('ws:', 'http:').replace('/sync', '') };
  nodes.set(name, node);
  return node;
}

async function stop(name: string): Promise<void> {
  await nodes.get(name)?.server.close();
  nodes.delete(name);
}

/** Returns the HTTP address of a server that may not be ready yet. */
async function httpOf(name: string): Promise<string> {
  await expect.poll(() => nodes.get(name)?.server.address?.port ?? 0, WAIT).toBeGreaterThan(0);
  return `http://127.0.0.1:${nodes.get(name)?.server.address?.port ?? 0}`;
}

/** Returns the files in this folder that the process has open. */
const openIn = (data: string): readonly string[] =>
  readdirSync('/proc/self/fd').flatMap((descriptor) => {
    const path = `/proc/self/fd/${descriptor}`;
    return existsSync(path) ? [readlinkSync(path)] : [];
  }).filter((path) => path.startsWith(data));

/** Damages the log: changes one byte in the middle, so that valid records follow after it. */
function rot(log: string): void {
  const [name = ''] = readdirSync(log).sort();
  const bytes = readFileSync(join(log, name));
  const used = bytes.findLastIndex((byte) => byte !== 0);
  // Between the records there are zeros. A change of these damages nothing.
  const at = bytes.subarray(0, Math.floor(used / 2)).findLastIndex((byte) => byte !== 0);
  bytes[at] = (bytes[at] ?? 0) ^ 0x55;
  writeFileSync(join(log, name), bytes);
}

/**
 * Damages the database: changes a value on every page, because the server does not use all pages.
 */
function rotState(state: string): void {
  const bytes = readFileSync(join(state, 'data.mdb'));
  for (let at = 0; (at = bytes.indexOf('"text":"x"', at)) >= 0; at += 1_000) bytes.write('y', at + 8);
  writeFileSync(join(state, 'data.mdb'), bytes);
}

function certify(name: string, authority: TestAuthority): void {
  const { cert, key } = authority.issue(name);
  for (const [end, pem] of Object.entries({ ca: authority.ca, cert, key })) {
    writeFileSync(join(folder, `${name}.${end}`), pem);
  }
}

const filesOf = (name: string): { ca: string; cert: string; key: string } => ({
  ca: join(folder, `${name}.ca`), cert: join(folder, `${name}.cert`), key: join(folder, `${name}.key`),
});

async function theLeader(): Promise<Node> {
  let leader: Node | undefined;
  await expect.poll(async () => {
    for (const node of nodes.values()) {
      if (node.http !== '' && (await status(node)).isLeading) leader = node;
    }
    return leader !== undefined;
  }, WAIT).toBe(true);
  if (leader === undefined) throw new Error('nobody leads');
  return leader;
}

async function status({ http }: Node): Promise<ClusterStatus> {
  return (await (await fetch(`${http}/cluster/status`, { headers: bearer })).json()) as ClusterStatus;
}

async function findingsOf({ http }: Node): Promise<readonly string[]> {
  const doctor = await fetch(`${http}/cluster/doctor`, { headers: bearer });
  const { findings } = (await doctor.json()) as { findings: readonly Finding[] };
  return findings.map(({ level, code }) => `${level} ${code}`);
}

const command = ({ http }: Node, path: string): Promise<unknown> => commandAt(http, path);

async function commandAt(http: string, path: string): Promise<unknown> {
  return (await fetch(`${http}/cluster/${path}`, { method: 'POST', headers: bearer })).json();
}

/** Takes a backup of the server, and returns the path of the file. */
async function backupFrom(http: string): Promise<string> {
  const [file, secret] = [join(folder, `${new URL(http).port}.backup`), join(folder, 'secret')];
  writeFileSync(secret, SECRET);
  const args = ['--url', http, '--to', file, '--cluster-secret-file', secret];
  await backupCommand().exitOverride().parseAsync(args, { from: 'user' });
  return file;
}

const lagOf = ({ nodes }: ClusterStatus, name: string): number | undefined =>
  nodes.find((node) => node.name === name)?.lagSlots;
const idOf = ({ nodes }: ClusterStatus, name: string): string | undefined =>
  nodes.find((node) => node.name === name)?.id;
const syncUrl = (node: Node | undefined): string => `${(node?.http ?? '').replace('http:', 'ws:')}/sync`;

async function client(node: Node, replica: string, token = 'dev:ann'): Promise<RawClient> {
  const made = await RawClient.connect({ url: syncUrl(node), replica, token });
  clients.push(made);
  return made;
}

async function freeAddresses(names: readonly string[]): Promise<Record<string, { peer: string }>> {
  const ports = await freePorts(names.length);
  return Object.fromEntries(names.map((name, i) => [name, { peer: `127.0.0.1:${ports[i] ?? 0}` }]));
}
