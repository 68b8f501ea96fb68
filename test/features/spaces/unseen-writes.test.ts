/** A `put` must erase no write that its author never saw, and must not bother anybody otherwise. */
import { cpSync } from 'node:fs';
import { tabs, type Replica, type Space } from '@oxbow/sdk';
import { defineApp, file, memory, mutation, table, unchecked } from '@oxbow/sdk/node';
import { describe, expect, test } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { PATIENT, Stage, type StageOptions } from '../../shared/stage/stage.js';

interface Job {
  readonly id: string;
  readonly title: string;
  readonly isDone?: boolean;
  readonly savedAt?: number;
  readonly rank?: number;
}

const appOf = (version: number) => defineApp({
  name: 'jobs', version, minVersion: 1,
  tables: {
    job: table<Job>()({ key: 'id', migrate: version === 1 ? {} : { 2: (job: Job) => ({ ...job, rank: 0 }) } }),
  },
  mutations: {
    save: mutation({
      args: unchecked<Job>(),
      apply: (tx, job) => tx.job.put(job),
      inverse: ({ id }, { before }) => ({ name: 'save', args: before.job.get(id) }),
    }),
    saveStamped: mutation({
      args: unchecked<Job>(),
      apply: (tx, job) => tx.job.put(job),
      server: {
        after: (tx, { id }, { serverNow }) => {
          tx.job.update(id, { savedAt: serverNow });
          tx.job.put({ id: 'last', title: id, savedAt: serverNow });
        },
      },
    }),
    create: mutation({
      args: unchecked<Job>(),
      apply: (tx, job) => tx.job.insert(job),
      server: { after: (tx, { id }) => tx.job.update(id, { rank: 7 }) },
    }),
    append: mutation({
      args: unchecked<Job>(),
      apply: (tx, job) => tx.job.insert({ ...job, rank: tx.job.scan().count() }),
    }),
    rename: mutation({
      args: unchecked<Job>(),
      apply: (tx, { id, title }) => tx.job.update(id, { title }),
      inverse: ({ id }, { before }) => ({ name: 'save', args: before.job.get(id) }),
    }),
    saveJudged: mutation({
      args: unchecked<Job>(),
      apply: (tx, job) => tx.job.put(job),
      server: {
        check: (_tx, { rank }) => rank !== 13,
        after: (tx, { id, title }) => tx.job.update(id, { isDone: title === 'done' }),
      },
    }),
    saveChecked: mutation({
      args: unchecked<Job>(),
      check: (tx, { id }) => tx.job.get(id) !== undefined,
      apply: (tx, job) => tx.job.put(job),
      server: { check: (tx, { id, title }) => tx.job.all().every((job) => job.id === id || job.title !== title) },
    }),
    overwrite: mutation({ args: unchecked<Job>(), apply: (tx, job) => tx.job.put(job, { overwrite: true }) }),
    tick: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.job.update(id, { isDone: true }) }),
    remove: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.job.delete(id) }),
    saveIn: mutation({
      args: unchecked<{ space: string; job: Job }>(),
      spaces: ({ space }) => [space],
      apply: (tx, { space, job }) => {
        tx.job.put({ id: 'receipt', title: job.title }, { overwrite: true });
        tx.in(space).job.put(job);
      },
    }),
  },
});
const app = appOf(1);
type Team = Space<typeof app>;

const OLD = { id: 'a', title: 'old' };
const ANNS = { id: 'a', title: "Ann's" };
const BENS = { id: 'a', title: "Ben's" };
const SHORT_LOG = { server: { limits: { keptEntriesMax: 8 } } };

const codesIn = ({ conflicts }: Team): string[] =>
  conflicts.map(({ outcome }) => (outcome.kind === 'rejected' ? outcome.code : outcome.kind));

const onServer = (space: Team, id = 'a') => space.read((tx) => tx.job.get(id), { timeoutMs: PATIENT.timeout });

async function comeBack(device: Replica<typeof app>, space: Team): Promise<void> {
  device.goOnline();
  await expect.poll(() => space.health.pending, { ...PATIENT, interval: 10 }).toBe(0);
}

