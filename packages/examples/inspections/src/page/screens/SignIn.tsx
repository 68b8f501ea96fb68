import { useState, type SubmitEvent } from 'react';
import { signIn } from '../session/account.js';

export function SignIn() {
  const [failure, setFailure] = useState<string>();
  function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    signIn(String(form.get('email')), String(form.get('password')))
      .catch((error: Error) => setFailure(error.message));
  }
  return (
    <main className="sign-in">
      <img src={new URL('../icon.svg', import.meta.url).href} alt="" width="56" height="56" />
      <h1>Inspections</h1>
      <p className="quiet">The terminal shows the demo accounts and their password.</p>
      <form className="card form" onSubmit={submit}>
        <label>Email<input name="email" type="email" autoComplete="username" required /></label>
        <label>
          Password
          <input name="password" type="password" autoComplete="current-password" required />
        </label>
        {failure !== undefined && <p role="alert" className="bad">{failure}</p>}
        <button className="primary">Sign in</button>
      </form>
    </main>
  );
}
