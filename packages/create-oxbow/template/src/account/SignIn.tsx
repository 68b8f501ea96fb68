/** The screens for signing in, creating an account and resetting a password. */
import { useState } from 'react';
import { Card, Form, NameField } from '../frame/Form.tsx';
import { useHash } from '../frame/hash.ts';
import { signIn } from '../session.ts';
import { callAuth, UnverifiedError } from './auth.ts';
import { EmailField, PasswordField } from './fields.tsx';
import { keepInvitation } from './MailLinks.tsx';

type Step = 'sign-in' | 'sign-up' | 'forgot' | 'check-mail';

/** Pass `email` to let a known user sign in again after their session has expired. */
export function SignIn({ email }: { email?: string }) {
  const invitation = useHash('invitation');
  const comesFromMail = useHash('done') !== null;
  const wantsAccount = useHash('screen') === 'sign-up';
  const firstStep = wantsAccount || (invitation && !comesFromMail) ? 'sign-up' : 'sign-in';
  const [step, setStep] = useState<Step>(firstStep);

  async function submit(form: FormData) {
    try {
      await signIn(form);
    } catch (error) {
      if (!(error instanceof UnverifiedError)) throw error;
      keepInvitation(invitation);
      setStep('check-mail');
    }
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
          hint="Open the link that we sent you. It is valid for one hour."
        >
          {import.meta.env.DEV && (
            <p className="hint">In development, the link is in the terminal.</p>
          )}
          {linkTo('sign-in', 'Back to sign-in')}
        </Card>
      );
  }
}
