/** Tests that an update is not applied again under another id after its commit is gone. */
import { describe, expect, test } from 'vitest';
import type { Outcome, Update } from '@oxbow/sdk/internal';
import { replicaOf, spaceOf, TestServer } from '../../group/testing/test-server.js';
import { FIRST_IDS_MAX, UNDOS_MAX } from './first-ids.js';

const TEAM = spaceOf('team');
const APPLIED = { kind: 'applied' };
const IN_DOUBT = { kind: 'rejected', code: 'maybe-applied' };

const newServer = (keptEntriesMax = 8) => new TestServer({ limits: { keptEntriesMax } }).start();
const ofLaptop = (seq = 1) => ({ formerly: { replica: replicaOf('laptop'), seq } });
const rowsIn = (server: TestServer, name: string) =>
  server.store.stored(TEAM)?.rows.filter(({ table }) => table === name) ?? [];

/** Sends the first updates of a replica. Returns the outcome of the last, and if it wrote a row. */
function send(
  server: TestServer, replica: string, all: readonly Partial<Update>[] = [{}], user = 'ann',
): [Outcome | undefined, boolean] {
  const client = server.client(replica, user).open('team');
  const updates = all.map((more) => client.update('add', { id: 'c', by: 1 }, more));
  while (updates.length > 0) {
    client.bring('team', ...updates.splice(0, 200));
    server.settle();
  }
  const last = server.store.stored(TEAM)?.entries.findLast(({ id }) => id.replica === replica);
  return [last?.outcome, last?.effects.some(({ table }) => !table.startsWith('.')) === true];
}

function muchLater(server: TestServer): TestServer {
  send(server, 'busy', Array.from({ length: 30 }, () => ({})), 'cid');
  server.store.keptEntries = 8;
  return server.restarted();
}

function erased(server: TestServer): TestServer {
  server.machine.erase(TEAM, 'history', 1, server.now);
  server.settle();
  expect(server.store.stored(TEAM)?.entries).toHaveLength(1);
  return server;
}

describe.each([
  ['many commits and a restart', muchLater],
  ['the history of the open space was erased', erased],
  ['the history of the closed space was erased', (server: TestServer) => erased(server.restarted())],
])('after %s', (_, forget) => {
  function after(replica: string, all: readonly Partial<Update>[]): TestServer {
    const server = newServer();
    send(server, replica, all);
    return forget(server);
  }

  test('a reissued update is recognized under its first id and under a third one', () => {
    expect(send(after('phone', [ofLaptop()]), 'laptop')).toEqual([APPLIED, false]);
    expect(send(after('phone', [ofLaptop()]), 'tablet', [ofLaptop()])).toEqual([APPLIED, false]);
  });

  test('another update with the same first id is applied', () => {
    expect(send(after('phone', [ofLaptop()]), 'laptop', [{ at: 6 }])).toEqual([APPLIED, true]);
    expect(send(after('phone', [ofLaptop()]), 'laptop', [{}], 'bob')).toEqual([APPLIED, true]);
    expect(send(after('laptop', [{ at: 6 }]), 'phone', [ofLaptop()])).toEqual([APPLIED, true]);
  });

  test('an update that may be committed under its first id is left to its author', () => {
    expect(send(after('laptop', [{}, {}]), 'phone', [ofLaptop()])).toEqual([IN_DOUBT, false]);
  });

  test('an update is applied if its sender has seen that another one has its first id', () => {
    const server = after('laptop', [{ at: 6 }, { at: 6 }]);
    const context = { csn: server.store.stored(TEAM)?.head.csn ?? 0, vector: {} };
    expect(send(server, 'copy', [{ ...ofLaptop(), context }])).toEqual([APPLIED, true]);
  });
});

test('the rows stay bounded, and an update whose row is gone is left to its author', () => {
  const server = newServer(1_000);
  send(server, 'phone', Array.from({ length: FIRST_IDS_MAX + 50 }, (_, at) => ofLaptop(at + 1)));
  erased(server);
  // The three others are the summary, the coverage, and the highest reissued number.
  expect(rowsIn(server, '.outcome')).toHaveLength(FIRST_IDS_MAX + 3);
  expect(send(server, 'a', [ofLaptop(51)])).toEqual([APPLIED, false]);
  expect(send(server, 'b', [ofLaptop(50)])).toEqual([IN_DOUBT, false]);
  expect(send(server, 'c', [{ ...ofLaptop(49), at: 6 }])).toEqual([APPLIED, true]);
  expect(send(server, 'd', [ofLaptop(48)], 'bob')).toEqual([APPLIED, true]);
}, 120_000);

