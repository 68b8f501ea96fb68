/** What the authors of lost and late work are told, and what happens to jobs in a recovery. */
import { work } from '@oxbow/sdk/backend';
import type { Replica, Space } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { app, callOverHttp, valueIn, type App } from './warehouse.js';

async function start(recoveryWaitMs = 3_600_000) {
  const stage = await Stage.start(app, { server: { calls: true, limits: { recoveryWaitMs } } });
  const [ann, bob] = [await stage.device('ann'), await stage.device('bob')];
  const [hers, his] = [await ann.open('site'), await bob.open('site')];
  await hers.mutate.set({ id: 'tank', value: 1 }).until('decided');
  await valueIn(his, 'tank');
  return { stage, ann, bob, hers, his, backup: await stage.backUp() };
}

test.each(['pending', 'committed'])('a latecomer is told where it meets the work of somebody who saw it %s', async (seen) => {
  const { stage, ann, bob, hers, his, backup } = await start(0);
  if (seen === 'pending') await stage.stop();
  const done = seen === 'pending' ? 'saved' : 'decided';
  hers.mutate.set({ id: 'pump', value: 12 });
  hers.mutate.set({ id: 'valve', value: 340 });
  await hers.mutate.add(1).until(done);
  await his.importBundle(await hers.exportBundle());
  his.mutate.set({ id: 'valve', value: 34 });
  await his.mutate.set({ id: 'sum', value: 0 }).until(done);

  ann.goOffline();
  await stage.restore(backup, '--recover');
  await expect.poll(() => valueIn(his, 'sum'), PATIENT).toBe(0);
  await bob.close({ discard: true });
  await stage.restart();
  ann.goOnline();
  await expect.poll(() => hers.conflicts.length, PATIENT).toBe(2);
  expect(hers.conflicts).toMatchObject([{ args: { id: 'valve' }, outcome: { code: 'too-late' } }, { name: 'add', changed: 'order' }]);
  expect(await Promise.all(['pump', 'valve', 'sum'].map((id) => valueIn(hers, id)))).toEqual([12, 34, 1]);
});

test('an update whose rows have changed only in another open space is a conflict', async () => {
  const { stage, ann, bob, hers, backup } = await start();
  await valueIn(await ann.open('office'), 'sum');
  await (await ann.open('office')).mutate.set({ id: 'desk', value: 1 }).until('decided');
  await hers.mutate.addThere('office').until('decided');
  ann.goOffline();
  await stage.restore(backup, '--recover');
  await (await bob.open('office')).mutate.add(5).until('decided');
  ann.goOnline();
  await expect.poll(() => hers.conflicts, PATIENT).toMatchObject([{ name: 'addThere', changed: 'result' }]);
});

test('the first commit of another open space is compared like any other', async () => {
  const { stage, ann, hers, backup } = await start();
  const office = await ann.open('office');
  await valueIn(office, 'sum');
  await hers.mutate.addThere('office').until('decided');
  await stage.restore(backup, '--recover');
  await hers.mutate.add(1).until('decided');
  expect([await valueIn(office, 'sum'), hers.conflicts]).toEqual([1, []]);
  expect(stage.reports.map(({ error }) => error.code)).not.toContain('recovery-unverified');
});

describe('an author is told if a file has brought a lost update back', () => {
  /** Exports an update while it is pending, and lets it commit after `connect`. */
  async function exportThenCommit(ann: Replica<App>, connect: () => unknown): Promise<Uint8Array> {
    const receipt = (await ann.open('site')).mutate.add(1);
    await receipt.until('saved');
    const file = await ann.exportUnsynced();
    await connect();
    await receipt.until('decided');
    ann.goOffline();
    return file;
  }

  /** Another device of Ann imports the file after Bob has changed the same row. */
  async function importAfterNewWork(stage: Stage<App>, his: Space<App>, file: Uint8Array): Promise<void> {
    await his.mutate.add(5).until('decided');
    await (await stage.device('ann')).importUnsynced(file, { signedOnly: false });
    await expect.poll(() => valueIn(his, 'sum'), PATIENT).toBe(6);
  }

  test('after a plain restore', async () => {
    const { stage, ann, hers, his, backup } = await start();
    ann.goOffline();
    const file = await exportThenCommit(ann, () => ann.goOnline());
    await stage.restore(backup);
    await importAfterNewWork(stage, his, file);

    ann.goOnline();

    expect([await valueIn(hers, 'sum'), hers.conflicts]).toEqual([6, []]);
    expect(stage.reports.map(({ error }) => error.code)).toContain('recovery-unverified');
  });

  test('under its old ID', async () => {
    const stage = await Stage.start(app);
    const backup = await stage.backUp();
    await stage.stop();
    // The file is written before the first sync, so it names no history that could be outdated.
    const ann = await stage.device('ann');
    const hers = await ann.open('site');
    const file = await exportThenCommit(ann, () => stage.restart());
    await stage.restore(backup);
    const his = await (await stage.device('bob')).open('site');
    await importAfterNewWork(stage, his, file);

    ann.goOnline();

    await expect.poll(() => valueIn(hers, 'sum'), PATIENT).toBe(6);
    expect(stage.reports.map(({ error }) => error.code)).toContain('recovery-unverified');
  });
});

