import { expect, test } from 'vitest';
import { statusText } from '../cli/cluster.js';
import { diagnose } from './cluster-doctor.js';
import type { ClusterStatus } from '../cluster/status/cluster-status.js';
import { CHOSEN, seen } from '../host/testing/seen-status.js';
import type { MemberId } from '../paxos/data/ballot.js';
import type { MovesStatus } from '../cluster/placement/moves.js';
import { partitionsStatus, togetherIgnored, type GroupView, type RegroupingStatus } from '../cluster/status/partitions-status.js';

// reason: any text can be an id in a test.
const idOf = (name: string): MemberId => `${name}.12345678` as MemberId;
const voters = ['a', 'b', 'c'].map((name) => ({ id: idOf(name), name, peerAddress: name, clientUrl: '' }));

const group = (number: number, more: Partial<GroupView> = {}): GroupView => ({
  group: number, self: idOf('a'), leader: 'b', linked: new Set([idOf('b'), idOf('c')]),
  configuration: { number: 0, fromSlot: 1, voters, learners: [] },
  chosenSlot: 10, appliedSlot: 10, lacksState: false, ...more,
});

const atRest: MovesStatus = {
  underWay: 0, waiting: 0, isAtRest: true, copies: 3,
  nodes: ['a', 'b', 'c'].map((name) => ({ name, copies: 256, leads: 85, isDrained: false })),
};

const withGroups = (
  groups: readonly GroupView[], { count = 256, awaited = [] as readonly string[], moves = atRest, size = 1 } = {},
): ClusterStatus => ({
  ...seen({ b: CHOSEN, c: CHOSEN }),
  partitions: partitionsStatus({
    node: 'a', count, undivided: 0, isDivided: true, awaited, groups,
    sizes: new Map(groups.map((one) => [one.group, size])), moves: count === 0 ? undefined : moves,
  }),
});

/** What the doctor finds beyond a cluster whose partitions are sound. */
const found = (status: ClusterStatus): string[] =>
  diagnose(status, { syncs: { p50: 0.5, p99: 2 }, setAside: [] })
    .filter(({ level }) => level !== 'ok').map(({ level, code, message }) => `${level} ${code}: ${message}`);

test('sound partitions are counted, and the doctor finds nothing', () => {
  const status = withGroups([group(1), group(2, { leader: 'a' }), group(3)]);
  expect(status.partitions).toMatchObject({ here: 3, led: 1, leaderless: 0, stopped: 0, frail: 0 });
  expect(statusText(status)).toContain('256 partitions, 3 of them here. None has to move.');
  expect(statusText(status)).toMatch(/^a .* 256 +85 +\S+ +\S+$/m);
  expect(found(status)).toEqual([]);
});

test('the table shows that a node is behind in a partition, although it is level in the system group', () => {
  const status = withGroups([group(1)]);
  const nodes = status.nodes.map((node) =>
    ({ ...node, logs: [{ group: 1, chosenSlot: 500, appliedSlot: node.name === 'b' ? 380 : 500 }] }));
  expect(statusText({ ...status, nodes })).toMatch(new RegExp(`^b .* ${CHOSEN + 500} +${CHOSEN + 380} +120 `, 'm'));
});

test('a group counts as often as it has partitions', () => {
  const status = withGroups([group(1, { leader: 'a' }), group(2, { linked: new Set() })], { size: 128 });
  expect(status.partitions).toMatchObject({ groups: 2, here: 256, led: 128, stopped: 128 });
  expect(found(status)).toEqual([expect.stringMatching(/^error no-quorum: 128 of 256 partitions/)]);
});

test('status and doctor show a regrouping, and say why it is stuck', () => {
  const withRegrouping = (more: Partial<RegroupingStatus>): ClusterStatus => {
    const status = withGroups([group(1)]);
    const regroupings: RegroupingStatus[] = [{
      group: 9, sources: 2, partitions: 64, step: 'copying', forMs: 3_600_000, reopened: 0,
      missing: [], leaderless: [], isFailing: false, ...more,
    }];
    return { ...status, partitions: status.partitions && { ...status.partitions, regroupings } };
  };
  expect(statusText(withRegrouping({}))).toContain('Group 9 is being made from 64 partitions of 2 groups.');
  expect(found(withRegrouping({}))).toEqual([]);
  expect(found(withRegrouping({ isFailing: true }))).toEqual([expect.stringMatching(/^warning regrouping-stuck: .*disk is full/)]);
  const waiting: Partial<RegroupingStatus> = { step: 'beginning', leaderless: [9], missing: ['b', 'c'] };
  expect(found(withRegrouping({ ...waiting, forMs: 500 }))).toEqual([]);
  expect(found(withRegrouping(waiting))).toEqual([expect.stringMatching(/^error regrouping-stuck: .*Groups 9 have no leader. Start b, c,/)]);
});

