/** Turns the writes of a feed's change into the columns of the team's tables. It runs no SQL. */
import { bytesToHex } from '@noble/hashes/utils.js';
import { keyText, type Key } from '../../../../model/index.js';
import type { Row } from '../../../../protocol/index.js';
import type { AnyWrite } from '../../../backend/feed/change.js';
import { causeOf, cureOfTable, isAboutTable, isReference } from '../../base/database.js';
import { columnsOf, type WriteTable } from '../../base/options.js';
import { watchReads } from './inputs.js';

export const REFUSED = 'mirror-row-refused';
/**
 * JSON escapes half of a surrogate pair, and PostgreSQL refuses that. A driver would have sent the
 * replacement character.
 */
const HALF_OR_BACKSLASH = /\\(?:ud[89a-f]..|\\)/g;

/** A row or a deletion. */
export interface Entry {
  readonly key: Key;
  /** The values of the key's columns, without `spaceColumn`. */
  readonly parts: readonly unknown[];
  /** Its columns as a JSON object. */
  readonly json: string;
  readonly columns: readonly string[];
  /** The columns that get bytes. */
  readonly binary: readonly string[];
  /** The row in Oxbow, or null for a deletion. */
  readonly source: Row | null;
  /** The fields that `row` has read, if they are known. */
  readonly fields?: readonly string[] | undefined;
}

/** One table in one space. */
export interface Place {
  readonly name: string;
  readonly table: WriteTable;
  readonly space: string;
}

/** What a change does to one table. */
export interface Work extends Place {
  readonly kept: readonly Entry[];
  readonly deleted: readonly Entry[];
  /** The rows that could not be turned into columns. */
  readonly unfit: readonly { readonly key: Key; readonly refusal: Refusal }[];
  /** In a replay of commits: the texts of the keys that a later commit removes from the space. */
  readonly transient?: ReadonlySet<string> | undefined;
}

/** A key in a table of the app. */
export interface RowName extends Pick<Entry, 'key' | 'parts'> {
  readonly table: string;
  /** It is the same for all keys that may name one row of the database. */
  readonly id: string;
}

/**
 * The database, or the mirror on its behalf, refuses a row. Without a key, the row is not known.
 */
export class Refusal extends Error {
  readonly table: string;
  readonly key: string;

  constructor(work: Place, key: unknown, cause: unknown, cure = cureOf(key, cause)) {
    const row = key === undefined ? 'rows' : `the row ${JSON.stringify(String(key))}`;
    // PostgreSQL names a missing column with the alias that target.ts gives its table.
    const why = isAboutTable(cause) ? causeOf(cause).replace(' held.', ' ') : causeOf(cause);
    super(
      `Cannot copy ${row} of '${work.name}' in '${work.space}' to ${work.table.table}: ${why}. ${cure}.`,
      { cause });
    this.table = work.name;
    this.key = key === undefined ? '' : String(key);
  }
}

/** The row only waits for another space of the same round, so it is retried without a report. */
export class PassingRefusal extends Refusal {}

function cureOf(key: unknown, cause: unknown): string {
  const cure = isAboutTable(cause) || key === undefined
    ? cureOfTable(cause) : 'Correct or delete the row on a device, or change the database or `row` so that it fits';
  return isReference(cause)
    ? `${cure}. If rows of two spaces refer to each other, clear one reference until both are copied` : cure;
}

export const keyColumnsOf = ({ key, spaceColumn }: WriteTable): string[] =>
  columnsOf(key).filter((column) => column !== spaceColumn);

/** A row cannot move if its space is a part of its key. */
export const canMove = ({ key, spaceColumn }: WriteTable): boolean =>
  !columnsOf(key).includes(spaceColumn);

export function workOf(place: Place, writes: readonly AnyWrite[]): Work {
  const { name, table, space } = place;
  // The last write of a key counts.
  const last = new Map(writes.filter((write) => write.table === name)
    .map((write) => [keyText(write.key), write]));
  const [kept, deleted] = [new Array<Entry>(), new Array<Entry>()];
  const unfit: Work['unfit'][number][] = [];
  const [keyColumns, { spaceColumn }] = [keyColumnsOf(table), table];
  for (const { row, ...write } of last.values()) {
    // reason: the feed gives the keys and rows of the app's table.
    const [key, rowOf] = [write.key as Key, table.row as (row: Row) => object];
    if (write.isUnmigrated) {
      const cure = 'Correct the `migrate` step, or replace or delete the row on a device';
      unfit.push({ key, refusal: new Refusal(place, key, 'its migration has failed', cure) });
      continue;
    }
    try {
      const parts = keyColumns.length === 1 ? [key] : arrayIn(key);
      if (parts?.length !== keyColumns.length) {
        if (row === null) continue;
        throw new Error('its key is not a JSON array with a value for each column of `key`');
      }
      const keyed = Object.fromEntries(keyColumns.map((column, at) => [column, parts[at]]));
      const fixed = { ...keyed, [spaceColumn]: space };
      if (row === null) deleted.push({ key, parts, source: row, ...encoded(fixed) });
      else {
        const { result, fields } = watchReads(row, (one) => encoded({ ...rowOf(one), ...fixed }));
        kept.push({ key, parts, source: row, fields, ...result });
      }
    } catch (cause) {
      unfit.push({ key, refusal: new Refusal(place, key, cause) });
    }
  }
  return { ...place, kept, deleted, unfit };
}

