import { describe, expect, it } from 'vitest';
import { tabId } from '@oxbow/sdk/internal';
import { hasAll, rightTo } from './rights.js';
import { LEDGER_LINE_BYTES } from '../space/store/space-size.js';
import { replicaOf, spaceOf, TestServer } from '../group/testing/test-server.js';

/** Starts a server to which Ann has written once. She is disconnected now. */
function afterAnn() {
  const server = new TestServer().start();
  const ann = server.client('r1').open('team');
  ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
  server.settle();
  server.machine.linkClosed(ann.link, server.now);
  return { server, ann };
}

describe('rights that a token lists by the name of a space or by a pattern such as `cal/*`', () => {
  const right = (space: string, spaces: Record<string, 'r' | 'rw'>): string =>
    rightTo(spaceOf(space), { user: 'ann', spaces });

  it('apply to the named space, or to all spaces whose names begin like the pattern', () => {
    expect(right('team-42', { 'team-42': 'rw' })).toBe('rw');
    expect(right('team-421', { 'team-42': 'rw' })).toBe('none');
    expect(right('cal/ann', { 'cal/*': 'r' })).toBe('r');
    expect(right('cal', { 'cal/*': 'r' })).toBe('none');
    expect(right('cal/', { 'cal/*': 'r' })).toBe('r');
    expect(right('anything', { '*': 'rw' })).toBe('rw');
    expect(right('anything', {})).toBe('none');
  });

  it('are combined if several entries match', () => {
    expect(right('cal/ann', { 'cal/*': 'r', 'cal/ann': 'rw' })).toBe('rw');
    expect(right('cal/ann', { 'cal/*': 'rw', 'cal/ann': 'r' })).toBe('rw');
    expect(right('cal/ann', { '*': 'rw', 'cal/*': 'r' })).toBe('rw');
  });

  it('include reading and writing if an entry says `all`, and only then writing without the app\'s mutations', () => {
    const spaces = { 'stock/*': 'all', 'stock/a': 'r', 'cal/*': 'rw' } as const;
    const of = (space: string) => {
      const claims = { user: 'robot', spaces };
      return [rightTo(spaceOf(space), claims), hasAll(spaceOf(space), claims)];
    };
    expect(['stock/a', 'stock/b', 'cal/a', 'home'].map(of))
      .toEqual([['rw', true], ['rw', true], ['rw', false], ['none', false]]);
  });

  it('do not exist for a space that is called like a property of every JavaScript object', () => {
    expect(right('toString', {})).toBe('none');
  });
});

describe('two copies of one browser profile, which write under the same id', () => {
  it('are noticed, and the second one is refused if it uses a number that the first one has used', () => {
    const server = new TestServer().start();
    const first = server.client('r1').open('team');
    first.bring('team', first.update('add', { id: 'c', by: 1 }));
    server.settle();
    const second = server.client('r1').open('team');
    const newest = { seq: 1, lamport: 1, madeAt: 5 };
    expect(second.all('open')).toMatchObject([{ settledSeq: 1, newest }]);
    expect(second.all('opened')[0]).toMatchObject({ settledSeq: 1, newest });
    second.bring('team', second.update('add', { id: 'c', by: 10 }, { at: 6 }));
    server.settle();
    expect(second.fails).toEqual(['replica-cloned']);
    expect(second.closedWith).toBeUndefined();
    expect(server.store.stored(spaceOf('team'))?.rows).toMatchObject([{ row: { id: 'c', total: 1 } }]);
  });
});

