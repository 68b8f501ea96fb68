import { describe, expect, it } from 'vitest';
import { NodeBudgets } from './budgets.js';
import { nodeLimits } from '../../clients/limits.js';
import { TestServer } from '../testing/test-server.js';
import { UserQuotas } from '../../clients/user-quotas.js';

describe('the limits that the groups of a node share', () => {
  it('apply to the sum of what all groups use', () => {
    const budgets = new NodeBudgets(nodeLimits);
    const [small, large] = [{ size: 1, bytes: 10, keptChars: 3 }, { size: 2, bytes: 30, keptChars: 4 }];
    budgets.join(small);
    budgets.join(large);
    expect([budgets.spaces, budgets.spacesBytes, budgets.keptChars]).toEqual([3, 40, 7]);
    expect([budgets.isFullest(small), budgets.isFullest(large)]).toEqual([false, true]);
    expect(budgets.quotas).toBeInstanceOf(UserQuotas);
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
    const [one, other] = [{ size: 0, bytes: 0, keptChars: 0 }, { size: 0, bytes: 0, keptChars: 0 }];
    expect(budgets.mustGiveRoom(other, 5_000)).toBe(false);
    budgets.noteShort(one, 5_000);
    expect([budgets.mustGiveRoom(one, 5_500), budgets.mustGiveRoom(other, 5_500)]).toEqual([false, true]);
    expect(budgets.mustGiveRoom(other, 6_000)).toBe(false);
  });
});
