/**
 * Causes the outage of a run on a database, and works out from the fault alone who must be served
 * meanwhile. There are no majorities: one node that reaches the database can serve all spaces.
 */
import type { Expectation, Service } from '../checks/service.js';
import type { Outage } from '../outage.js';
import type { Setting } from '../setting.js';
import { addressOf } from '../world/network.js';
import type { NodeNetwork } from '../world/node-network.js';
import type { DatabaseNode } from './database-node.js';

export interface DatabaseOutageParts {
  readonly setting: Setting;
  readonly nodes: readonly DatabaseNode[];
  /** The owner of a space. */
  readonly victim: DatabaseNode;
  readonly clients: readonly string[];
  readonly links: NodeNetwork<Uint8Array>;
  /** How many partitions the node owns. */
  readonly shareOf: (node: DatabaseNode) => number;
}

export class DatabaseOutage implements Service {
  readonly isRepaired = true;
  readonly #parts: DatabaseOutageParts;
  /** The nodes that have the database, but must leave all spaces to those beyond a cut. */
  #yielding: readonly DatabaseNode[] = [];

  constructor(parts: DatabaseOutageParts) {
    this.#parts = parts;
  }

  /**
   * A silent cut must first be noticed, and then last for 6 s. A node counts as dead after 5 s, but
   * an heir that was itself taken over more than twice waits 5 s longer for each further time.
   */
  get patienceMs(): number {
    if (this.#yielding.length > 0) return 10_000;
    const [fewest = 0] = this.#working.map(({ timesTakenOver }) => timesTakenOver).sort((a, b) => a - b);
    return 5_000 * Math.max(1, fewest - 1);
  }

  begin(outage: Outage): void {
    const { setting: { world, network, seeds }, nodes, victim, clients } = this.#parts;
    world.trace(`OUTAGE ${outage} at ${victim.name}`);
    if (outage === 'node') {
      victim.isWanted = false;
      victim.crash(seeds.fork('outage of servers').chance(0.5));
    } else if (outage === 'proxy') for (const client of clients) network.part(client, victim.name);
    else if (outage === 'direction') this.#isolate(seeds.fork('outage of servers').chance(0.5));
    else for (const node of outage === 'link' ? [victim] : nodes) node.isCutOff = true;
  }

  #isolate(isLoud: boolean): void {
    const { nodes, victim, links, shareOf } = this.#parts;
    const others = nodes.filter((node) => node !== victim);
    for (const { name } of others) {
      links.block(name, victim.name, isLoud);
      links.block(victim.name, name, isLoud);
    }
    const lead = others.reduce((rest, node) => rest - shareOf(node), shareOf(victim));
    const isFirst = others.every(({ term = '' }) => (victim.term ?? '') < term);
    this.#yielding = lead > 0 || (lead === 0 && isFirst) ? others : [victim];
  }

  end(): void {
    const { setting: { world, network }, nodes } = this.#parts;
    world.trace('the outage ends');
    network.rejoin();
    this.#parts.links.healAll();
    this.#yielding = [];
    for (const node of nodes) {
      node.isCutOff = false;
      node.isWanted = true;
      node.start();
    }
  }

  /** A client must be served if its app names a node that it reaches, and that has the database. */
  ofClient(client: string): Expectation {
    const { setting: { network, addresses } } = this.#parts;
    const reached = this.#working.filter(({ name }) => !network.isParted(client, name));
    if (reached.some(({ process }) => addresses.includes(addressOf(process)))) return 'served';
    return this.hasAllMajorities ? 'either' : 'unserved';
  }

  get ofNodes(): Service['ofNodes'] {
    return this.#parts.nodes.filter(({ process }) => process.isAlive)
      .map((node) => ({ node, expected: this.#working.includes(node) ? 'served' : 'unserved' }));
  }

  get hasAllMajorities(): boolean {
    return this.#working.length > 0;
  }

  get #working(): readonly DatabaseNode[] {
    return this.#parts.nodes.filter((node) => node.process.isAlive && !node.isCutOff && !this.#yielding.includes(node));
  }
}
