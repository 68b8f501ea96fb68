/** An app can see the order of an object's fields, so all devices must have the same one. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { testServer } from '@oxbow/server/testing';
import { expect, onTestFinished, test } from 'vitest';

type Layout = { id: string; widths: Record<string, number> };

const app = defineApp({
  name: 'layouts', version: 1,
  tables: { layout: table<Layout>()({ key: 'id' }) },
  mutations: {
    put: mutation({ args: unchecked<Layout>(), apply: (tx, layout) => tx.layout.put(layout, { overwrite: true }) }),
    hide: mutation({
      args: unchecked<string>(),
      apply: (tx, name) => tx.layout.update('list', { widths: { ...tx.layout.get('list')?.widths, [name]: 0 } }),
    }),
  },
});

async function start() {
  const server = await testServer({ app, rights: () => ({ team: 'rw' }) });
  onTestFinished(server.close);
  async function device(user: string) {
    const replica = await server.device(user);
    const team = await replica.open('team');
    const live = team.live((tx) => Object.keys(tx.layout.get('list')?.widths ?? {}));
    const screen = { replica, team, columns: live.get() };
    live.subscribe(() => { screen.columns = live.get(); });
    return screen;
  }
  const [ann, bob] = [await device('ann'), await device('bob')];
  ann.team.mutate.put({ id: 'list', widths: { name: 100, age: 50 } });
  await server.settle();
  return { server, device, ann, bob };
}

test('a write that only reorders fields is shown at once, and then on every device', async () => {
  const { server, device, ann, bob } = await start();
  ann.replica.goOffline();
  ann.team.mutate.put({ id: 'list', widths: { age: 50, name: 100 } });
  await expect.poll(() => ann.columns).toEqual(['age', 'name']);
  ann.replica.goOnline();
  await server.settle();
  const newcomer = await device('cid');
  await server.settle();
  for (const { columns } of [ann, bob, newcomer]) expect(columns).toEqual(['age', 'name']);
});

test("a pending edit of the row keeps a teammate's new order", async () => {
  const { server, ann, bob } = await start();
  bob.replica.goOffline();
  bob.team.mutate.hide('age');
  ann.team.mutate.put({ id: 'list', widths: { age: 50, name: 100 } });
  await server.settle();
  bob.replica.goOnline();
  await server.settle();
  for (const { columns } of [ann, bob]) expect(columns).toEqual(['age', 'name']);
});
