/**
 * Decides which partitions should move next, so that each node gets a fair share. It runs on the
 * leader of group 0. For each partition, the map says which nodes should have it: the *wish*. This
 * file makes new wishes, and the leader writes them to the map. The leaders of the groups then
 * change their members accordingly.
 *
 * The whole plan is a table (plan.ts). It follows from what the map wishes now, and is not stored.
 * So a new leader of group 0 needs to know nothing but the map, and moves go on after a crash:
 *
 *   the wishes in the map ── planTable ──► the table ── the next few steps ──► new wishes
 *            ▲                                                                    │
 *            └──── a partition may change again when its group is as wished ◄─────┘
 */
import type { GroupReport } from './group-report.js';
import type { MapNode, PartitionRow } from './partition-map.js';
import { copiesOn, planTable, type PlacedNode, type Table } from './plan.js';

/** How many copies each partition has, if there are enough machines. */
export const COPIES = 3;
/**
 * How many partitions may move to a node at the same time, and how many the leaders on one node may
 * send. Moves take disk and network from the users.
 */
export const MOVES_AT_ONCE = 8;
/** How many partitions may get another preferred leader at once. This moves no data. */
const LEADERS_AT_ONCE = 64;

export interface Placement {
  /**
   * How many partitions the cluster has. Those without a row are still in group 0. Until all have
   * one, none moves.
   */
  readonly partitions: number;
  readonly rows: readonly PartitionRow[];
  readonly nodes: readonly MapNode[];
  /** The reports of the groups' leaders, by the number of the group. */
  readonly reports: ReadonlyMap<number, GroupReport>;
  /** Nodes that have been out of reach for a while. They get no copies. */
  readonly away: ReadonlySet<string>;
}

/** A new wish for a partition. */
export interface WishChange {
  readonly number: number;
  /** The wish that it replaces. */
  readonly from: readonly string[];
  readonly wish: readonly string[];
}

/** Undefined: the node has left the cluster. */
export interface NodeChange {
  readonly name: string;
  readonly node: MapNode | undefined;
}

/** A partition whose wish differs from the planned table. */
interface Step {
  readonly row: PartitionRow;
  readonly report: GroupReport;
  readonly wish: readonly string[];
  readonly urgency: number;
}

/**
 * The nodes that get partitions. If all nodes are drained, because the others were removed, these
 * are all of them. Otherwise the partitions would wait for the removed nodes for ever.
 */
export function placedNodes(
  nodes: readonly MapNode[], away: ReadonlySet<string> = new Set(),
): readonly PlacedNode[] {
  const inUse = nodes.filter(({ isDrained }) => !isDrained);
  return (inUse.length > 0 ? inUse : nodes).map(({ name, machine, zone }) => ({
    name, isAway: away.has(name),
    ...(machine === null ? {} : { machine }), ...(zone === null ? {} : { zone }),
  }));
}

/** True if the members of the group are the nodes that the map wishes. */
export function isSettled({ wish }: PartitionRow, report: GroupReport | undefined): boolean {
  return report?.isSettled === true && report.learners.length === 0 &&
    report.voters.length === wish.length && wish.every((name) => report.voters.includes(name));
}

/**
 * Create a new one each time this node begins to lead, because another node may have changed the
 * map.
 */
export class Placer {
  #table: Table = [];
  #plannedFor = '';

