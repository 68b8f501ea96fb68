/**
 * Updates can depend on each other: a payment needs its order. These tests show what happens to a
 * later update if the server refuses the one that it needs, and how updates are undone.
 */
import { expect, test } from 'vitest';
import { defineApp, mutation, outcomeEffect, table, unchecked } from '../model/index.js';
import type { Outcome, UpdateId } from '../protocol/index.js';
import { committed, foreign, OneSpace, replicaId } from './testing/one-space.js';
import { Primary } from './testing/primary.js';

interface Order {
  readonly id: string;
  readonly day: string;
  readonly note: string;
}
interface Payment {
  readonly id: string;
  readonly order: string;
}

/**
 * Payments depend on orders. Each mutation declares something else about what happens if the order
 * is refused.
 */
const shop = defineApp({
  name: 'shop',
  version: 1,
  tables: {
    order: table<Order>()({ key: 'id', indexes: { byDay: ['day'] } }),
    payment: table<Payment>()({ key: 'id' }),
  },
  mutations: {
    order: mutation({
      args: unchecked<Order>(),
      apply: (tx, a) => tx.order.put({ id: a.id, day: a.day, note: a.note }),
      inverse: (a) => ({ name: 'drop', args: { id: a.id } }),
    }),
    drop: mutation({
      args: unchecked<{ id: string }>(),
      apply: (tx, a) => tx.order.delete(a.id),
      inverse: (a, { before }) => ({ name: 'order', args: before.order.get(a.id) }),
    }),
    note: mutation({
      args: unchecked<{ id: string; note: string }>(),
      check: (tx, a) => tx.order.has(a.id),
      apply: (tx, a) => tx.order.update(a.id, { note: a.note }),
      inverse: (a, { before }) =>
        ({ name: 'note', args: { id: a.id, note: before.order.get(a.id)?.note ?? '' } }),
    }),
    pay: mutation({
      args: unchecked<Payment>(),
      apply: (tx, a) => {
        tx.order.has(a.order);
        tx.payment.put({ id: a.id, order: a.order });
      },
      ifNeededIsRefused: 'reject',
    }),
    payIfKept: mutation({
      args: unchecked<Payment>(),
      apply: (tx, a) => {
        tx.order.has(a.order);
        tx.payment.put({ id: a.id, order: a.order });
      },
    }),
    remind: mutation({
      args: unchecked<{ id: string; day: string }>(),
      apply: (tx, a) => {
        const [first] = tx.order.index('byDay').get(a.day).all();
        tx.payment.put({ id: a.id, order: first?.id ?? 'none' });
      },
      ifNeededIsRefused: 'review',
    }),
    odd: mutation({
      args: unchecked<{ id: string }>(),
      apply: (tx, a) => tx.order.delete(a.id),
      inverse: () => ({ name: 'drop', args: { id: () => 'no' } }),
    }),
  },
});

const REFUSED: Outcome = { kind: 'rejected', code: 'sold-out' };
const open = () => new OneSpace(shop);
const order = (id: string, day = 'monday') => ({ id, day, note: 'first' });

function must<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('it should be there');
  return value;
}

/** The server commits the first waiting update of this replica as the commit `csn`. */
function settle(one: OneSpace<typeof shop>, csn: number, outcome?: Outcome) {
  const [first] = one.ownUpdates();
  const update = must(first);
  const effects = outcome === undefined
    ? must(one.space.pending().find(({ id }) => id.seq === update.id.seq)).effects : [];
  return one.commit(committed(csn, update, { outcome: outcome ?? { kind: 'applied' }, effects }));
}

const outcomes = (one: OneSpace<typeof shop>) => one.space.pending().map(({ outcome }) => outcome);
const payments = (one: OneSpace<typeof shop>) =>
  one.space.query((tx) => tx.payment.all().map(({ id }) => id));
const refusedBy = (code: string, seq: number) =>
  ({ kind: 'rejected', code, detail: { replica: 'me', seq } });

