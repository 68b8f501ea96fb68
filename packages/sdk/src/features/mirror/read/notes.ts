/**
 * The statements on the queue of notes. Millions of notes may wait, so each statement skips through
 * the index and does a bounded amount of work.
 */
import { modelLimits } from '../../../model/index.js';
import { rowsOf, type Queries } from '../base/database.js';
import type { Loaded } from './source.js';

/** One step takes so many notes. A key with more is sent again, which does no harm. */
export const NOTES_AT_ONCE = 20_000;

/** Notes of one key. */
export interface Note {
  readonly space: string;
  readonly tab: string;
  readonly key: string;
  /** Their numbers, as the text of an array. */
  readonly numbers: string;
  /** Undefined: the row has not been read. */
  loaded?: Loaded | undefined;
}

export interface NotedSpaces {
  readonly spaces: readonly string[];
  /** How long PostgreSQL has searched. Deleted notes slow it while an old snapshot can see them. */
  readonly searchMs: number;
}

/** Returns the next spaces that have notes, as many as one update takes. */
export async function notedSpaces(
  db: Queries, schema: string, after: string | undefined, paused: readonly string[],
): Promise<NotedSpaces> {
  const first = (where: string): string =>
    `(select space from ${schema}.note where ${where} order by space limit 1)`;
  const [found] = await rowsOf<{ json: string }>(db, `
    with recursive noted (space) as (
      select ${first(after === undefined ? 'space >= $1' : 'space > $1')}
      union all select ${first('space > noted.space')} from noted where space is not null
    )
    select json_build_object(
      'spaces', array(select space from noted where space is not null and space <> all ($2) limit ${modelLimits.spacesMax}),
      'searchMs', extract(epoch from clock_timestamp() - statement_timestamp()) * 1000)::text as json`,
  [after ?? '', paused]);
  // reason: the statement builds this object.
  return JSON.parse(found?.json ?? '') as NotedSpaces;
}

/**
 * Returns the first keys of these spaces, in order. Of a table in `waiting`, it returns only one.
 */
export function readNotes(
  db: Queries, schema: string, spaces: readonly string[],
  limits: { readonly waiting: readonly string[]; readonly keys: number; readonly notes: number },
): Promise<Note[]> {
  const first = (where: string): string =>
    `(select tab, key from ${schema}.note where space = s.space and ${where} order by tab, key limit 1)`;
  return rowsOf<Note>(db, `
    with keys as materialized (
      select s.space, found.* from unnest($1::text[]) as s (space), lateral (
        with recursive k as (
          ${first('true')}
          union all select later.* from k, lateral (
            ${first('k.tab <> all ($2) and (tab, key) > (k.tab, k.key)')}
            union all ${first('k.tab = any ($2) and tab > k.tab')}) later
        ) select * from k limit $3) found
      limit $3
    )
    select space, tab, key, array(
      select n from ${schema}.note where space = keys.space and tab = keys.tab and key = keys.key
      order by n limit (select 1 + $4 / count(*) from keys))::text as numbers
    from keys`, [spaces, limits.waiting, limits.keys, limits.notes]);
}

/**
 * Removes the notes of waiting tables, and those that must wait with them because one transaction
 * has written both. The notes of a transaction have the same `at`. Notes in the empty space may
 * still be placed in any space.
 */
export async function withoutWaiting(
  db: Queries, schema: string, notes: readonly Note[], waiting: readonly string[],
): Promise<readonly Note[]> {
  if (waiting.length === 0) return notes;
  const all = await rowsOf<{ space: string; tab: string; key: string; at: string }>(db, `
    select found.* from unnest($1::text[]) as s (space), lateral (
      select space, tab, key, at::text from ${schema}.note where space = s.space order by tab, key, n
      limit ${NOTES_AT_ONCE}) found
    limit ${NOTES_AT_ONCE}`, [[...new Set(['', ...notes.map(({ space }) => space)])]]);
  const held = new Set(notes.filter(({ tab }) => waiting.includes(tab)).map(idOf));
  const transactions = new Set<string>();
  for (let size = -1; size < held.size + transactions.size;) {
    size = held.size + transactions.size;
    for (const note of all) {
      const isHeld = waiting.includes(note.tab) || held.has(idOf(note))
        || transactions.has(`${note.at} ${note.space}`) || transactions.has(`${note.at} `);
      if (!isHeld) continue;
      held.add(idOf(note));
      transactions.add(`${note.at} ${note.space}`);
    }
  }
  return notes.filter((note) => !held.has(idOf(note)));
}

const idOf = ({ space, tab, key }: Omit<Note, 'numbers'>): string => JSON.stringify([space, tab, key]);

/**
 * Deletes exactly the notes that were read, because a writer may have added another one for the
 * same key since then. The earlier failures of their keys and spaces go with them.
 */
export async function deleteNotes(
  db: Queries, schema: string, notes: readonly Note[],
): Promise<void> {
  // With a join, the planner could scan all keys for each note of a table that it takes as empty.
  const ofDone = (table: string, where: string, more = ''): string => `ctid = any (array(
    select found.ctid from done d, ${more} lateral (
      select ctid from ${schema}.${table}
      where space = d.space and tab = d.tab and key = d.key and ${where} offset 0) found))`;
  await db.query(`
    with done as (
      select * from unnest($1::text[], $2::text[], $3::text[], $4::text[]) as done (space, tab, key, numbers)
    ), mended as (
      delete from ${schema}.failure
      where exists (select from ${schema}.failure) and ${ofDone('failure', "direction = 'read'")}
    ), accepted as (
      delete from ${schema}.failure where direction = 'read' and space = any ($5) and tab = '' and key = ''
    )
    delete from ${schema}.note where ${ofDone('note', 'n = number', 'unnest(numbers::bigint[]) number,')}`,
  [...fieldsOf(notes, ['space', 'tab', 'key', 'numbers']), [...new Set(notes.map(({ space }) => space))]]);
}

/** One array for each field, as `unnest` takes them. */
export const fieldsOf = (
  notes: readonly Note[], fields: readonly Exclude<keyof Note, 'loaded'>[],
): string[][] => fields.map((field) => notes.map((note) => note[field]));
