/**
 * Calculates which local times the day and week view show, and keeps the result as long as
 * possible.
 */
import { useMemo } from 'react';
import { boardTime, type BoardTime } from '../../time/board-time.js';
import { useClock } from '../basics/useClock.js';
import { stretchOf } from '../basics/usePlace.js';

const MINUTE_MS = 60_000;

/**
 * Returns the same object as long as nothing in it changes, so that the board is not drawn again
 * each minute.
 */
export function useBoardTime(view: 'day' | 'week', date: number, now: number): BoardTime {
  const clock = useClock();
  const { from, to } = stretchOf({ view, date }, clock);
  const minute = Math.floor(now / MINUTE_MS) * MINUTE_MS;
  // The result depends on the present time only through the offset of the time zone.
  const offset = boardTime(clock, { view, date, from, to, now: minute }).offset;
  return useMemo(
    () => boardTime(clock, { view, date, from, to, now: minute }),
    [clock, view, date, from, to, offset],
  );
}