/** Ann has saved the job, and Ben has gone offline with it. */
async function office(options?: StageOptions) {
  const stage = await Stage.start(app, options);
  const anns = await (await stage.device('ann')).open('team');
  await anns.mutate.save(OLD).until('decided');
  const ben = await stage.device('ben');
  const bens = await ben.open('team');
  await onServer(bens);
  ben.goOffline();
  async function pushOutCommits(): Promise<void> {
    for (let n = 0; n < 30; n++) await anns.mutate.save({ id: 'other', title: `${n}` }).until('decided');
  }
  return { stage, anns, ben, bens, pushOutCommits };
}

describe('a put of a row that a teammate has changed', () => {
  test('is rejected with the ones that follow it, and a retry applies it', async () => {
    const { anns, ben, bens } = await office();
    bens.mutate.save({ ...OLD, isDone: true });
    bens.mutate.save(BENS);
    await anns.mutate.save(ANNS).until('decided');
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual(['changed-meanwhile', 'changed-meanwhile']);
    expect(bens.conflicts[0]?.obstacles).toMatchObject([{ user: 'ann' }]);
    expect(await onServer(anns)).toEqual(ANNS);

    await bens.conflicts[1]?.retry().until('decided');
    expect(await onServer(anns)).toEqual(BENS);
  });

  test("is rejected although its author's own update has written the row last", async () => {
    const { anns, ben, bens } = await office();
    bens.mutate.tick('a');
    bens.mutate.save({ ...OLD, isDone: true, rank: 1 });
    await anns.mutate.save(ANNS).until('decided');
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual(['changed-meanwhile']);
    expect(await onServer(anns)).toEqual({ ...ANNS, isDone: true });
  });

  test('is rejected although the checks have read the row', async () => {
    const { anns, ben, bens } = await office();
    bens.mutate.saveChecked({ ...OLD, isDone: true });
    await anns.mutate.save(ANNS).until('decided');
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual(['changed-meanwhile']);
  });

  test('does not bring back a deleted row, even after the commits are gone', async () => {
    const { anns, ben, bens, pushOutCommits } = await office(SHORT_LOG);
    bens.mutate.save(BENS);
    await anns.mutate.remove('a').until('decided');
    await pushOutCommits();
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual(['changed-meanwhile']);
    expect(await onServer(anns)).toBeUndefined();
  });

  test('is rejected in a chain after the commits are gone, although it sets that field itself', async () => {
    const { anns, ben, bens, pushOutCommits } = await office(SHORT_LOG);
    bens.mutate.tick('a');
    bens.mutate.saveStamped({ ...BENS, isDone: true });
    await anns.mutate.save(ANNS).until('decided');
    await pushOutCommits();
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual(['changed-meanwhile']);
  });

  test('is applied with `overwrite`, or if the rows are equal', async () => {
    const { anns, ben, bens } = await office();
    bens.mutate.save(ANNS);
    bens.mutate.overwrite(BENS);
    await anns.mutate.save(ANNS).until('decided');
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
    expect(await onServer(anns)).toEqual(BENS);
  });

  test('is rejected on a new device that has never had the row', async () => {
    const { stage, anns } = await office();
    const cem = await stage.device('cem', { offline: true });
    const cems = await cem.open('team');
    cems.mutate.save({ id: 'a', title: 'default' });
    await comeBack(cem, cems);
    expect(codesIn(cems)).toEqual(['changed-meanwhile']);
    expect(await onServer(anns)).toEqual(OLD);
  });

  test('is rejected if the teammate is a copy of its device', async () => {
    const stage = await Stage.start(app);
    const open = (store: string, offline = false) => stage.device('ann', { storage: file(stage.path(store)), offline });
    const first = await open('original');
    await (await first.open('team')).mutate.save(OLD).until('decided');
    await first.close({ discard: true });
    cpSync(stage.path('original'), stage.path('copy'), { recursive: true });
    const originals = await (await open('original')).open('team');
    await originals.mutate.save(ANNS).until('decided');

    const copy = await open('copy', true);
    const copys = await copy.open('team');
    for (const title of ['one', 'two', 'three']) copys.mutate.save({ id: 'a', title });
    await comeBack(copy, copys);
    expect(codesIn(copys)).toEqual(['changed-meanwhile', 'changed-meanwhile', 'changed-meanwhile']);
    expect(await onServer(originals)).toEqual(ANNS);
  });

  test('is rejected if the change has got a used number after a restore', async () => {
    const { stage, anns, ben, bens } = await office();
    const beforeLoss = await stage.copyData();
    ben.goOnline();
    for (let n = 0; n < 9; n++) await anns.mutate.save({ id: 'other', title: `${n}` }).until('decided');
    await onServer(bens);
    ben.goOffline();
    bens.mutate.save(BENS);
    await stage.restartOn(beforeLoss);
    await stage.accept();
    const cems = await (await stage.device('cem')).open('team');
    await onServer(cems);
    await cems.mutate.save({ id: 'a', title: "Cem's" }).until('decided');
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual(['changed-meanwhile']);
  });
});

