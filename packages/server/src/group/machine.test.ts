import { describe, expect, it } from 'vitest';
import { OxbowError, PROTOCOL_NEWEST, type Message } from '@oxbow/sdk/internal';
import { isAtLength } from '../../../../test/chance.js';
import { SERVER_REPLICA } from '../space/running/migrate.js';
import { testApp } from './testing/test-app.js';
import { replicaOf, spaceOf, TestServer } from './testing/test-server.js';
import type { TestClient } from './testing/test-server.js';

const openOf = (space: string, round = 9): Message => ({
  kind: 'open', space: spaceOf(space), round, wants: 'all', settledSeq: 0,
  summary: { history: '', csn: 0, vector: {} },
});

const seqs = (entries: readonly { readonly id: { readonly seq: number } }[]): number[] =>
  entries.map(({ id }) => id.seq);

describe('a server with a few clients', () => {
  it('welcomes a client, opens a space, executes an update, and sends the commit when it is on disk', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 2 }));
    server.endTurn();
    expect(ann.entries('team')).toEqual([]);
    server.settle();
    expect(ann.all('welcome')).toEqual([{
      kind: 'welcome', version: PROTOCOL_NEWEST, replica: 'r1', user: 'ann',
      appVersion: testApp.version, features: [],
    }]);
    expect(ann.entries('team')).toMatchObject([
      { csn: 1, at: server.now, id: { replica: 'r1', seq: 1 }, user: 'ann', outcome: { kind: 'applied' } },
    ]);
    // Ann made this update herself, so the server sends her its result without the update.
    expect(ann.entries('team')[0]?.body).toBeUndefined();
    expect(server.store.stored(spaceOf('team'))?.rows).toMatchObject([{ row: { id: 'c', total: 2 } }]);
  });

  it('executes an update once, however often it arrives', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    const update = ann.update('add', { id: 'c', by: 1 });
    ann.bring('team', update, update);
    ann.bring('team', update);
    server.settle();
    ann.bring('team', update);
    server.settle();
    const again = server.restarted().client('r1').open('team', { history: 'history-1', csn: 1 });
    again.bring('team', update);
    again.server.settle();
    expect(server.store.stored(spaceOf('team'))).toMatchObject({
      head: { csn: 1 }, rows: [{ row: { total: 1 } }],
    });
  });

  it('logs the error of a mutation that fails, in development mode', () => {
    const server = new TestServer({ dev: true }).start();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('throws', null), ann.update('throws', null));
    server.settle();
    expect(ann.entries('team')).toMatchObject([1, 2].map(() => ({ outcome: { code: 'mutation-failed' } })));
    expect(server.logged.filter(({ event }) => event === 'app-code-failed')).toMatchObject([
      { level: 'warn', fields: { name: 'throws', error: { message: 'always' } } },
    ]);
  });

  it('logs only once that a client reports an invalid message, however often the client repeats it', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    for (const code of ['page-damaged', 'x', 'y']) {
      ann.say({ kind: 'fail', space: spaceOf('team'), code, message: '' });
    }
    expect(server.logged.filter(({ event }) => event === 'client-refused'))
      .toMatchObject([{ fields: { space: 'team', code: 'page-damaged' } }]);
  });

  it('logs the first refusal of each kind for a client, and how many there were when the client disconnects', () => {
    const server = new TestServer().start();
    const eve = server.client('r1', 'eve', { spaces: { team: 'r' } });
    const update = eve.update('add', { id: 'c', by: 1 });
    for (const space of ['private-1', 'private-2', 'private-3']) {
      eve.open(space);
      eve.open('team').bring('team', update);
      server.settle();
    }
    server.machine.linkClosed(eve.link, server.now);
    const noted = ['space-forbidden', 'update-refused'];
    expect(server.logged.filter(({ event }) => noted.includes(event))).toMatchObject([
      { event: 'space-forbidden', fields: { user: 'eve', space: 'private-1' } },
      { event: 'update-refused', fields: { space: 'team', code: 'forbidden' } },
      { event: 'space-forbidden', fields: { count: 3 } },
      { event: 'update-refused', fields: { count: 3 } },
    ]);
  });

  it('logs who connects and disconnects, and when the rights of a returning user have changed', () => {
    const server = new TestServer().start();
    const seen = (): unknown[] => server.logged.splice(0).map(({ event, fields }) => [event, fields['user']]);
    const first = server.client('r1', 'eve', { spaces: { team: 'rw', old: 'r' } });
    server.settle();
    expect(seen()).toEqual([['client-connected', 'eve']]);
    server.machine.linkClosed(first.link, server.now);
    server.client('r1', 'eve', { spaces: { team: 'r', old: 'r' } });
    server.settle();
    const [, , change] = server.logged;
    expect(change).toMatchObject({ fields: { gained: ['team=r'], lost: ['team=rw'] } });
    expect(seen()).toEqual([['link-ended', 'eve'], ['client-connected', 'eve'], ['rights-changed', 'eve']]);
  });

  it('asks the client for an update that is missing', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    const updates = [1, 2, 3].map((by) => ann.update('add', { id: 'c', by }));
    ann.bring('team', ...updates.slice(0, 1));
    ann.bring('team', ...updates.slice(2));
    server.settle();
    const asked = ann.all('open');
    expect(asked.at(-1)).toMatchObject({ round: 2, wants: 'updates', summary: { vector: { r1: 1 } } });
    expect(seqs(ann.entries('team'))).toEqual([1]);
    ann.bring('team', ...updates.slice(1));
    server.settle();
    expect(seqs(ann.entries('team'))).toEqual([1, 2, 3]);
  });

  it('executes updates while earlier ones are still being written to disk', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    const before = server.disk.syncs;
    for (let i = 0; i < 7; i++) {
      ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
      server.endTurn();
    }
    expect(server.machine.gauges()).toMatchObject({ entriesInFlight: 7, slotsInFlight: 7 });
    server.settle();
    expect(seqs(ann.entries('team'))).toHaveLength(7);
    expect(server.disk.syncs - before).toBe(2);
    expect(server.store.stored(spaceOf('team'))?.rows).toMatchObject([{ row: { total: 7 } }]);
  });

  it('writes all updates that have arrived together into one log entry', () => {
    const server = new TestServer().start();
    const clients = ['r1', 'r2', 'r3'].map((replica) => server.client(replica).open('team'));
    for (const client of clients) client.bring('team', client.update('add', { id: 'c', by: 1 }));
    const [first] = clients;
    first?.open('other').bring('other', first.update('add', { id: 'c', by: 1 }, { id: { replica: first.replica, seq: 1 } }));
    server.settle();
    for (const client of clients) expect(client.entries('team').map(({ csn }) => csn)).toEqual([1, 2, 3]);
    expect(server.log.inFlightBytes).toBe(0);
  });

  it('decides conflicts: the first update applies, and later ones use their alternative or are rejected', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    const bob = server.client('r2', 'bob').open('team');
    ann.bring('team', ann.update('book', { id: 'a', room: 'blue', hour: 9 }));
    bob.bring('team',
      bob.update('book', { id: 'b', room: 'blue', hour: 9, orElse: [10] }),
      bob.update('book', { id: 'c', room: 'blue', hour: 9 }),
      bob.update('throws', {}), bob.update('unheard-of', {}));
    server.settle();
    expect(bob.entries('team').map(({ csn, outcome }) => [csn, outcome.kind === 'rejected' ? outcome.code : outcome.kind])).toEqual([
      [1, 'applied'], [2, 'alternative'], [3, 'room-taken'], [4, 'mutation-failed'], [5, 'mutation-unknown'],
    ]);
    // The first commit is for Ann's own update. The others contain Bob's updates, because Ann does
    // not have them yet.
    expect(ann.entries('team').map(({ body }) => body?.name)).toEqual([
      undefined, 'book', 'book', 'throws', 'unheard-of',
    ]);
  });

  it('rejects an update whose commit is too large for a message, and continues to serve the space', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    ann.bring('team',
      ann.update('blow', { rows: 2, chars: 500_000 }), ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(ann.entries('team')).toMatchObject([
      { outcome: { code: 'limit-exceeded', detail: { message: expect.stringContaining('too large') } }, effects: [] },
      { outcome: { kind: 'applied' } },
    ]);
  });

  it('never gives a commit an earlier time than the commit before it, even if the clock is set back', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    server.now -= 5_000;
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    const [first, second] = ann.entries('team');
    expect(second?.at).toBe(first?.at);
  });
});

