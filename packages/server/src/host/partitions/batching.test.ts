/**
 * Counts the work of a busy cluster, in virtual time. How much a node can batch depends on how long
 * its turns take. So each node has a processor of its own here: while it works, frames wait for its
 * next turn. The drivers write all frames of a turn for one socket at once, and so does this count.
 */
import { encodeMessage, type Message } from '@oxbow/sdk/internal';
import { afterEach, expect, it, vi } from 'vitest';
import { controlFrame } from '../../cluster/cluster-message.js';
import { testApp } from '../../group/testing/test-app.js';
import { replicaOf, spaceOf } from '../../group/testing/test-server.js';
import { PaxosLog } from '../../log/paxos-log.js';
import { PartitionCluster } from './testing/partition-cluster.js';

const NODES = ['a', 'b', 'c'];
const WRITERS = 63;
const CONNECTIONS = 15;
const STEP_MS = 1 / 32;
const NETWORK_MS = 0.1;
const DISK_MS = 0.5;
/** With these costs, a node works for about 85 µs for each commit of the cluster. */
const COST_MS = { frame: 0.06, paxosMessage: 0.15, write: 0.018 };
const COMMITS = '{"kind":"commits","space":"';

afterEach(() => void vi.restoreAllMocks());

class BusyCluster extends PartitionCluster {
  commits = 0;
  readonly paxosMessages = new Map<string, number>();
  readonly writes = new Map<string, number>();
  readonly #inboxes = new Map(NODES.map((node) => [node, new Array<() => void>()]));
  readonly #busyUntilMs = new Map<string, number>();
  /** For each node and socket, what the present turn sends. */
  readonly #outboxes = new Map(NODES.map((node) => [node, new Map<string, (() => void)[]>()]));
  readonly #speed: number;

  /** `speed` divides the costs. */
  constructor(speed: number) {
    super('a group for each node');
    this.#speed = speed;
    this.pass(1_000);
    this.stepMs = STEP_MS;
    for (const node of NODES) this.#watchLinks(node);
    for (let number = 0; number < CONNECTIONS; number++) this.#connect(number);
  }

  /** A node that has done its work writes to its sockets, and begins its next turn. */
  protected override runDisks(): void {
    // The cluster starts without this model.
    if (this.stepMs !== STEP_MS) return super.runDisks();
    if (this.now % DISK_MS === 0) super.runDisks();
    for (const [node, outbox] of this.#outboxes) {
      if (this.now < (this.#busyUntilMs.get(node) ?? 0)) continue;
      for (const frames of outbox.values()) {
        add(this.writes, node, 1);
        this.after('network', NETWORK_MS, () => frames.forEach((arrive) => arrive()));
      }
      this.#work(node, outbox.size * COST_MS.write);
      outbox.clear();
      for (const handle of this.#inboxes.get(node)?.splice(0) ?? []) handle();
    }
  }

  #work(node: string, ms: number): void {
    const fromMs = Math.max(this.now, this.#busyUntilMs.get(node) ?? 0);
    this.#busyUntilMs.set(node, fromMs + ms / this.#speed);
  }

  #write(node: string, socket: string, arrive: () => void): void {
    const outbox = this.#outboxes.get(node);
    outbox?.set(socket, [...outbox.get(socket) ?? [], arrive]);
  }

  #arrive(node: string, costMs: number, handle: () => void): void {
    this.#inboxes.get(node)?.push(() => {
      this.#work(node, costMs);
      handle();
    });
  }

  #watchLinks(node: string): void {
    const links = this.network.end(node);
    if (links === undefined) throw new Error(`'${node}' is down`);
    const send = links.send.bind(links);
    links.send = (to, channel, ...parts) => {
      const frame = Buffer.concat(parts);
      const count = channel === 'control' ? paxosMessagesIn(frame) : 0;
      const costMs = channel === 'passed' ? COST_MS.frame : count * COST_MS.paxosMessage;
      add(this.paxosMessages, to, count);
      this.#write(node, `${to} ${channel}`, () =>
        this.#arrive(to, costMs, () => send(to, channel, frame)));
      return true;
    };
  }

  /** Each writer has its own space, and waits for the answer. The client decodes no frame. */
  #connect(number: number): void {
    const node = NODES[number % NODES.length] ?? '';
    const replica = replicaOf(`r${number}`);
    const seqs = new Map<string, number>();
    for (let i = number; i < WRITERS; i += CONNECTIONS) seqs.set(`space-${i}`, 0);
    const say = (message: Message): void => void this.after('network', NETWORK_MS, () =>
      this.#arrive(node, COST_MS.frame, () => link.received(encodeMessage(message))));
    const write = (name: string): void => {
      const seq = (seqs.get(name) ?? 0) + 1;
      seqs.set(name, seq);
      say({ kind: 'updates', space: spaceOf(name), updates: [{
        id: { replica, seq }, lamport: seq, context: { csn: 0, vector: {} },
        name: 'add', version: 1, args: { id: 'c', by: 1 }, at: 1,
      }] });
    };
    const link = this.accept(node, {
      close: (code) => this.failures.push(code),
      send: (frame) => this.#write(node, `client ${number}`, () => {
        const [, kind, name = ''] = /^\{"kind":"(\w+)"(?:,"space":"([^"]+)")?/.exec(frame) ?? [];
        if (kind === 'fail') this.failures.push(frame);
        if (kind === 'commits') this.commits += 1;
        if (kind === 'commits' || (kind === 'opened' && seqs.get(name) === 0)) write(name);
        if (kind !== 'welcome') return;
        const summary = { history: '', csn: 0, vector: {} };
        for (const space of [...seqs.keys()].map(spaceOf)) {
          say({ kind: 'open', space, round: 1, wants: 'all', summary, settledSeq: 0 });
        }
      }),
    });
    say({ kind: 'hello', versions: [1, 2], app: testApp.name, appVersion: 1, replica, token: 't' });
  }
}

