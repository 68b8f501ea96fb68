/** The buttons with which a guest leaves a meeting, which goes on for the others, or rejoins it. */
import { quoted } from '../../quote.js';
import { outlookOfAll, type Act, type Session } from '../../session/session.js';
import { guestsOf, type Booking } from '../../shapes.js';
import { plural } from '../../time/clock.js';

export interface DecliningProps {
  readonly session: Session;
  readonly booking: Booking;
  readonly act: Act;
}

export function Declining({ session, booking, act }: DecliningProps) {
  const { me } = session;
  const title = quoted(booking.title);
  if (booking.declined?.includes(me)) {
    const rejoin = (): void => act(`You are taking part in ${title}`, () => session.invite(booking.id, [me]));
    return (
      <div className="row">
        <button type="button" onClick={rejoin} data-testid="rejoin">Take part after all</button>
      </div>
    );
  }

  const isGuest = (date: Booking): boolean => guestsOf(date).includes(me);
  if (!isGuest(booking)) return null;
  const following = session.series(booking.id, booking.start).filter(isGuest);
  const decline = (words: string, dates: readonly Booking[]): void =>
    act(words, () => outlookOfAll(dates.map(({ id }) => session.uninvite(id, [me]))));
  return (
    <div className="row">
      <button type="button" onClick={() => decline(`${title} declined`, [booking])} data-testid="decline">
        {following.length > 1 ? 'Decline this date' : 'Decline'}
      </button>
      {following.length > 1 && (
        <button
          type="button"
          onClick={() => decline(`${title} declined on ${plural(following.length, 'date')}`, following)}
          data-testid="decline-following"
        >
          Decline this and later dates ({following.length})
        </button>
      )}
    </div>
  );
}
