/** An edit of a row that a pending update has inserted lands on that row, or it is rejected. */
import { cpSync } from 'node:fs';
import { tabs, type Receipt, type Space } from '@oxbow/sdk';
import { watchRefusals } from '@oxbow/sdk/forms';
import { file, memory } from '@oxbow/sdk/node';
import { describe, expect, test } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { closeAtOnce } from '../../../packages/server/src/app-tests/users.js';
import { PATIENT, Stage, type DeviceOptions, type StageOptions } from '../../shared/stage/stage.js';
import { app } from './invoices-app.js';

type Team = Space<typeof app>;

const APPLIED = { kind: 'applied' };
const NOT_INSERTED = { kind: 'rejected', code: 'row-not-inserted', detail: { table: 'invoice', isTaken: true } };
const SHORT_LOG: StageOptions = { server: { limits: { keptEntriesMax: 16 } } };

const decided = (receipt: Receipt) => receipt.until('decided');
const invoicesIn = (space: Team) => space.read((tx) => tx.invoice.all().map(({ id, to, sum }) => `${id} ${to} ${sum}`));

/** Ann is offline, and Ben is online. */
async function begin(options: StageOptions = {}, annsOptions: DeviceOptions<typeof app> = {}) {
  const stage = await Stage.start(app, options);
  const annsDevice = await stage.device('ann', annsOptions);
  const bensDevice = await stage.device('ben');
  const ann = await annsDevice.open('team');
  const ben = await bensDevice.open('team');
  await decided(ben.mutate.useTag('first commit'));
  await ann.read(() => undefined);
  annsDevice.goOffline();
  const comeBack = (receipt: Receipt) => {
    annsDevice.goOnline();
    return decided(receipt);
  };
  return { stage, annsDevice, bensDevice, ann, ben, comeBack };
}

describe('an edit of a pending row is rejected', () => {
  test('if the insert has got another key, and can be retried with that key', async () => {
    const { ann, ben, comeBack } = await begin();
    ann.mutate.add({ to: 'Acme' });
    const edit = ann.mutate.setSum({ id: 1, sum: 900 });
    await decided(ben.mutate.add({ to: 'Bolt' }));

    expect(await comeBack(edit)).toEqual(NOT_INSERTED);
    expect(await invoicesIn(ben)).toEqual(['1 Bolt 0', '2 Acme 0']);

    for (const conflict of ann.conflicts) {
      if (conflict.name === 'setSum') await decided(conflict.retry({ id: 2, sum: 900 }));
    }
    expect(await invoicesIn(ben)).toEqual(['1 Bolt 0', '2 Acme 900']);
  });

  test('if it deletes the row, whether by a call or by an undo, whose retry finds the right one', async () => {
    const { ann, ben, comeBack } = await begin();
    const first = ann.mutate.add({ to: 'Acme' });
    ann.mutate.add({ to: 'Apex' });
    const removal = ann.mutate.remove({ id: 2 });
    const undo = first.undo();
    ben.mutate.add({ to: 'Bolt' });
    await decided(ben.mutate.add({ to: 'Bush' }));

    expect([await comeBack(removal), await decided(undo)]).toEqual([NOT_INSERTED, NOT_INSERTED]);

    await decided(ann.conflicts.find(({ id }) => id.seq === undo.id.seq)?.retry() ?? undo);
    expect(await invoicesIn(ben)).toEqual(['1 Bolt 0', '2 Bush 0', '4 Apex 0']);
  });

  test('if a teammate has inserted an equal row under that key', async () => {
    const { ann, ben, comeBack } = await begin();
    ann.mutate.addNote({ id: 'plan', to: 'Acme' });
    const edit = ann.mutate.editNote({ id: 'plan', text: 'mine' });
    await decided(ben.mutate.addNote({ id: 'plan', to: 'Acme' }));

    expect(await comeBack(edit)).toEqual({ ...NOT_INSERTED, detail: { table: 'note', isTaken: true } });
  });

  test('if the insert has moved on, and has only changed the row that took its key', async () => {
    const { ann, ben, comeBack } = await begin();
    ann.mutate.addAsLatest({ to: 'Acme' });
    const edit = ann.mutate.setSum({ id: 1, sum: 900 });
    await decided(ben.mutate.add({ to: 'Bolt' }));

    expect(await comeBack(edit)).toEqual(NOT_INSERTED);
  });

  test('if it has failed on the device, and would pass on the server', async () => {
    const { ann, ben, comeBack } = await begin();
    ann.mutate.add({ to: 'Acme' });
    const edit = ann.mutate.setSumIfApproved({ id: 1, sum: 900 });
    ben.mutate.ensureNote({ id: 'approved' });
    await decided(ben.mutate.add({ to: 'Bolt' }));

    expect(await comeBack(edit)).toEqual(NOT_INSERTED);
  });

  test('if the row that has the key is the author\'s own next one', async () => {
    const { ann, comeBack } = await begin();
    ann.mutate.add({ to: 'Blocked' });
    ann.mutate.add({ to: 'Acme' });

    expect(await comeBack(ann.mutate.setSum({ id: 1, sum: 900 }))).toEqual(NOT_INSERTED);
  });

  test('if no row has the key, without a report that the mutation has thrown', async () => {
    const reports: string[] = [];
    const { ann, comeBack } = await begin({}, { onReport: ({ code }) => void reports.push(code) });
    ann.mutate.add({ to: 'Blocked' });

    expect(await comeBack(ann.mutate.setSum({ id: 1, sum: 900 })))
      .toEqual({ ...NOT_INSERTED, detail: { table: 'invoice', isTaken: false } });
    expect(reports).not.toContain('mutation-failed');
  });

  test('after a restart of the device', async () => {
    const { stage, ben } = await begin();
    const before = await stage.device('ann', { storage: file(stage.path('ann')) });
    before.goOffline();
    const offline = await before.open('team');
    offline.mutate.add({ to: 'Acme' });
    await offline.mutate.setSum({ id: 1, sum: 900 }).until('saved');
    await closeAtOnce(before);
    await decided(ben.mutate.add({ to: 'Bolt' }));

    const ann = await (await stage.device('ann', { storage: file(stage.path('ann')) })).open('team');

    await expect.poll(() => ann.conflicts.map(({ outcome }) => outcome)).toEqual([NOT_INSERTED]);
  });
});

