/**
 * The whole page. It asks for the user's name and then opens the calendar. If that fails, it says
 * why.
 */
import { useCallback, useState } from 'react';
import { forgetName, rememberedName, rememberName } from '../stores/remembered.js';
import type { PageUpdate } from '../installed/update.js';
import type { Session } from '../session/session.js';
import type { ShownZone } from '../stores/shown-zone.js';
import { CalendarScreen, type CalendarScreenProps } from './CalendarScreen.js';
import { FailedPage, LoadingPage, WelcomePage } from './pages.js';
import { ClockContext } from './basics/useClock.js';
import { useOpening } from './basics/useOpening.js';
import { useStore } from './basics/useStore.js';

export interface RootProps {
  /** The name of the calendar that users read. */
  readonly heading: string;
  /** Opens the replica. If it fails, the error has a `code`. */
  open(me: string): Promise<Session>;
  readonly zone: ShownZone;
  readonly update: PageUpdate;
}

type OpenedProps = RootProps & { readonly me: string } &
  Pick<CalendarScreenProps, 'onLeave' | 'onRename'>;

function Opened({ me, open, ...rest }: OpenedProps) {
  const [opening, retry] = useOpening(useCallback(() => open(me), [open, me]));
  switch (opening.kind) {
    case 'opening':
      return <LoadingPage />;
    case 'failed':
      return <FailedPage code={opening.code} message={opening.message} onRetry={retry} />;
    case 'ready':
      return <CalendarScreen session={opening.opened} {...rest} />;
  }
}

export function Root(props: RootProps) {
  const [me, setMe] = useState(rememberedName);
  const clock = useStore(props.zone);
  const enter = (name: string): void => {
    rememberName(name);
    setMe(name);
  };
  const leave = (): void => {
    forgetName();
    setMe(null);
  };
  if (me === null) return <WelcomePage heading={props.heading} onName={enter} />;
  return (
    <ClockContext value={clock}>
      <Opened key={me} me={me} {...props} onLeave={leave} onRename={enter} />
    </ClockContext>
  );
}
