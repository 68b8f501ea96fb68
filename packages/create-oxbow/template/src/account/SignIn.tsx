/** The screens for signing in, creating an account and resetting a password. */
import { useState } from 'react';
import { Card, Form, NameField } from '../kit/Form.tsx';
import { useHash } from '../kit/hash.ts';
import { callAuth, PROOF_HEADER, UnverifiedError } from './auth.ts';
import { EmailField, PasswordField } from './fields.tsx';
import { keepInvitation } from './MailLinks.tsx';
import { client, signIn, type User } from './session.ts';

type Step = 'sign-in' | 'sign-up' | 'create-again' | 'forgot' | 'check-mail';

export const isSignInScreen = (screen: string | null) =>
  screen === 'sign-in' || screen === 'create-again';

/** Pass `user` to let a known user sign in again, or create their lost account again. */
export function SignIn({ user }: { user?: User }) {
  const email = user?.email;
  const invitation = useHash('invitation');
  const comesFromMail = useHash('done') !== null;
  const screen = useHash('screen');
  const wantsAccount = screen === 'sign-up' || (invitation && !comesFromMail);
  const [step, setStep] = useState<Step>(() => {
    if (user && screen === 'create-again') return 'create-again';
    return wantsAccount ? 'sign-up' : 'sign-in';
  });

  async function submit(form: FormData, headers?: Record<string, string>) {
    try {
      await signIn(form, headers);
    } catch (error) {
      if (!(error instanceof UnverifiedError)) throw error;
      keepInvitation(invitation);
      setStep('check-mail');
    }
  }

  async function createAgain(form: FormData) {
    // Without the proof, the account would get a new ID, under which this device has no work.
    if (!user?.proof) throw new Error('Try this on a device on which you have signed in lately.');
    await submit(form, { [PROOF_HEADER]: user.proof });
    // While the address is being confirmed, all tabs should learn that the account is back.
    client.replicaOf(user.id)?.wake();
  }

  async function requestReset(form: FormData) {
    await callAuth((auth) => auth.requestPasswordReset({ email: String(form.get('email')) }));
    keepInvitation(invitation);
    setStep('check-mail');
  }

  const linkTo = (target: Step, text: string) => (
    <button className="link" onClick={() => setStep(target)}>
      {text}
    </button>
  );
  const hint = invitation && 'You are invited to a workspace.';

  switch (step) {
    case 'sign-in':
      return (
        <Card key={step} title="Sign in" hint={hint}>
          <Form button="Sign in" onSubmit={submit}>
            <EmailField fixed={email} />
            <PasswordField />
          </Form>
          {email === undefined && linkTo('sign-up', 'Create an account')}
          {linkTo('forgot', 'Forgot your password?')}
          {user && (
            <a className="link" href="#">
              Go back
            </a>
          )}
        </Card>
      );
    case 'sign-up':
      return (
        <Card key={step} title="Create an account" hint={hint}>
          <Form button="Create an account" onSubmit={submit}>
            <NameField label="Name" autoComplete="name" />
            <EmailField />
            <PasswordField isNew />
          </Form>
          {linkTo('sign-in', 'I already have an account')}
        </Card>
      );
    case 'create-again':
      return (
        <Card
          key={step}
          title="Create the account again"
          hint="If you have made a new account with this address meanwhile, delete that one first."
        >
          <Form button="Create the account again" onSubmit={createAgain}>
            <NameField label="Name" autoComplete="name" defaultValue={user?.name} />
            <EmailField fixed={email} />
            <PasswordField isNew />
          </Form>
          {linkTo('sign-in', 'Sign in instead')}
        </Card>
      );
    case 'forgot':
      return (
        <Card
          key={step}
          title="Forgot your password?"
          hint="If this address has an account, we will email you a link."
        >
          <Form button="Send the link" onSubmit={requestReset}>
            <EmailField fixed={email} />
          </Form>
          {linkTo('sign-in', 'Back to sign-in')}
        </Card>
      );
    case 'check-mail':
      return (
        <Card
          title="Check your email"
          hint="Open the link in our email within an hour. If no email arrives, look in your spam folder, or go back and try again."
        >
          {import.meta.env.DEV && (
            <p className="hint">In development, the link is in the terminal.</p>
          )}
          {linkTo('sign-in', 'Back to sign-in')}
        </Card>
      );
  }
}
