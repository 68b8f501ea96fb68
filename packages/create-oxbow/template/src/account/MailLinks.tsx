/** The screens that email links open. They wait for a click, because mail scanners open links. */
import { Card, Form } from '../kit/Form.tsx';
import { navigate, useHash } from '../kit/hash.ts';
import { Notice } from '../kit/Notice.tsx';
import { callAuth } from './auth.ts';
import { PasswordField } from './fields.tsx';

const INVITATION_KEY = 'oxbow-app-invitation';

/** Saves the invitation, so that the new tab that an email link opens can continue with it. */
export function keepInvitation(code: string | null): void {
  if (code !== null) localStorage.setItem(INVITATION_KEY, code);
}

function goToSignIn(done: 'verified' | 'reset'): void {
  navigate({ done, invitation: localStorage.getItem(INVITATION_KEY) });
  localStorage.removeItem(INVITATION_KEY);
}

export function VerifyEmail({ token }: { token: string }) {
  async function verify() {
    await callAuth((auth) => auth.verifyEmail({ query: { token } }));
    goToSignIn('verified');
  }

  return (
    <Card title="Confirm your email address" hint="After that you can sign in.">
      <Form button="Confirm" onSubmit={verify} />
      <a className="link" href="#">
        Go to sign-in
      </a>
    </Card>
  );
}

export function ResetPassword({ token }: { token: string }) {
  async function reset(form: FormData) {
    await callAuth((auth) =>
      auth.resetPassword({ token, newPassword: String(form.get('password')) }),
    );
    goToSignIn('reset');
  }

  return (
    <Card title="Choose a new password" hint="You will have to sign in again on all your devices.">
      <Form button="Change password" onSubmit={reset}>
        <PasswordField isNew />
      </Form>
      <a className="link" href="#">
        Go to sign-in
      </a>
    </Card>
  );
}

/** Shows the result of an email link above any screen, since another user may be signed in. */
export function MailLinkResult() {
  const done = useHash('done');
  const invitation = useHash('invitation');
  if (done === null) return null;
  return (
    <Notice onClick={() => navigate({ invitation })}>
      {done === 'verified' ? 'Your email address is confirmed.' : 'Your password has been changed.'}
    </Notice>
  );
}
