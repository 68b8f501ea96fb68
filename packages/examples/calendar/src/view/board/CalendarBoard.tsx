/**
 * The day and week view, drawn by the component @event-calendar/core. When the user drags a
 * booking, this file only reports the new time. The booking changes in the replica, and then the
 * board is drawn again from its data.
 */
import {
  createCalendar,
  destroyCalendar,
  Interaction,
  ResourceTimeGrid,
  TimeGrid,
} from '@event-calendar/core';
import type { Calendar } from '@event-calendar/core';
import { useEffect, useMemo, useRef, type CSSProperties, type KeyboardEvent } from 'react';
import type { Session } from '../../session/session.js';
import type { Room, Slot } from '../../shapes.js';
import type { BoardTime } from '../../time/board-time.js';
import type { Clock } from '../../time/clock.js';
import { dayOf, fillsDay } from '../../zone.js';
import { distanceOf, dropped, fitsADay, resized } from './board-drag.js';
import { movedByKey, nextByKey } from './board-keys.js';
import { nameBoard } from './board-names.js';
import type { BoardBooking } from './board.js';
import { contentOf, fieldsText } from './card.js';
import { columnsOf } from './columns.js';
import { dayNumberText, weekdayText } from './day-names.js';
import { goToBooking, showColumn } from '../basics/focus.js';
import { Pointers } from './Pointers.js';
import { useDrawing } from './useDrawing.js';
import { useInterruption } from './useInterruption.js';

type View = 'day' | 'week';

export interface CalendarBoardProps {
  readonly session: Session;
  readonly view: View;
  readonly clock: Clock;
  readonly time: BoardTime;
  /** The shown time in words. */
  readonly title: string;
  readonly bookings: readonly BoardBooking[];
  /** The visible rooms, in order. */
  readonly rooms: readonly Room[];
  readonly narrow: boolean;
  /** The time at the top of the board when it opens, such as `06:45`. */
  readonly topTime: string;
  /**
   * The user has clicked a free time or drawn a range of time. Only the day view has columns for
   * rooms and knows the room.
   */
  onDraw(slot: Omit<Slot, 'room'> & { room?: string }): void;
  onOpen(bookingId: string): void;
  onMove(bookingId: string, slot: Slot): void;
  /**
   * True if the booking can move to this place, as far as this device knows. The booking does not
   * block itself.
   */
  isFree(slot: Slot, bookingId: string): boolean;
}

const VIEWS: Record<View, string> = { day: 'resourceTimeGridDay', week: 'timeGridWeek' };

/** Bookings at the same time always appear in the order of their rooms. */
const byStartThenRoom = (a: Calendar.Event, b: Calendar.Event): number =>
  a.start.getTime() - b.start.getTime() ||
  (String(a.resourceIds[0]) < String(b.resourceIds[0]) ? -1 : 1);

const WEEKDAYS = [0, 1, 2, 3, 4, 5, 6] as const;
const CLICK_LENGTH_MS = 60 * 60_000;

/**
 * Such as "Mon 7", in this order in every language. The text is made from the date's own fields. A
 * formatter without a time zone keeps the zone in which it was created. After a flight to the east
 * it would show the previous day.
 */
function dayText(date: Date): string {
  const fields = Date.UTC(date.getFullYear(), date.getMonth(), date.getDate());
  return `${weekdayText(fields)} ${dayNumberText(fields)}`;
}

interface Hooks {
  readonly latest: { readonly current: CalendarBoardProps };
  unselect(): void;
  isInterrupted(): boolean;
  /** The day and room under the pointer, if the pointer is in the row of whole days. */
  wholeDayAt(event: Event): Pick<Calendar.DateClickInfo, 'date' | 'resource'> | undefined;
}

