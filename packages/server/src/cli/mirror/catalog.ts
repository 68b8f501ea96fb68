/** Reads the columns and keys of a team's tables from PostgreSQL's catalog. */
import { OxbowError } from '@oxbow/sdk/internal';
import type { Connection } from '../../engine/postgres/sql/connection.js';

const SAMPLE_ROWS = 100_000;

export interface Column {
  readonly name: string;
  /** The name as SQL. */
  readonly sql: string;
  /** The name of the base type, or of the elements' type. */
  readonly type: string;
  /** How many dimensions its values have. 0 means that it is not an array. */
  readonly dimensions: readonly number[];
  /** The elements of the array have a domain, so the mirror does not convert them. */
  readonly hasDomainElements: boolean;
  /** It is a composite type, or an extension gives it a form in JSON, as hstore and PostGIS do. */
  readonly isStructured: boolean;
  readonly isNullable: boolean;
  /** The values of an enum. */
  readonly labels: readonly string[];
}

export interface Table {
  readonly name: string;
  /** With its schema, as SQL. */
  readonly sql: string;
  readonly key: readonly string[];
  readonly columns: readonly Column[];
}

/** A name means itself, with or without its schema. Errors: `config-invalid`. */
export async function readTable(connection: Connection, name: string): Promise<Table> {
  const [found] = await connection.query<{ json: string }>(`
    select json_build_object(
      'name', c.relname, 'sql', format('%I.%I', n.nspname, c.relname),
      'key', (
        select json_agg(attname order by array_position(key, attnum)) from pg_attribute, (
          select (indkey::int2[])[:indnkeyatts - 1] as key from pg_index
          where indrelid = c.oid and indisunique and indpred is null and (indkey::int2[])[:indnkeyatts - 1]
            <@ array(select attnum from pg_attribute where attrelid = c.oid and attnotnull)
          order by indisprimary desc, indnkeyatts, indexrelid limit 1
        ) best where attrelid = c.oid and attnum = any (key)),
      'columns', (
        select json_agg(json_build_object(
          'name', attname, 'sql', quote_ident(attname), 'type', e.typname,
          'dimensions', array[case when t.typcategory = 'A' then greatest(attndims, t0.typndims, 1) else 0 end],
          'hasDomainElements', e.typtype = 'd', 'isNullable', not attnotnull,
          'isStructured', e.typtype = 'c' or exists (
            select from pg_cast where castsource = e.oid and casttarget = 'json'::regtype and castmethod = 'f'),
          'labels', array(select enumlabel from pg_enum where enumtypid = e.oid order by enumsortorder)
        ) order by attnum)
        from pg_attribute
        join pg_type t0 on t0.oid = atttypid
        join pg_type t on t.typtype <> 'd' and t.oid = any (array(
          with recursive base (oid) as (
            select atttypid union select typbasetype from pg_type join base using (oid)
          ) select oid from base))
        join pg_type e on e.oid = case when t.typcategory = 'A' then t.typelem else t.oid end
        where attrelid = c.oid and attnum > 0 and not attisdropped)
    )::text as json
    from pg_class c join pg_namespace n on n.oid = c.relnamespace
    where c.relkind in ('r', 'p') and (
      $1::text in (n.nspname || '.' || c.relname, format('%I.%I', n.nspname, c.relname))
      or ($1::text in (c.relname::text, quote_ident(c.relname)) and pg_table_is_visible(c.oid)))`, [name]);
  if (found === undefined) {
    throw new OxbowError('config-invalid', `The database has no table '${name}'. Write it as SCHEMA.TABLE, with its capitals. A view cannot be mirrored.`);
  }
  // reason: the statement builds this object.
  const table = JSON.parse(found.json) as Omit<Table, 'key'> & { key: string[] | null };
  if (table.key !== null) return { ...table, key: table.key };
  throw new OxbowError('config-invalid', `The table ${table.sql} has no key. Give it a primary key, or a unique index on columns that are not null.`);
}

/** PostgreSQL does not enforce the declared dimensions of an array, so this looks at some rows. */
export async function withDimensions(connection: Connection, table: Table): Promise<Table> {
  const columns: Column[] = [];
  for (const column of table.columns) {
    const found = column.dimensions.includes(0) ? [] : await connection.query<{ count: string }>(`
      select distinct count::text from (
        select array_ndims(${column.sql}) as count from ${table.sql} limit $1) sample where count is not null`, [SAMPLE_ROWS]);
    const dimensions = new Set([...column.dimensions, ...found.map(({ count }) => Number(count))]);
    columns.push({ ...column, dimensions: [...dimensions].sort() });
  }
  return { ...table, columns };
}

export interface ForeignKey {
  readonly foreignKey: readonly string[];
  /** The parent with its schema, as SQL. */
  readonly table: string;
  readonly key: readonly string[];
  readonly isNullable: boolean;
}

/** A partitioned table may declare its foreign keys only on its partitions, so these count, too. */
export async function readForeignKeys(
  connection: Connection, table: string,
): Promise<ForeignKey[]> {
  const names = (numbers: string, relation: string): string => `array(
    select attname from unnest(${numbers}) with ordinality as one (number, at)
    join pg_attribute on attrelid = ${relation} and attnum = number order by at)`;
  const found = await connection.query<{ json: string }>(`
    select distinct jsonb_build_object(
      'foreignKey', ${names('conkey', 'conrelid')}, 'key', ${names('confkey', 'confrelid')},
      'table', format('%I.%I', nspname, relname),
      'isNullable', exists (select from pg_attribute where attrelid = conrelid and attnum = any (conkey) and not attnotnull)
    )::text as json
    from pg_constraint join pg_class parent on parent.oid = confrelid join pg_namespace n on n.oid = relnamespace
    where contype = 'f' and conparentid = 0
      and conrelid = any (array(select relid::oid from pg_partition_tree($1::text::regclass)) || $1::text::regclass::oid)
    order by 1`, [table]);
  // reason: the statement builds these objects.
  return found.map(({ json }) => JSON.parse(json) as ForeignKey);
}
