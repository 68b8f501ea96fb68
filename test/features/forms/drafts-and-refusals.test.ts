/** Drafts and refusals with a real server: offline, in two tabs, after a reload and a restore. */
import 'fake-indexeddb/auto';
import { defineApp, defineClient, indexedDb, memory, mutation, openReplica, unchecked, type Space } from '@oxbow/sdk';
import { defineForm, openDraft, watchRefusals, type Sentences } from '@oxbow/sdk/forms';
import { beforeEach, describe, expect, expectTypeOf, onTestFinished, test, vi } from 'vitest';
import { WebSocket } from 'ws';
import { FakeBrowser } from '../../../packages/sdk/src/drivers/testing/fake-browser.js';
import { PATIENT, Stage, type StageOptions } from '../../shared/stage/stage.js';
import { app, countForm, forms, toolForm } from './desk-app.js';

new FakeBrowser().open();
vi.stubGlobal('WebSocket', WebSocket);
beforeEach(() => {
  const items = new Map<string, string>();
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('localStorage', {
    getItem: (key: string) => items.get(key) ?? null, setItem: items.set.bind(items), removeItem: items.delete.bind(items),
  });
});

let count = 0;
const edit = (desk: Space<typeof app>, from: object, to: object) => desk.mutate.edit({ id: 'drill', from, to });

/** Ben has a browser, and Ann another device. Both have the drill. */
async function start(options?: StageOptions) {
  const stage = await Stage.start(app, options);
  const anns = await stage.device('ann');
  const ann = await anns.open('desk');
  await ann.mutate.add({ id: 'drill', name: 'Drill', count: 1 }).until('decided');
  const store = `desk-${count++}`;

  async function newTab() {
    const client = defineClient({
      app, name: `tab-${count++}`, url: stage.url, token: (user) => user, storage: () => indexedDb(store), onReport: () => undefined,
    });
    const replica = await client.open('ben');
    onTestFinished(() => replica.close({ discard: true }));
    const desk = await replica.open('desk');
    const refusals = watchRefusals(replica, desk, { forms });
    // Like a page, this hears of the list only through its subscription.
    let shown = refusals.get();
    onTestFinished(refusals.subscribe(() => { shown = refusals.get(); }));
    const mustList = (...expected: string[]) => expect
      .poll(() => shown.list.map(({ kind, rejection }) => `${kind} ${rejection?.code ?? '-'}`), PATIENT).toEqual(expected);
    return { replica, desk, refusals, mustList };
  }

  const ben = await newTab();
  await ben.desk.read(() => undefined);
  const lock = (isLocked: boolean) => ann.mutate.lock({ id: 'drill', isLocked }).until('decided');
  const mustHave = (row: object, id = 'drill') => expect.poll(() => ann.query((tx) => tx.tool.get(id)), PATIENT).toMatchObject(row);

  /** The server rejects these edits of Ben's, because the drill is locked for a while. */
  async function refuse(...edits: [from: object, to: object][]) {
    ben.replica.goOffline();
    for (const [from, to] of edits) edit(ben.desk, from, to);
    await lock(true);
    ben.replica.goOnline();
    await ben.mustList(...edits.map(() => 'rejected locked'));
    await lock(false);
    await ben.desk.read(() => undefined);
  }
  return { stage, anns, ann, ben, newTab, lock, mustHave, refuse };
}

