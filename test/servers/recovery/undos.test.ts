/** An update is undone once, even if a restore or a copy has changed its id or that of an undo. */
import { file } from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { UNDOS_MAX } from '../../../packages/server/src/space/ledger/first-ids.js';
import { copyData } from '../../shared/stage/copy-data.js';
import { Stage } from '../../shared/stage/stage.js';
import { app, valueIn } from './warehouse.js';

test('an update that has returned by a file is undone once if its importer and its author both undo it', async () => {
  const stage = await Stage.start(app, { server: { limits: { recoveryWaitMs: 0 } } });
  const ann = await stage.device('ann');
  const hers = await ann.open('site');
  await hers.mutate.set({ id: 'tank', value: 1 }).until('decided');
  const backup = await stage.backUp();
  ann.goOffline();
  const added = hers.mutate.add(5);
  await added.until('saved');
  const exported = await ann.exportUnsynced();
  await stage.restore(backup);

  const importer = await stage.device('ann');
  const site = await importer.open('site');
  await valueIn(site, 'tank');
  await importer.importUnsynced(exported, { signedOnly: false });
  const [imported] = site.pending().map(({ id }) => site.receipt(id));
  await imported?.until('decided');
  expect(await imported?.undo().until('committed')).toMatchObject({ kind: 'applied' });
  const undo = added.undo();
  ann.goOnline();

  expect(await undo.until('committed')).toMatchObject({ kind: 'applied' });
  expect(await valueIn(hers, 'sum')).toBe(0);
});

test('a reissued undo is left to its author if the server has forgotten the undo of a copy', async () => {
  const stage = await Stage.start(app, { server: { limits: { keptEntriesMax: 4 } } });
  const openIn = (folder: string) => stage.device('ann', { storage: file(stage.path(folder)) });
  const first = await openIn('laptop');
  const added = (await first.open('site')).mutate.add(5);
  await added.until('decided');
  await first.close({ discard: true });
  copyData(stage.path('laptop'), stage.path('copy'));

  const copy = await openIn('copy');
  copy.goOffline();
  const late = await copy.open('site');
  // The undo gets a number that the laptop never uses, so the copy has no doubt about it.
  for (const value of [1, 2]) late.mutate.set({ id: 'tank', value });
  const undo = late.receipt(added.id)?.undo();
  await (await (await openIn('laptop')).open('site')).receipt(added.id)?.undo().until('decided');
  const his = await (await stage.device('bob')).open('site');
  const undos = Array.from({ length: UNDOS_MAX + 100 }, () => his.mutate.add(1).undo());
  await undos.at(-1)?.until('decided');
  await stage.restart();
  copy.goOnline();

  expect(await undo?.until('decided')).toMatchObject({ code: 'maybe-applied' });
  expect(await valueIn(late, 'sum')).toBe(0);
  expect(await late.conflicts.at(-1)?.retry().until('committed')).toEqual({ kind: 'applied' });
}, 120_000);
