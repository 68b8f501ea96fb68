/**
 * Pages that are shown instead of the calendar: the welcome page, the messages while it loads or if
 * it fails, and the page of a calendar without rooms.
 */
import { useState, type FormEvent, type ReactNode } from 'react';
import { nameOfInput, STARTER_ROOMS } from '../starter.js';
import { SignInButton } from './basics/SignInButton.js';
import { useDecider } from './basics/useDecider.js';

export const NAME_RULE = 'Use up to 40 letters, digits, spaces, dots, hyphens or apostrophes.';

export function Page(
  { children, testId }: { readonly children: ReactNode; readonly testId: string },
) {
  return (
    <main className="page" data-testid={testId}>
      <div className="page-card">
        <Mark />
        {children}
      </div>
    </main>
  );
}

/** The logo: a river bend and the lake that it leaves behind, an oxbow. */
export function Mark() {
  return (
    <svg className="mark" viewBox="0 0 32 32" aria-hidden="true">
      <path d="M3 25h6c4 0 5-3 5-6 0-6 2-12 8.500-12S29 12 29 15.500 26.500 22 23 22s-4.500-2-4.500-4.500" />
    </svg>
  );
}

function WithoutServer() {
  return <a href="?group" data-testid="without-server">Start a calendar without a server</a>;
}

export function WelcomePage({
  heading,
  onName,
}: {
  readonly heading: string;
  onName(name: string): void;
}) {
  const [name, setName] = useState('');
  const [problem, setProblem] = useState('');
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    const chosen = nameOfInput(name);
    if (chosen !== undefined) onName(chosen);
    else setProblem(NAME_RULE);
  };
  return (
    <Page testId="welcome">
      <h1>
        Rooms at <em>{heading}</em>
      </h1>
      <p>
        Book a room, even without a connection. If two people want the same time, one of them gets
        it, and the other gets their next choice.
      </p>
      <form onSubmit={submit}>
        <label className="field">
          Your name, as your team sees it
          <input
            autoFocus
            value={name}
            onChange={(e) => setName(e.target.value)}
            maxLength={60}
            autoComplete="name"
            data-testid="name"
          />
        </label>
        <p role="alert" className="problem">
          {problem}
        </p>
        <button type="submit" className="primary wide" data-testid="enter">
          Open the calendar
        </button>
      </form>
      <p className="hint">
        <WithoutServer />
      </p>
      <p className="hint">
        New to Oxbow? <a href={`demo.html${location.search}`}>See it in four short acts.</a>
      </p>
    </Page>
  );
}

export function LoadingPage() {
  return (
    <Page testId="loading">
      <p role="status">Opening your calendar…</p>
      <div className="shimmer" aria-hidden="true" />
    </Page>
  );
}

export function FailedPage({
  code,
  message,
  onRetry,
}: {
  readonly code: string;
  readonly message: string;
  onRetry(): void;
}) {
  return (
    <Page testId="failed">
      <h1>The calendar could not be opened</h1>
      <p>{message}</p>
      <p className="hint">
        Code: <code>{code}</code>
      </p>
      <button type="button" className="primary wide" onClick={onRetry}>
        Try again
      </button>
    </Page>
  );
}

export function BrokenPage({ onAnew }: { onAnew(): void }) {
  return (
    <Page testId="broken">
      <h1>Something went wrong</h1>
      <p role="alert">
        Your bookings are safe. The calendar will reopen on today’s date, but anything you
        typed into an open form will be discarded.
      </p>
      <button type="button" className="primary wide" onClick={onAnew} data-testid="open-anew">
        Open the calendar again
      </button>
    </Page>
  );
}

export function NoneShown({ onShowAll }: { onShowAll(): void }) {
  return (
    <div className="empty" data-testid="none-shown">
      <p>All rooms are hidden.</p>
      <button type="button" onClick={onShowAll} data-testid="show-all-rooms">
        Show all rooms
      </button>
    </div>
  );
}

/** A new browser has no data yet. Do not say "no rooms" until the server has answered. */
export function Fetching({ arriving }: { readonly arriving: number | undefined }) {
  return (
    <div className="empty" data-testid="fetching">
      <Mark />
      <p role="status">Loading your team’s calendar…</p>
      {arriving !== undefined && (
        <p className="hint" data-testid="arriving">
          {arriving.toLocaleString()} entries so far
        </p>
      )}
      <div className="shimmer wide" aria-hidden="true" />
    </div>
  );
}

export function NoRight({ space, code }: { readonly space: string; readonly code: string }) {
  return (
    <div className="empty" role="alert" data-testid="no-right">
      <Mark />
      <h2>You don’t have access to this calendar</h2>
      <p>
        Ask the person who runs the server for access to {space}. The calendar will open
        automatically as soon as you have it.
      </p>
      <p className="hint">
        Code: <code>{code}</code>
      </p>
    </div>
  );
}

export function NoMember() {
  return (
    <div className="empty" data-testid="no-member">
      <Mark />
      <h2>You don’t have access to this calendar</h2>
      <p>
        It will open automatically if an administrator lets you back in. If you weren’t removed,
        sign in again.
      </p>
      <SignInButton>Sign in again</SignInButton>
    </div>
  );
}

/** For a member who may not add rooms. */
export function AwaitingRooms({ unsure }: Pick<NoRoomsProps, 'unsure'>) {
  return (
    <div className="empty" data-testid="no-rooms">
      <Mark />
      <h2>{unsure ? 'No rooms on this device yet' : 'No rooms yet'}</h2>
      <p>
        {unsure
          ? 'They will appear as soon as this device reaches the server.'
          : 'They will appear here as soon as an administrator adds them.'}
      </p>
    </div>
  );
}

export interface NoRoomsProps {
  /** True with real sign-in, which rules out a calendar without a server. */
  readonly hasRoles: boolean;
  /** True if no server has said yet which rooms the team has. */
  readonly unsure: boolean;
  onStarter(): void;
  onAddRoom(): void;
}

export function NoRooms({ hasRoles, unsure, onStarter, onAddRoom }: NoRoomsProps) {
  const decider = useDecider();
  return (
    <div className="empty" data-testid="no-rooms">
      <Mark />
      <h2>{unsure ? 'No rooms on this device yet' : 'No rooms yet'}</h2>
      <p>
        {unsure &&
          `This device has not reached the ${decider} yet, and your team may already have rooms. `}
        Start with {STARTER_ROOMS.map((r) => r.name).join(', ')}, or add your own. If a colleague adds
        the same rooms, you won’t get duplicates.
      </p>
      <div className="row">
        <button type="button" className="primary" onClick={onStarter} data-testid="starter-rooms">
          Add the starter rooms
        </button>
        <button type="button" onClick={onAddRoom}>
          Add a room
        </button>
      </div>
      {unsure && decider === 'server' && !hasRoles && <p className="hint"><WithoutServer /></p>}
    </div>
  );
}