test('an update names the updates that it depends on if its mutation must be refused together with them', () => {
  const one = open();
  one.mutate('order', order('a'));
  one.mutate('pay', { id: 'p', order: 'a' });
  one.mutate('payIfKept', { id: 'q', order: 'a' });
  one.mutate('pay', { id: 'r', order: 'elsewhere' });
  expect(one.ownUpdates().map(({ needs }) => needs)).toEqual([
    undefined, { policy: 'reject', seqs: { me: [1] } }, undefined, undefined,
  ]);
});

test.each([
  ['pay', { id: 'p', order: 'a' }, 'dependency-refused'],
  ['remind', { id: 'p', day: 'monday' }, 'dependency-review'],
])('the mutation `%s` is refused together with the update whose rows it has read, and names that update', (name, args, code) => {
  const one = open();
  one.mutate('order', order('a'));
  one.mutate(name, args);
  expect(payments(one)).toEqual(['p']);
  settle(one, 1, REFUSED);
  expect(outcomes(one)).toEqual([refusedBy(code, 1)]);
  expect(payments(one)).toEqual([]);
});

test('by default an update is checked again when an update whose rows it has read is refused', () => {
  const one = open();
  one.mutate('order', order('a'));
  one.mutate('payIfKept', { id: 'p', order: 'a' });
  one.mutate('note', { id: 'a', note: 'second' });
  settle(one, 1, REFUSED);
  expect(outcomes(one)).toEqual([{ kind: 'applied' }, { kind: 'rejected', code: 'check-failed' }]);
});

test('a chain of updates is refused as a whole, and applies again when the first one does', () => {
  const one = open();
  one.mutate('order', order('a'));
  one.mutate('note', { id: 'a', note: 'second' });
  one.mutate('remind', { id: 'p', day: 'monday' });
  expect(one.ownUpdates()[2]?.needs).toEqual({ policy: 'review', seqs: { me: [2] } });
  one.space.receiveCommits('h', [committed(1, foreign(['r', 1, 1], ['drop', { id: 'z' }]))]);
  settle(one, 2, REFUSED);
  // The update that this one needs fails its check. The server has not decided about it yet, so it
  // may still pass.
  expect(outcomes(one).at(-1)).toEqual(refusedBy('dependency-review', 2));
  const row = order('a');
  const put = foreign(['r', 2, 9], ['order', row], 2);
  one.commit(committed(3, put, { effects: [{ table: 'order', key: 'a', row }] }));
  expect(outcomes(one)).toEqual([{ kind: 'applied' }, { kind: 'applied' }]);
});

test('an update that reads a range depends on updates that put a row into it or removed one from it', () => {
  const one = open();
  const row = order('b', 'tuesday');
  one.commit(committed(1, foreign(['r', 1, 1], ['order', row]), {
    effects: [{ table: 'order', key: 'b', row }],
  }));
  one.mutate('drop', { id: 'b' });
  one.mutate('order', order('c', 'wednesday'));
  one.mutate('remind', { id: 'p', day: 'tuesday' });
  const id = must(one.space.pending().at(-1)).id;
  expect(one.space.builtOn(id).map(({ seq }) => seq)).toEqual([1]);
});

test('an update that was refused together with another one is listed as a conflict, and can be retried unchanged', () => {
  const one = open();
  one.mutate('order', order('a'));
  one.mutate('remind', { id: 'p', day: 'monday' });
  settle(one, 1, REFUSED);
  const [fallen] = one.space.pending();
  settle(one, 2, must(fallen).outcome);
  one.write();
  one.restart();
  const record = must(one.space.conflicts()[1]);
  expect(record).toMatchObject({
    name: 'remind', outcome: { code: 'dependency-review' }, refused: [{ replica: 'me', seq: 1 }],
  });
  const again = one.space.retry(record.id, undefined, 9000);
  expect(again.outcome).toEqual({ kind: 'applied' });
  expect(payments(one)).toEqual(['p']);
});

test('an update is still refused after a restart if the update that it depends on was refused', () => {
  const one = open();
  one.mutate('order', order('a'));
  one.mutate('pay', { id: 'p', order: 'a' });
  one.write();
  settle(one, 1, REFUSED);
  one.write();
  one.restart();
  expect(outcomes(one)).toEqual([refusedBy('dependency-refused', 1)]);
});

