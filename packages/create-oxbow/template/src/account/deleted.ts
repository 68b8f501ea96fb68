/** Tracks whether the account was deleted. The tab that talks to the server tells the others. */
import { useSyncExternalStore } from 'react';

const KEY = 'oxbow-app-account-deleted';

export function setAccountDeleted(isDeleted: boolean): void {
  if (isDeleted) localStorage.setItem(KEY, 'yes');
  else localStorage.removeItem(KEY);
  // The browser sends this event only to the other tabs.
  dispatchEvent(new StorageEvent('storage', { key: KEY }));
}

function subscribe(listener: () => void) {
  addEventListener('storage', listener);
  return () => removeEventListener('storage', listener);
}

export function useAccountDeleted(): boolean {
  return useSyncExternalStore(subscribe, () => localStorage.getItem(KEY) !== null);
}
