/** What surrounds each screen of a signed-in user: the top bar and the notices. */
import type { ReplicaHealth } from '@oxbow/sdk';
import { useHealth } from '@oxbow/sdk/react';
import { useState, type ReactNode } from 'react';
import { useIsExpired } from '../account/expiry.ts';
import { signOut, type Session } from '../session.ts';
import { navigate, useHash } from './hash.ts';
import { countOf, Notice } from './Notice.tsx';
import { UnfinishedWork } from './UnfinishedWork.tsx';

export function Frame({ session, children }: { session: Session; children: ReactNode }) {
  const { user, replica, home } = session;
  const { online, stalled } = useHealth(home);
  const unsent = useHealth(replica, unsentOf);
  const [error, setError] = useState<Error>();

  function setOffline(isOffline: boolean) {
    if (isOffline) replica.goOffline();
    else replica.goOnline();
  }

  function askAndSignOut() {
    const warning = warningOf(replica.health);
    if (warning === undefined || confirm(`${warning} Sign out anyway?`)) {
      signOut(session).catch(setError);
    }
  }

  return (
    <>
      <header className="row">
        <span role="status" className={online ? 'online' : ''} title={stalled?.message}>
          <b>{user.name}</b> · {online ? 'Online' : 'Offline'}
          {unsent > 0 && ` · ${unsent} waiting`}
        </span>
        <label>
          <input type="checkbox" onChange={({ target }) => setOffline(target.checked)} /> Work
          offline
        </label>
        <a href="#screen=account">Account</a>
        <button onClick={askAndSignOut}>Sign out</button>
      </header>
      {error && <Notice onClick={() => setError(undefined)}>{error.message}</Notice>}
      <ExpiredSession unsent={unsent} />
      <UnfinishedWork replica={replica} />
      {children}
    </>
  );
}

function ExpiredSession({ unsent }: { unsent: number }) {
  const isExpired = useIsExpired();
  const isSigningIn = useHash('screen') === 'sign-in';
  if (!isExpired || isSigningIn) return null;
  return (
    <Notice button="Sign in again" onClick={() => navigate({ screen: 'sign-in' })}>
      Your session has expired.
      {unsent > 0 && ` This device keeps ${countOf(unsent, 'unsent change')} until you sign in.`}
    </Notice>
  );
}

/** How many changes and files exist only on this device, in all workspaces and tabs. */
function unsentOf({ unsynced, files }: Pick<ReplicaHealth, 'unsynced' | 'files'>): number {
  return unsynced + (files?.unsynced ?? 0);
}

/** Says what signing out would delete. A conflict may be the only copy of what the user wrote. */
function warningOf(health: ReplicaHealth): string | undefined {
  const { conflicts } = health;
  // The replica has not read its whole store yet.
  if (conflicts === undefined) return 'This device may have changes that are not sent yet.';

  const unsent = unsentOf(health);
  const losses = [];
  if (unsent > 0) losses.push(countOf(unsent, 'unsent change'));
  if (conflicts > 0) losses.push(countOf(conflicts, 'unread conflict'));
  return losses.length > 0 ? `You will lose ${losses.join(' and ')}.` : undefined;
}
