/**
 * The running cluster, as the guide sees it. It uses only what any operator has: the processes, the
 * admin routes, the metrics and ordinary clients. The servers know nothing about the demo.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { memory, openReplica, type Replica } from '@oxbow/sdk';
import { server } from '@oxbow/sdk/node';
import * as z from 'zod';
import { calendar } from '../../app.js';
import { ledBy, type ClusterView, type NodeView, type Place } from '../snapshot.js';

/** The servers that scripts/cluster.mjs runs. */
export interface Servers {
  readonly founders: readonly string[];
  /** The node that the demo adds. */
  readonly spare: string;
  readonly token: string;
  partitionOf(space: string, partitions: number): number;
  portOf(node: string): number;
  pidOf(node: string): number | undefined;
  /** Does nothing if the node is running. */
  start(node: string): void;
  kill(node: string): Promise<void>;
}

export type Client = Replica<typeof calendar>;

interface Answer {
  readonly ok: boolean;
  readonly text: string;
}

/** A step fails if the cluster keeps it waiting for this long. */
export const PATIENCE_MS = 90_000;
const POLL_MS = 150;
const STATUS_TIMEOUT_MS = 2_000;

/** The part of `/cluster/status` that the demo shows. A node that is starting lacks most of it. */
const Status = z.object({
  nodes: z.array(z.object({
    name: z.string(),
    logs: z.array(z.object({ group: z.number(), chosenSlot: z.number() })).default([]),
  })).default([]),
  time: z.object({ widthMs: z.number().optional(), waitP99Ms: z.number() }).optional(),
  partitions: z.object({
    map: z.array(z.object({
      group: z.number(),
      partitions: z.array(z.number()),
      leader: z.string().optional(),
      voters: z.array(z.string()),
    })),
    moves: z.object({
      isAtRest: z.boolean(),
      nodes: z.array(z.object({ name: z.string(), isDrained: z.boolean() })),
    }).optional(),
  }).optional(),
});
type Status = z.infer<typeof Status>;

const OrderResult = z.object({ code: z.string(), message: z.string() });
/** Only the leader's answer shows that a new node is ready, because its link is up before that. */
const TOO_EARLY = ['node-unreachable', 'change-under-way'];

/** Polls until `find` returns a truthy value. `what` completes the words "waiting for". */
export async function until<T>(
  what: string, find: () => Promise<T | false | undefined> | T | false | undefined,
): Promise<T> {
  const deadline = performance.now() + PATIENCE_MS;
  while (performance.now() < deadline) {
    const found = await find();
    if (found) return found;
    await sleep(POLL_MS);
  }
  throw new Error(`The demo gave up waiting for ${what}.`);
}

export class Cluster {
  readonly servers: Servers;
  #last: ClusterView | undefined;
  #looking: Promise<ClusterView> | undefined;

  constructor(servers: Servers) {
    this.servers = servers;
  }

  /** Asks every node for its status. Callers that overlap share one round of requests. */
  look(): Promise<ClusterView> {
    return this.#looking ??= this.#look().finally(() => (this.#looking = undefined));
  }

  /** Restarts any node that was killed, and waits until nothing is left to move. */
  async settle(isDone = (_view: ClusterView) => true): Promise<ClusterView> {
    const { nodes } = await this.look();
    for (const { name, state } of nodes) if (state === 'down') this.servers.start(name);
    return until('the partitions to settle', async () => {
      const view = await this.look();
      return view.isAtRest && isDone(view) && view;
    });
  }

  /** Does the same as `oxbow cluster add` or `drain`, once the node has connected. */
  async order(command: 'add' | 'drain', node: string): Promise<void> {
    const [asked = node] = this.servers.founders;
    const path = `/cluster/${command}?name=${node}`;
    await until(`node ${node} to connect`, async () => {
      const answer = await this.#fetch(asked, path, { method: 'POST' });
      const { code, message } = OrderResult.parse(JSON.parse(answer.text));
      if (!answer.ok && !TOO_EARLY.includes(code)) throw new Error(message);
      return answer.ok;
    });
  }