function encoded(given: object): Pick<Entry, 'json' | 'columns' | 'binary'> {
  const values = Object.entries(given).map(([column, value]) => [column, value ?? null] as const);
  const binary = values.filter(([, value]) => [value].flat(Infinity).some(isBinary))
    .map(([column]) => column);
  const json = JSON.stringify(Object.fromEntries(values), toJson)
    .replace(HALF_OR_BACKSLASH, (escape) => (escape.length > 2 ? '\uFFFD' : escape));
  return { json, columns: values.map(([column]) => column), binary };
}

export const only = (work: Work, isWanted: (entry: Entry) => boolean): Work => (
  { ...work, kept: work.kept.filter(isWanted), deleted: work.deleted.filter(isWanted), unfit: [] });

export const textOf = ({ table, key }: Pick<AnyWrite, 'table' | 'key'>): string =>
  `${table} ${keyText(key)}`;

/** A key that was read from the database is a text, even if Oxbow has it as a `Date`. */
export function rowNameOf({ name, table, space }: Place, key: Key): RowName {
  const parts = (keyColumnsOf(table).length === 1 ? undefined : arrayIn(key)) ?? [key];
  const texts = parts.map((part) => {
    const text = typeof part === 'object' ? JSON.stringify(part).replaceAll('"', '') : String(part);
    return Number.isNaN(timeIn(text)) ? text : timeIn(text);
  });
  return { table: name, key, parts, id: JSON.stringify([name, texts, canMove(table) || space]) };
}

/** Whether a write of the first key reaches the row of the second. Both have the same ID. */
export const isSameRow = (written: RowName, other: RowName): boolean =>
  keyText(written.key) === keyText(other.key)
  || (other.parts.every((part) => typeof part !== 'object')
    && survives(written, other.parts.map(String)) && spellingsOf(written).has(written.key));

/** Returns a function that finds one of `names` by its own key, or as the database spells it. */
export function lookUp(names: readonly RowName[]): (other: RowName) => RowName | undefined {
  const byId = new Map<string, RowName[]>();
  for (const name of new Map(names.map((one) => [textOf(one), one])).values()) {
    byId.set(name.id, [...byId.get(name.id) ?? [], name]);
  }
  return (other) => byId.get(other.id)?.find((name) => isSameRow(name, other));
}

function arrayIn(key: Key): readonly unknown[] | undefined {
  try {
    const value: unknown = JSON.parse(String(key));
    return Array.isArray(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

const isBinary = (value: unknown): value is ArrayBuffer | ArrayBufferView =>
  value instanceof ArrayBuffer || ArrayBuffer.isView(value);

/** JSON would write null for NaN and an invalid date, `{}` for a `Map`, and an object for bytes. */
function toJson(this: Record<string, unknown>, field: string, value: unknown): unknown {
  // `value` is the result of `toJSON`, which a `Buffer` and a `Date` have.
  const given = this[field];
  if (isBinary(given)) {
    const bytes = given instanceof ArrayBuffer
      ? new Uint8Array(given) : new Uint8Array(given.buffer, given.byteOffset, given.byteLength);
    return `\\x${bytesToHex(bytes)}`;
  }
  if (given instanceof Date && value === null) throw new Error('`row` has returned an invalid date');
  if (value instanceof Map || value instanceof Set) throw new Error('`row` has returned a Map or a Set');
  const isBeyondJson = typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value));
  return isBeyondJson ? String(value) : value;
}

/** Whether PostgreSQL, which has made `texts` of the entry's key, would give the same key back. */
export function survives(
  { parts }: Pick<Entry, 'parts'>, texts: readonly (string | null)[],
): boolean {
  return parts.every((part, at) => {
    const text = texts[at] ?? null;
    if (text === null) return false;
    if (!(part instanceof Date)) return typeof part !== 'object' && String(part) === text;
    return timeIn(text) === part.getTime();
  });
}

/** Reads a date as PostgreSQL writes it in JSON. Returns NaN for any other text. */
const timeIn = (text: string): number => (/^[+-]?\d{4,}-\d\d-\d\d/.test(text)
  ? Date.parse(/T[\d:.]+$/.test(text) ? `${text}Z` : text) : NaN);

/**
 * The *spellings* of a key are the keys of Oxbow that give the same columns: 7, 7n and "7", or
 * `["a",7]`, `["a", 7]` and `["a","7"]`. Each has the name of its form, such as "string,number".
 */
export function spellingsOf({ key, parts }: Pick<Entry, 'key' | 'parts'>): Map<Key, string> {
  if (key instanceof Date) return new Map([[key, 'date']]);
  const variants = parts.map((part) => {
    const text = String(part);
    return [text, Number(text), true, false]
      .filter((value) => String(value) === text && !Number.isNaN(value));
  });
  const [only] = variants.length === 1 ? variants : [];
  if (only !== undefined) {
    const big = /^(0|-?[1-9]\d*)$/.test(String(key)) ? [BigInt(String(key))] : [];
    return new Map([...only, ...big].map((value) => [value, typeof value]));
  }
  const arrays = variants.reduce<unknown[][]>(
    (starts, values) => starts.flatMap((start) => values.map((value) => [...start, value])), [[]]);
  return new Map(arrays.flatMap((values) => [',', ', '].map((comma) => [
    `[${values.map((value) => JSON.stringify(value)).join(comma)}]`, values.map((value) => typeof value).join(comma),
  ] as const)));
}

/** The forms of those keys that have more than one spelling. */
export const formsOf = (entries: readonly Entry[]): string[] => entries.flatMap((entry) => {
  const spellings = spellingsOf(entry);
  return spellings.size > 1 ? spellings.get(entry.key) ?? [] : [];
});