test('an update that gets a new id still depends on the same updates, under their new ids', () => {
  const one = open();
  one.mutate('order', order('a'));
  one.mutate('pay', { id: 'p', order: 'a' });
  one.write();
  one.space.reissue(replicaId('fresh'));
  expect(one.ownUpdates().map(({ needs }) => needs)).toEqual([
    undefined, { policy: 'reject', seqs: { fresh: [1] } },
  ]);
  settle(one, 1, REFUSED);
  expect(outcomes(one)).toEqual([
    { kind: 'rejected', code: 'dependency-refused', detail: { replica: 'fresh', seq: 1 } },
  ]);
});

test.each([
  ['dependency-refused', true], ['dependency-unknown', false],
])('an update is shown with %s after a snapshot that omits the former id of its refused order', (code, hasRow) => {
  const one = open();
  const { id } = one.mutate('order', order('a'));
  one.mutate('pay', { id: 'p', order: 'a' });
  one.write();
  settle(one, 1, REFUSED);
  one.space.reissue(replicaId('fresh'));
  const { key, row } = outcomeEffect(id, { csn: 1, outcome: REFUSED });
  const pages = hasRow ? [{ table: '.outcome', hash: 'x', rows: [[key, row]] as const }] : [];
  one.space.receiveBase({
    history: 'h', csn: 9, at: 90, lamport: 9, ledger: [], pages, outcomesSince: 0,
  });
  expect(outcomes(one)).toEqual([refusedBy(code, 1)]);
  expect(payments(one)).toEqual([]);
});

test('an imported update is not shown as applied if the rows no longer have the refusal of its own order', () => {
  const one = open();
  one.mutate('order', order('a'));
  one.write();
  one.mutate('pay', { id: 'p', order: 'a' });
  const exported = must(one.space.tentative[1]);
  one.restart();
  settle(one, 1, REFUSED);
  one.mutate('order', order('b'));
  one.write();
  settle(one, 2);
  one.space.adopt([exported]);
  expect(outcomes(one)).toEqual([refusedBy('dependency-refused', 1)]);

  const ledger = one.space.insides.state.ledger.lines();
  one.space.receiveBase({ history: 'h', csn: 9, at: 90, lamport: 9, ledger, pages: [], outcomesSince: 0 });
  expect(outcomes(one)).toEqual([refusedBy('dependency-unknown', 1)]);
  expect(payments(one)).toEqual([]);
});

/** A copy of this replica has reissued the first update, and the server has rejected it. */
function rejectFirstOfCopy(one: OneSpace<typeof shop>): UpdateId {
  const first = must(one.ownUpdates()[0]);
  const id = { replica: replicaId('copy'), seq: 7 };
  one.commit(committed(1, { ...first, id, formerly: first.id }, { outcome: REFUSED }));
  return id;
}

test.each([
  ['at once', false], ['after a restart', true],
])('an update that is reissued %s needs the commit that a copy has made of its order', (_, restarts) => {
  const one = open();
  one.mutate('order', order('a'));
  const payment = one.mutate('pay', { id: 'p', order: 'a' });
  one.write();
  const detail = rejectFirstOfCopy(one);
  // A third copy has used the order's old id for another update.
  one.commit(committed(2, foreign([payment.id.replica, 1, 9], ['order', order('b')], 0)));
  one.write();
  if (restarts) one.restart();
  one.space.reissue(replicaId('fresh'));
  expect(outcomes(one)).toEqual([{ kind: 'rejected', code: 'dependency-refused', detail }]);
  expect(one.ownUpdates().map(({ needs }) => needs?.seqs)).toEqual([{ copy: [7] }]);
  expect(one.space.head.moved).toBeUndefined();
});

