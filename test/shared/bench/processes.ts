/**
 * Compares a server with one process to one with `--processes 2`. Each writer has a space of its
 * own. Both servers run all the time and get the load in turn, so that other work on the machine
 * slows both.
 *
 * On a machine with two cores, the writers take a part of them. So this also measures how much
 * processor time the busiest process needs for each commit. With enough cores, that is the limit.
 */
import { join } from 'node:path';
import { Served } from '../../servers/cluster/served.js';
import { bundle } from './bundle.js';
import { runLoad } from './load.js';
import { median } from './statistics.js';

const LOADS = {
  small: { source: 'bench-app.ts', writers: 1_000, connections: 20 },
  slow: { source: 'slow-app.ts', writers: 20, connections: 20 },
} as const;
const WARM_UP_MS = 1_000;
const MEASURE_MS = 3_000;
const ROUNDS = 3;
const PARTITIONS = 256;

export async function measureProcesses(): Promise<Record<string, number>> {
  // The servers inherit it. It turns off their checks for the development of apps.
  process.env['NODE_ENV'] = 'production';
  const figures = new Map<string, number[]>();
  for (const [updates, load] of Object.entries(LOADS)) {
    const build = (folder: string): Promise<string> => bundle(load.source, join(folder, 'app'));
    const servers = { one: await Served.prepare(build), two: await Served.prepare(build) };
    try {
      servers.one.start('--log-level', 'warn');
      servers.two.start('--log-level', 'warn', '--processes', '2');
      await servers.two.until('the second process leads half of the partitions', async () =>
        (await servers.two.metric('oxbow_partitions_led')).get('a-2') === PARTITIONS / 2);
      for (let round = 0; round < ROUNDS; round++) {
        for (const [name, server] of Object.entries(servers)) {
          for (const [figure, value] of Object.entries(await measure(server, load))) {
            const key = `${name}.${figure}_${updates}_updates`;
            figures.set(key, [...figures.get(key) ?? [], value]);
          }
        }
      }
    } finally {
      await Promise.all(Object.values(servers).map((server) => server.end()));
    }
  }
  return Object.fromEntries([...figures].map(([key, values]) => [key, median(values)]));
}

async function measure(
  server: Served, { writers, connections }: typeof LOADS[keyof typeof LOADS],
): Promise<Record<string, number>> {
  const load = { url: server.url, what: 'commits', writers, connections, warmUpMs: 0 } as const;
  await runLoad({ ...load, measureMs: WARM_UP_MS });
  const before = await server.metric('process_cpu_seconds_total');
  const { count, elapsedMs } = await runLoad({ ...load, measureMs: MEASURE_MS });
  const after = await server.metric('process_cpu_seconds_total');
  const used = [...after].map(([process, seconds]) => seconds - (before.get(process) ?? 0));
  return {
    commits_per_s: count / elapsedMs * 1_000,
    cpu_us_per_commit_busiest_process: Math.max(...used) * 1e6 / count,
  };
}
