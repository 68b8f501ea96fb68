/**
 * Causes the outage of a run on a database, and works out from the fault alone who must be served
 * meanwhile. There are no majorities: one node that reaches the database can serve all spaces.
 */
import type { Expectation, Service } from '../checks/service.js';
import type { Outage } from '../outage.js';
import type { Setting } from '../setting.js';
import { addressOf } from '../world/network.js';
import type { DatabaseNode } from './database-node.js';

export interface DatabaseOutageParts {
  readonly setting: Setting;
  readonly nodes: readonly DatabaseNode[];
  /** The owner of a space. */
  readonly victim: DatabaseNode;
  readonly clients: readonly string[];
}

export class DatabaseOutage implements Service {
  /** A node counts as dead after this time. */
  readonly patienceMs = 5_000;
  readonly isRepaired = true;
  readonly #parts: DatabaseOutageParts;

  constructor(parts: DatabaseOutageParts) {
    this.#parts = parts;
  }

  begin(outage: Outage): void {
    const { setting: { world, network, seeds }, nodes, victim, clients } = this.#parts;
    world.trace(`OUTAGE ${outage} at ${victim.name}`);
    if (outage === 'node') {
      victim.isWanted = false;
      victim.crash(seeds.fork('outage of servers').chance(0.5));
    } else if (outage === 'proxy') for (const client of clients) network.part(client, victim.name);
    else for (const node of outage === 'link' ? [victim] : nodes) node.isCutOff = true;
  }

  end(): void {
    const { setting: { world, network }, nodes } = this.#parts;
    world.trace('the outage ends');
    network.rejoin();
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
      .map((node) => ({ node, expected: node.isCutOff ? 'unserved' : 'served' }));
  }

  get hasAllMajorities(): boolean {
    return this.#working.length > 0;
  }

  get #working(): readonly DatabaseNode[] {
    return this.#parts.nodes.filter(({ process, isCutOff }) => process.isAlive && !isCutOff);
  }
}
