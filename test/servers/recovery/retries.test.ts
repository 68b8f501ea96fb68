/** What the retry of a lost update must know about the history that a plain restore has dropped. */
import type { Space } from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { awaitedMax } from '../../../packages/sdk/src/protocol/data/limits.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { app, valueIn, type App } from './warehouse.js';

async function start() {
  const stage = await Stage.start(app, { server: { limits: { recoveryWaitMs: 0 } } });
  const ann = await stage.device('ann');
  const bob = await stage.device('bob');
  const hers = await ann.open('site');
  const his = await bob.open('site');
  await hers.mutate.set({ id: 'tank', value: 1 }).until('decided');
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
  await correction.until('decided');

  await stage.restore(backup);
  await expect.poll(() => his.conflicts.length, PATIENT).toBe(1);
  await his.conflicts[0]?.retry().until('decided');
  ann.goOnline();

  expect(await mistake.until('decided')).toMatchObject({ code: 'too-late' });
  expect(await valueIn(hers, 'valve')).toBe(34);
});

/** A restore loses Bob's correction of a value that he has seen only in Ann's bundle. */
async function loseCorrection() {
  const { stage, ann, hers, his, backup } = await start();
  ann.goOffline();
  const mistake = hers.mutate.measure(340);
  await mistake.until('saved');
  await stage.stop();
  await his.importBundle(await hers.exportBundle());
  const correction = his.mutate.measure(34);
  await stage.restore(backup);
  await correction.until('decided');
  await stage.restore(backup);
  await expect.poll(() => his.conflicts.length, PATIENT).toBe(1);
  return { stage, ann, hers, his, mistake };
}

async function retryAfterRejections(space: Space<App>): Promise<void> {
  const retry = (value: number) => space.conflicts.find((one) => one.name === 'measure')?.retry(value).until('decided');
  expect(await retry(-1)).toMatchObject({ kind: 'rejected' });
  expect(await retry(-2)).toMatchObject({ kind: 'rejected' });
  expect(await retry(34)).toEqual({ kind: 'applied' });
}

test('an update from a bundle does not overwrite a correction whose first retries were rejected', async () => {
  const { ann, hers, his, mistake } = await loseCorrection();
  await retryAfterRejections(his);
  ann.goOnline();

  expect(await mistake.until('decided')).toMatchObject({ code: 'too-late' });
  expect(await valueIn(hers, 'valve')).toBe(34);
});

test('a lost commit does not overwrite a correction whose first retries were rejected', async () => {
  const { stage, hers, his, backup } = await start();
  await hers.mutate.measure(340).until('decided');
  await his.mutate.measure(34).until('decided');
  await stage.restore(backup);
  for (const space of [hers, his]) await expect.poll(() => space.conflicts.length, PATIENT).toBe(1);
  await retryAfterRejections(his);

  expect(await hers.conflicts[0]?.retry().until('decided')).toMatchObject({ code: 'too-late' });
  expect(await valueIn(hers, 'valve')).toBe(34);
});

test('an author is warned if an update or a retry follows more pending updates than it can name', async () => {
  const { stage, his } = await loseCorrection();
  const warned = () => stage.reports.filter(({ error }) => error.code === 'too-many-seen').map(({ user }) => user);
  for (let value = 0; value < awaitedMax; value++) {
    const device = await stage.device(`guest-${value}`);
    const space = await device.open('site');
    await valueIn(space, 'tank');
    device.goOffline();
    await space.mutate.set({ id: 'tank', value }).until('saved');
    await his.importBundle(await space.exportBundle());
  }
  expect(warned()).toEqual([]);

  await his.conflicts[0]?.retry().until('decided');
  expect(warned()).toEqual(['bob']);

  await his.mutate.set({ id: 'tank', value: 7 }).until('saved');
  expect(warned()).toEqual(['bob', 'bob']);
}, 120_000);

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
  await original.until('decided');
  await stage.restore(backup);
  await expect.poll(() => hers.conflicts.length, PATIENT).toBe(1);
  ann.goOffline();
  const retry = hers.conflicts.find((conflict) => conflict.name === 'add')?.retry(2);

  const his = await (await stage.device('bob')).open('site');
  await (await stage.device('ann')).importUnsynced(file, { signedOnly: false });
  await expect.poll(() => valueIn(his, 'sum'), PATIENT).toBe(1);
  for (let value = 0; value < 40; value++) await his.mutate.set({ id: 'tank', value }).until('decided');
  await stage.restart();
  ann.goOnline();

  expect(await retry?.until('decided')).toMatchObject({ code: 'maybe-applied' });
  expect(await valueIn(hers, 'sum')).toBe(1);
  expect(await hers.conflicts[0]?.retry().until('committed')).toEqual({ kind: 'applied' });
  expect(await valueIn(hers, 'sum')).toBe(3);
});

test('authors are warned if their lost or pending work follows more devices than it can name', async () => {
  const { stage, ann, hers, his, backup } = await start();
  const bystander = await (await stage.device('cid')).open('site');
  for (let value = 0; value <= awaitedMax; value++) {
    const device = await stage.device(`guest-${value}`);
    await (await device.open('site')).mutate.set({ id: 'valve', value }).until('decided');
    await device.close({ discard: true });
  }
  await his.mutate.set({ id: 'valve', value: -1 }).until('decided');
  for (const space of [hers, bystander]) await expect.poll(() => valueIn(space, 'valve'), PATIENT).toBe(-1);
  ann.goOffline();
  hers.mutate.set({ id: 'valve', value: -2 });

  await stage.restore(backup);
  ann.goOnline();

  for (const space of [his, bystander]) await expect.poll(() => valueIn(space, 'valve'), PATIENT).toBe(-2);
  const warned = stage.reports.filter(({ error }) => error.code === 'updates-rolled-back');
  expect(warned.map(({ user }) => user).sort()).toEqual(['ann', 'bob']);
}, 120_000);
