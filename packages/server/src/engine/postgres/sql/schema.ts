/**
 * The tables of the engine, and how the first node creates them. Rows and commits are text, because
 * jsonb refuses U+0000 and lone surrogates, reorders fields and rewrites numbers.
 */
import { v7 as datedId } from 'uuid';
import { invariant, OxbowError } from '@oxbow/sdk/internal';
import { firstHistory } from '../../../space/ledger/history-ids.js';
import type { Lineage } from '../database.js';
import type { Connection } from './connection.js';
import { databaseError, failureOf, sqlStateOf } from './failures.js';

/** The version of the tables. */
export const LAYOUT = 1;
export const PARTITIONS = 1024;

/** A name as an identifier of SQL. */
export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

/** Which of PostgreSQL's own functions this database has, and lets this user call. */
export interface Probes {
  /** Without timelines, a failover that loses commits may go unnoticed. */
  readonly hasTimelines: boolean;
  readonly hasSystemId: boolean;
  readonly hasLockTimeout: boolean;
  /** A session can see what others wait for, and cancel their statements. */
  readonly hasActivity: boolean;
}

/** `pg_control_checkpoint` would still name the old timeline after a promotion. */
export const TIMELINE = 'left(pg_walfile_name(pg_current_wal_lsn()), 8)';
export const SYSTEM_ID = '(select system_identifier::text from pg_control_system())';
/** Holds until the end of the transaction. */
export const LOCK_TIMEOUT = "set_config('lock_timeout', '3s', true)";

export async function probe(connection: Connection): Promise<Probes> {
  const has = async (expression: string): Promise<boolean> => {
    // A failed statement would end the caller's transaction.
    const { isInTransaction } = connection;
    if (isInTransaction) await connection.query('savepoint probe');
    const works = await connection.query(`select ${expression}`).then(() => true, (error) => {
      if (failureOf(error).kind === 'passing') throw error;
      return false;
    });
    if (isInTransaction) await connection.query('rollback to savepoint probe');
    return works;
  };
  return {
    hasTimelines: await has(TIMELINE), hasSystemId: await has(SYSTEM_ID),
    hasLockTimeout: await has(LOCK_TIMEOUT),
    hasActivity: await has('wait_event_type, pg_cancel_backend(pid) from pg_catalog.pg_stat_activity where false'),
  };
}

/** A dump that is restored gives the table another object id, even in the same database. */
export async function presentLineage(
  connection: Connection, schema: string, { hasSystemId, hasTimelines }: Probes,
): Promise<Lineage> {
  const [found] = await connection.query<{ origin: string; timeline: string | null }>(
    `select ${hasSystemId ? SYSTEM_ID : "''"} || '/' || $1::text::regclass::oid::text as origin,
      ${hasTimelines ? TIMELINE : 'null'} as timeline`, [`${quoted(schema)}.commit`]);
  invariant(found !== undefined, 'a select without a table has a row');
  return { origin: found.origin, timeline: found.timeline ?? undefined };
}

/** `name`: the type of a text in a key. */
const tables = (s: string, name: string): string => String.raw`
  create table ${s}.meta (
    id int primary key, layout int not null, epoch bigint not null default 0,
    history text not null, origin text not null, timeline text, settings text,
    past_us bigint -- from when on the past is known; null if it is not kept
  );
  -- The own fence of a term has id = owner. The other fences guard lent spaces.
  create table ${s}.fence (
    id ${name} primary key, owner ${name} not null,
    batch bigint not null default 0, us bigint not null default 0,
    node text, address text, client_url text, version text
  );
  create table ${s}.partition (
    number int primary key, owner ${name},
    turn bigint not null default 0, us bigint not null default 0
  );
  create table ${s}.space (space ${name} primary key, deleted text, past_us bigint);
  create table ${s}.commit (
    space ${name}, csn bigint, us bigint not null, replica ${name} not null,
    line text not null, entry text not null, primary key (space, csn)
  );
  create table ${s}.row (
    space ${name}, tbl ${name}, key bytea, value text, primary key (space, tbl, key)
  );
  create table ${s}.ledger (
    space ${name}, replica ${name}, csn bigint not null, line text not null,
    primary key (space, replica)
  );
  create table ${s}.former (
    space ${name}, tbl ${name}, key bytea, until_us bigint, value text,
    primary key (space, tbl, key, until_us)
  );
  create index former_by_time on ${s}.former (until_us);
  -- What jsonb refuses becomes U+FFFD. Escaped backslashes go first, so that no text is taken
  -- for an escape. Tables with a dot are Oxbow's own, and have the private details of rejections.
  create view ${s}.rows as
  select space, tbl, key, parsed -> 1 as data, parsed -> 2 as meta from (
    select space, tbl, key, regexp_replace(
      replace(value, E'\\\\', E'\\u005c'), E'\\\\u(0000|d[89a-f][0-9a-f]{2})', E'\\\\ufffd', 'g'
    )::jsonb as parsed from ${s}.row where value is not null and tbl not like '.%'
  ) as present;`;

