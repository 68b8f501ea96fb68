/** The app's code gets the stored rows themselves, and still cannot change them. */
import { report, runReport } from '@oxbow/sdk/backend';
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/node';
import { openQuery, query } from '@oxbow/sdk/queries';
import { watch } from '@oxbow/sdk/watch';
import { describe, expect, test } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const order = (id: string) => ({
  id, price: 100, note: '', sizes: [3, 1, 2], buyer: { name: 'Ann' }, due: new Date(5),
  lines: Array.from({ length: 12 }, (_, n) => ({ n })),
  seats: new Map([['ann', { row: 1 }]]), tags: new Set(['new']),
});
type Order = ReturnType<typeof order>;

const CHANGES = [
  'row.price = 1', 'row.added = true', 'delete row.buyer.name', 'Reflect.set(row, "price", 2)',
  'row.sizes.sort()', 'row.lines.pop()', 'row.lines[0].n = 9', 'row.due.setTime(0)',
  'row.seats.get("ann").row = 2', 'row.seats.clear()', 'row.tags.add("old")',
];

/** Each place has a row of its own, so that none relies on another one to have frozen it. */
const PLACES = ['check', 'server.check', 'detail', 'query', 'named query', 'report', 'access', 'watch', 'watched change'];

describe.each([['production', false], ['development', true]])('in %s', (_, dev) => {
  test.each([['strict', '"use strict";'], ['non-strict', '']])('%s code that changes rows in place changes no stored row', async (_, directive) => {
    const changes = CHANGES.map((change) => new Function('row', `${directive} ${change}`));
    const tried = new Set<string>();
    function spoil(row: Order | undefined): true {
      if (row === undefined) return true;
      tried.add(row.id);
      for (const change of changes) {
        try {
          change(row);
        } catch (error) {
          // A change may be refused, but not fail for another reason.
          expect(String(error)).toMatch(/read only|not extensible|Cannot delete|in place/);
        }
      }
      return true;
    }
    const app = defineApp({
      name: 'shop', version: 1,
      tables: { order: table<Order>()({ key: 'id' }) },
      access: { tables: ['order'], from: (space) => space, right: (tx) => spoil(tx.order.get('access')) && 'rw' },
      mutations: {
        add: mutation({
          args: unchecked<string>(), apply: (tx, id) => tx.order.put(order(id), { overwrite: true }),
          server: { authorize: () => true },
        }),
        note: mutation({
          args: unchecked<string>(), apply: (tx, id) => tx.order.update(id, { note: 'seen' }),
          server: { authorize: () => true },
        }),
        checked: mutation({
          check: (tx) => spoil(tx.order.get('check')),
          server: { check: (tx) => spoil(tx.order.get('server.check')) && reject('no') },
          apply: () => undefined,
        }),
        merged: mutation({
          check: (tx) => reject('taken', tx.order.get('detail')),
          apply: () => undefined,
          merge: (_tx, _args, { rejection }) => spoil(rejection.detail as Order) && rejection,
        }),
      },
      queries: { look: query({ run: (tx) => spoil(tx.order.get('named query')) }) },
      reports: {
        look: report({
          map: (tx, _args, emit) => emit('spaces', Number(spoil(tx.order.get('report')))),
          reduce: (a: number, b: number) => a + b,
        }),
      },
    });
    const stage = await Stage.start(app, {
      server: { dev, limits: { historyMs: 60_000 } },
      rightsOf: (user) => ({ '*': user === 'ann' ? 'ask' : 'all' }),
    });
    const filled = await (await stage.device('backend', { dev })).open('shop');
    await Promise.all(PLACES.map((id) => filled.mutate.add(id).until('decided')));
    // After a restart, the server has rows that nothing has frozen yet.
    await stage.restart();

    const named = openQuery(await stage.device('cleo', { dev }), 'look', { spaces: ['shop'] });
    named.subscribe(() => undefined);
    await expect.poll(() => named.get().value, PATIENT).toBe(true);
    await runReport(await stage.device('dan', { dev }), 'look', { spaces: '*' });
    const shop = await (await stage.device('ann', { dev })).open('shop');
    await shop.read((tx) => spoil(tx.order.get('query')));
    expect(await shop.mutate.checked().until('decided')).toMatchObject({ code: 'no' });
    expect(await shop.mutate.merged().until('decided')).toMatchObject({ code: 'taken' });
    for (const { outcome } of shop.conflicts) spoil(Object(outcome).detail);
    const watched = watch(shop, 'order', { startsWith: 'watch' });
    const all = watched.take();
    if (all.kind === 'all') spoil(all.rows[0]);
    await shop.mutate.note('watched change').until('decided');
    const news = watched.take();
    if (news.kind === 'changes') for (const { now } of news.changes) spoil(now);
    expect([...tried].sort()).toEqual([...PLACES].sort());

    const orders = [...PLACES].sort().map(order);
    expect(shop.query((tx) => tx.order.all()).map((row) => ({ ...row, note: '' }))).toEqual(orders);
    // An update stores and sends the whole row as the server has it in memory.
    await Promise.all(PLACES.map((id) => shop.mutate.note(id).until('decided')));
    const fresh = await (await stage.device('ben', { dev })).open('shop');
    expect(await fresh.read((tx) => tx.order.all())).toEqual(orders.map((row) => ({ ...row, note: 'seen' })));
  });
});
