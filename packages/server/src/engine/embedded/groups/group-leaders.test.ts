import { expect, test } from 'vitest';
import type { MemberId } from '../../../paxos/data/ballot.js';
import { GroupLeaders, type LeaderNews } from './group-leaders.js';

/** What a node tells when it begins to lead group 1 with this round, and when it ceases to. */
function newsOf(node: string, round: number): readonly [began: LeaderNews, ceased: LeaderNews] {
  // reason: any text can be an id in a test.
  const member = `${node}.12345678` as MemberId;
  const news = { group: 1, ballot: { round, member } };
  return [{ ...news, members: { number: 0, voters: [member], learners: [] } }, news];
}

test('late news of a former leader do not hide the present one, also if both have the same round', () => {
  const leaders = new GroupLeaders('c', () => undefined);
  const [[began, ceased], [successorBegan]] = [newsOf('a', 1), newsOf('b', 1)];
  expect(leaders.take('b', successorBegan)).toBe(true);
  expect([leaders.take('a', began), leaders.take('a', ceased)]).toEqual([false, false]);
  expect(leaders.of(1)).toBe('b');
  const [[, lateEnd], [next]] = [newsOf('b', 1), newsOf('a', 2)];
  expect([leaders.take('a', next), leaders.take('b', lateEnd)]).toEqual([true, false]);
  expect(leaders.of(1)).toBe('a');
});
