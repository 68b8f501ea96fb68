/** Chooses which screen to show, based on the URL and on whether a user is signed in. */
import { lazy, Suspense } from 'react';
import { Account } from './account/Account.tsx';
import { MailLinkResult, ResetPassword, VerifyEmail } from './account/MailLinks.tsx';
import { isSignInScreen, SignIn } from './account/SignIn.tsx';
import { Frame } from './frame/Frame.tsx';
import { useHash } from './frame/hash.ts';
import { NewVersion } from './frame/NewVersion.tsx';
import { GuestFrame, GuestWork, TryAsGuest } from './guest/screens.tsx';
import type { Session } from './session.ts';
import { Invitation } from './workspaces/Invitation.tsx';
import { Workspaces } from './workspaces/Workspaces.tsx';

const Visit = lazy(() => import('./sharing/Visit.tsx'));

export function Page({ session }: { session: Session | null }) {
  return (
    <>
      <NewVersion session={session} />
      <MailLinkResult />
      <Screen session={session} />
    </>
  );
}

function Screen({ session }: { session: Session | null }) {
  const verifyToken = useHash('verify');
  const resetToken = useHash('reset');
  const link = useHash('link');
  if (link !== null) {
    return (
      <Suspense>
        <Visit code={link} />
      </Suspense>
    );
  }
  if (verifyToken !== null) return <VerifyEmail token={verifyToken} />;
  if (resetToken !== null) return <ResetPassword token={resetToken} />;
  if (session === null) return <Welcome />;
  if (session.user.isGuest) {
    return (
      <GuestFrame session={session}>
        <Workspaces session={session} />
      </GuestFrame>
    );
  }
  return (
    <Frame session={session}>
      <GuestWork session={session} />
      <SignedInScreen session={session} />
    </Frame>
  );
}

function Welcome() {
  // Joining a workspace takes an account.
  const isInvited = useHash('invitation') !== null;
  return (
    <>
      <div className="welcome">
        <img src="/icon.svg" alt="" width={56} height={56} />
        <h1>oxbow-app</h1>
        <p className="hint">Work together, even offline.</p>
        {!isInvited && <TryAsGuest />}
      </div>
      <SignIn />
    </>
  );
}

function SignedInScreen({ session }: { session: Session }) {
  const screen = useHash('screen');
  const invitation = useHash('invitation');
  if (screen === 'account') return <Account session={session} />;
  if (isSignInScreen(screen)) return <SignIn key={screen} user={session.user} />;
  if (invitation !== null) {
    return <Invitation key={invitation} session={session} code={invitation} />;
  }
  return <Workspaces session={session} />;
}
