/** Tracks whether the server lacks the account. The tab that talks to it tells the others. */
import { useSyncExternalStore } from 'react';

/** An account is `lost` if the server has never heard of it, as after a restore. */
export type Missing = 'deleted' | 'lost';

const KEY = 'oxbow-app-account-missing';

export function setAccountMissing(missing: Missing | null): void {
  if (missing === null) localStorage.removeItem(KEY);
  else localStorage.setItem(KEY, missing);
  // The browser sends this event only to the other tabs.
  dispatchEvent(new StorageEvent('storage', { key: KEY }));
}

/** Reads an answer of the token route. A server error says nothing about the account. */
export async function noteTokenResponse(response: Response): Promise<void> {
  if (response.status === 410) {
    const { isDeleted } = await response.json();
    setAccountMissing(isDeleted ? 'deleted' : 'lost');
  } else if (response.ok || response.status === 401) {
    setAccountMissing(null);
  }
}

function subscribe(listener: () => void) {
  addEventListener('storage', listener);
  return () => removeEventListener('storage', listener);
}

export function useAccountMissing(): Missing | null {
  // reason: only `setAccountMissing` writes this key.
  return useSyncExternalStore(subscribe, () => localStorage.getItem(KEY) as Missing | null);
}
