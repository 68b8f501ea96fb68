/**
 * A backend keeps one replica for months, so no call may leave anything behind. Two measures show
 * that: each callback holds ballast that would make the heap grow, and a forgotten listener without
 * ballast still adds to the number of functions.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { queryObjects } from 'node:v8';
import { expect, onTestFinished, test } from 'vitest';
import { runReport } from '@oxbow/sdk/backend';
import { files } from '@oxbow/sdk/files';
import type { Replica, Space } from '@oxbow/sdk/node';
import { undoStack } from '@oxbow/sdk/undo';
import { watch } from '@oxbow/sdk/watch';
import { testServer } from '@oxbow/server/testing';
import { app } from './cards-app.js';

const ROUNDS = 40;
const BALLAST_BYTES = 400_000;
/** The machine may be busy. All calls share one signal, as they do in a service. */
const { signal } = new AbortController();
const waiting = { timeoutMs: 60_000, signal };

/** A callback that keeps ballast in memory, and returns it. */
function heavy(): () => number[] {
  const ballast = new Array<number>(BALLAST_BYTES / 8).fill(0.5);
  return () => ballast;
}

type Calls = Readonly<Record<string, (round: number) => unknown>>;

const callsOfReplica = (replica: Replica<typeof app>): Calls => ({
  runReport: () => runReport(replica, 'money', { ...waiting, spaces: 'team' }),
  goOffline: () => replica.goOffline(),
  goOnline: () => replica.goOnline(),
  open: async () => (await replica.open('other', { signal })).close(),
  across: async () => {
    const both = replica.across(['team', 'other']);
    const live = both.live(heavy());
    live.subscribe(heavy());
    while (both.loading) await sleep(1);
    both.close();
  },
  stored: () => replica.stored(),
  forget: () => replica.forget('never'),
  discard: () => replica.discard('never'),
  read: async () => {
    await replica.read(['team', 'other'], heavy(), waiting);
    await replica.read(['team', 'other'], heavy(), { ...waiting, at: 'now' });
  },
  transact: (round) => replica.transact(['team', 'other'], { ...waiting, id: `work-${round}` }, heavy()),
  spaces: () => replica.spaces('*', waiting),
  wake: () => replica.wake(),
  flush: () => replica.flush(),
  sync: () => replica.sync(waiting),
  keepStorage: () => replica.keepStorage(),
  exportUnsynced: () => replica.exportUnsynced(),
  importUnsynced: async () => replica.importUnsynced(await replica.exportUnsynced(), { ...waiting, signedOnly: false }),
  session: () => replica.session().waitFor(replica.session().token(), waiting),
  health: () => replica.health.subscribe(heavy())(),
});

const callsOfSpace = (space: Space<typeof app>): Calls => ({
  mutate: async () => {
    const receipt = space.mutate.put({ id: 'one', title: 'the same row' });
    const stop = receipt.subscribe(heavy());
    await receipt.until('saved', { signal });
    await receipt.until('decided', { signal });
    stop();
  },
  query: () => space.query(heavy()),
  queryEmpty: () => space.queryEmpty(heavy()),
  read: () => space.read(heavy(), waiting),
  live: () => {
    const live = space.live(heavy());
    live.subscribe(heavy());
    live.get();
    live.close();
  },
  pending: () => space.pending(),
  receipt: (round) => space.receipt({ replica: 'nobody' as never, seq: round + 1 }),
  builtOn: (round) => space.builtOn({ replica: 'nobody' as never, seq: round + 1 }),
  subscribe: () => space.subscribe(heavy())(),
  summary: () => space.summary(),
  exportBundle: () => space.exportBundle(),
  importBundle: async () => space.importBundle(await space.exportBundle()),
  health: () => space.health.subscribe(heavy())(),
  presence: (round) => {
    space.presence.set(`${round}`);
    space.presence.subscribe(heavy())();
  },
  files: async () => {
    const id = await files(space).add(Uint8Array.of(1, 2, 3));
    space.mutate.put({ id: 'photo', title: id });
    await files(space).stored(id, { signal });
    await files(space).blob(id, waiting);
  },
  watch: () => {
    const cards = watch(space, 'card');
    cards.subscribe(heavy());
    cards.take();
    cards.close();
  },
  undoStack: () => undoStack(space).close(),
});

function methodsOf(object: object): string[] {
  const described = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(object));
  return Object.keys(described)
    .filter((name) => typeof described[name]?.value === 'function' && !['constructor', 'close'].includes(name));
}

/** `queryObjects` collects all garbage first. */
const measure = () => ({ functions: queryObjects(Function, { format: 'count' }), bytes: process.memoryUsage().heapUsed });

test('a replica does not grow if every public call is repeated', async () => {
  const server = await testServer({ app, rights: () => ({}), limits: { historyMs: 3_600_000 } });
  onTestFinished(server.close);
  const replica = await server.backend();
  const team = await replica.open('team');
  await team.mutate.send({ id: 'first', title: 'First', to: 'other' }).until('decided');
  const [ofReplica, ofSpace] = [callsOfReplica(replica), callsOfSpace(team)];
  expect(Object.keys(ofReplica)).toEqual(expect.arrayContaining(methodsOf(replica)));
  expect(Object.keys(ofSpace)).toEqual(expect.arrayContaining(methodsOf(team)));

  async function repeat(from: number, rounds: number): Promise<void> {
    for (const call of [...Object.values(ofReplica), ...Object.values(ofSpace)]) {
      for (let round = from; round < from + rounds; round++) await call(round);
    }
    await server.settle({ timeoutMs: waiting.timeoutMs });
  }
  await repeat(0, 1);
  const before = measure();
  await repeat(1, ROUNDS);
  // The server shares this heap, and keeps watching the spaces of a report for some seconds.
  await expect.poll(() => measure().functions - before.functions, { interval: 2_000, timeout: 90_000 }).toBeLessThan(ROUNDS);
  expect(process.memoryUsage().heapUsed - before.bytes).toBeLessThan(ROUNDS * BALLAST_BYTES / 2);
}, 240_000);