describe('the retry of a conflict', () => {
  const ALREADY_RETRIED = { kind: 'rejected', code: 'already-retried' };
  const ALREADY_DONE = { ...ALREADY_RETRIED, detail: { isDone: true } };
  const retryOf = (at: number, changed?: { argsHash?: number; hasRun?: boolean }): Partial<Update> =>
    ({ needs: { policy: 'reject', seqs: {}, retries: { replica: replicaOf('laptop'), seq: 1, at, ...changed } } });

  test.each([
    ['after a restart', (server: TestServer) => server.restarted()],
    ['once its commit is gone', muchLater],
  ])('is not repeated %s, unlike that of another conflict with the same ID', (_when, later) => {
    const before = newServer();
    expect(send(before, 'tab', [retryOf(5)])).toEqual([APPLIED, true]);
    const server = later(before);
    expect(send(server, 'a', [retryOf(5)])).toEqual([APPLIED, false]);
    expect(send(server, 'd', [retryOf(5, { argsHash: 1 })])).toEqual([ALREADY_RETRIED, false]);
    expect(send(server, 'b', [retryOf(6)])).toEqual([APPLIED, true]);
    expect(send(server, 'c', [retryOf(5)], 'bob')).toEqual([APPLIED, true]);
  });

  describe.each([
    ['at once', (server: TestServer) => server],
    ['after a restart', (server: TestServer) => server.restarted()],
    ['once the first commit is gone', muchLater],
  ])('and an original whose rejection a restore has lost, %s', (_when, later) => {
    function after(first: Partial<Update>): TestServer {
      const server = newServer();
      expect(send(server, 'tab', [first])).toEqual([APPLIED, true]);
      return later(server);
    }

    test('take effect once if the retry comes first', () => {
      expect(send(after(retryOf(5)), 'phone', [ofLaptop()])).toEqual([ALREADY_DONE, false]);
      expect(send(after(retryOf(5, { argsHash: 1 })), 'laptop')).toEqual([ALREADY_DONE, false]);
    });

    test('take effect once if the original comes first', () => {
      const server = after(ofLaptop());
      expect(send(server, 'a', [{ ...retryOf(5), at: 9 }])).toEqual([ALREADY_DONE, false]);
      expect(send(server, 'b', [retryOf(5, { argsHash: 1 })])).toEqual([ALREADY_RETRIED, false]);
    });

    test('both run if they differ in their time or user, or if the retry is an addition', () => {
      const server = after(retryOf(5));
      expect(send(server, 'a', [{ ...ofLaptop(), at: 6 }])).toEqual([APPLIED, true]);
      expect(send(server, 'b', [ofLaptop()], 'bob')).toEqual([APPLIED, true]);
      const addition = retryOf(5, { hasRun: true });
      expect(send(after(addition), 'c', [ofLaptop()])).toEqual([APPLIED, true]);
      expect(send(after(ofLaptop()), 'd', [addition])).toEqual([APPLIED, true]);
    });
  });

  test('leaves a late original to its author once its own rows are gone', () => {
    const server = newServer();
    const others = Array.from({ length: UNDOS_MAX }, (_, at) => retryOf(6 + at));
    send(server, 'tab', [retryOf(5), ...others]);
    expect(send(muchLater(server), 'phone', [ofLaptop()])).toEqual([IN_DOUBT, false]);
  }, 120_000);

  test('shows no hash of the arguments in a commit that withholds them', () => {
    const server = newServer();
    send(server, 'tab', [{ ...retryOf(5, { argsHash: 7 }), name: 'ofANewerApp' }]);
    const commit = server.store.stored(TEAM)?.entries.at(-1);
    expect(commit?.body).toMatchObject({ args: null, needs: { retries: { argsHash: 0 } } });
  });
});

describe('an undo whose commit is gone', () => {
  const undoOf = (seq: number): Partial<Update> =>
    ({ needs: { policy: 'reject', seqs: {}, undoes: { replica: replicaOf('laptop'), seq } } });

  function afterUndos(count: number): TestServer {
    const server = newServer();
    send(server, 'laptop', Array.from({ length: count + 1 }, () => ({})));
    send(server, 'tab', Array.from({ length: count }, (_, at) => undoOf(at + 1)));
    return muchLater(server);
  }

  test('is not repeated by another tab, which can still undo another update', () => {
    const server = afterUndos(1);
    expect(send(server, 'a', [{ ...undoOf(1), at: 6 }])).toEqual([APPLIED, false]);
    expect(send(server, 'b', [undoOf(2)])).toEqual([APPLIED, true]);
  });

  test('casts no doubt on the other undos of its own tab, but on those of a copy of that tab', () => {
    const [server, count] = [newServer(), 2 * UNDOS_MAX];
    send(server, 'laptop', Array.from({ length: count }, () => ({})));
    expect(send(server, 'tab', Array.from({ length: count }, (_, at) => undoOf(count - at)))).toEqual([APPLIED, true]);
    const formerly = { replica: replicaOf('tab'), seq: count + 1 };
    expect(send(muchLater(server), 'copy', [{ ...undoOf(count), formerly }])).toEqual([IN_DOUBT, false]);
  }, 120_000);

  test('is left to its author once its row is gone too, and then runs if the author retries it', () => {
    const server = afterUndos(UNDOS_MAX + 5);
    expect(rowsIn(server, '.outcome')).toHaveLength(UNDOS_MAX + 2);
    expect(send(server, 'a', [undoOf(6)])).toEqual([APPLIED, false]);
    expect(send(server, 'b', [undoOf(5)])).toEqual([IN_DOUBT, false]);
    const context = { csn: server.store.stored(TEAM)?.head.csn ?? 0, vector: {} };
    const formerly = { replica: replicaOf('old'), seq: 1 };
    expect(send(server, 'reissued', [{ ...undoOf(5), context, formerly }])).toEqual([IN_DOUBT, false]);
    // A page that returns from the cache reissues its unsent updates without their first ids.
    const ofPage = { ...context, spaces: { [TEAM]: 1 } };
    expect(send(server, 'page', [{ ...undoOf(5), context: ofPage }])).toEqual([IN_DOUBT, false]);
    expect(send(server, 'c', [{ ...undoOf(5), context }])).toEqual([APPLIED, true]);
  }, 120_000);
});

