/**
 * Sends requests to the server that is measured. Many writers send updates or reads over WebSocket
 * connections to the leader. Each waits for the answer before it sends the next request.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { decodeMessage, errorMessage, type ReplicaId } from '@oxbow/sdk/internal';
import { hello, Interrupted, LoadLink } from './load-link.js';
import { startClock, type ProcessorTime } from './processor-time.js';

export interface LoadOrder {
  /**
   * The address of any server of the cluster. A server that is not the leader answers with the
   * address of the leader.
   */
  readonly url: string;
  /** With partitions: the connections go to these nodes in turn, instead of `url`. */
  readonly routers?: readonly string[] | undefined;
  /** For each connection, see `LoadLinkOptions.hashed`. */
  readonly hashed?: readonly string[];
  /** True: a connection moves to the leader of its spaces when the server names it. */
  readonly moves?: boolean;
  /** The processes of the servers, for `LoadReport.used`. */
  readonly pids?: readonly number[];
  readonly what: 'commits' | 'reads';
  readonly writers: number;
  /** The number of connections that the writers share. By default, each writer has its own. */
  readonly connections?: number;
  /** Default: one for `--dev-auth`. */
  readonly token?: string;
  /** How many keys all writers write to. Default: one for each writer. */
  readonly keys?: number;
}

export interface Period {
  readonly warmUpMs: number;
  readonly measureMs: number;
  /** The measurement ends early after about this many answers. */
  readonly total?: number;
}

export type LoadAnswer = { readonly report: LoadReport } | { readonly error: string };

export interface LoadReport {
  /** How many answers came during the measurement. */
  readonly count: number;
  readonly elapsedMs: number;
  readonly latenciesMs: readonly number[];
  /** The processor time of each of `LoadOrder.pids` during the measurement. */
  readonly used: readonly ProcessorTime[];
  /** How many connections have moved to a leader. */
  readonly moved: number;
  /** How often a connection had to begin again, as a client does when a leader changes. */
  readonly interrupted: number;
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

/** Connections get this long to move, after the last one has moved. */
const SETTLED_MS = 600;
const PING_MS = 15_000;

/** Opens the connections. The result lets the writers work for one period, and then pauses them. */
async function connect(order: LoadOrder): Promise<(period: Period) => Promise<LoadReport>> {
  const { what, writers, connections = writers, pids = [] } = order;
  const urls = order.routers ?? [await findLeader(order)];
  let latenciesMs: number[] = [];
  let phase: 'warming' | 'measuring' | 'paused' = 'warming';
  let failure: unknown;
  let [moved, moving, movedAt, interrupted] = [0, 0, 0, 0];
  let isStarted = false;
  const links: (LoadLink | undefined)[] = [];
  const reopen = async (i: number, url: string, afterMs = 0): Promise<void> => {
    links[i]?.close();
    links[i] = undefined;
    moving += 1;
    try {
      await sleep(afterMs);
      const link = await open(i, url);
      if (phase !== 'paused') link.start();
    } catch (error) {
      // `lost` has heard of an interruption, too.
      if (!(error instanceof Interrupted)) failure = error;
    }
    [moving, movedAt] = [moving - 1, performance.now()];
  };
  const open = async (i: number, url: string): Promise<LoadLink> => {
    const link = new LoadLink({
      url, what, token: order.token, hashed: order.hashed?.[i],
      keysPerWriter: Math.ceil((order.keys ?? writers) / writers),
      writers: Math.floor((i + 1) * writers / connections) - Math.floor(i * writers / connections),
      answered: (latencyMs) => void (phase === 'measuring' && latenciesMs.push(latencyMs)),
      lost: (error) => {
        if (links[i] !== link) return;
        if (!isStarted || !(error instanceof Interrupted)) return void (failure = error);
        interrupted += 1;
        void reopen(i, error.redirect ?? url, error.retryMs);
      },
      advised: (leader) => {
        if (order.moves !== true || links[i] !== link) return;
        moved += 1;
        void reopen(i, leader);
      },
    });
    links[i] = link;
    await link.open();
    return link;
  };
  await Promise.all(Array.from({ length: connections }, (_, i) =>
    open(i, urls[i % urls.length] ?? order.url)));
  isStarted = true;
  setInterval(() => links.forEach((link) => link?.ping()), PING_MS);
  return async ({ warmUpMs, measureMs, total = Infinity }) => {
    [phase, latenciesMs] = ['warming', []];
    for (const link of links) if (link?.isOpen) link.start();
    await sleep(warmUpMs);
    while (moving > 0 || (moved > 0 && performance.now() < movedAt + SETTLED_MS)) await sleep(50);
    phase = 'measuring';
    const [started, stops] = [performance.now(), pids.map(startClock)];
    while (performance.now() - started < measureMs && latenciesMs.length < total) await sleep(20);
    phase = 'paused';
    const [elapsedMs, used] = [performance.now() - started, stops.map((stop) => stop())];
    for (const link of links) link?.pause();
    if (failure !== undefined) throw new Error(`the load has failed: ${errorMessage(failure)}`);
    return { count: latenciesMs.length, elapsedMs, latenciesMs, used, moved, interrupted };
  };
}

let connected: ReturnType<typeof connect> | undefined;
const answer = (message: LoadAnswer): void => void process.send?.(message);

process.on('message', (order: LoadOrder & Period) => {
  connected ??= connect(order);
  connected.then((run) => run(order)).then(
    (report) => answer({ report }),
    (error: unknown) => answer({ error: String(error) }),
  );
});
process.on('disconnect', () => process.exit());
