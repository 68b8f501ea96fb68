import { defineApp, memory, mutation, openReplica, table, tabs } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { PATIENT } from '../../shared/stage/stage.js';

const app = defineApp({
  name: 'notes',
  version: 1,
  tables: { note: table<{ id: string }>()({ key: 'id' }) },
  mutations: {
    send: mutation({ spaces: () => ['outbox'], apply: (tx) => tx.in('outbox').note.put({ id: 'a' }, { overwrite: true }) }),
  },
});

test('a tab that takes over reports no failure of a pending update that uses another space', async () => {
  const browser = new MemoryTabs();
  const storage = memory();
  const reports: string[] = [];
  async function openTab() {
    const replica = await openReplica({
      app, storage, dev: false, sync: [tabs({ driver: browser.tab((task) => void setTimeout(task)) })], onReport: ({ code }) => reports.push(code),
    });
    onTestFinished(() => replica.close({ discard: true }));
    return { replica, home: await replica.open('home') };
  }
  const first = await openTab();
  const second = await openTab();
  await first.home.mutate.send().until('saved');
  await expect.poll(() => second.home.pending(), PATIENT).toHaveLength(1);

  await first.replica.close({ discard: true });
  await second.home.mutate.send().until('saved');
  expect(second.home.pending().map(({ outcome }) => outcome.kind)).toEqual(['applied', 'applied']);
  expect(reports).toEqual([]);
});
