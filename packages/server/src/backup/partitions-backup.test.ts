import { expect, onTestFinished, test, vi } from 'vitest';
import { OxbowError } from '@oxbow/sdk/internal';
import { seen } from '../host/testing/seen-status.js';
import type { MemberId } from '../paxos/data/ballot.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { snapshotPartitions, type SnapshotNode } from './partitions-backup.js';
import type { GroupView } from '../cluster/status/partitions-status.js';

// reason: any text can be an id in a test.
const self = 'a.12345678' as MemberId;

/**
 * The node `a` of a cluster with three groups, whose leaders have committed slot 9. `applied`: the
 * last slots of the groups of which this node has a copy. `opened` lists the states that were
 * opened, and on which node.
 */
function nodeWith(applied: readonly number[], more: Partial<SnapshotNode> = {}) {
  const opened: string[] = [];
  const groups = applied.map((appliedSlot, at): GroupView => ({
    group: at + 1, self, leader: 'b', linked: new Set(), chosenSlot: 9, appliedSlot, lacksState: false,
    configuration: { number: 0, fromSlot: 1, voters: [], learners: [] },
  }));
  // reason: nobody reads this snapshot.
  const zero = { head: { slot: 9 }, close: () => opened.push('closed') } as unknown as StateExport;
  const node: SnapshotNode = {
    node: 'a', status: () => seen({ a: 9, b: 9, c: 9 }), zero: () => Promise.resolve({ snapshot: zero, committedSlot: 9 }),
    quiet: (_number, isBegin, done) => {
      opened.push(isBegin ? 'quiet' : 'loud');
      done(true);
    },
    mapFollowed: () => Promise.resolve(),
    wanted: () => [1, 2, 3], groups: () => groups, leaderOf: () => 'b',
    barrier: (_group, done) => done(9),
    open: (from, wanted) => {
      opened.push(`${from}: ${wanted.map(({ group, slot }) => `${group} at ${slot}`).join()}`);
      // reason: nobody reads these snapshots.
      return Promise.resolve(wanted.map(() => ({ close: () => opened.push('closed') }) as unknown as StateExport));
    },
    ...more,
  };
  return { node, opened };
}

test('a backup reads each partition from this node if it has a copy, and otherwise from the leader', async () => {
  const { node, opened } = nodeWith([9, 12]);
  expect(await snapshotPartitions(node)).toMatchObject({ kind: 'given', snapshots: [{}, {}, {}, {}], caution: undefined });
  expect(opened).toEqual(['quiet', 'a: 1 at 9,2 at 9', 'b: 3 at 9', 'loud']);
});

test('a backup is taken again if partitions have got another group meanwhile', async () => {
  let wanted = [1, 2];
  const mapFollowed = (): Promise<void> => Promise.resolve(void (wanted = [1, 3]));
  const { node, opened } = nodeWith([9, 9, 9], { mapFollowed, wanted: () => wanted });
  expect(await snapshotPartitions(node)).toMatchObject({ kind: 'given', caution: undefined });
  expect(opened.filter((line) => line.startsWith('a:'))).toEqual(['a: 1 at 9,2 at 9', 'a: 1 at 9,3 at 9']);
  expect(opened.filter((line) => line === 'closed')).toHaveLength(3);
});

test('a backup waits until a node that is slightly behind has caught up', async () => {
  let looks = 0;
  const [late, level] = [nodeWith([9, 7, 9]).node.groups(), nodeWith([9, 9, 9]).node.groups()];
  const { node, opened } = nodeWith([], { groups: () => (++looks > 4 ? level : late) });
  expect(await snapshotPartitions(node)).toMatchObject({ kind: 'given' });
  expect(opened).toEqual(['quiet', 'a: 1 at 9,2 at 9,3 at 9', 'loud']);
});

test('a backup reads a partition from its leader if this node stays behind', async () => {
  const { node, opened } = nodeWith([9, 7, 9]);
  expect(await snapshotPartitions(node, 0)).toMatchObject({ kind: 'given' });
  expect(opened).toEqual(['quiet', 'a: 1 at 9,3 at 9', 'b: 2 at 9', 'loud']);
});

