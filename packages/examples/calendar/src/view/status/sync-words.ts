/**
 * Describes the state of the connection and the waiting changes in the words of people who book
 * rooms.
 */
import type { LinkHealth, StorageHealth } from '@oxbow/sdk';
import { quoted } from '../../quote.js';
import { plural } from '../../time/clock.js';
import type { SyncState } from './SyncStatus.js';

export function linkOf(links: readonly LinkHealth[]): SyncState['link'] {
  const states = new Set(links.filter(({ leaderless }) => !leaderless).map(({ state }) => state));
  // `resuming` means that a link was lost a moment ago, and the SDK is replacing it. It will be
  // back before the user could read a message about it.
  if (states.has('live') || states.has('resuming')) return 'online';
  return states.has('connecting') ? 'connecting' : 'offline';
}

/**
 * If the connection was lost, the page says "offline" until it is back. Otherwise the message would
 * change with each attempt to connect.
 */
export const linkAfter = (before: SyncState['link'], link: SyncState['link']): SyncState['link'] =>
  before === 'offline' && link === 'connecting' ? before : link;

interface Stalled {
  readonly code: string;
}

/** The error codes of a server that knows the user, but does not let them into this space. */
const REFUSALS = new Set(['forbidden', 'access-ended']);

/** The error code if the server refuses this user, either completely or in this space. */
export function refusalOf(
  stalled: Stalled | undefined,
  links: readonly LinkHealth[],
): string | undefined {
  if (stalled !== undefined && REFUSALS.has(stalled.code)) return stalled.code;
  return linkOf(links) === 'online' ? undefined : links.find(isRefused)?.code;
}

const isRefused = ({ state }: LinkHealth): boolean => state === 'refused';

const DAY_MS = 86_400_000;
export const daysOf = (waitingMs: number | undefined): number =>
  Math.floor((waitingMs ?? 0) / DAY_MS);

/** What the user should know, apart from being offline. Undefined if all is well. */
export function warningOf(
  storage: StorageHealth,
  links: readonly LinkHealth[],
  stalled?: Stalled,
): string | undefined {
  if (storage.status === 'memory') {
    return 'This browser does not let the calendar store anything. Keep this page open until your changes are sent, or they will be lost.';
  }
  if (storage.status === 'failing' && storage.code === 'store-full') {
    return 'This device’s storage is full (store-full). Your new changes are not saved on this device, so free up some space before you close this page.';
  }
  if (storage.status === 'failing') {
    return `Your new changes are not saved on this device (${storage.code ?? 'unknown'}). Keep this page open.`;
  }
  if (stalled?.code === 'access-ended') return 'You are no longer a member of this calendar.';
  if (stalled !== undefined && REFUSALS.has(stalled.code)) {
    return `You aren’t allowed to change this calendar (${stalled.code}). Your changes haven’t been sent.`;
  }
  if (stalled?.code === 'history-ahead') {
    return 'The server has lost bookings that this device still has, so nothing syncs for now. Tell whoever runs the server.';
  }
  if (stalled?.code === 'recovery-waits') {
    return 'The server is getting lost work back. Your changes are kept here until earlier ones of your teammates have arrived.';
  }
  if (stalled?.code === 'no-progress') {
    return 'You are connected, but no data is arriving (no-progress). What you see may be out of date, and your changes are waiting.';
  }
  const refused = links.find(isRefused);
  if (refused === undefined) return undefined;
  if (refused.code === 'app-newer') {
    return 'The server runs an earlier version of the calendar, so nothing syncs for now. This device keeps your changes.';
  }
  return `The server does not accept this device (${refused.code ?? 'unknown'}): ${refused.reason ?? ''}`;
}

interface Args {
  readonly id?: unknown;
  /** The id of an agenda. */
  readonly text?: unknown;
  readonly title?: unknown;
  readonly name?: unknown;
  readonly bookings?: unknown;
  readonly ids?: unknown;
}

const countOf = (list: unknown): number => (Array.isArray(list) ? list.length : 0);

/** Describes a change that waits for the server, for example: Book "Planning". */
export function waitingText(
  name: string,
  given: unknown,
  titleOf: (bookingId: string) => string | undefined,
): string {
  const args: Args = typeof given === 'object' && given !== null ? given : {};
  const title = quoted(String(args.title ?? titleOf(String(args.id ?? args.text)) ?? 'a booking'));
  switch (name) {
    case 'addRoom':
      return `Add the room ${quoted(String(args.name))}`;
    case 'editRoom':
      return 'Change a room';
    case 'removeRoom':
      return 'Remove a room';
    case 'addPerson':
      return `Add ${quoted(String(args.name))} to the team`;
    case 'setRole':
      return 'Change the role of a member';
    case 'bookSeries':
      return `Book ${plural(countOf(args.bookings), 'date')} of a series`;
    case 'cancelSeries':
      return `Cancel ${plural(countOf(args.ids), 'booking')}`;
    case 'beginMove':
      return 'Move a series';
    case 'moveSeriesEnd':
      return 'Move the end of a series';
    case 'cancel':
      return 'Cancel a booking';
    case 'dismissCancelled':
    case 'dismissMoved':
    case 'dismissInvitation':
    case 'dismissNews':
      return 'Dismiss a notice';
    case 'addFeed':
      return 'Make an address to subscribe to';
    case 'removeFeed':
      return 'Revoke the address of a subscription';
    case 'move':
      return `Move ${title}`;
    case 'edit':
      return `Change ${title}`;
    case 'writeAgenda':
      return `Edit the agenda of ${title}`;
    case 'keepPrivateWords':
    case 'editPrivateWords':
      return 'Save the words of a private booking';
    case 'handOver':
      return `Hand over ${title}`;
    case 'invite':
      return `Invite people to ${title}`;
    case 'uninvite':
      return `Remove people from ${title}`;
    default:
      return `Book ${title}`;
  }
}
