/**
 * What devices and servers must agree on so that a `put` erases no write that its author never saw:
 * the hashes in `Context.replaced`, and the last commit of a space that an update's author had.
 * Pending updates are stored with these hashes, so they must never change.
 */
import { isDate, isRecord } from '../data/any-realm.js';
import type { SpaceId, UpdateId } from '../data/ids.js';
import type { Row, Update, Value } from '../data/update.js';

export const CHANGED_MEANWHILE = 'changed-meanwhile';

/**
 * A hash of 32 bits that ignores the order of fields and the undefined ones, like `sameValue`. Each
 * `put` of an existing row needs one, and `hashOfRows` takes ten times as long.
 */
export function quickHash(value: Value, seed = 0): number {
  let hash = seed;
  if (typeof value !== 'object' || value === null) {
    const text = String(value);
    for (let at = 0; at < text.length; at++) hash = mixed(hash, text.charCodeAt(at));
    return mixed(hash, typeof value === 'string' ? -1 : -2);
  }
  if (isRecord(value)) {
    let sum = 0;
    for (const name of Object.keys(value)) {
      const field: Value = Reflect.get(value, name);
      if (field !== undefined) sum += quickHash(field, quickHash(name));
    }
    return mixed(mixed(hash, sum), -3);
  }
  // reason: all other values that can be stored are lists, maps and sets.
  const items = (isDate(value) ? [value.getTime()] : value) as Iterable<Value>;
  hash = mixed(hash, -4);
  for (const item of items) hash = quickHash(item, hash);
  return mixed(hash, -5);
}

function mixed(hash: number, next: number): number {
  const product = Math.imul(hash ^ next, 0x9e3779b1);
  return (product ^ (product >>> 15)) + 1 | 0;
}

export const fieldOf = (row: Row, name: string): Value =>
  (Object.hasOwn(row, name) ? row[name] : undefined);

/** A field that the row lacks has a hash too. */
export const hashOfField = (row: Row, name: string): number =>
  quickHash(fieldOf(row, name), quickHash(name));

/** Says that a put drops a field which its author saw. */
export const hashOfRemoval = (name: string): number => quickHash(name);

/** The names of the fields that either row has. */
export function fieldsOfBoth(row: Row, other: Row): string[] {
  const names = Object.keys(row);
  for (const name of Object.keys(other)) if (!Object.hasOwn(row, name)) names.push(name);
  return names;
}

/** It survives a reissue, and tells an update from that of a copy with the same id. */
export const nameOfUpdate = ({ replica, seq }: UpdateId, at: number): number =>
  quickHash([replica, seq, at]);

/** The numbers of a reissued update may be those of another history, so they prove nothing. */
export function lastSeenCsn(update: Update, space: SpaceId, isHome: boolean): number {
  const { formerly, context: { csn, spaces = {} } } = update;
  if (formerly !== undefined) return 0;
  return Object.hasOwn(spaces, space) ? spaces[space] ?? 0 : isHome ? csn : 0;
}
