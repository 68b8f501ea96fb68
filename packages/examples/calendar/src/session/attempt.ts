/**
 * Runs a change that the user asks for, such as a new booking. The result says what the change does
 * on this device, or why it would be refused.
 */
import { OxbowError } from '@oxbow/sdk';
import type { Receipt, Replica } from '@oxbow/sdk';
import type { Clock } from '../time/clock.js';
import { noticeOf, smallerRoomText } from './notices.js';
import { namesOf, type Calendar, type Team } from './reading.js';
import type { Decider, Outlook } from './session.js';
import type { Store } from '../stores/store.js';
import type { Steps } from './steps.js';

/** What the functions of an open calendar need. */
export interface Opened {
  readonly replica: Replica<Calendar>;
  /** The calendar of the team, with its rooms and bookings. */
  readonly team: Team;
  /** The personal calendar of the user, with the meetings of all teams. */
  readonly own: Team;
  readonly me: string;
  readonly decider: Decider;
  readonly hasRoles: boolean;
  readonly clock: Store<Clock>;
  readonly steps: Steps;
}

/** Returns every expected failure in words for the user. Throws only if there is a bug. */
export function attempt(opened: Opened, mutate: () => Receipt): Outlook {
  try {
    return outlookOf(opened, mutate());
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
    return { kind: 'rejected', reason: REASONS[error.code], isUnwritten: true };
  }
}

/** The error's own message is written for developers, so users get these texts instead. */
const REASONS: Readonly<Record<string, string>> = {
  'too-many-pending': 'Too many changes are waiting. They must be sent first.',
  'args-too-large': 'This is too long to save.',
};

export function outlookOf(opened: Opened, { name, args, outcome }: Receipt): Outlook {
  // Only updates from long ago have these outcomes. This one is new.
  const isPast = outcome.kind === 'unknown' || outcome.kind === 'rolled-back';
  if (isPast) return { kind: 'applied', reason: undefined };
  const { kind } = outcome;
  if (kind === 'applied' || kind === 'merged') return { kind, reason: undefined };
  const names = namesOf(opened, opened.clock.get());
  const { text, wanted, got } = noticeOf({ name, args, outcome }, names);
  if (kind === 'rejected') return { kind, reason: text };
  const caveat = wanted && got && smallerRoomText(wanted, got, names);
  return { kind, reason: undefined, ...(caveat && { caveat }) };
}
