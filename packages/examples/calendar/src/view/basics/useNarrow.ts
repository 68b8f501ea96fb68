/**
 * Tells components whether the window is small. The stylesheet (styles.css) uses the same sizes for
 * the design.
 */
import { useCallback, useSyncExternalStore } from 'react';

/** Only for screens. A printed page is as narrow, but has enough space for whole words. */
const narrow = matchMedia('screen and (max-width: 760px), screen and (max-height: 499px)');
const covering = matchMedia('(max-width: 1100px), (max-height: 499px)');

function useMatch(query: MediaQueryList): boolean {
  const subscribe = useCallback((fn: () => void) => {
    query.addEventListener('change', fn);
    return () => query.removeEventListener('change', fn);
  }, [query]);
  return useSyncExternalStore(subscribe, () => query.matches);
}

/** True for a phone, upright or on its side. The calendar then shows fewer days at a time. */
export const useNarrow = (): boolean => useMatch(narrow);

/** True if the list of notices covers the calendar, because there is no space for both. */
export const useCovering = (): boolean => useMatch(covering);