describe('the rights of a user in a space', () => {
  it('are checked before the space is opened', () => {
    const server = new TestServer().start();
    const ann = server.client('r1', 'ann', { spaces: { team: 'rw' } }).open('secret');
    expect(ann.all('fail')).toMatchObject([{ code: 'forbidden', space: 'secret' }]);
    expect(server.loads).toEqual([]);
    ann.bring('secret', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(server.machine.gauges().entriesInFlight).toBe(0);
    expect(ann.open('team').closedWith).toBeUndefined();
  });

  it('allow a new client to read but not to write if the user may only read', () => {
    const server = new TestServer().start();
    const reader = server.client('r1', 'ann', { spaces: { team: 'r' } }).open('team');
    const writer = server.client('r2', 'bob').open('team');
    reader.bring('team', reader.update('add', { id: 'c', by: 1 }));
    writer.bring('team', writer.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(reader.all('fail')).toMatchObject([{ code: 'forbidden', space: 'team', sendingOnly: true }]);
    expect(reader.entries('team')).toMatchObject([{ id: { replica: 'r2' } }]);
  });

  it('are checked for each update, which is rejected if the user has lost the right to write', () => {
    const { server, ann: before } = afterAnn();
    const after = server.client('r1', 'ann', { spaces: { team: 'r' } })
      .open('team', { history: 'history-1', csn: 1 });
    after.bring('team', before.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(after.entries('team')).toMatchObject([
      { csn: 2, outcome: { kind: 'rejected', code: 'forbidden' }, effects: [] },
    ]);
  });

  it('are also checked for updates of the other tabs of the same browser profile', () => {
    const { server } = afterAnn();
    const after = server.client('r1', 'ann', { spaces: { team: 'r' } })
      .open('team', { history: 'history-1', csn: 1 });
    const id = { replica: tabId(after.replica, 3), seq: 1 };
    after.bring('team', after.update('add', { id: 'c', by: 1 }, { id }));
    server.settle();
    expect(after.fails).toEqual([]);
    expect(after.entries('team')).toMatchObject([
      { csn: 2, id, outcome: { kind: 'rejected', code: 'forbidden' }, effects: [] },
    ]);
  });

  it('do not allow writing under the replica id of another user', () => {
    const { server, ann } = afterAnn();
    const thief = server.client('r1', 'mallory').open('team', { history: 'history-1', csn: 1 });
    thief.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(thief.all('fail')).toMatchObject([{ code: 'replica-not-yours', space: 'team' }]);
    const bob = server.client('r2', 'bob').open('team');
    bob.bring('team', ann.update('add', { id: 'c', by: 1 }, { id: { replica: ann.replica, seq: 2 } }));
    server.settle();
    expect(bob.all('fail')).toMatchObject([{ code: 'foreign-replica', space: 'team' }]);
    expect(server.store.stored(spaceOf('team'))?.head.csn).toBe(1);
  });

  it('do not allow writing for a tab of another user\'s browser profile, even if that tab has never written', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    const tab = (seq: number) => ({ id: { replica: tabId(ann.replica, 2), seq } });
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }, tab(1)));
    server.settle();
    for (const spaces of [{ team: 'rw' }, { team: 'r' }] as const) {
      const thief = server.client(tabId(ann.replica, 3), 'mallory', { spaces })
        .open('team', { history: 'history-1', csn: 1 });
      thief.bring('team', thief.update('add', { id: 'c', by: 1 }));
      server.settle();
      expect(thief.all('fail')).toMatchObject([{ code: 'replica-not-yours', space: 'team' }]);
    }
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }, { id: { replica: tabId(ann.replica, 3), seq: 1 } }));
    server.settle();
    expect(ann.fails).toEqual([]);
    expect(server.store.stored(spaceOf('team'))?.head.csn).toBe(2);
  });

  it('allow sending updates of the user\'s other replicas, and each update is executed once', () => {
    const server = new TestServer().start();
    const old = server.client('r1').open('team');
    const inFile = [1, 2, 3].map((by) => old.update('add', { id: 'c', by }));
    old.bring('team', ...inFile.slice(0, 1));
    server.settle();
    const fresh = server.client('r2').open('team', { history: 'history-1', csn: 1 });
    fresh.bring('team', ...inFile.slice(1), fresh.update('add', { id: 'c', by: 10 }));
    server.settle();
    old.bring('team', ...inFile);
    server.settle();
    expect([...fresh.all('fail'), ...old.all('fail')]).toEqual([]);
    expect(fresh.entries('team').map(({ id, user }) => [id.replica, id.seq, user]))
      .toEqual([['r1', 2, 'ann'], ['r1', 3, 'ann'], ['r2', 1, 'ann']]);
    expect(server.store.stored(spaceOf('team'))?.head.csn).toBe(4);
  });

  it('allow sending updates of an unknown replica, which then belongs to this user', () => {
    const server = new TestServer().start();
    const bob = server.client('r2', 'bob').open('team');
    const author = server.client('r1', 'bob');
    const [update, rival] = [author.update('add', { id: 'c', by: 2 }), author.update('add', {})];
    bob.bring('team', update);
    server.settle();
    expect(bob.entries('team').map(({ id, user }) => [id.replica, user])).toEqual([['r1', 'bob']]);
    bob.bring('team', { ...rival, id: update.id });
    server.settle();
    expect(bob.all('fail')).toMatchObject([{ code: 'foreign-replica', sendingOnly: true }]);
    const mallory = server.client('r3', 'mallory').open('team', { history: 'history-1', csn: 1 });
    mallory.bring('team', rival);
    server.settle();
    expect(mallory.all('fail')).toMatchObject([{ code: 'foreign-replica' }]);
  });

  it('apply to all tabs of the connected browser profile, and to no tab of another one', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    const inTab = (tabNumber: number, seq: number) => ann.update('add', { id: 'c', by: 1 }, {
      id: { replica: tabId(ann.replica, tabNumber), seq },
    });
    for (const update of [inTab(1, 1), inTab(2, 1), inTab(1, 2)]) ann.bring('team', update);
    server.settle();
    expect(ann.entries('team').map(({ id, user }) => [id.replica, id.seq, user]))
      .toEqual([['r1_1', 1, 'ann'], ['r1_2', 1, 'ann'], ['r1_1', 2, 'ann']]);
    const bob = server.client('r11', 'bob').open('team');
    bob.bring('team', inTab(1, 3));
    server.settle();
    expect(bob.all('fail')).toMatchObject([{ code: 'foreign-replica', space: 'team' }]);
    server.machine.linkClosed(ann.link, server.now);
    const thief = server.client('r1', 'mallory').open('team', { history: 'history-1', csn: 3 });
    thief.bring('team', inTab(1, 3));
    server.settle();
    expect(thief.all('fail')).toMatchObject([{ code: 'replica-not-yours', space: 'team' }]);
    expect(server.store.stored(spaceOf('team'))?.head.csn).toBe(3);
  });

  it('are the same for all tabs of a browser profile, which belongs to the user who first wrote with one of them', () => {
    const { server, ann } = afterAnn();
    const thief = server.client('r1', 'mallory').open('team', { history: 'history-1', csn: 1 });
    thief.bring('team', thief.update('add', { id: 'c', by: 1 }, {
      id: { replica: tabId(ann.replica, 7), seq: 1 },
    }));
    server.settle();
    expect(thief.all('fail')).toMatchObject([{ code: 'replica-not-yours', space: 'team' }]);
  });

  it('never allow a client to send commits', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    ann.say({ kind: 'commits', space: spaceOf('team'), history: 'history-1', entries: [] });
    server.settle();
    expect(ann.fails).toEqual(['not-primary']);
  });
});

