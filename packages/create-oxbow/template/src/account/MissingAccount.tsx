/** Takes the place of the app while the server does not have the user's account. */
import { Card, Form } from '../kit/Form.tsx';
import { navigate } from '../kit/hash.ts';
import type { Missing } from './missing.ts';
import { confirmRemoval, signOut, type User } from './session.ts';

export function MissingAccount({ user, missing }: { user: User; missing: Missing }) {
  async function removeData() {
    if (!(await confirmRemoval(user, 'Sign out anyway?'))) return;
    await signOut(user, { discard: true });
  }

  if (missing === 'deleted') {
    return (
      <Card
        title="This account no longer exists"
        hint="It was deleted. Signing out removes its data from this device, so if you did not delete it, contact us first."
      >
        <Form button="Sign out" onSubmit={removeData} />
      </Card>
    );
  }
  return (
    <Card
      title="The server has lost your account"
      hint="Your work is still on this device, and will be sent once you have created the account again. If the account is back already, sign in."
    >
      <Form
        button="Create the account again"
        onSubmit={() => navigate({ screen: 'create-again' })}
      />
      <a className="link" href="#screen=sign-in">
        Sign in
      </a>
      <button className="link" onClick={removeData}>
        Sign out
      </button>
    </Card>
  );
}
