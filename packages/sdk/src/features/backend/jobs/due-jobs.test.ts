import { expect, onTestFinished, test } from 'vitest';
import { memory } from '../../../drivers/storage/storage-memory.js';
import { defineApp, mutation, unchecked } from '../../../model/index.js';
import { openReplica } from '../../../open-replica.js';
import { coordination } from '../rows/coordination.js';
import type { JobRow } from '../rows/jobs.js';
import { DueJobs, type Company } from './due-jobs.js';

const app = defineApp({
  name: 'jobs', version: 1, tables: coordination.tables,
  mutations: { put: mutation({ args: unchecked<JobRow>(), apply: (tx, job) => tx.oxbowJob.put(job) }) },
});

const ready = (key: string, dueAt: number): JobRow =>
  ({ key, kind: 'a', state: 'ready', dueAt, attempts: 0, error: null });
const suspect = (key: string, dueAt: number, attempts = 1): JobRow =>
  ({ ...ready(key, dueAt), state: 'tried', attempts });
const failed = (key: string, dueAt: number): JobRow =>
  ({ ...suspect(key, dueAt), error: { code: 'job-failed', message: '' } });

/** Returns a function that gives the keys which a worker with three attempts would pick. */
async function workerWith(...jobs: readonly JobRow[]) {
  const replica = await openReplica({ app, storage: memory() });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('jobs');
  for (const job of jobs) space.mutate.put(job);
  const dueJobs = new DueJobs(3);
  return (busy: Record<string, Company> = {}, { room = 8, now = 100 } = {}): string =>
    space.query((tx) => dueJobs.pick(tx, { busy: new Map(Object.entries(busy)), room, now }))
      .picked.map(({ job }) => job.key).join('');
}

test('one suspect runs at a time, and the others hold up no other job', async () => {
  const pick = await workerWith(suspect('a', 1), suspect('b', 2), failed('c', 3), ready('d', 4));
  expect([pick(), pick({ a: 'no-suspect' })]).toEqual(['acd', 'cd']);
});

test('the last attempt of a suspect runs alone, and later jobs wait for it', async () => {
  const pick = await workerWith(suspect('a', 1, 2), ready('b', 2));
  expect([pick({ other: 'any' }), pick(), pick({ a: 'none' })]).toEqual(['', 'a', '']);
});

test('a job from a clock that is ahead counts from when the worker saw it', async () => {
  const pick = await workerWith(failed('a', 50), ready('b', 1e12), failed('c', 150), ready('d', 160));
  expect([pick({ d: 'any' }, { room: 1 }), pick({ a: 'any' }, { now: 200 })]).toEqual(['a', 'bcd']);
});
