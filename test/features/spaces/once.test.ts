/** With a real server: no two updates draw the same id, and no update is applied twice. */
import { defineApp, file, keysFile, mutation, table, unchecked, type Replica } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { Wires } from '../groups/wires.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const app = defineApp({
  name: 'once',
  version: 1,
  tables: { order: table<{ id: string; at: number }>()({ key: 'id' }), sum: table<{ id: string; euros: number }>()({ key: 'id' }) },
  mutations: {
    order: mutation({
      args: unchecked<object>(),
      spaces: () => ['office'],
      apply: (tx) => tx.in('office').order.put({ id: tx.id(), at: tx.now }),
    }),
    book: mutation({
      args: unchecked<number>(),
      apply: (tx, euros) => tx.sum.put({ id: 'total', euros: (tx.sum.get('total')?.euros ?? 0) + euros }),
    }),
  },
});

type Device = Replica<typeof app>;
const SITES = Array.from({ length: 20 }, (_, at) => `site/${at}`);
const READ = { timeoutMs: PATIENT.timeout };
const ordersAt = async (device: Device) => (await device.open('office')).read((tx) => tx.order.all(), READ);
const totalAt = async (device: Device) => (await device.open('till')).read((tx) => tx.sum.get('total')?.euros, READ);

/** Lets the date of this process stand still until the test ends. */
function stopDate(): number {
  const [real, now] = [Date.now, Date.now()];
  Date.now = () => now;
  onTestFinished(() => void (Date.now = real));
  return now;
}

describe('`tx.id()` differs between spaces that are written in the same millisecond', () => {
  test('by a device, and the server draws the same ids and has the same `tx.now`', async () => {
    const stage = await Stage.start(app);
    const now = stopDate();
    const meg = await stage.device('meg', { offline: true });
    const office = await meg.open('office');
    const sites = await Promise.all(SITES.map((name) => meg.open(name)));
    const receipts = [...sites, ...sites].map((site) => site.mutate.order({}));
    const shown = office.query((tx) => tx.order.all());
    expect(shown.map(({ at }) => at)).toEqual(Array(40).fill(now));
    meg.goOnline();
    for (const receipt of receipts) await receipt.until('decided');
    expect(await ordersAt(meg)).toEqual(shown);
  });

  test('by `transact` with the same id', async () => {
    const stage = await Stage.start(app);
    stopDate();
    const backend = await stage.device('backend');
    const ids = new Set<string>();
    for (const site of ['a', 'b']) await backend.transact([site], { id: 'seed', ...READ }, (tx) => void ids.add(tx.in(site).id()));
    expect(ids.size).toBe(2);
  });
});

describe('an update is applied once although the history is erased in between', () => {
  test('if it is imported after a restore, and its author returns', async () => {
    const stage = await Stage.start(app);
    const laptop = await stage.device('ann');
    const till = await laptop.open('till');
    await till.mutate.book(1).until('decided');
    laptop.goOffline();
    const receipt = till.mutate.book(10);
    await receipt.until('saved');
    await stage.restore(await stage.backUp());

    const phone = await stage.device('ann');
    await totalAt(phone);
    await phone.importUnsynced(await laptop.exportUnsynced(), { signedOnly: false });
    await expect.poll(() => totalAt(phone), PATIENT).toBe(11);
    await phone.close({ discard: true });
    await stage.restart();
    await stage.forgetHistory('till');
    laptop.goOnline();
    expect(await receipt.until('committed')).toEqual({ kind: 'applied' });
    expect(await totalAt(laptop)).toBe(11);
  }, 240_000);

  test('if the app removes `peers()`, and a peer still carries the update', async () => {
    const stage = await Stage.start(app);
    addPeersKey(stage.path('peers.json'));
    await stage.restart({ peers: { file: stage.path('peers.json') } });
    const wires = new Wires();
    const withPeers = async (user: string) => {
      const sync = [peers({ keys: keysFile(stage.path(`${user}.keys`)), connection: () => wires.connection(user) })];
      const device = await stage.device(user, { storage: file(stage.path(user)), sync });
      await totalAt(device);
      await expect.poll(() => device.peers.isCertified, PATIENT).toBe(true);
      return { device, till: await device.open('till') };
    };
    const [ann, bob] = [await withPeers('ann'), await withPeers('bob')];
    await ann.device.peers.connect(await bob.device.peers.answer(await ann.device.peers.invite()));
    await stage.stop();
    await ann.till.mutate.book(10).until('shared');
    await ann.device.close({ discard: true });
    bob.device.goOffline();

    await stage.restart({ peers: { file: stage.path('peers.json') } });
    const without = await stage.device('ann', { storage: file(stage.path('ann')) });
    await expect.poll(() => totalAt(without), PATIENT).toBe(10);
    await stage.forgetHistory('till');
    bob.device.goOnline();
    await bob.till.mutate.book(1).until('decided');
    await expect.poll(() => bob.till.pending(), PATIENT).toEqual([]);
    expect(await totalAt(bob.device)).toBe(11);
  }, 240_000);
});

