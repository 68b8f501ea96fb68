/** Two tabs retry one conflict before either has heard of the other's retry. */
import 'fake-indexeddb/auto';
import { defineApp, defineClient, indexedDb, mutation, reject, table, type Receipt, type Space } from '@oxbow/sdk';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import * as z from 'zod';
import { FakeBrowser } from '../../../packages/sdk/src/drivers/testing/fake-browser.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

new FakeBrowser().open();
vi.stubGlobal('WebSocket', WebSocket);

const Shelf = z.object({ id: z.string(), count: z.int() });
const countIn = (tx: { shelf: { get(id: string): z.infer<typeof Shelf> | undefined } }) => tx.shelf.get('nails')?.count ?? 0;
const app = defineApp({
  name: 'stock',
  version: 1,
  tables: { shelf: table({ schema: Shelf, key: 'id' }) },
  mutations: {
    fill: mutation({ args: z.int(), apply: (tx, count) => tx.shelf.put({ id: 'nails', count }, { overwrite: true }) }),
    take: mutation({
      args: z.int(),
      ifNeededIsRefused: 'reject',
      check: (tx, count) => countIn(tx) >= count || reject('too-few'),
      apply: (tx, count) => tx.shelf.update('nails', { count: countIn(tx) - count }),
      inverse: (count) => ({ name: 'putBack', args: count }),
    }),
    putBack: mutation({
      args: z.int(),
      apply: (tx, count) => tx.shelf.update('nails', { count: countIn(tx) + count }),
      inverse: (count) => ({ name: 'take', args: count }),
    }),
    takeSome: mutation({
      args: z.int(),
      check: (tx, count) => countIn(tx) >= count,
      apply: (tx, count) => tx.shelf.update('nails', { count: countIn(tx) - count }),
      alternatives: (count) => [count - 1],
      merge: (tx) => (countIn(tx) === 0 ? reject('none') : tx.shelf.update('nails', { count: 0 })),
    }),
  },
});

let stores = 0;
const retryIn = (stock: Space<typeof app>) => retryWith(stock, undefined);
const APPLIED = { kind: 'applied' };
const ALREADY_RETRIED = { kind: 'rejected', code: 'already-retried' };

function retryWith(stock: Space<typeof app>, count: number | undefined) {
  const conflict = stock.conflicts[0] ?? expect.unreachable();
  return conflict.retry(count);
}

const outcomesOf = (receipts: readonly Receipt[]) => Promise.all(receipts.map((receipt) => receipt.until('decided')));

/** Ben has two tabs, which both list his attempt to take three nails from an empty shelf. */
async function start(name: 'take' | 'takeSome' = 'take') {
  const stage = await Stage.start(app);
  const ann = await (await stage.device('ann')).open('stock');
  const store = `stock-${stores++}`;

  async function newTab(name: string) {
    const client = defineClient({
      app, name: `${store}-${name}`, url: stage.url, token: (user) => user, storage: () => indexedDb(store), onReport: () => undefined,
    });
    const replica = await client.open('ben');
    onTestFinished(() => replica.close({ discard: true }));
    return replica.open('stock');
  }

  const tabs = [await newTab('first'), await newTab('second')] as const;
  async function mustList(count: number) {
    for (const tab of tabs) await expect.poll(() => [tab.pending().length, tab.conflicts.length], PATIENT).toEqual([0, count]);
  }
  await tabs[0].mutate[name](3).until('decided');
  await mustList(1);
  const fill = (count: number) => ann.mutate.fill(count).until('decided');
  const left = () => ann.read((tx) => tx.shelf.get('nails')?.count);
  const retryInBoth = () => Promise.all(tabs.map(retryIn).map((receipt) => receipt.until('decided')));

  /** Leaves ten nails on the shelf, and one conflict of this kind in both tabs. */
  async function prepare(kind: string) {
    await fill(10);
    for (const tab of tabs) await expect.poll(() => tab.read(countIn), PATIENT).toBe(10);
    if (kind === 'rejected') return;
    const backup = await stage.backUp();
    tabs[0].conflicts[0]?.dismiss();
    await tabs[0].mutate.take(3).until('decided');
    await stage.restore(backup);
    for (const tab of tabs) await expect.poll(() => tab.conflicts, PATIENT).toMatchObject([{ outcome: { kind } }]);
  }
  return { stage, tabs, fill, left, mustList, prepare, retryInBoth };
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
    await Promise.all(tabs[0].conflicts.map((conflict) => conflict.retry().until('decided')));
    expect(await left()).toBe(7);
  });

  test.each([['alternative', 2], ['merged', 1]])('is listed once if it ends as %s, with the rows that it wrote', async (kind, count) => {
    const { tabs, fill, mustList, retryInBoth } = await start('takeSome');
    await fill(count);
    expect(await retryInBoth()).toMatchObject([{ kind }, { kind }]);
    await mustList(1);
    for (const tab of tabs) expect(tab.conflicts).toMatchObject([{ outcome: { kind }, effects: [{ row: { count: 0 } }] }]);
  });

  test('takes effect once if a restore had lost it, and both retries are rejected at first', async () => {
    const { stage, tabs, fill, left, mustList, retryInBoth } = await start();
    const backup = await stage.backUp();
    tabs[0].conflicts[0]?.dismiss();
    await fill(10);
    await tabs[0].mutate.take(3).until('decided');
    await stage.restore(backup);
    for (const tab of tabs) await expect.poll(() => tab.conflicts, PATIENT).toMatchObject([{ outcome: { kind: 'rolled-back' } }]);
    expect(await retryInBoth()).toMatchObject([{ code: 'too-few' }, { code: 'too-few' }]);
    await mustList(1);
    await fill(10);
    await retryInBoth();
    expect(await left()).toBe(7);
  });
});

