/** A change that is undone offline, after an update to which the server gives other values. */
import { tabs } from '@oxbow/sdk';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import { file, memory, type Space } from '@oxbow/sdk/node';
import { restoreOverwritten } from '@oxbow/sdk/undo';
import { describe, expect, test } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

interface Order {
  readonly id: string;
  readonly number: number | null;
  readonly revision: number;
  readonly editedAt?: number;
}

const DRAFT: Order = { id: 'a', number: null, revision: 0 };

const app = defineApp({
  name: 'orders', version: 1,
  tables: { order: table<Order>()({ key: 'id' }), other: table<{ id: string; value: string }>()({ key: 'id' }) },
  mutations: {
    add: mutation({
      args: unchecked<null>(),
      apply: (tx) => tx.order.put(DRAFT),
      inverse: () => ({ name: 'remove', args: null }),
      server: { after: (tx) => tx.order.update('a', { number: 7 }) },
    }),
    addTo: mutation({
      args: unchecked<string>(),
      spaces: (space) => [space],
      apply: (tx, space) => tx.in(space).order.put(DRAFT),
      server: { after: (tx, space) => tx.in(space).order.update('a', { number: 7 }) },
    }),
    /** Both the device and the server stamp the row each time. */
    save: mutation({
      args: unchecked<Order>(),
      apply: (tx, order) => tx.order.put({ ...order, editedAt: tx.now }, { overwrite: true }),
      inverse: () => ({ name: 'remove', args: null }),
      server: {
        after: (tx) => {
          const value = `${tx.other.get('saves')?.value ?? ''}.`;
          tx.other.put({ id: 'saves', value });
          tx.order.update('a', { revision: value.length });
        },
      },
    }),
    remove: mutation({
      args: unchecked<null>(),
      apply: (tx) => tx.order.delete('a'),
      inverse: (_, { before }) => {
        const order = before.order.get('a');
        return order && { name: 'save', args: order };
      },
    }),
    renumber: mutation({
      args: unchecked<number>(),
      apply: (tx, number) => tx.order.update('a', { number }),
      server: { check: () => false },
    }),
    noise: mutation({ args: unchecked<number>(), apply: (tx, n) => tx.other.put({ id: 'x', value: `${n}`.repeat(900_000) }, { overwrite: true }) }),
  },
});

type Team = Space<typeof app>;
const pending = (team: Team, count: number) =>
  expect.poll(() => team.health.pending, { ...PATIENT, interval: 10 }).toBe(count);

async function office() {
  const stage = await Stage.start(app);
  const link = await stage.link();
  const open = () => stage.device('ann', { link, storage: file(stage.path('ann')) });
  const ann = await open();
  const team = await ann.open('team');
  await team.read(() => 0);
  ann.goOffline();
  async function reconnect(): Promise<void> {
    ann.goOnline();
    await pending(team, 0);
  }
  return { stage, link, open, ann, team, reconnect };
}

async function expectRestorable(team: Team): Promise<void> {
  await expect.poll(() => team.conflicts, PATIENT)
    .toMatchObject([{ name: 'remove', changed: 'undo', overwritten: [{ row: { number: 7 } }] }]);
  await restoreOverwritten(team, team.conflicts[0] ?? expect.unreachable()).until('decided');
  expect(await team.read((tx) => tx.order.get('a')?.number)).toBe(7);
  await expect.poll(() => team.conflicts, PATIENT).toEqual([]);
}

