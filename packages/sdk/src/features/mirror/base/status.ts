/** What operators see of a mirror. All of it is in the database, so any process can ask. */
import type { OxbowError } from '../../../protocol/index.js';
import {
  causeOf, isAboutTable, literal, type Database, type Pool, type Queries,
} from './database.js';
import { isOutdatedSql, notInstalled, outdated } from './install.js';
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
  /**
   * The age of the oldest commit of Oxbow that the database may lack. 0 if none waits. While no
   * backend works, it is the time since the database was last known to have all commits.
   */
  readonly oldestCommitMs: number;
  /** How many rows, spaces and tables cannot be copied now. */
  readonly failed: number;
  /** The oldest 100 of these. */
  readonly failures: readonly MirrorFailure[];
  /** When the last comparison ended, in ms since 1970. Null before the first one. */
  readonly comparedAt: number | null;
  /** How many spaces are still to be compared, after a restore also those with `write` tables. */
  readonly uncomparedSpaces: number;
}

/** A working backend confirms this often that no commit waits. */
export const HEARTBEAT_MS = 5_000;
/** The code of a row in `failure` that is only a reminder for the mirror itself. */
export const UNCHECKED = 'unchecked';
/** The operator gives a failure this code to let the mirror go on. */
export const CONFIRMED = 'confirmed';
export const KEPT = 'mirror-rows-kept';

/**
 * Reads the state of the mirror `name` from the database, even while no backend is running.
 *
 * Errors: `mirror-not-installed`, `bad-mirror`, and whatever the pool throws.
 *
 * @example
 * ```ts
 * const { oldestNoteMs, failed } = await mirrorStatus(pool, 'erp');
 * ```
 */
export async function mirrorStatus(pool: Pick<Pool, 'query'>, name: string): Promise<MirrorStatus> {
  const schema = schemaOf(name);
  const { code, message } = outdated(schema);
  // A serializable read of the notes could make the transactions of the team's writers fail.
  const results = await pool.query(`
    set transaction isolation level read committed;
    with failure as (
      select * from ${schema}.failure where code <> '${UNCHECKED}'
      union all select 'read', '', '', '', '${code}', ${literal(message)}, '-infinity' where ${isOutdatedSql(schema)}
    ), behind as (
      select compared as since from ${schema}.state where direction = 'lag'
        and (planned is null or planned < now() - ${3 * HEARTBEAT_MS} * interval '1 ms')
      -- The feed's lag leaves out a space that has gone back, because its cursor moves on.
      union all select since from failure where direction = 'doubt'
    )
    select json_build_object(
      'waitingNotes', count(*),
      'oldestNoteMs', ${msSince('min(at)')},
      'oldestCommitMs', ${msSince('(select min(since) from behind)')},
      'failed', (select count(*) from failure),
      'failures', (select coalesce(json_agg(f), '[]') from (
        select case direction when 'read' then 'read' else 'write' end as direction, tab as "table", space,
          case tab when '' then '' else key end as key, code, message
        from failure order by since, space, tab, key limit 100) f),
      'comparedAt', (select round(extract(epoch from compared) * 1000) from ${schema}.state
        where direction = 'read'),
      'uncomparedSpaces', (select count(*) from (select space from ${schema}.uncompared union (
        select space from ${schema}.failure where direction = 'doubt' except select space from failure)) spaces)
    )::text as status from ${schema}.note`).catch((error: unknown) => {
    throw isAboutTable(error) ? notInstalled(schema, causeOf(error)) : error;
  });
  // reason: two statements have two results, and the last has one row.
  const { status } = [results].flat().at(-1)?.rows[0] as { status: string };
  // reason: the statement builds these fields.
  return JSON.parse(status) as MirrorStatus;
}

const msSince = (moment: string): string => `greatest(0, round(extract(epoch from now() - ${moment}) * 1000))`;

/**
 * The failure of one of the mirror's loops, as a row in `failure`. Such a row has no table, and its
 * key is the name of the loop, which the status leaves out.
 */
export class Trouble {
  readonly #database: Database;
  readonly #place: Omit<MirrorFailure, 'code' | 'message'>;
  /** An earlier process may have left the row. */
  #mayBeNoted = true;

  constructor(database: Database, direction: MirrorFailure['direction'], loop: string) {
    this.#database = database;
    this.#place = { direction, table: '', space: '', key: loop };
  }

  async note({ code, message }: OxbowError): Promise<void> {
    this.#mayBeNoted = true;
    await noteFailures(this.#database, this.#database.schema, [{ ...this.#place, code, message }]);
  }

  async clear(): Promise<void> {
    if (!this.#mayBeNoted) return;
    await this.#database.query(`
      delete from ${this.#database.schema}.failure where direction = $1 and space = '' and tab = '' and key = $2`,
    [this.#place.direction, this.#place.key]);
    this.#mayBeNoted = false;
  }
}

/** The status shows all directions but `read` as `write`. A confirmation is not overwritten. */
export async function noteFailures(
  db: Queries, schema: string, failures: readonly Record<keyof MirrorFailure, string>[],
): Promise<void> {
  if (failures.length === 0) return;
  const fields = ['direction', 'space', 'table', 'key', 'code', 'message'] as const;
  await db.query(`
    insert into ${schema}.failure (direction, space, tab, key, code, message)
    select distinct on (1, 2, 3, 4) * from unnest(${fields.map((_, at) => `$${at + 1}::text[]`).join()})
    on conflict (direction, space, tab, key) do update set code = excluded.code, message = excluded.message
    where (failure.code, excluded.code) <> ('${CONFIRMED}', '${KEPT}')`,
  fields.map((field) => failures.map((failure) => failure[field].replaceAll('\0', '\\0'))));
}
