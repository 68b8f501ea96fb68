/** A peer or a file can bring an update to the server after its author has given it a new id. */
import { describe, expect, it } from 'vitest';
import { defineApp, mutation, table, unchecked } from '../../model/index.js';
import type { CommitEntry, Update } from '../../protocol/index.js';
import { committed, foreign, OneSpace, replicaId } from '../testing/one-space.js';

const app = defineApp({
  name: 'tally',
  version: 1,
  tables: { tally: table<{ id: string; value: number }>()({ key: 'id' }) },
  mutations: {
    add: mutation({
      args: unchecked<{ by: number }>(),
      apply: (tx, { by }) => tx.tally.put({ id: 'n', value: (tx.tally.get('n')?.value ?? 0) + by }),
      inverse: (_, { before }) => ({ name: 'set', args: { to: before.tally.get('n')?.value ?? 0 } }),
    }),
    set: mutation({
      args: unchecked<{ to: number }>(),
      apply: (tx, { to }) => tx.tally.put({ id: 'n', value: to }),
    }),
  },
});

const tallyIn = ({ space }: OneSpace<typeof app>) => space.query((tx) => tx.tally.get('n')?.value);

const commitOf = (update: Update): CommitEntry =>
  committed(1, update, { effects: [{ table: 'tally', key: 'n', row: { id: 'n', value: 5 } }] });

/** A device that has added 5, and has then reissued that update. */
function afterReissue() {
  const one = new OneSpace(app);
  const receipt = one.mutate('add', { by: 5 });
  const [original] = one.space.tentative;
  one.space.reissue(replicaId('anew'));
  one.write();
  return { one, receipt, original: original as Update };
}

describe('an own reissued update that is committed under its first id', () => {
  it('is shown once, and stays pending until the server has settled its new id', () => {
    const { one, original } = afterReissue();
    one.mutate('add', { by: 1 });
    one.commit(commitOf(original));
    expect(tallyIn(one)).toBe(6);
    expect(one.space.pending().map(({ effects }) => effects.length)).toEqual([0, 1]);
  });

  it('is still shown once after a restart, and after another reissue', () => {
    const { one, original } = afterReissue();
    one.commit(commitOf(original));
    one.write();
    one.restart();
    expect(tallyIn(one)).toBe(5);
    one.space.reissue(replicaId('again'));
    expect(tallyIn(one)).toBe(5);
  });

  it('shows the outcome of that commit', () => {
    const { one, receipt, original } = afterReissue();
    const outcome = { kind: 'rejected', code: 'closed' } as const;
    one.commit(committed(1, original, { outcome }));
    expect(receipt.outcome).toEqual(outcome);
    expect(tallyIn(one)).toBeUndefined();
  });

  it('is undone to the rows from before that commit', () => {
    const { one, receipt, original } = afterReissue();
    one.commit(commitOf(original));
    const undo = one.space.undo(receipt.id, 2_000);
    expect(undo.args).toEqual({ to: 0 });
    expect(tallyIn(one)).toBe(0);
  });

  it('runs again if the server is restored and loses that commit', () => {
    const { one, original } = afterReissue();
    one.commit(commitOf(original));
    one.space.receiveBase({ history: 'restored', csn: 1, at: 20, lamport: 1, ledger: [], pages: [] });
    expect(tallyIn(one)).toBe(5);
  });

  it("is not mistaken for a copy's update with the same first id", () => {
    const { one, original } = afterReissue();
    one.commit(commitOf({ ...original, at: original.at + 1 }));
    expect(tallyIn(one)).toBe(10);
  });
});

/** The ledger of a snapshot only says that the first number is used, perhaps by a copy's update. */
describe('an own reissued update whose first number is settled by a snapshot', () => {
  function afterSnapshot() {
    const { one, receipt, original } = afterReissue();
    one.space.receiveBase({
      history: 'h', csn: 1, at: 10, lamport: 1, outcomesSince: 0,
      ledger: [{ ...original.id, user: 'ann' }],
      pages: [{ table: 'tally', hash: 'x', rows: [['n', { id: 'n', value: 5 }]] }],
    });
    const [reissue] = one.space.tentative;
    return { one, receipt, reissue: reissue as Update };
  }

  it.each([
    ['has run it before', 5, []],
    ["has run a copy's update instead", 10, [{ table: 'tally', key: 'n', row: { id: 'n', value: 10 } }]],
  ])('is shown as pending until the server answers that it %s', (_, total, effects) => {
    const { one, receipt, reissue } = afterSnapshot();
    expect(receipt.stage).toBe('saved');
    expect(tallyIn(one)).toBe(10);
    one.commit(committed(2, reissue, { effects }));
    expect(receipt.stage).toBe('committed');
    expect(tallyIn(one)).toBe(total);
  });

  it('becomes a conflict if it was undone meanwhile and had run before', () => {
    const { one, receipt, reissue } = afterSnapshot();
    one.space.undo(receipt.id, 2_000);
    one.commit(committed(2, reissue));
    expect(one.space.conflicts().map(({ changed }) => changed)).toEqual(['undo']);
  });
});

describe("another device's update that is committed under another id", () => {
  const original = foreign(['laptop', 1, 1], ['add', { by: 5 }]);
  const reissue = { ...original, id: { replica: replicaId('anew'), seq: 1 }, formerly: original.id };

  it('is shown once if its reissue is pending', () => {
    const one = new OneSpace(app);
    one.space.receiveUpdates([reissue]);
    one.commit(commitOf(original));
    expect(tallyIn(one)).toBe(5);
  });

  it('is shown once if its reissue arrives late, from a device that has missed the commit', () => {
    const one = new OneSpace(app);
    one.commit(commitOf(original));
    one.space.receiveUpdates([{ ...reissue, context: { csn: 1, vector: {} } }]);
    expect(tallyIn(one)).toBe(5);
  });

  it('is shown once if it was imported from a file', () => {
    const one = new OneSpace(app);
    one.space.receiveUpdates([{ ...original, rescued: true }]);
    one.commit(commitOf(reissue));
    expect(tallyIn(one)).toBe(5);
  });
});
