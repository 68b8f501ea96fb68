import { useState, type SubmitEvent } from 'react';
import { signIn, useHash } from './session.ts';

export function SignIn() {
  const isInvited = useHash('invitation') !== null;
  const [isNew, setNew] = useState(isInvited);
  const [error, setError] = useState<Error>();
  const label = (forNew: boolean) => (forNew ? 'Create an account' : 'Sign in');
  function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    signIn(new FormData(event.currentTarget)).catch(setError);
  }
  return (
    <form className="card" onSubmit={submit}>
      <h1>{label(isNew)}</h1>
      {isInvited && <p className="hint">You are invited to a workspace.</p>}
      {isNew && <label className="field">Name <input name="name" required pattern=".*\S.*" maxLength={60} /></label>}
      <label className="field">Email <input name="email" type="email" required autoComplete="username" /></label>
      <label className="field">
        Password
        <input name="password" type="password" required minLength={8}
          autoComplete={isNew ? 'new-password' : 'current-password'} />
      </label>
      {error && <p role="alert">{error.message}</p>}
      <button className="primary">{label(isNew)}</button>
      <button type="button" className="link" onClick={() => setNew(!isNew)}>{label(!isNew)}</button>
    </form>
  );
}
