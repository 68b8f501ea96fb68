/** What the retry of a lost update must know about the history that a plain restore has dropped. */
import { expect, test } from 'vitest';
import { awaitedMax } from '../../packages/sdk/src/protocol/data/limits.js';
import { PATIENT, Stage } from '../stage/stage.js';
import { app, valueIn } from './warehouse.js';

async function start() {
  const stage = await Stage.start(app, { server: { limits: { recoveryWaitMs: 0 } } });
  const ann = await stage.device('ann');
  const bob = await stage.device('bob');
  const hers = await ann.open('site');
  const his = await bob.open('site');
  await hers.mutate.set({ id: 'tank', value: 1 }).until('committed');
  await expect.poll(() => valueIn(his, 'tank'), PATIENT).toBe(1);
  return { stage, ann, bob, hers, his, backup: await stage.backUp() };
}

test('a latecomer does not overwrite a retried correction whose author had seen it only in a bundle', async () => {
  const { stage, ann, hers, his, backup } = await start();
  await stage.stop();
  const mistake = hers.mutate.set({ id: 'valve', value: 340 });
  await mistake.until('saved');
  await his.importBundle(await hers.exportBundle());
  const correction = his.mutate.set({ id: 'valve', value: 34 });
  ann.goOffline();
  await stage.restore(backup);
  await correction.until('committed');

  await stage.restore(backup);
  await expect.poll(() => his.conflicts.length, PATIENT).toBe(1);
  await his.conflicts[0]?.retry().until('committed');
  ann.goOnline();

  expect(await mistake.until('committed')).toMatchObject({ code: 'too-late' });
  expect(await valueIn(hers, 'valve')).toBe(34);
});

test('a retry with other arguments is left to its author if a file has brought its original back long ago', async () => {
  const stage = await Stage.start(app, { server: { limits: { keptEntriesMax: 4 } } });
  const backup = await stage.backUp();
  await stage.stop();
  // The file is written before the first sync, so its update returns under its first ID.
  const ann = await stage.device('ann');
  const hers = await ann.open('site');
  const original = hers.mutate.add(1);
  await original.until('saved');
  const file = await ann.exportUnsynced();
  await stage.restart();
  await original.until('committed');
  await stage.restore(backup);
  await expect.poll(() => hers.conflicts.length, PATIENT).toBe(1);
  ann.goOffline();
  const retry = hers.conflicts.find((conflict) => conflict.name === 'add')?.retry(2);

  const his = await (await stage.device('bob')).open('site');
  await (await stage.device('ann')).importUnsynced(file);
  await expect.poll(() => valueIn(his, 'sum'), PATIENT).toBe(1);
  for (let value = 0; value < 40; value++) await his.mutate.set({ id: 'tank', value }).until('committed');
  await stage.restart();
  ann.goOnline();

  expect(await retry?.until('committed')).toMatchObject({ code: 'maybe-applied' });
  expect(await valueIn(hers, 'sum')).toBe(1);
  expect(await hers.conflicts[0]?.retry().until('committed')).toEqual({ kind: 'applied' });
  expect(await valueIn(hers, 'sum')).toBe(3);
});

test('authors are warned if their lost or pending work follows more devices than it can name', async () => {
  const { stage, ann, hers, his, backup } = await start();
  const bystander = await (await stage.device('cid')).open('site');
  for (let value = 0; value <= awaitedMax; value++) {
    const device = await stage.device(`guest-${value}`);
    await (await device.open('site')).mutate.set({ id: 'valve', value }).until('committed');
    await device.close();
  }
  await his.mutate.set({ id: 'valve', value: -1 }).until('committed');
  for (const space of [hers, bystander]) await expect.poll(() => valueIn(space, 'valve'), PATIENT).toBe(-1);
  ann.goOffline();
  hers.mutate.set({ id: 'valve', value: -2 });

  await stage.restore(backup);
  ann.goOnline();

  for (const space of [his, bystander]) await expect.poll(() => valueIn(space, 'valve'), PATIENT).toBe(-2);
  const warned = stage.reports.filter(({ error }) => error.code === 'updates-rolled-back');
  expect(warned.map(({ user }) => user).sort()).toEqual(['ann', 'bob']);
}, 120_000);
