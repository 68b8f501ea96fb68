/**
 * Who may do what in a calendar with real sign-in. The server enforces all of it, and the page
 * reads this file only to hide what would be refused. A development token has every right, so none
 * of this applies to the demo.
 *
 *     space        holds                              read by      written by
 *     team-42      rooms, bookings, agendas, members  all members  all members, under RULES
 *     person/ID    meetings, news, feed addresses,    its owner    its owner, and the mutations
 *                  the words of private bookings                   that change the owner's meetings
 *
 * Roles are rows and not claims of a token. So a removal takes effect with its commit, also for
 * changes that were made offline or that a colleague's device delivers.
 */
import { reject, type AccessRule, type ReadTx, type Rejection } from '@oxbow/sdk';
import { calendarOf } from './calendar-of.js';
import type { Booking } from './shapes.js';
import type { tables } from './tables.js';

/** The calendar that the page opens by default, and the only one of a server with real sign-in. */
export const TEAM = 'team-42';

/** What a token says about spaces: it leaves every decision to `access`. */
export const TOKEN_RIGHTS = { [TEAM]: 'ask', 'person/*': 'ask' } as const;

type Rows = Pick<ReadTx<typeof tables>, 'member' | 'booking'>;
type Members = Pick<Rows, 'member'>;
type Caller = Rows & { readonly user: string | null };
type Verdict = boolean | Rejection;

export function isMember(tx: Members, user: string): boolean {
  const role = tx.member.get(user)?.role;
  return role === 'member' || role === 'admin';
}

export const isAdmin = (tx: Rows, user: string | null): boolean =>
  user !== null && tx.member.get(user)?.role === 'admin';

export const mayChange = (tx: Rows, user: string | null, { by }: Pick<Booking, 'by'>): boolean =>
  by === user || isAdmin(tx, user);

/** With `w`, a mutation can check and update a guest's calendar, but its caller can't open it. */
export const access: AccessRule<Members, 'member'> = {
  tables: ['member'],
  from: () => TEAM,
  right(tx, user, space) {
    if (!isMember(tx, user)) return undefined;
    return space === TEAM || space === calendarOf(user) ? 'rw' : 'w';
  },
};

const admins = (tx: Caller): Verdict => isAdmin(tx, tx.user) || reject('admins-only');

/** A booking that is gone passes, so that the mutation can give the real reason. */
function organiserOfAll(tx: Caller, { ids }: { readonly ids: readonly string[] }): Verdict {
  const bookings = ids.flatMap((id) => tx.booking.get(id) ?? []);
  return bookings.every((booking) => mayChange(tx, tx.user, booking)) || reject('not-organiser');
}

const organiser = (tx: Caller, { id }: { readonly id: string }): Verdict =>
  organiserOfAll(tx, { ids: [id] });

interface Guests {
  readonly id: string;
  readonly people: readonly string[];
}

const isOnlyCaller = (tx: Caller, { people }: Guests): boolean =>
  people.every((person) => person === tx.user);

const hasDeclined = (tx: Caller, { id }: Guests): boolean =>
  tx.booking.get(id)?.declined?.some((person) => person === tx.user) ?? false;

const ownCalendar = (tx: Caller, _: unknown, { space }: { readonly space: string }): Verdict =>
  tx.user !== null && space === calendarOf(tx.user);

/** The mutation checks by itself, in app.ts, that users act only in their own name. */
const IN_OWN_NAME = {};

/**
 * The rule of each mutation, which server/app.ts adds to the app. A member can also call these in
 * their personal calendar, but it has no administrators, and so never any rooms or bookings.
 */
export const RULES = {
  addRoom: { authorize: admins },
  editRoom: { authorize: admins },
  removeRoom: { authorize: admins },
  // Administrators can't change their own role, so one of them always remains.
  setRole: {
    authorize: (tx: Caller, { id }: { readonly id: string }) => id !== tx.user && admins(tx),
  },

  book: IN_OWN_NAME,
  bookSeries: IN_OWN_NAME,
  move: { authorize: organiser },
  edit: { authorize: organiser },
  cancel: { authorize: organiser },
  handOver: { authorize: organiser },
  beginMove: { authorize: organiserOfAll },
  moveSeriesEnd: { authorize: organiserOfAll },
  cancelSeries: { authorize: organiserOfAll },
  // A guest declines by uninviting themselves, and can take that back.
  uninvite: { authorize: (tx: Caller, a: Guests) => isOnlyCaller(tx, a) || organiser(tx, a) },
  invite: {
    authorize: (tx: Caller, a: Guests) =>
      (isOnlyCaller(tx, a) && hasDeclined(tx, a)) || organiser(tx, a),
  },
  writeAgenda: IN_OWN_NAME,

  addFeed: { authorize: ownCalendar },
  removeFeed: { authorize: ownCalendar },
  keepPrivateWords: { authorize: ownCalendar },
  editPrivateWords: { authorize: ownCalendar },
  dismissNews: IN_OWN_NAME,
  dismissInvitation: IN_OWN_NAME,
  dismissCancelled: IN_OWN_NAME,
  dismissMoved: IN_OWN_NAME,
  addPerson: IN_OWN_NAME,
};
