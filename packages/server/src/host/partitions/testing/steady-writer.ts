/**
 * A client that goes on writing while groups move and nodes are killed. It comes back to another
 * node if it has to, opens its spaces again, and sends each update until it has seen the commit.
 */
import type { Message, Update } from '@oxbow/sdk/internal';
import {
  replicaOf, spaceOf, type ClientSide, type TestClient,
} from '../../../group/testing/test-server.js';

/** What the client needs of a cluster. */
export interface WrittenCluster extends ClientSide {
  readonly upNodes: readonly string[];
  client(node: string, replica: string): TestClient<WrittenCluster>;
  pass(ms: number): void;
}

interface Written {
  readonly updates: Update[];
  /** The numbers of the updates that were committed, in the order of their first commits. */
  readonly committed: Set<number>;
  isOpen: boolean;
  /** The last update that was sent since the space was opened. */
  sent: number;
}

type Work = Pick<Update, 'name' | 'args'>;
const COUNT: Work = { name: 'add', args: { id: 'x', by: 1 } };

/** How often the client looks at what it has heard. */
const STEP_MS = 50;

export class SteadyWriter {
  readonly #cluster: WrittenCluster;
  readonly #replica: string;
  readonly #spaces: ReadonlyMap<string, Written>;
  readonly #home: string | undefined;
  readonly #workIn: (space: string) => Work;
  #link: TestClient<WrittenCluster> | undefined;
  #heard = 0;
  #round = 0;

  /**
   * `home`: the client connects to this node while it is up. `workIn`: what it writes to a space.
   * Default: it counts.
   */
  constructor(
    cluster: WrittenCluster, replica: string, spaces: readonly string[], home?: string,
    workIn: (space: string) => Work = () => COUNT,
  ) {
    this.#cluster = cluster;
    this.#workIn = workIn;
    this.#home = home;
    this.#replica = replica;
    this.#spaces = new Map(spaces.map((space) =>
      [space, { updates: [], committed: new Set(), isOpen: false, sent: 0 }]));
  }

  /** Lets time pass, and writes to each space about once in `everyMs`. */
  write(ms: number, everyMs = 200): void {
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      if (passed % everyMs === 0) for (const [space, written] of this.#spaces) this.#add(space, written);
      this.#step();
    }
  }

  /** Waits until everything is committed. Returns the spaces in which something is not. */
  finish(ms: number): readonly string[] {
    const isWhole = ({ updates, committed }: Written): boolean => committed.size === updates.length;
    for (let passed = 0; passed < ms; passed += STEP_MS) {
      if ([...this.#spaces.values()].every(isWhole)) break;
      this.#step();
    }
    return [...this.#spaces].filter(([, written]) => !isWhole(written)).map(([space]) => space);
  }

  /** How many updates the client has made in each space. */
  get made(): ReadonlyMap<string, number> {
    return new Map([...this.#spaces].map(([space, { updates }]) => [space, updates.length]));
  }

  /** How many updates were committed. */
  get done(): number {
    return [...this.#spaces.values()].reduce((sum, { committed }) => sum + committed.size, 0);
  }

  #add(space: string, { updates }: Written): void {
    const seq = updates.length + 1;
    updates.push({
      id: { replica: replicaOf(this.#replica), seq }, lamport: seq,
      context: { csn: 0, vector: {} }, version: 1, at: 5, ...this.#workIn(space),
    });
  }

  #step(): void {
    if (this.#link === undefined || this.#link.closedWith !== undefined) this.#connect();
    this.#link?.say({ kind: 'ping' });
    this.#cluster.pass(STEP_MS);
    this.#listen();
    for (const [space, written] of this.#spaces) {
      if (!written.isOpen) continue;
      const updates = written.updates.slice(written.sent);
      written.sent = written.updates.length;
      if (updates.length > 0) this.#link?.bring(space, ...updates);
    }
  }

  #connect(): void {
    const { upNodes } = this.#cluster;
    const node = upNodes.find((name) => name === this.#home) ?? upNodes[0];
    this.#link = node === undefined ? undefined : this.#cluster.client(node, this.#replica);
    this.#heard = 0;
    for (const space of this.#spaces.keys()) this.#open(space);
  }

  #open(name: string): void {
    const written = this.#spaces.get(name);
    if (written !== undefined) written.isOpen = false;
    this.#round += 1;
    const summary = { history: '', csn: 0, vector: {} };
    this.#link?.say({
      kind: 'open', space: spaceOf(name), round: this.#round, wants: 'all', summary, settledSeq: 0,
    });
  }

  #listen(): void {
    const heard = this.#link?.heard ?? [];
    const news = heard.slice(this.#heard);
    this.#heard = heard.length;
    for (const message of news) this.#take(message);
  }

  #take(message: Message): void {
    if (!('space' in message) || message.space === undefined) return;
    const { space } = message;
    const written = this.#spaces.get(space);
    if (written === undefined) return;
    if (message.kind === 'fail') this.#open(space);
    if (message.kind === 'open') {
      const summary = { history: '', csn: 0, vector: {} };
      this.#link?.say({ kind: 'opened', space, round: message.round, settledSeq: 0, summary, completion: 0 });
      // The leader knows the updates that it has, and ignores them.
      written.isOpen = true;
      written.sent = 0;
    }
    if (message.kind !== 'commits') return;
    for (const { id } of message.entries) {
      if (id.replica === this.#replica) written.committed.add(id.seq);
    }
  }
}
