/**
 * That a server does not list a space proves nothing about its rows, and neither do the rows of a
 * restored, an empty or a wrong server.
 *
 * So the database remembers the *origin* of its rows. When the origin changes, each space in the
 * tables is in *doubt* until it is reviewed (review.ts). If it is missing or has gone back, its
 * rows are kept and reported until the operator confirms the server's version. A doubt is a row in
 * `failure` with the direction `doubt`.
 */
import { invariant, OxbowError } from '../../../../protocol/index.js';
import type { NewRound } from '../../../backend/feed/delivery.js';
import { isAboutTable, quoted, rowsOf, type Queries } from '../../base/database.js';
import { entriesOf, isInPattern } from '../../base/options.js';
import { scanInRanges } from '../../base/ranges.js';
import { requestSql, type Run } from '../../base/run.js';
import { CONFIRMED, KEPT, noteFailures, UNCHECKED } from '../../base/status.js';
import { noteInherited } from './inherited.js';
import { Records } from './records.js';

/**
 * How far the server's version of a space counts. It is stored, so it outlasts a backend.
 *
 *     trusted ──new origin──► doubted ──has gone back──► held ──operator──► confirmed
 *
 * A trusted space can also go back, and each standing ends in `trusted` once all rows of the space
 * are written. Nothing is written of a held space, and no other space may take over the rows of
 * one that is doubted or held.
 */
export type Standing = 'trusted' | 'doubted' | 'held' | 'confirmed';

/**
 * A confirmation gets this message when a round begins, and counts only from then on, because all
 * other spaces must get the chance to take their rows back.
 */
export const ACCEPTED = "The server's version of this space is confirmed, and is being copied.";

const UNKNOWN = 'unknown';

/** With other spaces or tables than before, the mirror may meet rows that it has not written. */
export const originOf = ({ app, options }: Run, history: string): string => JSON.stringify([
  history, app.name, options.spaces,
  entriesOf(options.write).map(([name, one]) => [name, one.table, one.key, one.spaceColumn]),
]);

/**
 * Version 0.4 has stored no origin. If a backend has written to this database, and the feed has
 * followed this history before, the rows are taken to be from there. Otherwise it is unknown.
 */
export async function assumeOrigin(run: Run, { history, isFamiliar }: NewRound): Promise<void> {
  await run.database.query(`
    update ${run.database.schema}.state set basis = case when $1 and token > 0 then $2 else $3 end
    where direction = 'write' and basis is null`, [isFamiliar, originOf(run, history), UNKNOWN]);
}

/**
 * Call this when a round begins. It reports the spaces that only the database has, and returns
 * those whose deletion is confirmed.
 */
export async function checkSpaces(
  run: Run, origin: string, listed: readonly string[],
): Promise<string[]> {
  const { database, home } = run;
  const { schema } = database;
  const { spaces, used, isComplete } = await spacesInTables(run);
  const inOxbow = new Set(listed);
  const missing = spaces.filter((space) => !inOxbow.has(space));
  const { confirmed, errors } = await database.transaction('bulk', async (db) => {
    const first = await rowsOf(db, `select from ${schema}.state where direction = 'write' and basis = $1`, [UNKNOWN]);
    if (first.length > 0) await noteInherited(db, schema, used, [...listed, ...missing]);
    if (isComplete) await adopt(db, run, origin, { spaces, listed });
    const found = await rowsOf<{ space: string }>(db, `
      update ${schema}.failure set message = $2 where direction in ('doubt', 'write') and code = $1 returning space`, [CONFIRMED, ACCEPTED]);
    const confirmed = new Set(found.map(({ space }) => space));
    const errors = missing.filter((space) => !confirmed.has(space)).map((space) => [space, rowsKept(
      schema, space, "the server does not list this space. The backend's token may lack the right to it, or the server may be another one, or restored")] as const);
    await db.query(`delete from ${schema}.failure where direction in ('gone', 'gap') and space not in (select unnest($1::text[]))`, [listed]);
    await db.query(`update ${schema}.failure set code = $1 where direction = 'doubt' and code = $2 and space = any ($3)`, [UNCHECKED, KEPT, missing]);
    await noteFailures(db, schema, errors.map(([space, { code, message }]) =>
      ({ direction: 'write', space, table: '', key: '', code, message })));
    return { confirmed, errors };
  });
  for (const [, error] of errors.slice(0, 10)) home.report(error);
  return missing.filter((space) => confirmed.has(space));
}

interface TableScan {
  readonly spaces: readonly string[];
  /** The app's names of the tables that have rows of these spaces. */
  readonly used: readonly string[];
  /** False if a table cannot be read. Each space then reports that with its rows. */
  readonly isComplete: boolean;
}

