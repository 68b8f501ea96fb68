/** Whether the device or the server answers a named query, and what it shows if neither can. */
import { expect, test } from 'vitest';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { keepOffline } from '@oxbow/sdk/offline';
import { openQuery, query } from '@oxbow/sdk/queries';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const appThat = (notesRun = (): unknown => undefined) => defineApp({
  name: 'wiki', version: 1,
  tables: { page: table<{ readonly id: string }>()({ key: 'id' }) },
  mutations: {
    put: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.page.put({ id }, { overwrite: true }) }),
    list: mutation({ args: unchecked<string>(), spaces: () => ['search'], apply: (tx, id) => tx.in('search').page.put({ id }, { overwrite: true }) }),
  },
  queries: {
    ids: query({
      run: (tx) => {
        notesRun();
        if (tx.page.get('broken') !== undefined) throw new Error('A page is broken.');
        return tx.page.all().map(({ id }) => id);
      },
    }),
  },
});

async function start() {
  const stage = await Stage.start(appThat());
  const anns = await (await stage.device('ann')).open('search');
  const put = (id: string) => anns.mutate.put(id).until('decided');
  await put('a');
  let runs = 0;
  const bob = await stage.device('bob', { app: appThat(() => runs++) });
  const live = openQuery(bob, 'ids', { spaces: ['search'] });
  const shows = (state: object) => expect.poll(() => live.get(), PATIENT).toMatchObject(state);
  await shows({ value: ['a'] });
  return { stage, put, bob, live, shows, runsOnDevice: () => runs };
}

test('a query stays on the server while its space is downloaded, and moves when the app opens it', async () => {
  const { put, bob, shows, runsOnDevice } = await start();
  const download = keepOffline(bob, ['search']);
  await download.whenCurrent();
  await (await bob.open('home')).mutate.list('b').until('decided');
  await put('c');
  await download.whenCurrent();
  await shows({ value: ['a', 'b', 'c'] });
  expect(runsOnDevice()).toBe(0);
  await bob.open('search');
  await expect.poll(runsOnDevice, PATIENT).toBeGreaterThan(0);
});

test.each([
  ['no rows', ['mine']], ['older rows', ['a', 'mine']],
])('a query shows what the user writes offline from another space, if the device has %s', async (rows, value) => {
  const { put, bob, live, shows } = await start();
  if (rows === 'older rows') {
    const download = keepOffline(bob, ['search']);
    await download.whenCurrent();
    download.stop();
  }
  await put('b');
  await shows({ value: ['a', 'b'] });
  bob.goOffline();
  const [home] = await Promise.all([bob.open('home'), bob.open('search')]);
  await shows({ value: ['a', 'b'], missing: ['search'] });
  home.mutate.list('mine');
  expect(live.get().value).toEqual(value);
  bob.goOnline();
  await shows({ value: ['a', 'b', 'mine'], missing: [] });
});

test('a query that the server has refused does not go back to older rows on the device', async () => {
  const { put, bob, live, shows } = await start();
  const download = keepOffline(bob, ['search']);
  await download.whenCurrent();
  download.stop();
  await put('b');
  await shows({ value: ['a', 'b'] });
  await put('broken');
  await shows({ value: undefined, error: { code: 'query-failed' } });
  bob.goOffline();
  const search = await bob.open('search');
  expect(live.get()).toMatchObject({ value: undefined, missing: ['search'] });
  search.mutate.put('mine');
  expect(live.get().value).toEqual(['a', 'mine']);
});

test('a query is not loading during further attempts to reach a server that is down', async () => {
  const { stage, bob, live, shows } = await start();
  await stage.stop();
  await shows({ missing: ['search'], loading: false });
  const home = await bob.open('home');
  const duringAttempts: boolean[] = [];
  home.health.subscribe(() => {
    if (home.health.links[0]?.state === 'connecting') duringAttempts.push(live.get().loading);
  });
  await expect.poll(() => duringAttempts.length, PATIENT).toBeGreaterThan(0);
  expect(duringAttempts).not.toContain(true);
  await stage.restart();
  await shows({ missing: [] });
});
