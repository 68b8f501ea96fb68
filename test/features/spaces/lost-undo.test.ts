/** A restored server has lost an update, which its author had undone. */
import { defineApp, mutation, table } from '@oxbow/sdk';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const Counter = z.object({ id: z.string(), total: z.int() });
const app = defineApp({
  name: 'tally',
  version: 1,
  tables: { counter: table({ schema: Counter, key: 'id' }) },
  mutations: {
    add: mutation({
      args: z.int(),
      apply: (tx, by) => tx.counter.put({ id: 'c', total: (tx.counter.get('c')?.total ?? 0) + by }),
      inverse: (by) => ({ name: 'add', args: -by }),
    }),
  },
});

const WITHOUT_ITS_UPDATE = { kind: 'rejected', code: 'dependency-unknown' };

/** The total is 10 in the backup, and Ann has added 3 since. */
async function start() {
  const stage = await Stage.start(app);
  const ann = await stage.device('ann');
  const tally = await ann.open('tally');
  await tally.mutate.add(10).until('decided');
  const backup = await stage.backUp();
  const added = tally.mutate.add(3);
  await added.until('decided');
  const restore = () => stage.restore(backup);
  const listed = () => tally.conflicts.map(({ args }) => args);
  const retry = (by: number) => (tally.conflicts.find(({ args }) => args === by) ?? expect.unreachable()).retry();
  const total = () => tally.read((tx) => tx.counter.get('c')?.total);
  return { ann, added, restore, listed, retry, total };
}

async function loseBoth() {
  const scene = await start();
  await scene.added.undo().until('decided');
  await scene.restore();
  await expect.poll(scene.listed, PATIENT).toEqual([3, -3]);
  return scene;
}

describe('an undo that was lost with its update', () => {
  test('leaves the conflicts when the update is retried and undone anew', async () => {
    const { listed, retry, total } = await loseBoth();
    await retry(3).undo().until('decided');
    expect(listed()).toEqual([]);
    expect(await total()).toBe(10);
  });

  test('takes back the retried update, which cannot be undone a second time', async () => {
    const { retry, total } = await loseBoth();
    const again = retry(3);
    const undo = retry(-3);
    const second = again.undo();
    expect(await undo.until('committed')).toEqual({ kind: 'applied' });
    await second.until('decided');
    expect(await total()).toBe(10);
  });

  test('is rejected if it is retried without its update', async () => {
    const { retry, total } = await loseBoth();
    expect(await retry(-3).until('decided')).toMatchObject(WITHOUT_ITS_UPDATE);
    expect(await total()).toBe(10);
  });
});

test('a pending undo is rejected if a restore has lost its update', async () => {
  const { ann, added, restore, total } = await start();
  ann.goOffline();
  const undo = added.undo();
  await restore();
  ann.goOnline();
  expect(await undo.until('decided')).toMatchObject(WITHOUT_ITS_UPDATE);
  expect(await total()).toBe(10);
});
