/**
 * What an operator can do to `oxbow serve --processes`, and what can go wrong with it.
 */
import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { Served } from './served.js';

const SPACES = Array.from({ length: 24 }, (_, i) => `team-${i}`);
let served: Served;

interface AuditLine {
  readonly event: string;
  readonly space?: string;
  readonly mutation?: string;
}

beforeEach(async () => {
  served = await Served.prepare();
});
afterEach(() => served.end());

const isAlive = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

it('a server goes on with two and with three processes, and when one of them is killed', async () => {
  const leads = async (process: string): Promise<boolean> =>
    ((await served.metric('oxbow_partitions_led')).get(process) ?? 0) > 0;
  served.start();
  const ann = await served.client('ann', SPACES);
  await ann.append('1');
  await served.stop();

  served.start('--processes', '2');
  await ann.append('2');
  await served.until('the second process leads partitions', () => leads('a-2'));
  process.kill(served.pidOf('a-2'), 'SIGKILL');
  await ann.append('3');
  await served.until('the log says why the process has ended', () => served.log.some((line) =>
    line.event === 'process-ended' && line.process === 'main' && line.name === 'a-2' && String(line.reason).startsWith('It ended with SIGKILL.')));
  expect(await served.stop()).toBe(0);

  served.start('--processes', '3');
  await ann.append('4');
  await served.until('the third process leads partitions', () => leads('a-3'));
  await served.until('each process has one group', async () =>
    /"groups": ?3\b/.test(await served.get('/cluster/status')));
  const bob = await served.client('bob', SPACES);
  await served.until('bob has everything', () => bob.values().join() === '1 2 3 4');
  expect(await served.stop()).toBe(0);

  served.start();
  expect(await served.ended()).toBe(1);
  expect(served.errors).toContain('--processes');
}, 240_000);

it('with fewer processes than before, the others first get the partitions of those that leave', async () => {
  served.start('--processes', '3');
  const ann = await served.client('ann', SPACES);
  await ann.append('1');
  await served.until('the partitions are shared out', async () => {
    const led = [...(await served.metric('oxbow_partitions_led')).values()];
    return led.length === 3 && Math.min(...led) > 80;
  });
  await ann.append('2');
  expect(await served.stop()).toBe(0);

  served.start('--processes', '1');
  await ann.append('3');
  await served.until('two processes have left', () => served.log.filter(({ event }) => event === 'process-removed').length === 2);
  expect(readdirSync(join(served.data, 'processes'))).toEqual([]);
  const bob = await served.client('bob', SPACES);
  await served.until('bob has everything', () => bob.values().join() === '1 2 3');

  expect(await served.stop()).toBe(0);
  served.start('--processes', '2');
  await ann.append('4');
  await served.until('bob has everything', () => bob.values().join() === '1 2 3 4');
}, 240_000);

it('all processes share one audit log, and one backup has all their spaces', async () => {
  const auditLog = join(served.folder, 'audit.log');
  served.start('--processes', '2', '--together', 'team-0', '--audit-log', auditLog);
  const ann = await served.client('ann', SPACES);
  await served.until('the second process leads half of the partitions', async () =>
    (await served.metric('oxbow_partitions_led')).get('a-2') === 128);
  await ann.append('1');
  const all = /^Whole: .* 24 spaces/;
  expect(await served.command('backup', ...served.door, '--to', served.folder)).toMatch(all);
  expect(await served.stop()).toBe(0);
  expect(await served.command('backup', '--data', served.data, '--to', served.folder)).toMatch(all);
  // reason: each line of the audit log is a JSON object with an event.
  const audited = readFileSync(auditLog, 'utf8').trim().split('\n').map((line) => JSON.parse(line) as AuditLine);
  const committed = audited.filter(({ event, mutation }) => event === 'committed' && mutation === 'append');
  expect(committed.map(({ space }) => space).sort()).toEqual([...SPACES].sort());
});

it('no process stays behind when the main process is killed', async () => {
  served.start('--processes', '2');
  const ann = await served.client('ann', SPACES);
  await served.until('both are ready', async () => (await served.metric('oxbow_ready')).get('a-2') === 1);
  const pids = [served.pidOf('a'), served.pidOf('a-2')];
  await served.stop('SIGKILL');
  await served.until('both have ended', () => !pids.some(isAlive));
  served.start('--processes', '2');
  await ann.append('1');
});

it('clients that wait for a process get their answers from another one when it is killed', async () => {
  served.start('--processes', '2');
  await served.until('both are ready', async () => (await served.metric('oxbow_ready')).get('a-2') === 1);
  const stopped = served.pidOf('a-2');
  const url = new URL('/livez', served.url.replace('ws:', 'http:'));
  let answers: Promise<number | undefined>[] = [];
  // The main process hears a little later that this one is ready, and only then gives it clients.
  await served.until('some clients wait for the stopped process', async () => {
    process.kill(stopped, 'SIGSTOP');
    answers = Array.from({ length: 8 }, () => new Promise((resolve) => {
      get(url, { agent: false }, (answer) => resolve(answer.resume().statusCode)).on('error', () => resolve(undefined));
    }));
    const areAnswered = await Promise.race([Promise.all(answers).then(() => true), sleep(1_000, false)]);
    if (areAnswered) process.kill(stopped, 'SIGCONT');
    return !areAnswered;
  });
  process.kill(stopped, 'SIGKILL');
  expect(await Promise.all(answers)).toEqual(answers.map(() => 200));
});

it('a process that cannot start tells why, while the others serve', async () => {
  served.start('--processes', '2');
  await served.until('both are ready', async () => (await served.metric('oxbow_ready')).get('a-2') === 1);
  await served.stop();
  const log = join(served.data, 'processes/2/log');
  rmSync(log, { recursive: true });
  writeFileSync(log, 'not a folder');
  served.start('--processes', '2');
  await served.until('the log calls it an error', () => served.log.some(({ event, level, name }) =>
    event === 'process-ended' && level === 'error' && name === 'a-2'));
  expect(served.log.find(({ event }) => event === 'process-ended')?.reason).toContain(log);
  await served.until('the first process is ready', async () => (await served.get('/readyz')).includes('"ready":true'));
});

it('a server whose first process cannot start ends and tells why', async () => {
  served.start('--processes', '2', '--app', 'no-such-app.js');
  expect(await served.ended()).toBe(1);
  expect(served.errors).toContain('code: app-not-found');
});
