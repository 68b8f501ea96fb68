/** `enqueue` and `work` against a real server. */
import { setTimeout } from 'node:timers/promises';
import {
  discard, enqueue, failedJobs, holderOf, retry, work,
  type Handler, type Job, type ScheduledRun, type WorkOptions,
} from '@oxbow/sdk/backend';
import { OxbowError, type Replica, type Space } from '@oxbow/sdk/node';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { app, Booking } from './rooms-app.js';
import { gate, never, roomsServer, SOON } from './rooms-server.js';

const { signIn, reports } = roomsServer();
const small = roomsServer({ spaceFullBytes: 4_000 });
type Jobs = Space<typeof app>;
/** The machine may be busy. */
const timeoutMs = 60_000;

const open = async (name: string): Promise<Jobs> => (await signIn('backend')).open(name);
const jobsIn = (space: Jobs): Promise<number> => space.read((tx) => tx.oxbowJob.scan().count());

/** Returns the function that stops the work. */
function start(space: Jobs, handlers: Record<string, Handler>, options: WorkOptions = {}): () => Promise<void> {
  const stop = new AbortController();
  const working = work(space, handlers, { pauseMs: 5, ...options, signal: stop.signal });
  return () => {
    stop.abort();
    return working;
  };
}

test('each applied update makes one job, and its author cannot read or end it', async () => {
  const rights = { 'team/*': 'rw', 'jobs/*': 'w' } as const;
  const [ann, bob] = [await signIn('ann', rights), await signIn('bob', rights)];
  const homes = [await ann.open('team/a'), await ann.open('team/b')];
  // Both updates have the same number and time, and so the same `tx.id()`.
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now());
  const booked = homes.map((home) => home.mutate.book({ id: home.id }));
  clock.mockRestore();
  await Promise.all(booked.map((receipt) => receipt.until('decided')));
  expect(await (await bob.open('team/a')).mutate.book({ id: 'team/a' }).until('decided')).toMatchObject({ kind: 'rejected' });
  const stranger = await (await signIn('cid', { 'team/*': 'rw' })).open('team/a');
  expect(await stranger.mutate.book({ id: 'other' }).until('decided')).toMatchObject({ code: 'forbidden' });

  const hidden = await ann.open('jobs/mail');
  const ending = hidden.mutate.oxbowEndJobs({ keys: [] });
  await expect.poll(() => ending.stalled?.code, SOON).toBe('forbidden');
  expect(hidden.query((tx) => tx.oxbowJobArgs.all())).toEqual([]);

  const space = await open('jobs/mail');
  const mails = new Map<string, Booking>();
  const stop = start(space, { confirm: (booking: Booking, { key }) => mails.set(key, booking) });
  await expect.poll(() => jobsIn(space), SOON).toBe(0);
  await stop();
  expect(new Set(mails.values())).toEqual(new Set([{ id: 'team/a', by: 'ann' }, { id: 'team/b', by: 'ann' }]));
});

test('the keys of jobs from `transact` differ between calls, and stay the same if a server has lost the work', async () => {
  async function keysOf(replica: Replica<typeof app>, name: string, id: string, kinds: readonly string[]) {
    await replica.transact([name], { id }, (tx) => {
      for (const kind of kinds) enqueue(tx.in(name), kind, { id, row: tx.in(name).id(), at: tx.in(name).now });
    });
    return replica.read([name], (tx) => tx.in(name).oxbowJob.all().filter(({ kind }) => kind === 'pay').map(({ key }) => key), { timeoutMs });
  }
  const [backend, restored] = [await signIn('backend'), await small.signIn('backend')];
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.now());
  onTestFinished(() => clock.mockRestore());
  const [first, second] = await Promise.all(['keys/a', 'keys/b'].map((name) => keysOf(backend, name, 'may', ['pay', 'pay'])));
  clock.mockRestore();
  const withJune = await keysOf(backend, 'keys/b', 'june', ['pay']);
  expect([first?.length, second?.length, new Set([...first ?? [], ...withJune]).size]).toEqual([2, 2, 5]);
  expect(await keysOf(restored, 'keys/a', 'may', ['mail', 'pay', 'pay'])).toEqual(first);
});