  /**
   * Where the partitions will be after all moves. A new table is planned only when the nodes have
   * changed, so that no copy moves twice.
   */
  table({ partitions, rows, nodes, away }: Placement): Table {
    const placed = placedNodes(nodes, away);
    const situation = JSON.stringify([partitions, rows.length, nodes, [...away]]);
    if (situation === this.#plannedFor) return this.#table;
    this.#plannedFor = situation;
    const last: (readonly string[])[] = Array.from({ length: partitions }, () => []);
    for (const { number, wish } of rows) last[number] = wish;
    const copies = copiesOn(placed, COPIES);
    if (copies === 0 || rows.length < partitions) return this.#table = last;
    const there = namesOf(nodes);
    return this.#table = planTable({ nodes: placed, partitions, copies, last })
      .map((wish, number) => filledUp(wish, last[number] ?? [], there, copies));
  }

  /**
   * The wishes to write to the map now. An empty list: wait until moves have ended, or nothing is
   * to do.
   */
  next(placement: Placement): readonly WishChange[] {
    const { rows, reports, nodes, away } = placement;
    const table = this.table(placement);
    const there = namesOf(nodes);
    const steps = rows.flatMap((row) => {
      const report = reports.get(row.group);
      const step = report && stepOf(row, report, table[row.number] ?? [], there);
      return step === undefined ? [] : [step];
    });
    const reachable = (wish: readonly string[]): number =>
      wish.filter((name) => there.has(name) && !away.has(name)).length;
    // A move must not reduce the number of copies that can be reached. If another copy is away,
    // they may all be needed for a majority.
    const moves = steps.filter(({ row, wish }) => !isSameSet(row.wish, wish) &&
      reachable(wish) >= Math.min(reachable(row.wish), wish.length));
    if (moves.length > 0) return withinLimits(moves, placement).map(changeOf);
    // The leaders change last, because the table shares them out for the time after all moves.
    const leaders = steps.filter(({ row, wish }) => isSameSet(row.wish, wish));
    return leaders.slice(0, LEADERS_AT_ONCE).map(changeOf);
  }
}

/** Undefined: the partition is where it should be, or must not change now. */
function stepOf(
  row: PartitionRow, report: GroupReport, planned: readonly string[], there: ReadonlySet<string>,
): Step | undefined {
  const hasLost = row.wish.some((name) => !there.has(name));
  if (planned.length === 0 || planned.join() === row.wish.join()) return undefined;
  if (!hasLost && !isSettled(row, report)) return undefined;
  const urgency = hasLost ? 2 : Number(planned.length > row.wish.length);
  return { row, report, wish: planned, urgency };
}

/** A drained node keeps its copy as long as no other node can take it. */
function filledUp(
  wish: readonly string[], former: readonly string[], there: ReadonlySet<string>, copies: number,
): readonly string[] {
  const others = former.filter((name) => there.has(name) && !wish.includes(name));
  return [...wish, ...others.slice(0, Math.max(0, copies - wish.length))];
}

const namesOf = (nodes: readonly MapNode[]): ReadonlySet<string> =>
  new Set(nodes.map(({ name }) => name));

/** The most urgent moves, so that no node has too many at the same time. */
function withinLimits(moves: readonly Step[], { rows, reports, away }: Placement): readonly Step[] {
  const [received, sent] = [new Map<string, number>(), new Map<string, number>()];
  const add = (counts: Map<string, number>, name: string): void =>
    void counts.set(name, (counts.get(name) ?? 0) + 1);
  const start = (coming: readonly string[], leader: string): void => {
    for (const name of coming) add(received, name);
    if (coming.length > 0) add(sent, leader);
  };
  for (const row of rows) {
    const report = reports.get(row.group);
    if (report === undefined || isSettled(row, report)) continue;
    // A move to a node that is away may take days. Others must not wait for it.
    const coming = comingTo(row.wish, report);
    if (!coming.some((name) => away.has(name))) start(coming, report.leader);
  }
  const hasRoom = (counts: ReadonlyMap<string, number>, name: string): boolean =>
    (counts.get(name) ?? 0) < MOVES_AT_ONCE;
  return moves.toSorted((a, b) => b.urgency - a.urgency).filter(({ wish, report }) => {
    const coming = comingTo(wish, report);
    const isFree = coming.every((name) => hasRoom(received, name)) &&
      (coming.length === 0 || hasRoom(sent, report.leader));
    if (isFree) start(coming, report.leader);
    return isFree;
  });
}

const comingTo = (wish: readonly string[], { voters }: GroupReport): readonly string[] =>
  wish.filter((name) => !voters.includes(name));

const changeOf = ({ row: { number, wish: from }, wish }: Step): WishChange =>
  ({ number, from, wish });

const isSameSet = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((name) => b.includes(name));
