/**
 * The groups of the partitions, over all servers: whether each has a leader and equal copies, and
 * which losses it can bear.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import { PartitionMap, slotCount } from '../../../../packages/server/src/cluster/placement/partition-map.js';
import { quorumSize, type Configuration } from '../../../../packages/server/src/paxos/data/configuration.js';
import { Violation } from '../checks/checkers.js';
import type { PartitionSwarm } from '../swarm.js';
import type { SimNode, StoredMap } from './sim-node.js';

/** A new voter may lack a few slots that are on their way to it. */
const LAG_MAX = 100;

export class Groups {
  readonly #nodes: readonly SimNode[];
  /** How many slots the map has. 0: the servers have no partitions. */
  readonly #count: number;
  #newestMap: StoredMap | undefined;
  /** The newest list of voters of each group. */
  readonly #voters = new Map<number, { readonly number: number; readonly ids: readonly string[] }>();
  #areFounded = false;
  /** Servers that have lost data since the first map was written. */
  readonly #lost = new Set<string>();

  constructor(nodes: readonly SimNode[], partitions: PartitionSwarm | undefined) {
    this.#nodes = nodes;
    this.#count = partitions?.count ?? 0;
  }

  /** The newest map that any server has had in its state. */
  get #map(): StoredMap | undefined {
    for (const { map } of this.#count === 0 ? [] : this.#nodes) {
      if (map !== undefined && map.csn > (this.#newestMap?.csn ?? 0)) this.#newestMap = map;
    }
    return this.#newestMap;
  }

  get #numbers(): readonly number[] {
    return this.#map?.rows.map(({ group }) => group) ?? [];
  }

  /** True if each slot has a group. */
  get #isWhole(): boolean {
    return slotCount(this.#map?.rows ?? []) === this.#count;
  }

  /** Gives the group that has a space now, even after that group was split or merged. */
  get presentGroupOf(): (space: string) => number {
    const map = this.#map && new PartitionMap(this.#map);
    // reason: the simulation's spaces have valid names.
    return (space) => map?.groupOf(space as SpaceId) ?? 0;
  }

