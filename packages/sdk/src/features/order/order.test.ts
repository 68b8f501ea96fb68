import * as fc from 'fast-check';
import { generateKeyBetween } from 'fractional-indexing';
import { expect, it, onTestFinished } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { systemClock } from '../../drivers/system-clock.js';
import { TestServer } from '../../host/testing/test-server.js';
import { defineApp, memory, memoryTransport, mutation, openReplica, table, unchecked } from '../../index.js';
import { firstRank, neighboursOf, place, type Placement } from '../../entries/order.js';
import { isRank } from './machine/rank.js';

interface Card { readonly id: string; readonly column: string; readonly rank: string }
const app = defineApp({
  name: 'board', version: 1,
  tables: { card: table<Card>()({ key: 'id', indexes: { byColumn: ['column', 'rank'] } }) },
  mutations: {
    fill: mutation({ args: unchecked<Card[]>(), apply: (tx, cards) => cards.forEach((card) => tx.card.put(card)) }),
    remove: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.card.delete(id) }),
    move: mutation({
      args: unchecked<Placement & { id: string; column?: string }>(),
      apply: (tx, { column = 'todo', ...at }) => tx.card.put({ id: at.id, column, rank: place(tx.card, 'byColumn', [column], at) }),
    }),
    wrong: mutation({ apply: (tx) => void place(tx.card, 'byColumn', [], { id: 'a' }) }),
  },
});

async function device(server = new TestServer(app)) {
  const replica = await openReplica({ app, storage: memory(), offline: true, dev: false, sync: [memoryTransport({ clock: systemClock, accept: server.accept })] });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('board');
  const cards = (column = 'todo') => space.query((tx) => tx.card.index('byColumn').get(column).all());
  const sync = async (): Promise<void> => {
    replica.goOnline();
    await space.pending().at(-1)?.receipt?.until('decided');
    await space.read(() => undefined);
    replica.goOffline();
  };
  return { space, ...space.mutate, cards, sync, order: (column?: string) => cards(column).map(({ id }) => id).join(' ') };
}

async function pair(ids: string) {
  const server = new TestServer(app);
  const [ann, bob] = [await device(server), await device(server)];
  for (const id of ids) ann.move({ id });
  const meet = async (): Promise<void> => {
    for (const one of [ann, bob, ann]) await one.sync();
    expect(ann.cards()).toEqual(bob.cards());
  };
  await meet();
  return { ann, bob, meet };
}

async function tied(rank: string, count: number) {
  const one = await device();
  for (let from = 0; from < count; from += 6_000) {
    one.fill(Array.from({ length: 6_000 }, (_, at) => ({ id: `c${from + at}`, column: 'todo', rank })));
  }
  return one;
}

it('two people who add cards at one place get two whole runs, and all ranks differ', async () => {
  const { ann, bob, meet } = await pair('[]');
  for (const [one, name] of [[ann, 'a'], [bob, 'b']] as const) {
    for (let at = 0; at < 4; at++) one.move({ id: name + at, after: at === 0 ? '[' : name + (at - 1), before: ']' });
  }
  await meet();
  expect(ann.order()).toBe('[ b0 b1 b2 b3 a0 a1 a2 a3 ]');
  expect(new Set(ann.cards().map(({ rank }) => rank)).size).toBe(10);
});

it('a card goes before its other neighbour if one has left the list, and else to the end', async () => {
  const { ann, bob, meet } = await pair('abcdefg');
  ann.remove('a');
  for (const id of 'cd') ann.move({ id, column: 'done' });
  ann.move({ id: 'g', after: null });
  bob.move({ id: 'g', after: 'a', before: 'b' });
  bob.move({ id: 'x', after: 'c', before: 'd' });
  bob.move({ id: 'y', after: 'd', before: 'e' });
  await meet();
  expect([ann.order(), ann.order('done')]).toEqual(['g b y e f x', 'c d']);
});