describe('clients', () => {
  it('are only told of commits that are on disk, even if they open the space again', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.endTurn();
    const bob = server.client('r2', 'bob');
    // The first update is on disk now. The second one is only executed, because `endTurn` writes
    // nothing to disk.
    expect(server.machine.gauges().entriesInFlight).toBe(0);
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.endTurn();
    bob.say({
      kind: 'open', space: spaceOf('team'), round: 1, wants: 'all',
      summary: { history: 'history-0', csn: 9, vector: {} }, settledSeq: 0,
    });
    server.endTurn();
    ann.say(openOf('team', 2));
    expect(ann.all('opened').at(-1)).toMatchObject({ settledSeq: 1, summary: { csn: 1 } });
    // In this message, `vector` counts all updates that were executed, and `csn` only those that
    // are on disk.
    expect(bob.all('opened')).toMatchObject([{ summary: { csn: 1, vector: { r1: 2 } } }]);
    expect(bob.all('transfer')).toEqual([]);
    server.settle();
    expect(bob.all('transfer')).toMatchObject([{ history: 'history-1', csn: 2 }]);
  });

  it('get all rows if the server no longer has the commits that they lack', () => {
    const server = new TestServer({ limits: { keptEntriesMax: 5 } }).start();
    const ann = server.client('r1').open('team');
    ann.bring('team', ...Array.from({ length: 20 }, () => ann.update('add', { id: 'c', by: 1 })));
    server.settle();
    const bob = server.client('r2', 'bob').open('team', { history: 'history-1', csn: 2 });
    expect(bob.entries('team')).toEqual([]);
    const csn = bob.all('transfer')[0]?.csn ?? 0;
    expect(csn).toBeGreaterThanOrEqual(20);
    bob.say({ kind: 'have', space: spaceOf('team'), csn, hashes: [] });
    server.settle();
    const rows = bob.all('page').flatMap((page) => page.rows ?? []);
    expect(rows).toContainEqual(['r1', { seq: 20, user: 'ann', lamport: 20, madeAt: 5 }]);
    expect(rows).toContainEqual(['c', { id: 'c', total: 20 }]);
    expect(bob.all('transferred')).toHaveLength(1);
  });

  it('get all rows in several turns, even if they already have them', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    for (let i = 0; i < 40; i++) {
      ann.bring('team', ann.update('add', { id: `c${i}`, by: 'x'.repeat(100_000) }));
      server.settle();
    }
    const bob = server.client('r2', 'bob');
    const offer = (round: number, hashes: readonly string[]): void => {
      bob.say(openOf('team', round));
      server.settle();
      const { csn = 0 } = bob.all('transfer').at(-1) ?? {};
      bob.say({ kind: 'have', space: spaceOf('team'), csn, hashes });
      server.endTurn();
    };
    offer(1, []);
    while (bob.all('transferred').length === 0) {
      bob.say({ kind: 'ack', received: Number.MAX_SAFE_INTEGER });
      server.settle();
    }
    const pages = bob.all('page').length;
    expect(pages).toBeGreaterThan(10);
    offer(2, bob.all('page').map(({ hash }) => hash));
    expect(bob.all('page').length - pages).toBeLessThan(6);
    server.settle();
    expect(bob.all('page')).toHaveLength(2 * pages);
  });

  it('may send many updates in one message, and the metrics count each update', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    ann.bring('team', ...Array.from({ length: 50 }, () => ann.update('add', { id: 'c', by: 1 })));
    server.settle();
    expect(server.counts.get('updates_received')).toBe(50);
  });

  it('learn the results of their updates, even if they were disconnected while they received all rows', () => {
    const server = new TestServer({ limits: { keptEntriesMax: 8 } }).start();
    const bob = server.client('r2', 'bob').open('team');
    const add = (by: TestClient, count: number): void => {
      by.bring('team', ...Array.from({ length: count }, () => by.update('add', { id: 'c', by: 1 })));
      server.settle();
    };
    add(bob, 20);
    const held = { history: 'history-1', csn: 2 };
    const ann = server.client('r1').open('team', held);
    const { csn = 0 } = ann.all('transfer')[0] ?? {};
    expect(csn).toBeGreaterThanOrEqual(20);
    // Ann sends updates, but her connection is cut before she has received all rows.
    add(ann, 2);
    add(bob, 1);
    const others = server.client('r3', 'cid').open('team', held);
    expect(others.all('transfer')[0]?.csn).toBeGreaterThan(csn);
    const again = server.client('r1').open('team', held);
    expect(again.all('transfer')).toMatchObject([{ csn }]);
    again.say({ kind: 'have', space: spaceOf('team'), csn, hashes: [] });
    server.settle();
    const written = again.entries('team').filter(({ id }) => id.replica !== SERVER_REPLICA);
    expect(written.map(({ id }) => [id.replica, id.seq])).toEqual([['r1', 1], ['r1', 2], ['r2', 21]]);
    // After more commits, the server no longer keeps the old copy of the rows for Ann. She gets a
    // new one.
    add(bob, 2);
    const late = server.client('r1').open('team', held);
    expect(late.all('transfer')[0]?.csn).toBeGreaterThan(csn + 3);
  });

  it('get one message per space for all commits that were made together', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    const bob = server.client('r2', 'bob').open('team');
    ann.bring('team', ...Array.from({ length: 50 }, () => ann.update('add', { id: 'c', by: 1 })));
    server.settle();
    expect(bob.all('commits')).toHaveLength(1);
    expect(bob.entries('team')).toHaveLength(50);
  });

  it('get only as much as the protocol allows without an acknowledgement, and the rest after it', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    const phone = server.client('r2').open('team');
    const text = 'x'.repeat(100_000);
    for (let i = 0; i < 20; i++) ann.bring('team', ann.update('throws', { text }));
    server.settle();
    const first = phone.entries('team').length;
    expect(first).toBeGreaterThan(5);
    expect(first).toBeLessThan(15);
    phone.say({ kind: 'ack', received: 10_000_000 });
    server.settle();
    const anns = phone.entries('team').filter(({ id }) => id.replica === ann.replica);
    expect(anns.map(({ id }) => id.seq)).toEqual(Array.from({ length: 20 }, (_, i) => i + 1));
  });
});

