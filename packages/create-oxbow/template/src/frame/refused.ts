/**
 * Lists the user's refused changes. The server's refusals are conflicts. A change that the device
 * refuses stays pending until it has synced, which takes days offline and never ends for a guest.
 */
import type { Conflict, FinalOutcome, PendingUpdate } from '@oxbow/sdk';
import { useConflicts, usePending } from '@oxbow/sdk/react';
import { useEffect, useSyncExternalStore } from 'react';
import type { Space } from '../session.ts';
import { isUncertain } from './RestoredWork.tsx';

export type Refused = Conflict | PendingUpdate;

export const isConflict = (change: Refused): change is Conflict => 'dismiss' in change;

/** A merged change was not saved as the user made it either. */
const isRefusal = (outcome: FinalOutcome) =>
  outcome.kind === 'merged' || (outcome.kind === 'rejected' && !isUncertain(outcome));

export const codeOf = ({ outcome }: Refused) =>
  outcome.kind === 'rejected' ? outcome.code : outcome.kind;

const keyOf = (change: Refused) => `${change.id.replica}/${change.id.seq}/${codeOf(change)}`;

function subscribe(listener: () => void) {
  addEventListener('storage', listener);
  return () => removeEventListener('storage', listener);
}

/** In a space that the user has lost, LostWork explains the pending changes. */
export function useRefused(space: Space, isLost: boolean) {
  const conflicts = useConflicts(space).filter(({ outcome }) => isRefusal(outcome));
  const pending = usePending(space).filter(
    ({ own, outcome }) => own && !isLost && outcome.kind === 'rejected',
  );

  // A pending change can't be dismissed, so we remember it, and dismiss its conflict on arrival.
  const key = `oxbow-app-discarded-${space.id}`;
  const stored = useSyncExternalStore(subscribe, () => localStorage.getItem(key));
  const discarded = new Set<string>(JSON.parse(stored ?? '[]'));
  const isDiscarded = (change: Refused) => discarded.has(keyOf(change));

  function remember(changes: readonly Refused[]) {
    if (changes.length === 0) localStorage.removeItem(key);
    else localStorage.setItem(key, JSON.stringify(changes.map(keyOf)));
    // The browser sends this event only to the other tabs.
    dispatchEvent(new StorageEvent('storage', { key }));
  }

  useEffect(() => {
    const arrived = conflicts.filter(isDiscarded);
    for (const conflict of arrived) conflict.dismiss();
    if (arrived.length > 0) remember(pending.filter(isDiscarded));
  });

  return {
    refused: [...conflicts, ...pending].filter((change) => !isDiscarded(change)),
    discard(changes: readonly Refused[]) {
      for (const conflict of changes.filter(isConflict)) conflict.dismiss();
      remember([...pending.filter(isDiscarded), ...changes.filter((one) => !isConflict(one))]);
    },
  };
}
