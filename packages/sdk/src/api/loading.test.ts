/** The first download of a space: `open` waits for it while it is under way, and no longer. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { systemClock } from '../drivers/system-clock.js';
import { fillable } from '../drivers/testing/fillable.js';
import { MemoryTabs } from '../drivers/testing/memory-tabs.js';
import type { Transport } from '../drivers/transport/transport.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { tracked } from '../bindings/tracked-promise.js';
import { tabs } from '../features/tabs/tabs.js';
import { slowTransport } from '../host/testing/slow-transport.js';
import { TestServer } from '../host/testing/test-server.js';
import { openReplica, type OpenOptions } from '../open-replica.js';
import { connectTimeoutMs, pingIntervalMs, stallMs } from '../protocol/data/limits.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import type { Replica } from './replica.js';
import type { Space } from './space.js';

type App = typeof app;

const ROWS = 600;
/** The download takes longer than `stallMs`, although it never pauses for that long. */
const SLOW = { clock: systemClock, charsPerMs: 10 };
const BLACK_HOLE: Transport = { name: 'black hole', connect: () => () => undefined };

let server: TestServer;
const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);
const fast = (): Transport => memoryTransport({ clock: systemClock, accept: server.accept });
const slow = (): Transport => slowTransport(fast(), SLOW);
const countIn = (space: Space<App>): number => space.query((tx) => tx.item.scan().count());

/** Returns the result of a call that needs only a moment, and fails if it is still waiting. */
async function soon<T>(call: Promise<T>, ms = 100): Promise<T> {
  const known = tracked(call);
  await pass(ms);
  expect(known.status).not.toBe('pending');
  return call;
}

async function mustWait(call: Promise<unknown>, ms: number): Promise<void> {
  const known = tracked(call);
  await pass(ms);
  expect(known.status).toBe('pending');
}

function device(way: Transport, more: Partial<OpenOptions<App>> = {}): Promise<Replica<App>> {
  return soon(openReplica({
    app, dev: false, storage: memory(), sync: [way], onReport: () => undefined, ...more,
  }));
}

async function twoTabs(way: Transport): Promise<{ leader: Replica<App>; follower: Replica<App> }> {
  const storage = memory();
  const browser = new MemoryTabs();
  const tab = () => device(way, { storage, sync: [way, tabs({ driver: browser.tab((task) => void setTimeout(task)) })] });
  return { leader: await tab(), follower: await tab() };
}

beforeEach(async () => {
  vi.useFakeTimers();
  server = new TestServer(app);
  const author = await device(fast());
  const room = await soon(author.open('room'));
  for (let row = 0; row < ROWS; row++) room.mutate.put({ id: `${row}`, shelf: 'a'.repeat(1_000), rank: 1 });
  await pass(1_000);
  await soon(author.close({ discard: true }));
  server.space('room').keptFrom = ROWS;
});
afterEach(() => void vi.useRealTimers());

