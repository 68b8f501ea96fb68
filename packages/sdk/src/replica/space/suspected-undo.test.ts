/** What a device does between the commit of an update and that of its stale undo. */
import { describe, expect, it } from 'vitest';
import { defineApp, mutation, table, unchecked } from '../../model/index.js';
import { undosMax } from '../../protocol/data/limits.js';
import { readUndo, undoText } from '../outcomes/conflict-text.js';
import { committed, OneSpace } from '../testing/one-space.js';

interface Order {
  readonly id: string;
  readonly number: number;
}

const app = defineApp({
  name: 'orders', version: 1,
  tables: { order: table<Order>()({ key: 'id' }) },
  mutations: {
    add: mutation({ args: unchecked<Order>(), apply: (tx, order) => tx.order.put(order) }),
    addNumbered: mutation({
      args: unchecked<Order>(),
      apply: (tx, order) => tx.order.put(order),
      server: { after: (tx, { id }) => tx.order.update(id, { number: 7 }) },
    }),
    remove: mutation({
      args: unchecked<string>(),
      apply: (tx, id) => tx.order.delete(id),
      inverse: (id, { before }) => ({ name: 'add', args: before.order.get(id) }),
    }),
  },
});

/** The server has given the row the number 7 and deleted it, and the undo is still pending. */
function beforeTheUndo() {
  const one = new OneSpace(app);
  one.mutate('add', { id: 'a', number: 0 });
  one.space.undo(one.mutate('remove', 'a').id, 2000);
  const updates = [...one.space.tentative];
  const commit = (csn: number, row: { id: string; number: number } | null) => {
    const update = updates[csn - 1] ?? expect.unreachable();
    one.commit(committed(csn, update, { effects: [{ table: 'order', key: 'a', row }] }));
  };
  commit(1, { id: 'a', number: 7 });
  commit(2, null);
  expect(one.space.conflicts()).toEqual([]);
  return { one, commit };
}

describe('a suspected conflict', () => {
  it('is listed once the undo has lost the number, even after a restart', () => {
    const { one, commit } = beforeTheUndo();
    one.write();
    one.restart();
    commit(3, { id: 'a', number: 0 });
    expect(one.space.conflicts()).toMatchObject([{ changed: 'undo', overwritten: [{ row: { number: 7 } }] }]);
  });

  it('is stored with the inverse', () => {
    const [record = expect.unreachable()] = beforeTheUndo().one.space.insides.state.undos.list;
    expect(readUndo(undoText(record)).suspected?.overwritten).toMatchObject([{ row: { number: 7 } }]);
  });

  it('is never listed if the server writes the field again', () => {
    const { one, commit } = beforeTheUndo();
    commit(3, { id: 'a', number: 8 });
    expect(one.space.conflicts()).toEqual([]);
  });

  it('is listed if a snapshot skips the commit of the undo', () => {
    const { one } = beforeTheUndo();
    const ledger = [{ replica: one.space.replica, seq: 3, user: 'ann' }];
    one.space.receiveBase({ history: 'h', csn: 3, at: 30, lamport: 3, outcomesSince: 0, ledger, pages: [] });
    expect(one.space.conflicts()[0]).toMatchObject({ name: 'remove', changed: 'undo', overwritten: undefined });
  });

  it('is listed if newer inverses leave no room for it', () => {
    const { one } = beforeTheUndo();
    const { replica, insides: { settler } } = one.space;
    for (let seq = 10; seq < 10 + undosMax; seq++) {
      settler.putUndo({ id: { replica, seq }, csn: seq, name: 'remove', version: 1, args: 'b' });
    }
    expect(one.space.conflicts()).toMatchObject([{ name: 'remove', changed: 'undo' }]);
  });
});

it.each([
  ['a conflict after an update with `server.after`', 'addNumbered', 1],
  ['no conflict after an update without it', 'add', 0],
])('an undone update that a snapshot of only own commits skips is %s', (_, name, count) => {
  const one = new OneSpace(app);
  one.space.receiveBase({ history: 'h', csn: 1, at: 10, lamport: 0, ledger: [], pages: [] });
  one.mutate(name, { id: 'a', number: 0 });
  one.space.undo(one.mutate('remove', 'a').id, 2000);
  const ledger = [{ replica: one.space.replica, seq: 3, user: 'ann' }];
  one.space.receiveBase({ history: 'h', csn: 4, at: 40, lamport: 3, outcomesSince: 0, ledger, pages: [] });
  expect(one.space.conflicts().filter(({ changed }) => changed === 'undo')).toHaveLength(count);
});
