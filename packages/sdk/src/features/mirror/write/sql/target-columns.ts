/** What the mirror must know about the columns and constraints of a table that it writes. */
import { quoted, rowsOf, type Queries } from '../../base/database.js';
import { columnsOf, type WriteTable } from '../../base/options.js';

export interface Column {
  readonly name: string;
  /** It stays when the column is renamed, and is never used again in its table. */
  readonly number: number;
  /** As SQL, like `default`. */
  readonly type: string;
  readonly default: string | null;
  readonly hasConstantDefault: boolean;
  readonly isNumber: boolean;
  /** It is a string type or JSON. */
  readonly isText: boolean;
  /** A foreign key refers to it. */
  readonly isReferenced: boolean;
  /** The names of the unique and exclusion indexes that use it, also those of partitions. */
  readonly indexes: readonly string[];
  /**
   * The least and the greatest value of the sequence that fills it, if its values must be unique.
   */
  readonly sequence: readonly [string, string] | null;
}

export interface ForeignKey {
  readonly name: string;
  /** As SQL, and spelled like the `relation` of that table. */
  readonly parent: string;
  readonly columns: readonly string[];
  readonly parentColumns: readonly string[];
  /** Whether the mirror's role may do that with all rows of the parent. */
  readonly mayRead: boolean;
  readonly mayLock: boolean;
}

export interface Description {
  readonly relation: string;
  readonly oid: string;
  readonly columns: readonly Column[];
  readonly foreignKeys: readonly ForeignKey[];
  /** The unique indexes that have exactly the columns of `key`. */
  readonly keyIndexes: readonly { readonly name: string; readonly isDeferrable: boolean }[];
}

export async function describe(db: Queries, table: WriteTable): Promise<Description> {
  const names = (relation: string, numbers: string): string => `array(
    select (select attname::text from pg_attribute where attrelid = ${relation} and attnum = number) from unnest(${numbers}) number)`;
  const [found] = await rowsOf<{ json: string }>(db, `
    select json_build_object(
      'relation', $1::regclass::text, 'oid', $1::regclass::oid::text, 'columns', array(${COLUMNS}),
      'foreignKeys', array(
        select json_build_object(
          'name', conname, 'parent', confrelid::regclass::text,
          'columns', ${names('conrelid', 'conkey')}, 'parentColumns', ${names('confrelid', 'confkey')},
          'mayRead', may_read, 'mayLock', may_read and has_any_column_privilege(confrelid, 'update'))
        from pg_constraint, lateral (
          select has_schema_privilege(relnamespace, 'usage') and has_table_privilege(oid, 'select')
            and not row_security_active(oid) as may_read from pg_class where oid = confrelid offset 0) parent
        where conrelid = $1::regclass and contype = 'f' and conparentid = 0 and convalidated),
      'keyIndexes', array(
        select json_build_object('name', indexrelid::regclass::text, 'isDeferrable', not indimmediate)
        from pg_index, lateral (select ${names('indrelid', '(indkey::int2[])[:indnkeyatts - 1]')} as names offset 0) key
        where indrelid = $1::regclass and indisunique and indisvalid and indpred is null
          and names <@ $3::text[] and names @> $3::text[]))::text as json`,
  [table.table, table.spaceColumn, columnsOf(table.key)]);
  // reason: the statement builds this object.
  return JSON.parse(found?.json ?? '') as Description;
}

/** Says why the table's key cannot tell the rows of the devices apart, if that is so. */
export function flawOf(
  { keyIndexes }: Description, { key }: WriteTable,
): readonly [why: string, cure: string] | undefined {
  if (keyIndexes.length === 0) {
    return [`no unique constraint has exactly the columns (${columnsOf(key).join(', ')})`, 'Add one, or correct `key`'];
  }
  // Two keys that are equal for PostgreSQL must fail in the statement that can name their row.
  const deferrable = keyIndexes.find(({ isDeferrable }) => isDeferrable);
  return deferrable
    && [`the constraint ${deferrable.name} of its key is deferrable`, 'Replace it by one that is not deferrable'];
}

/**
 * The team's rows have null in `spaceColumn` ($2), so an index with this column keeps them apart.
 */
const COLUMNS = `
    with indexes as (
      select (select relname from pg_class where oid = indexrelid) as name, array(
        select attname from pg_attribute where attrelid = indrelid and (attnum = any (indkey) or attnum in (
          select refobjsubid from pg_depend
          where classid = 'pg_class'::regclass and objid = indexrelid and refobjid = indrelid))) as columns
      from pg_index where (indisunique or indisexclusion)
        and indrelid = any (array(select relid::oid from pg_partition_tree($1::regclass)) || $1::regclass::oid)
    )
    select json_build_object(
      'name', attname, 'number', attnum, 'type', format_type(atttypid, atttypmod), 'default', pg_get_expr(adbin, adrelid),
      'hasConstantDefault', pg_get_expr(adbin, adrelid) ~ '^(''.*''(::[^()]+)?|[0-9.]+|true|false)$',
      'isNumber', typcategory = 'N',
      'isText', typcategory = 'S' or array[atttypid, typbasetype] && array['json'::regtype, 'jsonb'::regtype]::oid[],
      'isReferenced', exists (select from pg_constraint where confrelid = attrelid and attnum = any (confkey)),
      'indexes', array(select name from indexes where attname = any (columns)),
      'sequence', (
        select array[seqmin, seqmax]::text[] from pg_sequence
        where exists (select from indexes where attname = any (columns) and $2 <> all (columns)) and seqrelid in (
          select refobjid from pg_depend where classid = 'pg_attrdef'::regclass and objid = d.oid
          union select objid from pg_depend
          where refclassid = 'pg_class'::regclass and refobjid = attrelid and refobjsubid = attnum and deptype = 'i')
        limit 1))
    from pg_attribute join pg_type t on t.oid = atttypid
    left join pg_attrdef d on adrelid = attrelid and adnum = attnum
    where attrelid = $1::regclass and attnum > 0 and not attisdropped`;

/**
 * SQL for values that no other row has in this column, to be tried in order. PostgreSQL refuses
 * those that do not fit the column's type or constraints. `at` is another number for each row.
 */
export function parkingValues(column: Column, table: string, at: string): string[] {
  const { name, type, isReferenced } = column;
  const [most, least] = ['max', 'min'].map((end) => `(select ${end}(${quoted(name)}) from ${table})`);
  const random = `md5(random()::text || ${at})`;
  // A row that follows to null by `on update cascade` refers to nothing, so it would stay there.
  const none = isReferenced ? [] : ['null'];
  return [...none, `${most} + ${at}::int`, `${least} - ${at}::int`, `${most} + ${at} * interval '1 second'`, random, "'empty'"]
    .map((value) => `(${value})::${type}`);
}
