/** `space.right`, `replica.spaces` and `reauthorize`, with a real server and its `authorize`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { memory, openReplica, server, tabs, type OpenOptions } from '@oxbow/sdk/node';
import { createServer, silentLogger, type OxbowServer } from '@oxbow/server';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import type { Claims } from '../../../packages/server/src/clients/outputs.js';
import { app } from './cards-app.js';

const WAIT = { timeout: 20_000, interval: 10 };
let data = '';
let url = '';
let node: OxbowServer;
let rights: Record<string, Claims['spaces'] | undefined>;
/** `authorize` has read the rights, and answers when this is resolved. */
let answering: Promise<void> | undefined;
let calls = 0;
let started: { close(): Promise<void> }[] = [];

beforeEach(async () => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-rights-'));
  [rights, answering, calls] = [{ boss: { '*': 'rw' } }, undefined, 0];
  const authorize = async (user = '') => {
    const spaces = rights[user];
    calls += 1;
    await answering;
    return spaces && { user, spaces };
  };
  node = createServer({ app, data, port: 0, auth: { authorize }, logger: silentLogger });
  ({ url } = await node.listen());
  started = [node];
});
afterEach(async () => {
  for (const one of started.reverse()) await one.close();
  rmSync(data, { recursive: true, force: true });
});

async function device(user: string, { sync = [], ...options }: Partial<OpenOptions<typeof app>> = {}) {
  const replica = await openReplica({
    app, user, storage: memory(), onReport: () => undefined, ...options,
    sync: [server(url, { token: user }), ...sync],
  });
  started.push({ close: () => replica.close({ discard: true }) });
  return replica;
}

async function fill(...names: string[]): Promise<void> {
  const boss = await device('boss');
  await Promise.all(names.map(async (name) =>
    (await boss.open(name)).mutate.put({ id: 'card', title: name }).until('decided')));
}

it('all tabs show a changed right and can list spaces, and the right is known offline', async () => {
  await fill('a', 'b');
  rights['ann'] = { a: 'rw' };
  const [browser, storage] = [new MemoryTabs(), memory()];
  const tab = () => device('ann', { storage, sync: [tabs({ driver: browser.tab((task) => void setTimeout(task)) })] });
  const both = [await tab(), await tab()];
  const spaces = await Promise.all(both.map((one) => one.open('a')));
  const shown = () => spaces.map(({ right, health }) => [right, health.csn]);
  await expect.poll(shown, WAIT).toEqual([['rw', 1], ['rw', 1]]);
  for (const one of both) expect(await one.spaces('*', { timeoutMs: WAIT.timeout })).toEqual({ names: ['a'], next: undefined });

  rights['ann'] = { '*': 'r' };
  await node.reauthorize('ann');
  for (const one of both) expect((await one.spaces('*', { timeoutMs: WAIT.timeout })).names).toEqual(['a', 'b']);
  await expect.poll(shown, WAIT).toEqual([['r', 1], ['r', 1]]);

  for (const one of both.reverse()) await one.close({ discard: true });
  const reloaded = await device('ann', { storage, offline: true });
  expect((await reloaded.open('a')).right).toBe('r');
  await expect(reloaded.spaces('*')).rejects.toMatchObject({ code: 'list-unavailable' });
});

it('a right that ends takes the rows but not the waiting update, which is sent when it returns', async () => {
  await fill('a');
  rights['ann'] = { a: 'rw' };
  const space = await (await device('ann')).open('a');
  const ids = () => space.query((tx) => tx.card.all().map(({ id }) => id));
  await expect.poll(ids, WAIT).toEqual(['card']);
  rights['ann'] = { other: 'rw' };
  await node.reauthorize('ann');
  const receipt = space.mutate.put({ id: 'own', title: '' });
  await expect.poll(() => [ids(), space.right, space.health.stalled?.code], WAIT)
    .toEqual([['own'], undefined, 'access-ended']);
  rights['ann'] = { a: 'rw' };
  await node.reauthorize('ann');
  expect(await receipt.until('committed')).toMatchObject({ kind: 'applied' });
  expect([ids(), space.right]).toEqual([['card', 'own'], 'rw']);
});

it('a user whom authorize refuses now is disconnected, and the device keeps its rows', async () => {
  await fill('a');
  rights['ann'] = { a: 'r' };
  const space = await (await device('ann')).open('a');
  await expect.poll(() => space.health.csn, WAIT).toBe(1);
  rights['ann'] = undefined;
  await node.reauthorize('ann');
  await expect.poll(() => space.health.links[0]?.code, WAIT).toBe('token-invalid');
  expect(space.query((tx) => tx.card.all())).toHaveLength(1);
  await expect(node.reauthorize('')).rejects.toMatchObject({ code: 'bad-argument' });
});

it('a client that is just connecting does not get the rights from before reauthorize', async () => {
  rights['ann'] = { a: 'rw' };
  let answer = (): void => undefined;
  answering = new Promise((resolve) => (answer = resolve));
  const space = await (await device('ann')).open('a', { wait: false });
  await expect.poll(() => calls, WAIT).toBe(1);
  rights['ann'] = { a: 'r' };
  await node.reauthorize('ann');
  answer();
  await expect.poll(() => space.right, WAIT).toBeDefined();
  expect(space.right).toBe('r');
});

it('a wrong argument of replica.spaces is refused before anything is sent', async () => {
  const boss = await device('boss');
  for (const [pattern, options] of [['a b', {}], ['*', { limit: 501 }], ['*', { after: 'é' }]] as const) {
    await expect(boss.spaces(pattern, options)).rejects.toMatchObject({ code: 'bad-argument' });
  }
});
