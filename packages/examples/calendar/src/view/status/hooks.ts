/**
 * React hooks through which the screens read the calendar and follow its changes. They use the
 * hooks of the SDK and return the calendar's own types.
 */
import type { PendingUpdate } from '@oxbow/sdk';
import { useConflicts, useHealth, useLive, usePending } from '@oxbow/sdk/react';
import { useMemo, useState } from 'react';
import { rowOfAgenda } from '../../agenda-id.js';
import { namerOf } from '../../namesakes.js';
import { isAdmin } from '../../rights.js';
import { seriesOf } from '../../series.js';
import { PRIVATE_TITLE } from '../../shapes.js';
import type { Booking, Engagement, Person, PrivateWords, Room, Series } from '../../shapes.js';
import { gathered, type ListedNotice } from './gathered.js';
import { withLostWork } from './lost-work.js';
import {
  cancelledNotice, invitedNotice, missedNotice, movedNotice, newsNotice, noticeOf, type MissedDate,
  type Names,
} from '../../session/notices.js';
import { mishapNotice, mishapsOf } from '../../session/passages.js';
import { withWords } from '../../session/private-words.js';
import type { ListedMeeting } from './MyMeetings.js';
import type { SyncState, WaitingItem } from './SyncStatus.js';
import { useClock } from '../basics/useClock.js';
import { useStore } from '../basics/useStore.js';
import {
  agendaOf, allPeople, allRooms, bookingsWithin, cancelledId, cancelledOf, invitationsIn, invitedId,
  knownAs, meetingsWithin, missedOf, movedId, movedOf, namesOf, newsId, newsIn, noticeId,
  soloWithin, type Team,
} from '../../session/reading.js';
import type { Session, View } from '../../session/session.js';
import type { Store } from '../../stores/store.js';
import { daysOf, linkAfter, linkOf, refusalOf, waitingText, warningOf } from './sync-words.js';

export const useRooms = ({ team }: Session): readonly Room[] => useLive(team, allRooms, []);

export const usePeople = ({ team }: Session): readonly Person[] => useLive(team, allPeople, []);

const NOBODY: readonly string[] = [];
const NOWHERE: Store<readonly string[]> = { get: () => NOBODY, subscribe: () => () => undefined };

/** The names of the people whose devices are connected with this one directly. */
export const useNearby = ({ nearby }: Session): readonly string[] =>
  useStore(nearby?.people ?? NOWHERE);

/** The people who can be invited, which leaves out those whom an administrator has removed. */
export const useColleagues = ({ team }: Session): readonly Person[] => useLive(team, (tx) =>
  allPeople(tx).filter(({ id }) => tx.member.get(id)?.role !== 'removed'), []);

/** True if the user may manage rooms, and change the bookings of others. */
export const useManages = ({ team, me, hasRoles }: Session): boolean =>
  useLive(team, (tx) => !hasRoles || isAdmin(tx, me), [me, hasRoles]);

export const useKnownAs = ({ team, me }: Session): string | undefined =>
  useLive(team, (tx) => knownAs(tx, me), [me]);

export const useAgenda = ({ team }: Session, id: string | undefined): string =>
  useLive(team, (tx) => (id === undefined ? '' : agendaOf(tx, id)), [id]);

/** The words of the user's private bookings, by the id of the booking. */
export function usePrivateWords({ own }: Session): ReadonlyMap<string, PrivateWords> {
  const rows = useLive(own, (tx) => tx.privateWords.all(), []);
  return useMemo(() => new Map(rows.map((words) => [words.id, words])), [rows]);
}

/** Undefined if there is no such booking, or if it was cancelled. */
export function useBooking(session: Session, id: string | undefined): Booking | undefined {
  const booking =
    useLive(session.team, (tx) => (id === undefined ? undefined : tx.booking.get(id)), [id]);
  const words = usePrivateWords(session);
  return useMemo(() => booking && withWords(booking, words.get(booking.id)), [booking, words]);
}

