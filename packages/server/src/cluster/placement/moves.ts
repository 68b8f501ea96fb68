/**
 * Tells operators how far the moves of partitions have come. It also tells them what an order would
 * move, before they give it.
 */
import type { GroupReport } from './group-report.js';
import type { MapNode, PartitionRow } from './partition-map.js';
import { COPIES, isSettled, placedNodes, Placer, type NodeChange, type Placement } from './placer.js';
import { copiesOn, movesBetween, type Table } from './plan.js';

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
  /** True: every partition is where it should be, and has a leader. */
  readonly isAtRest: boolean;
  /** How many copies each partition should have. There are never more copies than machines. */
  readonly copies: number;
  readonly nodes: readonly NodeShare[];
}

/** `planned`: see `Placer.table`. */
export function movesStatus(
  { rows, nodes, reports }: Placement, planned: Table,
): MovesStatus {
  const unsettled = rows.filter((row) => !isSettled(row, reports.get(row.group)));
  const waiting = movesBetween(wishesOf(rows), planned).length;
  const told = rows.flatMap(({ group }) => reports.get(group) ?? []);
  const countOf = (isMeant: (report: GroupReport) => boolean): number =>
    told.filter(isMeant).length;
  return {
    underWay: unsettled.filter(({ group }) => reports.has(group)).length,
    waiting,
    isAtRest: unsettled.length === 0 && waiting === 0,
    copies: copiesOn(placedNodes(nodes), COPIES),
    nodes: nodes.map(({ name, isDrained }) => ({
      name, isDrained,
      copies: countOf(({ voters }) => voters.includes(name)),
      leads: countOf(({ leader }) => leader === name),
    })),
  };
}

function wishesOf(rows: readonly PartitionRow[]): Table {
  const wishes: (readonly string[])[] = [];
  for (const { number, wish } of rows) wishes[number] = wish;
  return wishes;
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
  const planned = new Placer().table({ ...placement, nodes });
  const flows = new Map<string, number>();
  for (const { to } of movesBetween(wishesOf(rows), planned)) {
    flows.set(to, (flows.get(to) ?? 0) + 1);
  }
  const isLeft = (other: string): boolean => node !== undefined || other !== name;
  const left = rows.map(({ wish }) => wish.filter(isLeft).length);
  const fewest = Math.min(...left);
  return {
    held: rows.filter(({ wish }) => wish.includes(name)).length,
    flows: [...flows].map(([to, partitions]) => ({ to, partitions }))
      .sort((a, b) => (a.to < b.to ? -1 : 1)),
    copies: copiesOn(placedNodes(nodes), COPIES),
    fewest,
    thin: left.filter((count) => count === fewest).length,
  };
}
