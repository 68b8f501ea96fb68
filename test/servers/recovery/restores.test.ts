/** What devices do with their work when the server is restored, with and without `--recover`. */
import { writeFileSync } from 'node:fs';
import { defineApp, memory, mutation, table, unchecked } from '@oxbow/sdk/node';
import { openText, textMutation, textOf, textTable } from '@oxbow/sdk/text';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const tables = { count: table<{ id: string; times: number }>()({ key: 'id' }), body: textTable() };
const app = defineApp({
  name: 'restores', version: 1, tables,
  mutations: {
    count: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.count.put({ id, times: (tx.count.get(id)?.times ?? 0) + 1 }) }),
    write: textMutation<typeof tables>()({ table: 'body', allow: () => true }),
  },
});

test('a recovery brings closed spaces back, but neither erased ones nor what an import may contain', async () => {
  const stage = await Stage.start(app);
  const storage = memory();
  const before = await stage.device('ann', { storage });
  await (await before.open('open')).mutate.count('a').until('decided');
  const snapshot = await stage.copyData();
  for (const name of ['closed', 'erased', 'imported']) await (await before.open(name)).mutate.count('a').until('decided');
  await before.close({ discard: true });

  await stage.restartOn(snapshot);
  await stage.accept('--recover');
  expect(await stage.oxbow('space', 'delete', 'erased', '--yes', ...stage.accessFlags)).toContain("has no space 'erased'");
  writeFileSync(stage.path('rows.jsonl'), '{"table":"count","row":{"id":"a","times":1}}\n');
  await stage.oxbow('space', 'import', stage.path('rows.jsonl'), '--space', 'imported', ...stage.accessFlags);
  const [ann, bob] = [await stage.device('ann', { storage }), await stage.device('bob')];
  await ann.open('open');

  const timesIn = async (name: string) => (await bob.open(name)).read((tx) => tx.count.get('a')?.times);
  await expect.poll(() => timesIn('closed'), PATIENT).toBe(1);
  await expect.poll(() => ann.unfinished?.map(({ conflicts }) => conflicts), PATIENT).toEqual([1, 1]);
  expect((await ann.open('erased')).conflicts).toMatchObject([{ outcome: { code: 'space-deleted' } }]);
  expect((await ann.open('imported')).conflicts).toMatchObject([{ outcome: { kind: 'unknown' } }]);
  expect([await timesIn('open'), await timesIn('erased'), await timesIn('imported')]).toEqual([1, undefined, 1]);
  expect(await stage.oxbow('recovery', 'status', ...stage.accessFlags)).toContain('1 came back, 0 wait, 1 rejected');
});

test('a recovery leaves undone what a plain restore has undone, and brings newer work back', async () => {
  const stage = await Stage.start(app);
  const [asleep, awake] = [memory(), memory()];
  const countOn = async (user: string, storage: typeof asleep) => {
    const device = await stage.device(user, { storage });
    await (await device.open('team')).mutate.count(user).until('decided');
    await device.close({ discard: true });
  };
  await countOn('ann', asleep);
  const night = await stage.backUp();
  await countOn('ann', asleep);
  await stage.restore(night);

  const snapshot = await stage.copyData();
  await countOn('bob', awake);
  await stage.restartOn(snapshot);
  await stage.accept('--recover');
  // A recovery passes the knowledge on to the next one.
  await stage.restore(await stage.backUp(), '--recover');

  const hers = await (await stage.device('ann', { storage: asleep })).open('team');
  await (await stage.device('bob', { storage: awake })).open('team');
  await expect.poll(() => hers.conflicts, PATIENT).toMatchObject([{ outcome: { code: 'undone-by-restore' } }]);
  await expect.poll(() => hers.query((tx) => tx.count.all()), PATIENT).toEqual([{ id: 'ann', times: 1 }, { id: 'bob', times: 1 }]);
});

test.for([0, 5])('a device is told of a deletion that follows a restore which has lost %i commits', async (lost) => {
  const stage = await Stage.start(app);
  const ann = await stage.device('ann');
  const team = await ann.open('team');
  await team.mutate.count('a').until('decided');
  const backup = await stage.backUp();
  for (let commit = 0; commit < lost; commit++) await team.mutate.count('a').until('decided');
  ann.goOffline();
  await stage.restore(backup);
  await stage.oxbow('space', 'delete', 'team', '--yes', ...stage.accessFlags);
  ann.goOnline();
  await expect.poll(() => stage.reports.map(({ error }) => error.code), PATIENT).toContain('space-deleted');
});

test('after a restore that loses nothing, an edit waits for the pending edit that it builds on', async () => {
  const stage = await Stage.start(app);
  const [ann, bob] = [await stage.device('ann'), await stage.device('bob')];
  const [hers, his] = [await ann.open('notes'), await bob.open('notes')];
  const type = (space: typeof hers, words: string) => {
    const text = openText(space, 'write', 'plan');
    text.splice(text.length, 0, words);
    return text.flush();
  };
  await type(hers, 'Buy')?.until('decided');
  await his.read(() => undefined);
  ann.goOffline();
  bob.goOffline();
  await type(hers, ' milk')?.until('saved');
  await his.importBundle(await hers.exportBundle());
  const edit = type(his, ' and bread');

  await stage.restore(await stage.backUp());
  bob.goOnline();
  await expect.poll(() => his.conflicts[0]?.outcome ?? his.health.stalled?.code, PATIENT).toBe('update-waits');
  ann.goOnline();
  expect(await edit?.until('committed')).toEqual({ kind: 'applied' });
  expect(await his.read((tx) => textOf(tx.body, 'plan'))).toBe('Buy milk and bread');
});

test.each(['they are old', 'the space is deleted'])('with `keepOwnUpdatesDays`, a removed member’s updates stay until %s', async (end) => {
  const guarded = defineApp({
    name: 'restores', version: 1, tables,
    mutations: {
      note: mutation({
        args: unchecked<string>(), apply: (tx, id) => tx.count.put({ id, times: 1 }, { overwrite: true }),
        server: { authorize: () => true },
      }),
    },
    access: { tables: ['count'], from: (space) => space, right: (tx, user) => (user === 'ann' || (tx.count.has(user) && !tx.count.has(`no ${user}`)) ? 'rw' : undefined), keepOwnUpdatesDays: 1 },
  });
  const stage = await Stage.start(guarded, { rightsOf: () => ({ '*': 'ask' }) });
  const storage = memory();
  const [ann, bob] = [await stage.device('ann'), await stage.device('bob', { storage })];
  await (await ann.open('team')).mutate.note('bob').until('decided');
  const his = await bob.open('team');
  await his.mutate.note('work').until('decided');
  (await ann.open('team')).mutate.note('no bob');
  await expect.poll(() => his.health.stalled?.code, PATIENT).toBe('access-ended');
  expect([his.query((tx) => tx.count.all()), await bob.stored()]).toEqual([[], ['team']]);
  await bob.close({ discard: true });

  if (end === 'the space is deleted') await stage.deleteSpace('team');
  const { now } = Date;
  const clock = vi.spyOn(Date, 'now').mockImplementation(() => now() + (end === 'they are old' ? 2 * 86_400_000 : 0));
  onTestFinished(() => clock.mockRestore());
  const later = await stage.device('bob', { storage });
  await later.open('another');
  await expect.poll(() => later.stored(), PATIENT).toEqual([]);
});
