/** Queries as a client may send them, turn by turn. test/features/queries has real devices. */
import { describe, expect, it } from 'vitest';
import {
  decodeAnswer, decodeQueryValue, encodeQuery, encodeUnquery, encodeValue, kindOf,
  QUERIES_PER_LINK_MAX, unchecked, type QueryQuestion, type ReadTx,
} from '@oxbow/sdk/internal';
import { query } from '@oxbow/sdk/queries';
import type { NodeLimits } from '../../clients/limits.js';
import { membersApp } from '../testing/members-app.js';
import { spaceOf, TestServer, type TestClient } from '../testing/test-server.js';

type Tx = ReadTx<typeof membersApp>;
const inApp = query<typeof membersApp.tables>();
const texts = (tx: Tx): string[] => tx.note.all().map(({ text }) => text);
const app = {
  ...membersApp,
  queries: {
    notes: inApp({ run: texts }),
    note: inApp({ args: unchecked<string>(), run: (tx, id) => tx.note.get(id)?.text }),
    bans: inApp({ args: unchecked<string>(), run: (tx, user) => tx.ban.index('byUser').get(user).count() }),
    shared: inApp({ run: texts, server: { authorize: (tx) => !tx.note.has('closed') } }),
    // reason: a rule in plain JavaScript may return anything.
    truthy: inApp({ run: texts, server: { authorize: () => 'yes' as unknown as boolean } }),
  },
};
const MAY = '{a}/may';

function newServer(limits: Partial<NodeLimits> = {}) {
  const server = new TestServer({ app, limits, isOfGroup: true }).start();
  const bosses = new Map<string, TestClient>();
  /** The update is executed, but not chosen before the server settles. */
  const write = (space: string, name: string, args: unknown): void => {
    const boss = bosses.get(space) ?? server.client(`boss-${server.tokens.size}`, 'boss').open(space);
    bosses.set(space, boss);
    boss.bring(space, boss.update(name, args));
  };
  const commit = (space: string, name: string, args: unknown): void => {
    write(space, name, args);
    server.settle();
  };
  const leave = (): void => {
    for (const boss of bosses.values()) server.machine.linkClosed(boss.link, server.now);
    bosses.clear();
    server.settle();
  };
  const setAnn = (right?: string): void => commit('{a}', 'member', { site: '{a}', user: 'ann', right });
  return { server, write, commit, leave, setAnn, runs: () => server.counts.get('query_runs') };
}

function ask(client: TestClient, id: number, space: string, more: Partial<QueryQuestion> = {}): void {
  client.sayText(encodeQuery(id, { space: spaceOf(space), name: 'notes', args: encodeValue(null), isLive: true, ...more }));
}

const framesOf = ({ server, link }: TestClient): string[] =>
  server.frames.get(link)?.filter((frame) => kindOf(frame) === 'answer') ?? [];
/** Each value, or the code in its place. */
const answersOf = (client: TestClient): unknown[] => framesOf(client).map((frame) => {
  const [, answer] = decodeAnswer(frame);
  return 'code' in answer ? answer.code : decodeQueryValue(answer.value);
});

