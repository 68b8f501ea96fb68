/**
 * Writes the changes of a feed to the database. One change of a space is one SQL transaction: check
 * the fencing token, upsert in the order of the options, and delete in the opposite order. If the
 * database refuses a row, the feed repeats the space with all later commits, and others go on.
 */
import { throwIfAborted } from '../../host/closing.js';
import { keyText, type Key } from '../../model/index.js';
import { OxbowError, type Row } from '../../protocol/index.js';
import type { AnyChange } from '../backend/feed/change.js';
import type { FeedCall } from '../backend/feed/feed.js';
import {
  causeOf, columnsIn, cureOfTable, isAboutRow, isAboutTable, quoted, rowsOf, sqlStateOf,
  transaction, type Column, type Queries,
} from './database.js';
import { columnsOf, entriesOf, isInPattern, type WriteTable } from './options.js';
import type { Run } from './run.js';
import { noteFailures } from './status.js';

/** Whether this space of Oxbow has the row now. */
export type HasRow = (space: string, table: string, key: unknown) => Promise<boolean>;

/** A row or a deletion, with its columns as a JSON object. */
interface Entry {
  readonly key: unknown;
  readonly isDeleted: boolean;
  readonly json: string;
}

/** What a change does to one table. */
interface Work {
  readonly name: string;
  readonly table: WriteTable;
  readonly space: string;
  /** True: the space has no other rows than `kept`. */
  readonly isWhole: boolean;
  readonly columns: readonly string[];
  readonly kept: readonly Entry[];
  readonly deleted: readonly Entry[];
}

const REFUSED = 'mirror-row-refused';

class Refusal extends Error {
  readonly table: string;
  readonly key: string;

  constructor(work: Pick<Work, 'name' | 'table' | 'space'>, key: unknown, cause: unknown) {
    const row = key === undefined ? 'rows' : `the row ${JSON.stringify(String(key))}`;
    const cure = isAboutTable(cause) || key === undefined ? cureOfTable(cause)
      : 'Correct or delete the row on a device, or change the database or `row` so that it fits';
    super(
      `Cannot copy ${row} of '${work.name}' in '${work.space}' to ${work.table.table}: ${causeOf(cause)}. ${cure}.`,
      { cause });
    this.table = work.name;
    this.key = key === undefined ? '' : String(key);
  }
}

export class Copy {
  readonly #run: Run;
  readonly #hasRow: HasRow;
  readonly #tables: readonly (readonly [string, WriteTable])[];
  /** Other columns give another basis, and with it another `Copy`. */
  readonly #columns = new Map<string, readonly Column[]>();

  constructor(run: Run, hasRow: HasRow) {
    this.#run = run;
    this.#hasRow = hasRow;
    this.#tables = entriesOf(run.options.write);
  }

  /** Removes the rows of the spaces that the server does not have. */
  async keepOnly(spaces: readonly string[], call: FeedCall): Promise<void> {
    const { database, options, home } = this.#run;
    const spacesIn = (text: string) =>
      transaction(database, 'write', (db) => rowsOf<{ space: string }>(db, text));
    const found = await spacesIn(`select space from ${database.schema}.failure where direction = 'write'`);
    const lost = new Set(found.map(({ space }) => space));
    for (const [name, table] of this.#tables) {
      const column = quoted(table.spaceColumn);
      const inTable = await spacesIn(`select distinct ${column}::text as space from ${table.table}
        where ${column} is not null`).catch((cause: unknown) => {
        if (!isAboutTable(cause)) throw cause;
        const { message } = new Refusal({ name, table, space: options.spaces }, undefined, cause);
        // Each space reports this again, with its row, and then stands in the status.
        home.report(new OxbowError(REFUSED, message, { cause }));
        return [];
      });
      for (const { space } of inTable) lost.add(space);
    }
    for (const space of spaces) lost.delete(space);
    for (const space of lost) {
      if (!isInPattern(options.spaces, space)) continue;
      // An error here would stop all spaces. The next round tries this one again.
      await this.write({ kind: 'rows', space, rows: [], history: '', csn: 0 }, call).catch((error: unknown) => {
        if (!(error instanceof OxbowError) || error.code !== REFUSED) throw error;
        home.report(error);
      });
    }
  }

