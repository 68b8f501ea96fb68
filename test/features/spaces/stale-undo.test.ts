/** A change that is undone offline, while a teammate edits the same rows. */
import { tabs } from '@oxbow/sdk';
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';
import { file, memory, type Space } from '@oxbow/sdk/node';
import { restoreOverwritten, undoStack } from '@oxbow/sdk/undo';
import { describe, expect, test } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

interface Customer {
  readonly id: string;
  readonly name: string;
  readonly note?: string;
  readonly calledOn?: Date;
}
type Patch = Partial<Customer> & { id: string };

const app = defineApp({
  name: 'crm', version: 1,
  tables: {
    customer: table<Customer>()({ key: 'id' }),
    other: table<{ id: string; text: string }>()({ key: 'id' }),
  },
  mutations: {
    add: mutation({
      args: unchecked<Customer[]>(),
      check: (tx, rows) => (tx.other.has('lock') ? reject('locked') : rows.every(({ id }) => !tx.customer.has(id))),
      apply: (tx, rows) => rows.forEach((row) => tx.customer.put(row, { overwrite: true })),
      inverse: ([first]) => ({ name: 'remove', args: first?.id ?? '' }),
    }),
    /** Removes the customers whose IDs begin with the argument. */
    remove: mutation({
      args: unchecked<string>(),
      check: (tx) => !tx.other.has('keep') || reject('kept'),
      apply: (tx, start) => tx.customer.all().filter(({ id }) => id.startsWith(start)).forEach(({ id }) => tx.customer.delete(id)),
      inverse: (_, { before }) => ({ name: 'add', args: before.customer.all() }),
    }),
    edit: mutation({
      args: unchecked<Patch>(),
      apply: (tx, { id, ...patch }) => (tx.customer.has(id) ? tx.customer.update(id, patch) : undefined),
    }),
    rename: mutation({
      args: unchecked<{ id: string; name: string }>(),
      apply: (tx, { id, name }) => (tx.customer.has(id) ? tx.customer.update(id, { name }) : undefined),
      inverse: ({ id }, { before }) => {
        const was = before.customer.get(id);
        return was && { name: 'rename', args: { id, name: was.name } };
      },
    }),
    /** Its inverse depends on a row that it does not write, like that of a move in a list. */
    mark: mutation({
      args: unchecked<{ isOn: boolean; near?: string | undefined }>(),
      apply: (tx, { isOn }) => (isOn ? tx.other.put({ id: 'mark', text: '' }, { overwrite: true }) : tx.other.delete('mark')),
      inverse: ({ isOn }, { before }) => ({ name: 'mark', args: { isOn: !isOn, near: before.customer.get('a')?.name } }),
    }),
    set: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.other.put({ id, text: '' }, { overwrite: true }) }),
    unset: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.other.delete(id) }),
    noise: mutation({ args: unchecked<number>(), apply: (tx, n) => tx.other.put({ id: 'x', text: `${n}`.repeat(900_000) }, { overwrite: true }) }),
  },
});

type Team = Space<typeof app>;
const ACME = { id: 'a', name: 'Acme' };
const NOTE = { id: 'a', note: 'Pays in March', calledOn: new Date(5) };
const synced = (team: Team) => expect.poll(() => team.health.pending, { ...PATIENT, interval: 10 }).toBe(0);
const only = ({ conflicts }: Team) => {
  expect(conflicts).toMatchObject([{ changed: 'undo', outcome: { kind: 'unknown' } }]);
  return conflicts[0] ?? expect.unreachable();
};

async function office() {
  const stage = await Stage.start(app);
  const link = await stage.link();
  const open = () => stage.device('ann', { link, storage: file(stage.path('ann')) });
  const ann = await open();
  const anns = await ann.open('team');
  const bens = await (await stage.device('ben')).open('team');
  await anns.mutate.add([ACME]).until('decided');
  const onServer = () => bens.read((tx) => tx.customer.all());
  await onServer();

  /** Ann works offline, and Ben's work reaches the server first. */
  async function apart(hers: () => unknown, his: () => unknown): Promise<void> {
    ann.goOffline();
    hers();
    await his();
    await synced(bens);
    ann.goOnline();
    await synced(anns);
  }
  async function restored(team = anns) {
    await restoreOverwritten(team, only(team)).until('decided');
    expect(team.conflicts).toEqual([]);
    return onServer();
  }
  const flood = async () => {
    for (let n = 0; n < 8; n++) await bens.mutate.noise(n).until('decided');
  };
  return { stage, link, open, ann, anns, bens, apart, restored, onServer, flood };
}

