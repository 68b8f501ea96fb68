/** An update is undone once, even if a restore has given it different ids on two devices. */
import { expect, test } from 'vitest';
import { Stage } from '../stage/stage.js';
import { app, valueIn } from './warehouse.js';

test('an update that has returned by a file is undone once if its importer and its author both undo it', async () => {
  const stage = await Stage.start(app, { server: { limits: { recoveryWaitMs: 0 } } });
  const ann = await stage.device('ann');
  const hers = await ann.open('site');
  await hers.mutate.set({ id: 'tank', value: 1 }).until('committed');
  const backup = await stage.backUp();
  ann.goOffline();
  const added = hers.mutate.add(5);
  await added.until('saved');
  const file = await ann.exportUnsynced();
  await stage.restore(backup);

  const importer = await stage.device('ann');
  const site = await importer.open('site');
  await valueIn(site, 'tank');
  await importer.importUnsynced(file);
  const [imported] = site.pending().map(({ id }) => site.receipt(id));
  await imported?.until('committed');
  expect(await imported?.undo().until('committed')).toMatchObject({ kind: 'applied' });
  const undo = added.undo();
  ann.goOnline();

  expect(await undo.until('committed')).toMatchObject({ kind: 'applied' });
  expect(await valueIn(hers, 'sum')).toBe(0);
});