describe('a client of the server', () => {
  it('whose token expires while its updates wait does not get them executed', () => {
    const server = new TestServer({ limits: { entriesInFlightMax: 1 } }).start();
    const ann = server.client('r1', 'ann', { expiresAtMs: server.now + 1_000 }).open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.endTurn();
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.now += 1_000;
    server.settle();
    expect(ann.closedWith).toBe('token-expired');
    expect(server.store.stored(spaceOf('team'))?.head.csn).toBe(1);
  });

  it('that has commits which the server lacks gets an error, because the server was reset to older data', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team', { history: 'history-1', csn: 7 });
    expect(ann.all('fail')).toMatchObject([{ code: 'history-ahead', space: 'team' }]);
    expect(server.logged).toContainEqual(expect.objectContaining({ level: 'error', event: 'history-ahead' }));
  });

  it('is refused an update that depends on a missing one of another client, until that one has arrived', () => {
    const server = new TestServer().start();
    const ann = server.client('r1', 'ann').open('team');
    const bob = server.client('r2', 'bob').open('team');
    const first = bob.update('add', { id: 'c', by: 1 });
    const then = ann.update('add', { id: 'c', by: 2 }, {
      lamport: 2, context: { csn: 0, vector: { [bob.replica]: 1 } },
    });
    for (let tries = 0; tries < 9; tries++) {
      server.pass(10_000);
      bob.say({ kind: 'ping' });
      ann.open('team');
      ann.bring('team', then);
      server.settle();
    }
    expect([...new Set(ann.fails)]).toEqual(['context-missing']);
    expect(ann.all('fail')[0]).toMatchObject({ space: 'team', sendingOnly: true, retryMs: 30_000 });
    expect(server.logged).toContainEqual(expect.objectContaining({ event: 'update-refused' }));
    bob.bring('team', first);
    server.settle();
    ann.open('team');
    ann.bring('team', then);
    server.settle();
    expect(bob.entries('team').map(({ id }) => id.replica)).toEqual(['r2', 'r1']);
    expect(ann.closedWith).toBeUndefined();
  });

  it('cannot make the Lamport counter so high that others cannot write', () => {
    const server = new TestServer().start();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }, { lamport: 2 ** 40 }));
    server.settle();
    expect(ann.fails).toEqual(['lamport-jump']);
  });

  it('is refused if the server has no memory for more replicas', () => {
    const server = new TestServer({ limits: { spaceBytesMax: 2 * LEDGER_LINE_BYTES, spaceFullBytes: 600 } }).start();
    const ann = server.client('r1').open('team');
    const bob = server.client('r2', 'bob').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    bob.bring('team', bob.update('add', { id: 'c', by: 1 }));
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(bob.fails).toEqual(['too-many-replicas']);
    expect(ann.entries('team')).toHaveLength(2);
  });

  it('is refused if its user has too many replicas, unless the user has no name', () => {
    const server = new TestServer({ limits: { replicasPerUserMax: 2 } }).start();
    for (const user of ['eve', null]) {
      const client = server.client(`of-${user}`, 'any', { user }).open('team');
      for (const name of ['a', 'b', 'c']) {
        const id = { replica: replicaOf(`${name}-of-${user}`), seq: 1 };
        client.bring('team', client.update('add', { id: 'c', by: 1 }, { id }));
      }
      server.settle();
      expect(client.fails).toEqual(user === null ? [] : ['too-many-replicas']);
    }
  });

  it('that invents many replica ids cannot keep out the clients of other users', () => {
    const server = new TestServer({ limits: { replicasPerSpaceMax: 10 } }).start();
    const eve = server.client('r1', 'eve').open('team');
    for (let i = 0; i < 10; i++) {
      const id = { replica: replicaOf(`made-up-${i}`), seq: 1 };
      eve.bring('team', eve.update('add', { id: 'c', by: 1 }, { id }));
    }
    server.settle();
    expect([eve.fails, eve.entries('team').length]).toEqual([[], 10]);
    const bob = server.restarted().client('r2', 'bob').open('team');
    bob.bring('team', bob.update('add', { id: 'c', by: 1 }));
    bob.server.settle();
    expect([bob.fails, bob.entries('team').length]).toEqual([[], 11]);
  });
});
