/** What the mirror must know about the columns of a table that it writes. */
import { quoted, rowsOf, type Queries } from './database.js';
import type { WriteTable } from './options.js';

export interface Column {
  readonly name: string;
  /** As SQL, like `default`. */
  readonly type: string;
  readonly default: string | null;
  readonly hasConstantDefault: boolean;
  readonly isNumber: boolean;
  /** It is a string type or JSON. */
  readonly isText: boolean;
  /** The names of the unique and exclusion indexes that use it, also those of partitions. */
  readonly indexes: readonly string[];
  /**
   * The least and the greatest value of the sequence that fills it, if its values must be unique.
   */
  readonly sequence: readonly [string, string] | null;
}

/**
 * The team's rows have null in `spaceColumn`, so an index that has this column keeps them apart.
 */
export async function columnsIn(
  db: Queries, { table, spaceColumn }: WriteTable,
): Promise<Column[]> {
  const found = await rowsOf<{ json: string }>(db, `
    with indexes as (
      select (select relname from pg_class where oid = indexrelid) as name, array(
        select attname from pg_attribute where attrelid = indrelid and (attnum = any (indkey) or attnum in (
          select refobjsubid from pg_depend
          where classid = 'pg_class'::regclass and objid = indexrelid and refobjid = indrelid))) as columns
      from pg_index where (indisunique or indisexclusion)
        and indrelid = any (array(select relid::oid from pg_partition_tree($1::regclass)) || $1::regclass::oid)
    )
    select json_build_object(
      'name', attname, 'type', format_type(atttypid, atttypmod), 'default', pg_get_expr(adbin, adrelid),
      'hasConstantDefault', pg_get_expr(adbin, adrelid) ~ '^(''.*''(::[^()]+)?|[0-9.]+|true|false)$',
      'isNumber', typcategory = 'N',
      'isText', typcategory = 'S' or array[atttypid, typbasetype] && array['json'::regtype, 'jsonb'::regtype]::oid[],
      'indexes', array(select name from indexes where attname = any (columns)),
      'sequence', (
        select array[seqmin, seqmax]::text[] from pg_sequence
        where exists (select from indexes where attname = any (columns) and $2 <> all (columns)) and seqrelid in (
          select refobjid from pg_depend where classid = 'pg_attrdef'::regclass and objid = d.oid
          union select objid from pg_depend
          where refclassid = 'pg_class'::regclass and refobjid = attrelid and refobjsubid = attnum and deptype = 'i')
        limit 1))::text as json
    from pg_attribute join pg_type t on t.oid = atttypid
    left join pg_attrdef d on adrelid = attrelid and adnum = attnum
    where attrelid = $1::regclass and attnum > 0 and not attisdropped`, [table, spaceColumn]);
  // reason: the statement builds these objects.
  return found.map(({ json }) => JSON.parse(json) as Column);
}

/**
 * SQL for values that no other row has in this column, to be tried in order. PostgreSQL refuses
 * those that do not fit the column's type or constraints. `at` is another number for each row.
 */
export function parkingValues({ name, type }: Column, table: string, at: string): string[] {
  const [most, least] = ['max', 'min'].map((end) => `(select ${end}(${quoted(name)}) from ${table})`);
  const random = `md5(random()::text || ${at})`;
  return ['null', `${most} + ${at}::int`, `${least} - ${at}::int`, `${most} + ${at} * interval '1 second'`, random, "'empty'"]
    .map((value) => `(${value})::${type}`);
}
