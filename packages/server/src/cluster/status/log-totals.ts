/**
 * Adds up the logs of all groups. With partitions, the system group stores little more than their
 * map, so its log alone stands still however busy the cluster is.
 */
import type { ClusterStatus, LogStatus, NodeStatus } from './cluster-status.js';

export interface LogTotals {
  readonly chosen: number;
  readonly applied: number;
  /** How many entries of the node's groups are committed anywhere, but not applied on the node. */
  readonly behind: number;
}

type Slots = ReadonlyMap<number, number>;

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

function logsOf({ chosenSlot, appliedSlot, logs = [] }: NodeStatus): readonly LogStatus[] {
  if (chosenSlot === undefined || appliedSlot === undefined) return [];
  return [{ group: 0, chosenSlot, appliedSlot }, ...logs];
}

/** The newest committed slot of each group. Nodes of other clusters have unrelated logs. */
export function newestSlots({ cluster, nodes }: ClusterStatus): Slots {
  const ours = nodes.filter((node) => cluster === undefined || node.cluster === cluster);
  const newest = new Map<number, number>();
  for (const { group, chosenSlot } of ours.flatMap(logsOf)) {
    newest.set(group, Math.max(chosenSlot, newest.get(group) ?? 0));
  }
  return newest;
}

/** Compares group by group, because a total jumps whenever a group appears or disappears. */
export const chosenSince = (before: Slots, now: Slots): number =>
  sum([...now].map(([group, slot]) => Math.max(0, slot - (before.get(group) ?? slot))));

/** For each of the node's groups, how many committed entries the node has not applied. */
export const lagsOf = (node: NodeStatus, newest: Slots): readonly number[] =>
  logsOf(node).map(({ group, appliedSlot }) => Math.max(0, (newest.get(group) ?? 0) - appliedSlot));

/** The totals of each node that has reported its position, by name. */
export function logTotals(status: ClusterStatus): ReadonlyMap<string, LogTotals> {
  const newest = newestSlots(status);
  const totals = new Map<string, LogTotals>();
  for (const node of status.nodes) {
    const logs = logsOf(node);
    if (logs.length === 0) continue;
    totals.set(node.name, {
      chosen: sum(logs.map((log) => log.chosenSlot)),
      applied: sum(logs.map((log) => log.appliedSlot)),
      behind: sum(lagsOf(node, newest)),
    });
  }
  return totals;
}