test('a job never gets the key of another user’s job if the work finds other rows after a restore', async () => {
  async function keysOf(replica: Replica<typeof app>, users: readonly string[]) {
    await replica.transact(['keys/c'], { id: 'refunds' }, (tx) => {
      for (const user of users) enqueue(tx.in('keys/c'), 'refund', { user, due: new Date(tx.in('keys/c').now + 5) });
    });
    const jobs = await replica.read(['keys/c'], (tx) => tx.in('keys/c').oxbowJobArgs.all(), { timeoutMs });
    return Object.fromEntries(jobs.map(({ key, args }) => [Object(args).user, key]));
  }
  const before = await keysOf(await signIn('backend'), ['ann', 'ben']);
  const after = await keysOf(await small.signIn('backend'), ['ben', 'cid']);
  expect(after['ben']).toBe(before['ben']);
  expect(Object.values(before)).not.toContain(after['cid']);
});

test('handlers that throw, hang or are missing fail with their codes, and other jobs go on', async () => {
  const space = await open('faults');
  for (const kind of ['throws', 'hangs', 'constructor', 'works']) space.mutate.add({ kind, args: { kind } });
  const calls: Job[] = [];
  const works = vi.fn();
  let isBroken = true;
  const stop = start(space, {
    throws: (_, job) => {
      calls.push(job);
      if (isBroken) throw new Error('no mail server');
    },
    hangs: (_, { signal }) => {
      signal.addEventListener('abort', () => works(signal.reason));
      return never();
    },
    works,
  }, { atOnce: 1, attempts: 3, timeoutMs: 20 });
  await expect.poll(() => space.query(failedJobs).length, SOON).toBe(3);
  const failed = new Map(space.query(failedJobs).map((job) => [job.kind, job]));
  expect(Object.fromEntries(failed)).toMatchObject({
    throws: { attempts: 3, args: { kind: 'throws' }, error: { code: 'job-failed', message: expect.stringContaining('no mail server') } },
    hangs: { attempts: 3, error: { code: 'job-timeout' } },
    constructor: { attempts: 3, error: { code: 'job-unknown' } },
  });
  expect(works.mock.calls.map(([first]) => first.code ?? first.kind).sort()).toEqual(['job-timeout', 'job-timeout', 'job-timeout', 'works']);
  expect(reports.filter(({ code }) => code === 'job-failed').map(({ cause }) => cause)).toEqual(Array(3).fill(new Error('no mail server')));

  isBroken = false;
  const [key = '', hanging = ''] = [failed.get('throws')?.key, failed.get('hangs')?.key];
  expect([await retry(space, key), await discard(space, hanging), await retry(space, hanging)]).toEqual([true, true, false]);
  await expect.poll(() => jobsIn(space), SOON).toBe(1);
  await stop();
  expect(calls.map((job) => [job.key, job.attempt])).toEqual([1, 2, 3, 1].map((attempt) => [key, attempt]));
  expect(space.conflicts).toEqual([]);
});

test('a job is repeated until the space that its handler opens has loaded', async () => {
  await (await open('team/late')).mutate.book({ id: 'b1' }).until('decided');
  const space = await open('jobs/late');
  const other = await signIn('backend');
  other.goOffline();
  const found: boolean[] = [];
  space.mutate.add({ kind: 'remind', args: null });
  const stop = start(space, {
    async remind() {
      const team = await other.open('team/late');
      found.push(team.query((tx) => tx.booking.has('b1')));
    },
  });
  const failure = () => reports.find(({ code }) => code === 'job-failed');
  await expect.poll(failure, SOON).toMatchObject({ cause: { code: 'space-not-loaded' } });
  other.goOnline();
  await expect.poll(() => found, SOON).toEqual([true]);
  await stop();
});

