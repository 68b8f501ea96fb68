import { describe, expect, test } from 'vitest';
import { teamSpace } from '../../../packages/create-oxbow/template/src/app/base.js';
import { PATIENT, SERVER_KINDS } from '../../shared/stage/stage.js';
import { ORDERS, StarterDay } from './starter-day.js';

describe.each(SERVER_KINDS)('on %s, the starter’s lost day', (kind) => {
  test.each(ORDERS)('comes back if %s, %s and %s return in that order', async (...order) => {
    await (await StarterDay.work(kind)).recover(order);
  });
});

test('the day comes back over a link that keeps breaking, and after a second restore', async () => {
  const day = await StarterDay.work('a single server');
  await day.recover(['bob', 'ann', 'cid'], await day.stage.link({ roundTripMs: 100, cutEveryBytes: 30_000 }));
  await day.recover(['cid', 'ann', 'bob']);
});

test('if a device never returns, the operator ends the waiting, and other work arrives or is a conflict', async () => {
  const day = await StarterDay.work('a single server');
  const { stage } = day;
  expect(await stage.oxbow('recovery', 'status', ...stage.accessFlags)).toContain('There is no recovery');
  await stage.restore(day.backup, '--recover');
  const devices = [await day.visit('ann'), await day.visit('bob')];
  const teams = await Promise.all(devices.map((device) => device.open(teamSpace(day.workspace))));
  await expect.poll(() => teams.map(({ health }) => health.stalled?.code), PATIENT).toEqual(['recovery-waits', 'recovery-waits']);
  expect(await stage.oxbow('recovery', 'status', ...stage.accessFlags)).toMatch(/[1-9] came back, 1\d wait, 0 rejected. The waiting period ends/);

  expect(await stage.oxbow('recovery', 'end', ...stage.accessFlags)).toContain('The waiting period ended');
  await expect.poll(() => teams.flatMap((team) => team.pending()), PATIENT).toEqual([]);
  expect(await teams[0]?.read((tx) => tx.job.all().map(({ id }) => id))).toEqual(['job-0', 'job-1', 'job-3', 'job-4']);
  const conflicts = teams.flatMap((team) => team.conflicts);
  const namesOf = (changed?: string) => conflicts.filter((one) => one.changed === changed).map(({ name }) => name).sort();
  expect(namesOf(undefined)).toEqual(['attach', 'describe', 'describe', 'describe', 'describe', 'take', 'take']);
  // Without Cid's work, jobs 3 and 4 get other ranks, and job 4 has no owner.
  expect(namesOf('result')).toEqual(['add', 'add', 'move', 'take']);
  expect(conflicts).toHaveLength(11);
  expect(await stage.oxbow('recovery', 'status', ...stage.accessFlags)).toContain('7 rejected');
});
