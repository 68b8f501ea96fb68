/**
 * Tests how a client learns what became of its own updates if the server no longer has their
 * commits. The client then gets all rows of the space, and the results of its updates come with
 * them.
 */
import { expect, test } from 'vitest';
import {
  OUTCOME_TABLE, outcomeIn, reissuedSeqIn, Tables, type CommitEntry, type Page, type Row,
  type Transfer, type Update, type UpdateId,
} from '@oxbow/sdk/internal';
import { MemoryDisk } from '../../drivers/testing/memory-disk.js';
import { testApp } from '../../group/testing/test-app.js';
import { replicaOf, spaceOf, TestServer, type TestClient } from '../../group/testing/test-server.js';
import { SERVER_REPLICA } from '../running/migrate.js';
import { Outcomes } from './outcomes.js';

const taken = (by: TestClient, more: Partial<Update> = {}): Update =>
  by.update('book', { id: `${by.replica}-late`, room: 'blue', hour: 9 }, more);
const add = (by: TestClient, more: Partial<Update> = {}): Update =>
  by.update('add', { id: 'c', by: 1 }, more);

/**
 * Starts a server that keeps only a few old commits. Ann's second update is rejected, but she is
 * disconnected before she can learn it.
 */
function refused(): { server: TestServer; id: UpdateId } {
  const server = new TestServer({ limits: { keptEntriesMax: 8 } }).start();
  const bob = server.client('bob', 'bob').open('team');
  bob.bring('team', bob.update('book', { id: 'first', room: 'blue', hour: 9 }));
  server.settle();
  const ann = server.client('ann').open('team');
  const [first, second] = [add(ann), taken(ann)];
  ann.bring('team', first, second, add(ann));
  server.machine.linkClosed(ann.link, server.now);
  server.settle();
  return { server, id: second.id };
}

function work(server: TestServer, count: number): void {
  const bob = server.client('cid', 'cid').open('team');
  bob.bring('team', ...Array.from({ length: count }, () => add(bob)));
  server.settle();
}

interface Given {
  readonly head: Transfer;
  readonly outcomeOf: (id: UpdateId) => ReturnType<typeof outcomeIn>;
  readonly reissuedSeq: (replica: string) => number;
}

/**
 * Connects a client that has seen only the first commit, and returns the data that the server sends
 * to it.
 */
function given(server: TestServer): Given {
  const client = server.client('ann').open('team', { history: 'history-1', csn: 1 });
  const head = client.all('transfer').at(-1);
  if (head === undefined) throw new Error('the kept log reaches back');
  client.say({ kind: 'have', space: spaceOf('team'), csn: head.csn, hashes: [] });
  server.settle();
  const pages: readonly Page[] = client.all('page');
  const rows = {
    row: (table: string, key: string): Row | undefined => pages
      .filter((page) => page.table === table).flatMap((page) => page.rows ?? [])
      .find(([of]) => of === key)?.[1],
  };
  return { head, outcomeOf: (id) => outcomeIn(rows, id), reissuedSeq: (replica) => reissuedSeqIn(rows, replicaOf(replica)) };
}

test('a client learns that its update was rejected even if the server has deleted the commit, also after a restart', () => {
  const { server, id } = refused();
  const expected = { csn: 3, outcome: { kind: 'rejected', code: 'room-taken', detail: { room: 'blue', hour: 9 } } };
  work(server, 30);
  expect(given(server).outcomeOf(id)).toEqual(expected);
  server.store.keptEntries = 8;
  const { head, outcomeOf } = given(server.restarted());
  expect(head.outcomesSince).toBe(0);
  expect(outcomeOf(id)).toEqual(expected);
  // Results are stored only for updates that were not simply applied.
  expect(outcomeOf({ ...id, seq: 1 })).toBeUndefined();
});

