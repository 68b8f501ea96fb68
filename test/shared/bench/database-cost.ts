/**
 * Measures the processor time that PostgreSQL needs for a commit, beside a plain insert of 200
 * bytes. Both are prepared, and come in batches of the same size. A commit has 750 bytes and
 * replaces a row of 230, in one of 1,000 spaces. Linux only.
 */
import { randomBytes } from 'node:crypto';
import type { SpaceId } from '@oxbow/sdk/internal';
import type { Batch, Lineage, Written } from '../../../packages/server/src/engine/postgres/database.js';
import { ask, commitOf, memberOf, rowOf } from '../../../packages/server/src/engine/postgres/laws/trial.js';
import { Connection } from '../../../packages/server/src/engine/postgres/sql/connection.js';
import { SqlDatabase } from '../../../packages/server/src/engine/postgres/sql/sql-database.js';
import { readDatabaseUrl } from '../../../packages/server/src/engine/postgres/sql/url.js';
import { textArray } from '../../../packages/server/src/engine/postgres/sql/values.js';
import { TABLE } from './postgres.js';
import { startClock } from './processor-time.js';
import { median } from './statistics.js';

const SPACES = 1_000;
const ROUNDS = 7;
/** Commits in a batch, and batches in a round. */
const SIZES = [[1, 300], [64, 100], [512, 20]] as const;

const text = (chars: number): string => randomBytes(chars / 2).toString('hex');

export async function measureDatabaseCost(url: string): Promise<Record<string, number>> {
  const database = await SqlDatabase.open(readDatabaseUrl(`${url}?schema=cost`));
  const plain = await Connection.open(database.url);
  try {
    const write = await writerOf(database);
    const insert = (size: number): Promise<unknown> => plain.query(
      'insert into kv (v) select unnest($1::text[])',
      [textArray(Array.from({ length: size }, () => text(200)))], { name: 'insert' });
    await plain.query(TABLE);
    await write(SPACES);
    const [pids] = await plain.query<{ plain: number; postgres: number }>(
      `select pg_backend_pid() as plain, pid as postgres from pg_stat_activity
      where query like '%"cost".commit (%' and pid <> pg_backend_pid()`);
    if (pids === undefined) throw new Error('The process that writes the batches was not found.');
    const metrics: Record<string, number> = {};
    for (const [size, batches] of SIZES) {
      const usedUs = { plain: [] as number[], postgres: [] as number[] };
      for (let round = 0; round < ROUNDS; round++) {
        for (const [peer, run] of [['plain', insert], ['postgres', write]] as const) {
          const stop = startClock(pids[peer]);
          for (let batch = 0; batch < batches; batch++) await run(size);
          usedUs[peer].push(stop().mainUs / batches / size);
        }
      }
      const [plainUs, commitUs] = [median(usedUs.plain), median(usedUs.postgres)];
      metrics[`plain.database_cpu_us_${size}`] = plainUs;
      metrics[`postgres.database_cpu_us_${size}`] = commitUs;
      metrics[`postgres.database_cpu_to_plain_${size}`] = commitUs / plainUs;
    }
    return metrics;
  } finally {
    await plain.close();
    await new Promise<void>((done) => database.close(done));
  }
}

/** The result writes one commit to each of the next `size` spaces. */
async function writerOf(database: SqlDatabase): Promise<(size: number) => Promise<void>> {
  await ask<boolean>((done) => database.join(memberOf('term'), 0, done));
  const { timeline } = (await ask<{ present: Lineage }>((done) => database.meta(done))).present;
  let [batches, commits] = [0, 0];
  return async (size) => {
    const made = Array.from({ length: size }, () => commits++).map((number) => ({
      // reason: the name is a valid id.
      ...commitOf(`space-${number % SPACES}` as SpaceId, Math.floor(number / SPACES) + 1, number),
      line: text(110), entry: text(640),
    }));
    const batch: Batch = {
      commits: made, former: [], rows: made.map(({ space }) => rowOf(space, 'key', text(230))),
    };
    const fencing = { term: 'term', batch: batches++, loans: [], timeline, highestUs: commits };
    const { kind } = await ask<Written>((done) => database.write(fencing, batch, done));
    if (kind !== 'written') throw new Error('A batch was fenced.');
  };
}
