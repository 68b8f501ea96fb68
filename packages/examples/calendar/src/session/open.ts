/**
 * Opens the replica of a user, and builds from it the functions with which the screens read and
 * change the calendar. The screens use the SDK only through this folder.
 */
import { indexedDb, openReplica, server, tabs } from '@oxbow/sdk';
import type { Receipt, Replica, Transport } from '@oxbow/sdk';
import { calendar } from '../app.js';
import { calendarOf } from '../calendar-of.js';
import { namerOf } from '../namesakes.js';
import { newId, newSecret } from '../new-id.js';
import { mayChange } from '../rights.js';
import { seriesOf } from '../series.js';
import { rememberOffline, worksOffline } from '../stores/remembered.js';
import type { Booking, Person } from '../shapes.js';
import { personOf } from '../starter.js';
import type { Clock } from '../time/clock.js';
import { attempt, outlookOf, type Opened } from './attempt.js';
import { inboxOf } from './inbox.js';
import { nearbyOf } from './nearby.js';
import { needlessOf } from './needless.js';
import { plainReason } from './notices.js';
import { pointingStore } from './pointing.js';
import { editWords, resendLostWords, setSeriesWordsAside, setWordsAside } from './private-words.js';
import {
  allPeople, allRooms, asBooking, bookingsWithin, changeableWith, meetingsWithin, missedOf,
  seriesIn, withPeople, withSeen, type Calendar, type Team,
} from './reading.js';
import { newIn } from './relocation.js';
import { outlookOfAll, type Decider, type Outlook, type Session, type Turning } from './session.js';
import { stepsOf, turn, type Turned } from './steps.js';
import type { Store } from '../stores/store.js';

export interface OpenSession {
  readonly space: string;
  readonly me: string;
  /** Set with real sign-in. Without it, the page sends a development token. */
  readonly token?: () => Promise<string>;
  /** The name and the colour that others see. Default: those of `me`. */
  readonly look?: Omit<Person, 'id'>;
  /** The name of the database in the browser. Default: one for each user. */
  readonly store?: string;
  /** Wraps the connection to the servers. The demo cuts it this way. */
  readonly around?: (transport: Transport) => Transport;
  /** The URLs of all nodes of one cluster. Some of them may be down. */
  readonly serverUrls: readonly string[];
  /** The time zone and the format of the times in messages. */
  readonly clock: Store<Clock>;
}

export const storeOf = (me: string): string => `calendar-${me}`;

/** Errors: those of `openReplica`. */
export async function openSession(options: OpenSession): Promise<Session> {
  const { me, store = storeOf(me), serverUrls, token, around } = options;
  const transport = server(serverUrls, { token: token ?? `dev:${me}` });
  // The page that asks for the user's name doesn't need this large part of the SDK.
  const { peers } = await import('@oxbow/sdk/peers');
  const replica = await openReplica({
    app: calendar,
    // Each user has a store of their own. Otherwise two people who share a browser would write
    // under one name.
    storage: indexedDb(store),
    // Browsers offer locks only on secure pages. Without locks the calendar can be open in only one
    // tab.
    sync: [
      around?.(transport) ?? transport,
      ...('locks' in navigator ? [tabs()] : []),
      // Browsers sign only on secure pages, and other devices accept only what is signed.
      ...(isSecureContext ? [peers()] : []),
    ],
    user: me,
    offline: worksOffline(me),
  });
  return sessionOn(replica, 'server', { ...options, hasRoles: token !== undefined });
}

type SessionOptions =
  Pick<OpenSession, 'space' | 'me' | 'look' | 'clock'> & { readonly hasRoles?: boolean };

/** Opens the calendars of a user in a replica, which the session closes in the end. */
export async function sessionOn(
  replica: Replica<Calendar>, decider: Decider,
  { space, me, look = personOf(me), clock, hasRoles = false }: SessionOptions,
): Promise<Session> {
  // The board shows how far the first download has come.
  const team = await replica.open(space, { wait: false });
  // Keep the user's personal calendar on this device, too. So the form can say offline when the
  // user has another meeting. For the other people the server finds that out.
  const own = await replica.open(calendarOf(me), { wait: false });
  forgetNeedless(team);
  resendLostWords(own);
  const steps = stepsOf(replica);
  const session = sessionOf({ replica, team, own, me, decider, hasRoles, clock, steps });
  // With real sign-in, the server has added the user already.
  const stopJoining = hasRoles ? undefined : joinTeam(replica, team, { ...look, id: me });
  return {
    ...session,
    close: (how) => {
      stopJoining?.();
      return replica.close(how);
    },
  };
}

