/**
 * Shows how a cluster with partitions grows, on a machine with fewer cores than nodes. There all
 * nodes wait for the same cores, so commits per second say little. But with a machine for each
 * node, the busiest main thread would be the limit. So this measures its processor time for each
 * commit of the cluster, beside that of the leader of a cluster without partitions.
 *
 * Each connection has four writers, whose spaces share a hash slot. There is one connection for
 * each slot, so that chance gives no node more than its share.
 *
 * A node needs three times as long for a commit until its code is compiled, and that depends on
 * the number of commits, not on time. So the warm-up and the rounds are counted in commits. The
 * writers stay connected between rounds, because opening spaces and moving to a leader cost as much
 * as thousands of commits.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { hashOf, RING } from '../../../packages/server/src/cluster/placement/space-hash.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { bundle } from './bundle.js';
import { Load } from './load.js';
import { processorTime } from './processor-time.js';
import { spread } from './server-metrics.js';
import { median } from './statistics.js';

const scratch = fileURLToPath(new URL('../../../.tmp/bench', import.meta.url));
const SLOTS = 256;
const WRITERS = 4 * SLOTS;
const ROUNDS = 5;
/** The time before each round lets the cluster whose turn has just ended finish its work. */
const ROUND = { warmUpMs: 400, measureMs: 60_000, total: 8_000 };
const WARM_UP_COMMITS_PER_NODE = 15_000;
const STARTS = 3;
/** What a cluster does so soon after it is ready still counts as its start. */
const AFTER_START_MS = 500;

interface Shape {
  readonly count: number;
  readonly hasPartitions: boolean;
}

const PLAIN: Shape = { count: 3, hasPartitions: false };
const THREE: Shape = { count: 3, hasPartitions: true };
const CLUSTERS: Readonly<Record<string, Shape>> = {
  plain: PLAIN, nodes_1: { count: 1, hasPartitions: true },
  nodes_3: THREE, nodes_6: { count: 6, hasPartitions: true },
};

interface Kind {
  readonly name: string;
  readonly nodes: Nodes;
  readonly shape: Shape;
  readonly load: Load;
}

type Figures = Record<string, number>;