test('a reissued update needs its order under the id that the leader tab has given it', () => {
  const one = open();
  one.mutate('order', order('a'));
  one.mutate('pay', { id: 'p', order: 'a' });
  const first = must(one.ownUpdates()[0]);
  const fresh = replicaId('fresh');
  one.space.insides.state.ids.nextProfile = fresh;
  one.space.receiveUpdates([{ ...first, id: { replica: fresh, seq: 1 }, formerly: first.id }]);
  one.space.reissue(fresh);
  expect(one.ownUpdates().map(({ needs }) => needs?.seqs)).toEqual([undefined, { fresh: [1] }]);
});

test('a reissued undo names its update by the id under which a copy has had it committed', () => {
  const one = open();
  const { id, at } = one.mutate('order', order('a'));
  one.space.undo(id, 7000);
  one.write();
  const undoes = rejectFirstOfCopy(one);
  one.space.reissue(replicaId('fresh'));
  expect(one.ownUpdates().map(({ needs }) => needs))
    .toEqual([{ policy: 'reject', seqs: { copy: [7] }, undoes, undone: { ...id, at } }]);
});

test('a mutation that depends on too many waiting updates throws and changes nothing', () => {
  const one = open();
  for (let i = 0; i < 300; i++) one.mutate('order', order(`a${i}`));
  expect(() => one.mutate('remind', { id: 'p', day: 'monday' }))
    .toThrow(expect.objectContaining({ code: 'too-many-needed' }));
  expect(one.space.pending()).toHaveLength(300);
  one.mutate('order', order('b'));
  expect(one.ownUpdates().at(-1)?.id.seq).toBe(301);
});

const notes = (one: OneSpace<typeof shop>) =>
  one.space.query((tx) => tx.order.all().map(({ id, note }) => `${id} ${note}`));
const undo = (one: OneSpace<typeof shop>, id: UpdateId) => one.space.undo(id, 7000);

test('a pending update can be undone once, and the undo can itself be undone', () => {
  const one = open();
  one.mutate('order', order('a'));
  const { id } = one.mutate('note', { id: 'a', note: 'second' });
  const undone = undo(one, id);
  expect(notes(one)).toEqual(['a first']);
  expect(undo(one, id)).toBe(undone);
  undo(one, undone.id);
  expect(notes(one)).toEqual(['a second']);
});

test('a pending update is undone only once, also after a restart', () => {
  const one = open();
  const { id } = one.mutate('order', order('a'));
  const undone = undo(one, id);
  one.write();
  one.restart();
  expect(undo(one, id).id).toEqual(undone.id);
  expect(one.space.pending()).toHaveLength(2);
});

test('an undo is refused together with the update that it undoes', () => {
  const one = open();
  one.mutate('order', order('a'));
  const { id } = one.mutate('note', { id: 'a', note: 'second' });
  settle(one, 1);
  undo(one, id);
  settle(one, 2, REFUSED);
  expect(outcomes(one)).toEqual([refusedBy('dependency-refused', 2)]);
});

test('a refused update is no conflict if it was undone in time, unless the undo was undone, too', () => {
  const one = open();
  const first = one.mutate('order', order('a'));
  const undone = undo(one, first.id);
  const second = one.mutate('order', order('b'));
  undo(one, undo(one, undo(one, second.id).id).id);
  undo(one, undo(one, one.mutate('order', order('c')).id).id);
  for (let csn = 1; one.ownUpdates().length > 0; csn++) settle(one, csn, REFUSED);
  expect(one.space.conflicts().map(({ name, args }) => [name, args])).toEqual([['order', order('c')]]);
  expect([first.outcome, undone.outcome]).toEqual([REFUSED, REFUSED]);
});

test('an undo that the server has refused can be retried from the list of conflicts, and undoes the same update', () => {
  const one = open();
  const { id } = one.mutate('order', order('a'));
  undo(one, id);
  settle(one, 1);
  settle(one, 2, REFUSED);
  one.write();
  one.restart();
  const again = one.space.retry(must(one.space.conflicts()[0]).id, undefined, 9000);
  expect(undo(one, id).id).toEqual(again.id);
  expect(one.space.pending()).toHaveLength(1);
});

