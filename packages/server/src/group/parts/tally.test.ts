import { expect, it } from 'vitest';
import { TestGroups } from '../testing/test-groups.js';

const TWO = [['home/ann'], ['home/bob']];
const INVITATION = { id: 'm1', people: ['bob'], hour: 9 };

it('the coordinator of a two-phase commit counts repeats, giving up, and the time of the commit', () => {
  const groups = new TestGroups(TWO);
  const { counts, observed } = groups.of('home/ann');
  const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
  const update = ann.update('invite', INVITATION);
  groups.lets = ({ kind }) => kind !== 'prepare';
  ann.bring('home/ann', update);
  groups.settle(12_000);
  expect([counts.get('two_phase_repeats'), counts.get('two_phase_given_up')]).toEqual([4, 1]);
  expect(observed.get('two_phase_ms')).toBeUndefined();
  ann.open('home/ann').bring('home/ann', update);
  groups.settle(1_000);
  groups.lets = () => true;
  groups.settle(3_000);
  expect(observed.get('two_phase_ms')?.map((ms) => Math.floor(ms / 1_000))).toEqual([2]);
});

it.each([[TWO], [[TWO.flat()]]])('an update over two spaces of the groups %j counts as one transaction', (spaces) => {
  const groups = new TestGroups(spaces);
  const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
  ann.bring('home/ann', ann.update('invite', INVITATION), ann.update('add', { id: 'a', by: 1 }));
  groups.settle();
  const counted = spaces.map(([space = '']) => groups.of(space).counts.get('transactions') ?? 0);
  expect(counted).toEqual(spaces.length === 2 ? [1, 0] : [1]);
});

it('a space counts as stuck while it waits for a silent coordinator', () => {
  const groups = new TestGroups(TWO);
  const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
  const stuck = (): number => groups.of('home/bob').machine.gauges().spacesStuck;
  ann.bring('home/ann', ann.update('invite', INVITATION));
  groups.lets = ({ kind }) => kind !== 'vote';
  groups.settle(1_000);
  expect(stuck()).toBe(0);
  groups.lets = () => false;
  groups.settle(8_000);
  expect(stuck()).toBe(1);
});

it('a run of `transact` counts as a conflict if its rows have changed', () => {
  const groups = new TestGroups(TWO);
  const home = groups.of('home/ann');
  const robot = home.client('r1', 'robot', { spaces: { 'home/*': 'all' } }).open('home/ann');
  const spaces = [{ space: 'home/ann', keys: [['counter', 'c']], ranges: [], digest: 'old', writes: [] }];
  robot.bring('home/ann', robot.update('.transact', { id: 't', app: 2, isDeclined: false, spaces }));
  groups.settle();
  expect(home.counts.get('transact_conflicts')).toBe(1);
});