export async function measureGrowth(): Promise<Figures> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'growth-'));
  const app = await bundle('bench-app.ts', scratch);
  const kinds: Kind[] = [];
  try {
    const starts = await measureStarts(folder, app);
    for (const [name, shape] of Object.entries(CLUSTERS)) {
      const nodes = await start(folder, app, shape);
      kinds.push({ name, shape, nodes, load: loadOn(nodes, shape, true) });
      if (shape.hasPartitions && shape.count > 1) {
        kinds.push({ name: `${name}_forwarded`, shape, nodes, load: loadOn(nodes, shape, false) });
      }
    }
    for (const { shape, load } of kinds) {
      // Where two loads share a cluster, each does half of the warm-up.
      const loads = kinds.filter((other) => other.shape === shape).length;
      const total = WARM_UP_COMMITS_PER_NODE * Math.max(3, shape.count) / loads;
      await load.run({ warmUpMs: 0, measureMs: 120_000, total });
    }
    const samples = await samplesOf(ROUNDS, kinds, measure);
    return { ...mediansOf(samples), ...spreadsOf(samples, kinds), ...starts };
  } finally {
    for (const { load } of kinds) load.close();
    for (const { nodes } of kinds) await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Compares each round with the same round of the plain leader, which ran a few seconds earlier. */
function spreadsOf(samples: Samples, kinds: readonly Kind[]): Figures {
  const leaderUs = samples.get('plain.main_us') ?? [];
  const figures: Figures = {};
  for (const name of ['follower', ...kinds.map((kind) => kind.name)]) {
    const mainUs = samples.get(name === 'follower' ? 'plain.follower_main_us' : `${name}.main_us`);
    const ratios = leaderUs.map((us, round) => (mainUs?.[round] ?? NaN) / us);
    figures[`${name}.main_to_plain`] = median(ratios);
    figures[`${name}.main_to_plain_min`] = Math.min(...ratios);
    figures[`${name}.main_to_plain_max`] = Math.max(...ratios);
  }
  for (const { name } of kinds) {
    figures[`${name}.interrupted`] = samples.get(`${name}.interrupted`)?.at(-1) ?? NaN;
  }
  return figures;
}

async function start(folder: string, app: string, shape: Shape): Promise<Nodes> {
  const nodes = await Nodes.start({
    folder: mkdtempSync(join(folder, 'cluster-')), app, count: shape.count,
    flags: shape.hasPartitions ? ['--partitions'] : [],
    execArgv: ['--max-semi-space-size=128'], env: { NODE_ENV: 'production' },
  });
  try {
    await (shape.hasPartitions ? spread(nodes) : nodes.mustLeader());
    return nodes;
  } catch (error) {
    await nodes.stop();
    throw error;
  }
}

const pidsOf = (nodes: Nodes): number[] => nodes.numbers.flatMap((node) => nodes.pid(node) ?? []);

/** `moves` is false if the clients stay where they are, as behind a load balancer. */
const loadOn = (nodes: Nodes, shape: Shape, moves: boolean): Load => new Load({
  url: nodes.url(0), routers: shape.hasPartitions ? nodes.urls : undefined, moves,
  what: 'commits', writers: WRITERS, connections: SLOTS, hashed: textsOfAllSlots(),
  pids: pidsOf(nodes),
});

async function measure({ name, nodes, shape, load }: Kind): Promise<Figures> {
  const { count, elapsedMs, used, moved, interrupted } = await load.run(ROUND);
  // With more nodes than cores, a node may wait so long that the others elect a new leader. The
  // warnings of the nodes name the cause, such as `quorum-lost` or `disk-silent`.
  const logs = nodes.logs.splice(0).join('');
  if (interrupted > 0 && logs !== '') console.error(`${name} has changed a leader:\n${logs}`);
  const mainUs = used.map((time) => time.mainUs / count).sort((a, b) => b - a);
  const allUs = used.map((time) => time.allUs / count).sort((a, b) => b - a);
  return {
    commits_per_s: count / elapsedMs * 1_000, interrupted,
    main_us: mainUs[0] ?? NaN, process_us: allUs[0] ?? NaN,
    ...(shape.hasPartitions
      ? { moved }
      : { follower_main_us: mainUs[1] ?? NaN, follower_process_us: allUs[1] ?? NaN }),
  };
}

/** One text for each hash slot, in an order that has nothing to do with the nodes. */
function textsOfAllSlots(): string[] {
  const texts = new Map<number, string>();
  for (let number = 0; texts.size < SLOTS; number++) {
    texts.set(Math.floor(hashOf(`t${number}`) * SLOTS / RING), `t${number}`);
  }
  return [...texts.values()];
}

/** The processor time of all threads of all three nodes, until an empty cluster serves. */
async function measureStarts(folder: string, app: string): Promise<Figures> {
  const kinds = [{ name: 'plain', shape: PLAIN }, { name: 'nodes_3', shape: THREE }];
  const samples = await samplesOf(STARTS, kinds, async ({ shape }) => {
    const nodes = await start(folder, app, shape);
    await sleep(AFTER_START_MS);
    const us = pidsOf(nodes).reduce((sum, pid) => sum + processorTime(pid).allUs, 0);
    await nodes.stop();
    return { start_ms: us / 1_000 };
  });
  const figures = mediansOf(samples);
  const ratio = (figures['nodes_3.start_ms'] ?? NaN) / (figures['plain.start_ms'] ?? NaN);
  return { ...figures, 'nodes_3.start_to_plain': ratio };
}

/** The value of each figure in each round. */
type Samples = ReadonlyMap<string, readonly number[]>;

const mediansOf = (samples: Samples): Figures =>
  Object.fromEntries([...samples].map(([key, values]) => [key, median(values)]));

/** The kinds take turns, so that other work on the machine slows all of them. */
async function samplesOf<Named extends { readonly name: string }>(
  rounds: number, kinds: readonly Named[], run: (kind: Named) => Promise<Figures>,
): Promise<Samples> {
  const samples = new Map<string, number[]>();
  for (let round = 0; round < rounds; round++) {
    for (const kind of kinds) {
      for (const [figure, value] of Object.entries(await run(kind))) {
        const key = `${kind.name}.${figure}`;
        samples.set(key, [...samples.get(key) ?? [], value]);
      }
    }
  }
  return samples;
}
