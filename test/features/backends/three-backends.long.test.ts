/** Backends and their server in real processes, which get real signals. */
import { fork, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { SignJWT } from 'jose';
import { expect, onTestFinished, test } from 'vitest';
import { bundle } from '../../shared/bench/bundle.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import type { Answer, Told } from './mailer.js';
import { app, type Booking } from './rooms-app.js';

const JOBS = 1_000;
const SECRET = 'a-secret-that-signs-the-tokens-of-this-test';
const PATIENT = { timeout: 100_000, interval: 50 };

const tokenOf = (user: string, spaces: Record<string, string>): Promise<string> => new SignJWT({ spaces })
  .setProtectedHeader({ alg: 'HS256' }).setSubject(user).setExpirationTime('1h').sign(Buffer.from(SECRET));

test('three backends work off 1,000 jobs while one is frozen, one is killed and the server restarts', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-backends-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'secret'), SECRET, { mode: 0o600 });
  const nodes = await Nodes.start({
    folder, app: await bundle('rooms-app.ts', folder, import.meta.dirname), count: 1, isAlone: true,
    auth: ['--jwt-secret-file', join(folder, 'secret')],
  });
  onTestFinished(() => nodes.stop());
  const signIn = async (user: string, spaces: Record<string, string>) => {
    const sync = [server(nodes.url(0), { token: await tokenOf(user, spaces) })];
    const replica = await openReplica({ app, user, storage: memory(), sync, onReport: () => undefined });
    onTestFinished(() => replica.close({ discard: true }));
    return replica;
  };

  const mails: { key: string; booking: Booking; token: number }[] = [];
  const lateWrites: unknown[] = [];
  let frozen: { readonly backend: ChildProcess; readonly call: number } | undefined;
  let restarted: Promise<void> | undefined;
  // Each fault comes with a certain mail, so it hits a backend in the middle of its work.
  function received(backend: ChildProcess, told: Told): void {
    if ('lateWrite' in told) return void lateWrites.push(told.lateWrite);
    const count = mails.push(told);
    if (count === 200) {
      frozen = { backend, call: told.call };
      return void backend.kill('SIGSTOP');
    }
    if (count === 400 && frozen !== undefined) {
      frozen.backend.send({ call: frozen.call, isLate: true } satisfies Answer);
      frozen.backend.kill('SIGCONT');
    }
    if (count === 550) backend.kill('SIGKILL');
    if (count === 750) restarted = nodes.signal(0, 'SIGKILL').then(() => nodes.spawn(0));
    // A backend that was killed gets no answer.
    backend.send({ call: told.call, isLate: false } satisfies Answer, () => undefined);
  }
  const mailer = await bundle('mailer.ts', folder, import.meta.dirname);
  const token = await tokenOf('backend', { 'jobs/*': 'all', team: 'rw' });
  const backends = [1, 2, 3].map(() => {
    const backend = fork(mailer, [nodes.url(0), token], { execArgv: [] });
    onTestFinished(() => void backend.kill('SIGKILL'));
    return backend.on('message', (told: Told) => received(backend, told));
  });

  // Both users book every slot, from opposite ends. So half of all updates are rejected.
  const teams = await Promise.all(['ann', 'bob'].map(async (user) =>
    (await signIn(user, { team: 'rw', 'jobs/*': 'w' })).open('team')));
  const outcomes = await Promise.all(teams.flatMap((team, index) => Array.from({ length: JOBS }, (_, slot) =>
    team.mutate.book({ id: `slot-${index === 0 ? slot : JOBS - 1 - slot}` }).until('decided'))));
  expect(outcomes.filter(({ kind }) => kind === 'rejected')).toHaveLength(JOBS);

  const auditor = await signIn('auditor', { '*': 'r' });
  const jobs = await auditor.open('jobs/mail');
  await expect.poll(() => mails.length, PATIENT).toBeGreaterThanOrEqual(JOBS);
  await restarted;
  await expect.poll(() => jobs.read((tx) => tx.oxbowJob.scan().count()), PATIENT).toBe(0);
  await expect.poll(() => lateWrites, PATIENT).toMatchObject([{ kind: 'rejected', code: 'lock-lost' }]);

  const bookings = await auditor.read(['team'], (tx) => tx.in('team').booking.all(), { timeoutMs: PATIENT.timeout });
  const textOf = ({ id, by }: Booking): string => `${id} ${by}`;
  expect(bookings).toHaveLength(JOBS);
  expect(new Set(mails.map(({ booking }) => textOf(booking)))).toEqual(new Set(bookings.map(textOf)));
  expect(new Set(mails.map(({ key }) => key)).size).toBe(JOBS);
  expect(new Set(mails.map(({ key, booking }) => `${key} ${booking.id}`)).size).toBe(JOBS);
  expect(new Set(mails.map((mail) => mail.token)).size).toBeGreaterThanOrEqual(3);
  expect(backends.map(({ exitCode, signalCode }) => exitCode ?? signalCode).sort()).toEqual(['SIGKILL', null, null]);
});
