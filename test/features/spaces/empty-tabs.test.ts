import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server, tabs } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { app } from './cards-app.js';

test('a second tab can read a space to which nobody has written, and then the first commit of another device', async () => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-empty-'));
  const node = createServer({ app, data, port: 0, auth: { devAuth: true }, logger: silentLogger });
  const { url } = await node.listen();
  onTestFinished(() => node.close().then(() => rmSync(data, { recursive: true })));
  const open = async (locks = new MemoryTabs(), storage = memory()) => {
    const sync = [server(url, { token: 'dev:ann' }), tabs({ driver: locks.tab((task) => void setImmediate(task)) })];
    const replica = await openReplica({ app, user: 'ann', storage, sync });
    onTestFinished(() => replica.close({ discard: true }));
    return replica.open('team');
  };
  const [locks, storage] = [new MemoryTabs(), memory()];
  const [, second, other] = [await open(locks, storage), await open(locks, storage), await open()];
  const count = (): Promise<number> => second.read((tx) => tx.card.all().length, { timeoutMs: 60_000 });
  expect(await count()).toBe(0);
  await other.mutate.put({ id: 'a', title: 'a' }).until('decided');
  expect(await count()).toBe(1);
});