export const useSeries = ({ team }: Session, id: string | undefined): Series | undefined =>
  useLive(team, (tx) => seriesOf(tx, id), [id]);

export interface Span {
  readonly from: number;
  readonly to: number;
  readonly view: View;
}

/** Bookings that overlap the time from `from` up to `to`. */
export function useBookings(session: Session, { from, to, view }: Span): readonly Booking[] {
  const bookings =
    useLive(session.team, (tx) => bookingsWithin(tx, from, to), [from, to], { view });
  const words = usePrivateWords(session);
  return useMemo(() => bookings.map((one) => withWords(one, words.get(one.id))), [bookings, words]);
}

/** The user's meetings in all teams, and their bookings without guests in this one, in order. */
function useEngagements({ team, own, me }: Session, span: Span): readonly Engagement[] {
  const { from, to, view } = span;
  const shared = useLive(own, (tx) => meetingsWithin(tx, from, to), [from, to], { view });
  const alone = useLive(team, (tx) => soloWithin(tx, me, from, to), [me, from, to], { view });
  // While a booking gains its first guest or loses its last one, both spaces may list it.
  return useMemo(() => [...new Map([...shared, ...alone].map((one) => [one.id, one])).values()]
    .sort((a, b) => a.start - b.start), [shared, alone]);
}

/** What "My meetings" lists for the time from `from` up to `to`. */
export function useMeetings(
  session: Session, stretch: Pick<Span, 'from' | 'to'>,
): readonly ListedMeeting[] {
  const { team, me } = session;
  const meetings = useEngagements(session, { ...stretch, view: 'tentative' });
  const confirmed = useEngagements(session, { ...stretch, view: 'committed' });
  const others = useLive(team, (tx) => {
    const nameOf = namerOf(tx);
    return meetings.map(({ id, by }) =>
      (tx.booking.get(id)?.people ?? [by]).filter((one) => one !== me).map(nameOf));
  }, [meetings, me]);
  const words = usePrivateWords(session);
  return useMemo(() => meetings.map((meeting, index) => {
    const { id, start, end } = meeting;
    const { title } = (meeting.title === PRIVATE_TITLE && words.get(id)) || meeting;
    const isSame = (one: Engagement): boolean =>
      one.id === id && one.start === start && one.end === end;
    return { ...meeting, title, isWaiting: !confirmed.some(isSame), others: others[index] ?? [] };
  }), [meetings, confirmed, others, words]);
}

/**
 * What the user should know about their bookings, newest first. Notices about the same event are
 * combined into one (gathered.ts).
 */
export function useNotices({ team, own, me, decider }: Session): readonly ListedNotice[] {
  const conflicts = useConflicts(team);
  const missed = useLive(team, (tx) => conflicts.map((each) => missedOf(tx, each)), [conflicts]);
  const cancelled = useLive(team, (tx) => cancelledOf(tx, me), [me]);
  const moved = useLive(team, (tx) => movedOf(tx, me), [me]);
  const invited = useLive(own, invitationsIn, []);
  const news = useLive(own, newsIn, []);
  // These notices also use the booking, which may arrive later.
  const meetings = useLive(team, (tx) => [
    ...invited.map(({ id }) => tx.booking.get(id)),
    ...news.map(({ bookingId }) => tx.booking.get(bookingId)),
  ], [invited, news]);
  const mishaps = useMemo(() => mishapsOf(conflicts), [conflicts]);
  // Refused words can be written again as soon as their booking is back.
  const written = useLive(team, (tx) =>
    mishaps.map(({ agendaId }) => rowOfAgenda(tx.booking, agendaId)), [mishaps]);
  const clock = useClock();
  return useMemo(() => {
    const names = namesOf({ team, own, me, decider }, clock);
    const all = [
      ...news.map((each) => ({ id: newsId(each), notice: newsNotice(each, names) })),
      ...invited.map((each) => ({ id: invitedId(each), notice: invitedNotice(each, names) })),
      ...cancelled.map((was) => ({ id: cancelledId(was), notice: cancelledNotice(was, names) })),
      ...moved.map((each) => ({ id: movedId(each.was), notice: movedNotice(each, names) })),
      ...mishaps.map((one) => ({ id: one.id, notice: mishapNotice(team, one, names) })).reverse(),
      ...conflicts.flatMap((each, index) => noticesOf(each, missed[index], names)).reverse(),
    ];
    const lostIds = conflicts.filter(({ outcome }) => outcome.kind === 'rolled-back').map(noticeId);
    return gathered(withLostWork(all, lostIds), names);
  }, [
    team, own, me, decider, conflicts, missed, cancelled, moved, invited, news, meetings, written,
    clock,
  ]);
}

