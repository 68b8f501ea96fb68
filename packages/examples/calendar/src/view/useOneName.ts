/**
 * Signs a user in again under the name that they had before. The typed name identifies the user to
 * the server. A user who was "Ada Lovelace" before and types "ada lovelace" on another device would
 * not own their earlier bookings. So as soon as this device knows the people of the team, the user
 * continues under the earlier name.
 */
import { useEffect } from 'react';
import { useKnownAs, useSync } from './status/hooks.js';
import type { Session } from '../session/session.js';

/**
 * `isBusy` is true while a form or the list of notices is open. Then the user keeps the typed name
 * for now, because the open form would be lost.
 */
export function useOneName(
  session: Session, isBusy: boolean, rename: ((name: string) => void) | undefined,
): void {
  const known = useKnownAs(session);
  const { upToDate, waiting } = useSync(session);
  const isSettled = upToDate && waiting.length === 0 && !isBusy;
  useEffect(() => {
    if (known !== undefined && isSettled) rename?.(known);
  }, [known, isSettled]);
}