describe.each([
  ['at once', (server: TestServer) => server],
  ['after a restart', (server: TestServer) => server.restarted()],
  ['once the commits are gone', muchLater],
])('a second undo %s', (_when, later) => {
  const idOf = (replica: string) => ({ replica: replicaOf(replica), seq: 1 });
  /** Without a time, it is the undo of an older client. */
  function undoOf(present: string, at?: number, first = 'laptop'): Partial<Update> {
    const undone = at === undefined ? undefined : { ...idOf(first), at };
    return { needs: { policy: 'reject', seqs: {}, undoes: idOf(present), undone } };
  }

  test.each([
    ['both know the update by new ids', undoOf('phone', 1), undoOf('tablet', 1), false],
    ['only the first knows it by a new id', undoOf('phone', 1), undoOf('laptop', 1), false],
    ['only the second knows it by a new id', undoOf('laptop', 1), undoOf('phone', 1), false],
    ['the first is of an older client', undoOf('phone'), undoOf('phone', 1), false],
    ['the second is of an older client', undoOf('phone', 1), undoOf('phone'), false],
    ['its update only shares a number', undoOf('laptop', 1), undoOf('laptop', 2), true],
    ['its update only shares a first id', undoOf('laptop', 1), undoOf('phone', 2), true],
    ['an older client has undone an update with its first id', undoOf('laptop'), undoOf('phone', 2), true],
  ])('takes effect once for each update if %s', (_, first, second, doesRun) => {
    const server = newServer();
    send(server, 'first', [first]);
    const next = later(server);
    expect(send(next, 'second', [second])).toEqual([APPLIED, doesRun]);
    expect(send(later(next), 'third', [second])).toEqual([APPLIED, false]);
  });

  test('that was reissued can be redone only if it is a copy of the first', () => {
    const server = newServer();
    send(server, 'first', [undoOf('phone', 1)]);
    send(server, 'other', [{ ...undoOf('tablet', 1), formerly: idOf('old') }]);
    send(server, 'copy', [{ ...undoOf('tablet', 1), formerly: idOf('first') }]);
    const next = later(server);
    expect(send(next, 'a', [undoOf('other', 5, 'old')])).toEqual([{ kind: 'rejected', code: 'already-retried' }, false]);
    expect(send(next, 'b', [undoOf('copy', 5, 'first')])).toEqual([APPLIED, true]);
    expect(send(next, 'c', [undoOf('first', 5, 'first')])).toEqual([APPLIED, false]);
  });
});

describe.each([
  ['at once', (server: TestServer) => server],
  ['after a restart', (server: TestServer) => server.restarted()],
  ['once the undos are gone', muchLater],
])('a redo %s', (_when, later) => {
  const undoOf = (replica: string): Partial<Update> =>
    ({ needs: { policy: 'reject', seqs: {}, undoes: { replica: replicaOf(replica), seq: 1 } } });

  function afterUndoInTabAnd(first: Partial<Update>): TestServer {
    const server = newServer();
    send(server, 'laptop');
    send(server, 'first', [{ ...undoOf('laptop'), ...first }]);
    expect(send(server, 'tab', [undoOf('laptop')])).toEqual([APPLIED, false]);
    return later(server);
  }

  test('runs only for the undo that has taken effect', () => {
    const server = afterUndoInTabAnd({});
    expect(send(server, 'a', [undoOf('tab')])).toEqual([{ kind: 'rejected', code: 'already-retried' }, false]);
    expect(send(server, 'b', [undoOf('first')])).toEqual([APPLIED, true]);
  });

  test('runs if its undo has taken effect under another id', () => {
    const server = afterUndoInTabAnd({ formerly: { replica: replicaOf('tab'), seq: 1 } });
    expect(send(server, 'a', [undoOf('tab')])).toEqual([APPLIED, true]);
  });
});
