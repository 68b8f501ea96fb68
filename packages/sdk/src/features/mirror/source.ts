/**
 * Reads the present rows of one table of the database, by their keys. Rows travel as JSON text, so
 * they depend neither on the type parsers of the pool nor on the time zone of this process.
 */
import {
  copyValue, keyText, keyValue, modelLimits, type Key, type TableShape,
} from '../../model/index.js';
import { checkIndexed } from '../../model/rows/table-shape.js';
import { issuesText, validate } from '../../model/values/schema.js';
import * as limits from '../../protocol/data/limits.js';
import { encodeValue } from '../../protocol/data/value.js';
import type { KeyText, Row } from '../../protocol/index.js';
import { causeOf, columnsIn, isAboutRow, quoted, rowsOf, type Queries } from './database.js';
import { keySql, keySqlOf, spaceSql } from './install.js';
import { columnsOf, type ReadTable } from './options.js';

/** What the rows of one update may take. The rest is for the names of its spaces, and its ids. */
export const UPDATE_CHARS = limits.updateCharsMax - limits.envelopeChars - 32 * 1024;
export const KEYS_AT_ONCE = 1_000;
/**
 * A note whose table has this prefix deletes a key that the database cannot have, as after a change
 * of the key's type. Its key is the JSON of the key's text.
 */
export const STRAY = '-';

/** The texts of a note. */
export interface Place {
  readonly space: string;
  readonly key: string;
}

export type Loaded =
  /** `row` is null if the space has no row with this key. */
  | { readonly key: Key; readonly row: Row | null; readonly chars: number }
  | { readonly problem: string };

interface Conversion {
  /** JSON would round the number. */
  readonly cast?: string;
  readonly parse?: (value: string) => unknown;
}

/** By the oid of the type. Each second one is the array of the type before it. */
const CONVERSIONS: Readonly<Partial<Record<number, Conversion>>> = {
  20: { cast: 'text', parse: BigInt }, 1016: { cast: 'text[]', parse: BigInt },
  1700: { cast: 'text' }, 1231: { cast: 'text[]' },
  1184: { parse: (text) => new Date(text) }, 1185: { parse: (text) => new Date(text) },
  700: { parse: Number }, 1021: { parse: Number }, 701: { parse: Number }, 1022: { parse: Number },
};
const KEY_PARSERS: Readonly<Partial<Record<number, (text: string) => Key>>> =
  { 20: BigInt, 21: Number, 23: Number };

/** The options do not fit the table. */
export class Misfit extends Error {}

export class Source {
  readonly shape: TableShape;
  readonly table: ReadTable;
  /** Those that the table had when it was described. Null if it is not partitioned. */
  #partitions: string | null = null;
  readonly #select: string;
  readonly #parsers: readonly (readonly [field: string, parse: (value: string) => unknown])[];
  readonly #parseKey: (text: string) => Key;

  /** Throws a `Misfit`, or the error of PostgreSQL. */
  static async describe(db: Queries, shape: TableShape, table: ReadTable): Promise<Source> {
    const keys = columnsOf(table.key);
    const { fields } = await db.query(`
      select ${keys.map(quoted).join()}, ${table.columns}
      from ${table.table} where ${spaceSql(table)} is not null limit 0`);
    const unique = await rowsOf(db, `
      select from pg_index where indrelid = $1::regclass and indisunique and indpred is null
        and (indkey::int2[])[:indnkeyatts - 1] <@ array(
          select attnum from pg_attribute where attrelid = indrelid and attname = any ($2) and attnotnull)`,
    [table.table, keys]);
    if (unique.length === 0) throw new Misfit(`(${keys.join(', ')}) is not a unique key of columns that are not null`);
    const columns = await columnsIn(db, table.table);
    const types = keys.map((key) => columns.find(({ name }) => name === key)?.type ?? 'text');
    const source = new Source(shape, table, types, fields);
    source.#partitions = await partitionsOf(db, table);
    return source;
  }

