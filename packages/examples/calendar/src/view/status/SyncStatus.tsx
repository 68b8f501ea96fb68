/**
 * Shows whether this device is connected to the server and which changes are still waiting, and has
 * the switch to work offline.
 */
import type { FocusEvent, KeyboardEvent, MouseEvent } from 'react';
import { plural } from '../../time/clock.js';
import { Icon } from '../basics/icons.js';
import { SignInButton } from '../basics/SignInButton.js';
import { listed } from '../basics/names.js';
import { useDecider } from '../basics/useDecider.js';

/** A change that waits for the server, in words for the user. */
export interface WaitingItem {
  readonly id: string;
  readonly text: string;
  /** The likely result. The server decides in the end. */
  readonly outlook: 'applied' | 'alternative' | 'rejected' | 'merged';
}

export interface SyncState {
  readonly link: 'online' | 'connecting' | 'offline';
  /** True if the user has chosen to work offline. */
  readonly byChoice: boolean;
  /** True if the user's session has expired. Nothing syncs until they sign in again. */
  readonly mustSignIn: boolean;
  /**
   * True if this device has all changes that the server has announced. False until a server has
   * answered.
   */
  readonly upToDate: boolean;
  /** True if the calendar makes no progress, which can happen although the server answers. */
  readonly isStalled: boolean;
  readonly waiting: readonly WaitingItem[];
  /**
   * Set if there is a problem worse than being offline: bookings would be lost when the page is
   * closed, or the server refuses the user.
   */
  readonly warning: string | undefined;
  /**
   * True if the waiting changes are stored on this device, and so survive when the page is closed.
   */
  readonly isKept: boolean;
  /** While a new device loads the whole calendar: how many rows have arrived so far. */
  readonly arriving: number | undefined;
  /** The error code if the server says that the user may not see this calendar. */
  readonly refused: string | undefined;
  /** For how many full days the oldest change has waited. */
  readonly waitingDays: number;
}

const WAITING_SHOWN = 30;

const OUTLOOK: Record<WaitingItem['outlook'], string> = {
  applied: '',
  merged: '',
  alternative: 'will probably get an alternative',
  rejected: 'will probably be refused',
};

export function statusText({ link, byChoice, mustSignIn, isStalled, waiting }: SyncState): string {
  const count = waiting.length;
  const queue = count === 0 ? '' : `, ${plural(count, 'change')} waiting`;
  if (byChoice) return `Offline${queue}`;
  if (mustSignIn) return `Signed out${queue}`;
  if (link === 'online' && isStalled) return `Not syncing${queue}`;
  if (link === 'online') return count === 0 ? 'In sync' : `Sending ${plural(count, 'change')}`;
  return `${link === 'connecting' ? 'Connecting' : 'No connection'}${queue}`;
}

/** The text in a narrow window. The banner explains the rest. */
function shortText({ link, byChoice, isStalled, waiting }: SyncState): string {
  const count = waiting.length === 0 ? '' : ` · ${waiting.length}`;
  if (byChoice || link === 'offline') return `Offline${count}`;
  if (link === 'connecting') return `Connecting${count}`;
  if (isStalled) return `Stuck${count}`;
  return waiting.length === 0 ? 'In sync' : `Sending${count}`;
}

const look = ({ link, byChoice, isStalled, waiting }: SyncState): string => {
  if (byChoice || link === 'offline') return 'is-offline';
  return link === 'connecting' || isStalled || waiting.length > 0 ? 'is-busy' : 'is-synced';
};

/**
 * While the list of waiting changes is open, its element covers the page (styles.css). So a click
 * outside the list only closes it.
 */
function closeByClick({ target, currentTarget }: MouseEvent<HTMLDetailsElement>): void {
  if (target === currentTarget) currentTarget.open = false;
}

function closeWhenLeft({ relatedTarget, currentTarget }: FocusEvent<HTMLDetailsElement>): void {
  if (relatedTarget !== null && !currentTarget.contains(relatedTarget)) currentTarget.open = false;
}

function closeByKey(event: KeyboardEvent<HTMLDetailsElement>): void {
  if (event.key !== 'Escape' || !event.currentTarget.open) return;
  event.currentTarget.open = false;
  event.currentTarget.querySelector('summary')?.focus();
}

