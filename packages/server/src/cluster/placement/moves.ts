/**
 * Tells operators how far the moves of partitions have come. It also tells them what a command
 * would move, before they give it. All numbers count partitions, which are slots, and not groups.
 */
import type { GroupReport } from './group-report.js';
import { slotCount, type MapNode } from './partition-map.js';
import {
  isSettled, placedNodes, Placer, wishedGroups, type NodeChange, type Placement,
} from './placer.js';
import { COPIES, copiesOn, movesBetween, type PlannedGroup } from './plan.js';

export interface NodeShare {
  readonly name: string;
  /** How many partitions the node has copies of. */
  readonly copies: number;
  /** How many it leads. */
  readonly leads: number;
  readonly isDrained: boolean;
}

export interface MovesStatus {
  /** How many partitions are changing their nodes now. */
  readonly underWay: number;
  /** How many copies will move after these. */
  readonly waiting: number;
  /** How many partitions are in groups that have yet to be split or merged. */
  readonly regrouping?: number;
  /** True: every partition is where it should be, and has a leader. */
  readonly isAtRest: boolean;
  /** How many copies each partition should have. There are never more copies than machines. */
  readonly copies: number;
  readonly nodes: readonly NodeShare[];
}

/** `planned`: see `Placer.plan`. */
export function movesStatus(
  { rows, nodes, reports, busy }: Placement, planned: readonly PlannedGroup[],
): MovesStatus {
  const unsettled = rows.filter((row) => !isSettled(row, reports.get(row.group)));
  const wished = wishedGroups(rows);
  const waiting = movesBetween(wished, planned).length;
  const present = new Set(wished.map(({ slots }) => slots.join()));
  const regrouping = planned.filter(({ slots }) => !present.has(slots.join()))
    .reduce((sum, { slots }) => sum + slots.length, 0);
  const countOf = (isMeant: (report: GroupReport) => boolean): number =>
    slotCount(rows.filter(({ group }) => {
      const report = reports.get(group);
      return report !== undefined && isMeant(report);
    }));
  return {
    underWay: slotCount(unsettled.filter(({ group }) => reports.has(group))),
    waiting, regrouping,
    isAtRest: unsettled.length + waiting + regrouping + busy.size === 0,
    copies: copiesOn(placedNodes(nodes), COPIES),
    nodes: nodes.map(({ name, isDrained }) => ({
      name, isDrained,
      copies: countOf(({ voters }) => voters.includes(name)),
      leads: countOf(({ leader }) => leader === name),
    })),
  };
}

/** How many copies would be sent to a node. */
export interface Flow {
  readonly to: string;
  readonly partitions: number;
}

export interface Preview {
  /** How many partitions the node has now. */
  readonly held: number;
  readonly flows: readonly Flow[];
  /** How many copies each partition has after the moves. */
  readonly copies: number;
  /** The fewest copies that a partition has until then. */
  readonly fewest: number;
  /** How many partitions have only `fewest` copies until then. */
  readonly thin: number;
}

/** What would move if the nodes changed like this. Nothing changes. */
export function previewOf(placement: Placement, { name, node }: NodeChange): Preview {
  const others = placement.nodes.filter((other) => other.name !== name);
  const nodes: readonly MapNode[] = node === undefined ? others : [...others, node];
  const { rows } = placement;
  const planned = new Placer().plan({ ...placement, nodes });
  const flows = new Map<string, number>();
  for (const to of movesBetween(wishedGroups(rows), planned)) {
    flows.set(to, (flows.get(to) ?? 0) + 1);
  }
  const isLeft = (other: string): boolean => node !== undefined || other !== name;
  const left = rows.map(({ wish }) => wish.filter(isLeft).length);
  const fewest = Math.min(...left);
  return {
    held: slotCount(rows.filter(({ wish }) => wish.includes(name))),
    flows: [...flows].map(([to, partitions]) => ({ to, partitions }))
      .sort((a, b) => (a.to < b.to ? -1 : 1)),
    copies: copiesOn(placedNodes(nodes), COPIES),
    fewest,
    thin: slotCount(rows.filter((_, i) => left[i] === fewest)),
  };
}
