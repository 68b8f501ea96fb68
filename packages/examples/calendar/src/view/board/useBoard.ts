/** What the board shows: which days, which rooms, and the bookings in them. */
import { useMemo, useState } from 'react';
import { rememberedHidden, rememberHidden } from '../../stores/remembered.js';
import { useBookings, useManages, usePeople, useRooms, useWishes } from '../status/hooks.js';
import type { Session } from '../../session/session.js';
import type { Room, Slot } from '../../shapes.js';
import type { Clock } from '../../time/clock.js';
import { sixWeeks, type Day } from '../../time/month.js';
import { boardBookings, type BoardBooking } from './board.js';
import { showColumn } from '../basics/focus.js';
import { useClock } from '../basics/useClock.js';
import { usePlace, type BoardView, type Place, type Stretch } from '../basics/usePlace.js';

type Standing = Pick<Slot, 'room' | 'start'>;

export interface Board extends Place {
  readonly title: string;
  /** The shown day, week or month, from its first instant to its end. */
  readonly stretch: Stretch;
  /** The days of the month view. Empty in the other views. */
  readonly days: readonly Day[];
  readonly hidden: ReadonlySet<string>;
  readonly shownRooms: readonly Room[];
  readonly bookings: readonly BoardBooking[];
  show(place: Place): void;
  setView(view: BoardView): void;
  /** Goes to the next or previous day, week or month. */
  turn(by: -1 | 1): void;
  /**
   * Goes to the day that contains this instant. If the week is wider than the window, scrolls to
   * the day.
   */
  goToDay(ms: number): void;
  /** Shows this day in the day view. */
  openDay(ms: number): void;
  toggleRoom(id: string): void;
  onlyRoom(id: string): void;
  showAllRooms(): void;
  /**
   * After an undo: if none of the changed bookings is visible, goes to one of them. In the month
   * view, always goes to its day. Returns true if it went there.
   */
  follow(changed: readonly Slot[]): boolean;
  /** Goes to the day of a booking, and shows its room if that is hidden. */
  reveal(slot: Standing): void;
  /**
   * Like `reveal`, but changes from the month view to the day view, because a day in the month view
   * may not show all its bookings.
   */
  goTo(slot: Standing): void;
}

function useShownRooms(rooms: readonly Room[], space: string) {
  const [hidden, hide] = useState<ReadonlySet<string>>(() => new Set(rememberedHidden(space)));
  const setHidden = (next: ReadonlySet<string>): void => {
    hide(next);
    rememberHidden(space, next);
  };
  const shownRooms = useMemo(() => rooms.filter((r) => !hidden.has(r.id)), [rooms, hidden]);
  const toggleRoom = (id: string): void => {
    const next = new Set(hidden);
    if (!next.delete(id)) next.add(id);
    setHidden(next);
  };
  const onlyRoom = (id: string): void => {
    const alone = shownRooms.length === 1 && shownRooms[0]?.id === id;
    setHidden(new Set(alone ? [] : rooms.map((r) => r.id).filter((other) => other !== id)));
  };
  const showRoom = (id: string): void => {
    if (hidden.has(id)) toggleRoom(id);
  };
  const showAllRooms = (): void => setHidden(new Set());
  return { hidden, shownRooms, toggleRoom, onlyRoom, showAllRooms, showRoom };
}

/** The title of the board, such as "16 – 22 November 2026". It is shorter in a narrow window. */
function titleOf(view: BoardView, { from, to }: Stretch, clock: Clock, narrow: boolean): string {
  const last = to - 1;
  if (view === 'month')
    return clock.daysText(from, last, { month: narrow ? 'short' : 'long', year: 'numeric' });
  if (narrow) {
    const weekday = view === 'day' ? { weekday: 'short' } as const : {};
    const text = (a: number, b: number): string =>
      clock.daysText(a, b, { ...weekday, day: 'numeric', month: 'short' });
    // Around New Year, a range would contain both years and be too long.
    const isOneYear = clock.wall(from).year === clock.wall(last).year;
    return isOneYear ? text(from, last) : `${text(from, from)} – ${text(last, last)}`;
  }
  if (view === 'day') return clock.longDayText(from);
  return clock.daysText(from, last, { day: 'numeric', month: 'long', year: 'numeric' });
}

export function useBoard(session: Session, narrow: boolean, now: number): Board {
  const rooms = useRooms(session);
  const people = usePeople(session);
  const wishes = useWishes(session);
  const manages = useManages(session);
  const { me } = session;
  const clock = useClock();
  const { place, stretch, choose, turn } = usePlace(narrow, now);
  const { view, date } = place;
  const { from, to } = stretch;
  const days = useMemo(() => (view === 'month' ? sixWeeks(from, clock) : []), [view, from, clock]);
  const { showRoom, shownRooms, ...choice } = useShownRooms(rooms, session.space);
  const read = { from: days[0]?.from ?? from, to: days.at(-1)?.to ?? to };
  const tentative = useBookings(session, { ...read, view: 'tentative' });
  const committed = useBookings(session, { ...read, view: 'committed' });
  const bookings = useMemo(
    () => boardBookings({ tentative, committed, rooms: shownRooms, people, me, manages, wishes }),
    [tentative, committed, shownRooms, people, me, manages, wishes],
  );
  const revealIn = (next: BoardView, { room, start }: Standing): void => {
    choose({ view: next, date: start });
    showRoom(room);
  };
  const show = (next: Place): void => {
    choose(next);
    showColumn(clock.dateInput(next.date));
  };
  const shows = ({ start, end }: Slot): boolean => start < to && from < end;
  const follow = (changed: readonly Slot[]): boolean => {
    const next = changed.find(shows) ?? changed[0];
    if (next === undefined || (view !== 'month' && shows(next))) return false;
    revealIn(view, next);
    return true;
  };
  return {
    ...place,
    title: titleOf(view, stretch, clock, narrow),
    stretch,
    days,
    shownRooms,
    bookings,
    show,
    setView: (next) => show({ view: next, date }),
    turn,
    goToDay: (ms) => show({ view, date: ms }),
    openDay: (ms) => show({ view: 'day', date: ms }),
    ...choice,
    follow,
    reveal: (slot) => revealIn(view, slot),
    goTo: (slot) => revealIn(view === 'month' ? 'day' : view, slot),
  };
}