test('a space that a handler opens has the commits from before the job, even if its copy was behind', async () => {
  const team = await open('team/behind');
  await team.mutate.book({ id: 'b1' }).until('committed');
  const other = await signIn('backend');
  await other.open('team/behind');
  other.goOffline();
  await team.mutate.book({ id: 'b2' }).until('committed');
  const space = await open('jobs/behind');
  space.mutate.add({ kind: 'remind', args: null });
  const found = gate<boolean>();
  const stop = start(space, {
    async remind() {
      const opening = other.open('team/behind');
      other.goOnline();
      found.open((await opening).query((tx) => tx.booking.has('b2')));
    },
  });
  expect(await found.opened).toBe(true);
  await stop();
});

test('only a running handler is refused the rows of a space that was opened without them', async () => {
  const space = await open('jobs/early');
  const other = await signIn('backend');
  other.goOffline();
  const team = await other.open('team/early');
  const across = other.across(['team/early']);
  const codesOfReads = () => [team, across].flatMap((rows) => (['query', 'live'] as const).map((read) => {
    try {
      rows[read](() => 0);
      return 'read';
    } catch (error) {
      return error instanceof OxbowError ? error.code : error;
    }
  }));
  const inside = gate<unknown[]>();
  const handled = gate();
  const ended = gate();
  let afterwards: Promise<unknown[]> | undefined;
  space.mutate.add({ kind: 'remind', args: null });
  const stop = start(space, {
    remind() {
      afterwards = ended.opened.then(codesOfReads);
      inside.open(codesOfReads());
      return handled.opened;
    },
  });
  expect(await inside.opened).toEqual(Array(4).fill('space-not-loaded'));
  expect(codesOfReads()).toEqual(Array(4).fill('read'));
  handled.open();
  await stop();
  ended.open();
  expect(await afterwards).toEqual(Array(4).fill('read'));
});

test('the pause of a job doubles with each attempt, up to an hour', async () => {
  const replica = await signIn('backend');
  const space = await replica.open('pauses');
  const tried = [0, 3, 18];
  await replica.transact(['pauses'], { id: 'tried' }, (tx) => {
    for (const attempts of tried) {
      tx.in('pauses').oxbowJob.put({ key: `${100 + attempts}`, kind: 'a', state: 'tried', dueAt: 0, attempts, error: null });
    }
  });
  const before = Date.now();
  const stop = start(space, { a: () => Promise.reject(new Error('no')) }, { pauseMs: 200_000 });
  await expect.poll(() => space.query((tx) => tx.oxbowJob.all().every(({ error }) => error)), SOON).toBe(true);
  await stop();
  const dues = space.query((tx) => tx.oxbowJob.all().map(({ dueAt }) => dueAt));
  for (const [index, spanMs] of [200_000, 1_600_000, 3_600_000].entries()) {
    expect(dues[index]).toBeGreaterThanOrEqual(before + spanMs / 2);
    expect(dues[index]).toBeLessThanOrEqual(Date.now() + spanMs);
  }
});

test('a job waits for its due time, and large arguments do not stop the worker', async () => {
  const replica = await signIn('backend');
  const space = await replica.open('due');
  const at = Date.now() + 300;
  await replica.transact(['due'], { id: 'remind' }, (tx) => {
    enqueue(tx.in('due'), 'remind', 'soon', { at: new Date(at) });
    enqueue(tx.in('due'), 'remind', 'next year', { at: at + 365 * 86_400_000 });
  });
  for (let i = 0; i < 4; i++) await space.mutate.add({ kind: 'large', args: 'x'.repeat(500_000) }).until('decided');
  const ran: unknown[] = [];
  const stop = start(space, { remind: (what) => ran.push([what, Date.now() >= at]), large: () => undefined });
  await expect.poll(() => jobsIn(space), SOON).toBe(1);
  await stop();
  expect(ran).toEqual([['soon', true]]);
});

test('many jobs that fail together with long messages are all noted', async () => {
  const replica = await signIn('backend');
  const space = await replica.open('outage');
  await replica.transact(['outage'], { id: 'jobs' }, (tx) => {
    for (let i = 0; i < 400; i++) enqueue(tx.in('outage'), 'mail');
  });
  const stop = start(space, { mail: () => Promise.reject(new Error('\u001b'.repeat(500))) }, { atOnce: 400, attempts: 1 });
  await expect.poll(() => space.query(failedJobs).length, SOON).toBe(400);
  await stop();
});

