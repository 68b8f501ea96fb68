/** Two tabs retry one conflict before either has heard of the other's retry. */
import 'fake-indexeddb/auto';
import { defineApp, defineClient, indexedDb, mutation, reject, table, type Space } from '@oxbow/sdk';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { z } from 'zod';
import { FakeBrowser } from '../../packages/sdk/src/drivers/testing/fake-browser.js';
import { PATIENT, Stage } from '../stage/stage.js';

new FakeBrowser().open();
vi.stubGlobal('WebSocket', WebSocket);

const Shelf = z.object({ id: z.string(), count: z.int() });
const app = defineApp({
  name: 'stock',
  version: 1,
  tables: { shelf: table({ schema: Shelf, key: 'id' }) },
  mutations: {
    fill: mutation({ args: z.int(), apply: (tx, count) => tx.shelf.put({ id: 'nails', count }) }),
    take: mutation({
      args: z.int(),
      ifNeededIsRefused: 'reject',
      check: (tx, count) => (tx.shelf.get('nails')?.count ?? 0) >= count || reject('too-few'),
      apply: (tx, count) => tx.shelf.update('nails', { count: (tx.shelf.get('nails')?.count ?? 0) - count }),
    }),
  },
});

let stores = 0;
const retryIn = (stock: Space<typeof app>) => (stock.conflicts[0] ?? expect.unreachable()).retry();

/** Ben has two tabs, which both list his attempt to take three nails from an empty shelf. */
async function start() {
  const stage = await Stage.start(app);
  const ann = await (await stage.device('ann')).open('stock');
  const store = `stock-${stores++}`;

  async function newTab(name: string) {
    const client = defineClient({
      app, name: `${store}-${name}`, url: stage.url, token: (user) => user, storage: () => indexedDb(store), onReport: () => undefined,
    });
    const replica = await client.open('ben');
    onTestFinished(() => replica.close());
    return replica.open('stock');
  }

  const tabs = [await newTab('first'), await newTab('second')] as const;
  async function mustList(count: number) {
    for (const tab of tabs) await expect.poll(() => [tab.pending().length, tab.conflicts.length], PATIENT).toEqual([0, count]);
  }
  await tabs[0].mutate.take(3).until('committed');
  await mustList(1);
  const fill = (count: number) => ann.mutate.fill(count).until('committed');
  const left = () => ann.read((tx) => tx.shelf.get('nails')?.count);
  const retryInBoth = () => Promise.all(tabs.map(retryIn).map((receipt) => receipt.until('committed')));
  return { stage, tabs, fill, left, mustList, retryInBoth };
}

describe('a conflict that two tabs retry at once', () => {
  test('takes effect once, and both tabs hear that it has', async () => {
    const { fill, left, mustList, retryInBoth } = await start();
    await fill(10);
    expect(await retryInBoth()).toEqual([{ kind: 'applied' }, { kind: 'applied' }]);
    expect(await left()).toBe(7);
    await mustList(0);
  });

  test('is listed once if it is rejected again, and can still be retried', async () => {
    const { fill, left, mustList, retryInBoth } = await start();
    expect(await retryInBoth()).toMatchObject([{ code: 'too-few' }, { code: 'too-few' }]);
    await mustList(1);
    await fill(10);
    await retryInBoth();
    expect(await left()).toBe(7);
    await mustList(0);
  });

  test('takes effect once if a restore loses both retries and the user sends them again', async () => {
    const { stage, tabs, fill, left, mustList, retryInBoth } = await start();
    await fill(10);
    const backup = await stage.backUp();
    await retryInBoth();
    await stage.restore(backup);
    await mustList(2);
    await Promise.all(tabs[0].conflicts.map((conflict) => conflict.retry().until('committed')));
    expect(await left()).toBe(7);
  });

  test('makes two changes if one tab passes other arguments', async () => {
    const { tabs: [first, second], fill, left } = await start();
    await fill(10);
    const [conflict] = second.conflicts;
    if (conflict?.name !== 'take') return expect.unreachable();
    await Promise.all([retryIn(first), conflict.retry(1)].map((receipt) => receipt.until('committed')));
    expect(await left()).toBe(6);
  });
});
