import { expect, it } from 'vitest';
import { Shares } from './shares.js';

it('after each random change, `Shares` knows which user has the most items', () => {
  const shares = new Shares<number>();
  const owners = new Map<number, string>();
  const countOf = (user: string | undefined): number =>
    [...owners.values()].filter((owner) => owner === user).length;
  let state = 1;
  const below = (max: number): number => {
    state = (state * 48_271) % 0x7fff_ffff;
    return state % max;
  };
  for (let step = 0; step < 1_000; step++) {
    const item = below(100);
    const owner = owners.get(item);
    if (owner === undefined) {
      const user = `user-${Math.min(below(5), below(5))}`;
      owners.set(item, user);
      shares.add(user, item);
    } else {
      owners.delete(item);
      shares.delete(owner, item);
    }
    const most = Math.max(0, ...[...owners.values()].map(countOf));
    const [first] = shares.ofMost;
    expect(shares.ofMost.size).toBe(most);
    expect(first === undefined ? 0 : countOf(owners.get(first))).toBe(most);
    expect(shares.canSpare('user-0', 'user-1'))
      .toBe(countOf('user-0') > Math.max(16, countOf('user-1') + 1));
  }
});
