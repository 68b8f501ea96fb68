/** Nodes on one database in memory, in one process and in virtual time. */
import { nodeLimits } from '../../../clients/limits.js';
import type { NodeLinkEvents, NodeLinks } from '../../../cluster/node-links.js';
import type { ServerLink, ServerLinkEvents } from '../../../drivers/client-links/server-link.js';
import type { HostClock } from '../../../drivers/process/host-clock.js';
import { testApp } from '../../../group/testing/test-app.js';
import { spaceOf } from '../../../group/testing/test-server.js';
import { Node } from '../../../host/node.js';
import { VirtualCluster } from '../../../host/partitions/testing/virtual-cluster.js';
import type { SpaceEntries } from '../../../space/store/state-store.js';
import { decodeTransactionMessage, type TransactionMessage } from '../../../transactions/message.js';
import type { Database } from '../database.js';
import { PostgresEngine, type PostgresParts } from '../engine.js';
import { KIND } from '../peers.js';
import { MemoryDatabase, type MemoryDatabaseOptions } from './memory-database.js';

type NodeOptions =
  Partial<Pick<PostgresParts, 'settings' | 'endsPast' | 'isSynchronous' | 'kept' | 'meter' | 'member'>>;

const PULSE_MS = 100;

export class DatabaseCluster extends VirtualCluster {
  readonly database: MemoryDatabase;
  /** The events that the nodes have logged, as `node event`. */
  readonly logged: string[] = [];
  /** What the nodes have reported to their audit logs. */
  readonly committed: SpaceEntries[] = [];
  /** The version that the others see of a node. With an outdated one, it would refuse itself. */
  readonly disguises = new Map<string, string>();
  /** Returns false for a message between nodes that must get lost. */
  lets: (message: TransactionMessage) => boolean = () => true;
  readonly #runs = new Map<string, { node: Node<PostgresEngine>; kill: () => void }>();
  readonly #linkEvents = new Map<string, NodeLinkEvents>();
  #texts = 0;

  constructor(options: Partial<MemoryDatabaseOptions> = {}) {
    super();
    const clock = {
      now: () => this.now, after: (ms: number, task: () => void) => this.after('network', ms, task),
    };
    this.database = new MemoryDatabase({ clock, partitions: 16, ...options });
  }

  start(name: string, options: NodeOptions = {}): this {
    const soon = (task: () => void): void => void this.after(name, 0, task);
    const clock: HostClock = {
      soon, now: () => this.now, after: (ms, task) => this.after(name, ms, task),
    };
    const logger = {
      log: (_level: string, event: string) => void this.logged.push(`${name} ${event}`),
    };
    const links = this.#tapped(name, this.network.links(name));
    const database = this.#disguising(name, this.database.connect());
    const node = new Node({
      name, clock, logger, app: testApp, dev: false, limits: nodeLimits,
      committed: (batches) => void this.committed.push(...batches),
      verifier: {
        warnings: [],
        verify: (_token, _id, done) => soon(() => done({ user: 'ann', spaces: { '*': 'rw' } })),
      },
    }, (host) => new PostgresEngine({
      database, links, clock, logger,
      monotonicMs: () => this.now,
      randomText: () => `text${String(++this.#texts).padStart(4, '0')}`,
      member: { node: name, address: name, clientUrl: '', version: '1' },
      settings: { app: testApp.name, together: [], historyMs: 0 },
      isSynchronous: false,
      kept: { entries: 1_000, chars: 1_000_000 },
      ...options,
    }, host), {
      ready: () => undefined,
      failed: ({ code, message }) => this.failures.push(`${name} ${code}: ${message}`),
    });
    const kill = (): void => links.stop(() => database.close(() => undefined));
    this.#runs.set(name, { node, kill });
    node.start();
    this.pass(500);
    return this;
  }

  #disguising(name: string, database: Database): Database {
    const look = database.look.bind(database);
    database.look = (done) => look((answer) => {
      if (answer.kind !== 'done') return done(answer);
      const members = answer.value.members.map((member) => {
        const version = member.node === name ? undefined : this.disguises.get(member.node);
        return { ...member, version: version ?? member.version };
      });
      done({ ...answer, value: { ...answer.value, members } });
    });
    return database;
  }

  #tapped(name: string, links: NodeLinks): NodeLinks {
    const start = links.start.bind(links);
    links.start = (events) => {
      this.#linkEvents.set(name, events);
      start(events);
    };
    const send = links.send.bind(links);
    links.send = (node, channel, ...parts) => {
      const bytes = Buffer.concat(parts);
      const isSaid = channel === 'control' && bytes[0] === KIND.said;
      const message = isSaid ? decodeTransactionMessage(bytes.toString('utf8', 1)) : undefined;
      return (message !== undefined && !this.lets(message)) || send(node, channel, ...parts);
    };
    return links;
  }

  /** Lets time pass, in which `to` hears that `from` is in a long turn. */
  passWithPulses(ms: number, from: string, to: string): void {
    for (let passedMs = 0; passedMs < ms; passedMs += PULSE_MS) {
      this.#linkEvents.get(to)?.busy?.(from);
      this.pass(PULSE_MS);
    }
  }

  /** Cuts or restores the links between a node and these others. */
  setLinks(state: 'cut' | 'heal', name: string, ...others: string[]): this {
    for (const other of others) this.network[state](name, other);
    return this;
  }

  kill(name: string): void {
    this.#runs.get(name)?.kill();
    this.#runs.delete(name);
    this.ended(name);
  }

  /** Returns how long the node took to stop. */
  stop(name: string): number {
    const [sinceMs, stopped] = [this.now, { isOver: false }];
    this.node(name).stop(() => (stopped.isOver = true));
    while (!stopped.isOver && this.now < sinceMs + 20_000) this.pass(5);
    this.#runs.delete(name);
    this.ended(name);
    return this.now - sinceMs;
  }

  node(name: string): Node<PostgresEngine> {
    const run = this.#runs.get(name);
    if (run === undefined) throw new Error(`'${name}' is down`);
    return run.node;
  }

  /** The node that owns the space, as `asked` knows it. */
  ownerOf(space: string, asked: string): string | undefined {
    const { engine } = this.node(asked);
    return engine.leaderOf(engine.groupOf(spaceOf(space)));
  }

  /** A space that this node owns. */
  spaceOn(name: string, except?: string): string {
    const space = Array.from({ length: 500 }, (_, at) => `home/${at}`)
      .find((one) => one !== except && this.ownerOf(one, name) === name);
    if (space === undefined) throw new Error(`'${name}' owns nothing`);
    return space;
  }

  /** How many partitions each node has in the database, in rising order. */
  get shares(): readonly number[] {
    const { members, owners } = this.database.tables.look();
    return members.map(({ term }) => owners.filter((owner) => owner === term).length)
      .sort((a, b) => a - b);
  }

  protected isUp(node: string): boolean {
    return this.#runs.has(node);
  }

  protected accept(node: string, link: ServerLink): ServerLinkEvents {
    return this.node(node).accept(link);
  }

  protected runDisks(): void {}
}