describe('a further retry', () => {
  test('runs with other arguments after the first was rejected, or has ended with an alternative', async () => {
    const { tabs: [tab], fill, left } = await start('takeSome');
    expect(await retryWith(tab, 4).until('decided')).toMatchObject({ kind: 'rejected' });
    await fill(2);
    expect(await retryWith(tab, 3).until('committed')).toMatchObject({ kind: 'alternative' });
    await fill(10);
    expect(await retryWith(tab, 1).until('committed')).toEqual(APPLIED);
    expect(await left()).toBe(9);
  });

  test('runs with other arguments after a restore has lost the first', async () => {
    const { stage, tabs: [tab], fill, left, mustList } = await start();
    await fill(10);
    const backup = await stage.backUp();
    await retryWith(tab, 1).until('decided');
    await stage.restore(backup);
    await mustList(1);
    expect(await retryWith(tab, 2).until('committed')).toEqual(APPLIED);
    expect(await left()).toBe(8);
  });

  test('runs beside its original if both had taken effect before a restore lost them', async () => {
    const { stage, tabs: [tab], fill, left, mustList } = await start('takeSome');
    tab.conflicts[0]?.dismiss();
    await fill(2);
    const backup = await stage.backUp();
    expect(await tab.mutate.takeSome(3).until('committed')).toMatchObject({ kind: 'alternative' });
    await fill(10);
    await retryIn(tab).until('decided');
    await stage.restore(backup);
    await mustList(2);
    await fill(10);
    expect(await outcomesOf(tab.conflicts.map((conflict) => conflict.retry()))).toEqual([APPLIED, APPLIED]);
    expect(await left()).toBe(4);
  });
});

describe.each(['rejected', 'rolled-back'])('a %s conflict', (kind) => {
  test.each([[undefined, 3, 7], [1, 1, 9]])('takes effect once if two tabs retry it with %s and %s', async (one, other, rest) => {
    const { tabs: [first, second], left, mustList, prepare } = await start();
    await prepare(kind);
    expect(await outcomesOf([retryWith(first, one), retryWith(second, other)])).toEqual([APPLIED, APPLIED]);
    expect(await left()).toBe(rest);
    await mustList(0);
  });

  test.each([[undefined, 1, 7], [1, undefined, 9], [1, 2, 9]])('lists the second of two retries with %s and %s, which the user can still send', async (one, other, rest) => {
    const { tabs: [first, second], left, mustList, prepare } = await start();
    await prepare(kind);
    expect(await outcomesOf([retryWith(first, one), retryWith(second, other)])).toEqual([APPLIED, ALREADY_RETRIED]);
    expect(await left()).toBe(rest);
    await mustList(1);
    expect(await outcomesOf([first, second].map(retryIn))).toEqual([APPLIED, APPLIED]);
    expect(await left()).toBe(rest - (other ?? 3));
  });

  test('is undone once if two tabs each undo their own pending retry', async () => {
    const { tabs, left, prepare } = await start();
    await prepare(kind);
    const undos = tabs.map((tab) => retryIn(tab).undo());
    const outcomes = await outcomesOf(undos);
    expect(await left()).toBe(10);
    expect(outcomes).toEqual([APPLIED, ALREADY_RETRIED]);
  });
});

test('an update that two tabs each undo and redo at once stands once', async () => {
  const { tabs, fill, left } = await start();
  await fill(10);
  const taken = tabs[0].mutate.take(3);
  await taken.until('decided');
  await expect.poll(() => tabs[1].receipt(taken.id)?.stage, PATIENT).toBe('committed');
  const undos = tabs.map((tab) => (tab.receipt(taken.id) ?? expect.unreachable()).undo());
  expect(await outcomesOf(undos.map((undo) => undo.undo()))).toEqual([APPLIED, ALREADY_RETRIED]);
  await expect.poll(left, PATIENT).toBe(7);
});
