// @vitest-environment happy-dom
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../drivers/system-clock.js';
import { TestServer } from '../../host/testing/test-server.js';
import { defineApp, memory, memoryTransport, mutation, openReplica, table, unchecked } from '../../index.js';
import { needsMax, undosMax } from '../../protocol/data/limits.js';
import { useUndo } from '../../react/index.js';
import { newPage, probe, settled } from '../../react/testing/page.js';
import { undoStack } from '../../entries/undo.js';

const app = defineApp({
  name: 'names', version: 1,
  tables: { name: table<{ id: string }>()({ key: 'id' }) },
  mutations: {
    add: mutation({
      args: unchecked<string>(), check: (tx, id) => !tx.name.has(id), apply: (tx, id) => tx.name.put({ id }),
      inverse: (id) => ({ name: 'remove', args: id }),
    }),
    remove: mutation({
      args: unchecked<string>(), apply: (tx, id) => tx.name.delete(id),
      inverse: (id, { before }) => (before.name.has(id) ? { name: 'add', args: id } : undefined),
    }),
    erase: mutation({
      args: unchecked<string>(), apply: (tx, id) => tx.name.delete(id), inverse: (id) => ({ name: 'note', args: id }),
    }),
    start: mutation({ apply: (tx) => tx.name.put({ id: 'list' }), inverse: () => ({ name: 'clear' }) }),
    clear: mutation({ ifNeededIsRefused: 'reject', apply: (tx) => tx.name.all().forEach(({ id }) => tx.name.delete(id)) }),
    note: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.name.put({ id }) }),
  },
});

async function device(server = new TestServer(app)) {
  const replica = await openReplica({ app, storage: memory(), offline: true, sync: [memoryTransport({ clock: systemClock, accept: server.accept })] });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('a');
  return { replica, space, ...space.mutate, names: (of = space) => of.query((tx) => tx.name.all().map(({ id }) => id).join('')) };
}

it('undoes and redoes updates and groups in their order, and a new step ends redo', async () => {
  const { space, add, note, names } = await device();
  const history = undoStack(space);
  add('a');
  history.group('two', () => [add('b'), history.group('inner', () => add('c'))]);
  note('!');
  const turn = (way: 'undo' | 'redo'): string => `${history[way]()?.label} ${names()}`;
  expect((['undo', 'undo', 'undo', 'redo', 'redo', 'undo'] as const).map(turn))
    .toEqual(['two !a', 'undefined !', 'undefined !', 'undefined !a', 'two !abc', 'two !a']);
  note('?');
  expect(history.nextRedo?.label).toBe('two');
  add('d');
  expect([history.canRedo, history.canUndo]).toEqual([false, true]);
});

it('skips a step that the server has rejected, and one that the app has undone itself', async () => {
  const server = new TestServer(app);
  const [ann, bob] = [await device(server), await device(server)];
  const history = undoStack(ann.space);
  ann.add('a');
  ann.add('b').undo();
  const late = ann.add('c');
  let calls = 0;
  history.subscribe(() => calls++);
  bob.replica.goOnline();
  await bob.add('c').until('decided');
  ann.replica.goOnline();
  await late.until('decided');
  expect([calls, history.undo()?.receipts.map(({ args }) => args), ann.names(), history.canUndo]).toEqual([1, ['a'], 'c', false]);
});

it('undoes the updates of a group from the last to the first', async () => {
  const { space, add, remove, names } = await device();
  const history = undoStack(space);
  add('a');
  history.group('replace', () => [remove('a'), add('a')]);
  const undos = history.undo()?.receipts.map(({ name, outcome }) => `${name} ${outcome.kind}`);
  expect([undos, names()]).toEqual([['remove applied', 'add applied'], 'a']);
});

it('keeps the step of another space if the app undoes an update that has the same id', async () => {
  const { replica, add, names } = await device();
  const history = undoStack(replica);
  const other = await replica.open('b');
  const [there, here] = [other.mutate.add('x'), add('y')];
  expect(there.id).toEqual(here.id);
  here.undo();
  expect([history.undo()?.receipts.map(({ args }) => args), names(other)]).toEqual([['x'], '']);
});

it('skips a step that a restored server has lost, even after its conflict was dismissed', async () => {
  const server = new TestServer(app);
  const { replica, space, add, names } = await device(server);
  const history = undoStack(space);
  replica.goOnline();
  await add('a').until('decided');
  await add('b').until('decided');
  replica.goOffline();
  server.space('a').primary.rollBack(1, 'restored');
  replica.goOnline();
  await expect.poll(() => space.conflicts).toMatchObject([{ outcome: { kind: 'rolled-back' } }]);
  space.conflicts[0]?.dismiss();
  expect(history.undo()).toMatchObject({ receipts: [{ args: 'a' }], left: [] });
  expect([names(), history.canUndo]).toEqual(['', false]);
});