/**
 * Adds the user to the people of the calendar. On a first visit, that waits until the server has
 * named their right or is out of reach. Otherwise someone who may only read would be warned of an
 * unsent change that they never made. Returns a function that stops waiting.
 */
function joinTeam(replica: Replica<Calendar>, team: Team, person: Person): () => void {
  const join = (): void => {
    const isOutOfReach = replica.health.links
      .some(({ state }) => state === 'offline' || state === 'waiting');
    if (team.right === 'r' || (team.right === undefined && !isOutOfReach)) return;
    stop();
    if (!team.query((tx) => tx.person.has(person.id))) team.mutate.addPerson(person);
  };
  const subscriptions = [team.health.subscribe(join), replica.health.subscribe(join)];
  const stop = (): void => subscriptions.forEach((unsubscribe) => unsubscribe());
  join();
  return stop;
}

/**
 * Accepts conflicts about which the user need not be told, now and after each change of the data.
 */
function forgetNeedless(team: Team): void {
  const isBooked = (id: string): boolean => team.query((tx) => tx.booking.has(id));
  const forget = (): void => {
    needlessOf(team.conflicts, isBooked).forEach((conflict) => conflict.dismiss());
    // Accept a conflict as soon as all dates that the series had missed are booked.
    team.query((tx) => team.conflicts.filter((each) => missedOf(tx, each)?.length === 0))
      .forEach((conflict) => conflict.dismiss());
  };
  team.subscribe(forget);
  forget();
}

/**
 * The booking as this device shows it, and as the server last confirmed it. The two differ while an
 * earlier change waits for the server, which may refuse it. So a move names every part that differs
 * from one of the two.
 */
const standing = (team: Team, id: string): readonly (Booking | undefined)[] =>
  (['tentative', 'committed'] as const)
    .map((view) => team.query((tx) => tx.booking.get(id), { view }));

/** The bookings that these updates have changed and that still wait for the server. */
function writtenBy(team: Team, receipts: readonly Receipt[]): readonly Booking[] {
  const own = new Set<Receipt | undefined>(receipts);
  const effects = team.pending().flatMap((each) => (own.has(each.receipt) ? each.effects : []));
  return team.query((tx) => effects.flatMap(({ row }) => tx.booking.get(String(row?.['id'])) ?? []));
}

/**
 * Describes for the screens what an undo or a redo has done. If the server will probably refuse it,
 * gives the reason.
 */
function turningOf(opened: Opened, turned: Turned | undefined): Turning | undefined {
  if (turned === undefined) return undefined;
  const { words, refused, receipts } = turned;
  const { kind, reason } = outlookOfAll(receipts.map((receipt) => outlookOf(opened, receipt)));
  const inTheWay = kind === 'rejected' ? reason : undefined;
  const bookings = writtenBy(opened.team, receipts);
  return { words, refused: refused ?? inTheWay, except: reason, bookings };
}

/**
 * Cancels several bookings. A meeting needs a mutation of its own, which names its people. All
 * other bookings are cancelled with one mutation.
 */
function cancelAll(opened: Opened, ids: readonly string[]): Outlook {
  const { team } = opened;
  const isMeeting = (id: string): boolean =>
    team.query((tx) => tx.booking.get(id)?.people !== undefined);
  const others = ids.filter((id) => !isMeeting(id));
  const outlooks = ids.filter(isMeeting).map((id) =>
    attempt(opened, () => team.mutate.cancel(withSeen(opened, withPeople(team, { id })))));
  if (others.length > 0) {
    const args = withSeen(opened, { ids: others });
    outlooks.push(attempt(opened, () => team.mutate.cancelSeries(args)));
  }
  return outlookOfAll(outlooks);
}

