/** Unsynced updates go from one replica to another in a file, and happen only once. */
import { describe, expect, it } from 'vitest';
import { memory } from '../../drivers/storage/storage-memory.js';
import { systemClock } from '../../drivers/system-clock.js';
import { memoryTransport } from '../../drivers/transport/transport-memory.js';
import type { Storage } from '../../drivers/storage/storage.js';
import { failed } from '../../drivers/storage/store-queue.js';
import { OxbowError } from '../../protocol/index.js';
import { shelfApp as app } from '../../replica/testing/shelf-app.js';
import { openReplica } from '../../open-replica.js';
import type { Imported } from '../../api/features.js';
import { ManualStorage } from '../../host/testing/manual-storage.js';
import { TestServer } from '../../host/testing/test-server.js';

/** A server on which all replicas belong to Ann. */
function serverOfAnn(): TestServer {
  const server = new TestServer(app);
  server.user = 'ann';
  return server;
}

const opening = (options: {
  server?: TestServer; user?: string; storage?: Storage; offline?: boolean;
  onReport?: (error: OxbowError) => void;
} = {}) => {
  const { server = serverOfAnn(), storage = memory(), user = 'ann', offline = false } = options;
  const { onReport = () => undefined } = options;
  const transport = memoryTransport({ clock: systemClock, accept: server.accept });
  return openReplica({ app, dev: true, storage, sync: [transport], user, offline, onReport });
};

type Opened = Awaited<ReturnType<typeof opening>>;

const values = async (replica: Opened, space = 'room'): Promise<string[]> =>
  (await replica.open(space, { wait: false })).query(
    (tx) => tx.counter.all().map(({ id, value }) => `${id}:${value}`), { view: 'committed' });

const code = async (promise: Promise<unknown>): Promise<string> => {
  try {
    await promise;
    return 'no error';
  } catch (error) {
    return error instanceof OxbowError ? error.code : String(error);
  }
};

const counts = (imported: Imported): unknown =>
  Object.fromEntries(Object.entries(imported).map(([space, of]) => [space, of.length]));

/** A storage in which the data of one space cannot be read. */
const unreadable = (storage: Storage, space: string): Storage => ({
  open: (done) => storage.open((opened) => {
    if (!opened.ok) return done(opened);
    const store = opened.value;
    const read = store.read.bind(store);
    store.read = (collection, range, answer) => {
      if (!range.from.startsWith(space)) return read(collection, range, answer);
      systemClock.soon(() => answer(failed(new OxbowError('store-failed', 'simulated'))));
    };
    done(opened);
  }),
});

/** Waits until the replica has no tentative updates in these spaces. */
async function settled(replica: Opened, ...spaces: string[]): Promise<void> {
  for (const name of spaces) {
    const space = await replica.open(name);
    await new Promise<void>((resolve) => {
      const look = (): void => { if (space.pending().length === 0) resolve(); };
      space.subscribe(look);
      look();
    });
  }
}

/**
 * One replica makes `count` updates and exports them to a file. Another replica starts with a copy
 * of the disk from after the first update, and uses the same numbers for other updates.
 */
async function setBack(count: number) {
  const server = serverOfAnn();
  const disk = new ManualStorage(systemClock);
  const first = await opening({ storage: disk, offline: true });
  const there = await first.open('room');
  await there.mutate.bump({ id: 'n' }).until('saved');
  const before = disk.copy();
  for (let i = 1; i < count; i++) there.mutate.bump({ id: 'n' });
  const file = await first.exportUnsynced();
  const again = await opening({ server, storage: before });
  await (await again.open('room')).mutate.bump({ id: 'm' }).until('decided');
  return { server, first, again, file };
}

