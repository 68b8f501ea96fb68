/** What operators see of a mirror. All of it is in the database, so any process can ask. */
import { causeOf, isAboutTable, rowsOf, type Pool, type Queries } from './database.js';
import { notInstalled } from './install.js';
import { schemaOf } from './options.js';

/** A row, a space or a table that the mirror cannot copy. */
export interface MirrorFailure {
  readonly direction: 'read' | 'write';
  /** The app's name of the table. Empty if the whole space waits. */
  readonly table: string;
  /** Empty if the whole table is stopped. */
  readonly space: string;
  /** Empty if the cause is not one row. */
  readonly key: string;
  readonly code: string;
  /** The cause and the cure. */
  readonly message: string;
}

/** What `mirrorStatus` returns. */
export interface MirrorStatus {
  /** How many changes of the database have not reached Oxbow yet. */
  readonly waitingNotes: number;
  /** The age of the oldest one, from the start of its transaction. 0 if none waits. */
  readonly oldestNoteMs: number;
  /** How many rows, spaces and tables cannot be copied now. */
  readonly failed: number;
  /** The oldest 100 of these. */
  readonly failures: readonly MirrorFailure[];
  /** When the last comparison ended, in ms since 1970. Null before the first one. */
  readonly comparedAt: number | null;
  /** How many spaces the present comparison has left. */
  readonly uncomparedSpaces: number;
}

/**
 * Reads the state of the mirror `name` from the database, also while no backend runs. Errors:
 * `mirror-not-installed`, `bad-mirror`, and those of the pool.
 *
 * @example
 * const { oldestNoteMs, failed } = await mirrorStatus(pool, 'erp');
 */
export async function mirrorStatus(pool: Pick<Pool, 'query'>, name: string): Promise<MirrorStatus> {
  const schema = schemaOf(name);
  const [found] = await rowsOf<{ status: string }>(pool, `
    select json_build_object(
      'waitingNotes', count(*),
      'oldestNoteMs', greatest(0, round(extract(epoch from now() - min(at)) * 1000)),
      'failed', (select count(*) from ${schema}.failure),
      'failures', (select coalesce(json_agg(f), '[]') from (
        select direction, tab as "table", space, key, code, message from ${schema}.failure
        order by since, space, tab, key limit 100) f),
      'comparedAt', (select round(extract(epoch from compared) * 1000) from ${schema}.state
        where direction = 'read'),
      'uncomparedSpaces', (select count(distinct space) from ${schema}.uncompared)
    )::text as status from ${schema}.note`).catch((error: unknown) => {
    throw isAboutTable(error) ? notInstalled(schema, causeOf(error)) : error;
  });
  // reason: the statement returns one row with these fields.
  return JSON.parse(found?.status ?? '') as MirrorStatus;
}

export async function noteFailures(
  db: Queries, schema: string, failures: readonly MirrorFailure[],
): Promise<void> {
  if (failures.length === 0) return;
  const fields = ['direction', 'space', 'table', 'key', 'code', 'message'] as const;
  await db.query(`
    insert into ${schema}.failure (direction, space, tab, key, code, message)
    select distinct on (1, 2, 3, 4) * from unnest(${fields.map((_, at) => `$${at + 1}::text[]`).join()})
    on conflict (direction, space, tab, key) do update set code = excluded.code, message = excluded.message`,
  fields.map((field) => failures.map((failure) => failure[field].replaceAll('\0', '\\0'))));
}