test('results that only the newest commits contain are stored before a client is sent all rows', () => {
  const { server, id } = refused();
  server.machine.tick(server.now);
  const late = server.client('ann').open('team', { history: 'history-0', csn: 0 });
  const { csn = 0, outcomesSince } = late.all('transfer').at(-1) ?? {};
  expect(outcomesSince).toBe(0);
  late.say({ kind: 'have', space: spaceOf('team'), csn, hashes: [] });
  server.settle();
  const tables = late.all('page').map(({ table }) => table);
  expect(tables).toContain('.outcome');
  expect(server.store.stored(spaceOf('team'))?.rows.map(({ key }) => key)).toContain(`ann/${id.seq}`);
});

test('a stored result is deleted when a later update shows that its author has seen it', () => {
  const { server, id } = refused();
  work(server, 30);
  const keys = (): (string | undefined)[] => server.store.stored(spaceOf('team'))?.rows
    .filter(({ table }) => table === '.outcome').map(({ key }) => key) ?? [];
  expect(keys()).toContain(`ann/${id.seq}`);
  const ann = server.client('ann').open('team', { history: 'history-1', csn: 20 });
  const context = { csn: 20, vector: {} };
  ann.bring('team', { ...add(ann), id: { ...id, seq: 4 }, lamport: 50, context });
  server.settle();
  const dan = server.client('dan', 'dan').open('team');
  dan.bring('team', ...Array.from({ length: 10 }, () => add(dan)));
  server.settle();
  expect(keys()).toEqual(['coverage']);
});

test("all rows say for good up to which number a user's own replica was committed under new ids", () => {
  const { server } = refused();
  const again = server.client('ann2', 'ann').open('team');
  const formerIds = [['ann', 5], ['ann', 4], ['bob', 9]] as const;
  again.bring('team', ...formerIds.map(([replica, seq]) => add(again, { formerly: { replica: replicaOf(replica), seq } })));
  work(server, 30);
  // The other copy goes on under the old id, and has seen these commits.
  const restarted = server.restarted();
  const ann = restarted.client('ann').open('team');
  ann.bring('team', { ...add(ann), id: { replica: ann.replica, seq: 4 }, lamport: 50, context: { csn: 20, vector: {} } });
  const dan = restarted.client('dan', 'dan').open('team');
  dan.bring('team', ...Array.from({ length: 10 }, () => add(dan)));
  restarted.settle();
  expect(['ann', 'bob'].map(given(restarted).reissuedSeq)).toEqual([5, 0]);
});

test('if an update depends on others whose commits are deleted, their stored results decide', () => {
  const { server, id } = refused();
  work(server, 30);
  server.store.keptEntries = 8;
  const later = server.restarted();
  const ann = later.client('ann').open('team', { history: 'history-1', csn: 1 });
  const context = { csn: 1, vector: {} };
  const needing = (seq: number, needed: number): Update => ({
    ...add(ann), id: { ...id, seq }, lamport: 50 + seq, context,
    needs: { policy: 'reject', seqs: { [id.replica]: [needed] } },
  });
  ann.bring('team', needing(4, 1), needing(5, 2));
  later.settle();
  const { entries = [] } = later.store.stored(spaceOf('team')) ?? {};
  expect(entries.filter((entry) => entry.id.replica === id.replica).map(({ outcome }) => outcome)).toEqual([
    { kind: 'applied' },
    { kind: 'rejected', code: 'dependency-refused', detail: { replica: 'ann', seq: 2 } },
  ]);
});

test.each<[string, Partial<Update>]>([
  ['was imported from a file', { formerly: { replica: replicaOf('old'), seq: 1 } }],
  ['was unsaved when its page went to sleep', { context: { csn: 20, vector: {}, spaces: { [spaceOf('team')]: 1 } } }],
])('an update that %s is not applied if it depends on one whose stored rejection is deleted', (_, reissued) => {
  const { server, id } = refused();
  work(server, 30);
  const context = { csn: 20, vector: {} };
  const ann = server.client('ann').open('team', { history: 'history-1', csn: 20 });
  ann.bring('team', { ...add(ann), id: { ...id, seq: 4 }, lamport: 50, context });
  const dan = server.client('dan', 'dan').open('team');
  dan.bring('team', ...Array.from({ length: 10 }, () => add(dan)));
  server.settle();
  server.store.keptEntries = 8;

  const later = server.restarted();
  const again = later.client('ann').open('team', { history: 'history-1', csn: 20 });
  const needs = { policy: 'reject', seqs: { [id.replica]: [id.seq] } } as const;
  again.bring('team', { ...add(again), id: { ...id, seq: 5 }, lamport: 99, context, needs, ...reissued });
  later.settle();
  const commit = later.store.stored(spaceOf('team'))?.entries.findLast((entry) => entry.id.replica === id.replica);
  expect(commit?.outcome).toEqual({ kind: 'rejected', code: 'dependency-unknown', detail: id });
});