export function SyncStatus({ state, onToggle }: { readonly state: SyncState; onToggle(): void }) {
  const { waiting, byChoice, link, warning } = state;
  const decider = useDecider();
  const keptText =
    warning === undefined
      ? 'Your changes are kept on this device, even if you close the page.'
      : 'Keep the page open until your changes are sent.';
  return (
    <div className="sync">
      <details
        className="sync-details"
        onClick={closeByClick}
        onBlur={closeWhenLeft}
        onKeyDown={closeByKey}
      >
        <summary
          className={`pill ${look(state)}`}
          data-testid="sync-status"
          data-link={byChoice ? 'offline' : link}
          data-waiting={waiting.length}
        >
          <span className="dot" aria-hidden="true" />
          <span role="status" className="long">
            {statusText(state)}
          </span>
          <span aria-hidden="true" className="short">
            {shortText(state)}
          </span>
        </summary>
        <div className="popover">
          <h2>
            {waiting.length === 0
              ? 'Nothing is waiting'
              : `Waiting for the ${decider}: ${waiting.length}`}
          </h2>
          <ul>
            {waiting.slice(0, WAITING_SHOWN).map((item) => (
              <li key={item.id} data-testid="waiting-item">
                {item.text}
                {OUTLOOK[item.outlook] !== '' && <em> · {OUTLOOK[item.outlook]}</em>}
              </li>
            ))}
          </ul>
          {waiting.length > WAITING_SHOWN && (
            <p className="hint">and {waiting.length - WAITING_SHOWN} more</p>
          )}
          <p className="hint">
            {waiting.length > 0 ? keptText : warning ?? 'All your changes are in the team’s calendar.'}
          </p>
        </div>
      </details>
      <button
        type="button"
        role="switch"
        aria-checked={byChoice}
        className="switch"
        onClick={onToggle}
        data-testid="offline-switch"
        aria-label="Work offline"
      >
        <Icon name={byChoice ? 'offline' : 'cloud'} />
        <span>{byChoice ? 'Go online' : 'Work offline'}</span>
      </button>
    </div>
  );
}

/** The beginning of a sentence such as "2 changes are kept here until you go online again." */
function keptText(waiting: number, days: number): string {
  if (waiting === 0) return 'You can still book. Your changes are kept here until';
  const changes = plural(waiting, 'change');
  if (days === 0) return `${changes} ${waiting === 1 ? 'is' : 'are'} kept here until`;
  const verb = waiting === 1 ? 'is waiting' : 'are waiting';
  return `${changes} ${verb} here, the oldest for ${plural(days, 'day')}, until`;
}

export interface BannerProps {
  readonly state: SyncState;
  /** The names of the people whose devices are connected with this one directly. */
  readonly nearby: readonly string[];
}

/** Explains in a full sentence what the small label in the top bar says in one word. */
export function Banner({ state, nearby }: BannerProps) {
  const { byChoice, mustSignIn, isKept, link, waiting, warning, waitingDays } = state;
  const decider = useDecider();
  // Signing in leaves the page, so the warning about changes that are not saved comes first.
  if (mustSignIn && !byChoice && (isKept || waiting.length === 0)) {
    return (
      <aside className="banner is-update" aria-label="Connection" data-testid="sign-in-banner">
        <span role="status">
          <strong>Your sign-in has expired.</strong>{' '}
          {keptText(waiting.length, waitingDays)} you sign in again.
        </span>
        <SignInButton>Sign in</SignInButton>
      </aside>
    );
  }
  if (warning !== undefined) {
    return (
      <p className="banner is-warning" role="alert">
        {warning}
      </p>
    );
  }
  if (!byChoice && link !== 'offline') return null;
  return (
    <aside className="banner" aria-label="Connection" data-testid="offline-banner">
      <strong>{byChoice ? 'You are working offline.' : 'The server cannot be reached.'}</strong>{' '}
      {nearby.length > 0
        ? `You are still syncing with ${listed(nearby)}. New bookings become final when one of you reaches the ${decider} again.`
        : `${keptText(waiting.length, waitingDays)} ${byChoice ? 'you go online' : 'it is available'} again.`}
    </aside>
  );
}
