import { expect, test } from 'vitest';
import type { MemberId } from '../../../paxos/data/ballot.js';
import type { Configuration, Member } from '../../../paxos/data/configuration.js';
import { nextMembers } from './next-members.js';

// reason: any text can be an id in a test.
const member = (id: string): Member => ({ id: id as MemberId, name: id.slice(0, 1), peerAddress: '', clientUrl: '' });
const group = (voters: string, learners = ''): Configuration => {
  const members = (ids: string): Member[] => ids.split(' ').filter((id) => id !== '').map(member);
  return { number: 1, fromSlot: 1, voters: members(voters), learners: members(learners) };
};
/** The changes that `a.1` tries as the leader, each as "voters | learners". */
const changes = (
  now: Configuration, wish: string, linked: string, behind?: string,
): readonly string[] => {
  const present = new Map(['a.1', ...linked.split(' ')].map((id) => [id.slice(0, 1), member(id).id]));
  return nextMembers({
    configuration: now, wish: [...wish], present, leader: member('a.1').id,
    isReady: (id) => id !== behind,
  }).map(({ voters, learners }) =>
    [voters, learners].map((members) => members.map(({ id }) => id).join(' ')).join(' | ').trim());
};

test('a group does not change if it has the nodes that the map names, or if a new node is down', () => {
  expect(changes(group('a.1 b.1 c.1'), 'abc', 'b.1 c.1')).toEqual([]);
  expect(changes(group('a.1 b.1 c.1'), 'abc', 'b.1')).toEqual([]);
  expect(changes(group('a.1 b.1 c.1'), 'abd', 'b.1 c.1')).toEqual([]);
  expect(changes(group('a.1 b.1 c.1', 'd.1'), 'abd', 'b.1 c.1')).toEqual([]);
});

test('a node that comes to the group first learns the log, and then takes the place of another node', () => {
  expect(changes(group('a.1 b.1 c.1'), 'abd', 'b.1 c.1 d.1')).toEqual(['a.1 b.1 c.1 | d.1']);
  expect(changes(group('a.1 b.1 c.1', 'd.1'), 'abd', 'b.1 c.1 d.1', 'd.1')).toEqual([]);
  expect(changes(group('a.1 b.1 c.1', 'd.1'), 'abd', 'b.1 c.1 d.1')).toEqual(['a.1 b.1 d.1 |']);
});

test('a node that has lost its disk replaces its old id, also if it loses the disk again', () => {
  expect(changes(group('a.1 b.1 c.1'), 'abc', 'b.1 c.2')).toEqual(['a.1 b.1 c.1 | c.2']);
  expect(changes(group('a.1 b.1 c.1', 'c.2'), 'abc', 'b.1 c.2')).toEqual(['a.1 b.1 c.2 |']);
  expect(changes(group('a.1 b.1 c.1', 'c.2'), 'abc', 'b.1 c.3')).toEqual(['a.1 b.1 c.1 | c.3']);
});

test('a node that replaces its old id stays a learner while it cannot be reached', () => {
  expect(changes(group('a.1 b.1 c.1', 'c.2'), 'abc', 'b.1')).toEqual([]);
});

test('when several nodes leave, those that are down go first, and the leader goes last', () => {
  const all = 'b.1 d.1 e.1 f.1';
  expect(changes(group('a.1 b.1 c.1'), 'def', all)).toEqual(['a.1 b.1 c.1 | d.1 e.1 f.1']);
  expect(changes(group('a.1 b.1 c.1', 'd.1 e.1 f.1'), 'def', all)[0]).toBe('a.1 b.1 d.1 | e.1 f.1');
  expect(changes(group('a.1 b.1 d.1', 'e.1 f.1'), 'def', all)[0]).toBe('a.1 d.1 e.1 | f.1');
  expect(changes(group('a.1 d.1 e.1', 'f.1'), 'def', all)[0]).toBe('d.1 e.1 f.1 |');
});

test('of several nodes that leave, one that has lost its disk goes first', () => {
  expect(changes(group('a.1 b.1 c.1', 'd.1'), 'ade', 'b.1 c.2 d.1')[0]).toBe('a.1 b.1 d.1 |');
});

test('a learner leaves if the map no longer names its node', () => {
  expect(changes(group('a.1 b.1 c.1', 'd.1'), 'abc', 'b.1 c.1 d.1')).toEqual(['a.1 b.1 c.1 |']);
});

test('no voter leaves without a successor while another one is down or has lost its disk or state', () => {
  expect(changes(group('a.1 b.1 c.1'), 'ab', 'c.1')).toEqual([]);
  expect(changes(group('a.1 b.1'), 'b', 'b.1', 'b.1')).toEqual([]);
  expect(changes(group('a.1 b.1 c.1'), 'ab', 'b.2 c.1')).toEqual(['a.1 b.1 c.1 | b.2']);
});

test('a group gets as many voters as the map names nodes', () => {
  expect(changes(group('a.1', 'b.1'), 'ab', 'b.1')).toEqual(['a.1 b.1 |']);
  expect(changes(group('a.1 b.1 c.1'), 'ab', 'b.1 c.1')).toEqual(['a.1 b.1 |']);
});
