import { expect, test } from 'vitest';
import { UploadShares } from './upload-shares.js';

const [MI, DAY_MS] = [1_048_576, 86_400_000];

test('one user fills half of a store, and the next one half of the rest', () => {
  const shares = new UploadShares(Infinity);
  let free = 4_000 * MI;
  for (const [user, left] of [['ann', 2_000], ['bob', 1_000]] as const) {
    for (; shares.hasRoom(user, free, 0); free -= MI) shares.add(user, MI, 0);
    expect(free).toBe(left * MI);
  }
  expect(shares.hasRoom('ann', free, 7 * DAY_MS)).toBe(true);
});

test("a store that does not know its room takes what the operator's bound allows", () => {
  const shares = new UploadShares(10 * MI);
  shares.add('ann', 10 * MI, 0);
  expect(['ann', 'bob'].map((user) => shares.hasRoom(user, undefined, 0))).toEqual([false, true]);
});
