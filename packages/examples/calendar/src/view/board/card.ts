/**
 * Draws a booking for the day and week view. The board component calls each thing that it draws an
 * event. The event of a booking contains a card with its title, time, room and person.
 */
import type { Calendar } from '@event-calendar/core';
import type { Slot } from '../../shapes.js';
import type { BoardTime, Mark } from '../../time/board-time.js';
import type { Clock } from '../../time/clock.js';
import { fillsDay } from '../../zone.js';
import type { BoardBooking } from './board.js';
import { listed } from '../basics/names.js';

type Span = Pick<Slot, 'start' | 'end'>;

function span(className: string, text: string): HTMLSpanElement {
  const element = document.createElement('span');
  element.className = className;
  element.textContent = text;
  return element;
}

const stageText = ({ stage, wish }: BoardBooking): string | undefined => {
  if (stage === 'committed') return undefined;
  return wish === undefined ? 'waiting' : `waiting · choice ${wish + 1}`;
};

/** "Ann", or for a meeting "Ann with Ben and Cleo". */
const peopleText = (by: string, { guests }: BoardBooking): string =>
  (guests.length === 0 ? by : `${by} with ${listed(guests)}`);

/** Everything about the booking in one line, for the tooltip. */
export function wholeText(shown: BoardBooking, clock: Clock): string {
  const { booking, room, byName } = shown;
  const people = peopleText(byName, shown);
  return [booking.title, room.name, clock.slotText(booking), people, stageText(shown)]
    .filter(Boolean)
    .join(' · ');
}

/**
 * The card of a booking. `at` is the time that it shows. During a drag this is the time at which
 * the booking would be dropped.
 */
function card(shown: BoardBooking, clock: Clock, at: Span): HTMLElement {
  const { booking, room, byName, mine } = shown;
  const element = document.createElement('div');
  element.className = 'card';
  const lines = document.createElement('div');
  lines.className = 'card-lines';
  const waiting = stageText(shown);
  // A small card shows only what fits. The tooltip and screen readers get the rest.
  element.title = wholeText(shown, clock);
  const title = span('card-title', booking.title);
  // A title that is too long is cut at its end, which depends on the direction of its script.
  title.dir = 'auto';
  lines.append(
    title,
    ...(waiting === undefined ? [] : [span('card-stage', waiting)]),
    span('card-time', clock.shortRangeText(at)),
    span('card-start', clock.timeText(at.start)),
    span('card-room', room.name),
    span('card-by', peopleText(mine ? 'you' : byName, shown)),
  );
  element.append(lines);
  return element;
}

/**
 * The card as a button, because a click opens the booking. Tests find bookings by the data
 * attributes.
 */
function markedCard(shown: BoardBooking, clock: Clock): HTMLElement {
  const { booking, mine, stage } = shown;
  const element = card(shown, clock, booking);
  element.tabIndex = 0;
  element.role = 'button';
  Object.assign(element.dataset, {
    testid: 'booking',
    bookingId: booking.id,
    stage,
    room: booking.room,
    title: booking.title,
    start: String(booking.start),
    end: String(booking.end),
    mine: String(mine),
  });
  return element;
}

export function eventOf(shown: BoardBooking, time: BoardTime): Calendar.EventInput {
  const { booking, room, stage, mine, isFixed } = shown;
  const [start, end] = time.toBoard(booking);
  const allDay = fillsDay(booking, time.zone);
  return {
    id: booking.id,
    start,
    // In the row of whole days, a booking fills the column of its day, however many hours the day
    // has. So it ends on the day on which it starts.
    end: allDay ? start : end,
    allDay,
    startEditable: !isFixed,
    durationEditable: !allDay && !isFixed,
    resourceIds: [booking.room],
    title: booking.title,
    classNames: [`is-${stage}`, ...(mine ? ['is-mine'] : [])],
    styles: [`--room: ${room.colour}`, `--person: ${shown.byColour ?? room.colour}`],
    extendedProps: { shown },
  };
}

/** A coloured area behind the bookings, for hours that the clocks skip or show twice. */
export function markOf({ id, start, end, kind, text }: Mark): Calendar.EventInput {
  return {
    id,
    start,
    end,
    allDay: false,
    display: 'background',
    title: text,
    classNames: [`is-${kind}`],
    extendedProps: { mark: text },
  };
}

const two = (n: number): string => String(n).padStart(2, '0');
/** Writes a date in the format of the board: YYYY-MM-DDTHH:MM:SS. */
export const fieldsText = (d: Date): string =>
  `${d.getFullYear()}-${two(d.getMonth() + 1)}-${two(d.getDate())}` +
  `T${two(d.getHours())}:${two(d.getMinutes())}:00`;

export function contentOf(
  { event }: Calendar.EventContentInfo,
  time: BoardTime,
  clock: Clock,
): Calendar.Content {
  const mark: unknown = event.extendedProps['mark'];
  if (typeof mark === 'string') return { domNodes: [span('mark-text', mark)] };
  // reason: extendedProps contains what eventOf has put there, or nothing for a selection that is
  // being drawn.
  const shown = event.extendedProps['shown'] as BoardBooking | undefined;
  if (shown !== undefined && event.display === 'auto') return { domNodes: [markedCard(shown, clock)] };
  const at = {
    start: time.fromBoard(fieldsText(event.start)),
    end: time.fromBoard(fieldsText(event.end)),
  };
  if (shown === undefined) return { domNodes: [span('card-time', clock.rangeText(at))] };
  return { domNodes: [card(shown, clock, at)] };
}