describe('an edit of a pending row is applied', () => {
  test('if it finds its row by a query instead of by the key', async () => {
    const { ann, ben, comeBack } = await begin();
    ann.mutate.add({ to: 'Acme' });
    const edit = ann.mutate.setLastSum(900);
    await decided(ben.mutate.add({ to: 'Bolt' }));

    expect(await comeBack(edit)).toEqual(APPLIED);
    expect(await invoicesIn(ben)).toEqual(['1 Bolt 0', '2 Acme 900']);
  });

  test('if two devices put the same row, or update it in place of an insert', async () => {
    const { ann, ben, comeBack } = await begin();
    ann.mutate.ensureNote({ id: 'shared' });
    ann.mutate.editNote({ id: 'shared', text: 'hello' });
    ann.mutate.add({ to: 'Acme', tags: ['urgent', 'new'] });
    ann.mutate.useTag('new');
    const last = ann.mutate.useTag('urgent');
    ben.mutate.ensureNote({ id: 'shared' });
    await decided(ben.mutate.add({ to: 'Bolt', tags: ['urgent'] }));

    await comeBack(last);

    expect(ann.conflicts).toEqual([]);
    expect(ann.query((tx) => tx.tag.get('urgent')?.uses)).toBe(3);
  });

  test('if an undo has inserted the row again, although the server has refused to delete it', async () => {
    const { ann, comeBack } = await begin();
    ann.mutate.addNote({ id: 'pinned', to: 'Acme' });
    ann.mutate.removeNote({ id: 'pinned' }).undo();

    expect(await comeBack(ann.mutate.editNote({ id: 'pinned', text: 'still here' }))).toEqual(APPLIED);
  });

  test('when it is retried after its rejected insert', async () => {
    const { ann, ben, annsDevice, comeBack } = await begin();
    ann.mutate.addNote({ id: 'plan', to: 'Blocked' });
    await comeBack(ann.mutate.editNote({ id: 'plan', text: 'edited' }));
    await decided(ben.mutate.ensureNote({ id: 'unblocked' }));
    annsDevice.goOffline();

    const retries = ann.conflicts.map((conflict) => conflict.retry());

    expect(await Promise.all(retries.map(comeBack))).toEqual([APPLIED, APPLIED]);
    expect(await ben.read((tx) => tx.note.get('plan')?.text)).toBe('edited');
  });
});

