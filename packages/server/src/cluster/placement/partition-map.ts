/**
 * The spaces of a partitioned cluster are divided into partitions. Each partition has a group of
 * nodes, which have copies of its data. The map says which group has which partition.
 *
 * Every cluster also has group 0, with which it began. Group 0 keeps the map, and all spaces that
 * no other group has.
 */
import type { SpaceId } from '@oxbow/sdk/protocol';
import { laterMemberId, nameOfMember } from '../node-name.js';
import type { MemberId } from '../../paxos/data/ballot.js';
import type { Configuration, Member } from '../../paxos/data/configuration.js';
import { MAP_SPACE } from './map-space.js';
import type { Table } from './plan.js';
import { partitionOf } from './space-hash.js';

/**
 * When an existing cluster is divided, each group begins with copies of its spaces. They count as
 * the state after this slot, and the log begins with the next one. So a member without the copies
 * cannot rebuild them from the log, and gets the state from another member.
 */
export const COPY_SLOT = 1;

export interface PartitionRow {
  readonly number: number;
  /** The group that has the partition. Its number is never used again for another partition. */
  readonly group: number;
  /**
   * The group's members begin with this configuration. It never changes, or two members could begin
   * with different ones.
   */
  readonly first: Configuration;
  /** The nodes that should hold the partition. The first one should lead it. */
  readonly wish: readonly string[];
  /**
   * How often each node has come into the group since the group began. Missing: 0. The node's
   * member id in the group is made from this number. So a node that has left the group, and has
   * forgotten its promises there, never comes back under its old id.
   */
  readonly joins: Readonly<Record<string, number>>;
}

/** A node that can hold partitions. The map has it until it leaves the cluster. */
export interface MapNode {
  readonly name: string;
  /** Nodes with the same label fail together. Null: the node has a machine of its own. */
  readonly machine: string | null;
  /** Null: the zone is not known, and does not matter. */
  readonly zone: string | null;
  /** True: an operator wants the node to be empty. */
  readonly isDrained: boolean;
}

export interface PartitionMapRows {
  /** How many partitions there are. A power of two. */
  readonly partitions: number;
  readonly rows: readonly PartitionRow[];
  /**
   * Spaces that stay in group 0, because mutations write to several of them at once. A pattern is
   * the space's own name, or `prefix*`.
   */
  readonly together: readonly string[];
}

/** Returns a function that says whether one of the patterns of `--together` names a space. */
export function matcherOf(together: readonly string[]): (space: SpaceId) => boolean {
  const names = new Set(together.filter((pattern) => !pattern.endsWith('*')));
  const prefixes = together.filter((pattern) => pattern.endsWith('*'))
    .map((pattern) => pattern.slice(0, -1));
  return (space) => names.has(space) || prefixes.some((prefix) => space.startsWith(prefix));
}

export class PartitionMap {
  readonly #partitions: number;
  readonly #rows: ReadonlyMap<number, PartitionRow>;
  readonly #isTogether: (space: SpaceId) => boolean;

  constructor({ partitions, rows, together }: PartitionMapRows) {
    this.#partitions = partitions;
    this.#rows = new Map(rows.map((row) => [row.number, row]));
    this.#isTogether = matcherOf(together);
  }

  /** How many partitions there are. */
  get size(): number {
    return this.#partitions;
  }

  get rows(): Iterable<PartitionRow> {
    return this.#rows.values();
  }

  groupOf(space: SpaceId): number {
    const partition = this.partitionOf(space);
    return partition === undefined ? 0 : this.#rows.get(partition)?.group ?? 0;
  }

  /** The number of the space's partition. Undefined: the space always stays in group 0. */
  partitionOf(space: SpaceId): number | undefined {
    const isApart = space !== MAP_SPACE && !this.#isTogether(space);
    return isApart ? partitionOf(space, this.#partitions) : undefined;
  }
}

export interface FoundingPartitions {
  readonly table: Table;
  /** The nodes of the table, by name. In the new groups, they have the same ids as in group 0. */
  readonly nodes: ReadonlyMap<string, Member>;
  /** The number of the first new group. */
  readonly firstGroup: number;
  /** True if group 0 has spaces of these partitions. The groups begin with copies of them. */
  readonly areInUse?: boolean;
}

/** The rows of new partitions, each with a group of its own. */
export function foundPartitions(
  { table, nodes, firstGroup, areInUse = false }: FoundingPartitions,
): readonly PartitionRow[] {
  return table.map((wish, number) => {
    const voters = wish.flatMap((name) => nodes.get(name) ?? []);
    const fromSlot = areInUse ? COPY_SLOT + 1 : 1;
    const first = { number: 0, fromSlot, voters, learners: [] };
    return { number, group: firstGroup + number, first, wish, joins: {} };
  });
}

/**
 * The row with another wish. Always use this function, because it also counts `joins`: a node that
 * comes back to a group needs another id there.
 */
export function withWish(row: PartitionRow, wish: readonly string[]): PartitionRow {
  const joins = { ...row.joins };
  for (const name of wish) if (!row.wish.includes(name)) joins[name] = (joins[name] ?? 0) + 1;
  return { ...row, wish, joins };
}

/** The id of a node in the group of this row. `id`: its id in group 0. */
export function joinedId({ joins }: Pick<PartitionRow, 'joins'>, id: MemberId): MemberId {
  const join = joins[nameOfMember(id)] ?? 0;
  return join === 0 ? id : laterMemberId(id, join);
}
