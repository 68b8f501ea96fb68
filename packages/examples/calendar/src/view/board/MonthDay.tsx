/** One day in the month view, with its bookings. */
import type { Ref } from 'react';
import { plural } from '../../time/clock.js';
import type { Day } from '../../time/month.js';
import type { BoardBooking } from './board.js';
import { wholeText } from './card.js';
import { roomColour } from '../basics/colour.js';
import { dayNumberText } from './day-names.js';
import { fitting, inSight, timeOnDay } from './month.js';
import { useClock } from '../basics/useClock.js';

interface LineProps {
  readonly shown: BoardBooking;
  readonly day: Day;
  /** True if the Tab key can focus the booking. */
  readonly reachable: boolean;
  onOpen(bookingId: string): void;
}

export function MonthLine({ shown, day, reachable, onOpen }: LineProps) {
  const clock = useClock();
  const { booking, room, stage, mine } = shown;
  const time = timeOnDay(shown, day, clock);
  return (
    <li className="month-line">
      <button
        type="button"
        className={`is-${stage}`}
        style={roomColour(room.colour)}
        title={wholeText(shown, clock)}
        tabIndex={reachable ? 0 : -1}
        onClick={() => onOpen(booking.id)}
        data-testid="booking"
        data-booking-id={booking.id}
        data-stage={stage}
        data-room={booking.room}
        data-title={booking.title}
        data-start={booking.start}
        data-end={booking.end}
        data-mine={mine}
      >
        {time !== '' && <span className="month-time">{time}</span>}
        <span className="one-line" dir="auto">{booking.title}</span>
      </button>
    </li>
  );
}

/** Dots that stand for the bookings in a narrow window, which has no space for titles. */
function Dots({ bookings }: { readonly bookings: readonly BoardBooking[] }) {
  const count = fitting(bookings.length, 4);
  return (
    <span className="month-dots" aria-hidden="true">
      {bookings.slice(0, count).map(({ booking, room, stage }) => (
        <span key={booking.id} className={`is-${stage}`} style={roomColour(room.colour)} />
      ))}
      {count < bookings.length && `+${bookings.length - count}`}
    </span>
  );
}

export interface MonthDayProps {
  readonly day: Day;
  readonly bookings: readonly BoardBooking[];
  /** The number of lines that fit into the day. */
  readonly lines: number;
  readonly narrow: boolean;
  /** The booking that the user is dragging, if the pointer is over this day. */
  readonly held: BoardBooking | undefined;
  /** The booking that was moved last. It is always visible. */
  readonly movedId: string | undefined;
  readonly isToday: boolean;
  /** True if the day belongs to the month before or after. */
  readonly isOutside: boolean;
  /** True for the one day in the month that the Tab key can focus. */
  readonly isCurrent: boolean;
  readonly ref: Ref<HTMLButtonElement> | undefined;
  /** The user has clicked the free part of the day. */
  onPress(ms: number): void;
  onOpenDay(ms: number): void;
  onOpen(bookingId: string): void;
}

function Lines({ day, bookings, lines, movedId, isCurrent, onOpen, onOpenDay }: MonthDayProps) {
  const count = fitting(bookings.length, lines);
  return (
    <ul>
      {inSight(bookings, count, movedId).map((shown) => (
        <MonthLine key={shown.booking.id} reachable={isCurrent} {...{ shown, day, onOpen }} />
      ))}
      {count < bookings.length && (
        <li>
          <button
            type="button"
            className="month-more"
            tabIndex={isCurrent ? 0 : -1}
            onClick={() => onOpenDay(day.from)}
            data-testid="more"
          >
            +{bookings.length - count} more
          </button>
        </li>
      )}
    </ul>
  );
}

export function MonthDay(props: MonthDayProps) {
  const { day, bookings, narrow, held, isToday, isOutside, isCurrent, ref } = props;
  const { onPress, onOpenDay, onOpen } = props;
  const clock = useClock();
  // The time zone has skipped this day. It keeps its place in the week but stays empty.
  if (day.from === day.to) return <div role="gridcell" className="month-day is-missing" />;
  const name = clock.longDayText(day.from);
  const number = dayNumberText(Date.parse(day.date));
  const tabIndex = isCurrent ? 0 : -1;
  return (
    <div role="gridcell" className="month-day" aria-selected={isCurrent} data-outside={isOutside}>
      {/* This button covers the whole day, behind its bookings. A click on it makes a new booking
          or, in a narrow window, chooses the day. */}
      <button
        ref={ref}
        type="button"
        className="month-free"
        aria-label={`${name}, ${plural(bookings.length, 'booking')}`}
        aria-current={isToday ? 'date' : undefined}
        tabIndex={tabIndex}
        onClick={() => onPress(day.from)}
        data-testid="month-day"
        data-date={day.date}
      />
      {narrow ? <span className="month-number">{number}</span> : (
        <button
          type="button"
          className="month-number"
          aria-label={`Open ${name}`}
          tabIndex={tabIndex}
          onClick={() => onOpenDay(day.from)}
          data-testid="open-day"
        >
          {number}
        </button>
      )}
      {narrow ? <Dots bookings={bookings} /> : <Lines {...props} />}
      {held && (
        <ul className="month-held" inert>
          <MonthLine shown={held} reachable={false} {...{ day, onOpen }} />
        </ul>
      )}
    </div>
  );
}