test('a full space gives up jobs without their errors, so that they do not block the others', async () => {
  const space = await (await small.signIn('backend')).open('full');
  await space.mutate.add({ kind: 'throws' }).until('decided');
  const filling = Array.from({ length: 20 }, () => space.mutate.add({ kind: 'works', at: Date.now() + 3_600_000 }));
  expect(await filling.at(-1)?.until('decided')).toMatchObject({ code: 'space-full' });
  const stop = start(space, { throws: () => Promise.reject(new Error('no'.repeat(200))) }, { attempts: 1 });
  await expect.poll(() => space.query(failedJobs), SOON).toMatchObject([{ kind: 'throws', error: null }]);
  await stop();
  expect(await retry(space, space.query(failedJobs)[0]?.key ?? '')).toBe(true);
});

test('a worker that is stopped ends its running jobs, and the next one runs the rest', async () => {
  const [first, second] = [await open('stop'), await open('stop')];
  for (let i = 0; i < 5; i++) first.mutate.add({ kind: 'slow' });
  const release = gate();
  const ran: string[] = [];
  const options = { atOnce: 2, leaseMs: 600_000 };
  const stopFirst = start(first, { slow: () => ran.push('first') && release.opened }, { ...options, label: 'first' });
  await expect.poll(() => ran.length, SOON).toBe(2);
  const stopSecond = start(second, { slow: () => ran.push('second') }, options);
  const stopped = stopFirst();
  expect(await second.read((tx) => holderOf(tx, 'jobs')?.label, { timeoutMs })).toBe('first');
  release.open();
  await stopped;
  await expect.poll(() => jobsIn(second), SOON).toBe(0);
  await stopSecond();
  expect(ran).toEqual(['first', 'first', 'second', 'second', 'second']);
});

test('a job whose process ends in its last attempt is given up', async () => {
  const crashing = await signIn('backend');
  const space = await crashing.open('poison');
  space.mutate.add({ kind: 'poison' });
  const options = { attempts: 1, pauseMs: 5 };
  await expect(work(space, { poison: () => crashing.close({ discard: true }).then(never) }, options))
    .rejects.toMatchObject({ code: 'replica-closed' });
  const next = await open('poison');
  // This saves the wait for the end of the lease.
  for (const { id } of await next.read((tx) => tx.oxbowTicket.all(), { timeoutMs })) next.mutate.oxbowLeave({ id });
  const poison = vi.fn();
  const stop = start(next, { poison }, { attempts: 1 });
  await expect.poll(() => next.query(failedJobs), SOON).toMatchObject([{ error: { code: 'job-interrupted' } }]);
  await stop();
  expect(poison).not.toHaveBeenCalled();
});

test('a job that crashes its process does not use up the attempts of the jobs beside it', async () => {
  const shop = await signIn('backend');
  const space = await shop.open('crashes');
  await shop.transact(['crashes'], { id: 'jobs' }, (tx) => {
    for (const kind of ['poison', 'mail', 'mail', 'mail']) enqueue(tx.in('crashes'), kind);
  });
  // An earlier failure must not hide the crash.
  await shop.transact(['crashes'], { id: 'failed' }, (tx) => {
    const { oxbowJob } = tx.in('crashes');
    for (const { key } of oxbowJob.all()) oxbowJob.update(key, { state: 'tried', attempts: 1, error: { code: 'job-failed', message: '' } });
  });
  const sent = new Set<string>();
  const options = { attempts: 4, pauseMs: 1 };
  for (let crashes = 0; crashes < 3; crashes++) {
    const backend = await signIn('backend');
    await expect(work(await backend.open('crashes'), {
      poison: () => backend.close({ discard: true }).then(never),
      mail: (_, { key, signal }) => setTimeout(10, undefined, { signal }).then(() => sent.add(key)),
    }, options)).rejects.toMatchObject({ code: 'replica-closed' });
    for (const { id } of await space.read((tx) => tx.oxbowTicket.all(), { timeoutMs })) space.mutate.oxbowLeave({ id });
  }
  const stop = start(space, { mail: (_, { key }) => sent.add(key) }, options);
  await expect.poll(() => space.query((tx) => tx.oxbowJob.all().map(({ kind, state }) => `${kind} ${state}`)), SOON).toEqual(['poison spent']);
  await stop();
  expect(sent.size).toBe(3);
});

