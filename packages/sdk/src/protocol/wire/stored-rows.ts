/**
 * Reads rows that a server has stored itself, and whose checksums it has verified. They were
 * checked when they were written, so this skips the checks of `decodeRows`. It also makes the usual
 * dates without superjson, which would take several times as long as parsing the row.
 */
import type { Value } from '../data/update.js';
import { decodeValue } from '../data/value.js';
import type { PageRow } from './message.js';
import { parsed } from './record-codec.js';

type Fields = Record<string, Value>;
type Types = Readonly<Record<string, readonly string[]>>;
/** A row as `encodeRow` writes it. */
type Stored = [key: string, row: Fields, meta?: { readonly values: Types }];

/** Errors: `bad-message`. */
export const decodeStoredRows = (json: string): PageRow[] =>
  // reason: the checksums prove that `encodeRow` wrote each element.
  parsed(json, 'rows', Infinity, (value) => (value as Stored[]).map(revived));

function revived([key, fields, meta]: Stored): PageRow {
  const isDone = meta === undefined || reviveFields(fields, meta.values);
  const row: Fields = isDone ? fields : Object(decodeValue(fields, meta, 'row'));
  // The key is usually the first field. If both are the same string, it takes memory only once.
  for (const name in row) {
    const first = row[name];
    return [typeof first === 'string' && first === key ? first : key, row];
  }
  return [key, row];
}

/** Returns false, and changes nothing, unless each type is a date in a field of the row itself. */
function reviveFields(fields: Fields, types: Types): boolean {
  const names = Object.keys(types);
  // A dot leads into a nested value, and a backslash escapes a char.
  const isSimple = (name: string): boolean =>
    types[name]?.[0] === 'Date' && !name.includes('.') && !name.includes('\\');
  if (!names.every(isSimple)) return false;
  for (const name of names) fields[name] = new Date(String(fields[name]));
  return true;
}
