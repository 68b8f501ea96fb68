/** Runs a search in slices, so that the user can go on typing while it reads years of bookings. */
import { useEffect, useState } from 'react';
import { NOTHING_FOUND, searchBookings, type SearchResult } from '../../session/search.js';
import type { Session } from '../../session/session.js';
import { usePrivateWords } from '../status/hooks.js';

const SHOWN_MAX = 40;
const SLICE_MS = 25;
/** In a busy office, the search would otherwise never rest. */
const REPEAT_AFTER_MS = 1_000;

export interface Searching extends SearchResult {
  /** False while older bookings are still being searched. */
  readonly isComplete: boolean;
}

/** When the calendar changes, the search runs again, and its result then replaces the shown one. */
export function useSearch(session: Session, query: string): Searching {
  const { team } = session;
  const privateWords = usePrivateWords(session);
  const [searching, show] = useState<Searching>({ ...NOTHING_FOUND, isComplete: true });
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let isOutdated = false;

    function start(showsProgress: boolean): void {
      isOutdated = false;
      const steps = searchBookings(team, query, { now: Date.now(), max: SHOWN_MAX, privateWords });
      const runSlice = (): void => {
        const end = performance.now() + SLICE_MS;
        let step = steps.next();
        while (!step.done && performance.now() < end) step = steps.next();
        const isComplete = step.done === true;
        if (isComplete || showsProgress) show({ ...step.value, isComplete });
        timer = isComplete ? undefined : setTimeout(runSlice);
        repeatIfOutdated();
      };
      runSlice();
    }

    function repeatIfOutdated(): void {
      if (isOutdated) timer ??= setTimeout(() => start(false), REPEAT_AFTER_MS);
    }

    const unsubscribe = team.subscribe(() => {
      isOutdated = true;
      repeatIfOutdated();
    });
    start(true);
    return () => {
      unsubscribe();
      clearTimeout(timer);
    };
  }, [team, query, privateWords]);
  return searching;
}
