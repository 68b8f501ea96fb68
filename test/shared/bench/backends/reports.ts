/**
 * Measures the processor time of one report over many spaces, beside PostgreSQL's `GROUP BY` over
 * the same rows as `jsonb`. Oxbow's figure is that of the server and of the caller together.
 */
import { deepStrictEqual } from 'node:assert';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { liveReport, runReport } from '@oxbow/sdk/backend';
import { memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import pg from 'pg';
import { Nodes } from '../../../servers/cluster/nodes.js';
import { bundle } from '../bundle.js';
import { MISSING, Postgres } from '../postgres.js';
import { startClock } from '../processor-time.js';
import { metricAt } from '../server-metrics.js';
import app, { ROOMS } from './reports-app.js';
import { scratch } from './served.js';

const ROWS = 1_000;
const CHANGED = 10;
const FILLED_AT_ONCE = 20;
const RUNS = 3;
const ALL = { spaces: 'team/*' };

type Figures = Record<string, number>;

export async function measureReports({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const spaces = isQuick ? 100 : 1_000;
  return { ...await ofOxbow(spaces), ...await ofPostgres(spaces) };
}

/** The hours are 1 to 4 in turn. */
function mustBeRight(hours: readonly number[], spaces: number): void {
  deepStrictEqual([hours.length, hours.reduce((sum, one) => sum + one, 0)], [ROOMS, 2.5 * ROWS * spaces]);
}

async function medianOf(measure: () => Promise<number>): Promise<number> {
  const all: number[] = [];
  for (let run = 0; run < RUNS; run++) all.push(await measure());
  return all.sort((a, b) => a - b)[RUNS >> 1] ?? NaN;
}

/** Writes the same rows into the first spaces. */
async function fill(replica: Replica<typeof app>, spaces: number, from: number, to: number): Promise<void> {
  let next = 0;
  await Promise.all(Array.from({ length: FILLED_AT_ONCE }, async () => {
    while (next < spaces) {
      const space = await replica.open(`team/${next++}`);
      await space.mutate.fill({ from, to }).until('decided');
      await space.close();
    }
  }));
}

async function ofOxbow(spaces: number): Promise<Figures> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'reports-'));
  const nodes = await Nodes.start({
    folder, app: await bundle('backends/reports-app.ts', folder), count: 1, isAlone: true,
    flags: ['--history', '1h'], env: { NODE_ENV: 'production' },
  });
  const connect = () =>
    openReplica({ app, storage: memory(), dev: false, sync: [server(nodes.urls, { token: 'dev:bench' })] });
  let replica = await connect();
  let at = 0;
  const timed = async (moment: number | 'now'): Promise<number> => {
    const [stop, before] = [startClock(nodes.pid(0) ?? NaN), process.cpuUsage()];
    const result = await runReport(replica, 'hours', { ...ALL, at: moment });
    const { user, system } = process.cpuUsage(before);
    mustBeRight([...result.values.values()], spaces);
    ({ at } = result);
    return (stop().allUs + user + system) / 1_000;
  };
  try {
    await fill(replica, spaces, 0, ROWS);
    await replica.close({ discard: true });
    // Otherwise the next start would first have to apply the rest of the log to the store.
    while (await metricAt(nodes.http(0, '/metrics'), 'oxbow_slots_unapplied') > 0) await sleep(200);
    await nodes.signal(0, 'SIGTERM');
    nodes.spawn(0);
    await nodes.ready();
    replica = await connect();
    const cold = await timed('now');
    const warm = await medianOf(() => timed('now'));

    const rounds = liveReport(replica, 'hours', { ...ALL, everyMs: 0 });
    await rounds.next();
    await fill(replica, CHANGED, ROWS, ROWS + 1);
    const { value: { mapped } } = await rounds.next();

    await fill(replica, spaces, ROWS, ROWS + 2);
    return {
      'oxbow.cold_cpu_ms': cold, 'oxbow.warm_cpu_ms': warm, 'oxbow.past_cpu_ms': await timed(at),
      'oxbow.live_changed': CHANGED, 'oxbow.live_mapped': mapped,
    };
  } finally {
    await replica.close({ discard: true });
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function ofPostgres(spaces: number): Promise<Figures> {
  // One process does all the work, so that its time is that of the query.
  const postgres = await Postgres.start(scratch, { settings: ['max_parallel_workers_per_gather=0'] });
  if (postgres === undefined) {
    console.error(MISSING);
    return {};
  }
  const client = new pg.Client(postgres.url);
  try {
    await client.connect();
    await client.query('create unlogged table booking (space text, value jsonb)');
    await client.query(`
      insert into booking select 'team/' || space, jsonb_build_object(
        'id', 'booking-' || i, 'room', 'room-' || i % $3::int, 'hours', 1 + i % 4, 'title', 'Meeting ' || i)
      from generate_series(0, $1::int - 1) as space, generate_series(0, $2::int - 1) as i`, [spaces, ROWS, ROOMS]);
    await client.query('vacuum analyze booking');
    const { rows: [backend] } = await client.query<{ pid: number }>('select pg_backend_pid() as pid');
    return {
      'postgres.cpu_ms': await medianOf(async () => {
        const stop = startClock(backend?.pid ?? NaN);
        const { rows } = await client.query<{ hours: number }>(`
          select value->>'room' as room, sum((value->'hours')::float8) as hours
          from booking where space like 'team/%' group by 1`);
        mustBeRight(rows.map(({ hours }) => hours), spaces);
        return stop().mainUs / 1_000;
      }),
    };
  } finally {
    await client.end();
    postgres.stop();
  }
}
