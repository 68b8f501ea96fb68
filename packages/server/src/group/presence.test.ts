import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { presenceLimits, unchecked } from '@oxbow/sdk/internal';
import { runs } from '../../../../test/chance.js';
import { nodeLimits } from '../clients/limits.js';
import { TestRouter } from '../clients/router/testing/test-router.js';
import { NodeBudgets } from './parts/budgets.js';
import { membersApp } from './testing/members-app.js';
import { testApp } from './testing/test-app.js';
import { spaceOf, TestServer, type ClientSide, type TestClient } from './testing/test-server.js';

const app = { ...testApp, presence: unchecked<string>() };
const { batchMs, framesMax, graceMs, repeatMs, valueCharsMax, windowChars } = presenceLimits;

function show(client: TestClient<ClientSide>, value: string, space = 'a', more = {}): void {
  client.sayText(JSON.stringify({ kind: 'presence', space, tabs: [[0, value]], read: 0, ...more }));
  client.server.settle();
}

type Side = Pick<TestServer, 'others'> & ClientSide;
interface Told {
  readonly code?: string;
  readonly isWhole?: boolean;
  readonly entries?: readonly [string, number, string, string | null][];
}

const toldTo = ({ server, link }: TestClient<Side>): Told[] =>
  // reason: the server has written these frames.
  (server.others.get(link) ?? []).map((frame) => JSON.parse(frame) as Told);
const codesOf = (client: TestClient<Side>): string[] =>
  toldTo(client).flatMap(({ code }) => code ?? []);

function listOf(client: TestClient<Side>): Record<string, string> {
  const list = new Map<string, string>();
  for (const { isWhole, entries = [] } of toldTo(client)) {
    if (isWhole === true) list.clear();
    for (const [, , user, value] of entries) {
      if (value === null) list.delete(user);
      else list.set(user, value);
    }
  }
  return Object.fromEntries(list);
}

function two(server = new TestServer({ app }).start()) {
  const [ann, bob] = [server.client('r1', 'ann').open('a'), server.client('r2', 'bob').open('a')];
  show(ann, 'a1');
  show(bob, 'b1');
  server.pass(batchMs);
  return { server, ann, bob };
}

