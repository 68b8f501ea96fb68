/** Routing by the URL's hash, as in `#workspace=…`, which the browser never sends to a server. */
import { useEffect, useSyncExternalStore } from 'react';

/** The page follows the URL only once the user has agreed to leave their typing. */
let shownHash = location.hash;
/** Counts the drafts by what the user must leave to lose them. */
const drafts = { screen: 0, page: 0 };

// This listener is the first, so it runs before those of `useHash`.
addEventListener('hashchange', () => {
  if (location.hash === shownHash) return;
  if (drafts.screen === 0 || mayLeave()) shownHash = location.hash;
  else history.replaceState(null, '', shownHash || '#');
});

function subscribe(listener: () => void) {
  addEventListener('hashchange', listener);
  return () => removeEventListener('hashchange', listener);
}

export function useHash(name: string): string | null {
  const read = () => new URLSearchParams(shownHash.slice(1)).get(name);
  return useSyncExternalStore(subscribe, read);
}

export function useWholeHash(): string {
  return useSyncExternalStore(subscribe, () => shownHash);
}

export function mayLeave(): boolean {
  return drafts.screen + drafts.page === 0 || confirm('Discard what you have typed?');
}

/** Asks before the page is closed or reloaded, and before the user leaves the draft's screen. */
export function useLeaveWarning(hasDraft: boolean, keptBy: keyof typeof drafts = 'screen'): void {
  useEffect(() => {
    if (!hasDraft) return;
    const ask = (event: Event) => event.preventDefault();
    addEventListener('beforeunload', ask);
    drafts[keptBy] += 1;
    return () => {
      removeEventListener('beforeunload', ask);
      drafts[keptBy] -= 1;
    };
  }, [hasDraft, keptBy]);
}

/** Replaces the URL, so that used links don't stay in the history. Null values are omitted. */
export function navigate(values: Record<string, string | null>): void {
  const hash = new URLSearchParams();
  for (const [name, value] of Object.entries(values)) {
    if (value !== null) hash.set(name, value);
  }
  location.replace(`#${hash}`);
}

/** Reloads the page. It leaves the account screens, but keeps the workspace or invitation. */
export function restart(): void {
  const hash = new URLSearchParams(location.hash.slice(1));
  hash.delete('screen');
  hash.delete('done');
  location.hash = String(hash);
  location.reload();
}
