/**
 * A restore loses the rejection of an update. The user retries its conflict, while a file or a
 * sleeping tab brings the update itself again.
 */
import { defineApp, mutation, reject, table } from '@oxbow/sdk';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { Stage } from '../../shared/stage/stage.js';

const Shelf = z.object({ id: z.string(), count: z.int() });
const app = defineApp({
  name: 'stock',
  version: 1,
  tables: { shelf: table({ schema: Shelf, key: 'id' }) },
  mutations: {
    fill: mutation({ args: z.int(), apply: (tx, count) => tx.shelf.put({ id: 'nails', count }, { overwrite: true }) }),
    take: mutation({
      args: z.int(),
      check: (tx, count) => (tx.shelf.get('nails')?.count ?? 0) >= count || reject('too-few'),
      apply: (tx, count) => tx.shelf.update('nails', { count: (tx.shelf.get('nails')?.count ?? 0) - count }),
    }),
  },
});

const ALREADY_RETRIED = { kind: 'rejected', code: 'already-retried' };

/** Ben's laptop lists his attempt to take three nails. After the restore, the shelf has ten. */
async function start() {
  const stage = await Stage.start(app);
  const ben = await stage.device('ben');
  const laptop = await ben.open('stock');
  await laptop.mutate.fill(0).until('decided');
  const backup = await stage.backUp();
  ben.goOffline();
  const original = laptop.mutate.take(3);
  await original.until('saved');
  const file = await ben.exportUnsynced();
  ben.goOnline();
  expect(await original.until('decided')).toMatchObject({ code: 'too-few' });
  await stage.restore(backup);
  await laptop.mutate.fill(10).until('decided');

  const importer = await stage.device('ben');
  const phone = await importer.open('stock');
  const left = () => phone.read((tx) => tx.shelf.get('nails')?.count);
  expect(await left()).toBe(10);
  const bringOriginal = async () => (await importer.importUnsynced(file, { signedOnly: false }))['stock']?.[0]?.until('decided');
  const retry = (count?: number) => laptop.conflicts[0]?.retry(count).until('decided');
  return { laptop, phone, left, bringOriginal, retry };
}

describe('an update that comes again after its conflict was retried', () => {
  test.each([[undefined, 7], [1, 9]])('is not listed again if the retry had the arguments %s', async (count, rest) => {
    const { phone, left, bringOriginal, retry } = await start();
    expect(await retry(count)).toEqual({ kind: 'applied' });
    expect(await bringOriginal()).toMatchObject(ALREADY_RETRIED);
    expect(phone.conflicts).toHaveLength(0);
    expect(await left()).toBe(rest);
  });
});

describe('a retry whose original has been applied after all', () => {
  test('is not listed if it has the same arguments', async () => {
    const { laptop, left, bringOriginal, retry } = await start();
    expect(await bringOriginal()).toEqual({ kind: 'applied' });
    expect(await retry()).toMatchObject(ALREADY_RETRIED);
    expect(laptop.conflicts).toHaveLength(0);
    expect(await left()).toBe(7);
  });

  test('is listed if it has other arguments, and can then be sent in addition', async () => {
    const { left, bringOriginal, retry } = await start();
    await bringOriginal();
    expect(await retry(1)).toEqual(ALREADY_RETRIED);
    expect(await retry()).toEqual({ kind: 'applied' });
    expect(await left()).toBe(6);
  });
});