function sessionOf(opened: Opened): Omit<Session, 'close'> {
  const { replica, team, own, me, decider, hasRoles, steps } = opened;
  const { mutate } = team;
  const nameOf = (user: string): string => team.query(namerOf)(user);
  const isChangeable = (booking: Booking): boolean =>
    !hasRoles || team.query((tx) => mayChange(tx, me, booking));
  /** Only the server runs the rules, so a forbidden change would seem to work until it answers. */
  const attemptOn = (id: string, change: () => Receipt): Outlook => {
    const booking = team.query((tx) => tx.booking.get(id));
    if (booking === undefined || isChangeable(booking)) return attempt(opened, change);
    return { kind: 'rejected', reason: plainReason('not-organiser'), isUnwritten: true };
  };
  const asSeen = <A extends { readonly id: string }>(args: A) =>
    withSeen(opened, withPeople(team, args));
  /** Uses `exactly`, unless the device shows some of the people as the change wants them. */
  const ofGuests = (id: string, people: readonly string[], areThere: boolean) => {
    const { by = me, people: there = [] } = team.query((tx) => tx.booking.get(id)) ?? {};
    const isExact = people.every((one) => there.includes(one) === areThere);
    return { id, by, people: [...people], ...(isExact && { exactly: true as const }) };
  };
  /** The present values of the room's fields that `change` names, or of all of them. */
  const expectedOf = (id: string, change?: object) => Object.fromEntries(
    Object.entries(team.query((tx) => tx.room.get(id)) ?? {})
      .filter(([field]) => field !== 'id' && (change === undefined || field in change)));
  return {
    space: team.id,
    me,
    decider,
    hasRoles,
    team,
    own,
    replica,
    nearby: nearbyOf(replica, nameOf),
    pointing: pointingStore(),
    rooms: () => team.query(allRooms),
    people: () => team.query(allPeople),
    bookingsBetween: (from, to) => team.query((tx) => bookingsWithin(tx, from, to)),
    obstaclesBetween: (from, to) => {
      const here = team.query((tx) => bookingsWithin(tx, from, to));
      const ids = new Set(here.map(({ id }) => id));
      const meetings = own.query((tx) => meetingsWithin(tx, from, to));
      const elsewhere = meetings.filter(({ id }) => !ids.has(id));
      return [...here, ...elsewhere.map((meeting) => asBooking(meeting, [me]))];
    },
    booking: (id) => {
      const booking = team.query((tx) => tx.booking.get(id));
      if (booking === undefined) return undefined;
      const isPending = team
        .pending()
        .some(({ effects }) => effects.some(({ row }) => row?.['id'] === id));
      return { booking, committed: !isPending };
    },
    mayChange: isChangeable,
    nameOf,
    book: (booking) => attempt(opened, () => mutate.book(setWordsAside(opened, booking))),
    bookSeries: (series) =>
      attempt(opened, () => mutate.bookSeries(setSeriesWordsAside(opened, series))),
    move: (to) => attemptOn(to.id, () =>
      mutate.move(asSeen(newIn(to, standing(team, to.id))))),
    beginMove: (ids) => {
      const moveId = newId();
      attempt(opened, () => mutate.beginMove({ moveId, ids: [...ids] }));
      return moveId;
    },
    moveSeries: (from, end, ids) => {
      const { id, lastId, count } = from;
      const moveId = newId();
      const series = end === undefined
        ? { from, to: { ...from, moveId }, keepsEnd: true as const }
        : { from, to: { id, lastId, count, ...end, moveId, movedBy: me } };
      attempt(opened, () => mutate.moveSeriesEnd({ ids: [...ids], series }));
    },
    edit: (change) => attemptOn(change.id, () =>
      editWords(opened, change, (inTeam) => mutate.edit(asSeen(inTeam)))),
    cancel: (id) => attemptOn(id, () => mutate.cancel(asSeen({ id }))),
    withdraw: (id) => attemptOn(id, () => mutate.cancel({ ...asSeen({ id }), isWithdrawn: true })),
    handOver: (id, to, stays) => attemptOn(id, () => {
      const from = team.query((tx) => tx.booking.get(id)?.by) ?? me;
      return mutate.handOver(withPeople(team, { id, from, to, stays }));
    }),
    invite: (id, people) => attempt(opened, () => mutate.invite(ofGuests(id, people, false))),
    uninvite: (id, people) => attempt(opened, () => mutate.uninvite(ofGuests(id, people, true))),
    series: (id, now) => team.query((tx) => seriesIn(tx, id, now)),
    changeableWith: (id, now) => team.query((tx) => changeableWith(tx, id, now)),
    seriesRow: (seriesId) => team.query((tx) => seriesOf(tx, seriesId)),
    cancelSeries: (ids) => cancelAll(opened, ids),
    addRoom: (room) => attempt(opened, () => mutate.addRoom(room)),
    editRoom: (change) => attempt(opened, () =>
      mutate.editRoom({ ...change, expected: expectedOf(change.id, change) })),
    removeRoom: (id) => attempt(opened, () => mutate.removeRoom({ id, expected: expectedOf(id) })),
    setRole: (id, role) => attempt(opened, () => mutate.setRole({ id, role })),
    addFeed: (room) =>
      attempt(opened, () => own.mutate.addFeed({ id: newSecret(), ...(room && { room }) })),
    removeFeed: (id) => attempt(opened, () => own.mutate.removeFeed({ id })),
    steps,
    undo: () => turningOf(opened, turn(team, steps, 'undo')),
    redo: () => turningOf(opened, turn(team, steps, 'redo')),
    ...inboxOf(opened),
    goOffline: () => {
      rememberOffline(me, true);
      replica.goOffline();
    },
    goOnline: () => {
      rememberOffline(me, false);
      replica.goOnline();
    },
  };
}