function gestures({ latest, unselect, isInterrupted, wholeDayAt }: Hooks): Calendar.Options {
  const find = (id: string): BoardBooking | undefined =>
    latest.current.bookings.find(({ booking }) => booking.id === id);
  const move = (id: string, slotOf: (shown: BoardBooking) => Slot): void => {
    const shown = find(id);
    if (shown !== undefined && !isInterrupted()) latest.current.onMove(id, slotOf(shown));
  };
  const draw = (start: number, end: number, resource: Calendar.Resource | undefined): void => {
    if (isInterrupted()) return;
    const room = resource === undefined ? {} : { room: String(resource.id) };
    latest.current.onDraw({ start, end, ...room });
  };
  return {
    eventClick: ({ event, jsEvent }) => {
      // The Enter key that opens the dialog must not submit it, too.
      jsEvent.preventDefault();
      latest.current.onOpen(String(event.id));
    },
    eventDrop: ({ event, delta, jsEvent, revert }) => {
      const { time, clock } = latest.current;
      // If the user drops a booking on the row of whole days, use the day under the pointer. The
      // board itself would use the last hour that the pointer has passed.
      const day = wholeDayAt(jsEvent);
      const room = String(day?.resource?.id ?? event.resourceIds[0] ?? '');
      const midnight = day && time.fromBoard(fieldsText(day.date));
      move(String(event.id), ({ booking }) => midnight === undefined
        ? dropped(booking, time, distanceOf(delta), room)
        : { room, ...dayOf(clock.wall(midnight), clock.zone) });
      // Undo the drag on the board. The board draws the booking in its new place when the replica
      // has moved it.
      revert();
    },
    eventResize: ({ event, endDelta, revert }) => {
      const { time } = latest.current;
      move(String(event.id), ({ booking }) => resized(booking, time, distanceOf(endDelta)));
      revert();
    },
    resizeConstraint: ({ event, endDelta }) => {
      const { time, clock } = latest.current;
      const shown = find(String(event.id));
      if (shown === undefined) return false;
      return fitsADay(resized(shown.booking, time, distanceOf(endDelta)), clock);
    },
    selectConstraint: ({ startStr, endStr }) => {
      const { time, clock } = latest.current;
      return fitsADay({ start: time.fromBoard(startStr), end: time.fromBoard(endStr) }, clock);
    },
    select: ({ startStr, endStr, resource }) => {
      // Clear the selected time on the board, because the form shows it now. Otherwise the next
      // click would only clear the selection.
      unselect();
      const { time } = latest.current;
      draw(time.fromBoard(startStr), time.fromBoard(endStr), resource);
    },
    dateClick: ({ dateStr, allDay, resource }) => {
      const { time, clock } = latest.current;
      if (allDay) {
        const { start, end } = dayOf(clock.wall(time.fromBoard(dateStr)), clock.zone);
        return draw(start, end, resource);
      }
      const half = Number(dateStr.slice(14, 16)) < 30 ? '00' : '30';
      const start = time.fromBoard(`${dateStr.slice(0, 14)}${half}:00`);
      draw(start, start + CLICK_LENGTH_MS, resource);
    },
  };
}

function fixedOptions(hooks: Hooks): Calendar.Options {
  return {
    headerToolbar: { start: '', center: '', end: '' },
    height: '100%',
    allDayContent: 'all day',
    slotDuration: '00:30',
    // A quarter of an hour is as high as a line of text.
    slotHeight: 30,
    snapDuration: '00:15',
    scrollTime: hooks.latest.current.topTime,
    slotEventOverlap: false,
    eventOrder: byStartThenRoom,
    dayHeaderFormat: dayText,
    nowIndicator: true,
    editable: true,
    selectable: true,
    selectLongPressDelay: 350,
    eventLongPressDelay: 350,
    eventTimeFormat: () => '',
    eventContent: (info) => contentOf(info, hooks.latest.current.time, hooks.latest.current.clock),
    ...gestures(hooks),
  };
}

/**
 * The board asks for the labels of its rows one after the other, and identifies the rows by dates
 * in the browser's time zone. Two rows may have the same date, so we count the questions.
 */
function inOrder(labels: readonly string[]): (date: Date) => string {
  let index = -1;
  let last = Infinity;
  return (date) => {
    index = date.getTime() < last ? 0 : index + 1;
    last = date.getTime();
    return labels[index] ?? '';
  };
}

