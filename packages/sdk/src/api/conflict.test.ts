import { expect, test } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { defineApp, mutation, table, unchecked } from '../model/index.js';
import { openReplica } from '../open-replica.js';
import { TestServer } from '../host/testing/test-server.js';

interface Wish {
  readonly id: string;
  readonly room: string;
}
const tables = { wish: table<Wish>()({ key: 'id' }) };

/** Version 1 has `place` where version 2 has `room`. */
const first = defineApp({
  name: 'rooms', version: 1, tables,
  mutations: {
    book: mutation({
      args: unchecked<{ id: string; place: string }>(),
      apply: (tx, { id, place }) => tx.wish.put({ id, room: place }),
      server: { check: () => false },
    }),
  },
});
const second = defineApp({
  name: 'rooms', version: 2, tables,
  mutations: {
    book: mutation({
      args: unchecked<Wish>(),
      version: 2,
      upgrade: { 1: (args: { id: string; place: string }) => ({ id: args.id, room: args.place }) },
      apply: (tx, wish) => tx.wish.put(wish),
    }),
  },
});

test('after an upgrade of the app, pending updates and their receipts show the arguments in the new form', async () => {
  const storage = memory();
  const before = await openReplica({ app: first, storage });
  const booked = (await before.open('team')).mutate.book({ id: 'b', place: 'blue' });
  await booked.until('saved');
  const file = await before.exportUnsynced();
  await before.close({ discard: true });
  const after = await openReplica({ app: second, storage });
  const team = await after.open('team');
  const args = { id: 'b', room: 'blue' };
  expect(team.pending().map((update) => update.args)).toEqual([args]);
  expect(team.receipt(booked.id)?.args).toEqual(args);
  const other = await openReplica({ app: second, storage: memory() });
  const { team: carried = [] } = await other.importUnsynced(file, { signedOnly: false });
  expect(carried.map((receipt) => receipt.args)).toEqual([args]);
  await Promise.all([after, other].map((one) => one.close({ discard: true })));
});

test('a conflict has arguments in the form that a retry takes, also after an upgrade of the app', async () => {
  const storage = memory();
  const served = new TestServer(first);
  const before = await openReplica({
    app: first, storage, sync: [memoryTransport({ clock: systemClock, accept: served.accept })],
  });
  const there = await before.open('team');
  const refused = there.mutate.book({ id: 'b', place: 'blue' });
  expect(await refused.until('decided')).toMatchObject({ kind: 'rejected' });
  await before.close({ discard: true });
  expect(() => there.conflicts[0]?.dismiss()).toThrow(expect.objectContaining({ code: 'replica-closed' }));
  const after = await openReplica({ app: second, storage });
  const team = await after.open('team');
  const [conflict] = team.conflicts;
  expect(conflict?.args).toEqual({ id: 'b', room: 'blue' });
  expect(team.receipt(refused.id)?.args).toEqual(conflict?.args);
  if (conflict?.name === 'book') conflict.retry({ ...conflict.args, room: 'green' });
  expect(team.query((tx) => tx.wish.all())).toEqual([{ id: 'b', room: 'green' }]);
  await after.close({ discard: true });
});
