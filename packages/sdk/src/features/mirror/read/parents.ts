/**
 * Rows that take their space from a parent. Their triggers read no other table, so they note only
 * keys. This file turns such *unplaced* notes into ordinary ones:
 *
 * 1. The note of a parent becomes a note for each of its present descendants.
 * 2. The note of a row becomes one for its present space, and one for each space that it may have
 *    left. The parents that led there may be gone, so the table `placed` remembers these spaces.
 *
 * A row enters `placed` before it is sent to a space, and leaves it after its deletion there.
 */
import { modelLimits } from '../../../model/index.js';
import { ANY_PLAN, bisect, BY_INDEX, NO_TIMEOUT, rowsOf, type Queries } from '../base/database.js';
import { fieldsOf, type Note } from './notes.js';
import type { ReadTable } from '../base/options.js';
import type { Source } from './source.js';
import { keySqlOf, listOf, notedKeySql, spaceSql, unplacedTab } from '../base/triggers.js';

export const unplacedTabs = (name: string, { parents = [] }: ReadTable): string[] =>
  (parents.length === 0 ? [] : [name, ...parents].map((_, level) => unplacedTab(name, level)));

/**
 * Call this in the snapshot in which the notes are then read, so that an order and its lines arrive
 * together. Returns false if it could not follow a note, so that a comparison is needed.
 */
export async function placeNotes(
  db: Queries, schema: string, source: Source, limit: number,
): Promise<boolean> {
  const { table, shape: { name } } = source;
  let isComplete = true;
  for (let level = source.keyTypes.length - 1; level > 0; level--) {
    const { keys, at } = await take(db, schema, unplacedTab(name, level), limit);
    if (keys.length === 0) continue;
    isComplete &&= keys.every((key) => key.length <= modelLimits.keyCharsMax);
    // A parent can have any number of descendants, and their foreign key may lack an index.
    await db.query(`${ANY_PLAN}; ${NO_TIMEOUT}`);
    await bisect(db, keys, (part) => db.query(`
      insert into ${schema}.note (space, tab, key, at)
      select '', $2, ${keySqlOf(table)}, $3::timestamptz from ${table.table} where ${descendsSql(source, level)}`,
    [part, unplacedTab(name, 0), at]), () => (isComplete = false));
    await db.query(BY_INDEX);
  }
  const { keys, at } = await take(db, schema, unplacedTab(name, 0), limit);
  const note = (part: readonly string[], presentSpace: string): Promise<unknown> => db.query(`
    insert into ${schema}.note (space, tab, key, at)
    select space, $2, "noted key", $3::timestamptz from unnest($1::text[]) "noted key", lateral (
      select space from ${schema}.placed where tab = $2 and key = "noted key" union ${presentSpace}
    ) found where space is not null`, [part, name, at]);
  // A row whose `space` fails is noted in the empty space, where the forwarder reports it.
  await bisect(
    db, keys, (part) => note(part, `select ${spaceSql(table)} from ${table.table} where ${source.isNoted}`),
    (key) => note([key], "select ''"));
  return isComplete;
}

export async function hasUnplaced(
  db: Queries, schema: string, tabs: readonly string[],
): Promise<boolean> {
  const found = await rowsOf(db, `select from ${schema}.note where space = '' and tab = any ($1) limit 1`, [tabs]);
  return found.length > 0;
}

/** Deletes the first notes of a kind. Returns their keys, and the time of the oldest. */
async function take(db: Queries, schema: string, tab: string, limit: number) {
  const taken = await rowsOf<{ key: string; at: string }>(db, `
    with taken as (
      delete from ${schema}.note where ctid = any (array(
        select ctid from ${schema}.note where space = '' and tab = $1 order by key, n limit $2))
      returning key, at
    ) select key, (select min(at) from taken)::text as at from taken`, [tab, limit]);
  return { keys: [...new Set(taken.map(({ key }) => key))], at: taken[0]?.at };
}

/** True for the rows whose chain leads to one of the keys in `$1`, even if that parent is gone. */
function descendsSql({ table: { parents = [] }, keyTypes }: Source, level: number): string {
  const noted = `select ${notedKeySql(keyTypes[level] ?? []).join()} from unnest($1::text[]) "noted key"`;
  return parents.slice(0, level).reduceRight((inner, { foreignKey, table, key }, at) =>
    `(${listOf(foreignKey)}) in (${at === level - 1 ? noted : `select ${listOf(key)} from ${table} where ${inner}`})`, '');
}

/** The order keeps the forwarder and the comparison from deadlocking each other. */
export const placingSql = (schema: string, rows: string): string =>
  `insert into ${schema}.placed (tab, key, space) ${rows} order by 1, 2, 3 on conflict do nothing`;

export async function markPlaced(
  db: Queries, schema: string, notes: readonly Note[],
): Promise<void> {
  if (notes.length === 0) return;
  await db.query(
    placingSql(schema, 'select * from unnest($1::text[] collate "C", $2::text[] collate "C", $3::text[] collate "C")'),
    fieldsOf(notes, ['tab', 'key', 'space']));
}

/**
 * Call this before the notes are deleted. If they are gone, this process was frozen, and a later
 * holder of the lock may have sent the row to the space again.
 */
export async function markGone(db: Queries, schema: string, notes: readonly Note[]): Promise<void> {
  if (notes.length === 0) return;
  await db.query(`
    delete from ${schema}.placed where ctid = any (array(
      select (
        select ctid from ${schema}.placed where tab = d.tab and key = d.key and space = d.space and exists (
          select from ${schema}.note
          where space = d.space and tab = d.tab and key = d.key and n = (d.numbers::bigint[])[1]))
      from unnest($1::text[], $2::text[], $3::text[], $4::text[]) as d (tab, key, space, numbers)))`,
  fieldsOf(notes, ['tab', 'key', 'space', 'numbers']));
}
