/**
 * The month view: six weeks in a grid that can be used with the arrow keys (WAI-ARIA, grid
 * pattern). The focused day is also the current day of the calendar, so new bookings and the other
 * views begin there. In a narrow window the days have dots, and a list below shows the bookings of
 * the chosen day.
 */
import { useLayoutEffect, useMemo, useRef, useState, type KeyboardEvent, type RefObject } from 'react';
import type { Day } from '../../time/month.js';
import { longWeekdayText, weekdayText } from './day-names.js';
import { byDay, dayByKey } from './month.js';
import { MonthDay, MonthLine } from './MonthDay.js';
import { useClock } from '../basics/useClock.js';
import { useMonthMoves, type Movable } from './useMonthMoves.js';

export interface MonthBoardProps extends Movable {
  readonly days: readonly Day[];
  /** An instant of the current day. */
  readonly date: number;
  readonly now: number;
  /** The name of the month. */
  readonly title: string;
  readonly narrow: boolean;
  onDay(ms: number): void;
  onOpenDay(ms: number): void;
  onBook(ms: number): void;
  onOpen(bookingId: string): void;
}

/** The heights of a day's head and of one line in it. They must match styles.css. */
const HEAD_PX = 34;
const LINE_PX = 24;

/**
 * The number of lines that fit into a day. It is measured on the page, because it depends on the
 * size of the window and on what else is shown.
 */
function useLines(grid: RefObject<HTMLElement | null>): number {
  const [lines, setLines] = useState(0);
  useLayoutEffect(() => {
    const week = grid.current?.querySelector('.month-week');
    if (!week) return;
    const measure = (): void => setLines(Math.floor((week.clientHeight - HEAD_PX) / LINE_PX));
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(week);
    return () => observer.disconnect();
  }, [grid]);
  return lines;
}

const WEEKS = [0, 7, 14, 21, 28, 35];

function Heads({ days }: Pick<MonthBoardProps, 'days'>) {
  return (
    <div role="row" className="month-heads">
      {days.slice(0, 7).map(({ date }) => (
        <div key={date} role="columnheader" aria-label={longWeekdayText(Date.parse(date))}>
          {weekdayText(Date.parse(date))}
        </div>
      ))}
    </div>
  );
}

/** In a narrow window: the bookings of the chosen day, below the month. */
function DayList({ day, bookings, onOpenDay, onOpen }: DayListProps) {
  const name = useClock().longDayText(day.from);
  return (
    <section className="month-list" aria-label={name} data-testid="day-list">
      <button type="button" onClick={() => onOpenDay(day.from)} data-testid="open-day">
        {name}
      </button>
      {bookings.length === 0 && <p className="hint">Nothing is booked on this day.</p>}
      <ul>
        {bookings.map((shown) => (
          <MonthLine key={shown.booking.id} reachable {...{ shown, day, onOpen }} />
        ))}
      </ul>
    </section>
  );
}

type DayListProps = Pick<MonthBoardProps, 'bookings' | 'onOpenDay' | 'onOpen'> & { readonly day: Day };

export function MonthBoard(props: MonthBoardProps) {
  const { days, date, now, bookings, narrow, onDay, onBook, onOpenDay, onOpen } = props;
  const clock = useClock();
  const grid = useRef<HTMLDivElement>(null);
  const current = useRef<HTMLButtonElement>(null);
  const isMoving = useRef(false);
  const lines = useLines(grid);
  const booked = useMemo(() => byDay(days, bookings), [days, bookings]);
  const [today, at] = [clock.dateInput(now), clock.dateInput(date)];
  const { movedId, held, heldOn, ...moving } = useMonthMoves(props, at);
  const month = { from: clock.monthStart(date), to: clock.monthEnd(date) };
  useLayoutEffect(() => {
    if (isMoving.current) current.current?.focus();
    isMoving.current = false;
  }, [at]);

  const onKeyDown = (event: KeyboardEvent): void => {
    const next = dayByKey(event, date, clock);
    if (next === undefined) return;
    event.preventDefault();
    isMoving.current = true;
    onDay(next);
  };
  const cell = (day: Day, index: number) => (
    <MonthDay
      key={day.date}
      ref={day.date === at ? current : undefined}
      bookings={booked[index] ?? []}
      isToday={day.date === today}
      isCurrent={day.date === at}
      isOutside={day.from < month.from || month.to <= day.from}
      onPress={narrow ? onDay : onBook}
      held={day.date === heldOn ? held : undefined}
      {...{ day, lines, narrow, movedId, onOpenDay, onOpen }}
    />
  );
  const index = days.findIndex((day) => day.date === at);
  const day = days[index];
  return (
    <div className="month" {...moving}>
      <div
        ref={grid}
        className="board month-grid"
        role="grid"
        aria-label={`Bookings, ${props.title}`}
        onKeyDown={onKeyDown}
        data-testid="board"
        data-view="month"
        data-zone={clock.zone}
      >
        <Heads days={days} />
        {WEEKS.map((first) => (
          <div key={first} role="row" className="month-week">
            {days.slice(first, first + 7).map((each, n) => cell(each, first + n))}
          </div>
        ))}
      </div>
      {narrow && day && <DayList bookings={booked[index] ?? []} {...{ day, onOpenDay, onOpen }} />}
    </div>
  );
}
