/**
 * A mirror that is installed again, or under another name, has no records, so a row that the team
 * has deleted looks like one that was never copied. If a table has copied rows when the mirror
 * first runs, it is therefore *inherited* in all spaces that exist by then. Of the rows that it
 * lacks, only those that devices have written since the installation are inserted.
 *
 * Until a space is reviewed, `failure` has a row `inherited` for each such table.
 */
import { rowsOf, type Queries } from '../../base/database.js';
import { UNCHECKED } from '../../base/status.js';

/** The time of the installation, in ms since 1970, by the app's name of each inherited table. */
export type Inherited = ReadonlyMap<string, number>;

export async function noteInherited(
  db: Queries, schema: string, tables: readonly string[], spaces: readonly string[],
): Promise<void> {
  await db.query(`
    insert into ${schema}.failure (direction, space, tab, key, code, message, since)
    select 'inherited', space, tab, '', $3, '',
      coalesce((select planned from ${schema}.state where direction = 'installed'), now())
    from unnest($1::text[]) tab, unnest($2::text[]) space on conflict do nothing`, [tables, spaces, UNCHECKED]);
}

export async function inheritedIn(db: Queries, schema: string, space: string): Promise<Inherited> {
  const found = await rowsOf<{ tab: string; ms: string }>(db, `
    select tab, floor(extract(epoch from since) * 1000)::text as ms from ${schema}.failure
    where direction = 'inherited' and space = $1`, [space]);
  return new Map(found.map(({ tab, ms }) => [tab, Number(ms)]));
}
