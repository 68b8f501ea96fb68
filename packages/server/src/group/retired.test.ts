/**
 * A replica is one copy of the data at a client. The server lists only the replicas that wrote
 * last; older ones are retired. This tests programs that start with a new replica at each run,
 * users who write only once, and replicas that return after they were retired.
 */
import { describe, expect, it } from 'vitest';
import { SERVER_REPLICA } from '../space/running/migrate.js';
import { testCertifier } from './testing/test-certifier.js';
import { replicaOf, spaceOf, TestServer } from './testing/test-server.js';
import type { TestClient } from './testing/test-server.js';

const limits = { replicasActiveMax: 3, replicasPerUserMax: 5, replicasPerSpaceMax: 20, keptEntriesMax: 8 };

let lamport = 10;
const write = (client: TestClient, by = 1): void => {
  lamport += 1;
  client.bring('team', client.update('add', { id: 'c', by }, { lamport }));
  client.server.settle();
};

const run = (server: TestServer, name: string, user = 'robot'): TestClient => {
  const client = server.client(name, user).open('team');
  write(client);
  server.machine.linkClosed(client.link, server.now);
  return client;
};

/** Returns the replicas that the server lists to a client to which it has offered all rows. */
const listedTo = (late: TestClient): string[] => {
  late.say({ kind: 'have', space: spaceOf('team'), csn: late.all('transfer')[0]?.csn ?? 0, hashes: [] });
  late.server.settle();
  return late.all('page').filter(({ table }) => table === '')
    .flatMap(({ rows = [] }) => rows.map(([replica]) => replica))
    .filter((replica) => replica !== SERVER_REPLICA).sort();
};

const toldBy = (server: TestServer, name: string, user = 'late'): string[] =>
  listedTo(server.client(name, user).open('team'));

const headOf = (server: TestServer) =>
  ({ history: 'history-1', csn: server.store.stored(spaceOf('team'))?.head.csn ?? 0 });

const totalIn = (server: TestServer): unknown =>
  server.store.stored(spaceOf('team'))?.rows.find(({ table }) => table === 'counter')?.row['total'];

it('any number of replicas may write, and the server lists only those that wrote last to new clients', () => {
  const server = new TestServer({ limits }).start();
  run(server, 'browser', 'ann');
  for (let n = 10; n < 60; n++) expect(run(server, `run-${n}`).fails).toEqual([]);
  const expected = ['browser', 'run-57', 'run-58', 'run-59'];
  expect(toldBy(server, 'one')).toEqual(expected);
  expect(toldBy(server.restarted(), 'two')).toEqual(expected);
  expect(totalIn(server)).toBe(51);
});

it('if a replica returns after a long time, its old updates are not executed again, and its new ones once', () => {
  const server = new TestServer({ limits }).start();
  const first = run(server, 'old');
  const settled = { id: { replica: first.replica, seq: 1 }, lamport };
  for (let n = 0; n < 12; n++) run(server, `run-${n}`);
  const again = server.restarted();
  // This client has all commits, but the server never listed the retired replica to it. If it
  // refuses the next commit of that replica, it gets all rows again.
  const reader = again.client('reader', 'late').open('team', headOf(again));
  const held = headOf(again);
  const back = again.client('old', 'robot').open('team', { history: 'history-1', csn: 1 });
  expect(back.all('opened')[0]).toMatchObject({ settledSeq: 1, newest: { seq: 1 } });
  back.bring('team', first.update('add', { id: 'c', by: 1 }, settled));
  again.settle();
  expect(totalIn(again)).toBe(13);
  const id = { replica: back.replica, seq: 2 };
  for (let i = 0; i < 2; i++) {
    back.bring('team', back.update('add', { id: 'c', by: 10 }, { id, lamport: 1_000, at: 5 }));
    again.settle();
  }
  expect([back.fails, totalIn(again)]).toEqual([[], 23]);
  expect(reader.entries('team').map((entry) => entry.id)).toContainEqual(id);
  reader.say({ kind: 'fail', space: spaceOf('team'), code: 'commit-out-of-order', message: 'No.' });
  again.settle();
  expect(reader.all('open')).toHaveLength(2);
  expect(reader.all('transfer')).toEqual([]);
  reader.open('team', held);
  expect(reader.all('transfer')).toHaveLength(1);
  expect(toldBy(again, 'two')).toContain('old');
});

it('a copy of the rows lists no replica that first wrote after the copy was made', () => {
  let server = new TestServer({ limits }).start();
  for (let n = 0; n < 12; n++) run(server, `run-${n}`);
  server = server.restarted();
  const listed = toldBy(server, 'browser', 'robot');
  // Two tabs of one browser write.
  for (const [name, counter] of [['browser_1', 500], ['browser_2', 1]] as const) {
    const tab = server.client(name, 'robot').open('team', headOf(server));
    tab.bring('team', tab.update('add', { id: 'c', by: 1 }, { lamport: counter }));
    server.settle();
  }
  expect(totalIn(server)).toBe(14);
  // The browser gets the copy of the rows that was made before its tabs wrote.
  expect(listed).toEqual(expect.arrayContaining(toldBy(server, 'browser', 'robot')));
});

