/**
 * Tests one server of a cluster while the leader changes. Clients must never hear of a commit
 * before a majority of the servers has it.
 */
import { describe, expect, it } from 'vitest';
import { protocolVersions } from '@oxbow/sdk/internal';
import { entryOf, GroupMember } from './testing/group-member.js';
import { replicaOf, spaceOf, TestClient } from './testing/test-server.js';

const TEAM = spaceOf('team');
const LEADER = 'wss://b.example:8787/sync';

const total = (server: GroupMember): unknown =>
  server.store.stored(TEAM)?.rows.map(({ row }) => row['total']);

function stranger(server: GroupMember): TestClient {
  const client = new TestClient(server, server.connect(), replicaOf('stranger'));
  client.say({
    kind: 'hello', versions: protocolVersions, app: 'test', appVersion: 1, replica: client.replica,
  });
  server.settle();
  return client;
}

describe('a server that is not the leader', () => {
  it('sends clients to the leader', () => {
    const client = stranger(new GroupMember().follow(LEADER));
    expect(client.all('fail')).toEqual([{
      kind: 'fail', code: 'not-leader', message: expect.anything(), redirect: LEADER, retryMs: 100,
    }]);
    expect(client.closedWith).toBe('not-leader');
  });

  it('counts a complaint only with a valid token, and only if it is about the present leader', () => {
    const server = new GroupMember().follow(LEADER);
    const complain = (unreachable: string, token: string, appVersion = 1): unknown => {
      const client = new TestClient(server, server.connect(), replicaOf('r1'));
      const { replica } = client;
      client.say({ kind: 'hello', versions: protocolVersions, app: 'test', appVersion, replica, token, unreachable });
      server.settle();
      const [{ code, redirect } = {}] = client.all('fail');
      return [redirect ?? code, server.machine.contact.complaints];
    };
    server.tokens.set('good', { user: 'ann', spaces: {} });
    server.tokens.set('old', { user: 'ann', spaces: {}, expiresAtMs: server.now });
    expect(complain(LEADER, 'forged')).toEqual(['token-invalid', 0]);
    expect(complain(LEADER, 'old')).toEqual(['token-expired', 0]);
    expect(complain('wss://former.example/sync', 'good')).toEqual([LEADER, 0]);
    expect(complain(LEADER, 'good', 99)).toEqual([LEADER, 0]);
    expect(complain(LEADER, 'good')).toEqual([LEADER, 1]);
    server.lead();
    expect(complain(LEADER, 'good')).toEqual([undefined, 1]);
  });

  it('counts as leader only the frames of clients that it has welcomed', () => {
    const server = new GroupMember().lead();
    new TestClient(server, server.connect(), replicaOf('stranger')).say({ kind: 'ping' });
    server.client('r1').say({ kind: 'ping' });
    expect(server.machine.contact.heard).toBe(1);
  });

  it('asks clients to wait for a moment while there is no leader', () => {
    const client = stranger(new GroupMember().follow());
    expect(client.all('fail')).toEqual([
      { kind: 'fail', code: 'not-leader', message: expect.anything(), retryMs: 100 },
    ]);
  });

  it('does not send clients to a leader whose URL is invalid, and logs the problem', () => {
    const server = new GroupMember().follow('b.example:8787');
    expect(stranger(server).all('fail')[0]).not.toHaveProperty('redirect');
    expect(server.logged.map(({ event }) => event)).toContain('client-url-invalid');
  });

  it('sends clients to the new leader as soon as it knows it', () => {
    const server = new GroupMember().follow().follow(LEADER);
    expect(stranger(server).all('fail')[0]?.redirect).toBe(LEADER);
  });

  it('takes over the commits of the leader, and serves them when it becomes the leader itself', () => {
    const server = new GroupMember().follow(LEADER);
    server.tellEntries(TEAM, entryOf(1, 1), entryOf(2, 2));
    server.tell(undefined);
    server.tellEntries(TEAM, entryOf(3, 3));
    expect([server.store.appliedSlot, total(server)]).toEqual([3, [3]]);
    server.lead();
    const ann = server.client('r1').open('team');
    expect(ann.entries('team').map(({ csn }) => csn)).toEqual([1, 2, 3]);
    ann.bring('team', ann.update('add', { id: 'c', by: 10 }));
    server.settle();
    server.choose();
    expect(total(server)).toEqual([13]);
    expect(ann.entries('team').at(-1)).toMatchObject({ csn: 4, id: { replica: 'r1', seq: 1 } });
  });

  it('stops at once when asked to, because it has no unfinished commits of its own', () => {
    const server = new GroupMember().follow(LEADER);
    server.machine.chosen(1, undefined, undefined, server.now);
    server.machine.drain(server.now);
    expect(server.isDrained).toBe(true);
    expect(stranger(server).fails).toEqual(['server-stopping']);
  });

  it('continues after a copy of the tables from another server has replaced its own', () => {
    const server = new GroupMember().follow(LEADER);
    server.tellEntries(TEAM, entryOf(1, 1));
    server.store.appliedSlot = 7;
    server.machine.stateReplaced(7, server.now);
    server.slot = 7;
    server.tell(undefined);
    expect([server.store.appliedSlot, server.machine.gauges().slotsUnapplied]).toEqual([8, 0]);
  });
});