test('undo of a committed update restores the rows that it replaced, also after a restart', () => {
  const one = open();
  one.mutate('order', order('a'));
  settle(one, 1);
  const { id } = one.mutate('note', { id: 'a', note: 'second' });
  const row = { ...order('a'), note: 'theirs' };
  const theirs = foreign(['r', 1, 2], ['order', row], 1);
  one.commit(committed(2, theirs, { effects: [{ table: 'order', key: 'a', row }] }));
  settle(one, 3);
  one.write();
  one.restart();
  const undone = undo(one, id);
  expect(notes(one)).toEqual(['a theirs']);
  one.write();
  one.restart();
  expect(undo(one, id).id).toEqual(undone.id);
  settle(one, 4);
  one.write();
  one.restart();
  expect(() => undo(one, id)).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
  expect(notes(one)).toEqual(['a theirs']);
});

test('an undo that the server has refused can be repeated, also after a restart, and is done once', () => {
  const one = open();
  const { id } = one.mutate('order', order('a'));
  // Undo once before the order is settled, and once after.
  undo(one, id);
  settle(one, 1);
  settle(one, 2, REFUSED);
  const second = undo(one, id);
  expect([second.stage, notes(one)]).toEqual(['local', []]);
  expect(undo(one, id)).toBe(second);
  settle(one, 3, REFUSED);
  one.write();
  one.restart();
  const third = undo(one, id);
  expect(notes(one)).toEqual([]);
  settle(one, 4);
  expect(undo(one, id)).toBe(third);
  one.write();
  one.restart();
  expect(() => undo(one, id)).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
});

test('a refused undo leaves the list of conflicts when it is repeated', () => {
  const one = open();
  const { id } = one.mutate('order', order('a'));
  undo(one, id);
  settle(one, 1);
  settle(one, 2, REFUSED);
  expect(one.space.conflicts()).toHaveLength(1);
  undo(one, id);
  one.write();
  one.restart();
  expect(one.space.conflicts()).toEqual([]);
});

test('an undo that had no effect because another tab was first cannot be undone', () => {
  const one = open();
  const { id } = one.mutate('order', order('a'));
  settle(one, 1);
  const again = undo(one, id);
  one.write();
  const theirs = foreign(['me_1', 1, 2], ['drop', { id: 'a' }], 1);
  const needs = { policy: 'reject', seqs: {}, undoes: id } as const;
  one.commit(
    committed(2, { ...theirs, needs }, { effects: [{ table: 'order', key: 'a', row: null }] }),
    committed(3, must(one.ownUpdates()[0])),
  );
  expect(() => undo(one, again.id)).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
  expect(notes(one)).toEqual([]);
});

test('an undo that a restored server has lost can be repeated', () => {
  const one = open();
  const primary = new Primary(shop, 'h', { user: () => 'ann' });
  const { id } = one.mutate('order', order('a'));
  undo(one, id);
  one.write();
  primary.receive(one.space.tentativeAfter(0, 10).updates);
  while (primary.commit(0));
  one.commit(...primary.entries);
  primary.rollBack(1, 'restored');
  one.space.receiveBase(primary.base());
  one.space.reissue(replicaId('fresh'));
  expect(notes(one)).toEqual(['a first']);
  undo(one, id);
  expect(notes(one)).toEqual([]);
});

test('undo works for an update that was committed under its old id after it had already got a new one', () => {
  const one = open();
  one.mutate('order', order('a'));
  settle(one, 1);
  const second = one.mutate('note', { id: 'a', note: 'second' });
  one.write();
  const [sent] = one.ownUpdates();
  one.space.disown('cloned');
  one.space.reissue(replicaId('fresh'));
  const row = { ...order('a'), note: 'second' };
  one.commit(committed(2, must(sent), { user: 'ann', effects: [{ table: 'order', key: 'a', row }] }));
  one.commit(committed(3, must(one.ownUpdates()[0]), { user: 'ann' }));
  expect(notes(one)).toEqual(['a second']);
  undo(one, second.id);
  expect(notes(one)).toEqual(['a first']);
});

