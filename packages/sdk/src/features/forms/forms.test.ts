import { describe, expect, expectTypeOf, it, onTestFinished } from 'vitest';
import { systemClock } from '../../drivers/system-clock.js';
import { clashingFields, editOf, tryMutate, unsavedEdits, type Edit } from '../../entries/forms.js';
import { TestServer } from '../../host/testing/test-server.js';
import {
  defineApp, memory, memoryTransport, mutation, openReplica, reject, table, unchecked,
} from '../../index.js';

interface Bill {
  id: string;
  euros: number;
  day: Date;
  payers: string[];
  note?: string | null;
}

const BILL: Bill = { id: 'a', euros: 300, day: new Date(5), payers: ['ann', 'ben'] };

const app = defineApp({
  name: 'bills',
  version: 1,
  tables: { bill: table<Bill>()({ key: 'id' }) },
  mutations: {
    add: mutation({ args: unchecked<Bill>(), apply: (tx, bill) => tx.bill.put(bill) }),
    edit: mutation({
      args: unchecked<{ id: string } & Edit<Omit<Bill, 'id'>>>(),
      check: (tx, edit) => {
        const clashes = clashingFields(tx.bill.get(edit.id) ?? {}, edit);
        return clashes.length === 0 || reject('changed', clashes);
      },
      apply: (tx, { id, to }) => tx.bill.update(id, to),
      inverse: ({ id, from, to }) => ({ name: 'edit', args: { id, from: to, to: from } }),
    }),
  },
});

/** Returns a device that is offline except during `sync`. */
async function device(server: TestServer) {
  const transport = memoryTransport({ clock: systemClock, accept: server.accept });
  const replica = await openReplica({ app, storage: memory(), offline: true, sync: [transport] });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('bills');
  const bill = () => space.query((tx) => tx.bill.get('a')) ?? expect.unreachable();
  async function sync() {
    replica.goOnline();
    await space.pending().at(-1)?.receipt?.until('decided');
    await space.read(() => undefined);
    replica.goOffline();
  }
  const edit = (values: Partial<Omit<Bill, 'id'>>) =>
    space.mutate.edit({ id: 'a', ...editOf(bill(), values) });
  return { space, bill, sync, edit };
}

async function annAndBen() {
  const server = new TestServer(app);
  const ann = await device(server);
  const ben = await device(server);
  ann.space.mutate.add(BILL);
  await ann.sync();
  await ben.sync();
  return { ann, ben };
}

describe('editOf', () => {
  it('leaves out dates and lists that are equal copies', () => {
    const edit = editOf(BILL, { euros: 900, day: new Date(5), payers: ['ann', 'ben'] });
    expect(edit).toStrictEqual({ from: { euros: 300 }, to: { euros: 900 } });
  });

  it('finds a changed date and a reordered list', () => {
    const values = { day: new Date(6), payers: ['ben', 'ann'] };
    expect(editOf(BILL, values).to).toStrictEqual(values);
  });

  it('writes an empty field as null, and takes a missing one for empty', () => {
    expect(editOf(BILL, { note: null })).toStrictEqual({ from: {}, to: {} });
    expect(editOf(BILL, { note: 'x' })).toStrictEqual({ from: { note: null }, to: { note: 'x' } });
    const noted: { note?: string | undefined } = { note: 'x' };
    const { to } = editOf(noted, { note: undefined });
    expect(to).toStrictEqual({ note: null });
    expectTypeOf(to).toEqualTypeOf<{ note?: string | null }>();
  });

  it('does not take an inherited property for a field', () => {
    const values: object = { constructor: 'Ltd' };
    expect(editOf({}, values).from).toEqual({ constructor: null });
  });
});

describe('an edit that is checked with clashingFields', () => {
  it('is applied beside the edit of another field', async () => {
    const { ann, ben } = await annAndBen();
    ann.edit({ day: new Date(6), payers: ['ann'] });
    ben.edit({ euros: 900 });
    await ben.sync();
    await ann.sync();
    expect(ann.bill()).toEqual({ id: 'a', euros: 900, day: new Date(6), payers: ['ann'] });
  });

  it('is rejected whole if a teammate has changed one of its fields', async () => {
    const { ann, ben } = await annAndBen();
    const late = ann.edit({ euros: 900, day: new Date(6), payers: ['ann'] });
    ben.edit({ payers: ['ben'] });
    await ben.sync();
    await ann.sync();
    expect(late.outcome).toEqual({ kind: 'rejected', code: 'changed', detail: ['payers'] });
    expect(ann.bill()).toEqual({ ...BILL, payers: ['ben'] });
  });

  it('is rejected if a teammate has made the same change', async () => {
    const { ann, ben } = await annAndBen();
    const late = ann.edit({ note: 'Paid' });
    ben.edit({ note: 'Paid' });
    await ben.sync();
    await ann.sync();
    expect(late.outcome).toMatchObject({ code: 'changed' });
  });

  it('is undone by swapping its values, even in a field that the row did not have', async () => {
    const { ann } = await annAndBen();
    ann.edit({ note: 'Paid' }).undo();
    await ann.sync();
    expect(ann.bill()).toEqual({ ...BILL, note: null });
  });
});

describe('unsavedEdits', () => {
  it('has the first value that the user saw and the last that they typed', async () => {
    const { ann, ben } = await annAndBen();
    ann.edit({ euros: 301 });
    ann.edit({ euros: 302, note: 'Taxi' });
    ben.edit({ euros: 900 });
    await ben.sync();
    await ann.sync();
    expect(unsavedEdits(ann.space.conflicts)).toEqual([{
      id: 'a',
      from: { euros: 300, note: null },
      to: { euros: 302, note: 'Taxi' },
      conflicts: ann.space.conflicts,
    }]);
  });

  it('keeps rows apart, and leaves out what is not a rejected edit', () => {
    const rejected = (args: unknown) => ({ args, outcome: { kind: 'rejected' } });
    const edits = unsavedEdits([
      rejected({ id: 'a', from: {}, to: { euros: 1 } }),
      rejected({ id: 'b', from: {}, to: { euros: 2 } }),
      rejected({ id: 'c', from: 'todo', to: 'done' }),
      rejected(undefined),
      { args: { id: 'd', from: {}, to: {} }, outcome: { kind: 'unknown' } },
    ]);
    expect(edits.map(({ id, to }) => [id, to])).toEqual([['a', { euros: 1 }], ['b', { euros: 2 }]]);
  });
});

describe('tryMutate', () => {
  it('makes no update of a call that the device rejects', async () => {
    const { ann } = await annAndBen();
    const result = tryMutate(ann.space, 'edit', { id: 'a', from: { euros: 1 }, to: { euros: 2 } });
    expect(result).toEqual({ kind: 'rejected', code: 'changed', detail: ['euros'] });
    expect(ann.space.pending()).toEqual([]);
    await ann.sync();
    expect(ann.space.conflicts).toEqual([]);
  });

  it('makes one update of a call that passes, on top of the pending ones', async () => {
    const { ann } = await annAndBen();
    ann.edit({ euros: 1 });
    const result = tryMutate(ann.space, 'edit', { id: 'a', from: { euros: 1 }, to: { euros: 2 } });
    expect(ann.space.pending()).toHaveLength(2);
    await ann.sync();
    expect(result).toMatchObject({ kind: 'accepted', receipt: { stage: 'committed' } });
    expect(ann.bill().euros).toBe(2);
  });
});
