/**
 * Keeps the generation (files/generation.ts) of a database whose files lie outside of it. The table
 * is made at the first write. It is optional, so the layout keeps its number.
 */
import type { DataPlace } from '../../../drivers/files/generation-places.js';
import type { Connection } from './connection.js';
import { sqlStateOf } from './failures.js';
import type { Lane } from './lane.js';
import { CREATED_BY_ANOTHER, quoted } from './schema.js';
import { MARK } from './statements.js';

export function generationTable(lane: Pick<Lane, 'run'>, schema: string): DataPlace {
  const table = `${quoted(schema)}.files_generation`;
  // A restored dump has another origin. A database made from a template differs only in its oid.
  const site = `(select m.origin || '/' || d.oid::text from ${quoted(schema)}.meta m, pg_catalog.pg_database d
    where d.datname = current_database())`;
  const exists = async (connection: Connection): Promise<boolean> => {
    const [found] = await connection.query<{ made: boolean }>(
      `${MARK} select to_regclass($1) is not null as made`, [table]);
    return found?.made === true;
  };
  return {
    read: () => lane.run(async (connection) => {
      if (!await exists(connection)) return undefined;
      const [row] = await connection.query<{ generation: number; elsewhere: boolean }>(
        `${MARK} select generation, site is distinct from ${site} as elsewhere from ${table}`);
      return row && { generation: row.generation, isElsewhere: row.elsewhere };
    }),
    write: (generation) => lane.run(async (connection) => {
      if (!await exists(connection)) {
        await connection.query(
          `create table ${table} (id int primary key, generation bigint not null, site text not null)`,
        ).catch((error: unknown) => {
          if (!CREATED_BY_ANOTHER.includes(sqlStateOf(error) ?? '')) throw error;
        });
      }
      await connection.query(
        `${MARK} insert into ${table} as known values (1, $1, ${site}) on conflict (id) do update
        set generation = greatest(known.generation, excluded.generation), site = excluded.site`,
        [generation]);
    }),
  };
}
