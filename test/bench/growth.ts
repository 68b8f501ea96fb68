/**
 * Shows how a cluster with partitions grows, on a machine with fewer cores than nodes. There all
 * nodes wait for the same cores, so commits per second say little. But with a machine for each
 * node, the busiest main thread would be the limit. So this measures its processor time for each
 * commit of the cluster, beside that of the leader of a cluster without partitions.
 *
 * Each connection has four writers, whose spaces share a hash slot. There is one connection for
 * each slot, so that chance gives no node more than its share.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { hashOf, RING } from '../../packages/server/src/cluster/placement/space-hash.js';
import { Nodes } from '../cluster/nodes.js';
import { bundle } from './bundle.js';
import { runLoad } from './load.js';
import { processorTime } from './processor-time.js';
import { spread } from './server-metrics.js';
import { median } from './statistics.js';

const scratch = fileURLToPath(new URL('../../.tmp/bench', import.meta.url));
const SLOTS = 256;
const WRITERS = 4 * SLOTS;
const ROUNDS = 3;
const PERIOD = { warmUpMs: 1_000, measureMs: 2_000 };
/** A node is slower until its code is compiled. With more nodes, that takes longer. */
const FIRST_MS_PER_NODE = 1_500;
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
  /** False: the clients stay where they are, as behind a load balancer. */
  readonly moves: boolean;
}

export async function measureGrowth(): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'growth-'));
  const app = await bundle('bench-app.ts', scratch);
  const kinds: Kind[] = [];
  const interruptions = new Map<string, number>();
  try {
    const starts = await measureStarts(folder, app);
    for (const [name, shape] of Object.entries(CLUSTERS)) {
      const kind = { name, shape, nodes: await start(folder, app, shape), moves: true };
      kinds.push(kind);
      if (shape.hasPartitions && shape.count > 1) {
        kinds.push({ ...kind, name: `${name}_forwarded`, moves: false });
      }
      const measureMs = FIRST_MS_PER_NODE * Math.max(2, shape.count);
      await measure(kind, { warmUpMs: 0, measureMs }, interruptions);
    }
    const figures = await mediansOf(ROUNDS, kinds, (kind) => measure(kind, PERIOD, interruptions));
    for (const { name } of kinds) {
      figures[`${name}.interrupted`] = interruptions.get(name) ?? 0;
      figures[`${name}.main_to_plain`] =
        (figures[`${name}.main_us`] ?? NaN) / (figures['plain.main_us'] ?? NaN);
    }
    return { ...figures, ...starts };
  } finally {
    for (const { nodes } of kinds) await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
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

async function measure(
  { name, nodes, shape, moves }: Kind, period: typeof PERIOD, interruptions: Map<string, number>,
): Promise<Record<string, number>> {
  // With more nodes than cores, a node may wait so long that the others elect a new leader.
  const { count, elapsedMs, used, moved, interrupted } = await runLoad({
    url: nodes.url(0), routers: shape.hasPartitions ? nodes.urls : undefined, moves,
    what: 'commits', writers: WRITERS, connections: SLOTS, hashed: textsOfAllSlots(),
    pids: pidsOf(nodes), ...period,
  });
  // The warnings of the nodes name the cause, such as `quorum-lost` or `disk-silent`.
  if (interrupted > 0) console.error(`${name} has changed a leader:\n${nodes.logs.splice(0).join('')}`);
  interruptions.set(name, (interruptions.get(name) ?? 0) + interrupted);
  const mainUs = used.map((time) => time.mainUs / count).sort((a, b) => b - a);
  const allUs = used.map((time) => time.allUs / count).sort((a, b) => b - a);
  return {
    commits_per_s: count / elapsedMs * 1_000,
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
async function measureStarts(folder: string, app: string): Promise<Record<string, number>> {
  const kinds = [{ name: 'plain', shape: PLAIN }, { name: 'nodes_3', shape: THREE }];
  const figures = await mediansOf(STARTS, kinds, async ({ shape }) => {
    const nodes = await start(folder, app, shape);
    await sleep(AFTER_START_MS);
    const us = pidsOf(nodes).reduce((sum, pid) => sum + processorTime(pid).allUs, 0);
    await nodes.stop();
    return { start_ms: us / 1_000 };
  });
  const ratio = (figures['nodes_3.start_ms'] ?? NaN) / (figures['plain.start_ms'] ?? NaN);
  return { ...figures, 'nodes_3.start_to_plain': ratio };
}

/** The kinds take turns, so that other work on the machine slows all of them. */
async function mediansOf<Named extends { readonly name: string }>(
  rounds: number, kinds: readonly Named[], run: (kind: Named) => Promise<Record<string, number>>,
): Promise<Record<string, number>> {
  const samples = new Map<string, number[]>();
  for (let round = 0; round < rounds; round++) {
    for (const kind of kinds) {
      for (const [figure, value] of Object.entries(await run(kind))) {
        const key = `${kind.name}.${figure}`;
        samples.set(key, [...samples.get(key) ?? [], value]);
      }
    }
  }
  return Object.fromEntries([...samples].map(([key, values]) => [key, median(values)]));
}
