/**
 * Compares the servers of this checkout with those of another one, for example of an earlier
 * version: a server alone, and a cluster of three. The two run at the same time, so that other work
 * on the machine slows both. Two processes of one program differ by several percent for as long as
 * they live, so each round starts new ones.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isSpaceId } from '@oxbow/sdk/internal';
import { Nodes } from '../../servers/cluster/nodes.js';
import { Author } from './author.js';
import { bundle } from './bundle.js';
import { startServer, stop } from './core.js';
import { freePorts } from './free-ports.js';
import { runLoad } from './load.js';
import { mean, quantile, standardError } from './statistics.js';
import { takeTurns, type Commit } from './turns.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const LATENCY_MS = 10_000;
const ROUNDS = 8;
/** V8 optimizes for a long time, and nodes get only a part of a core. */
const LOAD = { what: 'commits', writers: 64, connections: 16, warmUpMs: 15_000, measureMs: 10_000 } as const;

interface Peer {
  /** Where clients connect. */
  readonly url: string;
  readonly pids: readonly number[];
  stop(): Promise<void>;
}
type Figures = Record<string, number>;

export async function measureCheckouts({ before }: { readonly before?: string | undefined }): Promise<Figures> {
  if (before === undefined) throw new Error('--before must name another checkout of this repository, which is built');
  const checkouts = Object.entries({ before: resolve(before), now: root });
  const figures: Figures = {};
  for (const [kind, start] of Object.entries({ alone, cluster })) {
    const rounds: Figures[] = [];
    while (rounds.length < ROUNDS) {
      await withPeers(checkouts.reverse(), start, async (peers) => {
        rounds.push(await loadsOf(peers));
        if (rounds.length === ROUNDS) Object.assign(figures, await latenciesOf(kind, peers));
      });
    }
    const all = (name: string): number[] => rounds.map((round) => round[name] ?? Number.NaN);
    for (const figure of ['commits_per_s', 'cpu_us_per_commit']) {
      for (const name of ['before', 'now']) figures[`${name}.${kind}_${figure}`] = mean(all(`${name}_${figure}`));
    }
    figures[`${kind}_cpu_ratio`] = mean(all('ratio'));
    figures[`${kind}_cpu_ratio_error`] = standardError(all('ratio'));
  }
  return figures;
}

async function withPeers(
  checkouts: readonly (readonly [name: string, path: string])[], start: typeof alone,
  use: (peers: ReadonlyMap<string, Peer>) => Promise<void>,
): Promise<void> {
  const scratch = join(root, '.tmp/bench');
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'checkouts-'));
  const peers = new Map<string, Peer>();
  try {
    for (const [name, checkout] of checkouts) {
      const own = join(folder, name);
      const app = await bundle('bench-app.ts', own, join(checkout, 'test/shared/bench'));
      peers.set(name, await start(app, join(checkout, 'packages/server/bin/oxbow.js'), join(own, 'data')));
    }
    await use(peers);
  } finally {
    await Promise.all([...peers.values()].map((peer) => peer.stop()));
    rmSync(folder, { recursive: true, force: true });
  }
}

async function alone(app: string, command: string, data: string): Promise<Peer> {
  const [port = 0] = await freePorts(1);
  const server = await startServer({ app, data, port, command });
  return { url: `ws://127.0.0.1:${port}/sync`, pids: [server.pid ?? 0], stop: () => stop(server) };
}

async function cluster(app: string, command: string, folder: string): Promise<Peer> {
  const nodes = await Nodes.start({
    folder, app, command, execArgv: ['--max-semi-space-size=128'], env: { NODE_ENV: 'production' },
  });
  return {
    url: nodes.url(await nodes.mustLeader()),
    pids: nodes.numbers.map((node) => nodes.pid(node) ?? 0),
    stop: () => nodes.stop(),
  };
}

/** One author waits for each answer. */
async function latenciesOf(kind: string, peers: ReadonlyMap<string, Peer>): Promise<Figures> {
  const spaces = ['one'].filter(isSpaceId);
  const commits: Record<string, Commit> = {};
  const authors: Author[] = [];
  for (const [name, { url }] of peers) {
    const author = await Author.connect(url, spaces);
    authors.push(author);
    commits[`${name}.${kind}`] = () => author.commit(spaces);
  }
  const latencies = await takeTurns(LATENCY_MS, commits);
  for (const author of authors) author.close();
  return Object.fromEntries([...latencies].flatMap(([name, ms]) =>
    [[`${name}_p50_ms`, quantile(ms, 0.5)], [`${name}_p99_ms`, quantile(ms, 0.99)]]));
}

/** Many authors write at once. */
async function loadsOf(peers: ReadonlyMap<string, Peer>): Promise<Figures> {
  const figures: Figures = {};
  await Promise.all([...peers].map(async ([name, { url, pids }]) => {
    const { count, elapsedMs, used } = await runLoad({ url, pids, ...LOAD });
    figures[`${name}_commits_per_s`] = count / elapsedMs * 1_000;
    figures[`${name}_cpu_us_per_commit`] = used.reduce((sum, { allUs }) => sum + allUs, 0) / count;
  }));
  const { now_cpu_us_per_commit: now = Number.NaN, before_cpu_us_per_commit: before = Number.NaN } = figures;
  return { ...figures, ratio: now / before };
}
