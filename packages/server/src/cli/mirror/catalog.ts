/** Reads the columns and keys of a team's tables from PostgreSQL's catalog. */
import { OxbowError } from '@oxbow/sdk/protocol';
import type { Connection } from '../../engine/postgres/sql/connection.js';

export interface Column {
  readonly name: string;
  /** The name as SQL. */
  readonly sql: string;
  /** The name of the base type, or of the elements' type. */
  readonly type: string;
  readonly isArray: boolean;
  /** The elements of the array have a domain, so the mirror does not convert them. */
  readonly hasDomainElements: boolean;
  readonly isComposite: boolean;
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
          'name', attname, 'sql', quote_ident(attname), 'type', e.typname, 'isArray', t.typcategory = 'A',
          'hasDomainElements', e.typtype = 'd', 'isComposite', e.typtype = 'c', 'isNullable', not attnotnull,
          'labels', array(select enumlabel from pg_enum where enumtypid = e.oid order by enumsortorder)
        ) order by attnum)
        from pg_attribute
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