test('a receipt from before a recovery can be undone, even if its update had a new id already', async () => {
  const { stage, hers, backup } = await start();
  const first = hers.mutate.add(5);
  await first.until('decided');
  await stage.stop();
  const second = hers.mutate.add(2);
  for (let restores = 0; restores < 2; restores++) {
    await stage.restore(backup, '--recover');
    await expect.poll(() => valueIn(hers, 'sum'), PATIENT).toBe(7);
  }
  for (const receipt of [first, second]) await receipt.undo().until('decided');
  expect([await valueIn(hers, 'sum'), hers.conflicts]).toEqual([0, []]);
});

test.each(['device', 'call over HTTP'])('a job runs again when its %s adds it again, although its handler\'s mutation is back', async (source) => {
  const { stage, ann, hers, backup } = await start();
  const backend = await stage.device('backend');
  const [results, end] = [await backend.open('results'), new AbortController()];
  const keys: string[] = [];
  const working = work(await backend.open('site'), {
    mail: async (_, { key }) => {
      await results.mutate.set({ id: 'mail', value: 1 }).until('decided');
      keys.push(key);
    },
  }, { signal: end.signal, leaseMs: 2_000 });
  onTestFinished(() => (end.abort(), working));
  if (source === 'device') await hers.mutate.order('mail').until('decided');
  else await callOverHttp(stage, 'site');
  await expect.poll(() => hers.read((tx) => tx.oxbowJob.all()), PATIENT).toEqual([]);

  const [key] = keys.splice(0);
  ann.goOffline();
  await stage.restore(backup, '--recover');
  await expect.poll(() => valueIn(results, 'mail'), PATIENT).toBe(1);
  if (source === 'device') ann.goOnline();
  else await callOverHttp(stage, 'site');
  await expect.poll(() => keys, PATIENT).toContain(key);
});

test('an update whose device had no commit of the space does not undo its correction in silence', async () => {
  const { stage, ann, bob, backup } = await start(0);
  const [hers, his] = [await ann.open('fresh', { wait: false }), await bob.open('fresh', { wait: false })];
  ann.goOffline();
  await hers.mutate.set({ id: 'valve', value: 340 }).until('saved');
  const courier = await stage.device('ann');
  await courier.importUnsynced(await ann.exportUnsynced(), { signedOnly: false });
  await expect.poll(() => valueIn(his, 'valve'), PATIENT).toBe(340);
  await courier.close({ discard: true });
  await his.mutate.set({ id: 'valve', value: 34 }).until('decided');

  await stage.restore(backup, '--recover');
  await expect.poll(() => valueIn(his, 'valve'), PATIENT).toBe(34);
  ann.goOnline();
  await expect.poll(() => hers.conflicts, PATIENT).toMatchObject([{ changed: 'order' }]);
  expect(await stage.oxbow('recovery', 'status', ...stage.accessFlags)).toContain('set by "ann" in fresh');
});

test('lost work is unverified where the server has gone on with old data', async () => {
  const { stage, ann, bob, hers, his } = await start();
  const snapshot = await stage.copyData();
  bob.goOffline();
  await hers.mutate.set({ id: 'tank', value: 2 }).until('decided');
  ann.goOffline();
  await stage.restartOn(snapshot);
  bob.goOnline();
  await his.mutate.set({ id: 'tank', value: 3 }).until('decided');
  await stage.accept('--recover');
  ann.goOnline();
  await expect.poll(() => valueIn(his, 'tank'), PATIENT).toBe(2);
  expect(await stage.oxbow('recovery', 'status', ...stage.accessFlags)).toContain('1 came back, but could not be compared');
});

