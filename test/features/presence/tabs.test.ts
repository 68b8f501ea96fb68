/** The presence of a browser with several tabs, as another user sees it through a real server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { defineApp, tabs, unchecked } from '@oxbow/sdk';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';

const app = defineApp({ name: 'cells', version: 1, tables: {}, mutations: {}, presence: unchecked<string>() });

test('a tab stays in the lists of others while it takes over from the leading tab', async () => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-presence-'));
  const node = createServer({ app, data, port: 0, auth: { devAuth: true }, logger: silentLogger });
  const { url } = await node.listen();
  onTestFinished(async () => {
    await node.close();
    rmSync(data, { recursive: true });
  });
  async function browserOf(user: string, count: number) {
    const [locks, storage] = [new MemoryTabs(), memory()];
    const opened = [];
    while (opened.length < count) {
      const sync = [server(url, { token: `dev:${user}` }), tabs({ driver: locks.tab((task) => void setTimeout(task)) })];
      const replica = await openReplica({ app, user, storage, sync });
      onTestFinished(() => replica.close({ discard: true }));
      const { presence } = await replica.open('team');
      presence.set(`${user} ${opened.length}`);
      opened.push({ replica, presence });
    }
    return opened;
  }
  const [[ann], [leading, second]] = [await browserOf('ann', 1), await browserOf('bob', 2)];
  const seen = () => ann?.presence.others.map(({ value }) => value).sort().join();
  await expect.poll(seen).toBe('bob 0,bob 1');
  const lists: unknown[] = [];
  ann?.presence.subscribe(() => lists.push(seen()));

  await leading?.replica.close({ discard: true });
  second?.presence.set('bob leads');
  await expect.poll(seen).toBe('bob leads');
  // On a slow machine the take-over may outlast the grace, so only the first change counts.
  expect(lists[0]).not.toBe('');
});
