/** The four session guarantees of Terry et al. (PDIS'94) between two replicas. */
import { describe, expect, it } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { OxbowError } from '../protocol/index.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import type { SpaceId } from '../protocol/index.js';
import { INSPECTION, type Inspection } from './inspection.js';
import type { Guarantee } from './session-wait.js';
import { openReplica } from '../open-replica.js';
import { TestServer } from '../host/testing/test-server.js';

// reason: test data may use any text as an id.
const ROOM = 'room' as SpaceId;
const put = (id: string) => ({ id, shelf: 'a', rank: 1 });

/** The phone and the laptop of one person, and the replica of another person, Bob. */
async function three() {
  const server = new TestServer(app);
  const opening = async () => {
    const replica = await openReplica({
      app, dev: true, storage: memory(), onReport: () => undefined,
      sync: [memoryTransport({ clock: systemClock, accept: server.accept })],
    });
    return { replica, room: await replica.open('room') };
  };
  const [phone, laptop, bob] = [await opening(), await opening(), await opening()];
  const close = async () => {
    await Promise.all([phone, laptop, bob].map(({ replica }) => replica.close({ discard: true })));
  };
  return { server, phone, laptop, bob, close };
}

type Side = Awaited<ReturnType<typeof three>>['phone'];

async function waited(at: Side, token: string, guarantee: Guarantee, timeoutMs = 20): Promise<string> {
  try {
    await at.replica.session().waitFor(token, { guarantees: [guarantee], timeoutMs });
    return 'holds';
  } catch (error) {
    return error instanceof OxbowError ? error.code : String(error);
  }
}

const seen = ({ room }: Side): string[] => room.query((tx) => tx.item.all().map(({ id }) => id));

async function until(condition: () => boolean, { room }: Side): Promise<void> {
  await new Promise<void>((resolve) => {
    const look = (): void => { if (condition()) resolve(); };
    room.subscribe(look);
    look();
  });
}

describe('a session that continues at another replica', () => {
  it('sees its own writes', async () => {
    const { phone, laptop, close } = await three();
    laptop.replica.goOffline();
    await phone.room.mutate.put(put('mine')).until('decided');
    const token = phone.replica.session().token();
    expect(await waited(laptop, token, 'read-your-writes')).toBe('session-behind');
    laptop.replica.goOnline();
    expect(await waited(laptop, token, 'read-your-writes', 10_000)).toBe('holds');
    expect(seen(laptop)).toEqual(['mine']);
    await close();
  });

  it('knows committed writes by the number of their commit if the server does not list their author', async () => {
    const { phone, laptop, close } = await three();
    laptop.replica.goOffline();
    await phone.room.mutate.put(put('mine')).until('decided');
    const token = phone.replica.session().token().replace(/"wrote":\{"[^"]+"/, '"wrote":{"unlisted"');
    expect(token).toContain('unlisted');
    expect(await waited(laptop, token, 'read-your-writes')).toBe('session-behind');
    laptop.replica.goOnline();
    expect(await waited(laptop, token, 'read-your-writes', 10_000)).toBe('holds');
    await close();
  });

  it('sees its own writes, also those that are not committed', async () => {
    const { server, phone, laptop, close } = await three();
    server.space('room').isCommitting = false;
    laptop.replica.goOffline();
    phone.room.mutate.put(put('mine'));
    const token = phone.replica.session().token();
    expect(await waited(laptop, token, 'read-your-writes')).toBe('session-behind');
    server.space('room').isCommitting = true;
    server.commit('room');
    laptop.replica.goOnline();
    expect(await waited(laptop, token, 'read-your-writes', 10_000)).toBe('holds');
    expect(seen(laptop)).toEqual(['mine']);
    await close();
  });

  it('sees everything that it saw before, also writes of others', async () => {
    const { phone, laptop, bob, close } = await three();
    laptop.replica.goOffline();
    await bob.room.mutate.put(put('his')).until('decided');
    await until(() => seen(phone).length === 1, phone);
    const token = phone.replica.session().token();
    // The session has written nothing, so these two guarantees hold without waiting.
    expect(await waited(laptop, token, 'read-your-writes')).toBe('holds');
    expect(await waited(laptop, token, 'monotonic-writes')).toBe('holds');
    expect(await waited(laptop, token, 'monotonic-reads')).toBe('session-behind');
    laptop.replica.goOnline();
    expect(await waited(laptop, token, 'monotonic-reads', 10_000)).toBe('holds');
    expect(seen(laptop)).toEqual(['his']);
    await close();
  });

  it('writes after everything that it saw before', async () => {
    const { server, phone, laptop, bob, close } = await three();
    laptop.replica.goOffline();
    await bob.room.mutate.put(put('his')).until('decided');
    await until(() => seen(phone).length === 1, phone);
    const token = phone.replica.session().token();
    expect(await waited(laptop, token, 'writes-follow-reads')).toBe('session-behind');
    laptop.replica.goOnline();
    expect(await waited(laptop, token, 'writes-follow-reads', 10_000)).toBe('holds');
    const answer = laptop.room.mutate.move({ id: 'his', shelf: 'b' });
    // The update finds the row that it moves. Before the wait, it would have been rejected.
    expect(await answer.until('committed')).toEqual({ kind: 'applied' });
    expect(server.space('room').primary.entries.at(-1)?.id).toEqual(answer.id);
    await close();
  });

  it('writes after everything that it wrote before', async () => {
    const { server, phone, laptop, close } = await three();
    phone.replica.goOffline();
    const first = phone.room.mutate.put({ ...put('x'), shelf: 'first' });
    await first.until('saved');
    const token = phone.replica.session().token();
    // The first write has not left the phone, so no other write can be ordered after it.
    expect(await waited(laptop, token, 'monotonic-writes')).toBe('session-behind');
    phone.replica.goOnline();
    expect(await waited(laptop, token, 'monotonic-writes', 10_000)).toBe('holds');
    const second = laptop.room.mutate.put({ ...put('x'), shelf: 'second' });
    await second.until('decided');
    expect(server.space('room').primary.entries.map(({ id }) => id)).toEqual([first.id, second.id]);
    await close();
  });

  it('sees its own writes, also those that were sent again under a new id', async () => {
    const { phone, laptop, close } = await three();
    phone.replica.goOffline();
    const mine = phone.room.mutate.put(put('mine'));
    await mine.until('saved');
    const token = phone.replica.session().token();
    const { replica: former } = mine.id;
    // The same happens when the server finds that this replica is a copy.
    const { host } = phone.replica[INSPECTION] as Inspection;
    host.machine.spaces.get(ROOM)?.replica.disown('cloned');
    phone.replica.goOnline();
    for (const side of [phone, laptop]) {
      expect(await waited(side, token, 'read-your-writes', 10_000)).toBe('holds');
      expect(seen(side)).toEqual(['mine']);
    }
    expect(mine.id.replica).not.toBe(former);
    await close();
  });

  it('refuses everything that is not a token', async () => {
    const { laptop, close } = await three();
    const nonsense = [
      '', '{', 'null', '[]', '{}', '{"spaces":[1]}', '{"spaces":{"room":{}}}', '{"spaces":{"a b":{}}}',
      '{"spaces":{"room":{"read":{"history":"","csn":0,"vector":{}}}}}',
      '{"spaces":{"room":{"read":{"history":"","csn":0,"vector":{"a":"1"}},"wrote":{}}}}',
    ];
    for (const token of nonsense) {
      expect(await waited(laptop, token, 'monotonic-reads')).toBe('bad-session-token');
    }
    await close();
  });
});
