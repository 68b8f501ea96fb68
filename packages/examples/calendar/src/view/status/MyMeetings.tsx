/**
 * The list "My meetings" in the sidebar. It has the user's meetings in all teams and their own
 * bookings in this one, during the time that the board shows.
 */
import type { Engagement } from '../../shapes.js';
import { listed } from '../basics/names.js';
import { useClock } from '../basics/useClock.js';
import { useDecider } from '../basics/useDecider.js';

export interface ListedMeeting extends Engagement {
  /** True until the server has confirmed the meeting, or its new time. */
  readonly isWaiting: boolean;
  /** The names of the other people. For a meeting of another team, only its author is known. */
  readonly others: readonly string[];
}

export interface MyMeetingsProps {
  readonly meetings: readonly ListedMeeting[];
  /** The time that the board shows, in words such as "on this day". */
  readonly when: string;
  /**
   * True if the meeting belongs to the team whose calendar the page shows. Only then can it be
   * opened.
   */
  isHere(id: string): boolean;
  onOpen(id: string): void;
}

/** After an import, one person may own hundreds of bookings in a month. */
const LISTED_MAX = 50;

export function MyMeetings({ meetings, when, isHere, onOpen }: MyMeetingsProps) {
  const decider = useDecider();
  const clock = useClock();
  return (
    <section aria-labelledby="meetings-heading">
      <header className="side-head">
        <h2 id="meetings-heading">My meetings</h2>
      </header>
      {meetings.length === 0 && <p className="hint">You have no meetings {when}.</p>}
      <ul className="meetings" data-testid="my-meetings">
        {meetings.slice(0, LISTED_MAX).map((meeting) => {
          const { id, title, place, isWaiting, others } = meeting;
          const words = (
            <>
              <span className="one-line">{title}</span>
              <span className="hint">{`${clock.slotText(meeting)}, ${place}`}</span>
              {others.length > 0 && <span className="hint">with {listed(others)}</span>}
              {isWaiting && <span className="hint is-taken">waiting for the {decider}</span>}
            </>
          );
          return (
            <li key={id} data-title={title}>
              {isHere(id)
                ? (
                    <button
                      type="button"
                      className="quiet"
                      onClick={() => onOpen(id)}
                      data-closes-menu
                    >
                      {words}
                    </button>
                  )
                : <div>{words}</div>}
            </li>
          );
        })}
      </ul>
      {meetings.length > LISTED_MAX && (
        <p className="hint">and {meetings.length - LISTED_MAX} more</p>
      )}
    </section>
  );
}
