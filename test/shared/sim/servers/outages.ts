/**
 * Causes the outage of a run, and works out from the fault alone who must be served meanwhile. It
 * never asks the servers for their opinion, because that opinion is what the checks test.
 */
import { quorumSize, type Configuration } from '../../../../packages/server/src/paxos/data/configuration.js';
import type { Expectation, Service } from '../checks/service.js';
import type { Outage } from '../outage.js';
import type { Setting } from '../setting.js';
import { addressOf, userNamed } from '../world/network.js';
import type { NodeNetwork } from '../world/node-network.js';
import type { Random } from '../world/random.js';
import type { SimNode } from './sim-node.js';

export interface OutageParts {
  readonly setting: Setting;
  readonly links: NodeNetwork<Uint8Array>;
  /** The nodes that belong to the cluster. */
  readonly nodes: readonly SimNode[];
  /** The other nodes. Those that run may relay between two members whose link is cut. */
  readonly outsiders: readonly SimNode[];
  /**
   * The voters of each group when the outage begins, by its number. A group that is split off or
   * merged later has the voters of its sources.
   */
  readonly configurations: ReadonlyMap<number, Configuration>;
  readonly groupOf: (space: string) => number;
  readonly clients: readonly string[];
}

export class ClusterOutage implements Service {
  readonly patienceMs = 0;
  readonly #parts: OutageParts;
  readonly #random: Random;
  /** The nodes that the outage has ended. */
  readonly #down = new Set<SimNode>();
  #isOver = false;
  /** The copy of a group that the outage has damaged, and the last slot that it had then. */
  #damaged: { readonly node: SimNode; readonly group: number; readonly slot: number } | undefined;

  constructor(parts: OutageParts) {
    this.#parts = parts;
    this.#random = parts.setting.seeds.fork('outage of servers');
  }

  begin(outage: Outage): void {
    const { setting: { world, swarm }, nodes, clients } = this.#parts;
    const random = this.#random;
    const group = this.#parts.groupOf(random.pick(swarm.spaces));
    const voters = this.#votersOf(group);
    const leader = voters.find((node) => (group === 0 ? node : node.members.get(group))?.isLeading === true);
    const victim = (outage === 'proxy' || random.chance(0.7) ? leader : undefined) ?? random.pick(voters);
    const others = nodes.filter((node) => node !== victim);
    const isLoud = random.chance(0.5);
    world.trace(`OUTAGE ${outage} at ${victim.name}, for group ${group} with the leader ${leader?.name}`);
    switch (outage) {
      case 'node':
        for (const other of others) this.#cut(victim, other, isLoud);
        return this.#takeSides([victim], others);
      case 'link':
        return this.#cut(victim, random.pick(others), isLoud);
      case 'direction': {
        const other = random.pick(others);
        return random.chance(0.5) ? this.#block(victim, other, isLoud) : this.#block(other, victim, isLoud);
      }
      case 'majority':
        return this.#loseMajority(voters, isLoud);
      case 'proxy':
        return this.#part(clients, [victim]);
      case 'damage':
        return this.#damage(victim, group);
    }
  }