describe('a draft', () => {
  test('follows the row in untouched fields, and asks about a touched one', async () => {
    const { ann, ben, mustHave } = await start();
    const draft = openDraft(ben.desk, toolForm, 'drill');
    expect(draft.get()).toBe(draft.get());
    draft.get().set('name', 'Mine');
    await edit(ann, { name: 'Drill', count: 1 }, { name: 'Theirs', count: 2 }).until('decided');
    await ben.desk.read(() => undefined);
    expect(draft.get()).toMatchObject({ values: { name: 'Mine', count: 2, tags: null }, unsaved: { name: 'Mine' } });
    expect(draft.get().save()).toEqual({ kind: 'clashing', fields: ['name'] });

    const { keepTyped, save } = draft.get();
    keepTyped('name');
    expect(save().kind).toBe('accepted');
    expect([draft.get().unsaved, save()]).toEqual([undefined, { kind: 'unchanged' }]);
    await mustHave({ name: 'Mine', count: 2 });
  });

  test('keeps its typing and sends nothing if the schema or a rule refuses it offline', async () => {
    const { ben } = await start();
    ben.replica.goOffline();
    const draft = openDraft(ben.desk, toolForm, 'saw', { count: 1 });
    expect(draft.get().save()).toMatchObject({ kind: 'invalid', problems: [{ field: 'name' }] });
    draft.get().set('name', 'Drill');
    expect(draft.get().save()).toMatchObject({ kind: 'rejected', code: 'not-unique' });
    expect([ben.desk.pending(), draft.get().unsaved]).toEqual([[], { name: 'Drill' }]);

    const ofDrill = openDraft(ben.desk, countForm, 'drill');
    ofDrill.get().set('count', null);
    expect(ofDrill.get().problems).toMatchObject([{ field: 'count' }]);
  });

  test('marks the field that a unique index has refused, until the user changes it', async () => {
    const { ann, ben } = await start();
    ben.replica.goOffline();
    const draft = openDraft(ben.desk, toolForm, 'saw', { count: 1 });
    let shown = draft.get();
    onTestFinished(draft.subscribe(() => { shown = draft.get(); }));
    shown.set('name', 'Drill');
    shown.save();
    expect(shown.broken).toEqual({ name: 'not-unique' });
    shown.set('count', 2);
    expect(shown.broken).toEqual({ name: 'not-unique' });
    shown.set('name', 'Saw');
    expect(shown.broken).toEqual({});

    expect(shown.save().kind).toBe('accepted');
    await ann.mutate.add({ id: 'other', name: 'Saw', count: 1 }).until('decided');
    ben.replica.goOnline();
    await ben.mustList('rejected not-unique');
    const reopened = openDraft(ben.desk, toolForm, 'saw');
    expect(reopened.get()).toMatchObject({ values: { name: 'Saw' }, broken: { name: 'not-unique' } });
    reopened.get().set('name', 'Small saw');
    expect(reopened.get().broken).toEqual({});
  });

  test('takes and dismisses only the refused typing that it can show', async () => {
    const { ben, mustHave, refuse } = await start();
    await refuse([{ name: 'Drill', count: 1 }, { name: 'Call 555', count: 2 }]);
    const small = openDraft(ben.desk, countForm, 'drill');
    expect(small.get().values).toEqual({ count: 1 });
    small.get().set('count', 3);
    small.get().save();
    await mustHave({ name: 'Drill', count: 3 });
    expect(ben.refusals.get().list).toMatchObject([{ editable: { form: toolForm, id: 'drill' } }]);

    const large = openDraft(ben.desk, toolForm, 'drill');
    expect(large.get().clashes).toEqual(['count']);
    large.get().takeCurrent('count');
    large.get().save();
    await mustHave({ name: 'Call 555', count: 3 });
    await ben.mustList();
  });

  test('has a refused new row and its edits after a reload, and saving clears both tabs', async () => {
    const { ann, ben, newTab, mustHave } = await start();
    ben.replica.goOffline();
    const first = openDraft(ben.desk, toolForm, 'saw', { name: 'Saw', count: 1 }).get();
    first.save();
    first.set('tags', ['sharp']);
    first.save();
    await ann.mutate.add({ id: 'other', name: 'Saw', count: 1 }).until('decided');
    ben.replica.goOnline();
    await ben.mustList('rejected not-unique', 'rejected removed');
    await ben.replica.close({ discard: true });

    const tabs = [await newTab(), await newTab()] as const;
    for (const tab of tabs) await tab.mustList('rejected not-unique', 'rejected removed');
    const draft = openDraft(tabs[1].desk, toolForm, 'saw').get();
    expect(draft.values).toEqual({ name: 'Saw', count: 1, tags: ['sharp'] });
    draft.set('name', 'Small saw');
    draft.save();
    await mustHave({ name: 'Small saw', tags: ['sharp'] }, 'saw');
    for (const tab of tabs) await tab.mustList();
  });

  test('keeps the refused typing that it has shown when another tab discards the notice', async () => {
    const { ben, newTab, mustHave, refuse } = await start();
    await refuse([{ name: 'Drill', count: 1 }, { name: 'Long text', count: 2 }]);
    const second = await newTab();
    await second.mustList('rejected locked');
    const draft = openDraft(second.desk, toolForm, 'drill');
    expect(draft.get().unsaved).toBeUndefined();
    ben.refusals.get().dismiss(ben.refusals.get().list);
    await second.mustList();
    expect(draft.get().unsaved).toEqual({ name: 'Long text', count: 2 });
    draft.get().save();
    await mustHave({ name: 'Long text', count: 2 });
    edit(second.desk, { count: 2 }, { count: 3 });
    expect(draft.get()).toMatchObject({ values: { count: 3 }, unsaved: undefined });
  });

  test('keeps a refused new row that another form saves, and asks where the two differ', async () => {
    const { ann, ben } = await start();
    ben.replica.goOffline();
    ben.desk.mutate.add({ id: 'saw', name: 'Saw', count: 7 });
    await ann.mutate.add({ id: 'other', name: 'Saw', count: 1 }).until('decided');
    ben.replica.goOnline();
    await ben.mustList('rejected not-unique');
    const draft = openDraft(ben.desk, toolForm, 'saw');
    expect(draft.get().refused).toEqual([]);
    const other = openDraft(ben.desk, toolForm, 'saw').get();
    other.set('name', 'Small saw');
    other.save();
    draft.get().set('count', 8);
    expect(draft.get()).toMatchObject({ values: { name: 'Saw', count: 8 }, clashes: ['name'] });
  });

  test('names the fields that hold refused typing, which the user can drop', async () => {
    const { ben, mustHave, refuse } = await start();
    await refuse([{ count: 1 }, { count: 9 }]);
    const draft = openDraft(ben.desk, toolForm, 'drill');
    draft.get().set('name', 'Mine');
    expect(draft.get()).toMatchObject({ values: { count: 9 }, refused: ['count'] });
    draft.get().takeCurrent('count');
    expect(draft.get().refused).toEqual([]);
    draft.get().save();
    await mustHave({ name: 'Mine', count: 1 });
  });

  test('does not create a row again that a teammate has deleted, and goes on showing its values', async () => {
    const { ann, ben } = await start();
    const draft = openDraft(ben.desk, toolForm, 'drill', { count: 5 });
    draft.get().set('name', 'Mine');
    await ann.mutate.remove({ id: 'drill' }).until('decided');
    await ben.desk.read(() => undefined);
    expect(draft.get()).toMatchObject({ row: undefined, values: { name: 'Mine', count: 1 } });
    expect(draft.get().save()).toMatchObject({ kind: 'rejected', code: 'removed' });
    expect(ben.desk.pending()).toEqual([]);
  });

  test('does not make a new row out of a refused edit of a deleted one', async () => {
    const { ann, ben, refuse } = await start();
    await refuse([{ name: 'Drill' }, { name: 'Mine' }]);
    await ann.mutate.remove({ id: 'drill' }).until('decided');
    await ben.desk.read(() => undefined);
    const draft = openDraft(ben.desk, toolForm, 'drill', { count: 5 });
    expect(draft.get().save()).toMatchObject({ kind: 'rejected', code: 'removed' });
  });

  test('without `edit` brings a deleted row back with the values that it has shown', async () => {
    const { ann, ben, mustHave } = await start();
    const form = defineForm(app, { name: 'new', row: (tx, id) => tx.tool.get(id), create: 'add', fields: ['name', 'count'] });
    const draft = openDraft(ben.desk, form, 'drill', { count: 5 });
    draft.get().set('name', 'Mine');
    await ann.mutate.remove({ id: 'drill' }).until('decided');
    await ben.desk.read(() => undefined);
    draft.get().save();
    await mustHave({ name: 'Mine', count: 1 });
  });

  test('reads its row again only when that row has changed', async () => {
    const { ben } = await start();
    const row = vi.fn(toolForm.row);
    const draft = openDraft(ben.desk, { ...toolForm, row }, 'drill');
    let shown = draft.get();
    onTestFinished(draft.subscribe(() => { shown = draft.get(); }));
    draft.get();
    row.mockClear();
    for (const id of ['saw', 'file']) await ben.desk.mutate.add({ id, name: id, count: 1 }).until('decided');
    expect(row).not.toHaveBeenCalled();
    await edit(ben.desk, { count: 1 }, { count: 2 }).until('decided');
    expect(shown.values.count).toBe(2);
  });

  test('still has its typing when the replica is closed', async () => {
    const { ben } = await start();
    const draft = openDraft(ben.desk, toolForm, 'drill');
    draft.get().set('name', 'Mine');
    await ben.replica.close({ discard: true });
    expect([draft.get().unsaved, ben.refusals.get().list]).toEqual([{ name: 'Mine' }, []]);
  });

  test('has the types of its mutation, which must exist', () => {
    const row = () => ({ count: 1 });
    expectTypeOf(countForm.fields).toEqualTypeOf<readonly 'count'[]>();
    // @ts-expect-error: `edit` takes no such field.
    defineForm(app, { name: 'a', row, edit: 'edit', fields: ['isLocked'] });
    // @ts-expect-error: `lock` takes no `from` and `to`.
    defineForm(app, { name: 'a', row, edit: 'lock', fields: [] });
    expect(() => defineForm(app, { name: 'a', row, fields: [] })).toThrow('Give it `edit`, `create` or both');
  });
});