it('a client that imports updates of an old replica from a file learns that they are already committed', () => {
  const server = new TestServer({ limits }).start();
  run(server, 'old');
  for (let n = 0; n < 5; n++) run(server, `run-${n}`);
  // The client has read an update of the old replica from a file. It does not know that the update
  // is committed.
  const vector = { [replicaOf('old')]: 1 };
  const reader = server.client('reader', 'robot').open('team', { ...headOf(server), vector });
  expect(totalIn(server)).toBe(6);
  reader.say({ kind: 'have', space: spaceOf('team'), csn: reader.all('transfer')[0]?.csn ?? 0, hashes: [] });
  server.settle();
  const lines = reader.all('page').filter(({ table }) => table === '').flatMap(({ rows = [] }) => rows);
  expect(lines.map(([replica]) => replica).sort()).toEqual([SERVER_REPLICA, 'old', 'run-2', 'run-3', 'run-4']);
});

describe('a space with many users who wrote once', () => {
  const few = { ...limits, replicasPerSpaceMax: 6, replicasListedMax: 2 };
  const visited = (more: ConstructorParameters<typeof TestServer>[0] = {}): TestServer => {
    const server = new TestServer({ limits: few, ...more }).start();
    for (let n = 10; n < 40; n++) expect(run(server, `visit-${n}`, `user-${n}`).fails).toEqual([]);
    return server;
  };
  const visits = (from: number): string[] => Array.from({ length: 40 - from }, (_, n) => `visit-${from + n}`);

  it('lets new users write, also after a restart', () => {
    const server = visited().restarted();
    expect([run(server, 'new', 'newcomer').fails, totalIn(server)]).toEqual([[], 31]);
  });

  it("lists the last few replicas to a client, and those of the client's own user", () => {
    const server = visited().restarted();
    expect(toldBy(server, 'one')).toEqual(visits(38));
    expect(toldBy(server, 'two', 'user-35')).toEqual(['visit-35', ...visits(38)]);
    expect(toldBy(server, 'visit-10', 'user-10')).toEqual(['visit-10', ...visits(38)]);
  });

  it('lists all active replicas to a client with peers', () => {
    expect(toldBy(visited(), '00000000-0000-8000-8000-000000000000')).toEqual(visits(34));
  });

  it('lists all replicas in a group without a server, because the client may take over', () => {
    const server = visited({ certifier: { ...testCertifier(), isOfGroup: true } });
    expect(toldBy(server, 'deputy')).toEqual(visits(10));
  });

  it('does not execute the update of a retired user again', () => {
    const first = { id: { replica: replicaOf('visit-10'), seq: 1 }, lamport: lamport + 1 };
    const server = visited().restarted();
    const back = server.client('visit-10', 'user-10').open('team');
    back.bring('team', back.update('add', { id: 'c', by: 1 }, first));
    server.settle();
    expect([back.fails, totalIn(server)]).toEqual([[], 30]);
  });

  it("tells a client that its own update is committed, if its rows are from another user's bundle", () => {
    const server = visited();
    const vector = { [replicaOf('visit-12')]: 1 };
    expect(listedTo(server.client('visit-12', 'user-12').open('team', { ...headOf(server), vector })))
      .toContain('visit-12');
  });

  it('tells a client the same if it brings the update from a file while it is connected', () => {
    const first = { id: { replica: replicaOf('visit-10'), seq: 1 }, lamport: lamport + 1, rescued: true };
    const server = visited();
    const carrier = server.client('carrier', 'user-10').open('team', headOf(server));
    carrier.bring('team', carrier.update('add', { id: 'c', by: 1 }, first));
    server.settle();
    expect([listedTo(carrier), totalIn(server)]).toEqual([['visit-10', ...visits(38)], 30]);
  });

  it('sends no rows to a client that will get the commit of such an update', () => {
    const server = visited({ limits: { ...few, keptEntriesMax: 100 } });
    const vector = { [replicaOf('visit-35')]: 1 };
    const reader = server.client('reader', 'late').open('team', { ...headOf(server), csn: 20, vector });
    server.settle();
    expect([reader.all('transfer'), reader.entries('team').length]).toEqual([[], 10]);
  });

  it('tells a client that an update from a file is committed, although its author is not listed', () => {
    const server = visited();
    const vector = { [replicaOf('visit-35')]: 1 };
    const reader = server.client('reader', 'late').open('team', { ...headOf(server), vector });
    expect(listedTo(reader)).toEqual(['visit-35', ...visits(38)]);
  });
});
