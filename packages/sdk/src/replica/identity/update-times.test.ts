import { expect, test } from 'vitest';
import { readProfile } from '../disk/profile.js';
import { Identity } from './identity.js';
import { UpdateTimes } from './update-times.js';

test('updates in many spaces get different times, whose lead does not grow with their number', () => {
  const times = new UpdateTimes();
  for (let seq = 1; seq <= 1_000; seq++) {
    const now = Math.floor(seq / 100);
    expect([0, 1, 2].map(() => times.next(seq, now) - now)).toEqual([0, 1, 2]);
  }
});

test('a time that was taken ahead is not used again when the clock reaches it', () => {
  const times = new UpdateTimes();
  expect([10, 10, 10, 12, 20].map((now) => times.next(1, now))).toEqual([10, 11, 12, 13, 20]);
});

test('times follow a clock that is set back by far', () => {
  const times = new UpdateTimes();
  expect([9_000_000, 10].map((now) => times.next(1, now))).toEqual([9_000_000, 10]);
});

test('a program that restarts at once goes on after the times that it has taken ahead', () => {
  const start = (stored?: string): Identity =>
    new Identity({ profile: readProfile(stored), app: 'app', newId: () => 'ann', user: 'ann' });
  const before = start();
  for (let space = 0; space < 100; space++) before.timeFor(1, 1_000, true);
  const [op] = before.takeChange().ops;
  expect(start(op?.kind === 'put' ? op.value : undefined).timeFor(1, 1_020, true)).toBe(1_100);
});
