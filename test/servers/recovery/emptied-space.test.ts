/** A backup may lack a space, so that a device knows its new history without having any commit. */
import { tabs } from '@oxbow/sdk';
import { memory } from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { app, valueIn } from './warehouse.js';

test('after a second restore, a latecomer is told that it replaces the work of a tab that took over', async () => {
  const stage = await Stage.start(app);
  const backup = await stage.backUp();
  const browser = new MemoryTabs();
  const storage = memory();
  const openTab = () =>
    stage.device('bob', { storage, sync: [tabs({ driver: browser.tab((task) => void setTimeout(task)) })] });
  const ann = await stage.device('ann');
  const hers = await ann.open('site');
  await hers.mutate.set({ id: 'pump', value: 1 }).until('decided');
  ann.goOffline();
  const firstTab = await openTab();
  const first = await firstTab.open('site');
  expect(await valueIn(first, 'pump')).toBe(1);

  await stage.restore(backup, '--recover');
  await expect.poll(() => first.query((tx) => tx.cell.all()), PATIENT).toEqual([]);
  const second = await (await openTab()).open('site');
  await valueIn(second, 'pump');
  await stage.stop();
  await firstTab.close();
  const correction = second.mutate.set({ id: 'pump', value: 2 });
  await correction.until('saved');

  await stage.restore(backup, '--recover');
  await correction.until('decided');
  ann.goOnline();

  await expect.poll(() => valueIn(second, 'pump'), PATIENT).toBe(1);
  await expect.poll(() => hers.conflicts).toMatchObject([{ args: { id: 'pump' }, changed: 'order' }]);
});
