import { describe, expect, test } from 'vitest';
import type { LogEntry } from '../log/log.js';
import { UpdateReceipt } from '../log/receipt.js';
import type { SpaceState } from '../space/state.js';
import { REPLICA_INVARIANTS } from './invariants.js';
import { committed, foreign, OneSpace, putBy, replicaId } from './one-space.js';
import { shelfApp } from './shelf-app.js';

type Damage = (state: SpaceState<typeof shelfApp>, first: LogEntry, second: LogEntry) => unknown;

const item = (id: string) => ({ id, shelf: 'a', rank: 1 });

/** Returns a space with a commit and two saved updates, after `damage` has changed it. */
function damagedBy(damage: Damage): OneSpace<typeof shelfApp> {
  const one = new OneSpace(shelfApp);
  one.commit(putBy([1, 'bob', 1], item('x')));
  one.mutate('put', item('1'));
  one.mutate('put', item('2'));
  one.write();
  one.endTurn();
  const { state } = one.space.insides;
  const [first, second] = state.layers.log.entries;
  if (first === undefined || second === undefined) throw new Error('Two updates must be pending.');
  damage(state, first, second);
  return one;
}

describe('the next step of a replica fails', () => {
  test.each<[string, keyof typeof REPLICA_INVARIANTS, Damage]>([
    ['two updates have the same rank', 'order', (_, first, second) => (first.rank = second.rank)],
    ['the ledger has passed a pending update', 'sequence', ({ ledger }) =>
      ledger.settle({ replica: replicaId('me'), seq: 1, user: 'ann' })],
    ['a stage has changed without being counted', 'counts', (_, first) => (first.stage = 'shared')],
    ['the vector names an update that is not released', 'vector', (_, first) => (first.arrival = 0)],
    ['the overlay lacks the row of an update', 'overlay', ({ layers }, first) =>
      layers.overlay.remove('item', '1', first)],
    ['the overlay has a row that no update has written', 'overlay', ({ layers }, first) =>
      layers.overlay.put({ table: 'item', key: '9', row: item('9') }, first)],
    ['a receipt shows another update', 'receipts', (_, first, second) =>
      (first.receipt = new UpdateReceipt(second, null))],
    ['a commit is kept beyond the head', 'commits', ({ kept }) =>
      kept.add({ entry: committed(2, foreign(['bob', 1, 1], ['put', item('y')])) })],
  ])('if %s', (_, invariant, damage) => {
    const one = damagedBy(damage);
    expect(() => one.mutate('put', item('3'))).toThrow(REPLICA_INVARIANTS[invariant]);
  });
});
