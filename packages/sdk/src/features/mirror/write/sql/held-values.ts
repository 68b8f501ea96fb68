/**
 * Tells whether a column still has the value that the mirror has written. A record has only the
 * hash of what `row` returned, which PostgreSQL may give back in another form: 7 for "7", or a date
 * in another time zone. If no usual form matches, the record also gets the hash of the stored one.
 */
import type { RowRecord } from '../rows/decision.js';
import { hashOf } from '../rows/records.js';

/** A value of the team's table as JSON and as text, and whether it is null or the default. */
export type HeldValue = readonly [json: unknown, text: string | null, isBlank: boolean];

/** This form doesn't depend on the session's time zone. */
function plainFormOf([json, text]: HeldValue): string | null {
  if (typeof json !== 'string' || !/^\d{4}-\d\d-\d\d(T|$)/.test(json)) return text;
  const time = Date.parse(/T[\d:.]+$/.test(json) ? `${json}Z` : json);
  return Number.isNaN(time) ? text : new Date(time).toISOString();
}

export const storedHashOf = (value: HeldValue): string => hashOf(plainFormOf(value));

export function hasHash(value: HeldValue, hash: string | undefined): boolean {
  const [json, text] = value;
  return hashOf(json) === hash || storedHashOf(value) === hash
    || (String(Number(text)) === text && hashOf(Number(text)) === hash);
}

export const isAsWritten = (value: HeldValue, name: string, record: RowRecord): boolean =>
  hasHash(value, record.stored?.[name] ?? lastHashOf(name, record));

/** The hash of the last value that `row` has returned under this name. */
export const lastHashOf = (name: string, record: RowRecord): string | undefined =>
  record.columns[name] ?? record.former?.[name];
