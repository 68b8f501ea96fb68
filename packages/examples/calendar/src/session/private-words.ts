/**
 * Keeps the title and the notes of a private booking out of the team's calendar. They go to the
 * user's personal calendar in an update of their own. One update for both spaces would not do,
 * because peers get the arguments of every update in the team's calendar.
 *
 * The screens work with bookings that have their words, and the session passes each booking or edit
 * through this file before it calls a mutation.
 */
import type { Receipt } from '@oxbow/sdk';
import { hasWords, NO_WORDS } from '../shapes.js';
import type { BookInput, BookSeriesInput, EditInput, PrivateWords } from '../shapes.js';
import type { Opened } from './attempt.js';
import type { Team } from './reading.js';

type Words = Pick<PrivateWords, 'title' | 'notes'>;

/** Without a server, a colleague's device holds all personal calendars, so words are dropped. */
export const keepsWords = ({ decider }: Pick<Opened, 'decider'>): boolean => decider === 'server';

/** The booking as the user who has typed its words sees it. */
export const withWords = <B extends Words & { readonly isPrivate?: boolean }>(
  booking: B, words: Words | undefined,
): B =>
  (booking.isPrivate && words ? { ...booking, title: words.title, notes: words.notes } : booking);

function keep(opened: Opened, ids: string[], { title, notes }: Words): void {
  if (keepsWords(opened) && hasWords({ title, notes }))
    opened.own.mutate.keepPrivateWords({ ids, title, notes });
}

/** Stores the words of a new private booking, and returns what the team may see of it. */
export function setWordsAside(opened: Opened, booking: BookInput): BookInput {
  if (!booking.isPrivate) return booking;
  keep(opened, [booking.id], booking);
  return { ...booking, ...NO_WORDS };
}

/** The same for a new series, whose dates all have the same words. */
export function setSeriesWordsAside(opened: Opened, series: BookSeriesInput): BookSeriesInput {
  const { notes, bookings } = series;
  const hidden = bookings.find(({ isPrivate }) => isPrivate);
  if (hidden === undefined) return series;
  keep(opened, bookings.map(({ id }) => id), { notes, ...hidden });
  const wordless = bookings.map((date) => ({ ...date, ...NO_WORDS, isPrivate: true }));
  return { notes: '', bookings: wordless };
}

/**
 * Edits the words in the calendar where they belong, and moves them if the booking becomes private
 * or public. `editInTeam` calls the mutation `edit`.
 */
export function editWords(
  opened: Opened, change: EditInput, editInTeam: (change: EditInput) => Receipt,
): Receipt {
  const { team, own } = opened;
  const was = team.query((tx) => tx.booking.get(change.id));
  const wasPrivate = was?.isPrivate === true;
  const { isPrivate = wasPrivate, ...edit } = change;
  if (!isPrivate && !wasPrivate) return editInTeam(edit);
  if (isPrivate && wasPrivate && keepsWords(opened)) return own.mutate.editPrivateWords(edit);

  const shown = withWords(was ?? NO_WORDS, own.query((tx) => tx.privateWords.get(edit.id)));
  const { title, notes } = { ...shown, ...edit };
  if (!isPrivate) return editInTeam({ ...edit, title, notes, isPrivate });
  keep(opened, [edit.id], { title, notes });
  return editInTeam({ ...edit, ...NO_WORDS, isPrivate });
}

/**
 * Sends words again that a restored server has forgotten. The user is asked only about the lost
 * booking, and would otherwise get it back without its words.
 */
export function resendLostWords(own: Team): void {
  const sent = new WeakSet<object>();
  const resend = (): void => {
    for (const conflict of own.conflicts) {
      const isWords = conflict.name === 'keepPrivateWords' || conflict.name === 'editPrivateWords';
      if (!isWords || conflict.outcome.kind !== 'rolled-back' || sent.has(conflict)) continue;
      sent.add(conflict);
      conflict.retry();
    }
  };
  own.subscribe(resend);
  resend();
}