  private constructor(
    shape: TableShape, table: ReadTable, keyTypes: readonly string[],
    described: readonly { readonly name: string; readonly dataTypeID: number }[],
  ) {
    const [keys, fields] = [columnsOf(table.key), described.slice(keyTypes.length)];
    const isSingle = keys.length === 1;
    if (!isSingle && fields.some(({ name }) => name === shape.key)) {
      throw new Misfit(`the field '${shape.key}' gets the key of several columns, so \`columns\` cannot have it`);
    }
    this.shape = shape;
    this.table = table;
    this.#parseKey = (isSingle ? KEY_PARSERS[described[0]?.dataTypeID ?? 0] : undefined) ?? String;
    this.#parsers = fields.flatMap(({ name, dataTypeID }) => {
      const parse = CONVERSIONS[dataTypeID]?.parse;
      return parse === undefined ? [] : [[name, parse] as const];
    });
    const casts = fields.map(({ name, dataTypeID }) => {
      const cast = CONVERSIONS[dataTypeID]?.cast;
      return cast === undefined ? quoted(name) : `${quoted(name)}::${cast} as ${quoted(name)}`;
    });
    // The names of the note must not hide a mistake in the team's SQL.
    const noted = keyTypes.map((type, at) =>
      `(${isSingle ? '"noted key"' : `"noted key"::jsonb ->> ${at}`})::${type}`);
    this.#select = `
      select key, chars::text, case when chars <= ${UPDATE_CHARS} then json end as json from (
        select *, sum(case when chars <= ${UPDATE_CHARS} then chars else 0 end)
          over (order by at rows between unbounded preceding and 1 preceding) as before
        from (
          select "noted at" as at, ${keySql(noted)} as key, json, coalesce(length(json), 0) as chars
          from unnest($1::text[], $2::text[]) with ordinality as note ("noted space", "noted key", "noted at")
          left join lateral (
            select to_json(converted.*)::text as json from (select ${casts.join()} from (
              select ${table.columns} from ${table.table}
              where (${keys.map(quoted).join()}) = (${noted.join()})
                and ${keySqlOf(table)} = ${keySql(noted)} and ${spaceSql(table)} = "noted space"
            ) listed) converted limit 1
          ) found on true
        ) sized
      ) summed where coalesce(before, 0) <= ${UPDATE_CHARS} order by at`;
  }

  /**
   * Call it in a snapshot. It returns the rows of the first places: at least one, and more than one
   * update takes, or all.
   */
  async load(db: Queries, places: readonly Place[]): Promise<Loaded[]> {
    let found: { key: string; chars: string; json: string | null }[];
    try {
      found = await rowsOf(
        db, this.#select, [places.map(({ space }) => space), places.map(({ key }) => key)]);
    } catch (error) {
      if (!isAboutRow(error)) throw error;
      await db.query('rollback to reading');
      if (places.length === 1) return [{ problem: causeOf(error) }];
      // The error does not name its row, so bisect.
      const half = places.length >> 1;
      const first = await this.load(db, places.slice(0, half));
      const isFull = first.reduce((sum, one) => sum + charsOf(one), 0) > UPDATE_CHARS;
      if (isFull || first.length < half) return first;
      return [...first, ...await this.load(db, places.slice(half))];
    }
    return found.map(({ key, chars, json }) => {
      if (Number(chars) > UPDATE_CHARS) return tooLarge(Number(chars));
      try {
        return this.#checked(this.#parseKey(key), json);
      } catch (error) {
        return { problem: causeOf(error) };
      }
    });
  }

  /** A partition may come and go between two looks at the basis, and leave its rows in Oxbow. */
  async hasOtherPartitions(db: Queries): Promise<boolean> {
    return this.#partitions !== null && this.#partitions !== await partitionsOf(db, this.table);
  }

  /** The table and key of the note for a key that Oxbow has. */
  noteFor(key: Key): readonly [table: string, key: string] {
    const parts = columnsOf(this.table.key).length;
    const isPossible = typeof key === typeof this.#parseKey('0') && !String(key).includes('\0')
      && (parts === 1 || String(key).startsWith('['));
    return isPossible
      ? [this.shape.name, String(key)] : [STRAY + this.shape.name, JSON.stringify(keyText(key))];
  }

  /** Makes the checks of `put` here, where a bad row fails alone. */
  #checked(key: Key, json: string | null): Loaded {
    const { shape } = this;
    const text = keyText(key);
    const keyChars = 64 + shape.name.length + JSON.stringify(String(key)).length;
    if (json === null) return { key, row: null, chars: keyChars };
    // reason: this is the JSON of a row.
    const given = JSON.parse(json) as Record<string, unknown>;
    for (const [field, parse] of this.#parsers) given[field] = parsed(given[field], parse);
    given[shape.key] = key;
    const result = shape.schema && validate(shape.schema, given);
    if (result?.ok === false) return { problem: issuesText(result.issues) };
    // reason: the schema of a table returns rows.
    const row = copyValue(result === undefined ? given : result.value) as Row;
    if (keyText(row[shape.key]) !== text) return { problem: "the table's schema changes the key" };
    checkIndexed(shape, row);
    // `meta` names dates and bigints by their paths, which are longer within the update.
    const { json: encoded, meta = '' } = encodeValue(row);
    const chars = keyChars + encoded.length + 3 * meta.length;
    return chars > UPDATE_CHARS ? tooLarge(chars) : { key, row, chars };
  }
}

async function partitionsOf(db: Queries, { table }: ReadTable): Promise<string | null> {
  const [found] = await rowsOf<{ oids: string }>(db, `
    with recursive tree (oid) as (
      select oid from pg_class where oid = $1::regclass and relkind = 'p'
      union all select inhrelid from pg_inherits join tree on inhparent = tree.oid
    ) select string_agg(oid::text, ' ' order by oid) as oids from tree`, [table]);
  return found?.oids ?? null;
}

export const charsOf = (loaded: Loaded): number => ('chars' in loaded ? loaded.chars : 0);

export const strayOf = (key: string): Loaded =>
  // reason: `noteFor` has written the text of a key.
  ({ key: keyValue(JSON.parse(key) as KeyText), row: null, chars: 2 * modelLimits.keyCharsMax });

const tooLarge = (chars: number): Loaded =>
  ({ problem: `it has ${chars} characters, and an update takes at most ${UPDATE_CHARS}` });

function parsed(value: unknown, parse: (text: string) => unknown): unknown {
  if (Array.isArray(value)) return value.map((item) => parsed(item, parse));
  return typeof value === 'string' ? parse(value) : value;
}
