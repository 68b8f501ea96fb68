/**
 * Names the text that is the agenda of a booking. The id of a text has at most 100 characters, and
 * that of an imported booking may have more. Such an id is cut, and ends with a hash of the whole.
 */
import { hashOf } from './calendar-of.js';

const CHARS_MAX = 100;
const HASH_CHARS = 16;

export function agendaIdOf(bookingId: string): string {
  if (bookingId.length <= CHARS_MAX) return bookingId;
  // Do not cut a surrogate pair in two.
  const start = bookingId.slice(0, CHARS_MAX - HASH_CHARS).replace(/[\ud800-\udbff]$/, '');
  return start + hashOf(bookingId);
}

interface Rows<R> {
  get(id: string): R | undefined;
  scan(): { startsWith(start: string): Iterable<R> };
}

/** The row that has the id of the agenda's booking. */
export function rowOfAgenda<R extends { readonly id: string }>(
  rows: Rows<R>, agendaId: string,
): R | undefined {
  const row = rows.get(agendaId);
  if (row !== undefined || agendaId.length < CHARS_MAX - 1) return row;
  return [...rows.scan().startsWith(agendaId.slice(0, -HASH_CHARS))]
    .find(({ id }) => agendaIdOf(id) === agendaId);
}