async function spacesInTables(run: Run): Promise<TableScan> {
  const { options } = run;
  const [spaces, used] = [new Set<string>(), new Set<string>()];
  let isComplete = true;
  for (const [name, { table, key, spaceColumn }] of entriesOf(options.write)) {
    try {
      await scanInRanges(run, { table, key }, async (db, isInRange) => {
        const found = await rowsOf<{ space: string }>(db, `
          select distinct ${quoted(spaceColumn)}::text as space from ${table}
          where ${isInRange} and ${quoted(spaceColumn)} is not null`);
        for (const { space } of found.filter((one) => isInPattern(options.spaces, one.space))) {
          spaces.add(space);
          used.add(name);
        }
      });
    } catch (error) {
      if (!isAboutTable(error)) throw error;
      isComplete = false;
    }
  }
  return { spaces: [...spaces], used: [...used], isComplete };
}

/** Forgets the failures of spaces without rows, and doubts all others if the origin is new. */
async function adopt(
  db: Queries, run: Run, origin: string,
  { spaces, listed }: { readonly spaces: readonly string[]; readonly listed: readonly string[] },
): Promise<void> {
  const { database, database: { schema } } = run;
  const [state] = await rowsOf<{ basis: string | null }>(
    db, `select basis from ${schema}.state where direction = 'write' for update`);
  await db.query(`
    delete from ${schema}.failure where direction in ('write', 'doubt', 'repair', 'left', 'held', 'adopted')
      and space not in (select unnest($1::text[]))`, [[...spaces, ...listed]]);
  if (state?.basis === origin) return;
  // Destinations may mean something else now. Their rows are found again, and then kept.
  await noteGapsForDestinations(db, run, origin);
  await db.query(`
    delete from ${schema}.failure where direction in ('doubt', 'bound', 'held') or code = $1
      or direction = 'gone' and space in (select space from ${schema}.failure where direction = 'bound')`, [CONFIRMED]);
  await db.query(`
    insert into ${schema}.failure (direction, space, tab, key, code, message)
    select 'doubt', unnest($1::text[]), '', '', $2, ''`, [spaces, UNCHECKED]);
  await db.query(`update ${schema}.state set basis = $1 where direction = 'write'`, [origin]);
  // The former server has its cursors still. If it comes back, it must begin a round, too.
  if (state?.basis !== UNKNOWN) await db.query(requestSql(database, 'round'));
}

/** A row may only have passed through a space that is about to forget where its rows have gone. */
async function noteGapsForDestinations(db: Queries, run: Run, origin: string): Promise<void> {
  const { schema } = run.database;
  const records = await Records.open(db, schema);
  const found = await rowsOf<{ space: string }>(db, `select space from ${schema}.failure where direction = 'bound'`);
  for (const { space } of found) {
    const record = await records.ofSpace(space);
    if (record === undefined || originOf(run, record.history) !== origin) continue;
    await noteFailures(db, schema, [gapOf(space, record.history, record.csn)]);
  }
}

/** Rows that have moved to this space up to `csn` may have moved on unseen. */
export const gapOf = (space: string, history: string, csn: number) =>
  ({ direction: 'gap', space, table: '', key: history, code: UNCHECKED, message: String(csn) });

export async function standingOf(
  db: Queries, schema: string, space: string, origin: string,
): Promise<Standing> {
  const [found] = await rowsOf<{ standing: Standing }>(db, `
    select case
      when bool_or(code = $3 and message = $4) then 'confirmed'
      when bool_or(direction = 'doubt' and code in ($3, $5)) then 'held'
      when bool_or(direction = 'doubt')
        or not exists (select from ${schema}.state where direction = 'write' and basis = $2) then 'doubted'
      else 'trusted' end as standing
    from ${schema}.failure where direction in ('doubt', 'write') and space = $1`, [space, origin, CONFIRMED, ACCEPTED, KEPT]);
  invariant(found !== undefined, 'an aggregate has one row');
  return found.standing;
}

export const isInDoubt = (standing: Standing): boolean =>
  standing === 'doubted' || standing === 'held';

/** Notes that the server has an older version of the space. Returns the error to report. */
export async function holdSpace(
  db: Queries, schema: string, space: string, tables: readonly string[],
): Promise<OxbowError> {
  const error = new OxbowError(
    KEPT,
    `The database keeps its rows of '${space}' and gets no new ones, because the server lacks some of those in ${tables.join(' and ')}, or has older ones. It may be restored, or another server than before. Copying goes on when the lost work is back. Or, to replace your rows with the server's, run: ${confirmSql(schema, space)}.`);
  await db.query(`delete from ${schema}.failure where direction = 'write' and space = $1 and code <> $2`, [space, CONFIRMED]);
  await db.query(`
    insert into ${schema}.failure (direction, space, tab, key, code, message) values ('doubt', $1, '', '', $2, $3)
    on conflict (direction, space, tab, key) do update set code = $2, message = $3 where failure.code <> $4`,
  [space, error.code, error.message, CONFIRMED]);
  return error;
}

export const rowsKept = (
  schema: string, space: string, why: string, cure = 'Correct that',
): OxbowError => new OxbowError(
  'mirror-rows-kept',
  `The database keeps its rows of '${space}', although ${why}. ${cure}. Or, to have these rows deleted, run: ${confirmSql(schema, space)}.`);

const confirmSql = (schema: string, space: string): string =>
  `update ${schema}.failure set code = '${CONFIRMED}' where code = '${KEPT}' and space = '${space.replaceAll("'", "''")}'`;