  async write(change: AnyChange, call: FeedCall): Promise<void> {
    const { pool, schema } = this.#run.database;
    const { space } = change;
    try {
      const works = this.#tables.map(([name, table]) => workOf(change, name, table))
        .filter(({ isWhole, kept, deleted }) => isWhole || kept.length + deleted.length > 0);
      if (works.length === 0) return;
      await this.#apply(works, call, false).catch((error: unknown) => {
        // A new row may have the unique value of a deleted one.
        if (!(error instanceof Refusal) || sqlStateOf(error.cause) !== '23505') throw error;
        return this.#apply(works, call, true);
      });
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      const { table, key, message, cause } = error;
      await pool.query(`
        delete from ${schema}.failure where direction = 'write' and space = $1 and message <> $2`,
      [space, message]);
      await noteFailures(pool, schema, [{ direction: 'write', space, table, key, code: REFUSED, message }]);
      throw new OxbowError(REFUSED, message, { cause });
    }
  }

  async #apply(works: readonly Work[], call: FeedCall, deletesFirst: boolean): Promise<void> {
    const { lock, signal } = call;
    const { database } = this.#run;
    const { pool, schema } = database;
    await pool.query(`update ${schema}.state set token = $1 where direction = 'write' and token < $1`, [lock.token]);
    await transaction(database, 'write', async (db) => {
      const fence = await rowsOf(db, `
        with mended as (delete from ${schema}.failure where direction = 'write' and space = $2)
        select from ${schema}.state where direction = 'write' and token = $1 for share`,
      [lock.token, works[0]?.space]);
      if (fence.length === 0) throw new OxbowError('lock-lost', 'Another process has taken over the mirror.');
      const upserts = works.map((work) => [work, () => this.#upsert(db, work)] as const);
      const deletions = works
        .map((work) => [work, () => this.#delete(db, work)] as const).reverse();
      const steps = deletesFirst ? [...deletions, ...upserts] : [...upserts, ...deletions];
      // The detail of a deferred constraint names its row.
      const last = works.slice(0, 1).map((work) => [work, () => db.query('set constraints all immediate')] as const);
      for (const [work, step] of [...steps, ...last]) {
        await step().catch((cause: unknown) => {
          if (!isAboutTable(cause) && !isAboutRow(cause)) throw cause;
          throw new Refusal(work, undefined, cause);
        });
      }
      throwIfAborted(signal);
    });
  }

  /**
   * Users choose keys, so a row must not replace that of another space, or one of the team's own.
   * It may only if it has moved: the feed can give its new space before its old one.
   */
  async #upsert(db: Queries, work: Work): Promise<void> {
    if (work.kept.length === 0) return;
    const { table: { table, key, spaceColumn }, name, space } = work;
    const [keys, columns] = [columnsOf(key).map(quoted), work.columns.map(quoted)];
    const given = await this.#recordsOf(db, work, work.columns);
    const of = (alias: string, names: readonly string[]): string =>
      names.map((column) => `${alias}.${column}`).join();
    const inSpace = `held.${quoted(spaceColumn)}::text`;
    await bisect(db, work, work.kept, async (json, entries) => {
      const others = await rowsOf<{ at: string; space: string | null }>(db, `
        select "given at"::text as at, ${inSpace} as space from ${given} join ${table} held
        on (${of('held', keys)}) = (${of('given', keys)}) where ${inSpace} is distinct from $2`, [json, space]);
      for (const other of others) {
        const taken = entries[Number(other.at) - 1]?.key;
        const isMoved = other.space !== null && isInPattern(this.#run.options.spaces, other.space)
          && !await this.#hasRow(other.space, name, taken);
        if (!isMoved) throw new Refusal(work, taken, `a row of ${other.space ?? 'another program'} has this key`);
      }
      const [counts] = await rowsOf<{ raced: boolean }>(db, `
        with changed as (
          select ${of('given', columns)} from ${given} where not exists (
            select from ${table} held where (${of('held', keys)}) = (${of('given', keys)})
              and row(${of('held', columns)})::text = row(${of('given', columns)})::text)
        ), written as (
          insert into ${table} as held (${columns.join()}) overriding system value select * from changed
          on conflict (${keys.join()}) do update
          set ${columns.filter((column) => column === quoted(spaceColumn) || !keys.includes(column))
    .map((column) => `${column} = excluded.${column}`).join()}
          where ${inSpace} = any ($2) returning 1
        )
        select (select count(*) from changed) > (select count(*) from written) as raced`,
      [json, [space, ...others.map((other) => other.space)]]);
      if (counts?.raced === true) {
        throw new Refusal(work, entries[0]?.key, 'a trigger has skipped this row or a later one, or another space has just taken its key');
      }
    });
  }

  /** A deletion names the space, so it cannot remove a row that has moved. */
  async #delete(db: Queries, work: Work): Promise<void> {
    const { table: { table, key, spaceColumn }, space, isWhole } = work;
    if (!isWhole && work.deleted.length === 0) return;
    const keys = columnsOf(key);
    const given = await this.#recordsOf(db, work, keys);
    const listed = keys.map(quoted).join();
    const remove = (json: string): Promise<unknown> => db.query(`
      delete from ${table} held where held.${quoted(spaceColumn)} = $2
      and (${listed}) ${isWhole ? 'not in' : 'in'} (select ${listed} from ${given})`, [json, space]);
    if (isWhole) return void await remove(jsonOf(work.kept));
    await bisect(db, work, work.deleted, remove);
  }

  /** SQL that reads the JSON array in `$1` as the table `given`. */
  async #recordsOf(db: Queries, { name, table }: Work, names: readonly string[]): Promise<string> {
    const columns = this.#columns.get(name) ?? await columnsIn(db, table.table);
    this.#columns.set(name, columns);
    // PostgreSQL reports a column that the table lacks.
    const typed = names.map((one) =>
      `${quoted(one)} ${columns.find((column) => column.name === one)?.type ?? 'text'}`);
    return `rows from (jsonb_to_recordset($1::jsonb) as (${typed.join()}))
      with ordinality as given (${names.map(quoted).join()}, "given at")`;
  }
}

