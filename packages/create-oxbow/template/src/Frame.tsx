/** What surrounds the app: the state of the connection, signing out, updates and conflicts. */
import { useConflicts, useHealth } from '@oxbow/sdk/react';
import { useState, type ReactNode } from 'react';
import { useRegisterSW } from 'virtual:pwa-register/react';
import { signOut, unsentOf, type Session, type Space } from './session.ts';

export function Frame({ user, replica, home, children }: Session & { children: ReactNode }) {
  const { online, stalled } = useHealth(home);
  const unsent = useHealth(replica, unsentOf);
  const { needRefresh: [isOutdated], updateServiceWorker } = useRegisterSW();
  const [error, setError] = useState<Error>();
  const pause = (isPaused: boolean) => (isPaused ? replica.goOffline() : replica.goOnline());
  return (
    <>
      <header className="row">
        <span role="status" className={online ? 'online' : ''} title={stalled?.message}>
          <b>{user.name}</b> · {online ? 'Online' : 'Offline'}{unsent > 0 && ` · ${unsent} waiting`}
        </span>
        <label><input type="checkbox" onChange={({ target }) => pause(target.checked)} /> Work offline</label>
        <button onClick={() => signOut(user, replica).catch(setError)}>Sign out</button>
      </header>
      {isOutdated && <Notice text="There is a new version of this app." button="Load it" onClick={updateServiceWorker} />}
      {error && <Notice text={error.message} onClick={() => setError(undefined)} />}
      {children}
    </>
  );
}

/** Shows what the server has decided differently, with the text that app.ts gave to `reject`. */
export function Conflicts({ of }: { of: Space }) {
  return useConflicts(of).map((conflict) => {
    const { id, outcome } = conflict;
    const text = outcome.kind !== 'rejected' ? 'Your change was combined with that of somebody else.'
      : `Your change was undone. ${typeof outcome.detail === 'string' ? outcome.detail : `Reason: ${outcome.code}.`}`;
    return <Notice key={`${id.replica}/${id.seq}`} text={text} onClick={() => conflict.dismiss()} />;
  });
}

function Notice({ text, button = 'OK', onClick }: { text: string; button?: string; onClick: () => unknown }) {
  return <p role="alert"><span>{text}</span><button onClick={() => onClick()}>{button}</button></p>;
}
