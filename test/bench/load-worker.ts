/**
 * Sends requests to the server that is measured. Many writers send updates or reads over WebSocket
 * connections to the leader. Each waits for the answer before it sends the next request.
 */
import { randomUUID } from 'node:crypto';
import { WebSocket } from 'ws';
import { decodeMessage, type ReplicaId } from '@oxbow/sdk/protocol';
import { hello, LoadLink } from './load-link.js';

export interface LoadOrder {
  /**
   * The address of any server of the cluster. A server that is not the leader answers with the
   * address of the leader.
   */
  readonly url: string;
  readonly what: 'commits' | 'reads';
  readonly writers: number;
  /** The number of connections that the writers share. By default, each writer has its own. */
  readonly connections?: number;
  /** Default: one for `--dev-auth`. */
  readonly token?: string;
  readonly warmUpMs: number;
  readonly measureMs: number;
}

export interface LoadReport {
  /** How many answers came during the measurement. */
  readonly count: number;
  readonly elapsedMs: number;
  readonly latenciesMs: readonly number[];
  /** How much processor time this process has used during the measurement. */
  readonly cpuMs: number;
}

/**
 * Finds the leader as any client does: it connects to a server, which may send it on to another
 * one.
 */
async function findLeader(order: LoadOrder): Promise<string> {
  let { url } = order;
  for (let hops = 0; hops < 10; hops++) {
    const next = await whereTo(url, order.token);
    if (next === undefined) return url;
    url = next;
  }
  throw new Error('the nodes send each other\'s clients in a circle');
}

/**
 * Returns the address to which the server sends the client. Returns undefined if the server is the
 * leader.
 */
function whereTo(url: string, token: string | undefined): Promise<string | undefined> {
  const socket = new WebSocket(url, 'oxbow', { perMessageDeflate: false });
  return new Promise((resolve, reject) => {
    socket.on('error', reject);
    // reason: a new UUID is a plain text, and the protocol has its own type for ids.
    socket.on('open', () => socket.send(hello(randomUUID() as ReplicaId, token)));
    socket.on('message', (data: Buffer) => {
      const message = decodeMessage(data.toString());
      socket.close();
      if (message.kind === 'welcome') resolve(undefined);
      else if (message.kind === 'fail' && message.redirect !== undefined) resolve(message.redirect);
      else reject(new Error(data.toString()));
    });
  });
}

async function run(order: LoadOrder): Promise<LoadReport> {
  const { what, writers, connections = writers } = order;
  const url = await findLeader(order);
  const latenciesMs: number[] = [];
  let measuring = false;
  let running = true;
  let failure: Error | undefined;
  const links: LoadLink[] = [];
  for (let i = 0; i < connections; i++) {
    const link = new LoadLink({
      url, what, token: order.token,
      writers: Math.floor((i + 1) * writers / connections) - Math.floor(i * writers / connections),
      answered: (latencyMs) => void (measuring && latenciesMs.push(latencyMs)),
      lost: (error) => void (running && (failure = error)),
    });
    await link.open();
    links.push(link);
  }
  for (const link of links) link.start();
  await new Promise((resolve) => setTimeout(resolve, order.warmUpMs));
  measuring = true;
  const [started, startedCpu] = [performance.now(), process.cpuUsage()];
  await new Promise((resolve) => setTimeout(resolve, order.measureMs));
  measuring = false;
  const [elapsedMs, cpu] = [performance.now() - started, process.cpuUsage(startedCpu)];
  running = false;
  for (const link of links) link.close();
  if (failure !== undefined) throw failure;
  const cpuMs = (cpu.user + cpu.system) / 1_000;
  return { count: latenciesMs.length, elapsedMs, latenciesMs, cpuMs };
}

process.on('message', (order: LoadOrder) => {
  run(order).then(
    (report) => process.send?.({ report }, () => process.disconnect()),
    (error: unknown) => process.send?.({ error: String(error) }, () => process.disconnect()),
  );
});
