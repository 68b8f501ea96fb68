/** A large space keeps more commits, so that a device that was away need not reload its rows. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { expect, test } from 'vitest';
import { ROWS_PER_KEPT_FACTOR } from '../../../packages/server/src/space/store/recent-log.js';
import { SERVER_KINDS, Stage } from '../../shared/stage/stage.js';

const tables = { cell: table<{ id: number; value: number }>()({ key: 'id' }) };
const fill = mutation<typeof tables>()({
  args: unchecked<{ from: number; count: number; value: number }>(),
  apply(tx, { from, count, value }) {
    for (let id = from; id < from + count; id++) tx.cell.put({ id, value }, { overwrite: true });
  },
});
const app = defineApp({ name: 'sheet', version: 1, tables, mutations: { fill } });
const KEPT = 40;
const PATIENTLY = { timeoutMs: 200_000 };

test.each(SERVER_KINDS)('on %s, a space that has grown large keeps more commits, also across a restart', async (kind) => {
  const stage = await Stage.start(app, { kind, server: { dev: false, limits: { keptEntriesMax: KEPT } } });
  const { mutate } = await (await stage.device('bob', { dev: false })).open('sheet');
  for (let from = 0; from < 2 * ROWS_PER_KEPT_FACTOR; from += 1_000) await mutate.fill({ from, count: 1_000, value: 0 }).until('decided');
  const link = await stage.link();
  const ann = await stage.device('ann', { link, dev: false });
  const sheet = await ann.open('sheet');
  await sheet.read(() => undefined, PATIENTLY);
  const firstLoad = link.bytes.down;

  const shareAfterMissing = async (commits: number, meanwhile?: () => Promise<void>): Promise<number> => {
    ann.goOffline();
    for (let n = 0; n < commits; n++) await mutate.fill({ from: n * 1_000, count: 1, value: commits }).until('decided');
    await meanwhile?.();
    const before = link.bytes.down;
    ann.goOnline();
    expect(await sheet.read((tx) => tx.cell.get(0)?.value, PATIENTLY)).toBe(commits);
    return (link.bytes.down - before) / firstLoad;
  };
  expect(await shareAfterMissing(1.5 * KEPT)).toBeLessThan(0.1);
  expect(await shareAfterMissing(1.6 * KEPT, () => stage.restart())).toBeLessThan(0.1);
  expect(await shareAfterMissing(2.5 * KEPT)).toBeGreaterThan(0.5);
});
