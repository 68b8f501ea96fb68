/**
 * What the simulated clusters of these tests have in common: virtual time, clients, and the links
 * between the nodes. All nodes run in one process.
 */
import { decodeMessage, type Message } from '@oxbow/sdk/internal';
import { nodeChannels } from '../../../cluster/node-links.js';
import { MemoryNetwork } from '../../../cluster/testing/memory-node-links.js';
import type { ServerLink, ServerLinkEvents } from '../../../drivers/client-links/server-link.js';
import type { LinkId } from '../../../clients/outputs.js';
import { replicaOf, TestClient, type ClientSide } from '../../../group/testing/test-server.js';

interface Task {
  readonly owner: string;
  readonly atMs: number;
  readonly task: () => void;
}

export abstract class VirtualCluster implements ClientSide {
  readonly heard = new Map<LinkId, Message[]>();
  readonly closed = new Map<LinkId, string>();
  readonly machine = {
    frame: (link: LinkId, text: string): void => this.#clients.get(link)?.received(text),
  };
  readonly failures: string[] = [];
  now = 1_000_000;
  protected stepMs = 5;
  protected readonly network = new MemoryNetwork((task) => void this.after('network', 0, task), nodeChannels);
  readonly #clients = new Map<LinkId, ServerLinkEvents>();
  /** The node of each client. */
  readonly #homes = new Map<LinkId, string>();
  #tasks: Task[] = [];
  #links = 0;
  #dice: number;

  constructor(seed = 1) {
    this.#dice = seed;
  }

  protected abstract isUp(node: string): boolean;
  /** Connects a client to a running node. */
  protected abstract accept(node: string, link: ServerLink): ServerLinkEvents;
  /** Lets the disks of all nodes do what they were asked to do. */
  protected abstract runDisks(): void;

  client(node: string, replica: string): TestClient<this> {
    if (!this.isUp(node)) throw new Error(`'${node}' is down`);
    const link = ++this.#links;
    this.heard.set(link, []);
    this.#homes.set(link, node);
    this.#clients.set(link, this.accept(node, {
      send: (frame) => this.heard.get(link)?.push(decodeMessage(frame)),
      close: (code) => this.closed.set(link, code),
    }));
    const client = new TestClient(this, link, replicaOf(replica));
    client.hello('token');
    this.settle();
    return client;
  }

  settle(): void {
    this.pass(100);
  }

  pass(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.now += this.stepMs) {
      do {
        const due = this.#tasks.filter(({ atMs }) => atMs <= this.now);
        this.#tasks = this.#tasks.filter(({ atMs }) => atMs > this.now);
        for (const { owner, task } of due) if (owner === 'network' || this.isUp(owner)) task();
        this.runDisks();
      } while (this.#tasks.some(({ atMs }) => atMs <= this.now));
    }
  }

  /** The process of the node has ended: forgets its tasks, and ends the links of its clients. */
  protected ended(node: string): void {
    this.#tasks = this.#tasks.filter(({ owner }) => owner !== node);
    for (const [link, home] of this.#homes) {
      if (home !== node || this.closed.has(link)) continue;
      this.closed.set(link, 'killed');
      this.#clients.delete(link);
    }
  }

  /** Runs a task of that node after a while, if the node still runs. */
  protected after(owner: string, delayMs: number, task: () => void): () => void {
    const entry = { owner, atMs: this.now + delayMs, task };
    this.#tasks.push(entry);
    return () => (this.#tasks = this.#tasks.filter((other) => other !== entry));
  }

  /** Random numbers that are the same in each run. */
  protected random(): number {
    this.#dice = this.#dice * 48_271 % 0x7fff_ffff;
    return this.#dice / 0x7fff_ffff;
  }
}