describe('a reference to a pending row', () => {
  test.each(['Acme', 'Blocked'])('is rejected if the invoice to %s has lost its key to a teammate', async (to) => {
    const { ann, ben, comeBack } = await begin();
    ann.mutate.add({ to });
    const line = ann.mutate.addLine({ id: 'paper', invoice: 1 });
    await decided(ben.mutate.add({ to: 'Bolt' }));

    expect(await comeBack(line)).toEqual(NOT_INSERTED);
    expect(await ben.read((tx) => tx.line.all())).toEqual([]);
  });

  test('is applied if the insert has kept its key, or has found the row there already', async () => {
    const { ann, ben, comeBack } = await begin(SHORT_LOG);
    ann.mutate.add({ to: 'Acme' });
    const lines = Array.from({ length: 100 }, (_, index) => ann.mutate.addLine({ id: `${index}`, invoice: 1, tag: 'office' }));
    await decided(ben.mutate.addLine({ id: 'ink', tag: 'office' }));
    const shown = new Set<string>();
    ann.subscribe(() => lines.forEach(({ outcome }) => shown.add(outcome.kind)));

    expect(await Promise.all(lines.map(comeBack))).toEqual(lines.map(() => APPLIED));
    expect([...shown]).toEqual(['applied']);
  });
});

describe('if the insert of a counter is rejected, and the next update inserts it instead,', () => {
  const BLOCKED = { kind: 'rejected', code: 'blocked' };

  test('the later updates are applied', async () => {
    const { ann, ben, comeBack } = await begin();
    const receipts = ['Blocked', 'B', 'C', 'D', 'E'].map((to) => ann.mutate.add({ to, tags: ['count', to] }));
    receipts.push(ann.mutate.useTag('count'));

    expect(await Promise.all(receipts.map(comeBack))).toEqual([BLOCKED, APPLIED, APPLIED, APPLIED, APPLIED, APPLIED]);
    expect(await ben.read((tx) => tx.tag.get('count')?.uses)).toBe(5);
  });

  test('that counts although the next update was shown no insert at all', async () => {
    const { ann, comeBack } = await begin(SHORT_LOG);
    ann.mutate.add({ to: 'Blocked', tags: ['count'] });
    const uses = Array.from({ length: 100 }, () => ann.mutate.useTag('count'));

    expect(await Promise.all(uses.map(comeBack))).toEqual(uses.map(() => APPLIED));
  });

  test('the later updates are rejected if a teammate has made the counter first', async () => {
    const { ann, ben, comeBack } = await begin();
    ann.mutate.add({ to: 'Blocked', tags: ['count'] });
    const uses = [ann.mutate.useTag('count'), ann.mutate.useTag('count')];
    await decided(ben.mutate.useTag('count'));

    expect(await Promise.all(uses.map(comeBack))).toMatchObject(uses.map(() => ({ code: 'row-not-inserted' })));
  });

  test('a row that has only moved to the free key does not count', async () => {
    const { ann, comeBack } = await begin();
    ann.mutate.add({ to: 'Blocked' });
    ann.mutate.addAsLatest({ to: 'Acme' });

    expect(await comeBack(ann.mutate.setSum({ id: 1, sum: 900 }))).toEqual(NOT_INSERTED);
  });
});

test('the list of refusals offers a retry only where no other row has taken the key', async () => {
  const { ann, ben, annsDevice, comeBack } = await begin();
  ann.mutate.addNote({ id: 'plan', to: 'Blocked' });
  ann.mutate.removeNote({ id: 'plan' });
  ann.mutate.add({ to: 'Acme' });
  await decided(ben.mutate.add({ to: 'Bolt' }));
  await comeBack(ann.mutate.setSum({ id: 1, sum: 900 }));

  const refusals = watchRefusals(annsDevice, ann);

  expect(refusals.get().list.map(({ name, canRetry }) => [name, canRetry]))
    .toEqual([['addNote', true], ['removeNote', true], ['setSum', false]]);
});

describe('a chain that is longer than the log', () => {
  test('has no conflict, even if one update edits thousands of rows', async () => {
    const { ann, ben, comeBack } = await begin(SHORT_LOG);
    const ids = Array.from({ length: 2_000 }, (_, index) => `note ${index}`);
    for (const id of ids) ann.mutate.addNote({ id, to: 'Acme' });
    for (const id of ids) ann.mutate.editNote({ id, text: 'one' });

    await comeBack(ann.mutate.editAllNotes('all'));

    expect(ann.conflicts).toEqual([]);
    expect(await ben.read((tx) => tx.note.all().filter(({ text }) => text === 'all').length)).toBe(2_000);
  });

  test('in two tabs has conflicts only where a key has changed', async () => {
    const browser = new MemoryTabs();
    const storage = memory();
    const tab = () => ({ storage, sync: [tabs({ driver: browser.tab((task) => void setTimeout(task)) })] });
    const { stage, ann, ben, comeBack } = await begin(SHORT_LOG, tab());
    const second = await (await stage.device('ann', tab())).open('team');
    ann.mutate.addNote({ id: 'plan', to: 'Acme' });
    ann.mutate.add({ to: 'Acme' });
    for (let count = 0; count < 100; count++) ann.mutate.useTag('filler');
    await expect.poll(() => second.query((tx) => tx.tag.get('filler')?.uses)).toBe(100);
    const edits = [second.mutate.editNote({ id: 'plan', text: 'edited' }), second.mutate.setSum({ id: 1, sum: 900 })];
    await decided(ben.mutate.add({ to: 'Bolt' }));

    expect(await Promise.all(edits.map(comeBack))).toEqual([APPLIED, NOT_INSERTED]);
  });
});

