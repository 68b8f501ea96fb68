/**
 * Scans one of the team's tables in ranges of keys, each in a short transaction. One statement over
 * the whole table would make a migration wait, and all of the team's queries behind the migration.
 */
import { isTimeout, literal, quoted, rowsOf, type Queries } from './database.js';
import { columnsOf, type ReadTable } from './options.js';
import type { Run } from './run.js';

const ROWS = { first: 2_000, min: 500, max: 50_000 };
const RANGE_MS = 100;

type Keyed = Pick<ReadTable, 'table' | 'key'>;

interface Bound {
  /** The columns of the index with their types. If these change, the scan begins again. */
  readonly order: string;
  readonly values: string;
}

/** Calls `use` with a condition for each range. A row can be in more than one. */
export async function scanInRanges(
  { database, home: { clock } }: Run, keyed: Keyed,
  use: (db: Queries, isInRange: string) => Promise<unknown>,
): Promise<void> {
  let after: Bound | undefined;
  for (let rows = ROWS.first, isLast = false; !isLast;) {
    const began = clock.now();
    try {
      after = await database.transaction('read', async (db) => {
        const { isInRange, last } = await nextRange(db, keyed, after, rows);
        await use(db, isInRange);
        return last;
      });
      isLast = after === undefined;
      if (clock.now() - began < RANGE_MS) rows = Math.min(ROWS.max, Math.ceil(rows * 1.5));
      else if (rows > ROWS.min) rows >>= 1;
    } catch (error) {
      if (!isTimeout(error) || rows === 1) throw error;
      rows >>= 1;
    }
  }
}

/** The ranges follow a unique index of the key, whose columns may have another order than `key`. */
async function nextRange(
  db: Queries, { table, key }: Keyed, after: Bound | undefined, rows: number,
): Promise<{ isInRange: string; last?: Bound | undefined }> {
  // This locks the table, so the catalog stays as it is.
  await db.query(`select from ${table} limit 0`);
  const columns = await rowsOf<{ name: string; type: string }>(db, `
    select attname as name, format_type(atttypid, atttypmod) as type from unnest((
      select (indkey::int2[])[:indnkeyatts - 1] from pg_index
      where indrelid = $1::regclass and indisunique and indisvalid and indpred is null
        and (indkey::int2[])[:indnkeyatts - 1] <@ array(
          select attnum from pg_attribute where attrelid = indrelid and attname = any ($2))
      order by indisprimary desc, indexrelid limit 1)) with ordinality as key (number, at)
    join pg_attribute on attrelid = $1::regclass and attnum = number order by at`, [table, columnsOf(key)]);
  if (columns.length === 0) return { isInRange: 'true' };
  const [order, names] = [JSON.stringify(columns), columns.map(({ name }) => quoted(name))];
  const isLater = after?.order === order ? `(${names.join()}) > (${after.values})` : 'true';
  const [found] = await rowsOf<Record<string, string>>(db, `
    select ${names.map((name) => `${name}::text`).join()} from (
      select ${names.join()} from ${table} where ${isLater} and (${names.join()}) is not null
      order by ${names.join()} offset ${rows - 1} limit 1) last`);
  if (found === undefined) return { isInRange: isLater };
  const values = columns.map(({ name, type }) => `${literal(found[name] ?? '')}::${type}`).join();
  return { isInRange: `${isLater} and (${names.join()}) <= (${values})`, last: { order, values } };
}