test('a backup says what it may lack if a partition has no leader', async () => {
  const barrier: SnapshotNode['barrier'] = (group, done) => done(group === 2 ? undefined : 9);
  expect(await snapshotPartitions(nodeWith([9, 3, 9], { barrier }).node, 0)).toMatchObject({
    kind: 'given', caution: expect.stringMatching(/^No leader answered for 1 of the partitions/) as string,
  });
});

test('a backup says what it may lack if the newest commits of group 0 are not known', async () => {
  const { node } = nodeWith([9, 9, 9]);
  const zero: SnapshotNode['zero'] = async () => ({ ...await node.zero(), committedSlot: undefined });
  expect(await snapshotPartitions({ ...node, zero }, 0)).toMatchObject({
    kind: 'given', caution: expect.stringMatching(/^Not all partitions/) as string,
  });
});

test('a backup is refused if a partition has neither a leader nor a copy on this node', async () => {
  const barrier: SnapshotNode['barrier'] = (group, done) => done(group === 3 ? undefined : 9);
  const { node, opened } = nodeWith([9, 9], { barrier, leaderOf: () => undefined });
  expect(await snapshotPartitions(node, 0)).toMatchObject({
    kind: 'refused', why: { code: 'backup-incomplete', message: expect.stringMatching(/^No leader answers for 1 of .* start them/) as string },
  });
  expect(opened).toEqual([]);
});

test('a backup is refused, and closes what it has opened, if one partition cannot be read', async () => {
  const { node, opened } = nodeWith([9, 9]);
  const open: SnapshotNode['open'] = (from, wanted) => (from === 'a'
    ? node.open(from, wanted) : Promise.reject(new OxbowError('node-unreachable', "'b' does not answer.")));
  expect(await snapshotPartitions({ ...node, open }, 0)).toMatchObject({
    kind: 'refused', why: { message: expect.stringContaining("'b' does not answer") as string },
  });
  expect(opened).toEqual(['quiet', 'a: 1 at 9,2 at 9', 'closed', 'closed', 'loud']);
});

test('a backup is taken again if a node was not quiet all the time, and at last says what it may lack', async () => {
  const { node, opened } = nodeWith([9, 9, 9]);
  let asked = 0;
  const quiet: SnapshotNode['quiet'] = (_number, _isBegin, done) => done(++asked !== 2);
  expect(await snapshotPartitions({ ...node, quiet })).toMatchObject({ kind: 'given', caution: undefined });
  expect(opened).toEqual(['a: 1 at 9,2 at 9,3 at 9', 'closed', 'closed', 'closed', 'closed', 'a: 1 at 9,2 at 9,3 at 9']);
  expect(await snapshotPartitions({ ...node, quiet: (_number, _isBegin, done) => done(false) }, 0)).toMatchObject({
    kind: 'given', caution: expect.stringMatching(/^Not all partitions/) as string,
  });
});

/** The leader of group 2 first answers after `electedAtS`. Each question to it takes a second. */
async function backupWhileElecting(electedAtS: number, up: Readonly<Record<string, number>>) {
  let seconds = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => seconds * 1_000);
  onTestFinished(() => clock.mockRestore());
  const { node, opened } = nodeWith([9, 9, 9], {
    status: () => seen(up),
    barrier: (group, done) => {
      if (group === 2 && seconds < electedAtS) seconds += 1;
      done(group === 2 && seconds < electedAtS ? undefined : 9);
    },
  });
  return { backup: await snapshotPartitions(node), seconds, opened };
}

test('while all nodes are up, a backup waits for a slow election, and pauses updates only once', async () => {
  expect(await backupWhileElecting(20, { a: 9, b: 9, c: 9 })).toMatchObject({
    backup: { kind: 'given', caution: undefined }, opened: ['quiet', 'a: 1 at 9,2 at 9,3 at 9', 'loud'],
  });
});

test.each([
  ['a node is down', 5, { a: 9, b: 9 }], ['all nodes are up', 60, { a: 9, b: 9, c: 9 }],
])('if %s and no leader comes, a backup is given with a warning after %i seconds', async (_, limit, up) => {
  const { backup, seconds } = await backupWhileElecting(Infinity, up);
  expect(backup).toMatchObject({ kind: 'given', caution: expect.stringMatching(/^No leader answered for 1 /) as string });
  // The leader is asked once more in the quiet time.
  expect(seconds).toBe(limit + 1);
});
