import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { defineApp, mutation, table, unchecked } from '../model/index.js';
import { spacesOpenMax } from '../protocol/data/limits.js';
import { INSPECTION, type Inspection } from './inspection.js';
import { openReplica } from '../open-replica.js';
import { TestServer } from '../host/testing/test-server.js';
import type { Replica } from './replica.js';

const app = defineApp({
  name: 'items',
  version: 1,
  tables: { item: table<{ id: string }>()({ key: 'id' }) },
  mutations: {
    put: mutation({
      args: unchecked<{ id: string }>(),
      apply: (tx, item) => tx.item.put(item),
      inverse: (args) => ({ name: 'remove', args }),
    }),
    remove: mutation({
      args: unchecked<{ id: string }>(),
      apply: (tx, { id }) => { tx.item.delete(id); },
    }),
  },
});
const put = (id: string) => ({ id });

/** The machine may be busy. */
const WAIT = { timeout: 20_000 };
const closed = expect.objectContaining({ code: 'space-not-open' });

let server: TestServer;
let replica: Replica<typeof app>;
const opening = () => openReplica({
  app, storage: memory(), offline: true,
  sync: [memoryTransport({ clock: systemClock, accept: server.accept })],
});
beforeEach(async () => {
  server = new TestServer(app);
  replica = await opening();
});
afterEach(() => replica.close({ discard: true }));

const inMemory = () => [...(replica[INSPECTION] as Inspection).host.machine.spaces.keys()];
const dropped = () => vi.waitFor(() => expect(inMemory()).toEqual([]), WAIT);

describe('space.close()', () => {
  it('undoes one `open`, and the last one ends queries, subscriptions and reads', async () => {
    const room = await replica.open('room');
    expect(await replica.open('room')).toBe(room);
    const live = room.live((tx) => tx.item.all().length);
    const listener = vi.fn();
    room.subscribe(listener);
    const reading = room.read(() => 0);
    room.close();
    const receipt = room.mutate.put(put('x'));
    expect(live.get()).toBe(1);
    room.close();
    expect(() => live.get()).toThrow(expect.objectContaining({ code: 'live-closed' }));
    expect(() => room.query(() => 0)).toThrow(closed);
    expect(() => room.mutate.put(put('y'))).toThrow(closed);
    await expect(reading).rejects.toEqual(closed);
    replica.goOnline();
    expect(await receipt.until('committed')).toEqual({ kind: 'applied' });
    await dropped();
    expect(listener).not.toHaveBeenCalled();
    expect([receipt.stalled, room.health.pending]).toEqual([undefined, 0]);
  });

  it('lets a listener to the health follow the pending updates, and then ends it', async () => {
    const room = await replica.open('room');
    const pending: number[] = [];
    room.health.subscribe(() => pending.push(room.health.pending));
    room.mutate.put(put('x'));
    room.close();
    await vi.waitFor(() => expect(pending).toContain(1), WAIT);
    replica.goOnline();
    await dropped();
    const other = await replica.open('other');
    await other.mutate.put(put('y')).until('decided');
    expect(pending.at(-1)).toBe(0);
    const calls = pending.length;
    await other.mutate.put(put('z')).until('decided');
    expect(pending).toHaveLength(calls);
  });

  it('does nothing on an object that is closed already, even if the space is open again', async () => {
    const before = await replica.open('room');
    before.close();
    const room = await replica.open('room');
    before.close();
    expect(room.query((tx) => tx.item.all())).toEqual([]);
  });

  it('leaves an update that can be undone once the space is open again', async () => {
    replica.goOnline();
    const before = await replica.open('room');
    const receipt = before.mutate.put(put('x'));
    await receipt.until('decided');
    before.close();
    await dropped();
    expect(() => receipt.undo()).toThrow(closed);
    const room = await replica.open('room');
    expect(await receipt.undo().until('committed')).toEqual({ kind: 'applied' });
    expect(room.query((tx) => tx.item.all())).toEqual([]);
  });

  it('does not end a read of the replica that uses the space', async () => {
    const room = await replica.open('room');
    const reading = replica.read(['room'], (tx) => tx.in('room').item.all(), { timeoutMs: WAIT.timeout });
    room.close();
    replica.goOnline();
    expect(await reading).toEqual([]);
  });

  it('leaves what was written there in the session token', async () => {
    replica.goOnline();
    const room = await replica.open('room');
    await room.mutate.put(put('x')).until('decided');
    room.close();
    await dropped();
    const other = await opening();
    await expect(other.session().waitFor(replica.session().token(), { timeoutMs: 10 }))
      .rejects.toMatchObject({ code: 'session-behind' });
    await other.close({ discard: true });
  });

  it('is not needed after an `open` that was aborted', async () => {
    const aborting = new AbortController();
    const aborted = replica.open('room', { signal: aborting.signal });
    aborting.abort('enough');
    await expect(aborted).rejects.toBe('enough');
    (await replica.open('other')).close();
    await dropped();
  });

  it('lets a device write offline in more spaces than can be open, and another import them all', async () => {
    const names = Array.from({ length: spacesOpenMax + 4 }, (_, i) => `visit/${i}`);
    for (const name of names) {
      const space = await replica.open(name);
      space.mutate.put(put('x'));
      space.close();
    }
    const other = await opening();
    other.goOnline();
    const receipts = Object.values(await other.importUnsynced(await replica.exportUnsynced(), { signedOnly: false })).flat();
    const outcomes = await Promise.all(receipts.map((receipt) => receipt.until('decided')));
    expect(outcomes).toEqual(names.map(() => ({ kind: 'applied' })));
    await other.close({ discard: true });
  });
});