  end(): void {
    const { setting: { world, network }, links } = this.#parts;
    world.trace('the outage ends');
    links.healAll();
    network.rejoin();
    for (const node of this.#down) if (!node.process.isAlive) node.start();
    this.#isOver = true;
  }

  keepsDown(node: SimNode): boolean {
    return !this.#isOver && this.#down.has(node);
  }

  /**
   * A client must be served if it reaches a connected majority of the space's nodes, at addresses
   * that its app names. It cannot be served if no chain of links leads from it to a majority.
   * It has one link, so it must choose if the majorities of its spaces are cut off from each other.
   */
  ofClient(client: string, space: string, openSpaces: readonly string[]): Expectation {
    const { setting: { network, addresses } } = this.#parts;
    const reached = this.#running.filter(({ name }) => !network.isParted(client, name));
    const named = reached.filter(({ process }) => addresses.includes(addressOf(process)));
    const group = this.#parts.groupOf(space);
    const groups = openSpaces.map((one) => this.#parts.groupOf(one)).filter((one) => this.#hasClique(one, named));
    if (this.#hasClique(group, named)) return this.#canOneServe(named, groups) ? 'served' : 'either';
    return reached.some((node) => this.#leadsToMajority(node, group)) ? 'either' : 'unserved';
  }

  /**
   * A node must be ready if it has links to a connected majority of each group. It must not be
   * ready if no chain of links leads from it to the majority of any group.
   */
  get ofNodes(): Service['ofNodes'] {
    const groups = [...this.#parts.configurations.keys()];
    return this.#running.map((node) => {
      const near = this.#running.filter((other) => this.#areLinked(node, other));
      const isServed = groups.every((group) => this.#hasClique(group, near));
      const isStranded = !groups.some((group) => this.#leadsToMajority(node, group));
      return { node, expected: isServed ? 'served' : isStranded ? 'unserved' : 'either' };
    });
  }

  get hasAllMajorities(): boolean {
    const groups = [...this.#parts.configurations.keys()];
    return this.#canOneServe(this.#running, groups);
  }

  get isRepaired(): boolean {
    if (this.#damaged === undefined) return true;
    const { node, group, slot } = this.#damaged;
    const store = node.storeOf(group);
    return store !== undefined && !store.isDamaged && store.disk.appliedSlot >= slot;
  }

  #damage(node: SimNode, group: number): void {
    // Nobody can refill a node that has the only copy of a partition.
    const copies = [...this.#parts.configurations.keys()].map((one) => this.#votersOf(one));
    if (copies.some((voters) => voters.length === 1 && voters.includes(node))) return;
    this.#damaged = { node, group, slot: node.storeOf(group)?.disk.appliedSlot ?? 0 };
    node.damageRow(group);
    if (this.#random.chance(0.5)) return;
    // Only a node that starts again must load the rows that it had in memory.
    node.crash(false);
    node.start();
  }

  /** Ends or cuts off just so many voters that the others are no majority. */
  #loseMajority(voters: readonly SimNode[], isLoud: boolean): void {
    const from = this.#random.int(0, voters.length);
    const lost = [...voters.slice(from), ...voters.slice(0, from)].slice(0, Math.ceil(voters.length / 2));
    const areEnded = this.#random.chance(0.5);
    for (const node of lost) {
      if (areEnded) {
        this.#down.add(node);
        node.crash(!isLoud);
      } else {
        for (const other of this.#parts.nodes) if (other !== node) this.#cut(node, other, isLoud);
      }
    }
  }

  /** Some users are on one side of the cut, and some reach both sides. */
  #takeSides(one: readonly SimNode[], other: readonly SimNode[]): void {
    const { clients } = this.#parts;
    // The tabs of a browser share one connection, so they must be on the same side.
    for (const user of new Set(clients.map(userNamed))) {
      this.#part(clients.filter((client) => userNamed(client) === user), this.#random.pick([[], [], one, other]));
    }
  }

  #part(clients: readonly string[], nodes: readonly SimNode[]): void {
    for (const client of clients) for (const { name } of nodes) this.#parts.setting.network.part(client, name);
  }

  #cut(a: SimNode, b: SimNode, isLoud: boolean): void {
    this.#block(a, b, isLoud);
    this.#block(b, a, isLoud);
  }

  #block(from: SimNode, to: SimNode, isLoud: boolean): void {
    this.#parts.setting.world.trace(`cut ${from.name}>${to.name}${isLoud ? '' : ' silently'}`);
    this.#parts.links.block(from.name, to.name, isLoud);
  }

  get #running(): readonly SimNode[] {
    return this.#parts.nodes.filter((node) => !this.#down.has(node));
  }

  #areLinked({ name: a }: SimNode, { name: b }: SimNode): boolean {
    const { links } = this.#parts;
    return !links.isBlocked(a, b, 'control') && !links.isBlocked(b, a, 'control');
  }

  /** True if some of these nodes are a majority of the group, and all linked with each other. */
  #hasClique(group: number, nodes: readonly SimNode[]): boolean {
    const grows = (missing: number, candidates: readonly SimNode[]): boolean =>
      missing === 0 || candidates.some((node, at) =>
        grows(missing - 1, candidates.slice(at + 1).filter((other) => this.#areLinked(node, other))));
    return grows(this.#quorumOf(group), this.#votersOf(group).filter((node) => nodes.includes(node)));
  }

  /** True if one of these nodes has links to a connected majority of each of these groups. */
  #canOneServe(nodes: readonly SimNode[], groups: readonly number[]): boolean {
    return nodes.some((node) => {
      const near = this.#running.filter((other) => this.#areLinked(node, other));
      return groups.every((group) => this.#hasClique(group, near));
    });
  }

  #leadsToMajority(from: SimNode, group: number): boolean {
    const relays = [...this.#running, ...this.#parts.outsiders.filter(({ process }) => process.isAlive)];
    const reached = new Set([from]);
    for (const node of reached) {
      for (const other of relays) if (this.#areLinked(node, other)) reached.add(other);
    }
    return this.#votersOf(group).filter((node) => reached.has(node)).length >= this.#quorumOf(group);
  }

  #votersOf(group: number): readonly SimNode[] {
    const { voters } = this.#configurationOf(group);
    return this.#parts.nodes.filter((node) => voters.some(({ name }) => name === node.name));
  }

  #quorumOf(group: number): number {
    return quorumSize(this.#configurationOf(group));
  }

  #configurationOf(group: number): Configuration {
    const configuration = this.#parts.configurations.get(group);
    if (configuration === undefined) throw new Error(`There is no group ${group} in this run.`);
    return configuration;
  }
}
