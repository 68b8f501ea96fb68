/**
 * Remembers which day, week or month the calendar shows. Each change is a step in the browser's
 * history, so the back and forward buttons work, and a reload shows the same days again. A user who
 * opens the calendar anew or by a link sees the present.
 */
import { useEffect, useRef, useState } from 'react';
import * as z from 'zod';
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

/**
 * What the browser stores for each step in its history. A step without a date shows the present
 * day, even if the user returns to it days later.
 */
const Step = z.object({ view: z.enum(['day', 'week', 'month']), date: z.exactOptional(z.int()) });

function placeOf(state: unknown, present: Place): Place {
  const step = Step.safeParse(state);
  return step.success ? { ...present, ...step.data } : present;
}

/**
 * The step that the page begins with. After a reload it is the step that was shown before. If the
 * user opens the address again, some browsers still have the last step of the earlier visit. That
 * one is deleted.
 */
function firstState(): unknown {
  const [visit] = performance.getEntriesByType('navigation');
  const isNew = visit === undefined || ('type' in visit && visit.type === 'navigate');
  if (isNew) history.replaceState(undefined, '');
  return history.state;
}

type Noting = 'pushState' | 'replaceState';

/**
 * Adds a step to the browser's history, or replaces the present one. Browsers refuse new steps if
 * there are too many in a short time, for example while a key is held down. That does no harm: the
 * back button then leads to an earlier step.
 */
function keep(step: z.infer<typeof Step>, how: Noting): void {
  try {
    history[how](step, '');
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
 * Handles the browser's back and forward buttons. Calls `walk` with the step to which the browser
 * has gone. If a dialog is open, the button closes only the dialog. Then `stay` must return to the
 * present step, because the browser has already left it.
 */
function useWalk(walk: (state: unknown) => void, stay: () => void): void {
  const latest = useRef({ walk, stay });
  useEffect(() => {
    latest.current = { walk, stay };
  });
  useEffect(() => {
    const onWalk = ({ state }: PopStateEvent): void => {
      const dialog = document.querySelector<HTMLDialogElement>('dialog[open]');
      if (dialog === null) return latest.current.walk(state);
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
  const [place, setPlace] = useState(() => placeOf(firstState(), present));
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
    keep(isIn(stretchOf(next, clock), now) ? { view: next.view } : next, how);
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
  const walk = (state: unknown): void => {
    const next = placeOf(state, present);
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
