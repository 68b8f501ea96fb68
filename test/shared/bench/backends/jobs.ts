/**
 * Measures how fast one worker empties a queue of jobs that do nothing, on one server of Oxbow and
 * with pg-boss. Both sync the start and the end of each job to disk.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { work } from '@oxbow/sdk/backend';
import { fetchedPackages } from '../../../product/install/fetched-packages.js';
import { MISSING, Postgres } from '../postgres.js';
import { TEXT } from './app.js';
import { scratch, withNodes } from './served.js';

/** The version with which the figures in the manual were measured. */
const PG_BOSS = '10.4.2';
const AT_ONCE = [8, 100];
const ADDED_TOGETHER = 500;

/** Adds so many jobs, and returns how many ms it takes to work them off. */
type Drain = (jobs: number, atOnce: number) => Promise<number>;

interface Boss {
  start(): Promise<unknown>;
  stop(options: { graceful: boolean }): Promise<void>;
  createQueue(name: string): Promise<void>;
  insert(jobs: readonly { name: string; data: object }[]): Promise<unknown>;
  fetch(name: string, options: { batchSize: number }): Promise<{ id: string }[]>;
  complete(name: string, ids: readonly string[]): Promise<unknown>;
}

export async function measureJobs({ isQuick }: { readonly isQuick: boolean }): Promise<Record<string, number>> {
  const jobs = isQuick ? 1_000 : 5_000;
  const measure = async (name: string, drain: Drain): Promise<Record<string, number>> => {
    // Servers are slower when they have just started.
    await drain(jobs, 100);
    const figures: Record<string, number> = {};
    for (const atOnce of AT_ONCE) figures[`${name}.jobs_per_s_${atOnce}`] = jobs / await drain(jobs, atOnce) * 1_000;
    return figures;
  };
  return { ...await withOxbow((drain) => measure('oxbow', drain)), ...await withBoss((drain) => measure('pg-boss', drain)) };
}

const withOxbow = <R>(use: (drain: Drain) => Promise<R>): Promise<R> => withNodes(1, async (connect) => {
  const space = await (await connect()).open('jobs');
  return use(async (jobs, atOnce) => {
    for (let i = 0; i < jobs; i += ADDED_TOGETHER) await space.mutate.fill({ count: ADDED_TOGETHER }).until('decided');
    const stop = new AbortController();
    let left = jobs;
    const since = performance.now();
    await work(space, { mail: () => --left === 0 && stop.abort() }, { atOnce, signal: stop.signal });
    return performance.now() - since;
  });
});

async function withBoss<R>(use: (drain: Drain) => Promise<R>): Promise<R | undefined> {
  const modules = fetchedPackages(join(scratch, 'pg-boss'), { 'pg-boss': PG_BOSS });
  // reason: the part of pg-boss that is used here.
  const PgBoss = createRequire(`${modules}/`)('pg-boss') as new (url: string) => Boss;
  const postgres = await Postgres.start(scratch);
  if (postgres === undefined) {
    console.error(MISSING);
    return undefined;
  }
  const boss = new PgBoss(postgres.url);
  let queues = 0;
  try {
    await boss.start();
    return await use(async (jobs, batchSize) => {
      const name = `mail-${++queues}`;
      await boss.createQueue(name);
      await boss.insert(Array.from({ length: jobs }, () => ({ name, data: { text: TEXT } })));
      const since = performance.now();
      // Its own `work` would sleep between two batches. As in Oxbow, the next batch is fetched
      // while the last one is completed.
      let ids: string[] = [];
      do {
        const [batch] = await Promise.all([boss.fetch(name, { batchSize }), ids.length > 0 && boss.complete(name, ids)]);
        ids = batch.map(({ id }) => id);
      } while (ids.length > 0);
      return performance.now() - since;
    });
  } finally {
    await boss.stop({ graceful: false });
    postgres.stop();
  }
}