describe.each(['a single server', 'partitions'] as const)('over several spaces on %s', (kind) => {
  test('each edit follows its own insert, wherever the two were made', async () => {
    const { annsDevice, bensDevice, comeBack } = await begin({ kind });
    const home = await annsDevice.open('home');
    const desk = await annsDevice.open('desk');
    const outcomes: Receipt[] = [];
    for (const space of ['taken', 'free']) {
      const there = await annsDevice.open(space);
      there.mutate.add({ to: 'Acme' });
      outcomes.push(home.mutate.setSumThere({ space, id: 1, sum: 1 }));
      home.mutate.addThere({ space, to: 'Apex' });
      outcomes.push(there.mutate.setSum({ id: 2, sum: 2 }));
      outcomes.push(home.mutate.setSumThere({ space, id: 2, sum: 3 }));
      outcomes.push(desk.mutate.setSumThere({ space, id: 2, sum: 4 }));
    }
    const refused = await annsDevice.open('refused');
    home.mutate.addThere({ space: 'refused', to: 'Blocked' });
    outcomes.push(refused.mutate.setSum({ id: 1, sum: 5 }));
    for (const space of ['taken', 'refused']) await decided((await bensDevice.open(space)).mutate.add({ to: 'Bolt' }));

    expect(await Promise.all(outcomes.map(comeBack))).toEqual([
      NOT_INSERTED, NOT_INSERTED, NOT_INSERTED, NOT_INSERTED, APPLIED, APPLIED, APPLIED, APPLIED, NOT_INSERTED,
    ]);
  });
});

test('after a restore, pending updates keep their verdicts under their new IDs', async () => {
  const { stage, ann, ben, comeBack } = await begin();
  const backup = await stage.backUp();
  ann.mutate.addNote({ id: 'plan', to: 'Acme' });
  ann.mutate.add({ to: 'Acme' });
  const kept = ann.mutate.editNote({ id: 'plan', text: 'edited' });
  const moved = ann.mutate.setSum({ id: 1, sum: 900 });
  const firstId = moved.id;
  await stage.restore(backup);
  await decided(ben.mutate.add({ to: 'Bolt' }));

  expect([await comeBack(kept), await decided(moved)]).toEqual([APPLIED, NOT_INSERTED]);
  expect(moved.id).not.toEqual(firstId);
});

describe('after a restore has lost a committed insert,', () => {
  test('the pending edits of its row leave the row of a teammate alone, even after a restart', async () => {
    const { stage, ben } = await begin();
    const start = () => stage.device('ann', { storage: file(stage.path('ann')) });
    const device = await start();
    const before = await device.open('team');
    await decided(before.mutate.addNote({ id: 'kept', to: 'Acme' }));
    const backup = await stage.backUp();
    await decided(before.mutate.addNote({ id: 'plan', to: 'Acme' }));
    await decided(before.mutate.editNote({ id: 'kept', text: 'lost' }));
    device.goOffline();
    before.mutate.editNote({ id: 'kept', text: 'edited' });
    before.mutate.editNote({ id: 'plan', text: 'edited' });
    await before.mutate.removeNote({ id: 'plan' }).until('saved');
    await closeAtOnce(device);
    await stage.restore(backup);
    await decided(ben.mutate.addNote({ id: 'plan', to: 'Bolt' }));

    const ann = await (await start()).open('team');

    await expect.poll(() => ann.health.pending, PATIENT).toBe(0);
    expect(await ben.read((tx) => tx.note.all().map(({ text }) => text))).toEqual(['edited', 'Bolt']);
    expect(ann.conflicts.flatMap(({ outcome }) => (outcome.kind === 'rejected' ? outcome.code : [])))
      .toEqual(['row-not-inserted', 'row-not-inserted']);
  });

  test('that also holds for an edit from another space, which was made while the insert was pending', async () => {
    let mayUseHome = true;
    const rightsOf = () => ({ team: 'all' as const, ...mayUseHome && { home: 'all' as const } });
    const { stage, ann, ben, annsDevice, comeBack } = await begin({ rightsOf });
    const home = await annsDevice.open('home');
    await comeBack(home.mutate.useTag('first commit'));
    annsDevice.goOffline();
    const backup = await stage.backUp();
    const added = ann.mutate.add({ to: 'Acme' });
    const edit = home.mutate.setSumThere({ space: 'team', id: 1, sum: 900 });
    mayUseHome = false;
    await comeBack(added);
    annsDevice.goOffline();
    mayUseHome = true;
    await stage.restore(backup);
    await decided(ben.mutate.add({ to: 'Bolt' }));

    expect(await comeBack(edit)).toEqual(NOT_INSERTED);
  });

  test('that also holds for the key that the server had given to the row', async () => {
    const { stage, ann, ben, annsDevice, comeBack } = await begin();
    const added = ann.mutate.add({ to: 'Acme' });
    await decided(ben.mutate.add({ to: 'Bolt' }));
    const backup = await stage.backUp();
    await comeBack(added);
    annsDevice.goOffline();
    const edits = [1, 2].map((id) => ann.mutate.setSum({ id, sum: 900 }));
    await stage.restore(backup);
    await decided(ben.mutate.add({ to: 'Bush' }));

    expect(await Promise.all(edits.map(comeBack))).toEqual([APPLIED, NOT_INSERTED]);
  });
});