/** Free room lets most updates stay in their page and leave the index alone. */
const tuning = (s: string): string => `
  alter table ${s}.row set (fillfactor = 80);
  alter table ${s}.fence set (
    fillfactor = 20, autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000
  );`;

/**
 * `empty`: the schema is missing or has no tables. `foreign`: its tables are not ours.
 * `unfinished`: a restore has begun and not ended.
 */
export type SchemaState = 'empty' | 'foreign' | 'unfinished' | 'ready';

/** Errors: `database-layout-newer`, and those of the connection. */
export async function schemaState(connection: Connection, schema: string): Promise<SchemaState> {
  const found = await connection.query<{ name: string }>(
    `select c.relname as name from pg_catalog.pg_class c
    join pg_catalog.pg_namespace n on n.oid = c.relnamespace where n.nspname = $1`, [schema]);
  if (found.length === 0) return 'empty';
  const has = (table: string): boolean => found.some(({ name }) => name === table);
  if (!has('meta') || !has('fence')) return 'foreign';
  const [meta] = await connection.query<{ layout: number }>(
    `select layout from ${quoted(schema)}.meta`);
  if (meta === undefined) return 'unfinished';
  if (meta.layout <= LAYOUT) return 'ready';
  throw new OxbowError('database-layout-newer',
    `Cannot use the database ${connection.url.description}: a newer version of Oxbow has written ` +
    `it (layout ${meta.layout}; this version knows ${LAYOUT}). Update this program.`);
}

/** Errors: `database-schema-missing`, `database-schema-foreign`, `database-schema-unfinished`. */
export async function mustBeReady(connection: Connection, schema: string): Promise<void> {
  const state = await schemaState(connection, schema);
  const { url } = connection;
  const start = `Cannot use the database ${url.description}: the schema ${quoted(schema)}`;
  if (state === 'empty') {
    throw databaseError(
      'database-schema-missing', url, `the schema ${quoted(schema)} is missing or empty`);
  }
  if (state === 'foreign') {
    throw new OxbowError('database-schema-foreign', `${start} has tables that are not Oxbow's. ` +
      'Oxbow needs a schema of its own: name another one with ?schema=NAME in the URL.');
  }
  if (state === 'unfinished') {
    throw new OxbowError('database-schema-unfinished', `${start} is from a restore that has not ` +
      'finished. Wait for the restore. If it has failed, restore again.');
  }
}

/** Nodes refuse these tables until `finishSchema` has run. */
export async function createTables(connection: Connection, schema: string): Promise<void> {
  const s = quoted(schema);
  const [found] = await connection.query<{ has_schema: boolean; version: string }>(
    `select exists (select 1 from pg_catalog.pg_namespace where nspname = $1) as has_schema,
      version() as version`, [schema]);
  const isPostgres = found?.version.startsWith('PostgreSQL') === true;
  // `if not exists` would need the right to create schemas even if this one exists.
  await connection.query((found?.has_schema === true ? '' : `create schema ${s};`) +
    (isPostgres ? tables(s, 'text collate "C"') + tuning(s) : tables(s, 'text')));
}

/** Makes the schema ready, with a new history. */
export async function finishSchema(
  connection: Connection, schema: string, history: string,
): Promise<void> {
  const s = quoted(schema);
  const lineage = await presentLineage(connection, schema, await probe(connection));
  await connection.query(
    `with partitions as (
      insert into ${s}.partition (number) select generate_series(0, ${PARTITIONS - 1}) returning 1
    )
    insert into ${s}.meta (id, layout, history, origin, timeline)
    values (1, ${LAYOUT}, $1, $2, $3)`,
    [history, lineage.origin, lineage.timeline]);
}

/** How PostgreSQL says that another transaction has created the same thing first. */
export const CREATED_BY_ANOTHER = ['23505', '42P06', '42P07', '42710'];

/** Creates the schema if it is missing or empty. Any number of nodes may do so at once. */
export async function ensureSchema(connection: Connection, schema: string): Promise<void> {
  if (await schemaState(connection, schema) === 'empty') {
    try {
      await connection.transaction(async () => {
        await createTables(connection, schema);
        await finishSchema(connection, schema, firstHistory(datedId()));
      });
    } catch (error) {
      if (!CREATED_BY_ANOTHER.includes(sqlStateOf(error) ?? '')) throw error;
    }
  }
  await mustBeReady(connection, schema);
}