describe('a server that must not commit because it does not know the time', () => {
  it('refuses updates, tells all commits, and takes the updates when they are sent again', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    const [first, second] = [ann.update('add', { id: 'a', by: 1 }), ann.update('add', { id: 'b', by: 1 })];
    ann.bring('team', first);
    server.endTurn();
    server.lacksTime = true;
    ann.bring('team', second);
    server.settle();
    expect(ann.entries('team')).toHaveLength(1);
    expect(ann.all('fail')).toMatchObject([
      { code: 'clock-unbound', space: 'team', sendingOnly: true, retryMs: server.limits.retryMs },
    ]);
    expect(ann.all('fail')[0]?.message).toContain("'add' waits, and is sent again.");
    server.lacksTime = false;
    ann.open('team', { history: 'history-1', csn: 1 }).bring('team', first, second);
    server.settle();
    expect(server.store.stored(spaceOf('team'))).toMatchObject({
      head: { csn: 2 }, rows: [{ row: { id: 'a', total: 1 } }, { row: { id: 'b', total: 1 } }],
    });
  });
});

describe('a server whose log is full', () => {
  it('lets updates wait without acknowledging them, and loses none', () => {
    const server = new TestServer({ limits: { entriesInFlightMax: 3 } }).start();
    const ann = server.client('r1').open('team');
    const bob = server.client('r2', 'bob').open('team');
    for (let i = 0; i < 5; i++) {
      ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
      bob.bring('team', bob.update('add', { id: 'c', by: 1 }));
    }
    server.endTurn();
    expect(server.machine.gauges()).toMatchObject({ entriesInFlight: 3, linksWaiting: 2 });
    server.settle();
    expect(server.machine.gauges()).toMatchObject({ entriesInFlight: 0, linksWaiting: 0 });
    expect(server.store.stored(spaceOf('team'))?.rows).toMatchObject([{ row: { total: 10 } }]);
  });

  if (isAtLength) {
    it('lets updates wait if the unfinished commits come from as many replicas as one message can list', () => {
      const server = new TestServer().start();
      const eve = server.client('r1', 'eve').open('team');
      const ann = server.client('r2').open('team');
      for (let n = 0; n < 12; n++) {
        eve.bring('team', ...Array.from({ length: 1_000 }, (_, i) =>
          eve.update('nothing', null, { id: { replica: replicaOf(`x${n}-${i}`), seq: 1 } })));
      }
      // The test client decodes the answer, and would fail if it were too large.
      ann.say(openOf('team'));
      expect(ann.all('opened').at(-1)).toMatchObject({ round: 9 });
      expect(ann.fails).toEqual([]);
    });
  }

  it('also lets updates wait if writing the tables to disk takes too long', () => {
    const server = new TestServer({ limits: { slotsUnappliedMax: 2 } }).start();
    const ann = server.client('r1').open('team');
    for (let i = 0; i < 6; i++) {
      ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
      server.endTurn();
      server.disk.run();
    }
    expect(server.machine.gauges().linksWaiting).toBe(1);
    server.settle();
    expect(seqs(ann.entries('team'))).toEqual([1, 2, 3, 4, 5, 6]);
  });

  it('disconnects a client that sends more than the protocol allows, and no other client', () => {
    const server = new TestServer({ limits: { entriesInFlightMax: 1 } }).start();
    const ann = server.client('r1').open('team');
    const bob = server.client('r2', 'bob').open('team');
    const text = 'x'.repeat(1_000_000);
    for (let i = 0; i < 12; i++) ann.bring('team', ann.update('throws', { text }));
    expect(ann.fails).toEqual(['window-exceeded']);
    expect(ann.closedWith).toBe('window-exceeded');
    server.settle();
    bob.bring('team', bob.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(bob.entries('team').at(-1)?.id).toEqual({ replica: 'r2', seq: 1 });
    expect(server.machine.gauges().linksWaiting).toBe(0);
  });
});

describe('one turn of the server, in which it handles all messages that have arrived', () => {
  const adds = (client: TestClient, count: number) =>
    Array.from({ length: count }, () => client.update('add', { id: 'c', by: 1 }));
  // Each update takes two steps: it reads a row and writes it.
  const limits = { stepsPerTurnMax: 40 };

  it('executes a part of a costly message, then updates of other users, and the rest in the next turn', () => {
    const server = new TestServer({ limits }).start();
    const eve = server.client('r1', 'eve').open('team');
    const again = server.client('r2', 'eve').open('team');
    const ann = server.client('r3', 'ann').open('team');
    eve.bring('team', ...adds(eve, 50));
    eve.bring('team', ...adds(eve, 50));
    again.bring('team', ...adds(again, 1));
    ann.bring('team', ...adds(ann, 1));
    server.endTurn();
    expect(server.machine.gauges()).toMatchObject({ entriesInFlight: 11, linksWaiting: 2 });
    server.endTurn();
    expect(server.machine.gauges()).toMatchObject({ entriesInFlight: 21, linksWaiting: 2 });
    server.settle();
    expect(server.machine.gauges()).toMatchObject({ entriesInFlight: 0, linksWaiting: 0 });
    expect(seqs(eve.entries('team').filter(({ id }) => id.replica === 'r1')))
      .toEqual(Array.from({ length: 100 }, (_, i) => i + 1));
    expect(server.store.stored(spaceOf('team'))?.rows).toMatchObject([{ row: { total: 102 } }]);
    expect(server.counts.get('updates_received')).toBe(102);
  });

  it('sends rows to a few clients, and to the next ones in the next turn', () => {
    const server = new TestServer({ limits: { keptEntriesMax: 5 } }).start();
    const ann = server.client('r1', 'ann').open('team');
    for (let i = 0; i < 15; i++) {
      ann.bring('team', ann.update('add', { id: `c${i}`, by: 'x'.repeat(100_000) }));
      server.settle();
    }
    const links = [1, 2, 3, 4, 5, 6].map((i) => server.client(`eve-${i}`, 'eve'));
    links.push(server.client('bob', 'bob'));
    for (const link of links) link.say(openOf('team'));
    server.settle();
    for (const link of links) {
      const { csn = 0 } = link.all('transfer')[0] ?? {};
      link.say({ kind: 'have', space: spaceOf('team'), csn, hashes: [] });
    }
    const served = (): boolean[] => {
      server.endTurn();
      return links.map((link) => link.all('page').length > 0);
    };
    expect(served()).toEqual([true, true, false, false, false, false, true]);
    expect(served()).toEqual([true, true, true, true, false, false, true]);
    expect(served()).toEqual(links.map(() => true));
  });

  it('drops waiting updates when their client disconnects, and the client sends them again', () => {
    const server = new TestServer({ limits }).start();
    const ann = server.client('r1').open('team');
    const updates = adds(ann, 50);
    ann.bring('team', ...updates);
    server.endTurn();
    server.machine.linkClosed(ann.link, server.now);
    server.settle();
    expect(server.machine.gauges().linksWaiting).toBe(0);
    const again = server.client('r1').open('team');
    expect(again.all('opened')[0]).toMatchObject({ settledSeq: 10 });
    again.bring('team', ...updates);
    server.settle();
    expect(server.store.stored(spaceOf('team'))?.rows).toMatchObject([{ row: { total: 50 } }]);
  });
});

describe('spaces in memory', () => {
  it('are read from disk once, removed when memory is needed, and read again unchanged', () => {
    const server = new TestServer({ limits: { spacesMax: 2 } }).start();
    const ann = server.client('r1').open('a').open('b');
    ann.bring('a', ann.update('add', { id: 'c', by: 1 }, { id: { replica: replicaOf('r1'), seq: 1 } }));
    server.settle();
    const bob = server.client('r2', 'bob').open('c');
    expect(bob.fails).toEqual(['server-busy']);
    expect(bob.all('fail')[0]).toMatchObject({ space: 'c', retryMs: server.limits.retryMs });
    ann.say({ kind: 'leave', space: spaceOf('a') });
    bob.open('c');
    expect(server.machine.gauges().spaces).toBe(2);
    ann.say({ kind: 'leave', space: spaceOf('b') });
    bob.open('a');
    expect(server.loads).toEqual(['a', 'b', 'c', 'a']);
    expect(bob.entries('a')).toMatchObject([{ csn: 1, body: { name: 'add' } }]);
  });

  it('are removed if no client has had them open for a while', () => {
    const server = new TestServer({ limits: { idleMs: 60_000 } }).start();
    const ann = server.client('r1').open('a').open('b');
    ann.say({ kind: 'leave', space: spaceOf('a') });
    server.pass(50_000);
    expect(server.machine.gauges().spaces).toBe(2);
    ann.say({ kind: 'ping' });
    server.pass(20_000);
    expect(server.machine.gauges().spaces).toBe(1);
    server.machine.linkClosed(ann.link, server.now);
    server.pass(70_000);
    expect(server.machine.gauges().spaces).toBe(0);
    expect(server.wakeAtMs).toBeUndefined();
  });

  it('are read from disk only when the tables there include all their commits', () => {
    const server = new TestServer({ limits: { spacesMax: 1 } }).start();
    const ann = server.client('r1').open('a');
    ann.bring('a', ann.update('add', { id: 'c', by: 1 }));
    ann.say({ kind: 'leave', space: spaceOf('a') });
    server.endTurn();
    // The commit in space a is not on disk yet, so that space cannot be removed from memory.
    ann.say(openOf('b'));
    expect(ann.fails).toEqual(['server-busy']);
    server.disk.run();
    server.endTurn();
    // The commit is in the log now, but not in the tables on disk. The space may be removed from
    // memory. When it is read again, the commit must be there.
    ann.say(openOf('b'));
    ann.say({ kind: 'leave', space: spaceOf('b') });
    expect(server.loads).toEqual(['a', 'b']);
    server.machine.spaceLoaded(spaceOf('b'), undefined, server.now);
    ann.say(openOf('a'));
    server.settle();
    expect(server.loads).toEqual(['a', 'b', 'a']);
    expect(ann.entries('a').at(-1)).toMatchObject({ csn: 1 });
  });

  it('are refused if they cannot be read, and read again for the next client', () => {
    const server = new TestServer().start();
    const ann = server.client('r1');
    const load = server.store.load.bind(server.store);
    server.store.load = (space, _done) => server.machine.spaceLoadFailed(space, new Error('bad page') as never, server.now);
    ann.open('team');
    expect(ann.fails).toEqual(['space-unreadable']);
    server.store.load = load;
    ann.open('team').bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(seqs(ann.entries('team'))).toEqual([1]);
  });
});

describe('a server that is stopping or starting', () => {
  it('sends nothing about a space that is still being read', () => {
    const server = new TestServer().start();
    server.store.load = () => undefined;
    server.client('r1').open('team');
    server.machine.drain(server.now);
    server.settle();
    const closed = new OxbowError('store-closed', 'closed');
    server.machine.spaceLoadFailed(spaceOf('team'), closed, server.now);
    expect(server.logged.filter(({ level }) => level === 'error')).toEqual([]);
  });

  it('refuses new updates, completes those that it has accepted, and tells the clients', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.endTurn();
    server.machine.drain(server.now);
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    const late = server.connect();
    server.machine.frame(late, '{"kind":"hello","versions":[1,1],"app":"test","appVersion":1,"replica":"r9"}', server.now);
    expect(server.isDrained).toBe(false);
    server.settle();
    expect(server.isDrained).toBe(true);
    expect(seqs(ann.entries('team'))).toEqual([1]);
    expect(ann.all('fail')).toMatchObject([{ code: 'server-stopping', retryMs: 2_000 }]);
    expect(server.closed.get(late)).toBe('server-stopping');
  });

  it('accepts no client before it has read its log', () => {
    const server = new TestServer();
    const link = server.connect();
    server.machine.frame(link, '{"kind":"hello","versions":[1,1],"app":"test","appVersion":1,"replica":"r9"}', server.now);
    expect(server.closed.get(link)).toBe('server-starting');
  });

  it('drops unconfirmed commits if another server becomes the leader while it stops', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.machine.leadership({ kind: 'following', leader: undefined }, server.now);
    expect(ann.closedWith).toBe('not-leader');
    expect(server.machine.gauges()).toMatchObject({ links: 0, spaces: 0, entriesInFlight: 0 });
    server.machine.leadership({ kind: 'leading', term: '1' }, server.now);
    const again = server.client('r1').open('team');
    again.bring('team', again.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(server.store.stored(spaceOf('team'))?.rows).toMatchObject([{ row: { total: 1 } }]);
  });
});
