/**
 * What a mirror keeps in the team's database: a schema with a few small tables, and a trigger on
 * each table that it reads. The trigger notes the space and key of each changed row. A note has no
 * values, and there is no cursor, so a transaction that commits late is simply found later.
 */
import { OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import {
  causeOf, dollarQuoted, isAboutTable, literal, LOCK_WAIT_MS, READ_FORMATS, rowsOf, type Queries,
} from './database.js';
import { MIRROR_OPTIONS, readTablesOf, schemaOf, type InstallOptions } from './options.js';
import { blindSpotSql, isSameBody, listOf, namesSql, spaceSql, triggersOf, type Trigger } from './triggers.js';

/** With its pauses, the SQL tries for about ten seconds to get its locks. */
const ATTEMPTS = 20;
/**
 * 64 random bits tell the notes of one key apart. A sequence would change the writer's `lastval()`,
 * and `random()` would disturb a writer that has called `setseed`.
 */
const NOTE_NUMBER = 'pg_catalog.uuid_hash_extended(pg_catalog.gen_random_uuid(), 0)';

/** SQL that is true if a sequence numbers the notes, as the SQL of versions 0.4 and 0.5 has it. */
export const isOutdatedSql = (schema: string): string =>
  `exists (select from pg_attribute where attrelid = '${schema}.note'::regclass and attidentity <> '')`;

export const outdated = (schema: string): OxbowError => new OxbowError(
  'mirror-outdated',
  `An older version of Oxbow has set up the schema ${schema}. Its triggers change what lastval() returns, so your programs can get a wrong ID for a row that they insert. Run the SQL of mirrorSql(options) again, which keeps the changes that wait.`,
);

/**
 * Returns the SQL that installs a mirror, for your own migrations. Run it in one transaction, as
 * the owner of the tables. Run it again when `read` has other tables, or another `key`, `space` or
 * `parents`. It changes only what differs, and fails rather than make your queries wait for long.
 * `drop schema mirror_NAME cascade` removes all of it. Errors: `bad-mirror`.
 */
export function mirrorSql(options: InstallOptions): string {
  // Programs pass the same object to `mirror`.
  mustKnowOptions('mirrorSql', options, MIRROR_OPTIONS, 'bad-mirror');
  const schema = schemaOf(options?.name);
  const tables = readTablesOf(options);
  const triggers = tables.flatMap(([name, table]) => triggersOf(schema, name, table));
  const chains = tables.filter(([, { parents = [] }]) => parents.length > 0)
    .map(([, table]) => `perform ${spaceSql(table)} from ${table.table} limit 0;`);
  const placed = `-- The spaces in which Oxbow may have the rows that take their space from a parent.
create table if not exists ${schema}.placed (
  tab text collate "C", key text collate "C", space text collate "C", primary key (tab, key, space)
);
`;
  return `-- To remove the mirror: drop schema ${schema} cascade;
create schema if not exists ${schema};
-- The rows that have changed, and that the devices do not have yet.
create table if not exists ${schema}.note (
  space text collate "C", tab text collate "C", key text collate "C",
  n bigint default ${NOTE_NUMBER},
  at timestamptz not null default now(),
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
${chains.length > 0 ? placed : ''}create table if not exists ${schema}.state (
  direction text primary key, requests bigint not null default 0, token bigint not null default 0,
  basis text, planned timestamptz, compared timestamptz
);
insert into ${schema}.state select unnest(array['read', 'write']) except select direction from ${schema}.state;
insert into ${schema}.state (direction, planned) select 'installed', now()
  where not exists (select from ${schema}.state where direction = 'installed');
do ${dollarQuoted(installing(schema, triggers, chains))};
`;
}

/**
 * A statement that waits for a lock makes the team's later queries wait behind it. So all waits of
 * an attempt together are short, and an attempt that fails gives back its locks before the pause.
 * A migration that holds locks of its own gets one attempt, because it blocks others while it
 * waits.
 */
function installing(
  schema: string, triggers: readonly Trigger[], chains: readonly string[],
): string {
  const arrayOf = (text: (trigger: Trigger) => string): string => `array[${triggers.map(text).join(', ')}]::text[]`;
  return `
#variable_conflict use_column
declare
  functions text[] = ${arrayOf(({ name }) => literal(name))};
  tables text[] = ${arrayOf(({ table }) => literal(table))};
  keys text[] = ${arrayOf(({ key }) => literal(listOf(key)))};
  expressions text[] = ${arrayOf(({ expression }) => literal(expression))};
  words text[] = ${arrayOf((trigger) => `${namesSql(trigger)}::text`)};
  bodies text[] = ${arrayOf(({ body }) => dollarQuoted(body))};
  usual_path text = current_setting('search_path');
  usual_wait text = current_setting('lock_timeout');
  attempts int = case when exists (
    select from pg_locks join pg_class on oid = relation
    where pid = pg_backend_pid() and mode <> 'AccessShareLock' and relnamespace <> '${schema}'::regnamespace
      and relnamespace not in ('pg_catalog'::regnamespace, 'pg_toast'::regnamespace)
  ) then 1 else ${ATTEMPTS} end;
  target regclass; routine regprocedure; probe text; meaning text; tree text; problem text; busy text; one record;
begin
  perform set_config('lock_timeout', (1 + ${LOCK_WAIT_MS} * 2 / ${Math.max(2, triggers.length)})::text, true);
  for attempt in 1..attempts loop begin
    for i in 1..cardinality(functions) loop
      busy = tables[i];
      target = tables[i]::regclass;
${checking(schema)}
    end loop;
    ${chains.join('\n    ')}
    for i in 1..cardinality(functions) loop
      busy = tables[i];
      target = tables[i]::regclass;
${changing(schema)}
    end loop;
    busy = 'a table that is no longer mirrored';
    for routine in select oid from pg_proc where pronamespace = '${schema}'::regnamespace and prorettype = 'trigger'::regtype and proname <> all (functions) loop
      execute format('drop function %s cascade', routine);
    end loop;
    if ${isOutdatedSql(schema)} then
      busy = '${schema}.note';
      alter table ${schema}.note alter n drop identity;
      alter table ${schema}.note alter n set default ${NOTE_NUMBER};
    end if;
    busy = '${schema}.state';
${addingRecords(schema)}
    exit;
  exception when lock_not_available then
    if attempt = attempts then
      raise lock_not_available using message = format(
        'Cannot install the mirror, because a long transaction uses %s. Run this SQL again later, in a transaction of its own.', busy);
    end if;
    perform pg_sleep(0.3);
  end; end loop;
  perform set_config('lock_timeout', usual_wait, true);
end
`;
}

/**
 * Adds the table `written` for the roles that use the schema, with the records that a backend has
 * kept in `failure` so far. The function stops a tool that drops unknown tables at the first one.
 */
const addingRecords = (schema: string): string => `    if to_regclass('${schema}.written') is null then
      perform from ${schema}.state where direction = 'write' for update;
      -- What the mirror has last written to each of your rows.
      create table ${schema}.written (
        space text collate "C", tab text collate "C", key text collate "C", record text not null,
        primary key (space, tab, key)
      );
      for one in select privilege_type as what, case grantee when 0 then 'public' else grantee::regrole::text end as who
        from pg_class, aclexplode(coalesce(relacl, acldefault('r', relowner))) where oid = '${schema}.failure'::regclass loop
        execute format('grant %s on ${schema}.written to %s', one.what, one.who);
      end loop;
      with moved as (delete from ${schema}.failure where direction = 'written' returning space, tab, key, message)
      insert into ${schema}.written table moved;
    end if;
    if to_regproc('${schema}."needed by the mirror"') is null then
      create function ${schema}."needed by the mirror"(
        ${['note', 'failure', 'uncompared', 'state', 'written'].map((table) => `${schema}.${table}`).join(', ')}
      ) returns void language sql as '';
    end if;`;

/**
 * Refuses a table or a `space` for which the trigger would miss writes. A view shows what the
 * expression refers to. The trigger runs with the search path pg_catalog, so it must mean the same
 * there.
 */
const checking = (schema: string): string => `      probe = format('select (%s)::text as space, row(%s)::text as key', expressions[i], keys[i]);
      execute format('create view ${schema}.probe as %s from (select (null::%s).*) as "row"', probe, target);
      select ev_action into tree from pg_rewrite where ev_class = '${schema}.probe'::regclass;
      problem = coalesce(${blindSpotSql('target', 'words[i]::text[]')},
        (select format('\`space\` reads the table %s, whose changes the trigger cannot see. Use \`parents\`', found[1]::oid::regclass)
          from regexp_matches(tree, ':relid ([1-9][0-9]*)', 'g') found
          where found[1]::oid <> '${schema}.probe'::regclass limit 1),
        (select format('the result of %s may change while the row does not. Use \`parents\` to read another table, or declare the function immutable if it is', oid::regproc)
          from regexp_matches(tree, ':(?:op)?funcid ([0-9]+)', 'g') found join pg_proc on oid = found[1]::oid
          where provolatile = 'v' or provolatile = 's' and (pronamespace <> 'pg_catalog'::regnamespace
            or pronargs = 0 or proname in ('current_setting', 'age')) limit 1),
        case when tree like '%{SQLVALUEFUNCTION%' then '\`space\` depends on the time or on the session. Use only columns' end);
      perform set_config('search_path', 'pg_catalog, pg_temp', true);
      meaning = pg_get_viewdef('${schema}.probe');
      if problem is null then begin
        execute format('create or replace view ${schema}.probe as %s from (select (null::%s).*) as "row"', probe, target);
        if meaning <> pg_get_viewdef('${schema}.probe') then
          problem = '\`space\` depends on the search_path. Name functions, operators and types with their schema';
        end if;
        execute format('%s from %s as "row" limit 1', probe, target);
      exception
        when undefined_function or undefined_object or undefined_table then
          problem = format('\`space\` depends on the search_path (%s). Name functions, operators and types with their schema, also within functions', sqlerrm);
        -- The mirror reports a row that has no space, or a table that its role cannot read.
        when data_exception or raise_exception or insufficient_privilege then null;
      end; end if;
      perform set_config('search_path', usual_path, true);
      drop view ${schema}.probe;
      if problem is not null then
        raise feature_not_supported using message = format('Cannot mirror %s: %s.', target, problem);
      end if;`;

/**
 * A new body waits for the table's open transactions, because a comparison would not see the rows
 * that they have noted in the old way. PostgreSQL gives each new partition a copy of the trigger,
 * for which the table's owner must be allowed to execute the function. The condition is always
 * true, but lets `drop table note cascade` remove the trigger, which would fail every write.
 */
const changing = (schema: string): string => `      routine = to_regprocedure(format('${schema}.%I()', functions[i]));
      select ${isSameBody('prosrc', 'bodies[i]')} as has_body,
        cardinality(proconfig) = ${READ_FORMATS.length + 1} as has_settings into one from pg_proc where oid = routine;
      if one.has_body is not true then
        execute format('lock table %s in share row exclusive mode', target);
      end if;
      if (one.has_body and one.has_settings) is not true then
        execute format($$create or replace function ${schema}.%I() returns trigger language plpgsql security definer
          set search_path = pg_catalog, pg_temp ${READ_FORMATS.map((format) => `set ${format}`).join(' ')}
          as %L$$, functions[i], bodies[i]);
        routine = format('${schema}.%I()', functions[i]);
        execute format('revoke all on function %s from public', routine);
      end if;
      for one in select relowner::regrole as owner from pg_class
        where oid = target and relkind = 'p' and not has_function_privilege(relowner, routine, 'execute') loop
        execute format('grant execute on function %s to %s', routine, one.owner);
      end loop;
      for one in select tgname, tgrelid::regclass as place from pg_trigger
        where tgfoid = routine and tgparentid = 0 and (tgrelid <> target or tgqual is null) loop
        execute format('drop trigger %I on %s', one.tgname, one.place);
      end loop;
      if not exists (select from pg_trigger where tgfoid = routine and tgrelid = target) then
        execute format('create trigger %I after insert or update or delete on %s for each row when (%L::regclass is not null) execute function %s',
          '${schema} ' || functions[i], target, '${schema}.note', routine);
      end if;
      for one in select tgname, tgrelid::regclass as place from pg_trigger
        where tgfoid = routine and tgenabled not in ('O', 'A') loop
        execute format('alter table %s enable trigger %I', one.place, one.tgname);
      end loop;`;

/** Whether the table has this trigger as `mirrorSql` makes it, switched on in all partitions. */
export async function hasTrigger(
  db: Queries, schema: string, { table, body }: Trigger,
): Promise<boolean> {
  const found = await rowsOf(db, `
    select from pg_trigger t join pg_proc p on p.oid = t.tgfoid
    where t.tgrelid = to_regclass($1) and p.pronamespace = to_regnamespace($2) and ${isSameBody('p.prosrc', '$3')}
      and not exists (select from pg_trigger where tgfoid = p.oid and tgenabled not in ('O', 'A'))`,
  [table, schema, body]);
  return found.length > 0;
}

/** Errors: `mirror-not-installed`, and those of the connection. */
export async function mustBeInstalled(database: Queries, options: InstallOptions): Promise<void> {
  const schema = schemaOf(options.name);
  const tables = readTablesOf(options);
  const hasParents = tables.some(([, { parents = [] }]) => parents.length > 0);
  try {
    await database.query(`select from ${['note', 'failure', 'uncompared', 'state', ...(hasParents ? ['placed'] : [])]
      .map((table) => `${schema}.${table}`).join(', ')} limit 0`);
    for (const trigger of tables.flatMap(([name, table]) => triggersOf(schema, name, table))) {
      if (await hasTrigger(database, schema, trigger)) continue;
      throw notInstalled(schema, `the trigger on ${trigger.table} is missing, disabled, or made for other options`);
    }
  } catch (error) {
    throw isAboutTable(error) ? notInstalled(schema, causeOf(error)) : error;
  }
}

export const notInstalled = (schema: string, why: string): OxbowError => new OxbowError(
  'mirror-not-installed',
  `The mirror is not installed: ${why}. Run the SQL of mirrorSql(options), and let the mirror's role use the schema ${schema} and its tables.`,
);
