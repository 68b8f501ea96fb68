/** What the tests of the data of office-app.ts share. They use the `Scene` of the accounts. */
import { readFileSync } from 'node:fs';
import { feed, failedJobs, holderOf, lead, retry, work, type Change, type Job } from '@oxbow/sdk/backend';
import { expect } from 'vitest';
import { buildsWith, WAIT, type Scene } from './accounts-scene.js';
import { FEED, JOBS, LEASE_MS, NOTES, type Office, type OfficeFacts, type StoredFacts } from './office.js';
import type { office } from './office-app.js';

/** The released builds from version 0.3 on. */
export const buildsWithOffice = buildsWith('office.json');

// reason: `write-office.ts` has written the file in this form.
export const factsOf = (scene: Scene): StoredFacts =>
  JSON.parse(readFileSync(scene.stored('office.json'), 'utf8')) as StoredFacts;

/** The stored jobs run under their keys. The one that was given up runs only after `retry`. */
export async function expectJobsToRun(backend: Office, { jobKeys }: OfficeFacts, of = { work, retry }): Promise<void> {
  const jobs = await backend.open(JOBS);
  const stop = new AbortController();
  const ran: string[] = [];
  const mail = ({ to }: { to: string }, { key, attempt }: Job): void => void ran.push(`${to} ${key} ${attempt}`);
  // A short lease could end after an attempt is counted, and before its handler is called.
  const working = of.work(jobs, { mail }, { signal: stop.signal });
  const keysLeft = (): string[] => jobs.query((tx) => tx.oxbowJob.all().map(({ key }) => key), { view: 'committed' });
  try {
    await expect.poll(keysLeft, WAIT).toEqual([jobKeys['given-up']]);
    expect(ran.splice(0).sort()).toEqual([`tried ${jobKeys['tried']} 2`, `waiting ${jobKeys['waiting']} 1`]);
    expect(await jobs.read(failedJobs, { timeoutMs: WAIT.timeout }))
      .toMatchObject([{ args: { to: 'given-up' }, attempts: 1, error: { code: 'job-failed' } }]);
    await of.retry(jobs, jobKeys['given-up'] ?? '');
    await expect.poll(keysLeft, WAIT).toEqual([]);
    expect(ran).toEqual([`given-up ${jobKeys['given-up']} 1`]);
  } finally {
    stop.abort();
    await working;
  }
}

/** Replaces the stored holder of the lock. Returns the new fencing token. */
export async function takeStoredLock(backend: Office, { lockToken }: OfficeFacts, of = { lead }): Promise<number> {
  const locks = await backend.open('locks');
  expect(await locks.read((tx) => holderOf(tx, 'billing'), { timeoutMs: WAIT.timeout }))
    .toEqual({ user: 'backend', label: 'released', token: lockToken });
  return of.lead(locks, 'billing', { leaseMs: LEASE_MS }, ({ token }) => token);
}

/** The feed begins no new round, and its first change has only the commits after its cursor. */
export async function expectFeedToGoOn(backend: Office, { feedCsn }: OfficeFacts, of = { feed }): Promise<void> {
  const stop = new AbortController();
  const got: (Change<typeof office> | 'new round')[] = [];
  await of.feed(backend, { ...FEED, signal: stop.signal, onRestore: () => got.push('new round') }, (change) => {
    got.push(change);
    stop.abort();
  });
  expect(got).toMatchObject([{ kind: 'commits', space: NOTES }]);
  const commits = got.flatMap((change) => (change !== 'new round' && change.kind === 'commits' ? change.commits : []));
  expect(commits).toMatchObject([{ csn: feedCsn + 1, user: 'ann', writes: [{ table: 'note', key: 'unfed' }] }]);
}
