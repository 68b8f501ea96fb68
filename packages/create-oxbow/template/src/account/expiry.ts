/** Whether the session has expired. Only one tab talks to the server, so it tells the others. */
import { useSyncExternalStore } from 'react';

const KEY = 'oxbow-app-expired';

const isExpired = () => localStorage.getItem(KEY) === 'true';

export function setExpired(value: boolean): void {
  if (value === isExpired()) return;
  localStorage.setItem(KEY, String(value));
  // The browser sends this event only to the other tabs.
  dispatchEvent(new StorageEvent('storage', { key: KEY }));
}

function subscribe(listener: () => void) {
  addEventListener('storage', listener);
  return () => removeEventListener('storage', listener);
}

export function useIsExpired(): boolean {
  return useSyncExternalStore(subscribe, isExpired);
}
