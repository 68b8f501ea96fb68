/**
 * The whole page. It asks for the user's name and then opens the calendar. If that fails, it says
 * why.
 */
import { useCallback, useEffect, useState } from 'react';
import { forgetName, rememberedName, rememberName } from '../stores/remembered.js';
import type { PageUpdate } from '../installed/update.js';
import type { Session } from '../session/session.js';
import type { ShownZone } from '../stores/shown-zone.js';
import { CalendarScreen, type CalendarScreenProps } from './CalendarScreen.js';
import { FailedPage, LoadingPage, WelcomePage } from './pages.js';
import { ClockContext } from './useClock.js';
import { useStore } from './useStore.js';

export interface RootProps {
  readonly space: string;
  /** Opens the replica. If it fails, the error has a `code`. */
  open(me: string): Promise<Session>;
  readonly zone: ShownZone;
  readonly update: PageUpdate;
}

type Opening =
  | { readonly kind: 'opening' }
  | { readonly kind: 'ready'; readonly session: Session }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string };

function failureOf(error: unknown): Opening {
  const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown';
  const told = error instanceof Error ? error.message : String(error);
  // The message of this error is written for developers, so the user gets another one.
  const message = code === 'store-in-use'
    ? 'It is already open in another tab. Without https, it can be open in only one. Close the other tab.'
    : told;
  return { kind: 'failed', code, message };
}

function useOpening(me: string, open: RootProps['open']): [Opening, () => void] {
  const [opening, setOpening] = useState<Opening>({ kind: 'opening' });
  const [attempt, setAttempt] = useState(0);
  const retry = useCallback(() => setAttempt((n) => n + 1), []);
  useEffect(() => {
    let gone = false;
    const opened = open(me);
    opened.then(
      (session) => gone || setOpening({ kind: 'ready', session }),
      (error: unknown) => gone || setOpening(failureOf(error)),
    );
    return () => {
      gone = true;
      // If the replica opens after the user has left, close it. A failure has already been shown.
      opened.then((session) => session.close()).catch(() => undefined);
    };
  }, [me, open, attempt]);
  return [opening, retry];
}

type OpenedProps = Omit<RootProps, 'space'> & { readonly me: string } &
  Pick<CalendarScreenProps, 'onLeave' | 'onRename'>;

function Opened({ me, open, ...rest }: OpenedProps) {
  const [opening, retry] = useOpening(me, open);
  switch (opening.kind) {
    case 'opening':
      return <LoadingPage />;
    case 'failed':
      return <FailedPage code={opening.code} message={opening.message} onRetry={retry} />;
    case 'ready':
      return <CalendarScreen session={opening.session} {...rest} />;
  }
}

export function Root({ space, ...rest }: RootProps) {
  const [me, setMe] = useState(rememberedName);
  const clock = useStore(rest.zone);
  const enter = (name: string): void => {
    rememberName(name);
    setMe(name);
  };
  const leave = (): void => {
    forgetName();
    setMe(null);
  };
  if (me === null) return <WelcomePage space={space} onName={enter} />;
  return (
    <ClockContext value={clock}>
      <Opened key={me} me={me} {...rest} onLeave={leave} onRename={enter} />
    </ClockContext>
  );
}
