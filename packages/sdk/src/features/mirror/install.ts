/**
 * What a mirror keeps in the team's database: a schema with four small tables, and a trigger on
 * each table that it reads. The trigger notes the space and key of each changed row. A note has no
 * values, and there is no cursor, so a transaction that commits late is simply found later.
 */
import { modelLimits } from '../../model/index.js';
import * as limits from '../../protocol/data/limits.js';
import { OxbowError } from '../../protocol/index.js';
import { causeOf, isAboutTable, quoted, rowsOf, type Database } from './database.js';
import {
  columnsOf, readTablesOf, schemaOf, type InstallOptions, type ReadTable,
} from './options.js';

/** A note whose table has this prefix says that the trigger has failed. Its key is the error. */
export const TRIGGER_FAILED = '!';

/** Longer texts are invalid anyway, and the index of the notes would refuse the team's write. */
export const spaceSql = ({ space }: ReadTable): string =>
  `left((${space})::text, ${limits.spaceCharsMax + 1}) collate "C"`;

/** JSON writes dates in one way, whatever the settings of the writer are. */
export const keySql = (parts: readonly string[]): string => `left(${parts.length === 1
  ? `to_jsonb(${parts.join()}) #>> '{}'` : `jsonb_build_array(${parts.join(', ')})::text`
}, ${modelLimits.keyCharsMax + 1}) collate "C"`;

export const keySqlOf = ({ key }: ReadTable): string => keySql(columnsOf(key).map(quoted));

/**
 * The handlers keep a changed column from failing the team's writes. After a change of its type, a
 * session keeps the old plan of the first statement, so the second one is planned anew. Neither
 * block writes, so they use up no transaction id.
 */
function triggerBody(schema: string, name: string, table: ReadTable): string {
  const placeOf = (row: string): string =>
    `(select array[${spaceSql(table)}, ${keySqlOf(table)}] from (select ${row}.*) as "row")`;
  const places = (operation: string, old: string, now: string): string => `select
      case when ${operation} <> 'INSERT' then ${placeOf(old)} end,
      case when ${operation} <> 'DELETE' then ${placeOf(now)} end`;
  const note = (place: string, prefix = ''): string =>
    `insert into ${schema}.note (tab, space, key) values ('${prefix}${name}', ${place});`;
  return `
#variable_conflict use_column
declare was text[]; now text[];
begin
  begin
    ${places('tg_op', 'old', 'new')}
    into was, now;
  exception when others then begin
    execute ${dollarQuoted(places('$1', '($2)', '($3)'))}
    into was, now using tg_op, old, new;
  exception when others then
    ${note("'', left(sqlerrm, 300)", TRIGGER_FAILED)}
    return null;
  end; end;
  if was[1] is not null and was[2] is not null then
    ${note('was[1], was[2]')}
  end if;
  if now[1] is not null and now[2] is not null and now is distinct from was then
    ${note('now[1], now[2]')}
  end if;
  return null;
end
`;
}

function dollarQuoted(text: string): string {
  let tag = '$body$';
  while (text.includes(tag)) tag = `$_${tag.slice(1)}`;
  return tag + text + tag;
}

/**
 * Returns the SQL that installs a mirror, for your own migrations. Run it in one transaction, as
 * the owner of the tables. Run it again when `read` has other tables, or another `key` or `space`.
 * `drop schema mirror_NAME cascade` removes all of it. Errors: `bad-mirror`.
 */
export function mirrorSql(options: InstallOptions): string {
  const schema = schemaOf(options?.name);
  const triggers = readTablesOf(options).map(([name, table]) => `
select ${spaceSql(table)}, ${keySqlOf(table)} from ${table.table} limit 0;
create function ${schema}.${quoted(name)}() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp
as ${dollarQuoted(triggerBody(schema, name, table))};
revoke all on function ${schema}.${quoted(name)}() from public;
create trigger ${quoted(`${schema} ${name}`)} after insert or update or delete on ${table.table}
for each row execute function ${schema}.${quoted(name)}();
`);
  return `-- To remove the mirror: drop schema ${schema} cascade;
create schema if not exists ${schema};
-- The rows that have changed, and that the devices do not have yet.
create table if not exists ${schema}.note (
  space text collate "C", tab text collate "C", key text collate "C",
  n bigint generated always as identity, at timestamptz not null default now(),
  primary key (space, tab, key, n)
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 5000);
-- What could not be copied. An empty space or key stands for all of them.
create table if not exists ${schema}.failure (
  direction text, space text collate "C", tab text collate "C", key text collate "C",
  code text not null, message text not null, since timestamptz not null default now(),
  primary key (direction, space, tab, key)
);
-- What the present comparison still has to look at.
create table if not exists ${schema}.uncompared (
  space text collate "C", tab text collate "C", keys text[] not null, primary key (space, tab)
);
create table if not exists ${schema}.state (
  direction text primary key, requests bigint not null default 0, token bigint not null default 0,
  basis text, planned timestamptz, compared timestamptz
);
insert into ${schema}.state values ('read'), ('write') on conflict do nothing;
do $$ declare former regprocedure; begin
  for former in select oid from pg_proc where pronamespace = '${schema}'::regnamespace loop
    execute format('drop function %s cascade', former);
  end loop;
end $$;
${triggers.join('')}`;
}

/** Whether the table has the trigger that `mirrorSql` makes now, and it is switched on. */
export async function hasTrigger(
  { pool, schema }: Database, name: string, table: ReadTable,
): Promise<boolean> {
  // Tools for migrations may change line ends and indentation.
  const found = await rowsOf(pool, `
    select from pg_trigger t join pg_proc p on p.oid = t.tgfoid
    where t.tgrelid = to_regclass($1) and t.tgenabled in ('O', 'A')
      and p.pronamespace = to_regnamespace($2)
      and regexp_replace(p.prosrc, '[[:space:]]+', ' ', 'g') = regexp_replace($3, '[[:space:]]+', ' ', 'g')`,
  [table.table, schema, triggerBody(schema, name, table)]);
  return found.length > 0;
}

/** Errors: `mirror-not-installed`, and those of the connection. */
export async function mustBeInstalled(database: Database, options: InstallOptions): Promise<void> {
  const { pool, schema } = database;
  try {
    await pool.query(`select from ${['note', 'failure', 'uncompared', 'state']
      .map((table) => `${schema}.${table}`).join(', ')} limit 0`);
    for (const [name, table] of readTablesOf(options)) {
      if (await hasTrigger(database, name, table)) continue;
      throw notInstalled(schema, `the trigger on ${table.table} is missing, disabled, or made for other options`);
    }
  } catch (error) {
    throw isAboutTable(error) ? notInstalled(schema, causeOf(error)) : error;
  }
}

export const notInstalled = (schema: string, why: string): OxbowError => new OxbowError(
  'mirror-not-installed',
  `The mirror is not installed: ${why}. Run the SQL of mirrorSql(options), and let the mirror's role use the schema ${schema} and its tables.`,
);