test('an update that another tab has undone cannot be undone again, even if only the commit tells of it', () => {
  const one = open();
  const { id } = one.mutate('order', order('a'));
  settle(one, 1);
  const theirs = foreign(['me_1', 1, 2], ['drop', { id: 'a' }], 1);
  const needs = { policy: 'reject', seqs: { me: [1] }, undoes: id } as const;
  one.commit(committed(2, { ...theirs, needs }, { effects: [{ table: 'order', key: 'a', row: null }] }));
  expect(() => undo(one, id)).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
  one.write();
  one.restart();
  expect(() => undo(one, id)).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
});

test('an update that was refused or has no inverse cannot be undone', () => {
  const one = open();
  const code = (id: UpdateId): unknown => {
    try {
      return undo(one, id).id;
    } catch (error) {
      return error instanceof Error && 'code' in error ? error.code : error;
    }
  };
  const refused = one.mutate('note', { id: 'none', note: 'x' });
  const plain = one.mutate('pay', { id: 'p', order: 'a' });
  const odd = one.mutate('odd', { id: 'a' });
  expect([refused, plain, odd].map(({ id }) => code(id)))
    .toEqual(['undo-rejected', 'undo-unknown', 'bad-inverse']);
  settle(one, 1, REFUSED);
  expect(code(refused.id)).toBe('undo-rejected');
  settle(one, 2);
  settle(one, 3);
  expect(one.errors.map((error) => error.code)).toEqual(['bad-inverse']);
});

/** Version 2 renames the argument `id` of `drop` to `key`. */
const shelf = (version: 1 | 2) => defineApp({
  name: 'shelf',
  version,
  tables: { order: table<Order>()({ key: 'id' }) },
  mutations: {
    order: mutation({
      args: unchecked<Order>(),
      apply: (tx, a) => tx.order.put(a),
      inverse: ({ id }) => ({ name: 'drop', args: version === 1 ? { id } : { key: id } }),
    }),
    drop: mutation({
      version,
      upgrade: version === 1 ? {} : { 1: ({ id }: { id: string }) => ({ key: id }) },
      args: unchecked<{ id?: string; key?: string }>(),
      apply: (tx, a) => tx.order.delete((version === 1 ? a.id : a.key) ?? 'nothing'),
    }),
  },
});

test('an older version of the app can neither undo nor retry what a newer one wrote', () => {
  const one = new OneSpace(shelf(2));
  const { id } = one.mutate('order', order('a'));
  const refused = one.mutate('drop', { key: 'b' });
  one.write();
  const [made, dropped] = one.ownUpdates();
  one.commit(
    committed(1, must(made), { effects: [{ table: 'order', key: 'a', row: order('a') }] }),
    committed(2, must(dropped), { outcome: REFUSED }),
  );
  one.write();
  one.restart(undefined, shelf(1));
  const unknown = expect.objectContaining({ code: 'mutation-unknown' });
  expect(() => one.space.undo(id, 7000)).toThrow(unknown);
  expect(() => one.space.retry(refused.id, undefined, 7000)).toThrow(unknown);
  expect(one.space.pending()).toEqual([]);
  one.restart(undefined, shelf(2));
  one.space.undo(id, 7000);
  one.space.retry(refused.id, undefined, 7000);
  expect(one.space.pending().map(({ name, args }) => [name, args]))
    .toEqual([['drop', { key: 'a' }], ['drop', { key: 'b' }]]);
  expect(one.space.query((tx) => tx.order.all())).toEqual([]);
});

test('an update names both IDs and the time of a reissued update of another device that it needs', () => {
  const one = new OneSpace(shop);
  const formerly = { replica: replicaId('former'), seq: 7 };
  const order = { ...foreign(['r', 1, 1], ['order', { id: 'a', day: 'mon', note: '' }]), formerly };
  one.space.receiveUpdates([order]);

  one.mutate('pay', { id: 'payment', order: 'a' });

  const payment = one.space.tentative.at(-1);
  expect(payment?.needs?.seqs).toEqual({ r: [1] });
  expect(payment?.context.seen).toContainEqual({ ...order.id, at: order.at, formerly });
});
