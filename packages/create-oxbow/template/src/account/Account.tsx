import { Card, Form } from '../kit/Form.tsx';
import { callAuth } from './auth.ts';
import { PasswordField } from './fields.tsx';
import { client, signOut, type Session } from './session.ts';
import { confirmLoss } from './unsent.ts';

export function Account({ session }: { session: Session }) {
  const { name, email } = session.user;

  async function deleteAccount(form: FormData) {
    const work = await client.unsentWork(session.user.id);
    if (!confirmLoss(work, 'Delete your account anyway?')) return;
    await callAuth((auth) => auth.deleteUser({ password: String(form.get('password')) }));
    await signOut(session.user, { discard: true });
  }

  return (
    <Card title="Your account" hint={`${name} · ${email}`}>
      <h2>Delete account</h2>
      <p className="hint">
        This also deletes the workspaces in which you are the only member, and it cannot be undone.
        Anything you added to shared workspaces stays there, without your name.
      </p>
      <Form button="Delete my account" isDangerous onSubmit={deleteAccount}>
        <PasswordField />
      </Form>
      <a className="link" href="#">
        Go back
      </a>
    </Card>
  );
}
