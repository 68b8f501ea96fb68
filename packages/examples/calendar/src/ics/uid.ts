/**
 * The uids of events in files that this calendar exports. They contain the id of the booking or
 * series, so that importing such a file finds the existing bookings.
 *
 * An id is any text that a member has chosen. A character that a calendar file cannot carry, such
 * as a line break, is written as "%u000A".
 */
import { ID_CHARS_MAX } from '../shapes.js';

const SUFFIX = '@calendar.oxbow';
const SERIES = 'series-';

const escaped = (char: string): string =>
  `%u${char.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`;

const encoded = (id: string): string =>
  id.replace(/[\p{Cc}\p{Cs}\u2028\u2029]|^\s|\s$|%(?=u[0-9A-F]{4})|^s(?=eries-)/gu, escaped);

const decoded = (text: string): string =>
  text.replace(/%u([0-9A-F]{4})/g, (_, hex: string) => String.fromCharCode(Number(`0x${hex}`)));

const isId = (id: string): boolean => id !== '' && id.length <= ID_CHARS_MAX;

export const uidOf = (id: string): string => encoded(id) + SUFFIX;

/**
 * The uid of a series. It is not the uid of the first booking, because another booking may become
 * the first one.
 */
export const uidOfSeries = (id: string): string => SERIES + uidOf(id);

/** Undefined if the event does not come from this calendar. */
export function seriesOfUid(uid: string): string | undefined {
  const id = decoded(uid.slice(uid.startsWith(SERIES) ? SERIES.length : 0, -SUFFIX.length));
  return uid.endsWith(SUFFIX) && isId(id) ? id : undefined;
}

/** Undefined if the uid has no id of a booking. */
export function idOfUid(uid: string): string | undefined {
  const id = decoded(uid.slice(0, -SUFFIX.length));
  return uid.endsWith(SUFFIX) && isId(id) ? id : undefined;
}

/**
 * An additional property in our exports. A series has only one uid, so this property lists the ids
 * of all its bookings, in order.
 */
export const IDS = 'x-oxbow-ids';

/** The library escapes nothing in a property that it does not know. */
export const listOfIds = (ids: readonly string[]): string =>
  ids.map((id) => encoded(id).replace(/[,;\\]/g, escaped)).join();

/** Another calendar may have escaped the commas between the ids. */
export const idsIn = (list: string): readonly string[] =>
  list.split(/\\?,/).map(decoded).filter(isId);
