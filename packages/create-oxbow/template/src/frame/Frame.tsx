/** The layout around every screen of a signed-in user: the top bar and the notices. */
import { useHealth, useReplica } from '@oxbow/sdk/react';
import type { ReactNode } from 'react';
import { useAccountMissing } from '../account/missing.ts';
import { MissingAccount } from '../account/MissingAccount.tsx';
import { client, signOut, useIsSignedOut, type Session } from '../account/session.ts';
import { isSignInScreen } from '../account/SignIn.tsx';
import { unsentOf } from '../account/unsent.ts';
import { ClosedForms } from '../kit/ClosedForms.tsx';
import { Card, Form } from '../kit/Form.tsx';
import { mayLeave, navigate, restart, useHash } from '../kit/hash.ts';
import { countOf, Notice } from '../kit/Notice.tsx';
import { Outdated } from './NewVersion.tsx';
import { StuckWork, useIsStalled } from './StuckWork.tsx';
import { UnfinishedWork } from './UnfinishedWork.tsx';

export function Frame({ session, children }: { session: Session; children: ReactNode }) {
  const replica = useReplica(client, session.user.id);
  const missing = useAccountMissing();
  const isSigningIn = isSignInScreen(useHash('screen'));
  const isOutdated = useHealth(session.home, (health) => health.reloadRequired);
  const askAndSignOut = () => mayLeave() && signOut(session.user);

  // Both screens can replace an open form, for example when another tab signs out.
  if (replica === undefined) {
    return (
      <>
        <ClosedForms />
        <SigningOut />
      </>
    );
  }
  if (missing && !isSigningIn) {
    return (
      <>
        <ClosedForms />
        <MissingAccount user={session.user} missing={missing} />
      </>
    );
  }
  return (
    <>
      {/* Its button to sign out doesn't know that even synced work is now only on this device. */}
      {!missing && <TopBar session={session} onSignOut={askAndSignOut} />}
      <UnsavedChanges session={session} />
      {!isSigningIn && <MissingSession session={session} />}
      <UnfinishedWork session={session} />
      <StuckWork session={session} />
      {isOutdated ? <Outdated session={session} /> : children}
    </>
  );
}

function SigningOut() {
  if (!useIsSignedOut()) return <Card title="Signing out…" />;
  return (
    <Card title="You are signed out">
      <Form button="Go to the start page" onSubmit={restart} />
    </Card>
  );
}

function TopBar({ session, onSignOut }: { session: Session; onSignOut: () => void }) {
  const { user, replica, home } = session;
  const { online, links } = useHealth(home);
  const unsent = useHealth(replica, unsentOf);
  const isStalled = useIsStalled(session);
  const connection = online ? 'Online' : 'Offline';
  const worksOffline = links.some(({ state }) => state === 'offline');

  function toggleOffline() {
    if (worksOffline) replica.goOnline();
    else replica.goOffline();
  }

  return (
    <header className="row">
      <span role="status" className={online && !isStalled ? 'online' : ''}>
        <b>{user.name}</b> · {isStalled ? 'Not syncing' : connection}
        {unsent > 0 && ` · ${unsent} pending`}
      </span>
      <label>
        <input type="checkbox" checked={worksOffline} onChange={toggleOffline} /> Work offline
      </label>
      <a href="#screen=account">Account</a>
      <button onClick={onSignOut}>Sign out</button>
    </header>
  );
}

function UnsavedChanges({ session }: { session: Session }) {
  if (!useHealth(session.replica, (health) => health.cannotSave)) return null;
  return (
    <p role="alert">
      Your latest changes are not saved on this device. Keep this page open until they have synced.
    </p>
  );
}

/** The page can't tell why there is no session: it may have expired, or a restore has lost it. */
function MissingSession({ session }: { session: Session }) {
  const needsSignIn = useHealth(session.replica, (health) => health.loginRequired);
  const unsent = useHealth(session.replica, unsentOf);
  if (!needsSignIn) return null;
  return (
    <Notice button="Sign in again" onClick={() => navigate({ screen: 'sign-in' })}>
      You are no longer signed in.
      {unsent > 0 && ` This device keeps ${countOf(unsent, 'unsent change')} until you sign in.`}
    </Notice>
  );
}
