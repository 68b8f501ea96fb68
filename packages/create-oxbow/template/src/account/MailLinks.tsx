/** The screens behind the links in mails. They wait for a click, as mail scanners open links. */
import { Card, Form } from '../frame/Form.tsx';
import { navigate, useHash } from '../frame/hash.ts';
import { Notice } from '../frame/Notice.tsx';
import { callAuth } from './auth.ts';
import { PasswordField } from './fields.tsx';

const INVITATION_KEY = 'oxbow-app-invitation';

/** A link from a mail opens in a new tab, which should lead on to the user's invitation. */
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
    <Card title="Confirm your address" hint="After that you can sign in.">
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
      <Form button="Change it" onSubmit={reset}>
        <PasswordField isNew />
      </Form>
      <a className="link" href="#">
        Go to sign-in
      </a>
    </Card>
  );
}

/** Says what a link has done. Somebody else may be signed in, so it appears above any screen. */
export function MailLinkResult() {
  const done = useHash('done');
  const invitation = useHash('invitation');
  if (done === null) return null;
  return (
    <Notice onClick={() => navigate({ invitation })}>
      {done === 'verified' ? 'Your address is confirmed.' : 'Your password is changed.'}
    </Notice>
  );
}
