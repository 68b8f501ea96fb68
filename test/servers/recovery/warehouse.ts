/** A warehouse that counts up invoice numbers and reads its prices from another space. */
import { coordination, enqueue } from '@oxbow/sdk/backend';
import { defineApp, memory, mutation, table, unchecked, type Space } from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { PATIENT, Stage, type ServerKind } from '../../shared/stage/stage.js';

export const app = defineApp({
  name: 'warehouse', version: 1,
  tables: {
    ...coordination.tables,
    cell: table<{ id: string; value: number }>()({ key: 'id' }),
    invoice: table<{ id: string; number: number; cents: number }>()({ key: 'id' }),
  },
  mutations: {
    ...coordination.mutations,
    set: mutation({ args: unchecked<{ id: string; value: number }>(), apply: (tx, cell) => tx.cell.put(cell, { overwrite: true }) }),
    measure: mutation({
      args: unchecked<number>(), check: (_tx, value) => value >= 0,
      apply: (tx, value) => tx.cell.put({ id: 'valve', value }, { overwrite: true }),
    }),
    change: mutation({ args: unchecked<{ id: string; value: number }>(), apply: (tx, { id, value }) => void tx.cell.update(id, { value }) }),
    clear: mutation({ args: unchecked<null>(), apply: (tx) => tx.cell.all().forEach(({ id }) => tx.cell.delete(id)) }),
    setThere: mutation({
      args: unchecked<{ space: string; id: string; value: number }>(), spaces: ({ space }) => [space],
      apply: (tx, { space, ...cell }) => tx.in(space).cell.put(cell, { overwrite: true }),
    }),
    add: mutation({
      args: unchecked<number>(), inverse: (by) => ({ name: 'add', args: -by }),
      apply: (tx, by) => tx.cell.put({ id: 'sum', value: (tx.cell.get('sum')?.value ?? 0) + by }),
    }),
    addThere: mutation({
      args: unchecked<string>(), spaces: (space) => [space],
      apply: (tx, space) => tx.in(space).cell.put({ id: 'sum', value: (tx.in(space).cell.get('sum')?.value ?? 0) + 1 }),
    }),
    sell: mutation({
      args: unchecked<string>(), spaces: () => ['prices'],
      apply: (tx, id) => {
        const number = (tx.cell.get('last')?.value ?? 0) + 1;
        tx.cell.put({ id: 'last', value: number });
        tx.invoice.put({ id, number, cents: tx.in('prices').cell.all().reduce((sum, { value }) => sum + value, 0) }, { overwrite: true });
      },
    }),
    orderThere: mutation({ args: z.string(), spaces: () => ['jobs'], apply: (tx, kind) => enqueue(tx.in('jobs'), kind) }),
    order: mutation({ description: 'Adds a job.', args: z.string(), apply: (tx, kind) => enqueue(tx, kind) }),
  },
});
export type App = typeof app;

export const valueIn = (space: Space<App>, id: string) => space.read((tx) => tx.cell.get(id)?.value, { timeoutMs: PATIENT.timeout });
const invoicesIn = (space: Space<App>) => space.read((tx) => tx.invoice.all(), { timeoutMs: PATIENT.timeout });

export const callOverHttp = ({ port }: Stage<App>, space: string) => fetch(`http://127.0.0.1:${port}/sync/call/order`, {
  method: 'POST', body: JSON.stringify({ space, args: 'mail' }),
  headers: { 'authorization': 'Bearer till', 'content-type': 'application/json', 'idempotency-key': 'first' },
});

/** Ann has only the prices open, Bob both spaces, and Cid only the shop. */
async function loseDay(kind: ServerKind) {
  const stage = await Stage.start(app, { kind, server: { calls: true } });
  const stores = new Map(['ann', 'bob', 'cid'].map((user) => [user, memory()]));
  const arrive = async (user: string) => {
    const device = await stage.device(user, { storage: stores.get(user) ?? memory() });
    if (user === 'bob') await valueIn(await device.open('prices'), 'bolt');
    const space = await device.open(user === 'ann' ? 'prices' : 'shop');
    await valueIn(space, 'bolt');
    return { device, space };
  };
  const backup = await stage.backUp();
  const [ann, bob, cid] = [await arrive('ann'), await arrive('bob'), await arrive('cid')];
  for (const round of [1, 2, 3]) {
    await ann.space.mutate.set({ id: round === 2 ? 'nut' : 'bolt', value: 100 * round }).until('decided');
    await bob.space.mutate.sell(`bob ${round}`).until('decided');
    await cid.space.mutate.sell(`cid ${round}`).until('decided');
  }
  const invoices = await invoicesIn(bob.space);
  for (const { device } of [ann, bob, cid]) await device.close({ discard: true });
  await stage.restore(backup, '--recover', '--hold');
  return { stage, arrive, invoices, recovery: (command: string) => stage.oxbow('recovery', command, ...stage.accessFlags) };
}

export function testWarehouse(kind: ServerKind, orders: readonly string[]): void {
  test.each(orders)(`on ${kind}, held work lets the warehouse come back exactly if %s return in this order`, async (order) => {
    const { stage, arrive, invoices, recovery } = await loseDay(kind);
    const { space: shop } = await arrive('dan');
    const newSale = shop.mutate.sell('dan');
    await expect.poll(() => shop.health.stalled?.code, PATIENT).toBe('recovery-waits');
    expect(shop.health.recovery).toMatchObject({ holdsNewWork: true });
    const { status, headers } = await callOverHttp(stage, 'shop');
    expect([status, headers.has('retry-after')]).toEqual([503, true]);

    const spaces = [];
    for (const user of order.split(' ')) {
      const { space } = await arrive(user);
      await expect.poll(() => space.health.pending === 0 || space.health.stalled !== undefined, PATIENT).toBe(true);
      spaces.push(space);
    }
    await expect.poll(async () => (await invoicesIn(shop)).length, PATIENT).toBe(invoices.length);
    expect(await invoicesIn(shop)).toEqual(invoices);

    await recovery('end');
    await newSale.until('decided');
    expect(await valueIn(shop, 'last')).toBe(invoices.length + 1);
    expect(spaces.flatMap(({ conflicts }) => conflicts)).toEqual([]);
    await expect.poll(() => shop.health.recovery, PATIENT).toBeUndefined();
    await stage.restart();
    expect(await recovery('status')).toContain('The waiting period ended');
  });

  test(`on ${kind}, each invoice that a missing device has changed is listed for its author`, async () => {
    const { arrive, recovery } = await loseDay(kind);
    const [, { space: shop }] = [await arrive('ann'), await arrive('bob')];
    await expect.poll(() => recovery('status'), PATIENT).toContain('"cid" in shop');
    await recovery('end');
    await expect.poll(() => shop.health.pending, PATIENT).toBe(0);

    expect(shop.conflicts).toMatchObject(['bob 2', 'bob 3'].map((args) => ({ args, changed: 'result', outcome: { kind: 'unknown' } })));
    expect(await recovery('status')).toMatch(/2 came back differently.*\n {2}sell by "bob" in shop/);
    for (const conflict of shop.conflicts) await conflict.retry().until('decided');
    expect([await valueIn(shop, 'last'), shop.conflicts]).toEqual([3, []]);
  });
}
