/** After a restore or with a copied device, an edit gets a conflict instead of another's row. */
import { tabs, type Receipt, type Space } from '@oxbow/sdk';
import { memory } from '@oxbow/sdk/node';
import { describe, expect, test } from 'vitest';
import { COLLECTIONS, type Storage, type Store } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { promised } from '../../../packages/sdk/src/host/promised.js';
import { PATIENT, Stage, type StageOptions } from '../../shared/stage/stage.js';
import { app } from './invoices-app.js';

const APPLIED = { kind: 'applied' };
const TAKEN = { kind: 'rejected', code: 'row-not-inserted', detail: { isTaken: true } };
const SHORT_LOG: StageOptions = { server: { limits: { keptEntriesMax: 16 } } };

const decided = (receipt: Receipt) => receipt.until('decided');
const invoicesIn = (space: Space<typeof app>) =>
  space.read((tx) => tx.invoice.all().map(({ id, to, sum }) => `${id} ${to} ${sum}`));

/** The backup has Ben's first invoice. Ann has seen his second one too, and is offline. */
async function begin(options: StageOptions = {}) {
  const stage = await Stage.start(app, options);
  const device = await stage.device('ann');
  const ann = await device.open('team');
  const home = await device.open('home');
  const ben = await (await stage.device('ben')).open('team');
  await decided(ben.mutate.add({ to: 'Acme' }));
  const backup = await stage.backUp();
  await decided(ben.mutate.add({ to: 'Apex' }));
  await invoicesIn(ann);
  device.goOffline();
  const restore = async (from = backup, count = 1): Promise<void> => {
    await stage.restore(from);
    await expect.poll(() => invoicesIn(ben), PATIENT).toHaveLength(count);
  };
  const comeBack = (receipts: readonly Receipt[]) => {
    device.goOnline();
    return Promise.all(receipts.map(decided));
  };
  return { stage, device, ann, home, ben, restore, comeBack };
}

describe("if a restore has lost a teammate's insert,", () => {
  test.each(['a single server', 'partitions'] as const)('edits leave the next row with its key alone on %s', async (kind) => {
    const { device, ann, ben, restore, comeBack } = await begin({ kind });
    const edits = [1, 2].map((id) => ann.mutate.setSum({ id, sum: 900 }));
    edits.push(ann.mutate.remove({ id: 2 }));
    for (const name of ['home-1', 'home-2', 'home-3']) {
      const home = await device.open(name);
      edits.push(...[1, 2].map((id) => home.mutate.setSumThere({ space: 'team', id, sum: 900 })));
    }
    await restore();
    await decided(ben.mutate.add({ to: 'Bolt' }));
    await decided(ben.mutate.setSum({ id: 1, sum: 5 }));

    expect(await comeBack(edits)).toMatchObject([APPLIED, TAKEN, TAKEN, APPLIED, TAKEN, APPLIED, TAKEN, APPLIED, TAKEN]);
    expect(await invoicesIn(ben)).toEqual(['1 Acme 900', '2 Bolt 0']);
  });

  test('a new reference leaves the next row with its key alone', async () => {
    const { ann, ben, restore, comeBack } = await begin();
    const lines = [1, 2].map((invoice) => ann.mutate.addLine({ id: `for ${invoice}`, invoice }));
    await restore();
    await decided(ben.mutate.add({ to: 'Bolt' }));

    expect(await comeBack(lines)).toMatchObject([APPLIED, TAKEN]);
  });

  test('an edit leaves an own row alone that has moved to its key, and can be retried', async () => {
    const { ann, restore, comeBack } = await begin();
    ann.mutate.add({ to: 'Bolt' });
    ann.mutate.ensureNote({ id: 'plan' });
    const edits = [ann.mutate.editNote({ id: 'plan', text: 'edited' }), ann.mutate.setSum({ id: 2, sum: 900 })];
    await restore();

    expect(await comeBack(edits)).toMatchObject([APPLIED, TAKEN]);
    const [conflict = expect.unreachable()] = ann.conflicts;
    expect(() => conflict.retry()).toThrow(expect.objectContaining({ code: 'retry-needs-args' }));
    expect(ann.conflicts).toHaveLength(1);
    if (conflict.name !== 'setSum') expect.unreachable();
    expect(await decided(conflict.retry(conflict.args))).toEqual(APPLIED);
  });

  test('an edit is rejected once the log no longer shows who has the key', async () => {
    const { ann, ben, restore, comeBack } = await begin(SHORT_LOG);
    const edit = ann.mutate.setSum({ id: 2, sum: 900 });
    await restore();
    ben.mutate.add({ to: 'Bolt' });
    for (let count = 0; count < 100; count++) await decided(ben.mutate.useTag('filler'));

    expect(await comeBack([edit])).toMatchObject([TAKEN]);
  });

  test('a queue that is longer than the log has no conflict for the rows of the backup', async () => {
    const { ann, ben, restore, comeBack } = await begin(SHORT_LOG);
    const edits = Array.from({ length: 200 }, (_, sum) => ann.mutate.setSum({ id: 1, sum }));
    await restore();
    await decided(ben.mutate.add({ to: 'Bolt' }));
    await comeBack(edits);

    expect(ann.conflicts).toEqual([]);
  });

  test('an edit leaves the row alone that a newer backup brings back', async () => {
    const { stage, device, ann, ben, restore, comeBack } = await begin();
    const newer = await stage.backUp();
    await restore();
    await decided(ben.mutate.add({ to: 'Bolt' }));
    device.goOnline();
    await expect.poll(() => invoicesIn(ann), PATIENT).toEqual(['1 Acme 0', '2 Bolt 0']);
    device.goOffline();
    const edit = ann.mutate.setSum({ id: 2, sum: 900 });
    await stage.restore(newer);

    expect(await comeBack([edit])).toMatchObject([TAKEN]);
  });
});

