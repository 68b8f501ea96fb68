/** Beyond a limit at which Oxbow forgets, the result is still right, or the user is told. */
import 'fake-indexeddb/auto';
import { indexedDb, openReplica } from '@oxbow/sdk';
import { defineApp, limits, mutation, table, unchecked } from '@oxbow/sdk/internal';
import { file, memory, memoryTransport, server, type Space } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import * as z from 'zod';
import { systemClock } from '../../../packages/sdk/src/drivers/system-clock.js';
import { systemEntropy } from '../../../packages/sdk/src/drivers/system-entropy.js';
import { FakeBrowser } from '../../../packages/sdk/src/drivers/testing/fake-browser.js';
import { unreliable, type LastWrite } from '../../../packages/sdk/src/drivers/testing/unreliable.js';
import { TestServer } from '../../../packages/sdk/src/host/testing/test-server.js';
import { copyData } from '../../shared/stage/copy-data.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const app = defineApp({
  name: 'bar', version: 1,
  tables: { sale: table<{ id: string; count: number }>()({ key: 'id' }), noise: table<{ id: string; text: string }>()({ key: 'id' }) },
  mutations: {
    sell: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.sale.put({ id, count: (tx.sale.get(id)?.count ?? 0) + 1 }) }),
    openTabs: mutation({
      args: z.number(), description: 'Opens empty tabs.',
      apply: (tx, count) => Array.from({ length: count }, () => tx.id()).forEach((id) => tx.sale.put({ id, count: 0 }, { overwrite: true })),
    }),
    noise: mutation({ args: unchecked<number>(), apply: (tx, n) => tx.noise.put({ id: 'x', text: `${n}`.repeat(900_000) }, { overwrite: true }) }),
  },
});

type Bar = Space<typeof app>;

async function resultIn(bar: Bar) {
  await expect.poll(() => bar.health.pending, PATIENT).toBe(0);
  const sales = await bar.read((tx) => tx.sale.all().map(({ id, count }) => [id, count]), { timeoutMs: PATIENT.timeout });
  return { ...Object.fromEntries(sales), conflicts: bar.conflicts.map(({ outcome }) => Object(outcome).code ?? outcome.kind) };
}

/** Makes the server drop all commits so far. */
async function pushOut(bar: Bar): Promise<void> {
  for (let n = 0; n < 8; n++) await bar.mutate.noise(n).until('decided');
}

describe('a till that is set up from a backup, after the server has dropped its later commits,', () => {
  async function till() {
    const stage = await Stage.start(app);
    /** Sells offline with a clock that shows this hour, and then switches the till off. */
    async function sell(store: string, drink: string, count: number, hour: number): Promise<void> {
      const clock = { ...systemClock, now: () => Date.UTC(2020, 0, 1, hour) };
      const device = await stage.device('till', { storage: file(stage.path(store)), offline: true, virtual: { clock, entropy: systemEntropy } });
      const bar = await device.open('bar');
      for (let n = 0; n < count; n++) bar.mutate.sell(drink);
      await device.close();
    }
    async function sync(store: string) {
      const device = await stage.device('till', { storage: file(stage.path(store)) });
      return resultIn(await device.open('bar')).finally(() => device.close());
    }
    async function monthsLater(): Promise<void> {
      await stage.restart();
      await pushOut(await (await stage.device('office')).open('bar'));
      await stage.restart();
    }
    await sell('till', 'water', 1, 0);
    await sync('till');
    return { sell, sync, monthsLater, backUp: () => copyData(stage.path('till'), stage.path('spare')) };
  }

  test.for([10, 60])('books its %i new sales', async (count) => {
    const { sell, sync, monthsLater, backUp } = await till();
    backUp();
    await sell('till', 'cider', 40, 1);
    await sync('till');
    await monthsLater();
    await sell('spare', 'punch', count, 2);
    expect(await sync('spare')).toEqual({ water: 1, cider: 40, punch: count, conflicts: [] });
  });

  test('does not repeat a sale that was pending in the backup, although the clock was set back since', async () => {
    const { sell, sync, monthsLater, backUp } = await till();
    await sell('till', 'tea', 1, 5);
    backUp();
    await sync('till');
    await monthsLater();
    await sell('till', 'cider', 40, 1);
    await sync('till');
    await monthsLater();
    await sell('spare', 'punch', 3, 6);
    expect(await sync('spare')).toEqual({ water: 1, tea: 1, cider: 40, punch: 3, conflicts: ['unknown'] });
  });
});

test('a restore lists lost updates whose replica ids the device has long given up', async () => {
  const served = new TestServer(app);
  const device = await openReplica({ app, storage: memory(), sync: [memoryTransport({ clock: systemClock, accept: served.accept })] });
  onTestFinished(() => device.close({ discard: true }));
  const bar = await device.open('bar');
  const count = 2 * limits.formerIdsMax;
  for (let csn = 1; csn <= count; csn++) {
    await bar.mutate.sell('cider').until('decided');
    device.goOffline();
    served.space('bar').primary.rollBack(csn < count ? csn : 1, `restore-${csn}`);
    device.goOnline();
    await expect.poll(() => bar.summary().history, { ...PATIENT, interval: 5 }).toBe(`restore-${csn}`);
  }
  expect(bar.conflicts).toHaveLength(count - 1);
});

test('a page that returns from the cache after very many others does not repeat its last update', async () => {
  const stage = await Stage.start(app);
  const office = await (await stage.device('office')).open('bar');
  const browser = new FakeBrowser();
  onTestFinished(() => void vi.unstubAllGlobals());
  let fate: LastWrite | undefined;
  async function visit(offline: boolean) {
    const page = browser.open();
    const storage = unreliable(indexedDb('pages'), () => fate);
    const device = await openReplica({ app, user: 'ann', storage, offline, sync: [server(stage.url, { token: 'ann' })] });
    return { page, device, bar: await device.open('bar') };
  }
  const first = await visit(true);
  await first.bar.mutate.sell('water').until('saved');
  fate = 'unconfirmed';
  const last = first.bar.mutate.sell('tea');
  await first.page.leave();
  fate = undefined;
  const count = 2 * limits.pageEndsMax;
  for (let n = 1; n <= count; n++) {
    const isOffline = n < count - 1;
    if (n === count) await pushOut(office);
    const { device, bar } = await visit(isOffline);
    await bar.mutate.sell('cider').until(isOffline ? 'saved' : 'decided');
    await device.close({ discard: true });
  }
  first.page.comeBack();
  first.device.goOnline();
  await last.until('decided');
  expect(await resultIn(first.bar)).toEqual({ water: 1, tea: 1, cider: count, conflicts: ['maybe-applied'] });
  await first.device.close({ discard: true });
});

test.each([[1_000, undefined], [2_000, true]])('a repeated call says whether it lists all of its %i new IDs', async (count, hasMoreIds) => {
  const stage = await Stage.start(app, { server: { calls: true } });
  const call = async () => (await fetch(`http://127.0.0.1:${stage.port}/sync/call/openTabs`, {
    method: 'POST', body: JSON.stringify({ space: 'bar', args: count }),
    headers: { authorization: 'Bearer till', 'content-type': 'application/json', 'idempotency-key': 'k' },
  })).json();
  await call();
  const repeat = Object(await call());
  expect([repeat.repeated, repeat.ids.length, repeat.hasMoreIds]).toEqual([true, 1_000, hasMoreIds]);
});