describe.each(['a single server', 'partitions'] as const)('a put in another space, on %s,', (kind) => {
  const HOMES = ['home-1', 'home-2', 'home-3'];

  test('is rejected with its whole update only if it would erase a change', async () => {
    const { anns, ben, bens } = await office({ kind });
    for (const name of HOMES) {
      ben.goOnline();
      const home = await ben.open(name);
      await onServer(bens);
      await onServer(home);
      ben.goOffline();
      home.mutate.saveIn({ space: 'team', job: { id: name, title: 'new' } });
      home.mutate.saveIn({ space: 'team', job: { id: name, title: 'newer' } });
      home.mutate.saveIn({ space: 'team', job: BENS });
      await anns.mutate.overwrite({ id: 'a', title: name }).until('decided');
      await comeBack(ben, home);
      expect(codesIn(home)).toEqual(['changed-meanwhile']);
      expect(await onServer(home, 'receipt')).toMatchObject({ title: 'newer' });
      expect(await onServer(anns)).toMatchObject({ title: name });
    }
  });

  test('is applied by a retry although its author never opens that space', async () => {
    const { stage, anns } = await office({ kind });
    const cem = await stage.device('cem');
    const home = await cem.open('home-1');
    home.mutate.saveIn({ space: 'team', job: BENS });
    await comeBack(cem, home);
    expect(codesIn(home)).toEqual(['changed-meanwhile']);
    await home.conflicts[0]?.retry().until('decided');
    expect(await onServer(anns)).toEqual(BENS);
  });
});

describe('a put of a pending row keeps a value that the server has written', () => {
  const NEW = { id: 'b', title: 'new' };

  test('in `server.after`, and so do the puts that follow it', async () => {
    const { anns, ben, bens } = await office();
    bens.mutate.create(NEW);
    for (const title of ['newer', 'newest']) bens.mutate.save({ ...NEW, title });
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
    expect(await onServer(anns, 'b')).toEqual({ ...NEW, title: 'newest', rank: 7 });
  });

  test('by running the insert on other rows', async () => {
    const { anns, ben, bens } = await office();
    bens.mutate.append(NEW);
    bens.mutate.save({ ...NEW, rank: 1, title: 'newer' });
    await anns.mutate.append({ id: 'c', title: '' }).until('decided');
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
    expect(await onServer(anns, 'b')).toEqual({ ...NEW, title: 'newer', rank: 2 });
  });

  test('even if the put undoes a later change', async () => {
    const { anns, ben, bens } = await office();
    bens.mutate.create(NEW);
    bens.mutate.rename({ ...NEW, title: 'newer' }).undo();
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
    expect(await onServer(anns, 'b')).toEqual({ ...NEW, rank: 7 });
  });

  test('even if the put comes from another space', async () => {
    const { anns, ben, bens } = await office({ kind: 'partitions' });
    const home = await ben.open('home-1');
    bens.mutate.create(NEW);
    home.mutate.saveIn({ space: 'team', job: { ...NEW, title: 'newer' } });
    await comeBack(ben, home);
    expect(codesIn(home)).toEqual([]);
    expect(await onServer(anns, 'b')).toEqual({ ...NEW, title: 'newer', rank: 7 });
  });

  test.for([
    { change: 'sets', row: { ...NEW, rank: 5 } },
    { change: 'removes', row: NEW },
  ])('unless the put $change that field', async ({ row }) => {
    const { anns, ben, bens } = await office();
    bens.mutate.create({ ...NEW, rank: 1 });
    bens.mutate.save(row);
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
    expect(await onServer(anns, 'b')).toEqual(row);
  });

  test('but is still rejected if a teammate has written the value', async () => {
    const { anns, ben, bens } = await office();
    bens.mutate.rename({ ...OLD, title: 'first' });
    bens.mutate.save({ ...OLD, title: 'second' });
    await anns.mutate.tick('a').until('decided');
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual(['changed-meanwhile']);
    expect(await onServer(anns)).toEqual({ ...OLD, title: 'first', isDone: true });
  });
});

