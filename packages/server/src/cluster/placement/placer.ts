/**
 * Decides which groups should move, split or merge next, so that each node gets a fair share. It
 * runs on the leader of group 0. For each group, the map says which nodes should have it: the
 * *wish*. This file makes new wishes, and the leader writes them to the map. The leaders of the
 * groups then change their members accordingly.
 *
 * The whole plan (plan.ts) follows from the map, and is not stored. So a new leader of group 0
 * needs to know nothing but the map, and the work goes on after a crash. The slots of a planned
 * group get there in three steps:
 *
 * 1. **Split.** They leave groups that also have other slots. The largest part of a group stays.
 * 2. **Move.** Their groups get the planned wish.
 * 3. **Merge.** When all these groups have the same members, they become one.
 */
import type { GroupReport } from './group-report.js';
import { slotCount, slotsOf, type MapNode, type PartitionRow } from './partition-map.js';
import {
  byFirstSlot, COPIES, copiesOn, planGroups, tableOf, type PlacedNode, type PlannedGroup,
} from './plan.js';

/**
 * While this many slots move to a node, no more groups begin to. The same holds for the slots that
 * the leaders on one node send. Moves take disk and network from the users.
 */
export const MOVES_AT_ONCE = 8;
/** How many groups may get another preferred leader at once. This moves no data. */
const LEADERS_AT_ONCE = 64;

export interface Placement {
  /**
   * How many slots the cluster has. Those without a row are still in group 0. Until all have one,
   * no group moves.
   */
  readonly partitions: number;
  readonly rows: readonly PartitionRow[];
  readonly nodes: readonly MapNode[];
  /** The reports of the groups' leaders, by the number of the group. */
  readonly reports: ReadonlyMap<number, GroupReport>;
  /** Nodes that have been out of reach for a while. They get no copies. */
  readonly away: ReadonlySet<string>;
  /** False: the groups keep their slots, until an operator runs `oxbow cluster regroup`. */
  readonly mayRegroup: boolean;
  /** Groups that are being split or merged. */
  readonly busy: ReadonlySet<number>;
}

/** A new wish for a row of the map. */
export interface WishChange {
  readonly number: number;
  /** The wish that it replaces. */
  readonly from: readonly string[];
  readonly wish: readonly string[];
}

/** One new group, made of some or all slots of groups that have the same members. */
export interface Regrouping {
  /** The numbers of these groups. */
  readonly sources: readonly number[];
  readonly slots: readonly number[];
  /** The members of the sources. The first one should lead the new group. */
  readonly wish: readonly string[];
}

/** Undefined: the node has left the cluster. */
export interface NodeChange {
  readonly name: string;
  readonly node: MapNode | undefined;
}

/** A group whose wish differs from the plan. */
interface Step {
  readonly row: PartitionRow;
  readonly report: GroupReport;
  readonly wish: readonly string[];
  readonly urgency: number;
}

/**
 * The nodes that get groups. If all nodes are drained, because the others were removed, these are
 * all of them. Otherwise the groups would wait for the removed nodes for ever.
 */
export function placedNodes(
  nodes: readonly MapNode[], away: ReadonlySet<string> = new Set(),
): readonly PlacedNode[] {
  const inUse = nodes.filter(({ isDrained }) => !isDrained);
  return (inUse.length > 0 ? inUse : nodes).map(({ name, machine, zone, isPreferred = false }) => ({
    name, isPreferred, isAway: away.has(name),
    ...(machine === null ? {} : { machine }), ...(zone === null ? {} : { zone }),
  }));
}

/** True if the members of the group are the nodes that the map wishes. */
export function isSettled({ wish }: PartitionRow, report: GroupReport | undefined): boolean {
  return report?.isSettled === true && report.learners.length === 0 &&
    isSameSet(wish, report.voters);
}

/** The groups as the map wishes them now, in the order of a plan. */
export const wishedGroups = (rows: readonly PartitionRow[]): readonly PlannedGroup[] =>
  rows.map((row) => ({ slots: slotsOf(row), wish: row.wish })).sort(byFirstSlot);

/**
 * Create a new one each time this node begins to lead, because another node may have changed the
 * map.
 */
export class Placer {
  #plan: readonly PlannedGroup[] = [];
  /** As text: the nodes and the groups from which the plan was made, and the plan. */
  #made = { situation: '', from: '', to: '' };

  /**
   * The groups after all steps. A new plan is made only when the nodes have changed or the last
   * plan is carried out, so that no copy moves twice.
   */
  plan({ partitions, rows, nodes, away, mayRegroup }: Placement): readonly PlannedGroup[] {
    const present = wishedGroups(rows);
    const placed = placedNodes(nodes, away);
    const copies = copiesOn(placed, COPIES);
    if (copies === 0 || slotCount(rows) < partitions) return present;
    const situation = JSON.stringify([nodes, [...away], mayRegroup]);
    const from = JSON.stringify(present);
    const isCarriedOut = from === this.#made.to && from !== this.#made.from;
    if (situation === this.#made.situation && !isCarriedOut) return this.#plan;
    // Each member copies the slots of a new group from its own disk, so all of them must be there.
    const last = present.map((group) =>
      ({ ...group, isFixed: !mayRegroup || group.wish.some((name) => away.has(name)) }));
    const [former, there] = [tableOf(present), namesOf(nodes)];
    this.#plan = planGroups({ nodes: placed, partitions, copies, last }).map(({ slots, wish }) =>
      ({ slots, wish: filledUp(wish, former[slots[0] ?? 0] ?? [], there, copies) }));
    this.#made = { situation, from, to: JSON.stringify(this.#plan) };
    return this.#plan;
  }

