/** The sentences and sums of the status page, which need no browser. */
import { describe, expect, test } from 'vitest';
import type { ClusterStatus } from '../../../packages/server/src/cluster/status/cluster-status.js';
import { partitionsStatus } from '../../../packages/server/src/cluster/status/partitions-status.js';
import { CHOSEN, seen } from '../../../packages/server/src/host/testing/seen-status.js';
import { groupSummary, partitionsSummary } from '../../../packages/server/status-page/cluster-summaries.js';
import { chosenSince, logTotals } from '../../../packages/server/src/cluster/status/log-totals.js';
import { remember, samples } from '../../../packages/server/status-page/samples.js';

const PARTITIONS = partitionsStatus({
  node: 'a', count: 4, undivided: 0, isDivided: true, awaited: [], groups: [], sizes: new Map(), moves: undefined,
});

/** The system group is at slot 3 and led by 'b'. The node 'x' belongs to another cluster. */
function withLogs(logs: Record<string, [group: number, chosen: number, applied: number][]>): ClusterStatus {
  const status = seen({ a: 3, b: 3, x: 3 }, 'b');
  const nodes = status.nodes.map((node) => ({
    ...node, logs: logs[node.name]?.map(([group, chosenSlot, appliedSlot]) => ({ group, chosenSlot, appliedSlot })),
  }));
  return { ...status, nodes, partitions: { ...PARTITIONS, led: 1 } };
}

describe('the status page', () => {
  test('adds up the logs of each node, and compares it only within its own groups and cluster', () => {
    const totals = logTotals(withLogs({ a: [[1, 50, 48], [2, 900, 900]], b: [[1, 45, 40]], x: [[1, 7_000, 7_000]] }));
    expect(totals.get('a')).toEqual({ chosen: 953, applied: 951, behind: 2 });
    expect(totals.get('b')).toEqual({ chosen: 48, applied: 43, behind: 10 });
    expect(totals.has('c')).toBe(false);
  });

  test('does not mistake a group that appears or disappears for load', () => {
    expect(chosenSince(new Map([[1, 10], [2, 500]]), new Map([[1, 14], [3, 800]]))).toBe(4);
  });

  test('charts the load of all partitions on a node that does not lead the system group', () => {
    remember(withLogs({ a: [[1, 10, 10]], b: [[2, 10, 10]] }), 0);
    remember({ ...withLogs({ a: [[1, 20, 20]], b: [[2, 40, 40]] }), commits: 12 }, 2_000);
    expect(samples.at(-1)).toMatchObject({ slotRate: 20, commitRate: 6 });
  });

  test('says in whole sentences what is wrong with the voters', () => {
    expect(groupSummary(seen({}))).toEqual(
      ['bad', 'Only 1 of the 3 voting nodes is running, so the cluster cannot commit anything until 1 more node comes back.']);
    expect(groupSummary(seen({ b: CHOSEN, c: 1 }, 'nobody'))).toEqual(
      ['warn', 'All 3 voting nodes are running (1 is far behind), and the cluster is electing a leader.']);
  });

  test('reports a stopped partition of which this node has no copy', () => {
    const map = [{ group: 1, partitions: [0], leader: undefined, voters: ['b', 'c', 'd'] }];
    expect(partitionsSummary({ ...PARTITIONS, map }, seen({ b: CHOSEN }).nodes)).toEqual(
      ['bad', '1 of the 4 partitions is unable to commit, because too many nodes are down.']);
  });
});