/**
 * For each booking id: the number of the alternative that the booking gets, as far as this device
 * knows. Only for changes that still wait for the server.
 */
export function useWishes({ team }: Session): ReadonlyMap<string, number> {
  const pending = usePending(team);
  return useMemo(() => wishesOf(pending), [pending]);
}

type Link = Pick<SyncState, 'link' | 'byChoice'>;

function useSteadyLink({ link, byChoice }: Link): SyncState['link'] {
  const [before, keep] = useState(link);
  const steady = linkAfter(before, link);
  // If the user has chosen to work offline, show "connecting" and not "offline" when they go online
  // again.
  const next = byChoice ? 'connecting' : steady;
  if (next !== before) keep(next);
  return steady;
}

export function useSync({ team, own, replica }: Session): SyncState {
  const pending = usePending(team);
  const personal = usePending(own);
  const health = useHealth(team, (now) => ({
    link: linkOf(now.links),
    warning: warningOf(now.storage, now.links, now.stalled),
    arriving: now.arriving,
    refused: refusalOf(now.stalled, now.links),
    waitingDays: daysOf(now.oldestPendingMs),
    upToDate: now.loaded && now.behind === 0,
    isStalled: now.stalled !== undefined,
    isKept: now.storage.status === 'ok',
    byChoice: replica.offline,
    mustSignIn: now.loginRequired,
  }));
  const link = useSteadyLink(health);
  return useMemo(
    () => ({ ...health, link, waiting: waitingOf(team, [...pending, ...personal]) }),
    [team, health, link, pending, personal],
  );
}

function noticesOf(
  conflict: Team['conflicts'][number], missed: readonly MissedDate[] | undefined, names: Names,
): readonly ListedNotice[] {
  if (conflict.name === 'writeAgenda') return [];
  const id = noticeId(conflict);
  return missed?.map((date) =>
    ({ id: `${id} ${date.booking.id}`, ids: [id], notice: missedNotice(date, names) }))
    ?? [{ id, notice: noticeOf(conflict, names) }];
}

function wishesOf(pending: readonly PendingUpdate[]): ReadonlyMap<string, number> {
  const wishes = new Map<string, number>();
  for (const { args, outcome } of pending) {
    const isNamed = typeof args === 'object' && args !== null && 'id' in args;
    if (outcome.kind === 'alternative' && isNamed) wishes.set(String(args.id), outcome.index + 1);
  }
  return wishes;
}

/** All edits of one agenda count as one change, and so does an update that two calendars list. */
function waitingOf(team: Team, pending: readonly PendingUpdate[]): WaitingItem[] {
  const titleOf = (id: string) => team.query((tx) => rowOfAgenda(tx.booking, id)?.title);
  const changes = new Map(pending.filter(({ own }) => own).map((update) => {
    const { id, name, args } = update;
    const key = name === 'writeAgenda' ? `agenda ${Object(args).text}` : `${id.replica}/${id.seq}`;
    return [key, update];
  }));
  return [...changes].map(([id, { name, args, outcome }]) =>
    ({ id, text: waitingText(name, args, titleOf), outlook: outcome.kind }));
}
