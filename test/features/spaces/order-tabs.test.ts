/** The order of a browser's updates across spaces, if it has several tabs. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { memory, openReplica, tabs, type Replica } from '@oxbow/sdk';
import { server } from '@oxbow/sdk/node';
import { createServer, type OxbowServer } from '@oxbow/server';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { app } from './cards-app.js';

let data = '';
let node: OxbowServer;
let rights: Record<string, 'rw'> = {};
let newTab: () => Promise<Replica<typeof app>>;
const opened: Replica<typeof app>[] = [];

beforeEach(async () => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-order-tabs-'));
  rights = { '*': 'rw' };
  node = createServer({
    app, data, port: 0, logger: { log: () => undefined }, auth: { authorize: async () => ({ user: 'ann', spaces: rights }) },
  });
  const { url } = await node.listen();
  const [browser, storage] = [new MemoryTabs(), memory()];
  newTab = async () => {
    const sync = [server(url, { token: 'ann' }), tabs({ driver: browser.tab((task) => void setTimeout(task)) })];
    const replica = await openReplica({ app, user: 'ann', storage, sync, onReport: () => undefined });
    opened.push(replica);
    return replica;
  };
});
afterEach(async () => {
  for (const replica of opened.splice(0).reverse()) await replica.close({ discard: true });
  await node.close();
  rmSync(data, { recursive: true, force: true });
});

it.each(['a new', 'an older'])('an update of %s tab follows one that waits in a space which that tab never opens', async (age) => {
  const first = await newTab();
  const older = age === 'an older' ? await newTab() : undefined;
  await older?.open('private');
  const work = await first.open('work');
  await work.mutate.put({ id: 'roof', title: 'Roof' }).until('decided');
  first.goOffline();
  const earlier = Array.from({ length: 1_500 }, (_, i) => work.mutate.put({ id: `${i}`, title: '' }));
  earlier.push(work.mutate.send({ to: 'inbox', id: 'lunch', title: 'at twelve' }));
  await earlier.at(-1)?.until('saved');

  const second = older ?? await newTab();
  const later = (await second.open('private')).mutate.send({ to: 'inbox', id: 'lunch', title: 'make it one' });
  await later.until('saved');
  first.goOnline();
  await Promise.all([earlier.at(-1)?.until('decided'), later.until('decided')]);
  expect(await (await first.open('inbox')).read((tx) => tx.card.get('lunch')?.title, { timeoutMs: 60_000 })).toBe('make it one');
});

it('all tabs take an overtaken update back, and it stays overtaken when another tab gets the server', async () => {
  const [first, second] = [await newTab(), await newTab()];
  const [team, home] = [await second.open('team'), await second.open('home')];
  await team.mutate.put({ id: 'roof', title: 'Roof' }).until('decided');
  first.goOffline();
  const older = team.mutate.send({ to: 'home', id: 'lunch', title: 'at twelve' });
  const newer = home.mutate.put({ id: 'lunch', title: 'make it one' });
  rights = { home: 'rw' };
  first.goOnline();
  await newer.until('decided');
  await expect.poll(() => older.outcome).toEqual({ kind: 'rejected', code: 'overtaken' });

  rights = { '*': 'rw' };
  await first.close({ discard: true });
  expect(await older.until('decided')).toEqual({ kind: 'rejected', code: 'overtaken' });
  expect(await home.read((tx) => tx.card.get('lunch')?.title, { timeoutMs: 60_000 })).toBe('make it one');
});
