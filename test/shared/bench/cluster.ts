/**
 * Compares a cluster of three Oxbow servers with a cluster of three etcd servers, on the same disk.
 * Values have 200 bytes, and each one is really synced to disk. Each writer waits for an answer
 * before it writes again. All writers use the leader, over as many connections as in etcd's own
 * benchmark. Both clusters run all the time, write to as many keys, and get each load in turn.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Nodes } from '../../servers/cluster/nodes.js';
import { bundle } from './bundle.js';
import { KEYS, startEtcd, type Contender, type Load } from './etcd.js';
import { measureFailover } from './failover.js';
import { runLoad } from './load.js';
import { scratch } from './own-server.js';
import { median, quantile } from './statistics.js';

const ROUNDS = 3;
const FAILOVERS = 5;
export const PUTS: readonly Load[] = [[1, 1, 4_000], [64, 16, 40_000], [512, 64, 60_000]];
const READS: Load = [64, 16, 40_000];
/** Servers are slower when they have just started. This also writes most of the keys. */
const WARM_UP: Load = [64, 16, 150_000];

export async function measureCluster(): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const clusters = new Map([['oxbow', await startOxbow()]]);
  const samples = new Map<string, number[]>();
  const inTurn = async (measure: (cluster: Contender) => Promise<Record<string, number>>) => {
    for (const [name, cluster] of clusters) {
      for (const [figure, value] of Object.entries(await measure(cluster))) {
        samples.set(`${name}.${figure}`, [...samples.get(`${name}.${figure}`) ?? [], value]);
      }
      // A server may still be writing after its turn.
      await sleep(1_000);
    }
  };
  try {
    const etcd = await startEtcd(scratch);
    if (etcd === undefined) console.error('etcd is not installed: its figures are left out.');
    else clusters.set('etcd', etcd);
    for (const cluster of clusters.values()) await cluster.put(WARM_UP);
    for (let round = 0; round < ROUNDS; round++) {
      for (const load of PUTS) await inTurn((cluster) => putFigures(cluster, load));
      await inTurn(async (cluster) => ({ reads_per_s_64: (await cluster.read(READS)).perS }));
    }
    for (let round = 0; round < FAILOVERS; round++) {
      await inTurn(async (cluster) => ({ failover_ms_median: await cluster.failover() }));
    }
  } finally {
    for (const cluster of clusters.values()) await cluster.stop();
  }
  const metrics = Object.fromEntries([...samples].map(([key, values]) => [key, median(values)]));
  for (const name of clusters.keys()) {
    metrics[`${name}.failover_ms_max`] = Math.max(...samples.get(`${name}.failover_ms_median`) ?? []);
  }
  return metrics;
}

async function putFigures(cluster: Contender, load: Load): Promise<Record<string, number>> {
  const [writers] = load;
  const { perS, p50Ms, p99Ms, cpuUs } = await cluster.put(load);
  return {
    [`commits_per_s_${writers}`]: perS, [`cpu_us_${writers}`]: cpuUs,
    [`p50_ms_${writers}`]: p50Ms, [`p99_ms_${writers}`]: p99Ms,
  };
}

async function startOxbow(): Promise<Contender> {
  const folder = mkdtempSync(join(scratch, 'cluster-'));
  const nodes = await Nodes.start({
    folder, app: await bundle('bench-app.ts', scratch),
    // The manual recommends this flag for busy servers.
    execArgv: ['--max-semi-space-size=128'], env: { NODE_ENV: 'production' },
  });
  const run = async (what: 'commits' | 'reads', [writers, connections, total]: Load) => {
    const { count, elapsedMs, latenciesMs, used } = await runLoad({
      url: nodes.url(0), what, writers, connections, total, keys: KEYS, warmUpMs: 0, measureMs: 120_000,
      pids: nodes.numbers.flatMap((node) => nodes.pid(node) ?? []),
    });
    return {
      perS: count / elapsedMs * 1_000, cpuUs: used.reduce((sum, { allUs }) => sum + allUs, 0) / count,
      p50Ms: quantile(latenciesMs, 0.5), p99Ms: quantile(latenciesMs, 0.99),
    };
  };
  return {
    put: (load) => run('commits', load),
    read: (load) => run('reads', load),
    failover: () => measureFailover(nodes),
    async stop() {
      await nodes.stop();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