test('the server does not claim to have all results if an older version of the server stored none', () => {
  const { server } = refused();
  work(server, 30);
  const { head = { csn: 0 } } = server.store.stored(spaceOf('team')) ?? {};
  // Simulates an older version of the server: it makes more commits than are kept, and does not
  // store their results.
  const older = new TestServer({ disk: server.disk, store: server.store, limits: { keptEntriesMax: 1_000 } }).start();
  work(older, 0);
  const eve = older.client('eve', 'eve').open('team');
  eve.bring('team', ...Array.from({ length: 40 }, () => add(eve)));
  older.settle();
  older.store.keptEntries = 8;
  const { outcomesSince } = given(older.restarted()).head;
  expect(outcomesSince).toBeGreaterThanOrEqual(head.csn + 32);
});

test('the commits that store results do not cause further such commits', () => {
  const server = new TestServer({ limits: { keptEntriesMax: 2 } }).start();
  work(server, 10);
  const { ledger = [] } = server.store.stored(spaceOf('team')) ?? {};
  expect(ledger.find(({ replica }) => replica === SERVER_REPLICA)?.seq).toBe(10);
});

test('results are stored before one large commit can push older commits out of memory', () => {
  const bounds = { keptEntriesMax: 100, keptCharsMax: 40_000, liftCharsMax: 1_000 };
  const commit = (csn: number, chars: number): CommitEntry => ({
    csn, at: 1, id: { replica: replicaOf('ann'), seq: csn }, lamport: csn, user: 'ann', outcome: { kind: 'applied' },
    effects: [{ table: 'blob', key: 'a', row: { id: 'a', text: 'x'.repeat(chars) } }],
  });
  const tables = new Tables(testApp);
  tables.apply([{ table: OUTCOME_TABLE, key: 'coverage', row: { since: 0, through: 20 } }]);
  const small = Array.from({ length: 20 }, (_, i) => commit(i + 1, 1));
  const isDue = (chars: number): boolean =>
    new Outcomes({ tables, bounds, entries: [...small, commit(21, chars)], csn: 21, isAnothers: () => false }).isDue;
  expect([isDue(1), isDue(11_000)]).toEqual([false, true]);
});

test('a crash between two commits that write results loses none of these results', () => {
  const limits = { keptEntriesMax: 4, liftCharsMax: 1 };
  const server = new TestServer({ limits }).start();
  const ann = server.client('ann').open('team');
  const reissued = (seq: number): Update =>
    taken(ann, { formerly: { replica: replicaOf(`former-${seq}`), seq } });
  ann.bring('team', ...[1, 2, 3, 4, 5, 6].map(reissued));
  server.settle();

  const space = spaceOf('team');
  const commits = server.store.stored(space)?.entries ?? [];
  expect(commits.filter(({ id }) => id.replica === SERVER_REPLICA).length).toBeGreaterThan(8);
  const disk = new MemoryDisk({ history: 'test', ...limits });
  const tables = new Tables(testApp);
  for (const commit of commits) {
    disk.apply(commit.csn, [{ space, entries: [commit] }]);
    tables.apply(commit.effects);
    const afterCrash = new Outcomes({
      tables, bounds: server.limits, entries: disk.read(space)?.entries ?? [], csn: commit.csn,
      isAnothers: () => false,
    });
    expect(afterCrash.since).toBe(0);
  }
});
