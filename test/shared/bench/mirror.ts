/** The mirror beside a plain reader of logical replication, on the same PostgreSQL. */
import { EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { mirrorSql, mirrorStatus } from '@oxbow/sdk/mirror';
import pg from 'pg';
import { randomFor } from '../../chance.js';
import { optionsFor, TABLES } from '../../features/mirror/app.js';
import { Site } from '../../features/mirror/site.js';
import { startClock } from './processor-time.js';
import { median, quantile } from './statistics.js';

type Figures = Record<string, number>;

const ROWS_PER_SPACE = 2_500;
const INSTALL = mirrorSql(optionsFor('shop'));

export async function measureMirror({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const rows = isQuick ? 2_500 : 50_000;
  return {
    ...await withProducts(rows, (site, pool) => measureCost(site, pool, isQuick ? 1 : 7)),
    ...await withProducts(rows, async (site, pool) => ({
      ...named('small', await firstCopy(site, pool, rows)), ...await measureDelay(site, pool, isQuick ? 20 : 200),
    })),
    ...await withProducts(10 * rows, async (site, pool) => named('large', await firstCopy(site, pool, 10 * rows))),
  };
}

const named = (name: string, figures: Figures): Figures =>
  Object.fromEntries(Object.entries(figures).map(([figure, value]) => [`${name}.${figure}`, value]));

async function withProducts(rows: number, use: (site: Site, pool: pg.Pool) => Promise<Figures>): Promise<Figures> {
  const settings = { wal_level: 'logical', shared_buffers: '256MB' };
  const site = await Site.start({ postgres: { settings }, env: { NODE_ENV: 'production' } });
  try {
    const pool = site.pool();
    await site.postgres.admin('alter role oxbow replication');
    await pool.query(`${TABLES}
      insert into products select i, i % ${rows / ROWS_PER_SPACE}, 'Product number ' || i || ' with a usual name', i
      from generate_series(1, ${rows}) i;
      create publication products for table products; analyze products`);
    return await use(site, pool);
  } finally {
    await site.close();
  }
}

/** `heard` gets each commit. */
async function readLogically(url: string, heard: () => void): Promise<{ pid: number; end: () => Promise<void> }> {
  // reason: the types of pg lack this option.
  const client = new pg.Client({ connectionString: url, replication: 'database' } as pg.ClientConfig);
  await client.connect();
  const { rows: [{ pid } = { pid: 0 }] } = await client.query<{ pid: number }>('select pg_backend_pid() as pid');
  await client.query(`CREATE_REPLICATION_SLOT reader_${pid} TEMPORARY LOGICAL pgoutput`);
  client.connection.on('copyData', ({ chunk }: { chunk: Buffer }) => {
    // The header of WAL data has 25 bytes.
    if (chunk.toString('latin1', 0, 1) === 'w' && chunk.toString('latin1', 25, 26) === 'C') heard();
  });
  let isEnded = false;
  const streaming = client
    .query(`START_REPLICATION SLOT reader_${pid} LOGICAL 0/0 (proto_version '1', publication_names 'products')`)
    .catch((error: unknown) => {
      if (!isEnded) throw error;
    });
  const end = async (): Promise<void> => {
    isEnded = true;
    await Promise.all([client.end(), streaming]);
  };
  return { pid, end };
}

/** The three cases take turns, so that the state of the table and of the machine is alike. */
async function measureCost(site: Site, pool: pg.Pool, rounds: number): Promise<Figures> {
  const client = await pool.connect();
  const { rows: [{ pid } = { pid: 0 }] } = await client.query<{ pid: number }>('select pg_backend_pid() as pid');
  const samples = new Map<string, number[]>();
  for (let round = 0; round < rounds; round++) {
    for (const name of ['plain', 'oxbow', 'logical']) {
      await client.query(name === 'oxbow' ? INSTALL : 'drop schema if exists mirror_shop cascade');
      await client.query('vacuum products');
      let unheard = 0;
      const reader = name === 'logical' ? await readLogically(site.postgres.url, () => unheard--) : undefined;
      const measure = async (figure: string, statements: number, run: (at: number) => Promise<pg.QueryResult>) => {
        const clocks = (reader === undefined ? [pid] : [pid, reader.pid]).map(startClock);
        let rows = 0;
        unheard = reader === undefined ? 0 : statements;
        for (let at = 1; at <= statements; at++) rows += (await run(at)).rowCount ?? 0;
        while (unheard > 0) await sleep(5);
        const us = clocks.reduce((sum, clock) => sum + clock().mainUs, 0) / rows;
        samples.set(`${name}.${figure}`, [...samples.get(`${name}.${figure}`) ?? [], us]);
      };
      await measure('single_us', 2_000, (id) => client.query('update products set cents = cents + 1 where id = $1', [id]));
      await measure('bulk_us', 1, () => client.query('update products set cents = cents + 1'));
      await reader?.end();
    }
  }
  client.release();
  return Object.fromEntries([...samples].map(([figure, values]) => [figure, median(values)]));
}

/** The time includes the start of the backend. */
async function firstCopy(site: Site, pool: pg.Pool, rows: number): Promise<Figures> {
  await pool.query(INSTALL);
  const [began, server] = [performance.now(), startClock(site.nodes.pid(0) ?? 0)];
  const child = await site.startBackend({ LEASE_MS: '10000', NODE_OPTIONS: '--max-old-space-size=128' }, console.error);
  const { pid = 0 } = child;
  const backend = startClock(pid);
  const isDone = `select from mirror_shop.state
    where direction = 'read' and compared is not null and (select min(space) from mirror_shop.note) is null`;
  while ((await pool.query(isDone)).rowCount === 0) {
    if (!child.connected) throw new Error('The backend has ended.');
    await sleep(50);
  }
  const figures = {
    ms: performance.now() - began, backend_us: backend().allUs / rows, server_us: server().allUs / rows,
    backend_mb: Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024,
  };
  const reader = await site.connect('reader', { 'shop/*': 'r' });
  const last = await reader.read([`shop/${rows / ROWS_PER_SPACE - 1}`], (tx) =>
    tx.in(`shop/${rows / ROWS_PER_SPACE - 1}`).product.scan().count());
  if (last !== ROWS_PER_SPACE || (await mirrorStatus(pool, 'shop')).failed > 0) throw new Error('The copy is incomplete.');
  return figures;
}

async function measureDelay(site: Site, pool: pg.Pool, count: number): Promise<Figures> {
  const shop = await (await site.connect('ann', { 'shop/*': 'r' })).open('shop/0');
  const id = await shop.read((tx) => tx.product.scan().first()?.id ?? 0);
  const events = new EventEmitter();
  const live = shop.live((tx) => tx.product.get(id)?.cents);
  live.subscribe(() => void (live.get(), events.emit('oxbow', performance.now())));
  live.get();
  const reader = await readLogically(site.postgres.url, () => events.emit('logical', performance.now()));
  const delays = { oxbow: new Array<number>(), logical: new Array<number>() };
  const random = randomFor('pauses');
  for (let at = 0; at < count; at++) {
    const began = performance.now();
    await Promise.all([
      ...Object.entries(delays).map(async ([name, all]) => all.push(Number((await once(events, name))[0]) - began)),
      pool.query('update products set cents = cents + 1 where id = $1', [id]),
    ]);
    // A write may come at any moment between two looks of the mirror.
    await sleep(50 + random.uint32() % 100);
  }
  await reader.end();
  return Object.fromEntries(Object.entries(delays).flatMap(([name, all]) =>
    [[`${name}.delay_p50_ms`, median(all)], [`${name}.delay_p90_ms`, quantile(all, 0.9)]]));
}