describe('the right to a query', () => {
  it.each([
    ['notes', undefined, 'forbidden'], ['notes', 'w', 'forbidden'], ['notes', 'r', []],
    ['shared', undefined, 'forbidden'], ['shared', 'w', []], ['truthy', 'w', 'forbidden'], ['truthy', 'r', []],
  ] as const)('%s with the right %s gives %j, from a token or from rows', (name, right, answer) => {
    const { server, setAnn } = newServer();
    setAnn(right);
    for (const spaces of [right ? { '{*': right } : {}, { '{*': 'ask' }] as const) {
      const ann = server.client('r1', 'ann', { spaces });
      ask(ann, 1, MAY, { name });
      server.settle();
      expect(answersOf(ann)).toEqual([answer]);
    }
    expect(server.loads.includes(spaceOf(MAY))).toBe(answer !== 'forbidden' || name === 'truthy');
  });

  it.each([['r', undefined, 'notes'], ['r', 'w', 'notes'], ['w', undefined, 'shared'], ['r', 'w', 'truthy']])(
    'that goes from %s to %s lets %s show no later commit', (before, after, name) => {
      const { server, write, commit, setAnn } = newServer();
      setAnn(before);
      commit(MAY, 'note', { id: 'a', text: 'early' });
      const ann = server.client('r1', 'ann', { spaces: { '*': 'ask' } });
      ask(ann, 1, MAY, { name });
      server.pass(500);
      write('{a}', 'member', { site: '{a}', user: 'ann', right: after });
      write(MAY, 'note', { id: 'a', text: 'late' });
      // The query runs again while neither commit is chosen.
      while (server.endTurn());
      server.pass(500);
      expect(answersOf(ann)).toEqual([['early'], 'forbidden']);
      setAnn(before);
      server.pass(500);
      expect(answersOf(ann).at(-1)).toEqual(['late']);
    });

  it('that may be ending holds an answer back, even if the rows of that answer are chosen', () => {
    const { server, write, setAnn } = newServer();
    setAnn('r');
    const ann = server.client('r1', 'ann', { spaces: { '*': 'ask' } });
    server.holdsBarriers = true;
    ask(ann, 1, MAY);
    server.settle();
    write('{a}', 'member', { site: '{a}', user: 'ann' });
    for (const tag of server.barriers.splice(0)) server.machine.barrierDone(tag, 0, server.now);
    while (server.endTurn());
    expect([server.counts.get('query_runs'), answersOf(ann)]).toEqual([1, []]);
    server.settle();
    expect(answersOf(ann)).toEqual(['forbidden']);
  });
});

describe('a live query', () => {
  it('does not wait until all spaces of an earlier query of its user are loaded', () => {
    const { server } = newServer();
    const ann = server.client('r1');
    for (let id = 1; id <= 40; id++) ask(ann, id, `{a}/${id}`);
    ask(ann, 41, MAY, { name: 'note', args: encodeValue('a') });
    server.pass(500);
    const order = framesOf(ann).map((frame) => decodeAnswer(frame)[0]);
    expect(order).toHaveLength(41);
    expect(order.slice(0, 6)).toContain(41);
  });

  it('runs again only for rows that it has read, pauses between runs, and sends no equal result', () => {
    const { server, commit, runs } = newServer();
    const ann = server.client('r1');
    ask(ann, 1, MAY, { name: 'note', args: encodeValue('a') });
    ask(ann, 2, MAY, { name: 'bans', args: encodeValue('eve') });
    server.pass(500);
    commit(MAY, 'note', { id: 'b' });
    commit(MAY, 'ban', 'dan');
    expect(runs()).toBe(2);
    server.pass(500);
    for (const text of ['1', '2', '3']) commit(MAY, 'note', { id: 'a', text });
    server.pass(500);
    commit(MAY, 'note', { id: 'a', text: '3' });
    commit(MAY, 'ban', 'eve');
    server.pass(500);
    expect([runs(), answersOf(ann)]).toEqual([6, [undefined, 0, '1', '3', 1]]);
    ann.sayText(encodeUnquery(1, spaceOf(MAY)));
    commit(MAY, 'note', { id: 'a', text: '4' });
    server.pass(500);
    expect(runs()).toBe(6);
  });

  it('sends nothing before the commits that it has read are chosen', () => {
    const { server, write, commit, runs } = newServer();
    commit(MAY, 'note', { id: 'a', text: 'chosen' });
    const ann = server.client('r1');
    ask(ann, 1, MAY);
    server.pass(500);
    write(MAY, 'note', { id: 'a', text: 'executed' });
    while (server.endTurn());
    expect([runs(), answersOf(ann)]).toEqual([2, [['chosen']]]);
    server.settle();
    expect(answersOf(ann)).toEqual([['chosen'], ['executed']]);
  });

  it('waits while its link is full, and then sends only the newest result', () => {
    const { server, commit } = newServer();
    const ann = server.client('r1');
    ask(ann, 1, MAY);
    for (let round = 0; round < 12; round++) {
      commit(MAY, 'note', { id: 'a', text: String(round).padEnd(200_000) });
      server.pass(150);
    }
    const sent = framesOf(ann);
    expect(sent.length).toBeLessThan(9);
    ann.say({ kind: 'ack', received: sent.join('').length });
    server.settle();
    expect(answersOf(ann).slice(sent.length).map((answer) => String(answer).trim())).toEqual(['11']);
  });

  it('lets its space leave the memory after an hour, and still hears of later commits', () => {
    const { server, commit, leave } = newServer({ idleMs: 1_000, queriedIdleMs: 10_000 });
    commit(MAY, 'note', { id: 'a', text: 'one' });
    leave();
    const ann = server.client('r1');
    ask(ann, 1, MAY);
    server.pass(9_000);
    expect(server.machine.gauges().spaces).toBe(1);
    server.pass(3_000);
    expect(server.machine.gauges().spaces).toBe(0);
    commit(MAY, 'note', { id: 'a', text: 'two' });
    expect(answersOf(ann)).toEqual([['one'], ['two']]);
  });

  it('gets the empty result when its space is deleted, and ends when the space moves', () => {
    const { server, commit } = newServer();
    commit(MAY, 'note', { id: 'a', text: 'one' });
    const ann = server.client('r1');
    ask(ann, 1, MAY);
    server.pass(500);
    server.machine.erase(spaceOf(MAY), 'space', 1, server.now);
    server.pass(500);
    server.foreign.add(MAY);
    server.seal();
    server.settle();
    expect(answersOf(ann)).toEqual([['one'], [], 'not-leader']);
  });
});

