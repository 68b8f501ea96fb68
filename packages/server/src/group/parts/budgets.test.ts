import { describe, expect, it } from 'vitest';
import { NodeBudgets } from './budgets.js';
import { nodeLimits } from '../../clients/limits.js';
import { TestServer } from '../testing/test-server.js';
import { UserQuotas } from '../../clients/user-quotas.js';

const held = (size: number, bytes: number, keptChars: number) =>
  ({ size, bytes, keptChars, longestLogChars: keptChars, halveLogsAbove: () => undefined });

describe('the limits that the groups of a node share', () => {
  it('apply to the sum of what all groups use', () => {
    const budgets = new NodeBudgets(nodeLimits);
    const [small, large] = [held(1, 10, 3), held(2, 30, 4)];
    budgets.join(small);
    budgets.join(large);
    expect([budgets.spaces, budgets.spacesBytes, budgets.keptChars]).toEqual([3, 40, 7]);
    expect([budgets.isFullest(small), budgets.isFullest(large)]).toEqual([false, true]);
    expect(budgets.quotas).toBeInstanceOf(UserQuotas);
  });

  it('hold for the commits of each space as soon as it is loaded, whichever group has the long logs', () => {
    const budgets = new NodeBudgets({ ...nodeLimits, keptCharsInAllMax: 20_000 });
    for (let group = 0; group < 6; group++) {
      const before = new TestServer().start();
      const writer = before.client('r1').open('team');
      for (let commit = 0; commit < 50; commit++) writer.bring('team', writer.update('add', { id: 'c', by: 1 }));
      before.settle();
      new TestServer({ budgets, disk: before.disk, store: before.store }).start().client('r2').open('team');
      expect(budgets.keptChars).toBeGreaterThan(9_000);
      expect(budgets.keptChars).toBeLessThanOrEqual(20_000);
    }
  });

  it('do not count the spaces of a group that has ended', () => {
    const budgets = new NodeBudgets(nodeLimits);
    const server = new TestServer({ budgets }).start();
    server.client('r1').open('home').open('team');
    expect(budgets.spaces).toBe(2);
    server.machine.drain(server.now);
    server.settle();
    expect([server.isDrained, budgets.spaces]).toEqual([true, 0]);
  });

  it('make the other groups drop idle spaces for a second when one group has no room', () => {
    const budgets = new NodeBudgets(nodeLimits);
    const [one, other] = [held(0, 0, 0), held(0, 0, 0)];
    expect(budgets.mustGiveRoom(other, 5_000)).toBe(false);
    budgets.noteShort(one, 5_000);
    expect([budgets.mustGiveRoom(one, 5_500), budgets.mustGiveRoom(other, 5_500)]).toEqual([false, true]);
    expect(budgets.mustGiveRoom(other, 6_000)).toBe(false);
  });
});