  /** How many two-phase commits this node has had to begin again as their coordinator. */
  async repeatsOn(node: string): Promise<number> {
    const { text: metrics } = await this.#fetch(node, '/metrics');
    const [, count] = /^oxbow_two_phase_repeats_total\S* (\d+)/m.exec(metrics) ?? [];
    if (count === undefined) throw new Error(`Node ${node} did not report its metrics.`);
    return Number(count);
  }

  connect(user: string, nodes = this.servers.founders): Promise<Client> {
    const urls = nodes.map((node) => `ws://localhost:${this.servers.portOf(node)}/sync`);
    const sync = [server(urls, { token: `dev:${user}` })];
    return openReplica({ app: calendar, storage: memory(), sync, user });
  }

  async #look(): Promise<ClusterView> {
    const { founders, spare, portOf, token } = this.servers;
    const statuses = new Map(await Promise.all([...founders, spare].map(async (name) =>
      [name, await this.#statusOf(name)] as const)));
    const [reporter, report] = [...statuses].find(([, status]) => status?.partitions?.moves) ?? [];
    const { map = [], moves } = report?.partitions ?? {};
    const ring: Place[] = [];
    for (const { partitions, ...place } of map) {
      for (const partition of partitions) ring[partition] = place;
    }
    const members = (moves?.nodes ?? []).filter((node) => !node.isDrained).map(({ name }) => name);
    // A node that has just come back gets its partitions a moment after everything else is done.
    const isSettled = (name: string): boolean =>
      statuses.get(name)?.partitions?.moves?.isAtRest === true
      && Math.abs(ledBy(ring, name) - ring.length / members.length) < 1;
    return this.#last = {
      ring, members,
      nodes: [...statuses].map(([name, status]) => this.#nodeView(name, status)),
      isAtRest: members.length > 0 && members.every(isSettled),
      statusUrl: reporter && `http://localhost:${portOf(reporter)}/cluster#token=${token}`,
    };
  }

  #nodeView(name: string, status: Status | undefined): NodeView {
    const pid = this.servers.pidOf(name);
    const before = this.#last?.nodes.find((node) => node.name === name);
    const own = status?.nodes.find((node) => node.name === name);
    const isUnused = name === this.servers.spare && (before?.state ?? 'unused') === 'unused';
    let state: NodeView['state'] = own === undefined ? 'starting' : 'running';
    if (pid === undefined) state = isUnused ? 'unused' : 'down';
    const slots = Object.fromEntries((own?.logs ?? []).map((log) => [log.group, log.chosenSlot]));
    return {
      name, pid, state,
      slots: { ...before?.slots, ...slots },
      uncertaintyMs: status?.time?.widthMs,
      commitWaitMs: status?.time?.waitP99Ms,
    };
  }

  /** Returns undefined if the node does not answer, which is normal in this demo. */
  async #statusOf(node: string): Promise<Status | undefined> {
    if (this.servers.pidOf(node) === undefined) return undefined;
    const signal = AbortSignal.timeout(STATUS_TIMEOUT_MS);
    return this.#fetch(node, '/cluster/status', { signal })
      .then(({ text }): unknown => JSON.parse(text))
      .then((json) => Status.parse(json), () => undefined);
  }

  /** Reads the whole answer, because the visitor may kill the node in the middle of it. */
  async #fetch(node: string, path: string, options: RequestInit = {}): Promise<Answer> {
    const { portOf, token } = this.servers;
    try {
      const response = await fetch(`http://127.0.0.1:${portOf(node)}${path}`, {
        headers: { authorization: `Bearer ${token}` },
        signal: AbortSignal.timeout(PATIENCE_MS),
        ...options,
      });
      return { ok: response.ok, text: await response.text() };
    } catch (cause) {
      throw new Error(`Node ${node} didn’t answer, perhaps because its process was killed. `
        + '“Try again” waits until it is back, and starts this act over.', { cause });
    }
  }
}