  /**
   * The wishes to write to the map now. An empty list: wait until moves have ended, or no group has
   * to move.
   */
  next(placement: Placement): readonly WishChange[] {
    const { reports, nodes, away, busy } = placement;
    const there = namesOf(nodes);
    const steps = this.#parts(placement).flatMap(({ row, parts: [largest, ...others] }) => {
      const report = reports.get(row.group);
      if (report === undefined || largest === undefined || busy.has(row.group)) return [];
      return stepOf({ row, report, wish: largest.wish }, there, others.length > 0) ?? [];
    });
    const reachable = (wish: readonly string[]): number =>
      wish.filter((name) => there.has(name) && !away.has(name)).length;
    // A move must not reduce the number of copies that can be reached. If another copy is away,
    // they may all be needed for a majority.
    const moves = steps.filter(({ row, wish }) => !isSameSet(row.wish, wish) &&
      reachable(wish) >= Math.min(reachable(row.wish), wish.length));
    const leaders = steps.filter(({ row, wish }) => isSameSet(row.wish, wish));
    return [...withinLimits(moves, placement), ...leaders.slice(0, LEADERS_AT_ONCE)].map(changeOf);
  }

  /** The split or merge to begin now. Undefined: none is needed, or its groups are not ready. */
  nextRegrouping(placement: Placement): Regrouping | undefined {
    const { reports, busy, nodes } = placement;
    // Each one pauses its spaces, and takes room on the disk for a second copy of them.
    if (busy.size > 0) return undefined;
    const there = namesOf(nodes);
    const isReady = (row: PartitionRow): boolean =>
      isSettled(row, reports.get(row.group)) && row.wish.every((name) => there.has(name));
    const rows = this.#parts(placement);
    for (const planned of this.plan(placement)) {
      const leaving = rows.filter(({ row, parts }) => parts.indexOf(planned) > 0 && isReady(row));
      const members = leaving[0]?.row.wish;
      if (members !== undefined) {
        const sources = leaving.flatMap(({ row }) => (isSameSet(row.wish, members) ? [row] : []));
        return regrouping(sources, planned, members);
      }
      const having = rows.filter(({ parts }) => parts.includes(planned));
      const areThere = having.every(({ row, parts }) =>
        parts.length === 1 && isReady(row) && isSameSet(row.wish, planned.wish));
      if (areThere && having.length > 1) {
        return regrouping(having.map(({ row }) => row), planned, planned.wish);
      }
    }
    return undefined;
  }

  /** For each row, the planned groups that get slots of it. The one that gets most comes first. */
  #parts(placement: Placement): readonly { row: PartitionRow; parts: readonly PlannedGroup[] }[] {
    const planned = new Map(this.plan(placement).flatMap((group) =>
      group.slots.map((slot) => [slot, group])));
    return placement.rows.map((row) => {
      const counts = new Map<PlannedGroup, number>();
      for (const group of slotsOf(row).flatMap((slot) => planned.get(slot) ?? [])) {
        counts.set(group, (counts.get(group) ?? 0) + 1);
      }
      return { row, parts: [...counts].sort(([, a], [, b]) => b - a).map(([group]) => group) };
    });
  }
}

function regrouping(
  sources: readonly PartitionRow[], planned: PlannedGroup, members: readonly string[],
): Regrouping {
  const had = new Set(sources.flatMap(slotsOf));
  const [leader] = planned.wish;
  return {
    sources: sources.map(({ group }) => group),
    slots: planned.slots.filter((slot) => had.has(slot)),
    wish: members.toSorted((a, b) => Number(b === leader) - Number(a === leader)),
  };
}

/**
 * Undefined: the group is where it should be, or must not change now. A group that `isToSplit`
 * moves afterwards, so that fewer slots are sent. If it has lost a copy, it moves at once.
 */
function stepOf(
  { row, report, wish: planned }: Omit<Step, 'urgency'>, there: ReadonlySet<string>,
  isToSplit: boolean,
): Step | undefined {
  const hasLost = row.wish.some((name) => !there.has(name));
  if (planned.length === 0 || planned.join() === row.wish.join()) return undefined;
  if (!hasLost && (isToSplit || !isSettled(row, report))) return undefined;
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
  const start = (row: PartitionRow, coming: readonly string[], leader: string): void => {
    const add = (counts: Map<string, number>, name: string): void =>
      void counts.set(name, (counts.get(name) ?? 0) + slotsOf(row).length);
    for (const name of coming) add(received, name);
    if (coming.length > 0) add(sent, leader);
  };
  for (const row of rows) {
    const report = reports.get(row.group);
    if (report === undefined || isSettled(row, report)) continue;
    // A move to a node that is away may take days. Others must not wait for it.
    const coming = comingTo(row.wish, report);
    if (!coming.some((name) => away.has(name))) start(row, coming, report.leader);
  }
  const hasRoom = (counts: ReadonlyMap<string, number>, name: string): boolean =>
    (counts.get(name) ?? 0) < MOVES_AT_ONCE;
  return moves.toSorted((a, b) => b.urgency - a.urgency).filter(({ row, wish, report }) => {
    const coming = comingTo(wish, report);
    const isFree = coming.every((name) => hasRoom(received, name)) &&
      (coming.length === 0 || hasRoom(sent, report.leader));
    if (isFree) start(row, coming, report.leader);
    return isFree;
  });
}

const comingTo = (wish: readonly string[], { voters }: GroupReport): readonly string[] =>
  wish.filter((name) => !voters.includes(name));

const changeOf = ({ row: { number, wish: from }, wish }: Step): WishChange =>
  ({ number, from, wish });

const isSameSet = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((name) => b.includes(name));
