import { describe, expect, it } from 'vitest';
import { ROWS_FIRST, protocolVersions } from '@oxbow/sdk/internal';
import { replicaOf, spaceOf, TestClient, TestServer } from './testing/test-server.js';

function newcomer(server: TestServer, user: string, features = [ROWS_FIRST]): TestClient {
  server.tokens.set(user, { user, spaces: { '*': 'rw' } });
  const replica = replicaOf(`r-${user}`);
  const client = new TestClient(server, server.connect(), replica);
  client.say({ kind: 'hello', versions: protocolVersions, app: 'test', appVersion: 1, replica, token: user, features });
  server.settle();
  return client.open('team');
}

function add(client: TestClient): void {
  client.bring('team', client.update('add', { id: 'c', by: 1 }));
  client.server.settle();
}

describe('a first load', () => {
  it.each([
    ['the rows, even after a single commit', [ROWS_FIRST], false],
    ['the commits, if the client has not asked for rows', [], true],
  ])('gets %s', (_what, features, getsCommits) => {
    const server = new TestServer().start();
    add(server.client('r1').open('team'));
    const bob = newcomer(server, 'bob', features);
    expect([bob.entries('team').length > 0, bob.all('transfer').length > 0]).toEqual([getsCommits, !getsCommits]);
  });

  it('gets the commits that follow if the space was empty', () => {
    const server = new TestServer().start();
    const bob = newcomer(server, 'bob');
    add(server.client('r1').open('team'));
    expect([bob.entries('team').length, bob.all('transfer').length]).toEqual([1, 0]);
  });

  it('that was cut after a write gets the rows from its own first attempt, and not older ones', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    for (let i = 0; i < 10; i++) add(ann);
    newcomer(server, 'cem');
    add(ann);
    add(newcomer(server, 'bob'));
    expect(newcomer(server, 'bob').all('transfer')).toMatchObject([{ csn: 11 }]);
  });
});

it('a full download names the timestamp of its last commit', () => {
  const server = new TestServer({ limits: { keptEntriesMax: 8 } }).start();
  const ann = server.client('r1').open('team');
  for (let at = 1; at <= 20; at++) {
    server.timestampUs = server.now * 1_000 + 4_000 + at;
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
  }

  const bob = server.client('r2', 'bob').open('team');

  expect(bob.all('transfer')).toMatchObject([{ timestampUs: server.timestampUs }]);
});

describe('a first load that was interrupted while others wrote', () => {
  function interrupted() {
    const server = new TestServer({ limits: { keptEntriesMax: 8 } }).start();
    const space = spaceOf('team');
    const ann = server.client('r1').open('team');
    const write = (count: number): void => {
      for (let at = 0; at < count; at++) ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
      server.settle();
    };
    write(20);
    const begunCsn = server.client('r2', 'bob').open('team').all('transfer')[0]?.csn ?? 0;
    write(2);
    const resume = (user = 'bob') => {
      const client = server.client('r2', user);
      const summary = { history: '', csn: 0, vector: {} };
      client.say({ kind: 'open', space, round: 1, wants: 'all', summary, settledSeq: 0, begunCsn });
      server.settle();
      return { client, csn: client.all('transfer')[0]?.csn };
    };
    return { server, space, write, begunCsn, resume };
  }

  it('goes on with the same rows and ledger, which the server drops when they have arrived', () => {
    const { server, space, begunCsn, resume } = interrupted();
    const { client, csn } = resume();
    expect(csn).toBe(begunCsn);
    client.say({ kind: 'have', space, csn: begunCsn, hashes: [] });
    server.settle();
    const rows = client.all('page').flatMap((page) => page.rows ?? []);
    expect(rows.map(([, row]) => row)).toContainEqual({ id: 'c', total: 20 });
    expect(new Map(rows).get('r1')).toMatchObject({ seq: 20 });
    expect(client.entries('team')[0]?.csn).toBe(begunCsn + 1);
    client.say({ kind: 'held', space, completion: 1 });
    expect(resume().csn).toBeGreaterThan(begunCsn);
  });

  it('gives no other user the rows of that time', () => {
    const { begunCsn, resume } = interrupted();
    expect(resume('cem').csn).toBeGreaterThan(begunCsn);
  });

  it('gets nothing after the right has ended', () => {
    const { server, space, begunCsn } = interrupted();
    const bob = server.client('r2', 'bob', { spaces: {} });
    bob.say({ kind: 'open', space, round: 1, wants: 'all', summary: { history: '', csn: 0, vector: {} }, settledSeq: 0, begunCsn });
    server.settle();
    expect([bob.fails, bob.all('transfer')]).toEqual([['forbidden'], []]);
  });

  it.each(['space', 'history'] as const)('gets newer rows after the %s was erased', (what) => {
    const { server, space, begunCsn, resume } = interrupted();
    server.machine.erase(space, what, 1, server.now);
    server.pass(1_000);
    expect(resume().csn).toBeGreaterThan(begunCsn);
  });

  it('gets newer rows when the commits after its own are gone', () => {
    const { write, begunCsn, resume } = interrupted();
    write(8);
    expect(resume().csn).toBeGreaterThan(begunCsn);
  });
});
