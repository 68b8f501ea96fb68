/** `lead` and `holds` against a real server. The simulation checks their timing under faults. */
import { once } from 'node:events';
import { holderOf, holds, lead, type Lock } from '@oxbow/sdk/backend';
import { defineApp, memory, openReplica, reject, type Space } from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import type { app } from './rooms-app.js';
import { gate, never, roomsServer, SOON } from './rooms-server.js';

const { signIn, reports } = roomsServer();
const ticketsIn = (space: Space<typeof app>): Promise<number> => space.read((tx) => tx.oxbowTicket.scan().count());

/** Holds the lock until the replica is closed, or the lease ends. */
async function hold(space: Space<typeof app>, options = {}): Promise<{ lock: Lock; end: Promise<unknown> }> {
  const held = gate<Lock>();
  const end = lead(space, 'billing', options, (lock) => {
    held.open(lock);
    return never();
  }).catch((error: unknown) => error);
  return { lock: await held.opened, end };
}

test('waiters get a lock in the order of their calls, with growing tokens, and never try twice', async () => {
  const spaces = await Promise.all(['a', 'b', 'c', 'd'].map(async (user) => (await signIn(user)).open('queue')));
  const release = gate();
  const events: string[] = [];
  const tokens: Promise<number>[] = [];
  for (const [index, space] of spaces.entries()) {
    tokens.push(lead(space, 'billing', { leaseMs: 600_000, label: `host-${index}` }, async (lock) => {
      events.push(`${space.query((tx) => holderOf(tx, 'billing'))?.label} begins`);
      await release.opened;
      events.push(`host-${index} ends`);
      return lock.token;
    }));
    await expect.poll(() => ticketsIn(space), SOON).toBe(index + 1);
  }
  release.open();
  const given = await Promise.all(tokens);
  expect(given).toEqual([...new Set(given)].sort());
  expect(events).toEqual([0, 1, 2, 3].flatMap((index) => [`host-${index} begins`, `host-${index} ends`]));
  const reader = await (await signIn('reader', { queue: 'r' })).open('queue');
  expect(await reader.read((tx) => holderOf(tx, 'billing'), { timeoutMs: 60_000 })).toBeUndefined();
  expect(reader.summary().csn).toBe(2 * spaces.length);
});

test('a function that throws releases its lock, and locks of other names do not wait', async () => {
  const space = await (await signIn('a')).open('throws');
  await hold(space);
  await expect(lead(space, 'other', {}, () => { throw new Error('broken'); })).rejects.toThrow('broken');
  expect(await lead(space, 'other', {}, () => 7)).toBe(7);
});

test('a holder that is cut off loses its lock, and the server refuses its late writes', async () => {
  const [a, b] = [await signIn('backend'), await signIn('backend')];
  const [first, team] = [await a.open('cut'), await a.open('cut/team')];
  const { lock, end } = await hold(first, { leaseMs: 400 });
  a.goOffline();
  const late = team.mutate.guarded({ id: 'late', locks: 'cut', ticket: lock.ticket });
  const next = await hold(await b.open('cut'));
  expect(await end).toMatchObject({ code: 'lock-lost' });
  expect([lock.isHeld, lock.signal.reason, next.lock.token > lock.token]).toEqual([false, await end, true]);
  a.goOnline();
  expect(await late.until('decided')).toMatchObject({ kind: 'rejected', code: 'lock-lost' });
  const write = (replica: typeof a, under: Lock) => replica.transact(['cut', 'cut/team'], { id: under.ticket }, (tx) =>
    (holds(tx.in('cut'), under) ? tx.in('cut/team').booking.put({ id: 'bill', by: null }) : reject('lock-lost')));
  expect([(await write(a, lock)).kind, (await write(b, next.lock)).kind]).toEqual(['rejected', 'applied']);
  expect(first.conflicts).toEqual([]);
});

/** Whether a waiter that leaves at once would have got the lock. */
async function isFree(space: Space<typeof app>): Promise<boolean> {
  await space.mutate.oxbowTake({ id: 'brief', name: 'billing', leaseMs: 600_000, label: 'brief' }).until('decided');
  const holder = space.query((tx) => holderOf(tx, 'billing'));
  await space.mutate.oxbowLeave({ id: 'brief' }).until('decided');
  return holder?.label === 'brief';
}

test('a dead holder loses its lock to waiters that give up at once', async () => {
  const [a, b] = [await signIn('a'), await signIn('b')];
  const space = await b.open('brief');
  const { lock } = await hold(await a.open('brief'), { leaseMs: 400 });
  a.goOffline();
  await expect.poll(() => isFree(space), { ...SOON, timeout: 10_000 }).toBe(true);
  expect(lock.isHeld).toBe(false);
});

