/**
 * Records are filed under the name of their SQL table, so they must follow when `table` changes.
 * Otherwise the rows that the team has deleted would look as if they had never been copied. Only
 * a *new* table, which the mirror has never used and which has no copied rows, gets a first copy.
 *
 * The first space that is copied makes a new table look used, so `state` remembers the answer.
 */
import { attempt, isAboutTable, quoted, rowsOf, type Queries } from '../../base/database.js';
import type { Place } from './changes.js';
import { tabOf, type Records, type SpaceRecord } from './records.js';

interface KnownTable {
  readonly table: string;
  readonly oid: string | null;
  /** How it relates to the table before it. The mirror has returned to a `former` one. */
  readonly kind: 'same' | 'copy' | 'new' | 'former';
  /** The OIDs of the tables that the mirror has left for another one, by their names. */
  readonly left?: Readonly<Record<string, string | null>> | undefined;
}

/** Version 0.7 has named its tables only in the origin, so call this before that is replaced. */
export async function adoptTables(db: Queries, schema: string): Promise<void> {
  // A name that the role cannot look up is reported when its table is written.
  await attempt(db, () => db.query(`
    insert into ${schema}.state (direction, basis)
    select 'table ' || (one ->> 0), json_build_object('table', one ->> 1, 'kind', 'same',
      'oid', (select oid from pg_class where oid = to_regclass(one ->> 1) and relkind in ('r', 'p')))
    from ${schema}.state, json_array_elements(case when direction = 'write' and basis like '[%' then basis::json -> 3 end) one
    on conflict do nothing`), isAboutTable);
}

/** Returns the space's record, which no longer names a former table of this place. */
export async function followRename(
  { db, records }: { readonly db: Queries; readonly records: Records },
  schema: string, place: Place, before: SpaceRecord | undefined,
): Promise<SpaceRecord | undefined> {
  const { kind, left } = await identify(db, schema, place);
  const former = before?.tables.find((tab) => tab.startsWith(`${place.name} `));
  if (before === undefined || former === undefined || former === tabOf(place)) return before;
  const tables = before.tables.filter((tab) => tab !== former);
  // A table to which the mirror returns has missed some changes, and its own records say which.
  // Only they reveal one that was left under 0.7, or before a restore from a dump.
  const mayBeFormer = kind === 'copy' && left?.[place.table.table] === undefined;
  const isFormer = kind === 'former' || (mayBeFormer && (await records.ofRows(place)).size > 0);
  if (!isFormer) await records.deleteAll(place.space, tabOf(place));
  if (!isFormer && kind !== 'new') {
    await records.copy(former, place);
    tables.push(tabOf(place));
  }
  if (kind === 'same') await records.deleteAll(place.space, former);
  await records.putSpaces([[place.space, { ...before, tables }]]);
  return { ...before, tables };
}

async function identify(db: Queries, schema: string, place: Place): Promise<KnownTable> {
  const [{ table, spaceColumn }, direction] = [place.table, `table ${place.name}`];
  const [found] = await rowsOf<{ oid: string; json: string | null }>(db, `
    select $1::regclass::oid::text as oid, (select basis from ${schema}.state where direction = $2) as json`, [table, direction]);
  // reason: only this file writes that row.
  const known = JSON.parse(found?.json ?? 'null') as KnownTable | null;
  const oid = found?.oid ?? null;
  if (known?.table === table && known.oid === oid) return known;
  let next: KnownTable = { table, oid, kind: 'same', left: known?.left };
  if (known !== null && known.oid !== null && known.oid !== oid) {
    const copied = await rowsOf(db, `select from ${table} where ${quoted(spaceColumn)} is not null limit 1`);
    const kind = known.left?.[table] === oid ? 'former' : copied.length > 0 ? 'copy' : 'new';
    // If only the OID has changed, a restore may have changed those of the other tables as well.
    const left = known.table === table ? {} : { ...known.left, [known.table]: known.oid };
    next = { table, oid, kind, left };
  }
  await db.query(`
    insert into ${schema}.state as stored (direction, basis) values ($1, $2)
    on conflict (direction) do update set basis = $2 where stored.basis = $3`,
  [direction, JSON.stringify(next), found?.json]);
  // Another space may have been faster.
  return identify(db, schema, place);
}
