/** What a guest sees before, during and after their trial. */
import { useHealth, useLive } from '@oxbow/sdk/react';
import { useEffect, useState } from 'react';
import type { Session } from '../account/session.ts';
import { SignIn } from '../account/SignIn.tsx';
import { UnfinishedWork } from '../frame/UnfinishedWork.tsx';
import { Form } from '../kit/Form.tsx';
import { restart, useHash } from '../kit/hash.ts';
import { Notice } from '../kit/Notice.tsx';
import { errorInWords } from '../kit/reasons.ts';
import { Workspaces } from '../workspaces/Workspaces.tsx';
import { endGuest, hasGuestWork, storedGuest } from './guest.ts';

const RETRY_MS = 2_000;

export function TryAsGuest() {
  // Joining a workspace takes an account.
  const isInvited = useHash('invitation') !== null;

  async function start() {
    const { becomeGuest } = await import('./start.ts');
    await becomeGuest();
    restart();
  }

  if (isInvited) return null;
  return <Form button="Try it without an account" onSubmit={start} />;
}

/** Takes the place of Frame.tsx, because a guest has no connection and no account. */
export function GuestScreen({ session }: { session: Session }) {
  const screen = useHash('screen');
  const isInvited = useHash('invitation') !== null;
  const comesFromMail = useHash('done') !== null;
  const cannotSave = useHealth(session.replica, (health) => health.cannotSave);

  function discard() {
    if (!confirm('Permanently delete everything that you made as a guest?')) return;
    endGuest();
    restart();
  }

  if (screen === 'sign-in' || screen === 'sign-up' || isInvited || comesFromMail) {
    return (
      <>
        <header className="row">
          <a href="#">Go back</a>
          <span className="hint">Your work as a guest will be added to your account.</span>
        </header>
        <SignIn />
      </>
    );
  }
  return (
    <>
      <header className="row">
        <span role="status">
          <b>Guest</b> · Only on this device
        </span>
        <a href="#screen=sign-up">Create an account</a>
        <a href="#screen=sign-in">Sign in</a>
        <button onClick={discard}>Discard</button>
      </header>
      {cannotSave && (
        <p role="alert">This device cannot save your changes. Create an account to keep them.</p>
      )}
      <UnfinishedWork session={session} />
      <Workspaces session={session} />
    </>
  );
}

/** Gives a guest's work to the account that has signed in, and shows how that is going. */
export function GuestWork({ session }: { session: Session }) {
  const [state, setState] = useState<'idle' | 'copying' | 'copied' | Error>('idle');

  async function keep() {
    if (storedGuest() === null) return setState('idle');
    const isCopy = hasGuestWork(session.user);
    if (isCopy) setState('copying');
    try {
      const { keepGuestWork } = await import('./keep-work.ts');
      await keepGuestWork(session);
      setState(isCopy ? 'copied' : 'idle');
    } catch (error) {
      if (Object(error).code === 'store-in-use') setTimeout(keep, RETRY_MS);
      else setState(error instanceof Error ? error : new Error(String(error)));
    }
  }

  useEffect(() => void keep(), [session]);

  if (state === 'idle') return <WorkElsewhere session={session} />;
  if (state === 'copying') {
    return (
      <p role="alert">
        Adding your work as a guest to this account… If another tab still shows it, close that tab.
      </p>
    );
  }
  if (state === 'copied') {
    return (
      <Notice onClick={() => setState('idle')}>
        Anything that you made as a guest is now in your list of workspaces.
      </Notice>
    );
  }
  return (
    <Notice button="Try again" onClick={keep}>
      Your work as a guest is still on this device, but could not be added. {errorInWords(state)}
    </Notice>
  );
}

/** A guest may confirm their address and sign in on a device that doesn't have their work. */
function WorkElsewhere({ session: { home } }: { session: Session }) {
  const isLoaded = useHealth(home, (health) => health.loaded);
  const isEmpty = useLive(
    home,
    (tx) => tx.workspace.scan().none() && tx.formerWorkspace.scan().none(),
  );
  const isInvited = useHash('invitation') !== null;
  if (!isLoaded || !isEmpty || isInvited) return null;
  return (
    <p className="hint">
      Did you try the app as a guest on another device, or in another browser? Your work is still
      there. Sign in there too, and it will appear here.
    </p>
  );
}
