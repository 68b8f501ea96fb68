/**
 * The time zone in which the calendar shows its times. If the user has chosen one, it is kept for
 * the next visit. Otherwise it is the zone of the device, which may change on a journey.
 */
import { withStorage } from './browser-storage.js';
import type { Store } from './store.js';
import { Clock } from '../time/clock.js';
import { isZone } from '../zone.js';

const KEY = 'oxbow-calendar.zone';

export interface ShownZone extends Store<Clock> {
  /** Undefined if the calendar follows the zone of the device. */
  readonly chosen: string | undefined;
  choose(zone: string | undefined): void;
}

/** Some browsers still list a zone under a former name of its town. */
const RENAMED: Readonly<Record<string, string>> = {
  'Africa/Asmera': 'Africa/Asmara',
  'America/Godthab': 'America/Nuuk',
  'Asia/Calcutta': 'Asia/Kolkata',
  'Asia/Katmandu': 'Asia/Kathmandu',
  'Asia/Rangoon': 'Asia/Yangon',
  'Asia/Saigon': 'Asia/Ho_Chi_Minh',
  'Atlantic/Faeroe': 'Atlantic/Faroe',
  'Europe/Kiev': 'Europe/Kyiv',
  'Pacific/Ponape': 'Pacific/Pohnpei',
  'Pacific/Truk': 'Pacific/Chuuk',
};

/** The present name of a zone, if the browser knows it. */
function todaysName(zone: string): string {
  const renamed = RENAMED[zone];
  return renamed !== undefined && isZone(renamed) ? renamed : zone;
}

export const deviceZone = (): string =>
  todaysName(Intl.DateTimeFormat().resolvedOptions().timeZone);

/** The town in the name of a zone: "New York". */
export const placeOf = (zone: string): string =>
  (zone.split('/').at(-1) ?? zone).replaceAll('_', ' ');

/** All zones that the browser knows and those in `more`, sorted. */
export const zoneNames = (more: readonly string[]): readonly string[] =>
  [...new Set([...Intl.supportedValuesOf('timeZone').map(todaysName), 'UTC', ...more])].sort();

export function shownZone(store: () => Storage): ShownZone {
  const kept = withStorage(store, (remembered) => remembered.getItem(KEY)) ?? undefined;
  const listeners = new Set<() => void>();
  let chosen = kept !== undefined && isZone(kept) ? kept : undefined;
  let clock = new Clock(chosen ?? deviceZone());
  const show = (): void => {
    const zone = chosen ?? deviceZone();
    if (zone === clock.zone) return;
    clock = new Clock(zone);
    listeners.forEach((fn) => fn());
  };
  document.addEventListener('visibilitychange', show);
  return {
    get: () => clock,
    subscribe(fn) {
      listeners.add(fn);
      return () => void listeners.delete(fn);
    },
    get chosen() {
      return chosen;
    },
    choose(zone) {
      chosen = zone;
      withStorage(store, (remembered) =>
        zone === undefined ? remembered.removeItem(KEY) : remembered.setItem(KEY, zone),
      );
      show();
    },
  };
}
