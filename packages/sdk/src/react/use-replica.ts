/** `useReplica`: the replica of the signed-in user. */
import {
  useCallback, useDeferredValue, useEffect, useInsertionEffect, useReducer, useState,
  useSyncExternalStore,
} from 'react';
import type { Replica } from '../api/replica.js';
import { NOTHING } from '../bindings/store.js';
import type { Client } from '../client.js';
import type { AppDefinition } from '../model/index.js';

/**
 * Opens the user's replica and returns it, without suspending. The result is undefined on a server,
 * during hydration, without a user, while the replica opens, and after the user has signed out in
 * any tab. The other hooks accept that. If opening fails, the error goes to the nearest error
 * boundary, and resetting the boundary tries again.
 *
 * The replica stays open when the component unmounts, so that it keeps sending the user's changes.
 *
 * @example
 * ```tsx
 * const replica = useReplica(client, user);
 * const team = useSpace(replica, 'team-42');
 * ```
 */
export function useReplica<A extends AppDefinition>(
  client: Client<A>, user: string | null | undefined,
): Replica<A> | undefined {
  const subscribe = useCallback((fn: () => void) => client.subscribe(fn), [client]);
  const replica = useSyncExternalStore(subscribe, () => client.replicaOf(user), NOTHING.get);
  // A route that `Activity` hides has no other subscription, and would keep its rows.
  const [, renderAgain] = useReducer((renders: number) => renders + 1, 0);
  useInsertionEffect(() => subscribe(renderAgain), [subscribe]);

  const [failure, setFailure] = useState<{ readonly error: unknown }>();
  useEffect(
    () => (user ? client.follow(user, (error) => setFailure({ error })) : undefined),
    [client, user],
  );
  // A replica arrives in the background, so a child that suspends on it shows no fallback.
  const hasArrived = useDeferredValue(replica) === replica;
  if (failure !== undefined) throw failure.error;
  return hasArrived ? replica : undefined;
}
