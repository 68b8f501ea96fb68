/** The real `Database`, as tests of the driver use it. */
import { inspect } from 'node:util';
import { expect, onTestFinished, vi } from 'vitest';
import type { SpaceId } from '@oxbow/sdk/internal';
import type { Batch, Fencing, Meta, Written } from '../database.js';
import { ask, commitOf, EMPTY, memberOf, rowOf } from '../laws/trial.js';
import { failureOf } from '../sql/failures.js';
import { SqlDatabase } from '../sql/sql-database.js';
import { readDatabaseUrl } from '../sql/url.js';
import type { PostgresServer } from './postgres-server.js';

export const PASSWORD = 's3cret:/@ü';
// reason: the text is a valid id.
export const SPACE = 'room' as SpaceId;

/** The database is closed when the test ends. */
export async function open(url: string, silenceMs?: number): Promise<SqlDatabase> {
  const database = await SqlDatabase.open(readDatabaseUrl(url, {}), { silenceMs });
  onTestFinished(() => new Promise<void>((done) => database.close(done)));
  return database;
}

export const metaOf = async (database: SqlDatabase): Promise<Meta> =>
  (await ask<{ meta: Meta }>((done) => database.meta(done))).meta;

/** Opens the database, and begins the term `term`. */
export async function joined(url: string, silenceMs?: number): Promise<SqlDatabase> {
  const database = await open(url, silenceMs);
  await ask<boolean>((done) => database.join(memberOf('term'), 0, done));
  return database;
}

/** Writes the batch with this number, once. By default it has one commit and one row. */
export function write(
  database: SqlDatabase, number: number, more: Partial<Batch> = {}, fencing: Partial<Fencing> = {},
): Promise<Written['kind']> {
  const batch = {
    ...EMPTY, commits: [commitOf(SPACE, number + 1, 1)], rows: [rowOf(SPACE, 'k', '["k",{}]')],
    ...more,
  };
  return new Promise((resolve, reject) => database.write(
    { term: 'term', batch: number, loans: [], timeline: undefined, highestUs: 1, ...fencing }, batch,
    (answer) => (answer.kind === 'done' ? resolve(answer.value.kind) : reject(answer.error))));
}

/** Returns `kind code: message`, after it has checked that nothing shows the password. */
export async function refusal(attempt: Promise<unknown>): Promise<string> {
  const { kind, error } = await attempt.then(() => expect.fail('It has succeeded.'), failureOf);
  expect(inspect(error, { depth: null, showHidden: true })).not.toContain('s3cret');
  return `${kind} ${error.code}: ${error.message}`;
}

/**
 * Returns the refusal of a batch that waits at a lock. It needs fake timers, and advances them when
 * the batch has waited for `silenceMs`. With real timers, a busy machine would also be silent.
 */
export async function overdueWrite(
  server: PostgresServer, database: SqlDatabase, silenceMs: number,
): Promise<string> {
  const since = new Date().toISOString();
  const refused = refusal(write(database, 0));
  await Promise.race([refused, server.admin(`do $$ begin
    while not exists (select from pg_stat_activity where wait_event_type = 'Lock'
      and query_start between '${since}' and clock_timestamp() - interval '${silenceMs} ms')
    loop perform pg_sleep(0.02), pg_stat_clear_snapshot(); end loop; end $$`)]);
  vi.advanceTimersByTime(silenceMs);
  return refused;
}