describe('a file of unsynced updates', () => {
  it('contains the updates of all spaces, open or not, and each happens once even if its replica comes back', async () => {
    const server = serverOfAnn();
    const storage = memory();
    const first = await opening({ server, storage, offline: true });
    for (const name of ['room', 'hall']) {
      const space = await first.open(name);
      for (let i = 0; i < 3; i++) await space.mutate.bump({ id: name }).until('saved');
    }
    await first.close({ discard: true });
    const again = await opening({ server, storage, offline: true });
    const file = await again.exportUnsynced();
    const other = await opening({ server });
    expect(counts(await other.importUnsynced(file, { signedOnly: false }))).toEqual({ hall: 3, room: 3 });
    await settled(other, 'room', 'hall');
    again.goOnline();
    await settled(again, 'room', 'hall');
    expect(await values(other)).toEqual(['room:3']);
    expect(await values(other, 'hall')).toEqual(['hall:3']);
    expect(await values(again)).toEqual(['room:3']);
    expect(counts(await other.importUnsynced(file, { signedOnly: false }))).toEqual({ hall: 3, room: 3 });
    expect((await other.open('room')).pending()).toEqual([]);
    await Promise.all([again, other].map((one) => one.close({ discard: true })));
  });

  it.each(['access-ended', 'forbidden'])('fails with %s if the data cannot arrive for that reason', async (refusal) => {
    const server = serverOfAnn();
    const first = await opening({ server });
    const room = await first.open('room');
    await room.mutate.bump({ id: 'n' }).until('decided');
    first.goOffline();
    await room.mutate.bump({ id: 'n' }).until('saved');
    const file = await first.exportUnsynced();
    server.deny('room', refusal);
    const other = await opening({ server });
    const { health } = await other.open('room');
    await expect.poll(() => health.stalled?.code).toBe(refusal);
    expect(await code(other.importUnsynced(file, { signedOnly: false, timeoutMs: 5 }))).toBe(refusal);
    await Promise.all([first, other].map((one) => one.close({ discard: true })));
  });

  it('is imported as soon as the data that its updates build on has arrived', async () => {
    const server = serverOfAnn();
    const first = await opening({ server });
    const room = await first.open('room');
    await room.mutate.bump({ id: 'n' }).until('decided');
    first.goOffline();
    await room.mutate.bump({ id: 'n' }).until('saved');
    const file = await first.exportUnsynced();
    const other = await opening({ server, offline: true });
    expect(await code(other.importUnsynced(file, { signedOnly: false, timeoutMs: 5 }))).toBe('bundle-gap');
    const taken = other.importUnsynced(file, { signedOnly: false });
    other.goOnline();
    expect(counts(await taken)).toEqual({ room: 1 });
    await settled(other, 'room');
    expect(await values(other)).toEqual(['n:2']);
    await Promise.all([first, other].map((one) => one.close({ discard: true })));
  });

  it('its importer gets a receipt for each update, also after a restart', async () => {
    const server = serverOfAnn();
    const first = await opening({ offline: true });
    const there = await first.open('room');
    there.mutate.put({ id: 'a', shelf: 's', rank: 1 });
    there.mutate.remove({ id: 'a' });
    there.mutate.move({ id: 'a', shelf: 't' });
    const file = await first.exportUnsynced();
    const storage = memory();
    const other = await opening({ server, storage, offline: true });
    const { room: receipts = [] } = await other.importUnsynced(file, { signedOnly: false });
    const told = () => receipts.map(({ name, stage, outcome }) => [name, stage, outcome.kind]);
    expect(told()).toEqual([
      ['put', 'local', 'applied'], ['remove', 'local', 'applied'], ['move', 'local', 'rejected'],
    ]);
    expect(receipts.map(({ id }) => id)).toEqual(there.pending().map(({ id }) => id));
    expect(receipts.map(({ stalled }) => stalled?.code)).toEqual(['offline', 'offline', 'offline']);
    const undo = (): unknown => receipts[0]?.undo();
    expect(undo).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
    let changes = 0;
    receipts[2]?.subscribe(() => { changes += 1; });
    const outcomes = Promise.all(receipts.map((receipt) => receipt.until('decided')));
    other.goOnline();
    expect((await outcomes).map(({ kind }) => kind)).toEqual(['applied', 'applied', 'rejected']);
    expect([changes, receipts[2]?.stage, receipts[2]?.stalled]).toEqual([1, 'committed', undefined]);
    await other.close({ discard: true });
    const again = await opening({ server, storage });
    const { room: same = [] } = await again.importUnsynced(file, { signedOnly: false });
    expect(same.map(({ stage, outcome }) => [stage, outcome.kind])).toEqual([
      ['committed', 'applied'], ['committed', 'applied'], ['committed', 'rejected'],
    ]);
    await Promise.all([first, again].map((one) => one.close({ discard: true })));
  });

  it('is sent under a new id if the server was restored before it committed the updates', async () => {
    const server = serverOfAnn();
    const first = await opening({ server });
    await (await first.open('room')).mutate.bump({ id: 'n' }).until('decided');
    first.goOffline();
    (await first.open('room')).mutate.bump({ id: 'n' });
    const file = await first.exportUnsynced();
    const other = await opening({ server });
    const room = await other.open('room');
    await room.mutate.bump({ id: 'm' }).until('decided');
    other.goOffline();
    const { room: [receipt] = [] } = await other.importUnsynced(file, { signedOnly: false });
    server.space('room').primary.rollBack(1, 'two');
    other.goOnline();
    expect(await receipt?.until('committed')).toEqual({ kind: 'applied' });
    expect(await values(other)).toEqual(['n:2']);
    expect(room.pending()).toEqual([]);
    await Promise.all([first, other].map((one) => one.close({ discard: true })));
  });

  it('can be imported although the server was restored in the meantime', async () => {
    const server = serverOfAnn();
    const first = await opening({ server });
    const there = await first.open('room');
    await there.mutate.bump({ id: 'n' }).until('decided');
    first.goOffline();
    for (let i = 0; i < 2; i++) there.mutate.bump({ id: 'n' });
    const file = await first.exportUnsynced();
    server.space('room').primary.rollBack(1, 'two');
    const other = await opening({ server });
    await (await other.open('room')).mutate.bump({ id: 'm' }).until('decided');
    other.goOffline();
    const { room: receipts = [] } = await other.importUnsynced(file, { signedOnly: false });
    await Promise.all(receipts.map((receipt) => receipt.until('saved')));
    expect(counts(await other.importUnsynced(file, { signedOnly: false }))).toEqual({ room: 2 });
    expect((await other.open('room')).pending()).toHaveLength(2);
    other.goOnline();
    const outcomes = await Promise.all(receipts.map((receipt) => receipt.until('decided')));
    expect(outcomes).toEqual([{ kind: 'applied' }, { kind: 'applied' }]);
    expect(counts(await other.importUnsynced(file, { signedOnly: false }))).toEqual({ room: 2 });
    expect((await other.open('room')).pending()).toEqual([]);
    expect(await values(other)).toEqual(['m:1', 'n:3']);
    await Promise.all([first, other].map((one) => one.close({ discard: true })));
  });

  it('gives the existing receipts if the replica that wrote the file imports it', async () => {
    const first = await opening({ offline: true });
    const receipt = (await first.open('room')).mutate.bump({ id: 'n' });
    const { room } = await first.importUnsynced(await first.exportUnsynced(), { signedOnly: false });
    expect(room).toEqual([receipt]);
    expect(room?.[0]).toBe(receipt);
    await first.close({ discard: true });
  });

  it('includes updates that came from another file', async () => {
    const first = await opening({ offline: true });
    (await first.open('room')).mutate.bump({ id: 'n' });
    const second = await opening({ offline: true });
    await second.importUnsynced(await first.exportUnsynced(), { signedOnly: false });
    (await second.open('room')).mutate.bump({ id: 'n' });
    const server = serverOfAnn();
    const third = await opening({ server });
    expect(counts(await third.importUnsynced(await second.exportUnsynced(), { signedOnly: false }))).toEqual({ room: 2 });
    await settled(third, 'room');
    expect(await values(third)).toEqual(['n:2']);
    await Promise.all([first, second, third].map((one) => one.close({ discard: true })));
  });

  it('makes a replica send updates that it had only shown before, because they came from a bundle', async () => {
    const server = serverOfAnn();
    const first = await opening({ offline: true });
    const there = await first.open('room');
    there.mutate.bump({ id: 'n' });
    there.mutate.bump({ id: 'n' });
    const other = await opening({ server });
    const here = await other.open('room');
    await here.importBundle(await there.exportBundle());
    there.mutate.bump({ id: 'n' });
    const { room = [] } = await other.importUnsynced(await first.exportUnsynced(), { signedOnly: false });
    await Promise.all(room.map((receipt) => receipt.until('decided')));
    expect(await values(other)).toEqual(['n:3']);
    await Promise.all([first, other].map((one) => one.close({ discard: true })));
  });

  it('can be imported although its replica was set back and has used the same sequence numbers again', async () => {
    const { server, first, again, file } = await setBack(3);
    const other = await opening({ server });
    await (await other.open('room')).mutate.bump({ id: 'o' }).until('decided');
    for (let i = 0; i < 2; i++) {
      const { room = [] } = await other.importUnsynced(file, { signedOnly: false });
      const outcomes = await Promise.all(room.map((receipt) => receipt.until('decided')));
      expect(outcomes.map(({ kind }) => kind)).toEqual(['applied', 'applied', 'applied']);
    }
    expect(await values(other)).toEqual(['m:1', 'n:3', 'o:1']);
    await Promise.all([first, again, other].map((one) => one.close({ discard: true })));
  });

  it('can be imported by its own replica after the disk was set back to a time before the updates', async () => {
    const { first, again, file } = await setBack(2);
    for (let i = 0; i < 2; i++) {
      const { room = [] } = await again.importUnsynced(file, { signedOnly: false });
      expect(room.map(({ args }) => args)).toEqual([{ id: 'n' }, { id: 'n' }]);
      await Promise.all(room.map((receipt) => receipt.until('decided')));
    }
    expect(await values(again)).toEqual(['m:1', 'n:2']);
    await Promise.all([first, again].map((one) => one.close({ discard: true })));
  });

  it('does not make the space count as loaded from the server', async () => {
    const first = await opening({ offline: true });
    const there = await first.open('room');
    there.mutate.bump({ id: 'n' });
    const other = await opening({ offline: true });
    const here = await other.open('room');
    await here.importBundle(await there.exportBundle());
    await other.importUnsynced(await first.exportUnsynced(), { signedOnly: false });
    expect(here.health.loaded).toBe(false);
    other.goOnline();
    await settled(other, 'room');
    expect(here.health.loaded).toBe(true);
    await Promise.all([first, other].map((one) => one.close({ discard: true })));
  });

  it('is imported as far as possible, and each space that fails is reported', async () => {
    const server = serverOfAnn();
    const first = await opening({ server });
    for (const name of ['hall', 'room']) {
      await (await first.open(name)).mutate.bump({ id: 'n' }).until('decided');
    }
    first.goOffline();
    for (const name of ['hall', 'room']) (await first.open(name)).mutate.bump({ id: 'n' });
    const file = await first.exportUnsynced();
    server.refuseOpen = (space) => (space === 'hall' ? { code: 'forbidden', message: 'No.' } : undefined);
    const other = await opening({ server });
    await (await other.open('room')).read(() => undefined);
    const { health } = await other.open('hall');
    await expect.poll(() => health.stalled?.code).toBe('forbidden');
    expect(await code(other.importUnsynced(file, { signedOnly: false, timeoutMs: 5 }))).toBe('forbidden');
    const missing: string[] = [];
    const { room = [] } = await other.importUnsynced(file, {
      signedOnly: false, timeoutMs: 5, onFailed: (space) => missing.push(space),
    });
    expect(missing).toEqual(['hall']);
    expect(await room[0]?.until('committed')).toEqual({ kind: 'applied' });
    expect(await values(other)).toEqual(['n:2']);
    await Promise.all([first, other].map((one) => one.close({ discard: true })));
  });

  it('contains everything that a failing disk can still read, and the rest is reported', async () => {
    const disk = new ManualStorage(systemClock);
    const first = await opening({ storage: disk, offline: true });
    for (const name of ['hall', 'room']) await (await first.open(name)).mutate.bump({ id: 'n' }).until('saved');
    await first.close({ discard: true });
    const reports: string[] = [];
    const again = await opening({
      storage: unreadable(disk.copy(), 'hall'), offline: true,
      onReport: ({ code: of, message }) => reports.push(`${of} ${message}`),
    });
    const other = await opening({ offline: true });
    expect(counts(await other.importUnsynced(await again.exportUnsynced(), { signedOnly: false }))).toEqual({ room: 1 });
    // The first report is from the start, the second one from the export.
    expect(reports).toEqual(['store-failed simulated', expect.stringMatching(/^store-failed .*'hall'/u)]);
    await Promise.all([again, other].map((one) => one.close({ discard: true })));
  });

  it('is refused as a whole if it is damaged, of another user, or another kind of file', async () => {
    const first = await opening({ offline: true });
    (await first.open('room')).mutate.bump({ id: 'n' });
    const file = await first.exportUnsynced();
    const bob = await opening({ user: 'bob', offline: true });
    expect(await code(bob.importUnsynced(file, { signedOnly: false }))).toBe('bundle-other-user');
    const ann = await opening({ offline: true });
    const text = new TextDecoder().decode(file);
    const broken = [text.slice(0, -40), text.replace('bump', 'bomp'), text.split('\n')[0] ?? '', '', 'null', '{}'];
    for (const bad of broken) {
      expect(await code(ann.importUnsynced(new TextEncoder().encode(bad), { signedOnly: false }))).toBe('bad-bundle');
    }
    expect(await code(ann.importUnsynced(new Uint8Array([0xff, 0xfe]), { signedOnly: false }))).toBe('bad-bundle');
    const foreign = new TextEncoder().encode(text.replace(`"app":"${app.name}"`, '"app":"else"'));
    expect(await code(ann.importUnsynced(foreign, { signedOnly: false }))).toBe('bundle-other-app');
    expect((await ann.open('room')).pending()).toEqual([]);
    await Promise.all([first, bob, ann].map((one) => one.close({ discard: true })));
  });

  it.each([undefined, {}, { signedOnly: 'no' }])('is refused with the options %j, even if it names this user', async (options) => {
    const bob = await opening({ user: 'bob', offline: true });
    (await bob.open('room')).mutate.bump({ id: 'n' });
    const text = new TextDecoder().decode(await bob.exportUnsynced());
    const renamed = new TextEncoder().encode(text.replace('"user":"bob"', '"user":"ann"'));
    const ann = await opening({ user: 'ann', offline: true });

    // reason: programs without types may leave the choice out.
    await expect(ann.importUnsynced(renamed, options as never))
      .rejects.toMatchObject({ code: 'bad-argument', message: expect.stringContaining('signedOnly') });
    expect((await ann.open('room')).pending()).toEqual([]);
    await Promise.all([bob, ann].map((one) => one.close({ discard: true })));
  });

  it('of a replica without unsynced updates is empty and can be imported', async () => {
    const first = await opening({ offline: true });
    await first.open('room');
    expect(await first.importUnsynced(await first.exportUnsynced(), { signedOnly: false })).toEqual({});
    await first.close({ discard: true });
  });
});
