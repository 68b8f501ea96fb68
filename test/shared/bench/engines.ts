/**
 * Compares one node on PostgreSQL with one node on the embedded engine, and with plain inserts
 * into the same PostgreSQL. They take turns, so that other work on the machine slows all of them.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Nodes } from '../../servers/cluster/nodes.js';
import { bundle } from './bundle.js';
import { PUTS } from './cluster.js';
import { measureDatabaseCost } from './database-cost.js';
import { runLoad } from './load.js';
import type { LoadReport } from './load-worker.js';
import { MISSING, Postgres } from './postgres.js';
import { median, quantile } from './statistics.js';

const scratch = fileURLToPath(new URL('../../../.tmp/bench', import.meta.url));
const ROUNDS = 3;
const CONNECTS_PER_S = 170;
const PERIOD = { warmUpMs: 500, measureMs: 2_000 };
/** Servers are slower when they have just started. */
const FIRST = { writers: 64, connections: 16, warmUpMs: 0, measureMs: 4_000 };

export async function measureEngines(): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const database = await Postgres.start(scratch, { settings: ['max_connections=600'] });
  if (database === undefined) {
    console.error(MISSING);
    return {};
  }
  const folder = mkdtempSync(join(scratch, 'engines-'));
  const nodes = new Map<string, Nodes>();
  try {
    const cost = await measureDatabaseCost(database.url);
    const app = await bundle('bench-app.ts', scratch);
    for (const [peer, engine] of [['embedded', undefined], ['postgres', database.url]] as const) {
      nodes.set(peer, await Nodes.start({
        folder: join(folder, peer), app, engine, count: 1, isAlone: true,
        execArgv: ['--max-semi-space-size=128'], env: { NODE_ENV: 'production' },
      }));
    }
    return { ...await measureInTurns(nodes, database), ...cost };
  } finally {
    for (const node of nodes.values()) await node.stop();
    database.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function measureInTurns(
  nodes: ReadonlyMap<string, Nodes>, database: Postgres,
): Promise<Record<string, number>> {
  const peers = [...nodes].map(([peer, node]) => ({ peer, url: node.url(0) }));
  for (const { url } of peers) await runLoad({ url, what: 'commits', ...FIRST });
  const metrics: Record<string, number> = {};
  for (const [writers, connections] of PUTS) {
    const turns = peers.map((peer) => ({ ...peer, reports: new Array<LoadReport>() }));
    const inserts: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      for (const { url, reports } of turns) {
        reports.push(await runLoad({ url, what: 'commits', writers, connections, ...PERIOD }));
      }
      // The time that pgbench gets includes connecting, and each client starts a process.
      const seconds = PERIOD.measureMs / 1_000 + Math.floor(writers / CONNECTS_PER_S);
      inserts.push(database.insertsPerS(writers, seconds));
    }
    const [embedded = NaN, postgres = NaN] = turns.map(({ peer, reports }) => {
      const perS = median(reports.map(({ count, elapsedMs }) => (count / elapsedMs) * 1_000));
      const latenciesMs = reports.flatMap((report) => report.latenciesMs);
      metrics[`${peer}.commits_per_s_${writers}`] = perS;
      metrics[`${peer}.p50_ms_${writers}`] = quantile(latenciesMs, 0.5);
      metrics[`${peer}.p99_ms_${writers}`] = quantile(latenciesMs, 0.99);
      return perS;
    });
    metrics[`postgres.commits_to_embedded_${writers}`] = postgres / embedded;
    metrics[`plain.inserts_per_s_${writers}`] = median(inserts);
    metrics[`embedded.commits_to_inserts_${writers}`] = embedded / median(inserts);
  }
  return metrics;
}
