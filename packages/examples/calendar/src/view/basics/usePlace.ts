/**
 * Keeps the shown day, week or month in the page's address, so that links, reloads and the back and
 * forward buttons all work. While today is shown the address has no date, so that a bookmark still
 * opens on today next month.
 */
import { useEffect, useRef, useState } from 'react';
import { placeIn, withPlace } from '../../stores/address-place.js';
import type { Clock } from '../../time/clock.js';
import { showColumn } from './focus.js';
import { useClock } from './useClock.js';

export type BoardView = 'day' | 'week' | 'month';

/** What the calendar shows. */
export interface Place {
  readonly view: BoardView;
  /** Any instant of the shown day, week or month. */
  readonly date: number;
}

/** The shown time. `from` is included, `to` is not. */
export interface Stretch {
  readonly from: number;
  readonly to: number;
}

export function stretchOf({ view, date }: Place, clock: Clock): Stretch {
  if (view === 'month') return { from: clock.monthStart(date), to: clock.monthEnd(date) };
  const from = view === 'week' ? clock.weekStart(date) : clock.dayStart(date);
  const to = clock.dayStart(clock.addDays(from, view === 'week' ? 7 : 1));
  return { from, to };
}

const isIn = ({ from, to }: Stretch, ms: number): boolean => from <= ms && ms < to;

function addressedPlace(present: Place, clock: Clock): Place {
  const { view = present.view, date } = placeIn(location.href);
  const day = date === undefined ? undefined : clock.dayOfInput(date);
  // From noon, the board mostly stays on its day if the user chooses another time zone.
  return { view, date: day === undefined ? present.date : clock.atHour(day, 12) };
}

type Noting = 'pushState' | 'replaceState';

/**
 * Adds a step to the browser's history, or replaces the present one. Browsers refuse new steps if
 * there are too many in a short time, for example while a key is held down. That does no harm: the
 * back button then leads to an earlier step.
 */
function keep(address: URL, how: Noting): void {
  try {
    history[how](undefined, '', address);
  } catch (error) {
    if (!(error instanceof DOMException)) throw error;
  }
}

/**
 * If the user goes through several weeks or months within this time, they are one step. The back
 * button then returns to where the user began.
 */
const PAGING_MS = 2_000;

/**
 * Calls `follow` at midnight if the calendar shows today, so that a calendar that was open
 * overnight does not show yesterday.
 */
function useNextDay(stretch: Stretch, now: number, follow: () => void): void {
  const clock = useClock();
  const last = useRef(now);
  useEffect(() => {
    const before = last.current;
    last.current = now;
    const isNextDay = clock.dateInput(before) !== clock.dateInput(now);
    if (isNextDay && isIn(stretch, before)) follow();
  }, [now]);
}

/**
 * Handles the browser's back and forward buttons. Calls `walk` when the browser is at another
 * address. If a dialog is open, the button closes only the dialog. Then `stay` must return to the
 * present step, because the browser has already left it.
 */
function useWalk(walk: () => void, stay: () => void): void {
  const latest = useRef({ walk, stay });
  useEffect(() => {
    latest.current = { walk, stay };
  });
  useEffect(() => {
    const onWalk = (): void => {
      const dialog = document.querySelector<HTMLDialogElement>('dialog[open]');
      if (dialog === null) return latest.current.walk();
      dialog.close();
      latest.current.stay();
    };
    addEventListener('popstate', onWalk);
    return () => removeEventListener('popstate', onWalk);
  }, []);
}

export function usePlace(narrow: boolean, now: number) {
  const clock = useClock();
  const present: Place = { view: narrow ? 'day' : 'week', date: now };
  const [place, setPlace] = useState(() => addressedPlace(present, clock));
  const chosenAt = useRef(-Infinity);
  const stretch = stretchOf(place, clock);

  /**
   * A week may be wider than the window. Scrolls to today, or to the first day if today is not
   * shown.
   */
  const showBeginning = (next: Place): void => {
    const ahead = stretchOf(next, clock);
    showColumn(clock.dateInput(isIn(ahead, now) ? now : ahead.from));
  };
  const note = (next: Place, how: Noting): void => {
    setPlace(next);
    const date = isIn(stretchOf(next, clock), now) ? undefined : clock.dateInput(next.date);
    keep(withPlace(location.href, { view: next.view, date }), how);
  };
  const choose = (next: Place): void => {
    const isElsewhere = next.view !== place.view || !isIn(stretch, next.date);
    const isPaging = next.view === place.view && Date.now() - chosenAt.current < PAGING_MS;
    if (isElsewhere) chosenAt.current = Date.now();
    note(next, isElsewhere && !isPaging ? 'pushState' : 'replaceState');
  };
  const turn = (by: -1 | 1): void => {
    const { view, date } = place;
    const ahead = view === 'month'
      ? clock.addMonth(date, by) : clock.addDays(date, by * (view === 'day' ? 1 : 7));
    const next = { view, date: ahead };
    choose(next);
    showBeginning(next);
  };
  const walk = (): void => {
    const next = addressedPlace(present, clock);
    chosenAt.current = -Infinity;
    setPlace(next);
    showBeginning(next);
  };
  useWalk(walk, () => note(place, 'pushState'));
  useNextDay(stretch, now, () => {
    note({ ...place, date: now }, 'replaceState');
    showColumn(clock.dateInput(now));
  });
  return { place, stretch, choose, turn };
}
