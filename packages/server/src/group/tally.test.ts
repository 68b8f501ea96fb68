import { expect, it } from 'vitest';
import { TestGroups } from './testing/test-groups.js';

const TWO = [['home/ann'], ['home/bob']];
const INVITATION = { id: 'm1', people: ['bob'], hour: 9 };

it('the coordinator of a two-phase commit counts repeats, giving up, and the commit', () => {
  const groups = new TestGroups(TWO);
  const { counts } = groups.of('home/ann');
  const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
  const update = ann.update('invite', INVITATION);
  groups.lets = ({ kind }) => kind !== 'prepare';
  ann.bring('home/ann', update);
  groups.settle(12_000);
  expect([counts.get('two_phase_repeats'), counts.get('two_phase_given_up')]).toEqual([4, 1]);
  expect(counts.get('two_phase_commits')).toBeUndefined();
  ann.open('home/ann').bring('home/ann', update);
  groups.settle(1_000);
  groups.lets = () => true;
  groups.settle(3_000);
  expect(counts.get('two_phase_commits')).toBe(1);
});