describe('a refusal', () => {
  test('is handled by itself, except that the edits of one form are retried in order', async () => {
    const { ben, mustHave, refuse } = await start();
    await refuse([{ name: 'Drill' }, { name: 'A' }], [{ count: 1 }, { count: 2 }], [{ name: 'A' }, { name: 'B' }]);
    const { list, retry, dismiss } = ben.refusals.get();
    expect(list.map(({ entered }) => entered)).toEqual([{ name: 'A' }, { count: 2 }, { name: 'B' }]);
    expect(list.map(({ isSuperseded }) => isSuperseded)).toEqual([true, false, false]);
    retry(list.slice(2));
    await mustHave({ name: 'B', count: 1 });
    await ben.mustList('rejected locked');
    dismiss(list.slice(1, 2));
    await ben.mustList();
  });

  test('is gone once two tabs have retried it at once', async () => {
    const { ben, newTab, mustHave, refuse } = await start();
    await refuse([{ count: 1 }, { count: 2 }]);
    const second = await newTab();
    await second.mustList('rejected locked');
    for (const { refusals } of [ben, second]) refusals.get().retry(refusals.get().list);
    await mustHave({ count: 2 });
    for (const tab of [ben, second]) await expect.poll(() => tab.desk.pending(), PATIENT).toEqual([]);
    for (const tab of [ben, second]) await tab.mustList();
  });

  test('stays redundant when its row changes again, in a new tab too, and is neither shown nor sent', async () => {
    const { ann, ben, newTab, lock, mustHave, refuse } = await start();
    await refuse([{ count: 1 }, { count: 2 }]);
    await edit(ann, { count: 1 }, { count: 2 }).until('decided');
    await ben.mustList('redundant locked');
    expect(ben.refusals.get().list).toMatchObject([{ canRetry: false, editable: undefined, canDismiss: true }]);
    await edit(ann, { count: 2 }, { count: 1 }).until('decided');
    await ben.desk.read(() => undefined);
    for (const tab of [ben, await newTab()]) await tab.mustList('redundant locked');
    expect(openDraft(ben.desk, countForm, 'drill').get()).toMatchObject({ values: { count: 1 }, refused: [] });

    await lock(true);
    edit(ben.desk, { count: 1 }, { count: 3 });
    await ben.mustList('redundant locked', 'rejected locked');
    await lock(false);
    const { list, retry } = ben.refusals.get();
    retry(list.slice(1));
    await mustHave({ count: 3 });
    await ben.mustList('redundant locked');
  });

  test.each([
    ['the first', 'First', ['redundant changed']],
    ['the last', 'Last', ['redundant changed', 'redundant changed']],
    ['neither', 'Other', ['rejected changed', 'rejected changed']],
  ])('of two renames is redundant if the last name is saved, when a teammate chooses %s', async (_which, name, expected) => {
    const { ann, ben } = await start();
    ben.replica.goOffline();
    edit(ben.desk, { name: 'Drill' }, { name: 'First' });
    const last = edit(ben.desk, { name: 'First' }, { name: 'Last' });
    await edit(ann, { name: 'Drill' }, { name }).until('decided');
    ben.replica.goOnline();
    await last.until('decided');
    await ben.mustList(...expected);
  });

  test('has no sentence if its arguments are those of another release', async () => {
    const { stage, ben, lock } = await start();
    await lock(true);
    const loose = defineApp({ name: 'desk', version: 1, tables: {}, mutations: { edit: mutation({ args: unchecked<object>(), apply: () => undefined }) } });
    const storage = memory();
    const before = await openReplica({ app: loose, user: 'cid', storage });
    (await before.open('desk')).mutate.edit({ id: 'drill' });
    await before.close();
    const replica = await stage.device('cid', { storage });
    const sentences: Sentences<typeof app, 'edit'> = { edit: ({ id, to }, nameOf) => `Order ${to.count} of ${nameOf(id)}.` };
    const refusals = watchRefusals(replica, await replica.open('desk'), { sentences });
    await expect.poll(() => refusals.get().list, PATIENT).toMatchObject([{ kind: 'rejected', sentence: undefined }]);

    await edit(ben.desk, { count: 1 }, { count: 2 }).until('decided');
    const { list } = watchRefusals(ben.replica, ben.desk, { sentences, nameOf: (tx, id) => tx.tool.get(id)?.name }).get();
    expect(list).toMatchObject([{ sentence: 'Order 2 of Drill.' }]);
  });

  test('is not redundant because of a change that is still pending', async () => {
    const { ben, refuse } = await start();
    await refuse([{ count: 1 }, { count: 2 }]);
    ben.replica.goOffline();
    edit(ben.desk, { count: 1 }, { count: 2 });
    expect(ben.refusals.get().list).toMatchObject([{ kind: 'rejected' }]);
  });

  test('is not redundant if it only takes back another refused edit', async () => {
    const { ben, refuse } = await start();
    await refuse([{ count: 1 }, { count: 2 }], [{ count: 2 }, { count: 1 }]);
    expect(ben.refusals.get().list).toMatchObject([{ kind: 'rejected' }, { kind: 'rejected' }]);
  });

  test('with a final code can be neither retried nor edited', async () => {
    const { ben, refuse } = await start();
    await refuse([{ count: 1 }, { count: 2 }]);
    const { list, retry } = watchRefusals(ben.replica, ben.desk, { forms, finalCodes: ['locked'] }).get();
    expect(list).toMatchObject([{ canRetry: false, editable: undefined }]);
    expect(() => retry(list)).toThrow('canRetry');
  });

  test('that is pending can only be hidden, in all tabs, and returns once the server agrees', async () => {
    const { ben, newTab, lock } = await start();
    await lock(true);
    await ben.desk.read(() => undefined);
    const second = await newTab();
    ben.replica.goOffline();
    edit(ben.desk, { count: 1 }, { count: 2 });
    for (const tab of [ben, second]) await tab.mustList('pending locked');
    const { list, dismiss, hide } = ben.refusals.get();
    expect(() => dismiss(list)).toThrow('is sent whatever you do');
    hide(list);
    for (const tab of [ben, second, await newTab()]) await tab.mustList();
    expect(localStorage.getItem('oxbow/hidden-refusals/desk')).toBe(list[0]?.key);
    ben.replica.goOnline();
    for (const tab of [ben, second]) await tab.mustList('rejected locked');
  });

  test('is only waiting while a recovery may bring its row back', async () => {
    const { stage, anns, ann, ben, mustHave } = await start();
    const backup = await stage.backUp();
    await ann.mutate.add({ id: 'saw', name: 'Saw', count: 1 }).until('decided');
    await ben.desk.read(() => undefined);
    await ben.desk.mutate.edit({ id: 'saw', from: { count: 1 }, to: { count: 2 } }).until('decided');
    for (const replica of [anns, ben.replica]) replica.goOffline();
    await stage.restore(backup, '--recover');
    const kinds = new Set<string>();
    ben.refusals.subscribe(() => ben.refusals.get().list.forEach(({ kind }) => kinds.add(kind)));
    ben.replica.goOnline();
    await ben.mustList('waiting removed');
    anns.goOnline();
    await mustHave({ count: 2 }, 'saw');
    await ben.mustList();
    expect([...kinds]).toEqual(['waiting']);
  });

  test('shows what a user who has lost their right had entered', async () => {
    let isMember = true;
    const { stage, ben } = await start({ rightsOf: (user) => (user === 'ann' || isMember ? { desk: 'rw' } : { other: 'rw' }) });
    ben.replica.goOffline();
    edit(ben.desk, { name: 'Drill' }, { name: 'Mine' });
    isMember = false;
    await stage.restart();
    ben.replica.goOnline();
    await expect.poll(() => ben.refusals.get().list, PATIENT)
      .toMatchObject([{ kind: 'unsendable', entered: { name: 'Mine' }, canDismiss: false }]);
  });
});