const add = (counts: Map<string, number>, node: string, count: number): void =>
  void counts.set(node, (counts.get(node) ?? 0) + count);

/** See the table in group-ports.ts. Heartbeats count, too. */
function paxosMessagesIn(frame: Buffer): number {
  if (frame[0] !== controlFrame.group) return 0;
  let count = 0;
  for (let at = 1; at < frame.length; at += 5 + frame.readUInt32LE(at)) {
    if (frame[at + 4] === 0) count += 1;
  }
  return count;
}

/** Each count is that of the busiest node, for one commit of the cluster. */
function countsAt(speed: number) {
  const cluster = new BusyCluster(speed);
  const commit = (count: number): number => {
    const before = cluster.commits;
    for (let ms = 0; cluster.commits < before + count && ms < 1_000; ms++) cluster.pass(1);
    return cluster.commits - before;
  };
  commit(3 * WRITERS);
  cluster.paxosMessages.clear();
  cluster.writes.clear();
  const proposals = vi.spyOn(PaxosLog.prototype, 'propose');
  const parse = vi.spyOn(JSON, 'parse');
  const commits = commit(1_000);
  expect(cluster.failures).toEqual([]);
  expect(commits).toBeGreaterThanOrEqual(1_000);
  // Each node leads one group, so each log that proposes is on another node.
  expect(NODES.map((node) => cluster.ledBy(node).length)).toEqual([1, 1, 1]);
  const logs = proposals.mock.contexts;
  const most = (counts: Iterable<number>): number => Math.max(...counts) / commits;
  return {
    entries: most([...new Set(logs)].map((log) => logs.filter((one) => one === log).length)),
    messages: most(cluster.paxosMessages.values()),
    writes: most(cluster.writes.values()),
    decoded: parse.mock.calls.filter(([text]) => text.startsWith(COMMITS)).length,
  };
}

// Fast nodes have short turns, so less arrives together.
it.each([1, 3])('three nodes of speed %i batch the commits of 63 writers', (speed) => {
  const { entries, messages, writes, decoded } = countsAt(speed);
  expect(entries).toBeLessThanOrEqual(0.05);
  expect(messages).toBeLessThanOrEqual(0.25);
  expect(writes).toBeLessThanOrEqual(0.4);
  expect(decoded).toBe(0);
});