test('the doctor warns of a --together that came after the division', () => {
  const status = withGroups([group(1)]);
  const partitions = status.partitions && { ...status.partitions, togetherIgnored: togetherIgnored(['home/*'], []) };
  expect(found({ ...status, partitions })).toEqual([expect.stringMatching(/^warning together-ignored: .*were made without it/)]);
  expect(togetherIgnored(['b', 'a'], ['a', 'b'])).toBeUndefined();
});

test('the worst partition is named, and the others are counted', () => {
  const status = withGroups([
    group(1), group(2, { linked: new Set([idOf('b')]) }), group(3, { linked: new Set(), leader: undefined }),
    group(4, { linked: new Set([idOf('c')]), appliedSlot: 2 }),
  ]);
  expect(status.partitions?.worst).toMatchObject({ group: 3, votersUp: 1, survives: -1 });
  expect(found(status)).toEqual([
    expect.stringMatching(/^error no-quorum: 1 of 4 partitions .*group 3: 1 of 3 voters.*hold up spaces of other partitions/),
    expect.stringMatching(/^error no-tolerance: 2 of 4 partitions/),
  ]);
});

test('a member that came back with an empty disk does not count as a voter', () => {
  const status = withGroups([group(1, { linked: new Set([idOf('b'), 'c.87654321' as MemberId]) })]);
  expect(status.partitions?.worst).toMatchObject({ votersUp: 2, survives: 0 });
});

test('a partition without a leader, and one that waits for its state, are found', () => {
  expect(found(withGroups([group(1, { leader: undefined })]))).toEqual([expect.stringMatching(/^error no-leader: 1 of 1/)]);
  expect(found(withGroups([group(1, { lacksState: true })]))).toEqual([expect.stringMatching(/^warning node-behind: /)]);
});

test('the doctor names the nodes without which there will be no partitions', () => {
  const status = withGroups([], { count: 0, awaited: ['c'] });
  expect(found(status)).toEqual([expect.stringMatching(/^error waiting-for-nodes: .*: c\./)]);
  expect(statusText(status)).toContain('The partitions will be created when all listed nodes are running. Missing: c.');
});

test('the status shows moves, and what a drained node still has', () => {
  const nodes = [{ name: 'a', copies: 12, leads: 3, isDrained: true }, { name: 'b', copies: 0, leads: 0, isDrained: true }];
  const status = withGroups([group(1)], { moves: { ...atRest, isAtRest: false, underWay: 8, waiting: 4, nodes } });
  expect(statusText(status)).toContain('Moving now: 8. Copies that will move after them: 4. ' +
    "'a' is being emptied: 12 left. 'b' is empty: you can remove it.");
  expect(statusText(status)).toMatch(/^a .* 12 \(drained\) +3 +\S+ +\S+$/m);
  expect(diagnose(status, { syncs: { p50: 0.5, p99: 2 }, setAside: [] }).filter(({ code }) => code === 'node-drained'))
    .toMatchObject([{ level: 'ok', message: "'a' is being emptied: 12 partitions are left." }, { level: 'ok' }]);
  expect(found(status)).toEqual([]);
});

test('the doctor warns if all copies are on one machine', () => {
  expect(found(withGroups([group(1)], { moves: { ...atRest, copies: 1 } }))).toEqual([expect.stringMatching(/^warning no-tolerance: /)]);
});

test('a partition does not count as stopped on a node that has just joined it and knows only former members', () => {
  const status = withGroups([group(1, { self: 'd.12345678' as MemberId, linked: new Set([idOf('b')]) })]);
  expect(status.partitions).toMatchObject({ stopped: 0, frail: 0 });
});

test('groups whose copies differ are named', () => {
  const disputed = Array.from({ length: 12 }, (_, at) => at + 1);
  const { partitions, ...status } = withGroups([group(1)]);
  if (partitions === undefined) throw new Error('a status without partitions');
  const now = { ...status, partitions: { ...partitions, disputed } };
  expect(statusText(now)).toContain('the copies of groups 1, 2, 3, 4, 5, 6, 7, 8, 9, 10 and 2 more differ');
  expect(found(now)).toEqual([expect.stringMatching(/^error state-disputed: .* 12 partitions differ/) as string]);
});