it('keeps a group whole if a longer step begins inside it', async () => {
  const { space, add, names } = await device();
  const history = undoStack(space);
  history.group('Paste', () => {
    add('a');
    const end = history.begin('Drag');
    add('b');
    end();
    add('c');
  });
  expect([history.undo()?.label, names()]).toEqual(['Paste', '']);
});

it('says which updates of a step stay, and takes another way to undo them', async () => {
  const { space, add, remove, names } = await device();
  const history = undoStack<typeof app, number>(space, { record: 'groups' });
  add('z');
  const end = history.begin(7);
  add('a');
  await Promise.resolve();
  remove('missing');
  end();
  expect(history.undo()).toMatchObject({ label: 7, left: [{ error: { code: 'undo-unknown' } }] });
  expect([names(), history.canUndo]).toEqual(['z', false]);

  const own = undoStack(space, { undo: ({ args }) => add(`not ${args}`) });
  add('b');
  own.undo();
  expect([names(), own.canRedo]).toEqual(['bnot bz', true]);
});

it('spans the spaces of a replica, keeps `limit` steps, and forgets those of a closed space', async () => {
  const { replica, space, add, names } = await device();
  const [all, one] = [undoStack(replica, { limit: 3 }), undoStack(space)];
  const other = await replica.open('b');
  for (const id of 'ab') add(id);
  for (const id of 'cd') other.mutate.add(id);
  expect(one.nextUndo?.receipts[0]?.args).toBe('b');
  all.undo();
  expect(names(other)).toBe('c');
  other.close();
  while (all.undo());
  expect([names(), one.nextUndo?.receipts[0]?.args]).toEqual(['a', 'a']);
  all.close();
  add('e');
  expect(all.canUndo).toBe(false);
});

it('`useUndo` follows the stack', async () => {
  const { space, add, names } = await device();
  const history = undoStack(space);
  const { element, seen } = probe(() => useUndo(history));
  const page = newPage();
  await page.show(element({}));
  await settled(() => history.group('Add a', () => add('a')));
  expect(page.text()).toBe('{"canUndo":true,"canRedo":false,"undoLabel":"Add a"}');
  await settled((seen.at(-1) as ReturnType<typeof useUndo>).undo);
  expect([page.text(), names()]).toEqual(['{"canUndo":false,"canRedo":true,"redoLabel":"Add a"}', '']);
  await page.unmount();
});

const refusal = (code: string) => expect.objectContaining({ code });

it('skips a step that has nothing to undo, before and after its commit', async () => {
  const { replica, space, add, remove, names } = await device();
  const history = undoStack(space);
  const idle = remove('missing');
  expect(history.canUndo).toBe(false);
  replica.goOnline();
  await idle.until('decided');
  expect([history.canUndo, history.undo()]).toEqual([false, undefined]);
  await history.group('both', () => add('a') && remove('missing')).until('decided');
  expect([history.undo()?.left.length, names()]).toEqual([1, '']);
});

it('refuses a step of two spaces after one of them was closed, and then reaches the step before', async () => {
  const { replica, space, add, names } = await device();
  const history = undoStack(replica);
  const other = await replica.open('b');
  add('a');
  history.group('both', () => [add('b'), other.mutate.add('b')]);
  other.close();
  expect([history.canUndo, history.nextUndo?.error]).toEqual([false, refusal('undo-unknown')]);
  expect(() => history.undo()).toThrow(/'b' was closed/);
  expect([names(), space.pending().length]).toEqual(['ab', 2]);
  history.undo();
  expect(names()).toBe('b');
});

it('refuses to redo a step if one of its undos has no inverse', async () => {
  const { space, add, note, erase, names } = await device();
  note('a');
  const history = undoStack(space);
  history.group('both', () => [erase('a'), add('b')]);
  history.undo();
  expect(history.canRedo).toBe(false);
  expect(() => history.redo()).toThrow(refusal('undo-unknown'));
  expect(names()).toBe('a');
});

it('undoes a step whose last undo builds on more updates than it can name', async () => {
  const { space, add, start, names } = await device();
  const history = undoStack(space);
  history.group('list', () => [start(), ...Array.from({ length: 2 * needsMax }, (_, at) => add(`${at}`))]);
  history.undo();
  expect(names()).toBe('');
});

it('lets go of the inverses beyond the stored ones when no stack holds them', async () => {
  const { replica, space, add } = await device();
  const [one, other] = [undoStack(space, { limit: Infinity }), undoStack(space, { limit: Infinity })];
  const receipts = Array.from({ length: undosMax + 2 }, (_, at) => add(`${at}`));
  replica.goOnline();
  await receipts.at(-1)?.until('decided');
  one.clear();
  expect(receipts[0]?.undo().name).toBe('remove');
  other.clear();
  expect(() => receipts[1]?.undo()).toThrow(refusal('undo-unknown'));
});