  /**
   * True if each group has a leader, all its voters are running, and all members have every
   * chosen slot in their states. Servers must keep nothing of a group that they have left, or that
   * has ended. `members`: the servers that belong to the cluster.
   */
  isSettled(members: readonly SimNode[]): boolean {
    const areThere = this.#count === 0 || members.every((node) =>
      node.hasPartitions && node.hasNoMoves);
    const numbers = new Set([0, ...this.#numbers]);
    const hasEnded = members.some(({ groupStores, loggedGroups }) =>
      [...groupStores.keys(), ...loggedGroups].some((group) => !numbers.has(group)));
    return areThere && !hasEnded && this.#isWhole && this.#numbers.every((group) => {
      const { voters = [], learners = [] } = this.#newest(group) ?? {};
      const copies = this.#membersOf(group);
      const slots = new Set(copies.map((node) => node.groupStores.get(group)?.disk.appliedSlot));
      // Equal states are not enough, because all of them may still wait for their disks.
      const areApplied = copies.every((node) =>
        (node.groupStores.get(group)?.disk.appliedSlot ?? 0) >= (node.members.get(group)?.chosenSlot ?? 0));
      const hasLeftover = members.some((node) => !copies.includes(node) &&
        (node.groupStores.has(group) || node.loggedGroups.includes(group)));
      return voters.length > 0 && !hasLeftover && learners.length === 0 && copies.length === voters.length &&
        slots.size === 1 && areApplied && copies.some((node) => node.members.get(group)?.isLeading);
    });
  }

  /**
   * Checks that a member has nearly the whole log when it gets a vote. With members that have
   * nothing, a group would lose its data together with a single disk.
   */
  configured(group: number, { number, voters }: Configuration): void {
    const { number: last = -1, ids = [] } = this.#voters.get(group) ?? {};
    if (number <= last) return;
    this.#voters.set(group, { number, ids: voters.map(({ id }) => id) });
    // If the simulation has not heard of the list before this one, nobody knows who is new.
    if (number !== last + 1 || number === 0) return;
    const members = this.#nodes.flatMap((node) => node.members.get(group) ?? []);
    const chosen = Math.max(...members.map(({ chosenSlot }) => chosenSlot));
    for (const { id } of voters) {
      const has = members.find((member) => member.id === id)?.chosenSlot ?? 0;
      if (ids.includes(id) || chosen - has <= LAG_MAX) continue;
      throw new Violation('a new voter has the log', `${id} has ${has} of ${chosen} slots of group ${group}`);
    }
  }

  /** Call this when a server is about to write the first map. */
  founded(): void {
    this.#areFounded = true;
  }

  /** Call this when a server loses data. */
  lost(node: SimNode): void {
    if (this.#areFounded) this.#lost.add(node.name);
  }

  /** True if some group has no leader, although a majority of its voters is running. */
  get hasLeaderless(): boolean {
    return this.#numbers.some((group) => this.#lacksLeader(group));
  }

  /**
   * Checks that each group has a leader if a majority of its voters is running. Call this when the
   * servers have been able to answer each other for a while.
   */
  checkLeaders(): void {
    const group = this.#numbers.find((number) => this.#lacksLeader(number));
    if (group === undefined) return;
    throw new Violation('a group goes on without a lost server', `group ${group} has no leader: ${this.#stateOf(group)}`);
  }

  #lacksLeader(group: number): boolean {
    const newest = this.#newest(group);
    if (newest === undefined) return false;
    const voters = new Set<string | undefined>(newest.voters.map(({ id }) => id));
    const there = this.#membersOf(group).filter(({ members }) => voters.has(members.get(group)?.id));
    const isLed = there.some(({ members }) => members.get(group)?.isLeading);
    return !isLed && there.length >= quorumSize(newest);
  }

  check(): void {
    for (const group of this.#numbers) {
      const digests = new Map(this.#membersOf(group).map(({ name, groupStores }) =>
        [name, groupStores.get(group)?.disk.records.sharedDigest()]));
      if (new Set(digests.values()).size > 1) {
        throw new Violation('all copies of a partition are equal in the end', `group ${group}: ${JSON.stringify([...digests])}`);
      }
    }
  }

  /** The newest list of members of each group. */
  get configurations(): ReadonlyMap<number, Configuration> {
    return new Map(this.#numbers.flatMap((group) => {
      const newest = this.#newest(group);
      return newest === undefined ? [] : [[group, newest]];
    }));
  }

  /** What each server does in each group, in words. */
  get states(): readonly string[] {
    return this.#numbers.map((group) => this.#stateOf(group));
  }

  #stateOf(group: number): string {
    return `group ${group}: ${this.#nodes.map(({ name, members, groupStores, loggedGroups }) => {
      const { id, isLeading, configuration, chosenSlot } = members.get(group) ?? {};
      return `${id ?? name}${isLeading === true ? ' leads' : ''} list ${configuration?.number} ` +
        `chosen ${chosenSlot} applied ${groupStores.get(group)?.disk.appliedSlot}` +
        `${loggedGroups.includes(group) ? '' : ' no records'}`;
    }).join(', ')}`;
  }

  /**
   * True if each group keeps a majority of intact voters when this server loses its data. This must
   * hold for every list of voters that a server still uses.
   */
  canLose(victim: SimNode): boolean {
    // The map names the first members of a group before they have begun. One of them may be lost.
    const isFirst = [...this.#lost].every((name) => name === victim.name);
    if (this.#areFounded && !isFirst && !this.#isWhole) return false;
    return this.#numbers.every((group) => {
      const intact = new Set(this.#nodes.flatMap((node) => {
        const member = node.members.get(group);
        const isIntact = node !== victim && !node.isRotten && member?.isStateless === false;
        return isIntact && member.id !== undefined ? [member.id] : [];
      }));
      const inUse = this.#configurations(group);
      return (inUse.length > 0 || !this.#areFounded || isFirst) && inUse.every((configuration) =>
        configuration.voters.filter(({ id }) => intact.has(id)).length >= quorumSize(configuration));
    });
  }

  #membersOf(group: number): readonly SimNode[] {
    const { voters = [], learners = [] } = this.#newest(group) ?? {};
    const ids = new Set<string | undefined>([...voters, ...learners].map(({ id }) => id));
    return this.#nodes.filter(({ process, members }) =>
      process.isAlive && ids.has(members.get(group)?.id));
  }

  #newest(group: number): Configuration | undefined {
    return this.#configurations(group).toSorted((a, b) => b.number - a.number)[0];
  }

  #configurations(group: number): readonly Configuration[] {
    return this.#nodes.flatMap(({ members }) => members.get(group)?.configuration ?? []);
  }
}