test('a lease that another server has renewed counts anew', async () => {
  const replica = await signIn('a');
  const space = await replica.open('clocks');
  await space.mutate.oxbowTake({ id: 'held', name: 'billing', leaseMs: 600_000, label: null }).until('decided');
  const since = () => space.query((tx) => tx.oxbowCount.get('held')?.since);
  const run = since()?.run;
  await replica.transact(['clocks'], { id: 'elsewhere' }, (tx) =>
    tx.in('clocks').oxbowCount.update('held', { since: { run: 'another', ms: -1e9 } }));
  expect([await isFree(space), since()?.run]).toEqual([false, run]);
});

test('a signal ends the wait, and leaves no ticket behind', async () => {
  const space = await (await signIn('a')).open('signal');
  await hold(space);
  const stop = new AbortController();
  const waiting = lead(space, 'billing', { signal: stop.signal }, never);
  stop.abort(new Error('enough'));
  await expect(waiting).rejects.toThrow('enough');
  await expect.poll(() => ticketsIn(space), SOON).toBe(1);
});

test('after a signal, a holder keeps its lock until it returns, and one that hangs loses it', async () => {
  const space = await (await signIn('a')).open('stop');
  const stop = new AbortController();
  const polite = lead(space, 'polite', { signal: stop.signal }, async (lock) => {
    setTimeout(() => stop.abort());
    await once(lock.signal, 'abort');
    return lock.isHeld;
  });
  expect(await polite).toBe(true);
  const second = new AbortController();
  const { end } = await hold(space, { leaseMs: 400, signal: second.signal });
  second.abort();
  expect(await end).toMatchObject({ code: 'lock-lost' });
});

test('what a function throws after the end of its lock is reported', async () => {
  const replica = await signIn('a');
  const ended = lead(await replica.open('late'), 'billing', { leaseMs: 400 }, async ({ signal }) => {
    replica.goOffline();
    await once(signal, 'abort');
    throw new Error('too late');
  });
  await expect(ended).rejects.toMatchObject({ code: 'lock-lost' });
  await expect.poll(() => reports.map(({ message }) => message).join(), SOON).toContain('too late');
});

test('closing the space or the replica ends its locks', async () => {
  const replica = await signIn('a');
  const space = await replica.open('closed');
  const [one, other] = [await hold(space), await hold(await replica.open('closed-too'))];
  space.close();
  expect([await one.end, one.lock.signal.aborted]).toMatchObject([{ code: 'space-not-open' }, true]);
  await replica.close({ discard: true });
  expect([await other.end, other.lock.isHeld]).toMatchObject([{ code: 'replica-closed' }, false]);
});

test.each(['rw', 'ask'] as const)('a user with the right %s cannot take a lock, evict its holder or use its ticket', async (right) => {
  const name = `guard-${right}`;
  const { lock } = await hold(await (await signIn('backend')).open(name));
  const space = await (await signIn('ann', { [name]: right })).open(name);
  await expect(lead(space, 'other', {}, never)).rejects.toMatchObject({ code: 'backends-only' });
  const calls = [
    space.mutate.oxbowLeave({ id: lock.ticket }), space.mutate.oxbowEndJobs({ keys: [] }),
    space.mutate.guarded({ id: 'forged', locks: name, ticket: lock.ticket }),
  ];
  // Nothing shows before the server has decided, so peers could not mislead a backend either.
  expect(space.query((tx) => holderOf(tx, 'billing'))?.token).toBe(lock.token);
  expect(await Promise.all(calls.map((call) => call.until('decided'))))
    .toMatchObject([{ code: 'backends-only' }, { code: 'backends-only' }, { code: 'lock-lost' }]);
  expect(lock.isHeld).toBe(true);
});

test('wrong arguments and an app without coordination are named', async () => {
  const space = await (await signIn('a')).open('wrong');
  for (const call of [lead(space, '', {}, never), lead(space, 'a', { leaseMs: NaN }, never)]) {
    await expect(call).rejects.toMatchObject({ code: 'bad-argument' });
  }
  const bare = defineApp({ name: 'bare', version: 1, tables: {}, mutations: {} });
  const replica = await openReplica({ app: bare, storage: memory() });
  await expect(lead(await replica.open('a'), 'a', {}, never)).rejects.toMatchObject({ code: 'coordination-missing' });
  await replica.close({ discard: true });
});
