/**
 * Everybody in a team reads every booking, and the arguments of its mutations too. So the title and
 * the notes of a private event are dropped while its file is read, before anything is booked.
 */
import { NO_WORDS } from '../shapes.js';
import type { ParsedEvent } from './event.js';

/**
 * `same` are the events that share a uid. A changed date often repeats the words of its series
 * without the mark, or the other way round, so one mark makes all of them private.
 */
export function withoutPrivateWords(same: readonly ParsedEvent[]): readonly ParsedEvent[] {
  if (!same.some(({ isPrivate }) => isPrivate)) return same;
  return same.map((event) => {
    const unsaid = event.unsaid.filter((field) => field !== 'title' && field !== 'notes');
    return { ...event, isPrivate: true, ...NO_WORDS, unsaid };
  });
}

type Named = Pick<ParsedEvent, 'uid' | 'title' | 'location'> & { readonly isPrivate?: boolean };

/** What tells events apart. Private ones without a uid all have one title, so their room counts. */
export const nameOfEvent = ({ uid, title, location, isPrivate }: Named): string =>
  uid || (isPrivate ? `${title} ${location}` : title);
