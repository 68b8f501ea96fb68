/** The middle of the screen: the board, or a page that says why there is none. */
import type { ReactNode } from 'react';
import { useManages, useRooms, useSync } from './status/hooks.js';
import { filling } from '../sample/unused.js';
import type { Act, Session } from '../session/session.js';
import type { Booking, Slot } from '../shapes.js';
import { inTheWay } from '../slots.js';
import { STARTER_ROOMS } from '../starter.js';
import { HOUR_MS } from '../time/clock.js';
import { CalendarBoard } from './board/CalendarBoard.js';
import { goToBooking } from './basics/focus.js';
import { MonthBoard } from './board/MonthBoard.js';
import { AwaitingRooms, Fetching, NoMember, NoneShown, NoRight, NoRooms } from './pages.js';
import { ignoreSecond } from './basics/second-click.js';
import type { Board } from './board/useBoard.js';
import { useBoardTime } from './board/useBoardTime.js';
import { proposedStart, type BookingDialogState } from './booking/useBookingDialog.js';
import { useClock } from './basics/useClock.js';
import { isTouched } from './basics/useModal.js';
import type { BoardView } from './basics/usePlace.js';
import { useStore } from './basics/useStore.js';
import { quoted } from '../quote.js';

export interface BoardAreaProps {
  readonly session: Session;
  readonly board: Board;
  readonly dialog: BookingDialogState;
  readonly narrow: boolean;
  readonly topTime?: string;
  readonly now: number;
  readonly act: Act;
  onOpen(bookingId: string): void;
  onAddRoom(): void;
}

function WithoutRooms({ session, onAddRoom }: BoardAreaProps) {
  const { upToDate, byChoice, link, arriving, refused } = useSync(session);
  const isLoading = useStore(filling) || !upToDate;
  const manages = useManages(session);
  if (refused === 'access-ended') return <NoMember />;
  if (refused !== undefined) return <NoRight space={session.space} code={refused} />;
  if (isLoading && !byChoice && link !== 'offline') return <Fetching arriving={arriving} />;
  if (!manages) return <AwaitingRooms unsure={!upToDate} />;
  return (
    <NoRooms
      hasRoles={session.hasRoles}
      unsure={!upToDate}
      onAddRoom={onAddRoom}
      onStarter={() => STARTER_ROOMS.forEach((room) => session.addRoom(room))}
    />
  );
}

/** The functions with which the boards move a booking. */
function useMoving({ session, board, act }: BoardAreaProps) {
  const rooms = useRooms(session);
  const clock = useClock();
  const standing = (id: string): Booking | undefined => session.booking(id)?.booking;
  const isFree = (slot: Slot, self: string): boolean => {
    const wanted = { ...slot, self, people: standing(self)?.people };
    return inTheWay(session.obstaclesBetween(slot.start, slot.end), wanted) === undefined;
  };
  const onMove = (id: string, slot: Slot): void => {
    const { title = 'A booking', room } = standing(id) ?? {};
    const name = rooms.find((each) => each.id === slot.room)?.name ?? '';
    const place = `${slot.room === room ? '' : `${name}, `}${clock.slotText(slot)}`;
    act(`${quoted(title)} moved to ${place}`, () => session.move({ id, ...slot }));
    const moved = standing(id);
    if (moved !== undefined && board.follow([moved])) goToBooking(id);
  };
  return { standing, isFree, onMove };
}

/** The day view or the week view, hour by hour. */
function Hours(props: HoursProps) {
  const { board, dialog, narrow, now, view, topTime = '06:45' } = props;
  const clock = useClock();
  return (
    <CalendarBoard
      session={props.session}
      view={view}
      clock={clock}
      time={useBoardTime(view, board.date, now)}
      title={board.title}
      bookings={board.bookings}
      rooms={board.shownRooms}
      narrow={narrow}
      topTime={topTime}
      onDraw={dialog.openNew}
      onOpen={props.onOpen}
      {...useMoving(props)}
    />
  );
}

type HoursProps = BoardAreaProps & { readonly view: 'day' | 'week' };

function Month(props: BoardAreaProps) {
  const { board, dialog, narrow, now } = props;
  const clock = useClock();
  const { days, date, title, bookings } = board;
  return (
    <MonthBoard
      {...{ days, date, now, title, bookings, narrow }}
      rooms={board.shownRooms}
      {...useMoving(props)}
      onDay={board.goToDay}
      onOpenDay={(ms) => {
        board.openDay(ms);
        ignoreSecond();
      }}
      onBook={(ms) => {
        board.goToDay(ms);
        const start = proposedStart(ms, now, clock);
        dialog.openNew({ start, end: start + HOUR_MS });
      }}
      onOpen={props.onOpen}
    />
  );
}

export const STRETCHES = { day: 'on this day', week: 'this week', month: 'this month' } as const;

function howToBook(view: BoardView): ReactNode {
  if (isTouched()) return `Tap a free ${view === 'month' ? 'day' : 'time'} to book it.`;
  return <>{view === 'month' ? 'Click a day' : 'Click a free time'} to book it, or press <kbd>C</kbd>.</>;
}

export function BoardArea(props: BoardAreaProps) {
  const { session, board, narrow } = props;
  const rooms = useRooms(session);
  if (rooms.length === 0) return <WithoutRooms {...props} />;
  if (board.shownRooms.length === 0) return <NoneShown onShowAll={board.showAllRooms} />;
  const { view } = board;
  // Say here that nothing is booked. In a narrow window the month view has a list of the chosen day
  // below it, and that list says it.
  const isSaid = board.bookings.length === 0 && !(view === 'month' && narrow);
  return (
    <>
      {view === 'month' ? <Month {...props} /> : <Hours {...props} view={view} />}
      {isSaid && (
        <p className="board-empty" role="status" data-testid="board-empty">
          Nothing is booked {STRETCHES[view]}
          {board.shownRooms.length < rooms.length && ' in the rooms that are shown'}.{' '}
          {howToBook(view)}
        </p>
      )}
    </>
  );
}
