/**
 * Values as JSON that people and other languages can read, for exports and the HTTP API. Dates and
 * bigints are texts there, and sets and maps are lists. A list beside the JSON has the path and
 * type of each such value, inner ones first.
 */
import type { Row, Value } from './update.js';

export type Path = readonly (string | number)[];
export type Typed = readonly [path: Path, type: string];

/** What `Date.toISOString` writes. */
const DATE = /^(\d{4}|[+-]\d{6})-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/;

export const looksLikeDate = (value: unknown): value is string =>
  typeof value === 'string' && DATE.test(value) && new Date(value).toJSON() === value;

/** Returns a copy that `JSON.stringify` can write, and the types that would get lost. */
export function withTypes(
  row: Row,
): { readonly json: object; readonly types: readonly Typed[]; readonly hasDateText: boolean } {
  const types: Typed[] = [];
  let hasDateText = false;
  const readable = (value: Value, path: Path): unknown => {
    const as = (type: string, json: unknown): unknown => {
      types.push([path, type]);
      return json;
    };
    const items = (list: readonly Value[]): unknown[] =>
      list.map((item, at) => readable(item, [...path, at]));
    hasDateText ||= looksLikeDate(value);
    if (value === undefined) return as('undefined', undefined);
    if (typeof value === 'bigint') return as('bigint', String(value));
    if (Object.is(value, -0)) return as('-0', 0);
    if (typeof value === 'number' && !Number.isFinite(value)) return as(String(value), null);
    if (typeof value !== 'object' || value === null) return value;
    if (value instanceof Date) return as('Date', value);
    if (value instanceof Set) return as('Set', items([...value]));
    if (value instanceof Map) return as('Map', items([...value]));
    if (Array.isArray(value)) return items(value);
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [name, readable(item, [...path, name])]));
  };
  // reason: a row stays an object.
  const json = readable(row, []) as object;
  return { json, types, hasDateText };
}

type Holder = Record<string | number, unknown>;

/** Undefined: the path leads nowhere. It never leads into a set or a map. */
export function holderOf(row: unknown, path: Path): Holder | undefined {
  let at = row;
  for (const step of path.slice(0, -1)) {
    if (!isHolder(at) || !Object.hasOwn(at, step)) return undefined;
    at = at[step];
  }
  return path.length > 0 && path.at(-1) !== '__proto__' && isHolder(at) ? at : undefined;
}

const isHolder = (value: unknown): value is Holder => Array.isArray(value) ||
  (typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype);

const NUMBERS: readonly string[] = ['NaN', 'Infinity', '-Infinity'];
const isPair = (item: unknown): item is [unknown, unknown] =>
  Array.isArray(item) && item.length === 2;

/** Returns a list with the value of this type, or an empty one if the JSON does not fit. */
export function asType(json: unknown, type: string): readonly unknown[] {
  if (type === 'Date') return looksLikeDate(json) ? [new Date(json)] : editedDate(json);
  if (type === 'bigint') return typeof json === 'string' && /^-?\d{1,4096}$/.test(json) ? [BigInt(json)] : [];
  if (type === 'Set') return Array.isArray(json) ? [new Set(json)] : [];
  if (type === 'Map') return Array.isArray(json) && json.every(isPair) ? mapOf(json) : [];
  if (type === 'undefined') return json === undefined || json === null ? [undefined] : [];
  if (type === '-0') return json === 0 ? [-0] : [];
  return NUMBERS.includes(type) && json === null ? [Number(type)] : [];
}

/** Of two entries with the same key, a `Map` would keep only the last. */
function mapOf(entries: readonly [unknown, unknown][]): readonly unknown[] {
  const map = new Map(entries);
  return map.size === entries.length ? [map] : [];
}

/**
 * RFC 3339, and what PostgreSQL and `%z` print. Without its zone, a time would be ambiguous. A
 * `Date` keeps three digits of the fraction.
 */
const EDITED_DATE =
  /^(\d{4}-\d\d-\d\d)[T ]([\d:]{8})(?:(\.\d{1,3})\d{0,6})?(?:Z|([+-]\d\d)(?::?(\d\d))?)$/;

function editedDate(json: unknown): readonly Date[] {
  const match = typeof json === 'string' ? EDITED_DATE.exec(json) : undefined;
  const [, day, time, fraction = '', hours = '+00', minutes = '00'] = match ?? [];
  const date = new Date(`${day}T${time}${fraction}${hours}:${minutes}`);
  // `Date` takes 30 February for a day in March.
  return looksLikeDate(`${day}T00:00:00.000Z`) && !Number.isNaN(date.getTime()) ? [date] : [];
}

/** Gives the values in `row` their types. Returns false if `types` does not fit the row. */
export function applyTypes(row: object, types: unknown): boolean {
  return Array.isArray(types) && types.every((one: unknown) => {
    const [path, type] = isPair(one) ? one : [];
    if (!isPath(path) || typeof type !== 'string') return false;
    const [holder, step = ''] = [holderOf(row, path), path.at(-1)];
    const isInList = !Array.isArray(holder) || (typeof step === 'number' && step in holder);
    const typed = holder && isInList ? asType(holder[step], type) : [];
    if (holder === undefined || typed.length === 0) return false;
    [holder[step]] = typed;
    return true;
  });
}

const isPath = (path: unknown): path is Path =>
  Array.isArray(path) && path.every((step) => typeof step === 'string' || typeof step === 'number');