describe('an offline undo that erases a number from the server', () => {
  test.for<[string, (team: Team) => unknown]>([
    ['deleted the row and undone that', (team) => [team.mutate.add(null), team.mutate.remove(null).undo()]],
    ['undone and redone its creation', (team) => team.mutate.add(null).undo().undo()],
    ['done that twice', (team) => team.mutate.add(null).undo().undo().undo().undo()],
  ])('is a conflict that restores the number if the user has %s', async ([, work]) => {
    const { team, reconnect } = await office();
    work(team);
    await reconnect();
    await expectRestorable(team);
  });

  test.for([1, 2])('is found at the next undo if the user has redone the deletion %i times before the sync', async (times) => {
    const { team, reconnect } = await office();
    team.mutate.add(null);
    let redo = team.mutate.remove(null);
    for (let count = 0; count < times; count++) redo = redo.undo().undo();
    await reconnect();
    expect(team.conflicts).toEqual([]);
    redo.undo();
    await expectRestorable(team);
  });

  test('is found at the next undo after a redo and a restart', async () => {
    const { ann, team, open, reconnect } = await office();
    team.mutate.add(null);
    const { id } = team.mutate.remove(null).undo().undo();
    await reconnect();
    await ann.close();
    const again = await (await open()).open('team');
    again.receipt(id)?.undo();
    await expectRestorable(again);
  });

  test('is found at the next undo after a redo if a teammate had set the number', async () => {
    const { stage, ann, team, reconnect } = await office();
    team.mutate.save(DRAFT);
    await reconnect();
    ann.goOffline();
    const redo = team.mutate.remove(null).undo().undo();
    const bens = await (await stage.device('ben')).open('team');
    await bens.mutate.save({ ...DRAFT, number: 7 }).until('committed');
    await reconnect();
    expect(team.conflicts).toEqual([]);
    redo.undo();
    await expectRestorable(team);
  });

  test('is found if the undo brings back the number of an update that the server rejects', async () => {
    const { ann, team, reconnect } = await office();
    team.mutate.add(null);
    await reconnect();
    ann.goOffline();
    team.mutate.renumber(8);
    team.mutate.remove(null).undo();
    await reconnect();
    team.conflicts.find(({ name }) => name === 'renumber')?.dismiss();
    await expectRestorable(team);
  });

  test('is found if the row was added from another space', async () => {
    const { ann, team, reconnect } = await office();
    const home = await ann.open('home', { wait: false });
    home.mutate.addTo('team');
    team.mutate.remove(null).undo();
    await reconnect();
    await expectRestorable(team);
  });

  test('is found if another tab has added the row', async () => {
    const { stage } = await office();
    const browser = new MemoryTabs();
    const storage = memory();
    const newTab = () => stage.device('cem', { storage, sync: [tabs({ driver: browser.tab((task) => void setTimeout(task)) })] });
    const leader = await newTab();
    const first = await leader.open('team');
    const second = await (await newTab()).open('team');
    leader.goOffline();
    first.mutate.add(null);
    await expect.poll(() => second.query((tx) => tx.order.has('a')), PATIENT).toBe(true);
    await second.mutate.remove(null).undo().until('saved');
    leader.goOnline();
    await expectRestorable(second);
  });

  test('is found after a restart', async () => {
    const { ann, team, open } = await office();
    await team.mutate.add(null).undo().undo().until('saved');
    await ann.close();
    await expectRestorable(await (await open()).open('team'));
  });

  test('is reported without the number if a snapshot has skipped the commits', async () => {
    const { stage, link, ann, team, reconnect } = await office();
    const bens = await (await stage.device('ben')).open('team');
    await reconnect();
    await team.read(() => 0);
    link.holdsAnswers = true;
    team.mutate.add(null).undo().undo();
    for (let n = 0; n < 8; n++) team.mutate.noise(n);
    await expect.poll(() => bens.read((tx) => tx.other.get('x')?.value[0]), PATIENT).toBe('7');
    ann.goOffline();
    link.cut();
    link.holdsAnswers = false;
    await reconnect();
    expect(team.conflicts).toMatchObject([{ name: 'remove', changed: 'undo', overwritten: undefined }]);
  });
});

test.for<[string, (team: Team) => unknown]>([
  ['the server stamps the row again for the undo', (team) => team.mutate.save(DRAFT).undo().undo()],
  ['the user has deleted the row again', (team) => team.mutate.add(null).undo().undo().undo()],
])('an offline undo shows no conflict at any time if %s', async ([, work]) => {
  const { team, reconnect } = await office();
  const counts: number[] = [];
  work(team);
  team.subscribe(() => counts.push(team.conflicts.length));
  await reconnect();
  expect(new Set([...counts, team.conflicts.length])).toEqual(new Set([0]));
});