const jsonOf = (entries: readonly Entry[]): string => `[${entries.map(({ json }) => json).join()}]`;

/** Writes all entries at once. An error seldom names its row, so halves are tried to find it. */
async function bisect(
  db: Queries, work: Work, entries: readonly Entry[],
  write: (json: string, entries: readonly Entry[]) => Promise<unknown>,
): Promise<void> {
  await db.query('savepoint entries');
  try {
    await write(jsonOf(entries), entries);
  } catch (error) {
    if (isAboutTable(error)) throw new Refusal(work, entries[0]?.key, error);
    if (!isAboutRow(error)) throw error;
    await db.query('rollback to entries');
    // No row has a key that the column's type refuses, so there is nothing to delete.
    if (entries.length === 1 && entries[0]?.isDeleted && sqlStateOf(error).startsWith('22')) return;
    if (entries.length === 1) throw new Refusal(work, entries[0]?.key, error);
    const half = entries.length >> 1;
    await bisect(db, work, entries.slice(0, half), write);
    await bisect(db, work, entries.slice(half), write);
  }
}

function workOf(change: AnyChange, name: string, table: WriteTable): Work {
  const { space } = change;
  const writes = change.kind === 'rows' ? change.rows : change.commits.flatMap((one) => one.writes);
  // The last write of a key counts.
  const last = new Map(writes.filter((write) => write.table === name)
    .map((write) => [keyText(write.key), write]));
  const [kept, deleted, columns] = [new Array<Entry>(), new Array<Entry>(), new Set<string>()];
  for (const { key, row } of last.values()) {
    try {
      // reason: the feed gives the keys and rows of the app's table.
      const [keyed, rowOf] = [keyColumns(table, key as Key), table.row as (row: Row) => object];
      if (row === null && keyed === undefined) continue;
      if (keyed === undefined) throw new Error('its key is not a JSON array with a value for each column of `key`');
      const values = { ...(row && rowOf(row)), ...keyed, [table.spaceColumn]: space };
      if (row !== null) for (const column of Object.keys(values)) columns.add(column);
      const json = JSON.stringify(values, toJson);
      (row === null ? deleted : kept).push({ key, isDeleted: row === null, json });
    } catch (cause) {
      throw new Refusal({ name, table, space }, key, cause);
    }
  }
  return { name, table, space, isWhole: change.kind === 'rows', columns: [...columns], kept, deleted };
}

/** Undefined: the key does not fit the columns. */
function keyColumns({ key: names, spaceColumn }: WriteTable, key: Key): object | undefined {
  const columns = columnsOf(names).filter((column) => column !== spaceColumn);
  const parts = columns.length === 1 ? [key] : arrayIn(String(key));
  if (parts?.length !== columns.length) return undefined;
  return Object.fromEntries(columns.map((column, at) => [column, parts[at]]));
}

function arrayIn(text: string): readonly unknown[] | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return Array.isArray(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

/** JSON would write null for NaN, and `{}` for a `Map`. */
function toJson(_field: string, value: unknown): unknown {
  if (value instanceof Map || value instanceof Set) throw new Error('`row` has returned a Map or a Set');
  const isBeyondJson = typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value));
  return isBeyondJson ? String(value) : value;
}
