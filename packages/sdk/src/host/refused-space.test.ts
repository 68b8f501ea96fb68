/**
 * Updates in a space that the user may only read are kept, and every tab and receipt says why they
 * are not sent.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { defineApp, mutation, table, unchecked } from '../model/index.js';
import { openReplica } from '../open-replica.js';
import { TestServer } from './testing/test-server.js';

interface Note { readonly id: string; readonly text: string }

const app = defineApp({
  name: 'notes',
  version: 1,
  tables: { note: table<Note>()({ key: 'id' }) },
  mutations: {
    put: mutation({
      args: unchecked<Note>(),
      apply: (tx, note) => tx.note.put(note),
      inverse: ({ id }) => ({ name: 'remove', args: { id } }),
    }),
    remove: mutation({
      args: unchecked<{ id: string }>(),
      apply: (tx, { id }) => tx.note.delete(id),
    }),
  },
});

const server = new TestServer(app);
const storage = memory();
const opening = () => openReplica({
  app, storage, dev: true, onReport: () => undefined,
  sync: [memoryTransport({ clock: systemClock, accept: server.accept })],
});
let replica: Awaited<ReturnType<typeof opening>>;
beforeEach(async () => { replica = await opening(); });
afterEach(() => replica.close({ discard: true }));

/** Resolves when the condition on the health is true. */
const becomes = async (condition: () => boolean): Promise<void> => {
  await new Promise<void>((resolve) => {
    const look = (): void => { if (condition()) resolve(); };
    replica.health.subscribe(look);
    look();
  });
};

it('an update in a read-only space says why it waits, can be undone, and is sent once the user may write', async () => {
  server.space('room').isReadOnly = true;
  const before = await replica.open('room');
  const { id } = before.mutate.put({ id: 'a', text: 'mine' });
  const receipt = () => before.receipt(id);
  await becomes(() => receipt()?.stalled !== undefined);
  expect(receipt()).toMatchObject({ stage: 'saved', stalled: { code: 'forbidden' } });
  expect(before.health.stalled).toEqual({ code: 'forbidden', message: 'You may only read.' });

  await replica.close({ discard: true });
  replica = await opening();
  const room = await replica.open('room');
  const kept = room.receipt(id);
  await becomes(() => kept?.stalled?.code === 'forbidden');
  // The server knows that this replica has the update, but does not have it itself.
  expect(kept?.stage).toBe('saved');
  expect(replica.health.unsynced).toBe(1);
  const undone = kept?.undo();
  expect(room.query((tx) => tx.note.all())).toEqual([]);
  expect(room.pending()).toHaveLength(2);

  server.space('room').isReadOnly = false;
  replica.goOffline();
  replica.goOnline();
  expect(await undone?.until('committed')).toEqual({ kind: 'applied' });
  expect(kept).toMatchObject({ stage: 'committed', outcome: { kind: 'applied' }, stalled: undefined });
  expect([room.pending(), room.conflicts, room.query((tx) => tx.note.all())]).toEqual([[], [], []]);
  expect(room.health.stalled).toBeUndefined();
});

it('a wait for the commit fails if the server accepts no more replicas, and the update is sent later', async () => {
  server.space('full').isFull = true;
  const full = await replica.open('full');
  const receipt = full.mutate.put({ id: 'a', text: 'mine' });
  await receipt.until('saved');
  const refusal = { code: 'too-many-replicas', message: 'Keep your store.' };
  await expect(receipt.until('committed')).rejects.toMatchObject(refusal);
  // A later call fails in the same way.
  await expect(receipt.until('shared')).rejects.toMatchObject(refusal);
  await receipt.until('saved');

  server.space('full').isFull = false;
  replica.goOffline();
  replica.goOnline();
  await becomes(() => receipt.stage === 'committed');
  expect(await receipt.until('committed')).toEqual({ kind: 'applied' });
});
