/** What the retry of a lost update must know about the history that a plain restore has dropped. */
import { expect, test } from 'vitest';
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