describe('a server that was the leader and is not any more', () => {
  it('drops commits that were not confirmed by a majority, and has told no client of them', () => {
    const server = new GroupMember().lead();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    server.follow(LEADER);
    expect(ann.entries('team')).toEqual([]);
    expect(ann.all('fail').at(-1)).toMatchObject({ code: 'not-leader', redirect: LEADER });
    expect(server.machine.gauges()).toMatchObject({ links: 0, spaces: 0, entriesInFlight: 0 });
    // Another leader has made a commit. It has the same number as the commit that this server has
    // forgotten.
    server.tellEntries(TEAM, entryOf(1, 5));
    server.lead();
    const again = server.client('r1').open('team');
    expect(again.entries('team').map(({ id }) => id.replica)).toEqual(['other']);
    again.bring('team', again.update('add', { id: 'c', by: 1 }));
    server.settle();
    server.proposed.splice(0, 1);
    server.choose();
    expect(total(server)).toEqual([6]);
  });

  it('executes an update only once if the old log entry with it is confirmed after all', () => {
    for (const isTagged of [true, false]) {
      const server = new GroupMember().lead();
      const ann = server.client('r1').open('team');
      ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
      server.settle();
      server.follow().lead();
      const again = server.client('r1');
      // A client opens the space again. While the server reads the space from disk, the old
      // proposal is committed after all.
      again.open('team');
      server.choose(isTagged ? 'ours' : 'of a former leadership');
      const third = server.client('r1').open('team');
      third.bring('team', third.update('add', { id: 'c', by: 1 }));
      server.settle();
      expect(server.proposed).toEqual([]);
      expect(total(server)).toEqual([1]);
    }
  });

  it('refuses clients whose tokens are still being checked, and ignores the result of the check', () => {
    const server = new GroupMember().lead();
    const client = new TestClient(server, server.connect(), replicaOf('r1'));
    client.hello();
    server.machine.leadership({ kind: 'following', leader: undefined }, server.now);
    server.settle();
    expect(client.fails).toEqual(['not-leader']);
    expect(client.all('welcome')).toEqual([]);
  });

  it('ignores what is read from disk for a request from before the change', () => {
    const server = new GroupMember().lead();
    const ann = server.client('r1');
    ann.say({
      kind: 'open', space: TEAM, round: 1, wants: 'all', settledSeq: 0,
      summary: { history: '', csn: 0, vector: {} },
    });
    server.endTurn();
    server.machine.leadership({ kind: 'following', leader: undefined }, server.now);
    server.tellEntries(TEAM, entryOf(1, 9));
    expect(server.machine.gauges().spaces).toBe(0);
    expect(server.loads).toHaveLength(1);
    server.lead();
    expect(server.client('r1').open('team').entries('team').map(({ csn }) => csn)).toEqual([1]);
  });

  it('completes its stop at once if it was stopping, and leaves its unconfirmed commits to the next leader', () => {
    const server = new GroupMember().lead();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    server.machine.drain(server.now);
    server.settle();
    expect(server.isDrained).toBe(false);
    server.follow(LEADER);
    expect(server.isDrained).toBe(true);
    expect(ann.fails.at(-1)).toBe('not-leader');
  });
});

describe('a server that is the leader', () => {
  it('disconnects its clients and drops its unconfirmed commits if the log confirms an entry without them', () => {
    const server = new GroupMember().lead();
    const ann = server.client('r1').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    server.choose('void');
    expect(ann.entries('team')).toEqual([]);
    expect(ann.all('fail').at(-1)).toMatchObject({ code: 'not-leader', retryMs: 0 });
    expect([server.store.appliedSlot, total(server)]).toEqual([1, undefined]);
    const again = server.client('r1').open('team');
    again.bring('team', again.update('add', { id: 'c', by: 1 }));
    server.settle();
    server.choose();
    expect(total(server)).toEqual([1]);
    expect(again.entries('team')).toMatchObject([{ csn: 1, id: { seq: 1 } }]);
  });

  it('disconnects its clients and drops its unconfirmed commits if the log refuses them', () => {
    const server = new GroupMember().lead();
    const ann = server.client('r1').open('team');
    server.refusing = 'not-leader';
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    server.tellRefused();
    expect(ann.all('fail').at(-1)).toMatchObject({ code: 'not-leader', retryMs: 100 });
    expect(server.machine.gauges()).toMatchObject({ links: 0, spaces: 0, entriesInFlight: 0 });
    server.refusing = undefined;
    const again = server.client('r1').open('team');
    again.bring('team', again.update('add', { id: 'c', by: 1 }));
    server.settle();
    server.choose();
    expect(total(server)).toEqual([1]);
  });

  it('disconnects only the clients whose spaces another leader has changed', () => {
    const server = new GroupMember().lead();
    const ann = server.client('r1').open('team');
    server.tellEntries(spaceOf('other'), entryOf(1, 1));
    expect(ann.closedWith).toBeUndefined();
    server.tellEntries(TEAM, entryOf(1, 5));
    expect(ann.closedWith).toBe('not-leader');
    const again = server.client('r1').open('team');
    expect(again.entries('team').map(({ csn }) => csn)).toEqual([1]);
  });

  it('reads a space from disk again if another leader changed it meanwhile', () => {
    const server = new GroupMember().lead();
    const ann = server.client('r1');
    ann.say({
      kind: 'open', space: TEAM, round: 1, wants: 'all', settledSeq: 0,
      summary: { history: '', csn: 0, vector: {} },
    });
    server.endTurn();
    server.tellEntries(TEAM, entryOf(1, 5));
    expect(server.loads).toHaveLength(2);
    expect(ann.all('opened')[0]?.summary.csn).toBe(1);
  });
});
