/** What an `inverse` learns about rows that its mutation did not write. */
import { describe, expect, it } from 'vitest';
import { defineApp, mutation, table, unchecked } from '../../model/index.js';
import type { ReadTx } from '../../model/index.js';
import { committed, OneSpace } from '../testing/one-space.js';

interface Card { readonly id: string; readonly rank: number }
const tables = { card: table<Card>()({ key: 'id', indexes: { byRank: ['rank'] } }) };
type Read = (rows: Record<'before' | 'after', ReadTx<typeof tables>>) => unknown;

/** Moves `b` from between `a` and `c` to the end. The undo passes on the result of `read`. */
function moved(read: Read, isCommitted: boolean, hasCall = true) {
  const one = new OneSpace(defineApp({
    name: 'board', version: 1, tables,
    mutations: {
      put: mutation({ args: unchecked<Card>(), apply: (tx, card) => tx.card.put(card) }),
      tell: mutation({ args: unchecked<unknown>(), apply: () => undefined }),
      move: mutation({
        apply: (tx) => tx.card.update('b', { rank: 9 }),
        inverse: (_, rows) => {
          const args = [read(rows) ?? null];
          return hasCall ? { name: 'tell', args } : undefined;
        },
      }),
    },
  }), 'me', true);
  ['a', 'b', 'c'].forEach((id, rank) => one.mutate('put', { id, rank }));
  const { id } = one.mutate('move', undefined);
  if (isCommitted) {
    one.ownUpdates().forEach((update, i) => {
      const effects = one.space.pending()[0]?.effects ?? [];
      one.commit(committed(i + 1, update, { effects }));
    });
  }
  const undo = (): unknown => {
    one.space.undo(id, 0);
    return one.ownUpdates().at(-1)?.args;
  };
  return { undo, errors: one.errors };
}

describe.each([['waits', false], ['is committed', true]])('the undo of an update that %s', (_, isCommitted) => {
  it.each<[string, Read]>([
    ['by its key', ({ before }) => before.card.get('a')],
    ['as it is afterwards', ({ after }) => after.card.has('c')],
    ['in an index', ({ before }) => before.card.index('byRank').before([1]).reverse().first()],
    ['before a written one', ({ before }) => before.card.index('byRank').first()],
    ['in a range of keys', ({ after }) => after.card.scan().from(['b']).count()],
  ])('is reported if the inverse has missed another row %s', (_how, read) => {
    const { undo, errors } = moved(read, isCommitted);
    expect(undo()).toHaveLength(1);
    expect(errors).toMatchObject([
      { code: 'inverse-missed-rows', message: expect.stringMatching(/'move' .* rows of 'card'/) },
    ]);
  });

  it.each<[string, Read, unknown]>([
    ['lists the written rows', ({ after }) => after.card.all(), [{ id: 'b', rank: 9 }]],
    ['asks for a row that does not exist', ({ before }) => before.card.has('z'), false],
    ['stops before other rows', ({ after }) => after.card.index('byRank').reverse().first()?.id, 'b'],
    ['reads a range without other rows', ({ before }) => before.card.index('byRank').get(1).count(), 1],
  ])('is not reported if the inverse %s', (_how, read, answer) => {
    const { undo, errors } = moved(read, isCommitted);
    expect([undo(), errors]).toEqual([[answer], []]);
  });

  it('reports nothing if the inverse only finds that there is nothing to undo', () => {
    const { undo, errors } = moved(({ after }) => after.card.has('a'), isCommitted, false);
    expect(undo).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
    expect(errors).toEqual([]);
  });
});
