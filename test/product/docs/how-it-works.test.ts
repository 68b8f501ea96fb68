/** What docs/start/how-it-works.md says about two users who change one row if there is no check. */
import { defineApp, mutation, table, unchecked, type Space } from '@oxbow/sdk';
import { testServer } from '@oxbow/server/testing';
import { expect, onTestFinished, test } from 'vitest';

interface Job { id: string; title: string; votes: number }

const app = defineApp({
  name: 'jobs',
  version: 1,
  tables: { job: table<Job>()({ key: 'id' }) },
  mutations: {
    put: mutation({ args: unchecked<Job>(), apply: (tx, job) => tx.job.put(job, { overwrite: true }) }),
    set: mutation({ args: unchecked<Partial<Omit<Job, 'id'>>>(), apply: (tx, fields) => tx.job.update('hall', fields) }),
    vote: mutation({ apply: (tx) => tx.job.update('hall', { votes: (tx.job.get('hall')?.votes ?? 0) + 1 }) }),
    remove: mutation({ apply: (tx) => tx.job.delete('hall') }),
  },
});
const HALL: Job = { id: 'hall', title: 'Hall', votes: 0 };

type Change = (mutate: Space<typeof app>['mutate']) => unknown;

/** Ben makes his change first, but offline, so it reaches the server after Ann's. */
async function afterBoth(changes: { ann: Change; ben: Change }) {
  const server = await testServer({ app, rights: () => ['team'] });
  onTestFinished(server.close);
  const ann = await (await server.device('ann')).open('team');
  const bensDevice = await server.device('ben');
  const ben = await bensDevice.open('team');
  ann.mutate.put(HALL);
  await server.settle();

  bensDevice.goOffline();
  changes.ben(ben.mutate);
  changes.ann(ann.mutate);
  await server.settle();
  bensDevice.goOnline();
  await server.settle();
  const conflicts = [...ann.conflicts, ...ben.conflicts].map(({ outcome }) => outcome);
  return { job: ann.query((tx) => tx.job.get('hall')), conflicts };
}

test('changes to different fields are both kept', async () => {
  expect(await afterBoth({ ann: ({ set }) => set({ title: 'Ann' }), ben: ({ set }) => set({ votes: 5 }) }))
    .toEqual({ job: { ...HALL, title: 'Ann', votes: 5 }, conflicts: [] });
});

test('the change of a field that reaches the server last wins, even if it was made earlier', async () => {
  expect(await afterBoth({ ann: ({ set }) => set({ title: 'Ann' }), ben: ({ set }) => set({ title: 'Ben' }) }))
    .toEqual({ job: { ...HALL, title: 'Ben' }, conflicts: [] });
});

test('the row that reaches the server last replaces the other one completely', async () => {
  expect(await afterBoth({ ann: ({ put }) => put({ ...HALL, title: 'Ann' }), ben: ({ put }) => put({ ...HALL, votes: 5 }) }))
    .toEqual({ job: { ...HALL, votes: 5 }, conflicts: [] });
});

test('both increments of a counter count', async () => {
  expect(await afterBoth({ ann: ({ vote }) => vote(), ben: ({ vote }) => vote() }))
    .toEqual({ job: { ...HALL, votes: 2 }, conflicts: [] });
});

test('an update of a row that was deleted in the meantime is rejected', async () => {
  expect(await afterBoth({ ann: ({ remove }) => remove(), ben: ({ set }) => set({ title: 'Ben' }) }))
    .toMatchObject({ job: undefined, conflicts: [{ kind: 'rejected', code: 'mutation-failed' }] });
});
