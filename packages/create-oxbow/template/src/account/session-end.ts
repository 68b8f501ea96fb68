/** Tracks whether the session has ended. The one tab that talks to the server tells the others. */
import { useSyncExternalStore } from 'react';

const KEY = 'oxbow-app-session-end';

export function setSessionEnd(reason: 'expired' | 'account-deleted' | null): void {
  if (reason === localStorage.getItem(KEY)) return;
  if (reason === null) localStorage.removeItem(KEY);
  else localStorage.setItem(KEY, reason);
  // The browser sends this event only to the other tabs.
  dispatchEvent(new StorageEvent('storage', { key: KEY }));
}

function subscribe(listener: () => void) {
  addEventListener('storage', listener);
  return () => removeEventListener('storage', listener);
}

export function useSessionEnd() {
  const reason = useSyncExternalStore(subscribe, () => localStorage.getItem(KEY));
  return { isExpired: reason === 'expired', isAccountDeleted: reason === 'account-deleted' };
}
