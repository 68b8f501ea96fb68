/** Chooses which screen to show, based on the URL and on whether a user is signed in. */
import { Account } from './account/Account.tsx';
import { MailLinkResult, ResetPassword, VerifyEmail } from './account/MailLinks.tsx';
import type { Session } from './account/session.ts';
import { isSignInScreen, SignIn } from './account/SignIn.tsx';
import { Frame } from './frame/Frame.tsx';
import { NewVersion } from './frame/NewVersion.tsx';
import { GuestScreen, GuestWork, TryAsGuest } from './guest/screens.tsx';
import { useHash } from './kit/hash.ts';
import { LazyVisit } from './sharing/LazyVisit.tsx';
import { ShareLinks } from './sharing/ShareLinks.tsx';
import { Invitation } from './workspaces/Invitation.tsx';
import { Workspaces } from './workspaces/Workspaces.tsx';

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
  if (link !== null) return <LazyVisit code={link} />;
  if (verifyToken !== null) return <VerifyEmail token={verifyToken} />;
  if (resetToken !== null) return <ResetPassword token={resetToken} />;
  if (session === null) return <Welcome />;
  if (session.user.isGuest) return <GuestScreen session={session} />;
  return (
    <Frame session={session}>
      <GuestWork session={session} />
      <SignedInScreen session={session} />
    </Frame>
  );
}

function Welcome() {
  return (
    <>
      <div className="welcome">
        <img src="/icon.svg" alt="" width={56} height={56} />
        <h1>oxbow-app</h1>
        <p className="hint">Work together, even offline.</p>
        <TryAsGuest />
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
  return <Workspaces session={session} Sharing={ShareLinks} />;
}
