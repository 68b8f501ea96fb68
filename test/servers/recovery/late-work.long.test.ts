/** What authors are told whose work returns late to other spaces, or after a second restore. */
import { expect, test } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { app, valueIn } from './warehouse.js';

test('an update that comes back differently twice is one conflict', async () => {
  const stage = await Stage.start(app);
  const backup = await stage.backUp();
  const [ann, bob] = [await stage.device('ann'), await stage.device('bob')];
  const [hers, his] = [await ann.open('site'), await bob.open('site')];
  await hers.mutate.add(1).until('decided');
  for (const isFirst of [true, false]) {
    ann.goOffline();
    await stage.restore(backup, '--recover');
    if (isFirst) {
      await expect.poll(() => valueIn(his, 'sum'), PATIENT).toBeUndefined();
      his.mutate.add(5);
    }
    await expect.poll(() => valueIn(his, 'sum'), PATIENT).toBe(5);
    ann.goOnline();
    await expect.poll(() => valueIn(hers, 'sum'), PATIENT).toBe(6);
    expect(hers.conflicts).toMatchObject([{ name: 'add', changed: 'result' }]);
  }
});

test('an author is told if a newer backup brings the first result of a recovered update back', async () => {
  const stage = await Stage.start(app);
  const older = await stage.backUp();
  const ann = await stage.device('ann');
  const hers = await ann.open('site');
  await hers.mutate.add(1).until('decided');
  const newer = await stage.backUp();
  ann.goOffline();
  await stage.restore(older, '--recover');
  const bob = await stage.device('bob');
  await (await bob.open('site')).mutate.add(5).until('decided');
  await bob.close({ discard: true });
  ann.goOnline();
  await expect.poll(() => valueIn(hers, 'sum'), PATIENT).toBe(6);

  stage.reports.length = 0;
  await stage.restore(newer, '--recover');
  await expect.poll(() => valueIn(hers, 'sum'), PATIENT).toBe(1);
  await expect.poll(() => stage.reports.map(({ error }) => error.code), PATIENT).toContain('recovery-unverified');
});

test('a latecomer is told that its row has escaped a deletion which ran twice without it', async () => {
  const stage = await Stage.start(app, { server: { limits: { recoveryWaitMs: 0 } } });
  const [ann, bob] = [await stage.device('ann'), await stage.device('bob')];
  const [hers, his] = [await ann.open('site'), await bob.open('site')];
  await hers.mutate.set({ id: 'tank', value: 1 }).until('decided');
  const backup = await stage.backUp();
  await hers.mutate.set({ id: 'pump', value: 1 }).until('decided');
  await his.mutate.clear(null).until('decided');
  ann.goOffline();
  for (let restores = 0; restores < 2; restores++) {
    await stage.restore(backup, '--recover');
    await expect.poll(() => valueIn(his, 'tank'), PATIENT).toBeUndefined();
  }
  ann.goOnline();
  await expect.poll(() => valueIn(hers, 'pump'), PATIENT).toBe(1);
  expect(hers.conflicts).toMatchObject([{ args: { id: 'pump' }, changed: 'order' }]);
});

test.each(['a single server', 'partitions'] as const)('on %s, a latecomer is too late in another space only for rows that it has not read', async (kind) => {
  const stage = await Stage.start(app, { kind, server: { limits: { recoveryWaitMs: 0 } } });
  const backup = await stage.backUp();
  const [ann, bob] = [await stage.device('ann'), await stage.device('bob')];
  const hers = await ann.open('site');
  const names = ['north', 'south', 'east'];
  const offices = await Promise.all(names.map((name) => bob.open(name)));
  for (const space of names) {
    hers.mutate.addThere(space);
    await hers.mutate.setThere({ space, id: 'valve', value: 340 }).until('decided');
  }
  ann.goOffline();
  for (const space of names) await hers.mutate.setThere({ space, id: 'pump', value: 120 }).until('saved');
  // Ann never hears of these commits.
  const courier = await stage.device('ann');
  await courier.importUnsynced(await ann.exportUnsynced(), { signedOnly: false });
  const values = (id: string) => Promise.all(offices.map((office) => valueIn(office, id)));
  await expect.poll(() => values('pump'), PATIENT).toEqual([120, 120, 120]);
  await courier.close({ discard: true });
  for (const office of offices) {
    office.mutate.add(5);
    office.mutate.set({ id: 'pump', value: 12 });
    await office.mutate.set({ id: 'valve', value: 34 }).until('decided');
  }

  await stage.restore(backup, '--recover');
  await expect.poll(() => values('valve'), PATIENT).toEqual([34, 34, 34]);
  ann.goOnline();
  await expect.poll(() => hers.health.pending, PATIENT).toBe(0);
  expect(hers.conflicts).toMatchObject([
    ...names.flatMap((args) => [{ args, changed: 'order' }, { outcome: { code: 'too-late' } }]),
    ...names.map((space) => ({ args: { space, id: 'pump' }, changed: 'order' })),
  ]);
  expect([await values('sum'), await values('valve')]).toEqual([[6, 6, 6], [34, 34, 34]]);
});