function useOptions(
  calendar: { readonly current: Calendar | null },
  { view, clock, time, rooms, bookings }: CalendarBoardProps,
): void {
  // The row of whole days takes space from the hours, so show it only if it has bookings.
  const hasWholeDays = bookings.some(({ booking }) => fillsDay(booking, clock.zone));
  useEffect(() => {
    calendar.current?.setOption('allDaySlot', hasWholeDays);
  }, [calendar, hasWholeDays]);
  useEffect(() => {
    const resources = rooms.map((r) => ({ id: r.id, title: r.name, extendedProps: { room: r } }));
    calendar.current?.setOption('resources', resources);
  }, [calendar, rooms]);
  useEffect(() => {
    calendar.current?.setOption('view', VIEWS[view]);
  }, [calendar, view]);
  const { date, hours, offset } = time;
  const labels = time.labels.join('\n');
  const missing = time.missing.join();
  const { firstWeekday } = clock;
  useEffect(() => {
    const minutes = Math.round((hours % 1) * 60);
    calendar.current
      ?.setOption('firstDay', WEEKDAYS[firstWeekday])
      .setOption('hiddenDays', WEEKDAYS.filter((day) => missing.includes(String(day))))
      .setOption('slotLabelFormat', inOrder(labels.split('\n')))
      .setOption('slotMaxTime', `${Math.floor(hours)}:${String(minutes).padStart(2, '0')}`)
      .setOption('timeZone', offset)
      .setOption('date', date);
  }, [calendar, date, firstWeekday, hours, labels, missing, offset]);
}

export function CalendarBoard(props: CalendarBoardProps) {
  const host = useRef<HTMLDivElement>(null);
  const calendar = useRef<Calendar | null>(null);
  const latest = useRef(props);
  const isInterrupted = useInterruption();
  useEffect(() => {
    latest.current = props;
  });

  useEffect(() => {
    if (host.current === null) return;
    const unselect = (): void => void calendar.current?.unselect();
    const wholeDayAt: Hooks['wholeDayAt'] = (event) => {
      const at = event instanceof MouseEvent
        ? calendar.current?.dateFromPoint(event.clientX, event.clientY) : undefined;
      return at?.allDay === true ? at : undefined;
    };
    const options = fixedOptions({ latest, unselect, isInterrupted, wholeDayAt });
    const made = createCalendar(host.current, [TimeGrid, ResourceTimeGrid, Interaction], options);
    calendar.current = made;
    const stop = nameBoard(host.current);
    showColumn(latest.current.time.date);
    return () => {
      calendar.current = null;
      stop();
      void destroyCalendar(made);
    };
  }, []);

  useOptions(calendar, props);
  useDrawing(calendar, props.bookings, props.time);

  const onKeyDown = (event: KeyboardEvent<HTMLElement>): void => {
    // Alt with an arrow key means "back" or "forward" to the browser, and would leave the page if
    // the booking cannot move further.
    if (event.altKey && event.key.startsWith('Arrow')) event.preventDefault();
    const move = movedByKey(event, props);
    if (move === undefined) {
      const next = nextByKey(event, props.bookings);
      if (next === undefined) return;
      event.preventDefault();
      goToBooking(next);
      return;
    }
    event.preventDefault();
    const [id, slot] = move;
    const isLength = slot.end > slot.start && (!event.shiftKey || fitsADay(slot, props.clock));
    if (isLength) props.onMove(id, slot);
  };
  const { view, narrow, rooms, bookings, time, clock } = props;
  const columns = useMemo(
    () => columnsOf({ view, narrow, rooms, bookings, time, clock }),
    [view, narrow, rooms, bookings, time, clock],
  );
  return (
    <>
      <div
        ref={host}
        // reason: React's types do not know custom properties.
        style={{ '--columns': columns } as CSSProperties}
        className="board ec-auto-dark"
        role="region"
        aria-label={`Bookings, ${props.title}`}
        data-testid="board"
        data-view={props.view}
        data-zone={props.clock.zone}
        onKeyDown={onKeyDown}
      />
      <Pointers {...{ host, view, time, rooms }} session={props.session} />
    </>
  );
}
