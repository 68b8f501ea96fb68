/**
 * Plans which groups there should be, with which slots and on which nodes. Each plan follows from
 * the present groups, so that little data moves:
 *
 * 1. Copies on nodes that are gone are dropped.
 * 2. Groups change their leaders or are split, until all nodes lead equally many slots (leads.ts).
 * 3. A node that leads more than two groups merges them.
 * 4. Missing copies go to nodes that have the data, or else to those that hold least
 *    (followers.ts).
 * 5. A copy that shares a machine or zone with another copy moves, if there is a better node. Two
 *    copies on one machine protect nothing, so there are no more copies than machines.
 * 6. Nodes with less than their share take copies from the fullest nodes.
 *
 * The first plan begins with one group that has all slots and no nodes. So it has one group for
 * each node. The rules for every plan are in `plan.test.ts`.
 */
import { invariant } from '@oxbow/sdk/internal';
import { Followers } from './followers.js';
import { leadersOf, mergeLed, shareLeads, type Draft, type PlacedNode } from './leads.js';

export type { PlacedNode };

export interface PlannedGroup {
  /** In ascending order. */
  readonly slots: readonly number[];
  /** The names of its nodes. The first one should lead it. */
  readonly wish: readonly string[];
}

export interface PresentGroup extends PlannedGroup {
  /** True: it may move, but cannot be split or merged now. */
  readonly isFixed?: boolean;
}

export interface PlanOptions {
  readonly nodes: readonly PlacedNode[];
  /** How many slots there are. A power of two. */
  readonly partitions: number;
  /** How many nodes hold each group, if there are enough machines. */
  readonly copies: number;
  /** Together they have each slot once. Undefined: this is the first plan. */
  readonly last?: readonly PresentGroup[];
}

/** How many copies each group has, if there are enough machines. */
export const COPIES = 3;
/** How many groups a node may lead before they are merged. */
export const LED_MAX = 2;

/** Returns the groups in the order of their first slots. */
export function planGroups(options: PlanOptions): readonly PlannedGroup[] {
  const { partitions, last = [{ slots: allSlots(partitions), wish: [] }] } = options;
  // The plan must not depend on the order in which nodes and groups are given.
  const nodes = options.nodes.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  invariant(nodes.length > 0, 'a plan needs nodes');
  const copies = copiesOn(nodes, options.copies);
  const leaders = leadersOf(nodes);
  const names = new Set(nodes.map(({ name }) => name));
  const cut = last.toSorted(byFirstSlot).map(({ slots, wish, isFixed = false }): Draft => ({
    slots, isFixed,
    set: wish.filter((name) => names.has(name)),
    leader: leaders.find(({ name }) => name === wish[0])?.name,
    held: new Map(wish.map((name) => [name, slots.length])),
  }));
  shareLeads(cut, leaders);
  // Groups of one copy are those of `--processes`. All groups of a process have the same members
  // then, so a merge sends nothing.
  const drafts = mergeLed(cut, copies === 1 ? 1 : LED_MAX).toSorted(byFirstSlot);
  const followers = new Followers(drafts, nodes, partitions);
  followers.reduce(copies);
  followers.fill(copies);
  followers.separate();
  // When one copy has moved, there may be a better place for another copy of the same group. This
  // ends, because `balance` never puts copies closer together.
  do followers.balance();
  while (followers.separate());
  return drafts.map(({ slots, set }) => ({ slots, wish: set }));
}

const allSlots = (partitions: number): readonly number[] =>
  Array.from({ length: partitions }, (_, slot) => slot);

export const byFirstSlot = (a: Pick<PlannedGroup, 'slots'>, b: typeof a): number =>
  (a.slots[0] ?? 0) - (b.slots[0] ?? 0);

/** How many copies of each group the nodes can have: at most one on each machine. */
export function copiesOn(nodes: readonly PlacedNode[], copies: number): number {
  const alone = nodes.filter(({ machine }) => machine === undefined).length;
  const machines = new Set(nodes.flatMap(({ machine }) => machine ?? []));
  return Math.min(copies, alone + machines.size);
}

/** The names of each slot's nodes. The first one should lead. */
export type Table = readonly (readonly string[])[];

export function tableOf(groups: readonly PlannedGroup[]): Table {
  const table: (readonly string[])[] = [];
  for (const { slots, wish } of groups) for (const slot of slots) table[slot] = wish;
  return table;
}

export const planTable = (options: PlanOptions): Table => tableOf(planGroups(options));

/** For each copy of a slot that `next` has and `last` has not: the node that gets it. */
export function movesBetween(
  last: readonly PlannedGroup[], next: readonly PlannedGroup[],
): readonly string[] {
  const former = tableOf(last);
  return next.flatMap(({ slots, wish }) =>
    slots.flatMap((slot) => wish.filter((name) => former[slot]?.includes(name) !== true)));
}
