// @vitest-environment happy-dom
import { expect, it, onTestFinished, vi } from 'vitest';
import { defineApp, memory, mutation, openReplica, table, unchecked } from '../index.js';
import { useUnfinished } from './index.js';
import { newPage, probe, settled } from './testing/page.js';

const app = defineApp({
  name: 'notes', version: 1,
  tables: { note: table<{ id: string }>()({ key: 'id' }) },
  mutations: { put: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.note.put({ id }) }) },
});

it('useUnfinished shows the stalled work of a space that is closed', async () => {
  const replica = await openReplica({ app, storage: memory(), offline: true });
  onTestFinished(() => replica.close());
  const page = newPage();
  onTestFinished(() => page.unmount());
  const { element, seen } = probe(() => useUnfinished(replica));
  await page.show(element({}));
  expect(seen.at(-1)).toEqual([]);

  const team = await replica.open('team');
  team.mutate.put('a');
  team.close();
  await vi.waitFor(async () => {
    await settled();
    expect(seen.at(-1)).toMatchObject([{ space: 'team', pending: 1, stalled: { code: 'offline' } }]);
  }, { timeout: 20_000 });
});
