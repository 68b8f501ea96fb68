/** Cancels a booking from its details, from its form, or with the Delete key. */
import { quoted } from '../../quote.js';
import type { Act, Session } from '../../session/session.js';
import type { Booking } from '../../shapes.js';
import { plural } from '../../time/clock.js';

export interface Cancelling {
  /** The name of the person who made the booking. Undefined if it is the user's own. */
  readonly owner: string | undefined;
  /** This booking and the later ones of its series that have the same organiser. */
  readonly following: readonly Booking[];
  /** This booking and all later ones of its series, including those that were handed over. */
  readonly remaining: readonly Booking[];
  /** True for a series and for somebody else's booking. */
  readonly mustAsk: boolean;
  cancel(): void;
  cancelFollowing(): void;
}

export function cancellingOf(session: Session, booking: Booking, act: Act): Cancelling {
  const { id, by, title, start } = booking;
  const owner = by === session.me
    ? undefined : session.people().find((person) => person.id === by)?.name ?? by;
  const following = session.changeableWith(id, start);
  const words = `${quoted(title)} cancelled`;
  // The user can cancel the booking of somebody else, but not undo that, because nobody can book in
  // the name of somebody else.
  const stuck = owner === undefined ? undefined : `Only ${owner} can book it again.`;
  return {
    owner,
    following,
    remaining: session.series(id, start),
    mustAsk: owner !== undefined || following.length > 1,
    cancel: () => act(words, () => session.cancel(id), stuck),
    cancelFollowing: () => act(
      `${words} on ${plural(following.length, 'date')}`,
      () => session.cancelSeries(following.map((date) => date.id)),
      stuck,
    ),
  };
}
