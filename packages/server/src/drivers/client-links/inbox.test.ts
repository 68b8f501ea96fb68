import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { Inbox } from './inbox.js';

test('frames are handed on once and in order, and a flood does not wait', async () => {
  const inbox = new Inbox();
  const handed: number[] = [];
  const add = (n: number, chars = 1) => inbox.add(chars, () => handed.push(n));
  add(0);
  add(1);
  expect(handed).toEqual([]);
  add(2, 1_000_000);
  expect(handed).toEqual([0, 1, 2]);
  for (let n = 3; n < 300; n++) add(n);
  expect(handed.length).toBeGreaterThan(200);
  await nextTurn();
  expect(handed).toEqual(Array.from({ length: 300 }, (_, n) => n));
});