describe("an offline undo that erases a teammate's edit", () => {
  test('becomes a conflict, from which one call restores the row, even after a restart', async () => {
    const { ann, anns, bens, apart, restored, open } = await office();
    await apart(() => anns.mutate.remove('a').undo(), () => bens.mutate.edit(NOTE));
    expect(only(anns)).toMatchObject({ name: 'remove', args: 'a', obstacles: [{ user: 'ben', name: 'edit' }] });
    await ann.close({ discard: true });
    const again = await (await open()).open('team');
    expect(only(again).overwritten).toMatchObject([{ table: 'customer', row: { ...ACME, ...NOTE } }]);
    expect(await restored(again)).toEqual([{ ...ACME, ...NOTE }]);
  });

  test('is found for a field, and its restore is no step of the undo stack', async () => {
    const { anns, bens, apart, restored } = await office();
    const history = undoStack(anns);
    await apart(() => {
      for (const name of ['One', 'Two']) anns.mutate.rename({ id: 'a', name });
      history.undo();
      history.undo();
    }, () => bens.mutate.rename({ id: 'a', name: 'Acme Ltd' }));
    expect(await restored()).toEqual([{ id: 'a', name: 'Acme Ltd' }]);
    expect(history.canUndo).toBe(false);
  });

  test('is restored without losing later edits, even if the call is repeated', async () => {
    const { anns, bens, apart, restored } = await office();
    await apart(() => {
      anns.mutate.remove('a').undo();
      anns.mutate.rename({ id: 'a', name: 'Acme Ltd' });
    }, () => bens.mutate.edit(NOTE));
    restoreOverwritten(anns, only(anns));
    expect(await restored()).toEqual([{ ...NOTE, name: 'Acme Ltd' }]);
  });

  test('is restored if the teammate added a row that the update deleted', async () => {
    const { anns, bens, apart, restored, onServer } = await office();
    await apart(() => anns.mutate.remove('a').undo(), () => bens.mutate.add([{ id: 'a2', name: 'Branch' }]));
    expect(await onServer()).toEqual([ACME]);
    expect(await restored()).toEqual([ACME, { id: 'a2', name: 'Branch' }]);
  });

  test('is restored if the teammate deleted the row that the undo brought back', async () => {
    const { anns, bens, apart, restored, onServer } = await office();
    await apart(() => anns.mutate.remove('a').undo(), () => bens.mutate.remove('a'));
    expect(await onServer()).toEqual([ACME]);
    expect(await restored()).toEqual([]);
  });

  test('is restored if the stale undo was rejected', async () => {
    const { anns, bens, apart, restored } = await office();
    await apart(() => anns.mutate.remove('a').undo(), () => [bens.mutate.edit(NOTE), bens.mutate.set('lock')]);
    expect(anns.conflicts.map(({ name }) => name)).toEqual(['remove', 'add']);
    anns.conflicts[1]?.dismiss();
    await bens.mutate.unset('lock').until('decided');
    expect(await restored()).toEqual([{ ...ACME, ...NOTE }]);
  });

  test.for(['together', 'one after the other'])('is found again if the restore meets a new edit, and both can be restored %s', async (how) => {
    const { anns, bens, apart, onServer } = await office();
    await apart(() => anns.mutate.remove('a').undo(), () => bens.mutate.edit(NOTE));
    await apart(() => restoreOverwritten(anns, only(anns)), () => bens.mutate.rename({ id: 'a', name: 'Acme Ltd' }));
    expect(anns.conflicts).toHaveLength(2);
    for (const conflict of anns.conflicts) {
      restoreOverwritten(anns, conflict);
      if (how !== 'together') await synced(anns);
    }
    await synced(anns);
    expect([await onServer(), anns.conflicts]).toEqual([[{ ...NOTE, name: 'Acme Ltd' }], []]);
  });

  test('stays a conflict while the rules refuse the restore', async () => {
    const { anns, bens, apart, restored } = await office();
    await apart(() => anns.mutate.remove('a').undo(), () => bens.mutate.edit(NOTE));
    await apart(() => restoreOverwritten(anns, only(anns)), () => bens.mutate.set('keep'));
    expect(() => restoreOverwritten(anns, only(anns))).toThrow("'remove' is now rejected with 'kept'");
    expect(anns.pending()).toEqual([]);
    await apart(() => undefined, () => [bens.mutate.unset('keep'), bens.mutate.set('lock')]);
    await anns.read(() => 0);
    expect(() => restoreOverwritten(anns, only(anns))).toThrow("'add' is now rejected with 'locked'");
    await apart(() => undefined, () => bens.mutate.unset('lock'));
    await anns.read(() => 0);
    expect(await restored()).toEqual([{ ...ACME, ...NOTE }]);
  });

  test.for(['before', 'after'])('is found if a second tab makes it %s the leader tab hears of the commit', async (when) => {
    const { stage, bens, restored } = await office();
    const browser = new MemoryTabs();
    const storage = memory();
    let held: (() => void)[] | undefined;
    const newTab = (later: (task: () => void) => void) => stage.device('cem', { storage, sync: [tabs({ driver: browser.tab(later) })] });
    const leader = await newTab((task) => void setTimeout(task));
    const first = await leader.open('team');
    await first.read(() => 0);
    const second = await (await newTab((task) => void setTimeout(() => (held ? held.push(task) : task())))).open('team');
    await second.read(() => 0);

    leader.goOffline();
    const removed = second.mutate.remove('a');
    if (when === 'before') await removed.undo().until('saved');
    await removed.until('saved');
    held = [];
    await bens.mutate.edit(NOTE).until('decided');
    leader.goOnline();
    await synced(first);
    expect(removed.stage).toBe('saved');
    const undone = removed.undo();
    for (const task of held.splice(0)) task();
    held = undefined;
    await undone.until('decided');
    await expect.poll(() => second.conflicts, PATIENT).toHaveLength(1);
    expect(await restored(second)).toEqual([{ ...ACME, ...NOTE }]);
  });

  test("is restored if a snapshot has skipped the teammate's commit", async () => {
    const { ann, anns, bens, restored, flood } = await office();
    ann.goOffline();
    const removed = anns.mutate.remove('a');
    removed.undo();
    await bens.mutate.edit(NOTE).until('decided');
    await flood();
    ann.goOnline();
    await synced(anns);
    expect(only(anns).obstacles).toEqual([]);
    expect(await restored()).toEqual([{ ...ACME, ...NOTE }]);
  });

  test("is reported without its values if a snapshot has skipped the update's own commit", async () => {
    const { link, ann, anns, bens, flood, onServer } = await office();
    link.holdsAnswers = true;
    await bens.mutate.edit(NOTE).until('decided');
    anns.mutate.add([{ id: 'b', name: 'Needs no rows' }]).undo();
    anns.mutate.remove('a').undo();
    await expect.poll(onServer, PATIENT).toEqual([ACME]);
    ann.goOffline();
    link.cut();
    await flood();
    link.holdsAnswers = false;
    ann.goOnline();
    await synced(anns);
    expect(only(anns)).toMatchObject({ name: 'remove', args: 'a', overwritten: undefined });
    expect(() => restoreOverwritten(anns, only(anns))).toThrow('keeps none after a snapshot');
  });
});

test.for<[string, (anns: Team) => unknown, (bens: Team) => unknown]>([
  ['nobody else has worked', (anns) => anns.mutate.remove('a').undo(), () => undefined],
  ['the teammate has edited another field', (anns) => anns.mutate.rename({ id: 'a', name: 'X' }).undo(), (bens) => bens.mutate.edit(NOTE)],
  ['the user has redone the change', (anns) => anns.mutate.remove('a').undo().undo(), (bens) => bens.mutate.edit(NOTE)],
  ['the row is gone, so that neither update changes it', (anns) => anns.mutate.rename({ id: 'a', name: 'X' }).undo(), (bens) => bens.mutate.remove('a')],
  ['the teammate has edited a row that only the inverse reads', (anns) => anns.mutate.mark({ isOn: true }).undo(), (bens) => bens.mutate.rename({ id: 'a', name: 'X' })],
  ['the update is rejected', (anns) => anns.mutate.remove('a').undo(), (bens) => [bens.mutate.edit(NOTE), bens.mutate.set('keep')]],
])('an offline undo stays silent if %s', async ([, hers, his]) => {
  const { anns, bens, apart } = await office();
  await apart(() => hers(anns), () => his(bens));
  expect(anns.conflicts).toEqual([]);
});