describe('presence at the leader', () => {
  it('names the user of the token, needs only the right to read, and writes nothing', () => {
    const { server, ann } = two();
    const slots = server.counts.get('slots_proposed');
    show(server.client('r1', 'cal', { spaces: { a: 'r' } }).open('a'), 'c1', 'a', { user: 'ann' });
    server.pass(batchMs);
    expect(listOf(ann)).toEqual({ ann: 'a1', bob: 'b1', cal: 'c1' });
    expect(server.counts.get('slots_proposed')).toBe(slots);
  });

  it.each([{}, { a: 'w' }] as const)('neither shows nor tells a user with the rights %j', (spaces) => {
    const { server, ann } = two();
    const eve = server.client('r3', 'eve', { spaces }).open('a');
    show(eve, 'e1');
    server.pass(batchMs);
    expect([listOf(ann), toldTo(eve)]).toEqual([{ ann: 'a1', bob: 'b1' }, []]);
  });

  it('keeps a client listed while it renews its token', () => {
    const { server, ann } = two();
    show(server.client('r3', 'eve', { expiresAtMs: server.now + 1_000 }).open('a'), 'e1');
    server.pass(500);
    const told = toldTo(ann).length;
    server.pass(1_000);
    show(server.client('r3', 'eve').open('a'), 'e1');
    server.pass(2 * presenceLimits.graceMs);
    expect([listOf(ann).eve, toldTo(ann).length]).toEqual(['e1', told]);
  });

  it('ends seeing when the token expires, and being seen a moment later', () => {
    const { server, ann } = two();
    const eve = server.client('r3', 'eve', { expiresAtMs: server.now + 1_000 }).open('a');
    show(eve, 'e1');
    server.pass(500);
    expect(listOf(ann)).toHaveProperty('eve');
    server.pass(1_000);
    show(ann, 'a2');
    server.pass(presenceLimits.graceMs);
    expect([listOf(ann), listOf(eve).ann]).toEqual([{ ann: 'a2', bob: 'b1' }, 'a1']);
  });

  it('ends seeing and being seen as soon as a member is being removed', () => {
    const server = new TestServer({ app: { ...membersApp, presence: app.presence } }).start();
    const boss = server.client('r1', 'boss').open('{a}');
    boss.bring('{a}', boss.update('member', { site: '{a}', user: 'eve', right: 'r' }));
    server.settle();
    const eve = server.client('r2', 'eve', { spaces: { '{*': 'ask' } }).open('{a}');
    show(boss, 'before', '{a}');
    show(eve, 'e1', '{a}');
    server.pass(3 * batchMs);
    expect(listOf(boss)).toEqual({ boss: 'before', eve: 'e1' });
    boss.bring('{a}', boss.update('member', { site: '{a}', user: 'eve' }));
    show(boss, 'after', '{a}');
    show(eve, 'e2', '{a}');
    server.pass(batchMs);
    expect([listOf(boss), listOf(eve).boss]).toEqual([{ boss: 'after' }, 'before']);
  });

  it('forgets the entries of a deleted space', () => {
    const { server } = two();
    server.machine.erase(spaceOf('a'), 'space', 1, server.now);
    server.settle();
    const cal = server.client('r3', 'cal').open('a');
    show(cal, 'c1');
    expect(listOf(cal)).toEqual({ cal: 'c1' });
  });

  it('skips a client that does not read, and sends it the whole list when it has', () => {
    const { server, ann, bob } = two();
    for (let move = 0; move < 150; move++) {
      show(bob, `${move}`.padEnd(valueCharsMax), 'a', { read: windowChars });
      server.pass(batchMs);
    }
    const sent = server.others.get(ann.link)?.join('').length ?? 0;
    expect(sent).toBeLessThan(windowChars + 2 * valueCharsMax);
    expect(listOf(bob).bob?.trim()).toBe('149');
    show(ann, 'a1', 'a', { read: sent });
    server.pass(batchMs);
    expect(listOf(ann)).toEqual(listOf(bob));
  });

  it('leaves out a client that floods for a while, and still commits its updates', () => {
    const { server, ann, bob } = two();
    for (let move = 0; move < 2 * framesMax; move++) show(bob, `${move}`);
    bob.bring('a', bob.update('add', { id: 'c', by: 1 }));
    server.pass(batchMs);
    expect([codesOf(bob), listOf(ann)]).toEqual([['presence-flood'], { ann: 'a1' }]);
    expect(ann.entries('a')).toHaveLength(1);
    server.pass(repeatMs);
    show(bob, 'calm');
    expect(listOf(ann)).toEqual({ ann: 'a1', bob: 'calm' });
  });

  it('refuses a value that is too large, keeps the link, and logs no value', () => {
    const { server, ann, bob } = two();
    show(bob, 'secret'.repeat(valueCharsMax));
    server.pass(batchMs);
    expect([codesOf(bob), bob.closedWith]).toEqual([['presence-too-large'], undefined]);
    expect(listOf(ann)).toEqual({ ann: 'a1' });
    expect(server.logged.map(({ event }) => event)).toContain('presence-refused');
    expect(JSON.stringify(server.logged)).not.toContain('secret');
  });

  it('keeps the tabs behind a leading tab that has gone, and drops those that do not come back', () => {
    const budgets = new NodeBudgets(nodeLimits);
    const { server, ann, bob } = two(new TestServer({ app, budgets }).start());
    const gone = () => toldTo(ann).flatMap(({ entries = [] }) => entries).flatMap(([, tabNumber, , value]) => (value === null ? tabNumber : []));
    const before = budgets.presence.chars;
    show(bob, '', 'a', { seat: 0, tabs: [[0, 'b0'], [1, 'b1'], [2, 'b2']] });
    server.pass(batchMs);
    server.machine.linkClosed(bob.link, server.now);
    server.pass(graceMs / 2);
    expect(gone()).toEqual([0]);
    show(server.client('r2', 'bob').open('a'), '', 'a', { tabs: [[1, 'b1']] });
    server.pass(graceMs);
    expect([gone(), budgets.presence.chars]).toEqual([[0, 2], before]);
  });

  it('bounds the memory of a link and of the node, and frees it when the links end', () => {
    const budgets = new NodeBudgets(nodeLimits);
    const { server, ann, bob } = two(new TestServer({ app, budgets }).start());
    const tabs = Array.from({ length: 64 }, (_, tabNumber) => [tabNumber, 'x'.repeat(valueCharsMax)]);
    for (const space of 'bcdefgh') show(bob.open(space), '', space, { tabs });
    expect(codesOf(bob)).toEqual(['presence-too-large']);
    budgets.presence.add('others', 2 * presenceLimits.nodeCharsMax);
    show(ann, 'a longer value');
    expect(codesOf(ann)).toEqual(['presence-flood']);
    for (const { link } of [ann, bob]) server.machine.linkClosed(link, server.now);
    expect(budgets.presence.chars).toBe(2 * presenceLimits.nodeCharsMax);
  });

  it('takes any frame of presence, or ends only that link with bad-message', async () => {
    const { server, ann } = two();
    const tab = fc.oneof(fc.jsonValue(), fc.tuple(fc.integer({ min: -1, max: 64 }), fc.string()));
    const number = fc.oneof(fc.nat(), fc.jsonValue());
    const fields = fc.record({ tabs: fc.array(tab), read: number, has: number }, { requiredKeys: [] });
    await fc.assert(fc.property(fields, (more) => {
      const eve = server.client('r3', 'eve').open('a');
      show(eve, '', 'a', more);
      expect([undefined, 'bad-message']).toContain(eve.closedWith);
    }), { numRuns: runs(200) });
    expect(ann.closedWith).toBeUndefined();
  });
});

describe('presence through a router', () => {
  it.each(['a', 'a"\\'])('reaches the leader of %s, which forgets a client that has left', (space) => {
    const router = new TestRouter({ app });
    const [ann, bob] = [router.client('r1', 'ann').open(space), router.client('r2', 'bob').open(space)];
    show(ann, 'a1', space);
    show(bob, 'b1', space);
    router.pass(2 * batchMs);
    expect(listOf(ann)).toEqual({ ann: 'a1', bob: 'b1' });
    router.machine.linkClosed(bob.link);
    router.pass(2 * batchMs);
    expect(listOf(ann)).toEqual({ ann: 'a1' });
  });

  it('is not forwarded to a leader that has not announced it', () => {
    const router = new TestRouter({ app });
    const ann = router.client('r1', 'ann').open('a');
    router.loseLeader(1);
    show(ann, 'a1');
    router.lead(1, new TestServer().start());
    show(ann.open('a'), 'a2');
    ann.bring('a', ann.update('add', { id: 'c', by: 1 }));
    router.settle();
    expect([ann.closedWith, toldTo(ann), ann.entries('a').length]).toEqual([undefined, [], 1]);
  });
});