it('a card that names itself stays, and `neighboursOf` tells how to move one back', async () => {
  const { move, order, space, wrong } = await device();
  for (const id of 'abc') move({ id });
  move({ id: 'b', after: 'b' });
  expect(order()).toBe('a b c');
  const around = space.query((tx) => [...'abc?'].map((id) => neighboursOf(tx.card, 'byColumn', id)));
  expect(around).toEqual([{ after: null, before: 'b' }, { after: 'a', before: 'c' }, { after: 'b', before: null }, undefined]);
  expect(wrong().outcome).toMatchObject({ code: 'mutation-failed', detail: { code: 'bad-query' } });
});

it('any moves give the order of a plain list, whatever ranks the rows had', async () => {
  const { move, fill, cards } = await device();
  const junk = fc.constantFrom<unknown>('a0', 'a0', 'a1', 'a10', 'Zz', '', 'ü', '!', 'b', 7, null, `a0${'V'.repeat(60)}`);
  let lists = 0;
  await fc.assert(fc.property(fc.array(junk, { minLength: 1, maxLength: 12 }), fc.array(fc.tuple(fc.nat(), fc.nat())), (ranks, moves) => {
    const column = `list ${lists++}`;
    fill(ranks.map((rank, at) => ({ id: `${column} ${at}`, column, rank: rank as string })));
    const plain = cards(column).map(({ id }) => id);
    for (const [from, to] of moves) {
      const [id = ''] = plain.splice(from % plain.length, 1);
      const at = to % (plain.length + 1);
      expect(move({ id, column, after: plain[at - 1] ?? null }).outcome.kind).toBe('applied');
      plain.splice(at, 0, id);
      expect(cards(column).map((card) => card.id)).toEqual(plain);
    }
  }), { numRuns: runs(500) });
});

it.each([
  ['behind one card', () => '['], ['behind each other', (at: number) => (at === 0 ? '[' : `c${at - 1}`)],
  ['in the middle of the last two', (at: number) => (at < 2 ? '[' : `c${at - 1 - at % 2}`)],
])('10,000 inserts %s keep the ranks short, and write few rows', async (_, after) => {
  const { move, cards, space } = await device();
  for (const id of '[]') move({ id });
  for (let at = 0; at < 10_000; at++) move({ id: `c${at}`, after: after(at) });
  const ranks = cards().map(({ rank }) => rank);
  expect([new Set(ranks).size, ranks.filter(({ length }) => length > 32)]).toEqual([10_002, []]);
  expect(space.pending().reduce((sum, { effects }) => sum + effects.length, 0)).toBeLessThan(5 * 10_000);
});

it.each([['a0', 8_000], ['a0', 11_000], ['a0', 17_999], ['', 11_000]])(
  'a card finds its place among 18,000 that have the rank %j, behind the first %i', async (rank, at) => {
    const { move, cards } = await tied(rank, 18_000);
    const plain = cards().map(({ id }) => id);
    expect(move({ id: 'new', after: plain[at - 1] }).outcome.kind).toBe('applied');
    expect(cards().map(({ id }) => id).join()).toBe(plain.toSpliced(at, 0, 'new').join());
  });

it('in the middle of more equal ranks than one update can write, a card gets nearer with each move', async () => {
  const { move, cards } = await tied('a0', 24_000);
  const plain = cards().map(({ id }) => id);
  for (const at of [15_000, 12_000]) {
    expect(move({ id: 'new', after: plain[11_999] }).outcome.kind).toBe('applied');
    expect(cards().map(({ id }) => id).join()).toBe(plain.toSpliced(at, 0, 'new').join());
  }
});

it('`firstRank` sorts like its number or date', async () => {
  await fc.assert(fc.property(fc.double({ noNaN: true }), fc.double({ noNaN: true }), (a, b) => {
    expect([isRank(firstRank(a)), firstRank(a) < firstRank(b)]).toEqual([true, a < b]);
  }));
  expect(firstRank(new Date(5))).toBe(firstRank(5));
  expect(() => firstRank(new Date(NaN))).toThrow(expect.objectContaining({ code: 'bad-key' }));
});

it('the package makes the ranks that other devices expect', () => {
  const bounds = [[null, null], ['a0', 'a1'], [null, 'a0'], ['az', null], ['a0V', 'a0W']] as const;
  expect(bounds.map(([low, high]) => generateKeyBetween(low, high))).toEqual(['a0', 'a0V', 'Zz', 'b00', 'a0VV']);
});
