/**
 * A space has no index in the database, so reading one would scan the whole table. The *plan* of a
 * comparison scans each table once, and stores its keys by space in `uncompared`. No transaction
 * covers two tables, so that the mirror never holds one table's lock while it waits for another.
 */
import { attempt, dollarQuoted, literal, quoted, type Queries } from '../base/database.js';
import { columnsOf } from '../base/options.js';
import { scanInRanges } from '../base/ranges.js';
import type { Run } from '../base/run.js';
import type { Source } from './source.js';
import type { TableStates } from './table-states.js';
import { keySqlOf, listOf, spaceSql } from '../base/triggers.js';

/** A row of `uncompared` with this table says that Oxbow has the space. */
export const IN_OXBOW = '';
/**
 * A row of `uncompared` with this space names a table that was locked when its turn came. The
 * comparison does not end, and is repeated when the table is free. No row has so long a space.
 */
export const POSTPONED = 'postponed'.padEnd(200, '.');

export async function makePlan(
  run: Run, sources: TableStates, fingerprint: string, inOxbow: readonly string[],
): Promise<void> {
  const { database, home } = run;
  const { schema } = database;
  // If this process ends or another one interferes, the fingerprint stays wrong, and the plan is
  // repeated.
  const unfinished = `planning ${home.entropy.id()}`;
  const [working, postponed] = [[...sources.working], sources.waiting];
  await database.transaction('bulk', async (db) => {
    await db.query(`update ${schema}.state set basis = $1 where direction = 'read'`, [unfinished]);
    await db.query(`delete from ${schema}.uncompared`);
  });
  for (const [name, source] of working) {
    // Each range gets rows of its own, because appending to an array would copy it every time.
    const prefix = `${unfinished} ${name} `;
    let ranges = 0;
    const done = await sources.guard(name, () => scanInRanges(run, source.table, (db, isInRange) =>
      storeKeys(db, schema, source, { tab: prefix + String(ranges++), isInRange }))
      .then(() => true));
    await database.transaction('bulk', (db) => db.query(`
      with ranges as (delete from ${schema}.uncompared where starts_with(tab, $1) returning space, keys)
      insert into ${schema}.uncompared select space, $2, array_agg(distinct key collate "C") from ranges, unnest(keys) key
      where exists (select from ${schema}.state where direction = 'read' and basis = $3) group by space
      on conflict (space, tab) do update set keys = excluded.keys`, [prefix, name, unfinished]));
    if (done === undefined && !sources.stopped.has(name)) postponed.push(name);
  }
  await database.transaction('bulk', async (db) => {
    await db.query(`
      insert into ${schema}.uncompared
      select unnest($1::text[]), $2, '{}'::text[] union select $3, unnest($4::text[]), '{}' union
      select space, tab, '{}' from ${schema}.failure where direction = 'read' and code = 'mirror-row-invalid'
      on conflict do nothing`, [inOxbow, IN_OXBOW, POSTPONED, postponed]);
    await db.query(
      `update ${schema}.state set basis = $1, planned = now() where direction = 'read' and basis = $2`,
      [fingerprint, unfinished]);
  });
}

async function storeKeys(
  db: Queries, schema: string, { table }: Source,
  { tab, isInRange }: { readonly tab: string; readonly isInRange: string },
): Promise<void> {
  const store = (placed: string): string => `
    insert into ${schema}.uncompared
    select space, ${literal(tab)}, array_agg(key) from ${placed} as placed (space, key)
    where space is not null and key is not null group by space`;
  const failure = await attempt(
    db, () => db.query(store(`(select ${spaceSql(table)}, ${keySqlOf(table)} from ${table.table} where ${isInRange} offset 0)`)));
  if (failure === undefined) return;
  // `space` fails for some row, so go row by row. Such a row gets the empty space, where the
  // forwarder reports it.
  const values = columnsOf(table.key).map((column) => `"this row".${quoted(column)}`);
  await db.query(`do ${dollarQuoted(`
    #variable_conflict use_column
    declare "this row" record; "all spaces" text[] = '{}'; "all keys" text[] = '{}'; "its space" text;
    begin
      for "this row" in select ${listOf(table.key)}, ${keySqlOf(table)} as "its key" from ${table.table} where ${isInRange} loop
        begin
          select ${spaceSql(table)} into "its space" from ${table.table} where (${listOf(table.key)}) = (${values.join()});
        exception when others then
          if sqlstate in ('55P03', '40P01') then raise; end if;
          "its space" = '';
        end;
        "all spaces" = array_append("all spaces", "its space");
        "all keys" = array_append("all keys", "this row"."its key");
      end loop;
      ${store('unnest("all spaces", "all keys")')};
    end`)}`);
}