describe.each([
  ['the only tab', device],
  ['a follower tab', async (way: Transport) => (await twoTabs(way)).follower],
])('open in %s', (_, replicaOn) => {
  it('returns the rows of a new device, however long their download takes', async () => {
    const opening = (await replicaOn(slow())).open('room');
    const counted = opening.then(countIn);
    await mustWait(opening, stallMs + 2 * pingIntervalMs);
    expect(await soon(counted, 60_000)).toBe(ROWS);
  });

  it('returns an empty space when the server has confirmed that', async () => {
    const opening = (await replicaOn(slow())).open('empty');
    expect(await soon(opening.then(({ health }) => health.loaded), 2_000)).toBe(true);
  });

  it('does not wait with `wait: false`, but a second call without it does', async () => {
    const replica = await replicaOn(slow());
    const room = await soon(replica.open('room', { wait: false }));
    const second = replica.open('room');
    await mustWait(second, stallMs + 2 * pingIntervalMs);
    expect(room.health).toMatchObject({ loading: true, loaded: false, stalled: undefined });
    expect(room.health.arriving).toBeGreaterThan(0);
    expect(await soon(second, 60_000)).toBe(room);
  });

  it('does not wait for a space that the device has', async () => {
    const replica = await replicaOn(fast());
    (await soon(replica.open('room'))).close();
    await pass(60_000);
    server.electing.add('room');
    expect(countIn(await soon(replica.open('room')))).toBe(ROWS);
  });

  it('waits through a refusal after which the server wants to be asked again at once', async () => {
    const replica = await replicaOn(fast());
    server.electing.add('room');
    const counted = replica.open('room').then(countIn);
    await mustWait(counted, 1_000);
    server.electing.clear();
    server.grant('room');
    expect(await soon(counted, 1_000)).toBe(ROWS);
  });

  it.each<[why: string, code: string, fail: () => void]>([
    ['is down', 'not-connected', () => server.stop()],
    ['refuses the token', 'token-invalid', () => {
      server.refuseHello = () => ({ code: 'token-invalid', message: 'No.' });
    }],
    ['refuses the space', 'forbidden', () => server.deny('room', 'forbidden')],
    ['has no leader for the space', 'not-leader', () => server.loseLeader('room')],
  ])('resolves without the rows if the server %s', async (_why, code, fail) => {
    fail();
    const { health } = await soon((await replicaOn(fast())).open('room'));
    expect(health).toMatchObject({ loaded: false, stalled: { code } });
  });

  it('resolves when the first attempt to connect has timed out', async () => {
    const opening = (await replicaOn(BLACK_HOLE)).open('room');
    await mustWait(opening, connectTimeoutMs - 1_000);
    expect((await soon(opening, 1_000)).health.loaded).toBe(false);
  });

  it('resolves when a connected server has not answered for too long', async () => {
    server.electing.add('room');
    const opening = (await replicaOn(fast())).open('room');
    await mustWait(opening, stallMs - 1_000);
    const { health } = await soon(opening, 1_000 + pingIntervalMs);
    expect(health).toMatchObject({ loaded: false, stalled: { code: 'no-progress' } });
  });

  it.each<[what: string, end: (replica: Replica<App>) => void]>([
    ['the app goes offline', (replica) => replica.goOffline()],
    ['the server goes away', () => server.stop()],
  ])('resolves if %s during the download', async (_what, end) => {
    const replica = await replicaOn(slow());
    const opening = replica.open('room');
    await mustWait(opening, 5_000);
    end(replica);
    expect((await soon(opening, 3_000)).health.loaded).toBe(false);
  });

  it('rejects if the replica closes during the download', async () => {
    const replica = await replicaOn(slow());
    const opening = replica.open('room');
    await mustWait(opening, 5_000);
    await soon(replica.close({ discard: true }), 1_000);
    await expect(opening).rejects.toMatchObject({ code: 'replica-closed' });
  });

  it('rejects if the signal aborts, and leaves the space closed', async () => {
    const replica = await replicaOn(slow());
    const abort = new AbortController();
    const opening = replica.open('room', { signal: abort.signal });
    await mustWait(opening, 5_000);
    abort.abort('enough');
    await expect(opening).rejects.toBe('enough');
    const room = await soon(replica.open('room', { wait: false }));
    room.close();
    expect(() => countIn(room)).toThrow(expect.objectContaining({ code: 'space-not-open' }));
  });
});

it('a follower tab goes on waiting when it takes over the download from a tab that closes', async () => {
  const { leader, follower } = await twoTabs(slow());
  const counted = follower.open('room').then(countIn);
  await mustWait(counted, 5_000);
  await soon(leader.close({ discard: true }), 1_000);
  expect(await soon(counted, 120_000)).toBe(ROWS);
});

it('a full disk does not end the wait, because the rows still arrive', async () => {
  const disk = fillable(memory());
  const replica = await device(slow(), { storage: disk });
  disk.isFull = true;
  const notes = await soon(replica.open('notes'), 2_000);
  notes.mutate.put({ id: 'a', shelf: 'a', rank: 1 });
  await pass(1_000);
  expect(notes.health.stalled?.code).toBe('store-full');
  expect(await soon(replica.open('room').then(countIn), 120_000)).toBe(ROWS);
});

it('`across` has its spaces, and tells that they are loading, before their rows arrive', async () => {
  const across = (await device(slow())).across(['room']);
  await vi.dynamicImportSettled();
  await pass(1_000);
  expect(across).toMatchObject({ loading: true, missing: ['room'] });
  expect(across.space('room').health.loading).toBe(true);
});

it('a space is not loading during further attempts to reach a server that is down', async () => {
  server.isDown = true;
  const { health } = await soon((await device(fast())).open('room'));
  await pass(10_000);

  const duringAttempts: boolean[] = [];
  health.subscribe(() => {
    if (health.links[0]?.state === 'connecting') duringAttempts.push(health.loading);
  });
  await pass(120_000);
  expect(new Set(duringAttempts)).toEqual(new Set([false]));
});
