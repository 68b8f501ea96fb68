/** What an `inverse` learns about rows that its mutation did not write. */
import { describe, expect, it } from 'vitest';
import { defineApp, mutation, table, unchecked } from '../../model/index.js';
import type { ReadTx } from '../../model/index.js';
import { committed, foreign, OneSpace, replicaId } from '../testing/one-space.js';

type Card = Readonly<Record<'id', string> & Record<'rank', number>>;
const tables = { card: table<Card>()({ key: 'id', indexes: { byRank: ['rank'] } }) };
type Read = (rows: Record<'before' | 'after', ReadTx<typeof tables>>) => unknown;

/** `move` puts `b` at the end. If `needs` holds, its undo passes on the result of `read`. */
function board(read: Read, needs: Read = () => true) {
  return new OneSpace(defineApp({
    name: 'board', version: 1, tables,
    mutations: {
      put: mutation({ args: unchecked<Card>(), apply: (tx, card) => tx.card.put(card) }),
      tell: mutation({ args: unchecked<unknown>(), apply: () => undefined }),
      move: mutation({
        apply: (tx) => tx.card.update('b', { rank: 9 }),
        inverse: (_, rows) => {
          const args = [read(rows) ?? null];
          return needs(rows) ? { name: 'tell', args } : undefined;
        },
      }),
    },
  }));
}

/** Moves `b` from between `a` and `c`. Returns a function that gives the arguments of the undo. */
function moved(read: Read, isCommitted: boolean, needs?: Read) {
  const one = board(read, needs);
  ['a', 'b', 'c'].forEach((id, rank) => one.mutate('put', { id, rank }));
  const { id } = one.mutate('move', undefined);
  if (isCommitted) {
    one.ownUpdates().forEach((update, i) => {
      const effects = one.space.pending()[0]?.effects ?? [];
      one.commit(committed(i + 1, update, { effects }));
    });
  }
  // The inverse must not see what has happened since.
  one.mutate('put', { id: 'a', rank: 5 });
  return (): unknown => one.space.undo(id, 0).args;
}

const ids = (cards: readonly Card[]): string => cards.map(({ id }) => id).join('');

describe.each([['waits', false], ['is committed', true]])('the inverse of an update that %s', (_, isCommitted) => {
  it.each<[string, Read, unknown]>([
    ['another row by its key', ({ before }) => before.card.get('a'), { id: 'a', rank: 0 }],
    ['another row as it is afterwards', ({ after }) => after.card.has('c'), true],
    ['no row that does not exist', ({ before }) => before.card.has('z'), false],
    ['the row above in an index', ({ before }) => before.card.index('byRank').before([1]).reverse().first()?.id, 'a'],
    ['the old order', ({ before }) => ids(before.card.index('byRank').all()), 'abc'],
    ['the old order backwards', ({ before }) => ids(before.card.index('byRank').reverse().all()), 'cba'],
    ['the new order', ({ after }) => ids(after.card.index('byRank').all()), 'acb'],
    ['the new order backwards', ({ after }) => ids(after.card.index('byRank').reverse().all()), 'bca'],
    ['a range of keys', ({ after }) => after.card.scan().from(['b']).count(), 2],
    ['a row without which it throws', ({ before }) => before.card.index('byRank').from([2]).all().reduce((card) => card).id, 'c'],
    ['only the written rows with `all`', ({ after }) => after.card.all(), [{ id: 'b', rank: 9 }]],
  ])('finds %s', (_what, read, answer) => {
    expect(moved(read, isCommitted)()).toEqual([answer]);
  });

  it('undoes nothing if it asks whether a row was written, and that row was there before', () => {
    const undo = moved(() => null, isCommitted, ({ after }) => after.card.has('a'));
    expect(undo).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
  });
});

it.each([
  ['no effects', []],
  ['a note of the server', [{ table: '.transacted', key: '020454/.used.behind.new', row: {} }]],
])('an inverse finds the rows of the first commit if the update is committed again under a new id, with %s', (_, ofRepeat) => {
  const one = board(({ before }) => ids(before.card.index('byRank').all()));
  const put = (csn: number, row: Card) =>
    committed(csn, foreign(['bob', csn, csn], ['put', row]), { effects: [{ table: 'card', key: row.id, row }] });
  one.commit(put(1, { id: 'a', rank: 0 }), put(2, { id: 'b', rank: 1 }));
  const receipt = one.mutate('move', undefined);
  const [first] = one.space.tentative;
  const effects = one.space.pending()[0]?.effects ?? [];
  one.space.reissue(replicaId('new'));
  const [again] = one.space.tentative;
  if (first === undefined || again === undefined) throw new Error('the update waits');
  const later = [5, 7].map((rank, i) => ({ ...put(3 + i, { id: 'a', rank }), csn: 4 + i }));
  one.commit(committed(3, first, { effects }), ...later, committed(6, again, { effects: ofRepeat }));
  expect(one.space.undo(receipt.id, 0).args).toEqual(['ab']);
});
