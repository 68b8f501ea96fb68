/** The whole page with real sign-in. It opens offline for whoever has signed in last. */
import { useCallback, useState } from 'react';
import type { Refusal } from '../addresses.js';
import { signOut, type Leaving } from '../session/account.js';
import type { Session } from '../session/session.js';
import { SignInButton } from './basics/SignInButton.js';
import { ClockContext } from './basics/useClock.js';
import { useOpening } from './basics/useOpening.js';
import { useStore } from './basics/useStore.js';
import { CalendarScreen } from './CalendarScreen.js';
import { FailedPage, LoadingPage, Page } from './pages.js';
import type { RootProps } from './Root.js';

export interface OfficeRootProps extends RootProps {
  readonly me: string | undefined;
  /** Why the server has just refused a sign-in. */
  readonly refused: string | null;
}

const REFUSALS = new Map<string, string>(Object.entries({
  unverified: 'Your sign-in provider hasn’t verified your email address. Verify it there, or ask whoever runs this calendar.',
  'not-allowed': 'This account isn’t allowed into this calendar. Use your work account, or ask whoever runs the calendar to let you in.',
  removed: 'An administrator has removed you from this calendar.',
  interrupted: 'The sign-in was cancelled or took too long. Try again, and allow cookies for this page.',
  provider: 'The sign-in provider isn’t working with this calendar. Try again later, or tell whoever runs the calendar.',
} satisfies Record<Refusal, string>));

interface SignInPageProps {
  readonly heading: string;
  readonly problem: string | undefined;
  readonly isWrongAccount?: boolean;
  /** Set if somebody is still signed in, and can go on with the data in this browser. */
  readonly onBack?: (() => void) | undefined;
}

function SignInPage({ heading, problem, isWrongAccount = false, onBack }: SignInPageProps) {
  return (
    <Page testId="sign-in-page">
      <h1>Rooms at <em>{heading}</em></h1>
      <p>Sign in with your work account. Then you can book rooms even without a connection.</p>
      <p role="alert" className="problem" data-testid="sign-in-problem">{problem}</p>
      <SignInButton isFresh={isWrongAccount}>
        {isWrongAccount ? 'Use another account' : 'Sign in'}
      </SignInButton>
      {onBack && <button type="button" onClick={onBack}>Back to the calendar</button>}
    </Page>
  );
}

interface SignedInProps extends RootProps {
  readonly me: string;
  onSignOut(session: Session, how?: Leaving): void;
}

function SignedIn({ me, open, onSignOut, ...rest }: SignedInProps) {
  const [opening, retry] = useOpening(useCallback(() => open(me), [open, me]));
  const clock = useStore(rest.zone);
  if (opening.kind === 'opening') return <LoadingPage />;
  if (opening.kind === 'failed') return <FailedPage {...opening} onRetry={retry} />;
  const session = opening.opened;
  return (
    <ClockContext value={clock}>
      <CalendarScreen session={session} {...rest} onLeave={(how) => onSignOut(session, how)} />
    </ClockContext>
  );
}

export function OfficeRoot({ me, refused, ...props }: OfficeRootProps) {
  const { heading } = props;
  const [refusal, setRefusal] = useState(refused);
  const [leaving, setLeaving] = useState<{ readonly problem?: string }>();
  const leave = (session: Session, how?: Leaving): void => {
    setLeaving({});
    signOut(session, how).then(() => location.reload(), (error: unknown) => setLeaving({
      problem: `You are signed out, but the calendar is still stored in this browser. Clear this site’s data to delete it. (${String(error)})`,
    }));
  };

  if (leaving !== undefined)
    return leaving.problem ? <SignInPage heading={heading} problem={leaving.problem} /> : null;
  if (me !== undefined && refusal === null)
    return <SignedIn {...props} me={me} onSignOut={leave} />;
  return (
    <SignInPage
      heading={heading}
      problem={REFUSALS.get(refusal ?? '')}
      isWrongAccount={['unverified', 'not-allowed', 'removed'].includes(refusal ?? '')}
      onBack={me === undefined ? undefined : () => setRefusal(null)}
    />
  );
}