test('an edit is rejected if a restore has lost an own insert whose home is closed', async () => {
  const { stage, device, ann, home, ben, restore, comeBack } = await begin();
  const backup = await stage.backUp();
  await comeBack([home.mutate.addThere({ space: 'team', to: 'Bush' })]);
  await invoicesIn(ann);
  await home.close();
  device.goOffline();
  const edit = ann.mutate.setSum({ id: 3, sum: 900 });
  await restore(backup, 2);
  await decided(ben.mutate.add({ to: 'Bolt' }));

  expect(await comeBack([edit])).toMatchObject([TAKEN]);
});

test('after an import into a new server, an edit is rejected only for a key that was taken since', async () => {
  const { stage, device, ann, ben, comeBack } = await begin();
  const file = stage.path('team.jsonl');
  await stage.oxbow('space', 'export', 'team', '--to', file, ...stage.accessFlags);
  device.goOnline();
  await decided(ben.mutate.add({ to: 'Axis' }));
  await invoicesIn(ann);
  device.goOffline();
  const edits = [2, 3].map((id) => ann.mutate.setSum({ id, sum: 900 }));
  await stage.restartOn(stage.path('new-data'));
  await stage.accept();
  await stage.oxbow('space', 'import', file, '--space', 'team', ...stage.accessFlags);
  const cem = await (await stage.device('cem')).open('team');
  await decided(cem.mutate.add({ to: 'Bolt' }));

  expect(await comeBack(edits)).toMatchObject([APPLIED, TAKEN]);
});

/** Copies a store that tabs can share, like the folder of a browser profile. */
async function copyOf(storage: Storage): Promise<Storage> {
  const copy = memory();
  const from = await promised<Store>((done) => storage.open(done));
  const to = await promised<Store>((done) => copy.open(done));
  for (const collection of COLLECTIONS) {
    const pairs = await promised<readonly (readonly [string, string])[]>((done) =>
      from.read(collection, { from: '', to: '\uffff' }, done));
    await promised<void>((done) => to.write(pairs.map(([key, value]) => ({ kind: 'put', collection, key, value })), done));
  }
  for (const store of [from, to]) await promised<void>((done) => store.close(done));
  return copy;
}

test("an edit in another tab is rejected if a copy's update with the ID of its insert has left the log", async () => {
  const stage = await Stage.start(app, SHORT_LOG);
  const browser = (storage: Storage) => {
    const all = new MemoryTabs();
    return (offline: boolean) =>
      stage.device('ann', { storage, offline, sync: [tabs({ driver: all.tab((task) => void setTimeout(task)) })] });
  };
  const storage = memory();
  const first = await browser(storage)(false);
  await decided((await first.open('team')).mutate.useTag('first commit'));
  await first.close();
  const tabOfCopy = browser(await copyOf(storage));
  const copy = [await tabOfCopy(true), await tabOfCopy(true)] as const;
  const editing = await copy[0].open('team');
  const insert = (await copy[1].open('team')).mutate.add({ to: 'Acme' });
  await expect.poll(() => editing.query((tx) => tx.invoice.has(1))).toBe(true);
  const edit = editing.mutate.setSum({ id: 1, sum: 900 });
  await edit.until('saved');
  const tabOfOriginal = browser(storage);
  await (await tabOfOriginal(false)).open('team');
  const original = await (await tabOfOriginal(false)).open('team');
  expect(original.mutate.add({ to: 'Apex' }).id).toEqual(insert.id);
  for (let count = 0; count < 100; count++) await decided(original.mutate.useTag('filler'));

  for (const tab of copy) tab.goOnline();

  expect(await decided(edit)).toMatchObject(TAKEN);
});