test('offline work that reads another space does not bring a hold back', async () => {
  const { stage, ann, hers } = await start(0);
  await (await ann.open('prices')).mutate.set({ id: 'cider', value: 400 }).until('decided');
  const backup = await stage.backUp();
  ann.goOffline();
  for (let sale = 0; sale < 60; sale++) hers.mutate.sell(`sale ${sale}`);
  await stage.restore(backup, '--recover', '--hold');
  ann.goOnline();
  await expect.poll(() => valueIn(hers, 'last'), PATIENT).toBe(60);
  expect([hers.health.recovery, hers.conflicts]).toEqual([undefined, []]);
});

test('a space that was recovered out of order can be exported and imported', async () => {
  const { stage, ann, hers, his, backup } = await start(0);
  await hers.mutate.set({ id: 'valve', value: 340 }).until('decided');
  await his.mutate.set({ id: 'valve', value: 34 }).until('decided');
  ann.goOffline();
  await stage.restore(backup, '--recover');
  await expect.poll(() => valueIn(his, 'valve'), PATIENT).toBe(34);
  const [file, other] = [stage.path('site.jsonl'), await Stage.start(app)];
  await stage.oxbow('space', 'export', 'site', '--to', file, ...stage.accessFlags);
  await other.oxbow('space', 'import', file, '--space', 'site', ...other.accessFlags);
  expect(await valueIn(await (await other.device('cid')).open('site'), 'valve')).toBe(34);
});

test('jobs come back although their worker had first started after the backup', async () => {
  const { stage, hers, backup } = await start();
  const backend = await stage.device('backend');
  const [jobs, end] = [await backend.open('jobs'), new AbortController()];
  let mails = 0;
  const working = work(jobs, { mail: () => void mails++ }, { signal: end.signal, leaseMs: 1_500 });
  onTestFinished(() => (end.abort(), working));
  await expect.poll(() => jobs.read((tx) => tx.oxbowTicket.all().length), PATIENT).toBe(1);
  hers.mutate.orderThere('mail');
  await expect.poll(() => mails, PATIENT).toBe(1);
  await stage.stop();
  // The renewal of the worker's lock follows the lost job.
  await expect.poll(() => jobs.health.unsynced, PATIENT).toBeGreaterThan(0);
  await stage.restore(backup, '--recover');
  await expect.poll(() => mails, PATIENT).toBe(2);
});

test('a call over HTTP that is repeated after a restore gives its job the same key', async () => {
  const { stage, hers, backup } = await start();
  const keysAfterCall = async () => {
    expect((await callOverHttp(stage, 'site')).status).toBe(200);
    return hers.read((tx) => tx.oxbowJob.all().map(({ key }) => key), { timeoutMs: PATIENT.timeout });
  };
  const before = await keysAfterCall();
  await stage.restore(backup);
  expect([before.length, await keysAfterCall()]).toEqual([1, before]);
});

test.each([1, 2])('a pending update does not overwrite its correction, which was retried after each of %i plain restores', async (restores) => {
  const { stage, ann, hers, his, backup } = await start();
  ann.goOffline();
  await hers.mutate.set({ id: 'valve', value: 340 }).until('saved');
  const courier = await stage.device('ann');
  await courier.importUnsynced(await ann.exportUnsynced(), { signedOnly: false });
  await expect.poll(() => valueIn(his, 'valve'), PATIENT).toBe(340);
  await courier.close({ discard: true });
  await his.mutate.set({ id: 'valve', value: 34 }).until('decided');

  for (let done = 0; done < restores; done++) {
    await stage.restore(backup);
    await expect.poll(() => his.conflicts, PATIENT).toMatchObject([{ outcome: { kind: 'rolled-back' } }]);
    await his.conflicts[0]?.retry().until('decided');
  }
  ann.goOnline();
  await hers.mutate.add(1).until('decided');
  expect(hers.conflicts).toMatchObject([{ args: { id: 'valve' }, outcome: { code: 'too-late' } }]);
  expect(await valueIn(hers, 'valve')).toBe(34);
});

test('lost updates that are retried in their old order are no conflicts', async () => {
  const { stage, hers, his, backup } = await start();
  await hers.mutate.add(1).until('decided');
  await his.mutate.set({ id: 'valve', value: 340 }).until('decided');
  await hers.mutate.set({ id: 'valve', value: 34 }).until('decided');
  await expect.poll(() => valueIn(his, 'valve'), PATIENT).toBe(34);

  await stage.restore(backup);
  await expect.poll(() => [his.conflicts.length, hers.conflicts.length], PATIENT).toEqual([1, 2]);
  for (const conflict of [...his.conflicts, ...hers.conflicts]) await conflict.retry().until('decided');
  expect([await valueIn(hers, 'valve'), hers.conflicts, his.conflicts]).toEqual([34, [], []]);
});