test('an attempt that fails because its lock has ended counts as interrupted', async () => {
  const space = await open('deposed');
  space.mutate.add({ kind: 'mail' });
  const stop = start(space, {
    mail: (_, { lock, signal }) => {
      space.mutate.oxbowLeave({ id: lock.ticket });
      return setTimeout(600_000, undefined, { signal });
    },
  }, { attempts: 1 });
  await expect.poll(() => space.query(failedJobs), SOON).toMatchObject([{ error: { code: 'job-interrupted' } }]);
  await stop();
});

test('a retry does not overtake a job that was due before it', async () => {
  const replica = await signIn('backend');
  await replica.transact(['order'], { id: 'jobs' }, (tx) => {
    const jobs = [['tried', 4], ['ready', 2], ['planned', 3], ['tried', 1], ['ready', 5]] as const;
    for (const [state, dueAt] of jobs) {
      tx.in('order').oxbowJob.put({ key: `${dueAt}`, kind: 'a', state, dueAt, attempts: 0, error: { code: 'job-failed', message: '' } });
    }
  });
  const keys: string[] = [];
  const stop = start(await replica.open('order'), { a: (_, { key }) => keys.push(key) }, { atOnce: 1 });
  await expect.poll(() => keys.length, SOON).toBe(5);
  await stop();
  expect(keys.join()).toBe('1,2,3,4,5');
});

test('two backends with one schedule make one job for all the runs that were missed', async () => {
  const replica = await signIn('backend');
  const year = new Date().getUTCFullYear();
  const since = Date.UTC(year - 3, 0);
  await replica.transact(['cron'], { id: 'long-ago' }, (tx) =>
    tx.in('cron').oxbowSchedule.put({ kind: 'yearly', rule: '0 0 1 1 * UTC', until: since, lastRunAt: since }));
  const runs: ScheduledRun[] = [];
  const spaces = [await open('cron'), await open('cron')];
  const schedules = { yearly: { cron: '0 0 1 1 *', timeZone: 'UTC' }, added: { cron: '0 0 1 1 *', timeZone: 'UTC' } };
  const handler = (run: ScheduledRun): number => runs.push(run);
  const stops = spaces.map((space, index) => start(space, { yearly: handler, added: handler }, { schedules, label: `${index}` }));
  await expect.poll(() => runs.length, SOON).toBe(1);
  const [space = await open('cron')] = spaces;
  const holder = Number(await space.read((tx) => holderOf(tx, 'jobs')?.label, { timeoutMs }));
  await stops[holder]?.();
  await space.mutate.add({ kind: 'added', args: 'by the next holder' }).until('decided');
  await expect.poll(() => jobsIn(space), SOON).toBe(0);
  await stops[1 - holder]?.();
  expect(runs).toEqual([{ at: Date.UTC(year, 0), since }, 'by the next holder']);
});

test('wrong jobs, schedules, options and rights are named', async () => {
  const space = await open('wrong');
  for (const job of [{ kind: '' }, { kind: 'a', at: 1e17 }]) {
    expect(await space.mutate.add(job).until('decided')).toMatchObject({ detail: { code: 'bad-job' } });
  }
  const schedules = { a: { cron: '* * * * *', timeZone: 'UTC' } };
  await expect(work(space, {}, { schedules })).rejects.toMatchObject({ code: 'bad-schedule' });
  await expect(work(space, {}, { atOnce: 0 })).rejects.toMatchObject({ code: 'bad-argument' });
  const page = await (await signIn('ann', { wrong: 'rw' })).open('wrong');
  await expect(work(page, {})).rejects.toMatchObject({ code: 'backends-only' });
  await expect(retry(page, 'any')).rejects.toMatchObject({ code: 'backends-only' });
});