describe.each([['team', 'home'], ['home', 'team']])('if a restore has lost an insert from %s, an edit from %s', (inserter, editor) => {
  /** The backup has Ann's first invoice, and Ben takes the key of her second one. */
  async function editAfterLoss(...flags: string[]) {
    const { stage, ben, annsDevice, comeBack } = await begin();
    const adding = await annsDevice.open(inserter);
    const editing = await annsDevice.open(editor);
    const add = () => (inserter === 'team' ? adding.mutate.add({ to: 'Acme' }) : adding.mutate.addThere({ space: 'team', to: 'Acme' }));
    const setSum = (id: number) =>
      (editor === 'team' ? editing.mutate.setSum({ id, sum: 900 }) : editing.mutate.setSumThere({ space: 'team', id, sum: 900 }));
    await comeBack(add());
    const backup = await stage.backUp();
    await decided(add());
    await decided(editing.mutate.useTag('last commit'));
    annsDevice.goOffline();
    const edits = [1, 2].map(setSum);
    await expect.poll(() => invoicesIn(ben)).toHaveLength(2);
    await stage.restore(backup, ...flags);
    await expect.poll(() => invoicesIn(ben), PATIENT).toHaveLength(1);
    await decided(ben.mutate.add({ to: 'Bolt' }));
    return { ben, editing, outcomes: await Promise.all(edits.map(comeBack)) };
  }

  test("leaves a teammate's row alone", async () => {
    const { ben, outcomes } = await editAfterLoss();

    expect(outcomes).toEqual([APPLIED, NOT_INSERTED]);
    expect(await invoicesIn(ben)).toEqual(['1 Acme 900', '2 Bolt 0']);
  });

  test("is a conflict if it changes a teammate's row in a recovery", async () => {
    const { editing } = await editAfterLoss('--recover');

    await expect.poll(() => editing.conflicts).toMatchObject([{ args: { id: 2 }, changed: 'order' }]);
  });
});

test("a copied device edits no teammate's row from a space of another partition", async () => {
  const homes = ['home-1', 'home-2', 'home-3'];
  const stage = await Stage.start(app, { kind: 'partitions' });
  const open = (store: string, offline = false) => stage.device('ann', { storage: file(stage.path(store)), offline });
  const first = await open('original');
  for (const name of ['team', ...homes]) await decided((await first.open(name)).mutate.useTag('first commit'));
  await first.close();
  cpSync(stage.path('original'), stage.path('copy'), { recursive: true });

  const copy = await open('copy', true);
  (await copy.open('team')).mutate.add({ to: 'Acme' });
  const edits: Receipt[] = [];
  for (const name of homes) edits.push((await copy.open(name)).mutate.setSumThere({ space: 'team', id: 1, sum: 900 }));
  // This update has the same ID as the copy's insert, and goes as its author expects.
  const originals = await (await open('original')).open('team');
  await decided(originals.mutate.addNote({ id: 'plan', to: 'Apex' }));
  const bens = await (await stage.device('ben')).open('team');
  await decided(bens.mutate.add({ to: 'Bolt' }));

  copy.goOnline();
  expect(await Promise.all(edits.map(decided))).toEqual(homes.map(() => NOT_INSERTED));
  expect(await invoicesIn(bens)).toEqual(['1 Bolt 0', '2 Acme 0']);
});