test('work of `transact` that a restore has lost is repeated by its id, and not by `retry`', async () => {
  const stage = await Stage.start(app);
  const backend = await stage.device('backend');
  const till = await backend.open('till');
  await till.mutate.book(1).until('decided');
  const backup = await stage.backUp();
  const setTotal = () => backend.transact(['till'], { id: 'correction', ...READ }, (tx) => {
    tx.in('till').sum.put({ id: 'total', euros: 5 });
  });
  await setTotal();
  await stage.restore(backup);
  await expect.poll(() => till.conflicts.length, PATIENT).toBe(1);
  const [lost] = till.conflicts;
  expect(lost).toMatchObject({ name: '.transact', args: { id: 'correction' }, outcome: { kind: 'rolled-back' } });

  expect(() => lost?.retry()).toThrow('Call `transact` again with the same id');

  expect(till.conflicts).toHaveLength(1);
  expect(await setTotal()).toMatchObject({ kind: 'applied' });
  expect(await totalAt(backend)).toBe(5);
}, 240_000);

test('an imported update that a restore has lost is listed as a conflict, and is applied once', async () => {
  const stage = await Stage.start(app);
  const laptop = await stage.device('ann');
  const till = await laptop.open('till');
  await till.mutate.book(1).until('decided');
  const backup = await stage.backUp();
  laptop.goOffline();
  till.mutate.book(10);
  till.mutate.book(100);
  const last = till.mutate.order({});
  const unsynced = await laptop.exportUnsynced();

  const [tablet, bob] = [await stage.device('ann'), await stage.device('bob')];
  const storage = () => file(stage.path('phone'));
  const importer = await stage.device('ann', { storage: storage() });
  for (const device of [tablet, bob, importer]) await totalAt(device);
  const { till: receipts = [] } = await importer.importUnsynced(unsynced, { signedOnly: false });
  for (const receipt of receipts) await receipt.until('decided');
  for (const device of [tablet, bob]) expect(await totalAt(device)).toBe(111);
  await importer.close();
  await stage.restore(backup);

  const phone = await stage.device('ann', { storage: storage(), offline: true });
  await phone.importUnsynced(unsynced, { signedOnly: false });
  phone.goOnline();
  for (const device of [tablet, bob, phone]) await expect.poll(() => totalAt(device), PATIENT).toBe(1);
  const lostAt = async (device: Device) => (await device.open('till')).conflicts
    .filter(({ outcome }) => outcome.kind === 'rolled-back');
  const lost = await lostAt(phone);
  expect(lost.map(({ args }) => args)).toEqual([10, 100, {}]);
  // The tablet never got the arguments of the update that spans two spaces.
  expect((await lostAt(tablet)).map(({ args }) => args)).toEqual([10, 100]);
  expect(await lostAt(bob)).toEqual([]);
  await lost[1]?.retry().until('decided');
  expect(await totalAt(phone)).toBe(101);

  phone.goOffline();
  laptop.goOnline();
  await last.until('decided');
  const late = lost[0]?.retry();
  phone.goOnline();
  await late?.until('decided');
  expect(await totalAt(phone)).toBe(111);
  expect(await ordersAt(phone)).toHaveLength(1);
  expect(await lostAt(phone)).toEqual([]);
}, 240_000);