describe('many queries', () => {
  it('read a few cold spaces at a time, and stay within a memory that holds only some of them', () => {
    const bytesMax = 1_000_000;
    const { server, commit, leave } = newServer({ spacesBytesMax: bytesMax, spaceBytesMax: bytesMax, spaceFullBytes: bytesMax });
    const months = Array.from({ length: 30 }, (_, at) => `{a}/${at}`);
    for (const month of months) {
      commit(month, 'note', { id: 'long', text: 'x'.repeat(100_000) });
      leave();
      server.pass(server.limits.tickMs);
    }
    const restarted = server.restarted();
    const [ann, bob] = [restarted.client('r1'), restarted.client('r2', 'bob')];
    months.forEach((month, id) => ask(ann, id, month, { name: 'note', args: encodeValue('a') }));
    ask(bob, 1, '{a}/of-bob');
    restarted.endTurn();
    expect(restarted.loads).toEqual([months[0], months[1], '{a}/of-bob']);
    restarted.settle();
    expect(answersOf(ann)).toEqual(months.map(() => undefined));
    expect(restarted.machine.gauges().spacesBytes).toBeLessThanOrEqual(bytesMax);
    expect(restarted.machine.gauges().spaces).toBeLessThan(months.length / 2);
  });

  it('are limited for each link, and on a full node the user with the most gives way', () => {
    const { server } = newServer({ queriesBytesMax: 1_300_000 });
    const [ann, bob] = [server.client('r1'), server.client('r2', 'bob')];
    const refusals = (client: TestClient): number => answersOf(client).filter((answer) => answer === 'too-many-queries').length;
    for (let id = 0; id <= QUERIES_PER_LINK_MAX; id++) ask(ann, id, MAY);
    server.settle();
    expect(refusals(ann)).toBe(1);
    for (let id = 0; id < 300; id++) ask(bob, id, MAY);
    server.settle();
    expect([refusals(ann) > 100, refusals(bob), answersOf(bob).length]).toEqual([true, 0, 300]);
  });
});

it('a query ends at most its own connection, whatever its fields are', () => {
  const { server } = newServer();
  const good = { kind: 'query', space: MAY, id: 1, name: 'notes', args: { json: 'null' }, isLive: true, at: undefined };
  const odd = [null, -1, 1.5, '', '{', '__proto__', 'x'.repeat(70_000), [], {}, { json: '{"__proto__":1}' },
    { json: '1', meta: '{' }, { json: '[1]', meta: '{"v":1,"values":{"5":["Date"]}}' }, { json: 1 }, { json: '['.repeat(8_000) }];
  for (const field of Object.keys(good)) {
    for (const value of odd) {
      const client = server.client('r1');
      client.sayText(JSON.stringify({ ...good, [field]: value }));
      server.settle();
      expect(server.frames.get(client.link), `${field} ${JSON.stringify(value).slice(0, 50)}`).toHaveLength(2);
    }
  }
  expect(server.logged.filter(({ level }) => level === 'error')).toEqual([]);
});
