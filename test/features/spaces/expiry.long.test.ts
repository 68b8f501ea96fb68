/** Old commits expire on a real server, and `oxbow compact` gives their room back. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';
import { file, type Replica } from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { copyData } from '../../shared/stage/copy-data.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

interface Item {
  readonly id: string;
  readonly v: string;
}

const app = defineApp({
  name: 'expiry', version: 1,
  tables: { item: table<Item>()({ key: 'id' }) },
  mutations: {
    put: mutation({ args: unchecked<Item>(), apply: (tx, { id, v }) => tx.item.put({ id, v }, { overwrite: true }) }),
    append: mutation({
      args: unchecked<string>(),
      apply: (tx, more) => tx.item.put({ id: 'log', v: (tx.item.get('log')?.v ?? '') + more }),
    }),
    claim: mutation({
      args: unchecked<string>(),
      check: (tx, id) => !tx.item.has(id),
      apply: (tx, id) => tx.item.put({ id, v: '' }, { overwrite: true }),
      merge: () => reject('taken'),
    }),
  },
});

const KEYS = 4_000;
const AT_ONCE = 500;
const SOON = { keptMs: 500 };

async function write(device: Replica<typeof app>, count: number): Promise<void> {
  const { mutate } = await device.open('team');
  for (let from = 0; from < count; from += AT_ONCE) {
    await Promise.all(Array.from({ length: AT_ONCE }, (_, n) =>
      mutate.put({ id: `${(from + n) % KEYS}`, v: `${from}`.padEnd(100, 'x') }).until('decided')));
  }
}

async function keptCommits(stage: Stage<typeof app>): Promise<number> {
  return Number(/the newest (\d+) are kept/.exec(await stage.oxbow('space', 'show', 'team', ...stage.accessFlags))?.[1]);
}

test.for([
  { kind: 'a single server', folder: 'state', writes: 100_000 },
  { kind: 'partitions', folder: 'partitions', writes: 1_000 },
] as const)('on $kind, the file shrinks after $writes writes, and a device that was offline repeats nothing', async ({ kind, folder, writes }, { annotate }) => {
  const stage = await Stage.start(app, { kind });
  const bob = await stage.device('bob');
  const openAnn = async (store: string) => {
    const device = await stage.device('ann', { storage: file(stage.path(store)) });
    device.goOffline();
    return { device, space: await device.open('team') };
  };
  // The store 'unaware' has two updates that the server has settled without its knowledge.
  let ann = await openAnn('sent');
  ann.space.mutate.append('a');
  ann.space.mutate.claim('seat');
  await ann.device.close({ discard: true });
  copyData(stage.path('sent'), stage.path('unaware'));
  await (await bob.open('team')).mutate.claim('seat').until('decided');
  ann = await openAnn('sent');
  ann.device.goOnline();
  await expect.poll(async () => (await bob.open('team')).read((tx) => tx.item.has('log')), PATIENT).toBe(true);
  await expect.poll(() => ann.space.conflicts, PATIENT).toHaveLength(1);
  await ann.device.close({ discard: true });
  await write(bob, writes);
  await bob.close({ discard: true });

  await stage.restart({ limits: SOON });
  const said = await stage.oxbow('compact', ...stage.accessFlags);
  const fileBytes = statSync(join(stage.data, folder, 'data.mdb')).size;
  expect(await keptCommits(stage)).toBeLessThan(20);

  await stage.restart();
  ann = await openAnn('unaware');
  const receipt = ann.space.mutate.append('b');
  ann.device.goOnline();
  expect(await receipt.until('committed')).toMatchObject({ kind: 'applied' });
  const rows = await ann.space.read((tx) => tx.item.all());
  expect(rows).toHaveLength(Math.min(writes, KEYS) + 2);
  expect(rows).toContainEqual({ id: 'log', v: 'ab' });
  expect(ann.space.conflicts.map(({ outcome }) => outcome)).toMatchObject([{ code: 'taken' }]);
  const rowBytes = JSON.stringify(rows).length;
  await annotate(`${said.trim()} The file has ${fileBytes} bytes, and the rows have ${rowBytes}.`);
  expect(fileBytes).toBeLessThanOrEqual(5 * rowBytes);
});

test('commits do not expire within the period of --history', async () => {
  const stage = await Stage.start(app, { server: { limits: { ...SOON, historyMs: 3_600_000 } } });
  await write(await stage.device('bob'), 500);
  await stage.oxbow('compact', ...stage.accessFlags);
  expect(await keptCommits(stage)).toBe(500);
});