describe.each(['at once', 'one by one'])('if the rolled-back commits of a device are sent again %s,', (pace) => {
  /** Ann has lost two invoices with their sums, and a line. Returns the outcomes of the retries. */
  async function sendAgain({ isKeyTaken }: { isKeyTaken: boolean }) {
    const { stage, device, ann, ben, restore, comeBack } = await begin();
    const backup = await stage.backUp();
    await comeBack([
      ann.mutate.add({ to: 'First' }), ann.mutate.add({ to: 'Second' }), ann.mutate.setSum({ id: 3, sum: 30 }),
      ann.mutate.setSum({ id: 4, sum: 40 }), ann.mutate.addLine({ id: 'paper', invoice: 3 }), ann.mutate.setSum({ id: 1, sum: 10 }),
    ]);
    device.goOffline();
    await restore(backup, 2);
    if (isKeyTaken) await decided(ben.mutate.add({ to: 'Bolt' }));
    device.goOnline();
    await expect.poll(() => ann.conflicts, PATIENT).toHaveLength(6);
    const retries: Receipt[] = [];
    for (const conflict of ann.conflicts) {
      const retry = conflict.retry();
      retries.push(retry);
      if (pace === 'one by one') await decided(retry);
    }
    return { outcomes: await comeBack(retries), invoices: await invoicesIn(ben) };
  }

  test('they are all applied while their keys are free', async () => {
    expect(await sendAgain({ isKeyTaken: false })).toEqual({
      outcomes: [APPLIED, APPLIED, APPLIED, APPLIED, APPLIED, APPLIED],
      invoices: ['1 Acme 10', '2 Apex 0', '3 First 30', '4 Second 40'],
    });
  });

  test('the edits leave the rows alone that have their keys now', async () => {
    expect(await sendAgain({ isKeyTaken: true })).toMatchObject({
      outcomes: [APPLIED, APPLIED, TAKEN, TAKEN, TAKEN, APPLIED],
      invoices: ['1 Acme 10', '2 Apex 0', '3 Bolt 0', '4 First 0', '5 Second 0'],
    });
  });
});

describe.each(['a single server', 'partitions'] as const)("on %s, the rolled-back edit of a teammate's lost invoice", (kind) => {
  /** Ann has set the sums of both invoices, once from another space, and added a line. */
  async function loseEdits() {
    const { device, ann, home, ben, restore, comeBack } = await begin({ kind });
    await comeBack([
      ann.mutate.setSum({ id: 1, sum: 10 }), ann.mutate.setSum({ id: 2, sum: 20 }), ann.mutate.addLine({ id: 'paper', invoice: 2 }),
      home.mutate.setSumThere({ space: 'team', id: 2, sum: 30 }),
    ]);
    device.goOffline();
    await restore();
    await expect.poll(() => ben.conflicts, PATIENT).toHaveLength(1);
    const resendInsert = () => Promise.all(ben.conflicts.map((conflict) => decided(conflict.retry())));
    async function resendEdits() {
      device.goOnline();
      const lost = () => [...ann.conflicts, ...home.conflicts];
      await expect.poll(lost, PATIENT).toHaveLength(4);
      return comeBack(lost().map((conflict) => conflict.retry()));
    }
    return { ben, resendInsert, resendEdits };
  }

  test('is applied once the teammate has sent that invoice again', async () => {
    const { ben, resendInsert, resendEdits } = await loseEdits();
    await resendInsert();

    expect(await resendEdits()).toEqual([APPLIED, APPLIED, APPLIED, APPLIED]);
    expect(await invoicesIn(ben)).toEqual(['1 Acme 10', '2 Apex 30']);
  });

  test('leaves a new invoice with its key alone', async () => {
    const { ben, resendInsert, resendEdits } = await loseEdits();
    await decided(ben.mutate.add({ to: 'Bolt' }));
    await resendInsert();

    expect(await resendEdits()).toMatchObject([APPLIED, TAKEN, TAKEN, TAKEN]);
    expect(await invoicesIn(ben)).toEqual(['1 Acme 10', '2 Bolt 0', '3 Apex 0']);
  });
});
