/** A second tab reads a large space from the disk, while anything may happen in the leader tab. */
import { tabs } from '@oxbow/sdk';
import { defineApp, memory, mutation, table, unchecked } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import type { Storage } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { useSmallPages } from '../../shared/sim/clients/small-pages.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const tables = { note: table<{ id: number }>()({ key: 'id' }), banned: table<{ id: string }>()({ key: 'id' }) };
const app = defineApp({
  name: 'notes', version: 1, tables,
  mutations: {
    add: mutation<typeof tables>()({ args: unchecked<number>(), apply: (tx, id) => tx.note.put({ id }, { overwrite: true }) }),
    ban: mutation<typeof tables>()({
      args: unchecked<string>(), apply: (tx, id) => tx.banned.put({ id }, { overwrite: true }),
      server: { authorize: () => true },
    }),
  },
  access: { tables: ['banned'], from: (space) => space, right: (tx, user) => (tx.banned.has(user ?? '') ? undefined : 'rw') },
});

/** The reads of a second tab: two for the stamp, four for the records, and two for the stamp. */
const READS = { 'in the middle of': 4, 'at the end of': 8 };

/** Returns when the second tab has read that much, and holds back the answer until `resume`. */
async function pausedAt(nthRead: number) {
  onTestFinished(useSmallPages(2));
  const stage = await Stage.start(app, { server: { limits: { keptEntriesMax: 4 } }, rightsOf: () => ({ '*': 'ask' }) });
  const bobs = await (await stage.device('bob')).open('notes');
  for (let id = 0; id < 20; id++) await bobs.mutate.add(id).until('decided');
  const [browser, disk] = [new MemoryTabs(), memory()];
  const newTab = (storage: Storage) => stage.device('ann', { storage, sync: [tabs({ driver: browser.tab((task) => void setTimeout(task)) })] });
  const loading = await newTab(disk);
  await (await loading.open('notes')).read(() => undefined);
  await loading.close({ discard: true });
  const leader = await newTab(disk);
  const leaders = await leader.open('notes');
  await leaders.read(() => undefined);

  let [reads, answer] = [0, undefined as (() => void) | undefined];
  const second = await newTab({
    ...disk, open: (done) => disk.open(done),
    share: (done) => disk.share?.((opened) => {
      if (!opened.ok) return done(opened);
      const read = opened.value.read.bind(opened.value);
      opened.value.read = (collection, range, then) => read(collection, range, (found) => {
        if (range.from.startsWith('notes') && ++reads === nthRead) answer = () => then(found);
        else then(found);
      });
      done(opened);
    }),
  });
  const opening = second.open('notes', { wait: false }).then((space) => ({ space, firstShown: space.query((tx) => tx.note.scan().count()) }));
  await expect.poll(() => answer, PATIENT).toBeDefined();
  return { stage, bobs, leader, leaders, resume: () => (answer?.(), opening) };
}

describe.each(Object.entries(READS))('%s the read of a second tab', (_, nthRead) => {
  test('the leader tab writes, and sends only what the disk lacked', async () => {
    const { stage, leader, leaders, resume } = await pausedAt(nthRead);
    await leaders.mutate.add(20).until('decided');
    leader.goOffline();
    await leaders.mutate.add(21).until('saved');
    const { space, firstShown } = await resume();
    expect(firstShown).toBe(22);
    // A transfer of all rows would have left the tab without commits.
    expect(space[INSIDES].parts.page.present.machine.space(space.id)?.entriesAfter(space.health.csn - 1, 9)).toHaveLength(1);
    expect(stage.reports).toEqual([]);
  });

  test('the leader tab forgets the space, which stays forgotten', async () => {
    const { leader, leaders, resume } = await pausedAt(nthRead);
    leader.goOffline();
    await leaders.close();
    await leader.forget('notes');
    expect((await resume()).firstShown).toBe(0);
    expect((await leader.open('notes', { wait: false })).query((tx) => tx.note.all())).toEqual([]);
  });

  test('the right ends, and the tab never shows a row', async () => {
    const { bobs, leaders, resume } = await pausedAt(nthRead);
    await bobs.mutate.ban('ann').until('decided');
    await expect.poll(() => leaders.query((tx) => tx.note.all()), PATIENT).toEqual([]);
    expect((await resume()).firstShown).toBe(0);
  });

  test('the leader tab goes away, and the second one carries on', async () => {
    const { stage, bobs, leader, leaders, resume } = await pausedAt(nthRead);
    await leaders.mutate.add(20).until('saved');
    await leader.close({ discard: true });
    const { space, firstShown } = await resume();
    expect(firstShown).toBe(21);
    await space.mutate.add(21).until('decided');
    await expect.poll(() => bobs.query((tx) => tx.note.scan().count()), PATIENT).toBe(22);
    expect(stage.reports).toEqual([]);
  });
});