describe('a put of a row that nobody else has changed is applied', () => {
  test('if `server.after` writes its field again, even with the value that the author saw', async () => {
    const { anns, ben, bens } = await office();
    for (const title of ['open', 'done', 'open again']) bens.mutate.saveJudged({ id: 'a', title, isDone: false });
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
    expect(await onServer(anns)).toMatchObject({ title: 'open again' });
  });

  test('if it carries the change of an earlier put that was rejected', async () => {
    const { anns, ben, bens } = await office();
    bens.mutate.saveJudged({ id: 'a', title: 'first', rank: 13 });
    bens.mutate.saveJudged({ id: 'a', title: 'first', rank: 1 });
    bens.mutate.saveJudged({ id: 'a', title: 'second', rank: 13 });
    bens.mutate.saveJudged({ id: 'a', title: 'second', rank: 2 });
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual(['check-failed', 'check-failed']);
    expect(await onServer(anns)).toMatchObject({ title: 'second', rank: 2 });
  });

  test('after teammates have pushed all commits out of the log', async () => {
    const { stage, anns, ben, bens, pushOutCommits } = await office(SHORT_LOG);
    for (let n = 0; n < 40; n++) bens.mutate.save({ ...BENS, rank: n });
    await pushOutCommits();
    await stage.restart();
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
    expect(await onServer(anns)).toEqual({ ...BENS, rank: 39 });
  });

  test('in a chain that outlasts the log, although `server.after` changes each row', async () => {
    const { anns, ben, bens } = await office(SHORT_LOG);
    for (let n = 0; n < 40; n++) bens.mutate.saveStamped({ ...BENS, rank: n });
    await anns.mutate.saveStamped({ id: 'other', title: '' }).until('decided');
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
  });

  test('after teammates have pushed all commits out of the log, although `server.after` stamps it', async () => {
    const { ben, bens, pushOutCommits } = await office(SHORT_LOG);
    for (let n = 0; n < 20; n++) bens.mutate.saveStamped({ ...BENS, rank: n });
    bens.mutate.tick('a');
    bens.mutate.saveStamped({ ...BENS, rank: 19, isDone: false });
    await pushOutCommits();
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
  });

  test('after a migration whose commits are gone, and a restart', async () => {
    const { stage, anns, ben, bens } = await office(SHORT_LOG);
    bens.mutate.save(BENS);
    await stage.restart({ app: appOf(2) });
    await expect.poll(() => onServer(anns), PATIENT).toEqual({ ...OLD, rank: 0 });
    // These commits change nothing, and only fill the log.
    for (let n = 0; n < 30; n++) anns.mutate.tick('missing');
    await expect.poll(() => anns.health.pending, PATIENT).toBe(0);
    await stage.restart({ app: appOf(2) });
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
  });

  test('in an undo, although `server.after` has changed the row that it replaces', async () => {
    const { anns, ben, bens } = await office();
    const saved = bens.mutate.save(BENS);
    bens.mutate.saveStamped({ ...BENS, rank: 1 });
    saved.undo();
    await anns.mutate.save({ id: 'other', title: '' }).until('decided');
    await comeBack(ben, bens);
    expect(codesIn(bens)).toEqual([]);
    expect(await onServer(anns)).toEqual(OLD);
  });

  test('in two tabs that save it at the same moment', async () => {
    const { stage } = await office();
    const browser = new MemoryTabs();
    const storage = memory();
    async function newTab(): Promise<Team> {
      const driver = browser.tab((task) => void setTimeout(task));
      const space = await (await stage.device('cem', { storage, sync: [tabs({ driver })] })).open('team');
      await onServer(space);
      return space;
    }
    const both = [await newTab(), await newTab()];
    const receipts = both.map((tab, rank) => tab.mutate.save({ ...OLD, rank }));
    await Promise.all(receipts.map((receipt) => receipt.until('decided')));
    expect(receipts.map(({ outcome }) => outcome.kind)).toEqual(['applied', 'applied']);
  });
});
