import { describe, expect, test } from 'vitest';
import type { CommitEntry } from '@oxbow/sdk/internal';
import { FailureLog } from './parts/failure-log.js';
import { PresenceRoom } from './parts/presence-room.js';
import { spaceOf } from './testing/test-server.js';
import { UserTime } from './parts/user-time.js';

describe('the time of a node', () => {
  test('belongs to a user who is alone', () => {
    const time = new UserTime();
    time.spend('ann', 0, 400);
    expect(time.mustRest('ann', 400)).toBe(false);
  });

  test('lets a user rest for as long as the work took, while another one is there', () => {
    const time = new UserTime();
    time.spend('bob', 0, 0);
    time.spend('ann', 10, 410);
    expect([410, 760, 780].map((ms) => time.mustRest('ann', ms))).toEqual([true, true, false]);
    expect(time.mustRest('bob', 410)).toBe(false);
    time.spend('ann', 20_000, 20_400);
    expect(time.mustRest('ann', 20_400)).toBe(false);
  });

  test('lets a user rest whose code was stopped', () => {
    const time = new UserTime();
    time.stopped('ann', 700);
    expect([2_000, 2_700].map((ms) => time.mustRest('ann', ms))).toEqual([true, false]);
  });
});

test('when presence has used up its memory, a newcomer is let in, and those with the most give way', () => {
  const room = new PresenceRoom(1_000);
  for (const user of ['a', 'b']) room.add(user, 500);
  expect([room.mayGrow('a', 1), room.mayGrow('new', 10), room.mayGrow('new', 400)]).toEqual([false, true, false]);
  room.add('new', 10);
  expect([room.mayGrow('a', 0), room.mayGrow('new', 0)]).toEqual([false, true]);
});

test('a mistake of the app gets one line a minute, and a rejection by its rules gets none', () => {
  const log = new FailureLog();
  const lineAt = (now: number, code: string, name = 'put') => log.lineOf(spaceOf('home'), {
    user: 'ann', outcome: { kind: 'rejected', code, detail: { message: 'x is undefined' } }, body: { name, version: 2 },
  } as unknown as CommitEntry, now);
  expect(lineAt(0, 'room-taken')).toBeUndefined();
  expect(lineAt(0, 'mutation-failed')).toEqual(
    { code: 'mutation-failed', mutation: 'put', version: 2, user: 'ann', space: 'home', reason: 'x is undefined', unlogged: 0 });
  expect([lineAt(1, 'mutation-failed'), lineAt(59_000, 'mutation-failed')]).toEqual([undefined, undefined]);
  expect(lineAt(60_000, 'mutation-failed')).toMatchObject({ unlogged: 2 });
  const invented = Array.from({ length: 1_000 }, (_, at) => lineAt(60_001, 'mutation-unknown', `name${at}`));
  expect(invented.filter((line) => line !== undefined)).toHaveLength(29);
});
