import { useState, type SubmitEvent } from 'react';
import { signIn } from '../session/account.js';
import { demo } from '../session/demo.js';

export function SignIn() {
  const [failure, setFailure] = useState<string>();
  function enter(email: string, password: string) {
    signIn(email, password).catch((error: Error) => setFailure(error.message));
  }
  function submit(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    enter(String(form.get('email')), String(form.get('password')));
  }
  return (
    <main className="sign-in">
      <img src={new URL('../icon.svg', import.meta.url).href} alt="" width="56" height="56" />
      <h1>Inspections</h1>
      <p className="quiet">Checklists, notes and photos, with or without a connection.</p>
      {demo?.people.map(({ name, email }) => (
        <button key={email} className="primary" onClick={() => enter(email, demo?.password ?? '')}>
          Sign in as {name}
        </button>
      ))}
      <details className="card" open={demo === null}>
        <summary>Sign in with a password</summary>
        <form className="form" onSubmit={submit}>
          <label>Email<input name="email" type="email" autoComplete="username" required /></label>
          <label>
            Password
            <input name="password" type="password" autoComplete="current-password" required />
          </label>
          <button className="primary">Sign in</button>
        </form>
      </details>
      {failure !== undefined && <p role="alert" className="bad">{failure}</p>}
    </main>
  );
}
