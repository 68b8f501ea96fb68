/**
 * The app definition of the calendar, with all its mutations, which every browser and the server
 * load. It follows the meeting room example of Terry et al., SOSP'95 §2. Its promise: in the
 * committed view no room is ever booked twice, which a constraint enforces whichever mutation
 * writes. With a booking the user may name alternatives in order, such as other times or rooms. If
 * none of them fits, the booking is refused, and the answer names the booking that was in the way.
 *
 * The rooms and bookings of a team are in one space. Each person also has a personal calendar,
 * which is a space of its own (calendar-of.ts). A booking with invited people is a meeting, and is
 * listed in the personal calendars of all of them. A mutation must name in advance all spaces to
 * which it writes. So `book`, `move`, `edit` and `cancel` have the argument `people`, with
 * everybody who takes part.
 *
 * Each booking has an agenda: a shared text that only the people of the booking can write. With
 * real sign-in, rights.ts also says who may call each mutation.
 *
 * Nothing here may touch a clock, the DOM or the network, because every replica must compute the
 * same result from the same data.
 */
import {
  defineApp, mutation, reject, REMOVE, type CheckTx, type Deed, type ReadTx, type Tx,
} from '@oxbow/sdk';
import { deleteText, textMutation, textOf } from '@oxbow/sdk/text';
import { agendaIdOf, rowOfAgenda } from './agenda-id.js';
import {
  AddPersonArgs,
  AddRoomArgs,
  AGENDA_KEPT_MS,
  BeginMoveArgs,
  BookArgs,
  bookArgs,
  bookable,
  BookSeriesArgs,
  CancelArgs,
  CancelSeriesArgs,
  DismissCancelledArgs,
  DismissInvitationArgs,
  DismissMovedArgs,
  DismissNewsArgs,
  EditArgs,
  EditPrivateWordsArgs,
  EditRoomArgs,
  FeedRow,
  guestsOf,
  HandOverArgs,
  inBounds,
  isSameSlot,
  KeepPrivateWordsArgs,
  Looking,
  MoveArgs,
  MoveSeriesEndArgs,
  newlyAsked,
  NO_WORDS,
  ofVersion1,
  PEOPLE_MAX,
  PeopleArgs,
  RemoveFeedArgs,
  RemoveRoomArgs,
  revealsNothing,
  seriesArgs,
  SetRoleArgs,
  takesPart,
} from './shapes.js';
import { LENGTH_MAX_MS } from './shapes.js';
import type {
  BlockedBy, Booking, BookSeriesInput, Busy, CancelSeriesInput, ChangedSince, HandOverInput,
  Lengthening, Slot, StillBooked, Wish,
} from './shapes.js';
import { calendarOf } from './calendar-of.js';
import {
  forgetDecline, forgetNews, tellOfDecline, tellOfEnd, tellOfHandOver, tellOfMove,
} from './news.js';
import {
  keepRevision, nextRevision, resumeRevision, reviseRoom, revisionAfterMove,
} from './revisions.js';
import { access } from './rights.js';
import { PARTS, partsIn, unseenHand, type Seeing } from './seen.js';
import {
  addDate, changeSeries, dueAfter, dueOf, keepSeries, refuseLengthening, rememberCancelled,
  seriesUndone,
} from './series.js';
import { isSameName } from './starter.js';
import { tables } from './tables.js';

type Lookup = CheckTx<typeof tables>;

/**
 * The first booking in the same room that overlaps the given time. `self` is the id of a booking
 * that moves and does not block itself. No booking is longer than LENGTH_MAX_MS, so we need not
 * look further back than that.
 */
function firstOverlap(
  tx: ReadTx<typeof tables>, slot: Slot, self?: string,
): Readonly<Booking> | undefined {
  const { room, start, end } = slot;
  const near = tx.booking.index('byRoomStart').between([room, start - LENGTH_MAX_MS], [room, end]);
  for (const other of near) {
    if (other.end > slot.start && other.id !== self) return other;
  }
  return undefined;
}

const isRoomFree = (tx: Lookup, slot: Slot, self?: string): boolean =>
  tx.room.has(slot.room) && firstOverlap(tx, slot, self) === undefined;

interface WithPeople {
  readonly people?: readonly string[];
}

type Meeting = WithPeople & Pick<Booking, 'id' | 'by' | 'start' | 'end'>;

const calendarsOf = ({ people = [] }: WithPeople): string[] => people.map(calendarOf);

/**
 * The people of this meeting who are busy at its time. A booking without guests is in no personal
 * calendar, so we also look for the guests' own bookings in the team's calendar.
 */
function busyIn(tx: Lookup, { id, by, start, end, people = [] }: Meeting): readonly string[] {
  const asked = newlyAsked({ by, start, end, people }, tx.booking.get(id));
  const earliest = start - LENGTH_MAX_MS;
  const clashes = (other: Meeting): boolean => other.end > start && other.id !== id;
  return people.filter((person) => {
    const { engagement } = tx.in(calendarOf(person));
    if (engagement.index('byStart').between([earliest], [end]).all().some(clashes)) return true;
    return asked.includes(person)
      && tx.booking.index('byPerson').between([person, earliest], [person, end]).all().some(clashes);
  });
}

const arePeopleFree = (tx: Lookup, meeting: Meeting): boolean => busyIn(tx, meeting).length === 0;

/**
 * Writes the meeting into the personal calendar of everybody who takes part. For a new guest, the
 * row also says who has invited them. Later changes of the meeting keep that note as it is.
 */
function engage(
  tx: Tx<typeof tables>, meeting: Meeting & Pick<Booking, 'title' | 'room'>,
): void {
  const { id, start, end, by, title, room } = meeting;
  const place = tx.room.get(room)?.name ?? '';
  for (const person of meeting.people ?? []) {
    const { engagement } = tx.in(calendarOf(person));
    const isTold = person !== by && person !== tx.user;
    if (!engagement.has(id)) forgetNews(tx, id, person);
    const was = engagement.get(id) ?? (isTold ? { invitedBy: tx.user ?? by } : {});
    engagement.put({ ...was, id, start, end, by, title, place });
  }
}

/**
 * True if the arguments of a mutation name everybody who takes part in the booking. Otherwise the
 * mutation cannot write to all their calendars. That happens if somebody was invited after the
 * author of the update had last seen the booking.
 */
const namesAll = (was: WithPeople, { people = [] }: WithPeople): boolean =>
  (was.people ?? []).every((person) => people.includes(person));

/** The people of a booking, together with the guests who have declined. */
const everAsked = ({ by, people = [by], declined = [] }: Booking): string[] =>
  [...people, ...declined];

const without = (people: readonly string[], others: readonly string[]): string[] =>
  people.filter((person) => !others.includes(person));

/**
 * The booking with its new room and time. `people` stays as it was: a move names the people only
 * because it writes to their calendars.
 */
const movedTo = <P extends WithPeople>(was: Booking, { people: _, ...place }: P) =>
  ({ ...was, ...place });

/**
 * The people who must be added to the booking to invite `invited`. At the first invitation the
 * person who made the booking is added, too, because a booking without guests is in no personal
 * calendar.
 */
function joining({ by, people = [] }: Booking, invited: readonly string[]): string[] {
  const guests = [...new Set(invited)].filter((one) => one !== by && !people.includes(one));
  return people.length > 0 || guests.length === 0 ? guests : [by, ...guests];
}

/**
 * Several bookings may move together, such as the dates of a series. Then the new place of one
 * booking may still be taken by another one that has not moved yet. To sort the moves would not
 * help, because other users may have moved the bookings meanwhile. So the two bookings swap places,
 * and the other booking reaches its own new place later, by its own move.
 *
 * Returns that other booking. Undefined if there is none, or if the two cannot swap places.
 */
function givingWay(tx: Lookup, was: Booking, to: Slot, moveId?: string): Booking | undefined {
  const there = moveId === undefined ? undefined : firstOverlap(tx, to, was.id);
  if (there === undefined || there.moveId !== moveId) return undefined;
  // Anybody can read a `moveId`, and the right to move one booking must not move a colleague's.
  if (there.by !== was.by) return undefined;
  // Never swap with a meeting. It is also in the calendars of its people, and this mutation does
  // not name them.
  if (there.people !== undefined) return undefined;
  const isSameLength = there.end - there.start === was.end - was.start;
  return isSameLength && isRoomFree(tx, to, there.id) ? there : undefined;
}

/** How many bookings of the room have not ended yet. */
function comingIn(tx: Lookup, room: string, now: number): number {
  const near = tx.booking.index('byRoomStart').get(room).from([room, now - LENGTH_MAX_MS]);
  return near.all().filter(({ end }) => end > now).length;
}

function roomTaken({ id, title, room, start, end, by }: Booking) {
  const detail: BlockedBy = { id, title, room, start, end, by };
  return reject('room-taken', detail);
}

/**
 * Explains why neither the first choice nor any alternative fits. The reason is about the first
 * choice, because the user cares most about that one.
 */
function refuse(tx: Lookup, slot: Slot & Meeting, self?: string) {
  if (!tx.room.has(slot.room)) return reject('room-unknown', { room: slot.room });
  const other = firstOverlap(tx, slot, self);
  if (other !== undefined) return roomTaken(other);
  const detail: Busy = { people: busyIn(tx, slot) };
  if (detail.people.length > 0) return reject('people-busy', detail);
  return reject('slot-refused', { room: slot.room });
}

const isAsLeft = <R extends object>(row: R | undefined, expected: Partial<R> = {}): boolean =>
  // reason: Partial<R> has no other keys.
  (Object.keys(expected) as (keyof R)[]).every((name) => row?.[name] === expected[name]);

/**
 * Used to undo a move. `expected` lists the places that the move had asked for. True if the booking
 * is still in one of them, and no other user has moved it since, not even to one of these places.
 */
function isWhereLeft(tx: Lookup, id: string, expected: readonly Wish[] | undefined): boolean {
  const was = tx.booking.get(id);
  if (expected === undefined || was === undefined) return true;
  const by = was.changedBy?.place ?? tx.user;
  return by === tx.user && expected.some((place) => isAsLeft(inBounds(was), place));
}

function changedSince(by?: string | null) {
  const detail: ChangedSince = by === undefined ? {} : { by };
  return reject('changed-since', detail);
}

/** Returns the reason if a move or an edit would replace a change that its author has not seen. */
function refuseUnseen(tx: Lookup, was: Booking, asked: Seeing, parts = partsIn(asked)) {
  const by = unseenHand(was, tx.user, asked.seen, parts);
  return by === undefined ? undefined : changedSince(by);
}

/** The same for a cancellation, whose undo would also bring back a booking that is gone already. */
function refuseCancel(tx: Lookup, ids: readonly string[], asked: Seeing) {
  if (asked.seen === undefined) return undefined;
  const bookings = ids.flatMap((id) => tx.booking.get(id) ?? []);
  if (bookings.length === 0) return reject('done-already');
  const refusal = bookings.map((was) => refuseUnseen(tx, was, asked, PARTS)).find(Boolean);
  return refusal ?? (bookings.length < ids.length ? changedSince() : undefined);
}

/** Returns the reason if a change with `exactly` finds some guests as it wants them already. */
function refuseGuests(
  tx: Lookup, { id, people, exactly }: { id: string; people: readonly string[]; exactly?: true },
  wants: 'in' | 'out',
) {
  const there = tx.booking.get(id)?.people ?? [];
  const done = people.filter((one) => there.includes(one) === (wants === 'in'));
  if (exactly !== true || done.length === 0) return undefined;
  return done.length === people.length ? reject('done-already') : changedSince();
}

/**
 * When somebody else cancels a booking, a note for its owner is stored under the booking's id, and
 * a new booking with this id deletes the note. So until the owner has read the note, only the owner
 * can use the id.
 */
const isNew = (tx: Lookup, { id }: Pick<Booking, 'id'>): boolean =>
  !tx.booking.has(id) && (tx.cancelled.get(id)?.by ?? tx.user) === tx.user;

/** Returns the reason if nothing can be booked under this id, or undefined if the id is free. */
function refuseId(tx: Lookup, id: string) {
  if (isNew(tx, { id })) return undefined;
  return reject(tx.booking.has(id) ? 'booking-exists' : 'cancelled-unread', { id });
}

type Worded = Pick<Booking, 'id' | 'title' | 'isPrivate'> & Partial<Pick<Booking, 'notes'>>;

/** Returns the reason if the team could read words of a private booking, also in its agenda. */
function refuseWords(tx: ReadTx<typeof tables>, booking: Worded) {
  if (!booking.isPrivate) return undefined;
  if (!revealsNothing(booking)) return reject('booking-private');
  const agenda = textOf(tx.agenda, agendaIdOf(booking.id)) ?? '';
  return agenda.trim() === '' ? undefined : reject('has-agenda');
}

type NewBooking = Omit<Booking, 'createdAt'> & Lengthening;

const rejectWithReason = (tx: Lookup, booking: NewBooking) =>
  refuseId(tx, booking.id)
  ?? refuseLengthening(tx, booking)
  ?? refuseWords(tx, booking)
  ?? refuse(tx, booking);

function put(tx: Tx<typeof tables>, { number, follows: _, ...booking }: NewBooking): void {
  addDate(tx, booking, number);
  tx.booking.insert({ ...booking, ...resumeRevision(tx, booking.id), createdAt: tx.now });
  engage(tx, booking);
  if (tx.cancelled.has(booking.id)) tx.cancelled.delete(booking.id);
  if (tx.formerAgenda.has(booking.id)) tx.formerAgenda.delete(booking.id);
}

/**
 * A user other than this one who has changed one of these bookings. Null if that user was not
 * signed in, and undefined if there is none.
 */
function otherHand(tx: Lookup, ids: readonly string[]): string | null | undefined {
  const hands = ids.flatMap((id) => Object.values(tx.booking.get(id)?.changedBy ?? {}));
  return hands.find((by) => by !== undefined && by !== tx.user);
}

/**
 * Books every date of a series that is free, and returns how many these are. It books one date
 * before it checks the next, because two dates of the series may overlap.
 */
function putEach(tx: Tx<typeof tables>, { notes, bookings }: BookSeriesInput): number {
  const fitting = bookings.filter((each) => {
    const isFitting = isNew(tx, each) && isRoomFree(tx, each);
    if (isFitting) put(tx, { notes, ...each });
    return isFitting;
  });
  return fitting.length;
}

/** Cancels a booking and tells its guests. If it belongs to somebody else, tells its owner too. */
function cancel(tx: Tx<typeof tables>, id: string, isWithdrawn = false): void {
  const was = tx.booking.get(id);
  if (was === undefined) return;
  if (!isWithdrawn) rememberCancelled(tx, was);
  tx.booking.delete(id);
  keepRevision(tx, was);
  for (const space of calendarsOf(was)) tx.in(space).engagement.delete(id);
  tellOfEnd(tx, was, guestsOf(was), 'cancelled');
  forgetMove(tx, id);
  if (was.by !== tx.user)
    tx.cancelled.put({ ...was, cancelledBy: tx.user, cancelledAt: tx.now }, { overwrite: true });
  if (textOf(tx.agenda, agendaIdOf(id)) !== undefined)
    tx.formerAgenda.put({ id, title: was.title, cancelledAt: tx.now }, { overwrite: true });
}

type Cancelling = Pick<CancelSeriesInput, 'isWithdrawn' | 'series'>;

function cancelAll(tx: Tx<typeof tables>, ids: readonly string[], how: Cancelling): void {
  deleteOldAgenda(tx);
  for (const was of ids.flatMap((id) => tx.booking.get(id) ?? [])) keepSeries(tx, was);
  changeSeries(tx, ids, how.series);
  for (const id of ids) cancel(tx, id, how.isWithdrawn);
}

/** How an undo cancels a booking. If it had been cancelled before, it is simply cancelled again. */
function unbooking(deed: Deed<ReadTx<typeof tables>>, booking: Pick<Booking, 'id' | 'seriesId'>) {
  const withdrawal = { isWithdrawn: true, ...seriesUndone(deed, booking.seriesId) } as const;
  const wasCancelled = deed.before.cancelledDate.has(booking.id);
  return { unlessChanged: true, ...(!wasCancelled && withdrawal) } as const;
}

/**
 * Deletes the agenda of one booking that was cancelled long ago. Each cancellation does that, so
 * such agendas do not pile up. An agenda stays while a notice still offers to book it again.
 */
function deleteOldAgenda(tx: Tx<typeof tables>): void {
  const old = tx.formerAgenda.index('byAge').between([0], [Math.max(tx.now - AGENDA_KEPT_MS, 0)]);
  const id = old.all().find((each) => !tx.cancelled.has(each.id))?.id;
  if (id !== undefined && deleteText(tx.agenda, agendaIdOf(id))) tx.formerAgenda.delete(id);
}

/**
 * Leaves a note for the owner of a booking that somebody else moves. The note says where the
 * booking was before. If others move it several times, the note keeps the first place, because that
 * is the one the owner knows. The note disappears if the booking returns to that place, or if the
 * owner moves it.
 */
function noteMove(tx: Tx<typeof tables>, was: Readonly<Booking>, slot: Slot): void {
  const { id, by } = was;
  const { room, start, end } = tx.moved.get(id) ?? was;
  if (by === tx.user || isSameSlot({ room, start, end }, slot)) forgetMove(tx, id);
  else tx.moved.put({ id, by, room, start, end, movedBy: tx.user, movedAt: tx.now });
}

function forgetMove(tx: Tx<typeof tables>, id: string): void {
  if (tx.moved.has(id)) tx.moved.delete(id);
}

/** The booking with its new organiser. If no guest is left, it is no longer a meeting. */
function handedOver(was: Booking, { from, to, stays }: HandOverInput): Booking {
  const { people = [from], ...booking } = was;
  const guests = without(people, stays ? [to] : [to, from]);
  return {
    ...booking,
    ...nextRevision(was),
    ...(guests.length > 0 && { people: [to, ...guests] }),
    ...(was.declined && { declined: without(was.declined, [to]) }),
    by: to,
  };
}

/**
 * Returns the reason if the booking can't be handed over. A colleague must be as free as a new
 * guest, even if the booking has no guests. Users who take a booking themselves, as in an undo, may
 * hold several rooms at once.
 */
function refuseHandOver(tx: Lookup, asked: HandOverInput) {
  const { id, from, to } = asked;
  const was = tx.booking.get(id);
  if (was === undefined) return reject('booking-gone', { id });
  if (was.by !== from || !namesAll(was, asked)) return changedSince();
  if (!tx.person.has(to) || tx.member.get(to)?.role === 'removed') return reject('not-a-colleague');
  const { people = [], ...booking } = handedOver(was, asked);
  if (people.length > PEOPLE_MAX) return reject('too-many-people', { most: PEOPLE_MAX });
  const isOwnChoice = to === tx.user;
  const wanted = people.length > 0 || isOwnChoice ? people : [to];
  const newcomers = without(wanted, was.people ?? []);
  const by = isOwnChoice ? to : from;
  const detail: Busy = { people: busyIn(tx, { ...booking, by, people: newcomers }) };
  return detail.people.length > 0 ? reject('people-busy', detail) : undefined;
}

/**
 * Arguments of an earlier version are still valid, because later versions have only added optional
 * fields.
 */
const asBefore = (args: unknown): unknown => args;

export const calendar = defineApp({
  name: 'calendar',
  version: 8,
  tables,
  access,
  presence: Looking,
  constraints: {
    booking: (tx, { before, after }) => {
      if (after === undefined) return true;
      const leak = refuseWords(tx, after);
      if (leak !== undefined) return leak;
      // Bookings of one room don't overlap. Only a new place is judged, so bookings that an
      // operator has imported on top of each other can still be edited, moved apart and cancelled.
      if (before !== undefined && isSameSlot(before, after)) return true;
      const other = firstOverlap(tx, after, after.id);
      return other === undefined || roomTaken(other);
    },
  },
  mutations: {
    /**
     * Adding a room that exists changes nothing. So if two browsers both add the starter rooms,
     * there is still only one set.
     */
    addRoom: mutation({
      args: AddRoomArgs,
      apply: (tx, a) => {
        if (tx.room.has(a.id)) return;
        tx.room.put(a);
        if (tx.roomRevision.has(a.id)) reviseRoom(tx, a.id);
      },
      inverse: ({ id }, { after }) =>
        after.room.has(id) ? { name: 'removeRoom', args: { id } } : undefined,
    }),

    editRoom: mutation({
      args: EditRoomArgs,
      check: (tx, a) => tx.room.has(a.id) && isAsLeft(tx.room.get(a.id), a.expected),
      apply: (tx, { id, expected: _, ...patch }) => {
        if (patch.name !== undefined && patch.name !== tx.room.get(id)?.name) reviseRoom(tx, id);
        tx.room.update(id, patch);
      },
      merge: (tx, a) =>
        tx.room.has(a.id) ? changedSince() : reject('room-unknown', { room: a.id }),
      inverse: ({ id, expected: _, ...patch }, { before }) => {
        const was = before.room.get(id);
        if (was === undefined) return undefined;
        const name = patch.name === undefined ? {} : { name: was.name };
        const colour = patch.colour === undefined ? {} : { colour: was.colour };
        const capacity = patch.capacity === undefined ? {} : { capacity: was.capacity };
        return { name: 'editRoom', args: { id, ...name, ...colour, ...capacity, expected: patch } };
      },
    }),

    /**
     * A room can be removed if it has no future bookings. Its past bookings stay stored, and can be
     * seen again if the room is added again. `tx.now` is the clock of the user's device. If that
     * clock is fast, a booking that is still to come counts as past, and stays stored, too.
     */
    removeRoom: mutation({
      args: RemoveRoomArgs,
      check: (tx, a) => isAsLeft(tx.room.get(a.id), a.expected) && comingIn(tx, a.id, tx.now) === 0,
      apply: (tx, a) => {
        tx.room.delete(a.id);
        reviseRoom(tx, a.id);
      },
      merge: (tx, a) => {
        const was = tx.room.get(a.id);
        if (!isAsLeft(was, a.expected)) return was ? changedSince() : reject('done-already');
        const detail: StillBooked = { count: comingIn(tx, a.id, tx.now) };
        return reject('room-booked', detail);
      },
      inverse: ({ id }, { before }) => {
        const was = before.room.get(id);
        return was && { name: 'addRoom', args: was };
      },
    }),

    /**
     * Adds nothing if the name exists already with other capital letters. useOneName.ts then
     * switches the user to the existing name.
     */
    addPerson: mutation({
      args: AddPersonArgs,
      apply: (tx, a) => {
        if (!tx.person.all().some(({ id }) => isSameName(id, a.id))) tx.person.put(a);
      },
      server: { authorize: (tx, a) => tx.user === a.id },
    }),

    /** Removing a member also ends their feeds, which stay ended if the member is let back in. */
    setRole: mutation({
      args: SetRoleArgs,
      spaces: ({ id }) => [calendarOf(id)],
      check: (tx, { id }) => tx.member.has(id),
      apply: (tx, { id, role }) => tx.member.update(id, { role }),
      server: {
        after: (tx, { id, role }, { serverNow }) => {
          if (role !== 'removed') return;
          tx.member.update(id, { removedAt: Math.ceil(serverNow) });
          const { feed } = tx.in(calendarOf(id));
          for (const each of feed.all()) feed.delete(each.id);
        },
      },
    }),

    book: mutation({
      version: 3,
      args: BookArgs,
      upgrade: { 1: ofVersion1, 2: asBefore },
      spaces: calendarsOf,
      check: (tx, booking) =>
        isNew(tx, booking)
        && !refuseLengthening(tx, booking)
        && isRoomFree(tx, booking)
        && arePeopleFree(tx, booking),
      apply: (tx, { orElse: _, ...booking }) =>
        put(tx, booking),
      alternatives: ({ orElse, ...booking }) =>
        orElse.map((other) =>
          ({ ...booking, ...other, orElse: [] })),
      merge: (tx, booking) =>
        rejectWithReason(tx, booking),
      inverse: (booking, deed) => {
        const { id, people } = booking;
        return { name: 'cancel', args: { id, ...unbooking(deed, booking), ...(people && { people }) } };
      },
      // Nobody can book in the name of somebody else. Only the server knows for certain who the
      // user is.
      server: { authorize: (tx, a) => tx.user === a.by },
    }),

    /**
     * Marks bookings that move together. If a `move` has the same `moveId`, its booking may swap
     * places with another one of these bookings.
     */
    beginMove: mutation({
      args: BeginMoveArgs,
      apply: (tx, { moveId, ids }) => ids.filter((id) => tx.booking.has(id))
        .forEach((id) => tx.booking.update(id, { moveId })),
      // The bookings keep their mark, so there is nothing to undo. But without an inverse the user
      // would be told that a part of the step could not be undone.
      inverse: ({ moveId }) => ({ name: 'beginMove', args: { moveId, ids: [] } }),
    }),

    /** Records in a series that its dates `ids` move, each of which has its own `move`. */
    moveSeriesEnd: mutation({
      args: MoveSeriesEndArgs,
      apply: (tx, { ids, series }) => changeSeries(tx, ids, series),
      inverse: (a, deed) => {
        const { series } = seriesUndone(deed, a.series.from.id);
        return { name: 'moveSeriesEnd', args: series ? { ...a, series } : { ...a, ids: [] } };
      },
    }),

    /**
     * Changes the room, the time or the length. The rules are as strict as for a new booking, and
     * alternatives are possible, too.
     */
    move: mutation({
      version: 3,
      args: MoveArgs,
      upgrade: { 1: ofVersion1, 2: asBefore },
      spaces: calendarsOf,
      check: (tx, a) => {
        const was = tx.booking.get(a.id);
        if (was === undefined || !isWhereLeft(tx, a.id, a.expected)) return false;
        if (refuseUnseen(tx, was, a)) return false;
        const to = movedTo(was, a);
        return tx.room.has(to.room) && namesAll(was, a) && arePeopleFree(tx, to);
      },
      apply: (tx, a) => {
        const { id, orElse: _, expected: __, people: ___, seen: ____, moveId, ...to } = a;
        const was = tx.booking.get(id);
        if (was === undefined) return;
        // Dates that move together take the end of their series along, if it has no row yet.
        if (moveId === undefined) keepSeries(tx, was);
        const changedAt = to.inFile?.changedAt ?? tx.now;
        const other = givingWay(tx, was, { ...was, ...to }, moveId);
        if (other !== undefined) {
          noteMove(tx, other, was);
          const { room, start, end } = was;
          const swapped = { room, start, end, changedAt, ...revisionAfterMove(tx, other) };
          tx.booking.update(other.id, swapped);
        }
        noteMove(tx, was, { ...was, ...to });
        const hands = Object.fromEntries(partsIn(to).map((part) => [part, tx.user]));
        const changedBy = { ...was.changedBy, ...hands, place: tx.user };
        const revised = revisionAfterMove(tx, was);
        const mark: string | typeof REMOVE = moveId ?? REMOVE;
        const due = dueAfter(was, a);
        tx.booking.update(id, { ...to, due, moveId: mark, changedAt, changedBy, ...revised });
        engage(tx, { ...was, ...to });
        tellOfMove(tx, was, { ...was, ...to });
      },
      // Leave out `moveId`, so that for an alternative no other booking of the same group has to
      // give up its place. That booking may be in its final place already.
      alternatives: ({ moveId: _, ...a }) =>
        a.orElse.map((wish) => ({ ...a, ...wish, orElse: [] })),
      merge: (tx, a) => {
        const was = tx.booking.get(a.id);
        if (was === undefined) return reject('booking-gone', { id: a.id });
        if (!isWhereLeft(tx, a.id, a.expected)) return changedSince(was.changedBy?.place);
        if (!namesAll(was, a)) return changedSince();
        return refuseUnseen(tx, was, a) ?? refuse(tx, movedTo(was, a), a.id);
      },
      // The user may undo the move before the server has decided which of the user's choices the
      // booking gets. So the undo accepts the booking in any of these places.
      inverse: (_, { before, asked }) => {
        const { id, orElse, expected: __, inFile, seen: ___, due, moveId, ...first } = asked;
        const was = before.booking.get(id);
        if (was === undefined) return undefined;
        const expected = [first, ...orElse.map((wish) => ({ ...first, ...wish }))];
        const room = expected.some((place) => 'room' in place) ? { room: was.room } : {};
        const times = expected.some((place) => 'start' in place) ? bookable(was) : {};
        const rule = (due ?? inFile) !== undefined && was.seriesId && { due: dueOf(was) };
        const people = was.people && { people: was.people };
        const args = { id, ...room, ...times, ...rule, orElse: [], moveId, expected, ...people };
        return { name: 'move', args };
      },
    }),

    edit: mutation({
      version: 2,
      args: EditArgs,
      upgrade: { 1: asBefore },
      spaces: calendarsOf,
      check: (tx, a) => {
        const was = tx.booking.get(a.id);
        return was !== undefined && isAsLeft(was, a.expected) && namesAll(was, a)
          && !refuseUnseen(tx, was, a);
      },
      apply: (tx, { id, expected: _, inFile, people: __, seen: ___, ...patch }) => {
        const was = tx.booking.get(id);
        if (was === undefined) return;
        const by = {
          ...(patch.title === undefined ? {} : { title: tx.user }),
          ...(patch.notes === undefined ? {} : { notes: tx.user }),
        };
        const changedBy = { ...was.changedBy, ...by };
        const told = was.inFile && inFile ? { inFile: { ...was.inFile, ...inFile } } : {};
        const changedAt = inFile?.changedAt ?? tx.now;
        tx.booking.update(id, { ...patch, ...told, changedAt, changedBy, ...nextRevision(was) });
        const { title } = patch;
        if (title !== undefined) engage(tx, { ...was, title });
      },
      merge: (tx, a) => {
        const { id, expected: { title } = {} } = a;
        const was = tx.booking.get(id);
        if (was === undefined) return reject('booking-gone', { id });
        const isRenamed = title !== undefined && title !== was.title;
        return refuseUnseen(tx, was, a)
          ?? refuseWords(tx, { ...was, ...a })
          ?? changedSince(isRenamed ? was.changedBy?.title : was.changedBy?.notes);
      },
      inverse: ({ id, expected: _, inFile: __, seen: ___, people, ...patch }, { before }) => {
        const was = before.booking.get(id);
        if (was === undefined) return undefined;
        const title = patch.title === undefined ? {} : { title: was.title };
        const notes = patch.notes === undefined ? {} : { notes: was.notes };
        const privacy = patch.isPrivate === undefined ? {} : { isPrivate: was.isPrivate === true };
        const same = people && { people };
        const args = { id, ...title, ...notes, ...privacy, expected: patch, ...same };
        return { name: 'edit', args };
      },
    }),

    /** Invites people to a booking that exists. Either all of them are free, or nobody is added. */
    invite: mutation({
      args: PeopleArgs,
      spaces: ({ by, people }) => calendarsOf({ people: [by, ...people] }),
      check: (tx, a) => {
        const was = tx.booking.get(a.id);
        if (was?.by !== a.by || refuseGuests(tx, a, 'in')) return false;
        const people = joining(was, a.people);
        const count = (was.people ?? []).length + people.length;
        return count <= PEOPLE_MAX && arePeopleFree(tx, { ...was, people });
      },
      apply: (tx, a) => {
        const was = tx.booking.get(a.id);
        const people = was === undefined ? [] : joining(was, a.people);
        if (was === undefined || people.length === 0) return;
        const declined = was.declined && { declined: without(was.declined, people) };
        tx.booking.update(a.id, { people: [...(was.people ?? []), ...people], ...declined });
        for (const guest of people) forgetDecline(tx, was, guest);
        engage(tx, { ...was, people });
      },
      merge: (tx, a) => {
        const was = tx.booking.get(a.id);
        if (was === undefined) return reject('booking-gone', { id: a.id });
        if (was.by !== a.by) return changedSince();
        const refusal = refuseGuests(tx, a, 'in');
        if (refusal) return refusal;
        const detail: Busy = { people: busyIn(tx, { ...was, people: joining(was, a.people) }) };
        return detail.people.length > 0
          ? reject('people-busy', detail) : reject('too-many-people', { most: PEOPLE_MAX });
      },
      inverse: ({ id, by, people }, { before }) => {
        const was = before.booking.get(id);
        const added = was === undefined ? [] : joining(was, people).filter((one) => one !== by);
        return added.length === 0 ? undefined : { name: 'uninvite', args: { id, by, people: added } };
      },
    }),

    /**
     * Removes people from a meeting. The person who made the booking always stays. If no other
     * people are left, it is an ordinary booking again, and in no personal calendar. A guest who
     * removes themselves declines the meeting.
     */
    uninvite: mutation({
      args: PeopleArgs,
      spaces: ({ by, people }) => calendarsOf({ people: [by, ...people] }),
      check: (tx, a) => (tx.booking.get(a.id)?.by ?? a.by) === a.by && !refuseGuests(tx, a, 'out'),
      apply: (tx, a) => {
        const was = tx.booking.get(a.id);
        if (was?.people === undefined) return;
        const { people, ...booking } = was;
        const left = people.filter((one) => one === a.by || !a.people.includes(one));
        const isMeeting = left.length > 1;
        const guests = without(people, left);
        const decliner = guests.find((guest) => guest === tx.user);
        const declined = decliner && { declined: [...(was.declined ?? []), decliner] };
        tx.booking.put({ ...booking, ...declined, ...(isMeeting && { people: left }) });
        tellOfEnd(tx, was, guests, 'uninvited');
        if (decliner !== undefined) tellOfDecline(tx, was, decliner);
        const leaving = isMeeting ? guests : people;
        for (const space of calendarsOf({ people: leaving })) tx.in(space).engagement.delete(a.id);
      },
      merge: (tx, a) => refuseGuests(tx, a, 'out') ?? changedSince(),
      inverse: ({ id, by, people }, { before }) => {
        const there = before.booking.get(id)?.people ?? [];
        const removed = people.filter((one) => one !== by && there.includes(one));
        return removed.length === 0
          ? undefined : { name: 'invite', args: { id, by, people: removed } };
      },
    }),

    /** Gives a booking to a colleague. Each date of a series needs a mutation of its own. */
    handOver: mutation({
      args: HandOverArgs,
      spaces: ({ from, to, people = [] }) => [...new Set([from, to, ...people])].map(calendarOf),
      check: (tx, a) => refuseHandOver(tx, a) ?? true,
      apply: (tx, a) => {
        const was = tx.booking.get(a.id);
        if (was === undefined) return;
        const booking = { ...handedOver(was, a), changedAt: tx.now };
        tx.booking.put(booking);
        for (const person of without(was.people ?? [], booking.people ?? []))
          tx.in(calendarOf(person)).engagement.delete(a.id);
        engage(tx, booking);
        forgetMove(tx, a.id);
        tellOfHandOver(tx, was, a.to);
      },
      inverse: ({ id, from, to }, { before, after }) => {
        const stays = before.booking.get(id)?.people?.includes(to) ?? false;
        const people = after.booking.get(id)?.people;
        const args = { id, from: to, to: from, stays, ...(people && { people }) };
        return { name: 'handOver', args };
      },
    }),

    /**
     * If somebody else has cancelled the booking meanwhile, the user has what they wanted. So the
     * page shows no notice for `done-already`.
     */
    cancel: mutation({
      version: 2,
      args: CancelArgs,
      upgrade: { 1: asBefore },
      spaces: calendarsOf,
      check: (tx, a) => {
        const was = tx.booking.get(a.id);
        if (was !== undefined && !namesAll(was, a)) return false;
        if (refuseCancel(tx, [a.id], a)) return false;
        // Booking it again would invite the people whom somebody else has removed. But a guest who
        // declines must not keep the organiser from cancelling.
        if (a.seen && was && !namesAll(a, { people: everAsked(was) })) return false;
        return a.unlessChanged !== true || otherHand(tx, [a.id]) === undefined;
      },
      apply: (tx, a) => cancelAll(tx, [a.id], a),
      merge: (tx, a) => refuseCancel(tx, [a.id], a) ?? changedSince(otherHand(tx, [a.id])),
      /** Books the booking again. The server allows this only to the person who had made it. */
      inverse: ({ id }, { before }) => {
        const was = before.booking.get(id);
        return was && { name: 'book', args: bookArgs(was) };
      },
    }),

    /**
     * Books every date that is free, even if others are taken. It books none if another device has
     * extended, moved or cancelled the series first.
     */
    bookSeries: mutation({
      version: 2,
      args: BookSeriesArgs,
      upgrade: { 1: (a: BookSeriesInput) => ({ ...a, bookings: a.bookings.map(inBounds) }) },
      check: (tx, a) => a.bookings.every((each) =>
        isNew(tx, each) && !refuseLengthening(tx, each) && isRoomFree(tx, each)),
      apply: (tx, a) => void putEach(tx, a),
      merge: (tx, a) => {
        const [first] = a.bookings;
        if (first === undefined) return undefined;
        const isBooked = !refuseLengthening(tx, first) && putEach(tx, a) > 0;
        return isBooked ? undefined : rejectWithReason(tx, { notes: a.notes, ...first });
      },
      inverse: (_, deed) => {
        const booked = deed.after.booking.all();
        const ids = booked.map(({ id }) => id);
        return booked[0] && { name: 'cancelSeries', args: { ids, ...unbooking(deed, booked[0]) } };
      },
      server: { authorize: (tx, a) => a.bookings.every(({ by }) => by === tx.user) },
    }),

    cancelSeries: mutation({
      args: CancelSeriesArgs,
      check: (tx, a) => !refuseCancel(tx, a.ids, a) &&
        !a.ids.some((id) => tx.booking.get(id)?.people !== undefined) &&
        (a.unlessChanged !== true || otherHand(tx, a.ids) === undefined),
      apply: (tx, a) => cancelAll(tx, a.ids, a),
      merge: (tx, a) => refuseCancel(tx, a.ids, a) ?? changedSince(otherHand(tx, a.ids)),
      inverse: (_, { before }) => {
        const were = before.booking.all();
        return were.length === 0 ? undefined : { name: 'bookSeries', args: seriesArgs(were) };
      },
    }),

    writeAgenda: textMutation<typeof tables>()({
      table: 'agenda',
      allow: (tx, id) => {
        const booking = rowOfAgenda(tx.booking, id);
        if (!booking) return reject('booking-gone');
        if (booking.isPrivate) return reject('booking-private');
        return takesPart(booking, tx.user)
          || reject('not-invited');
      },
    }),

    /** Deletes the note about a cancelled booking after its owner has read it. */
    dismissCancelled: mutation({
      args: DismissCancelledArgs,
      apply: (tx, { id }) => {
        if (tx.cancelled.get(id)?.by === tx.user) tx.cancelled.delete(id);
      },
    }),

    /** Marks an invitation as read. It is called in the personal calendar of the guest. */
    dismissInvitation: mutation({
      args: DismissInvitationArgs,
      apply: (tx, { id }, { space }) => {
        const was = tx.engagement.get(id);
        if (was === undefined || tx.user === null || space !== calendarOf(tx.user)) return;
        const { start, end, by, title, place } = was;
        tx.engagement.put({ id, start, end, by, title, place });
      },
    }),

    /**
     * Deletes the note about a moved booking after its owner has read it. If the booking has moved
     * again since, the note stays.
     */
    dismissMoved: mutation({
      args: DismissMovedArgs,
      apply: (tx, { id, movedAt }) => {
        const moved = tx.moved.get(id);
        if (moved?.by === tx.user && moved.movedAt === movedAt) tx.moved.delete(id);
      },
    }),

    /** Deletes news that the user has read in their personal calendar, unless it has changed. */
    dismissNews: mutation({
      args: DismissNewsArgs,
      apply: (tx, { id, at }, { space }) => {
        const isOwn = tx.user !== null && space === calendarOf(tx.user);
        for (const news of [tx.news, tx.handOver])
          if (isOwn && news.get(id)?.at === at) news.delete(id);
      },
    }),

    /**
     * Stores the words of bookings that become private (session/private-words.ts). It has no
     * inverse, because an undo of the booking may be refused, which then still needs its words.
     */
    keepPrivateWords: mutation({
      args: KeepPrivateWordsArgs,
      apply: (tx, { ids, ...words }) => {
        // Another update takes the words out of the team's calendar, so this one must not fail.
        for (const id of ids)
          tx.privateWords.put({ id, ...words, writtenAt: tx.now }, { overwrite: true });
      },
    }),

    editPrivateWords: mutation({
      args: EditPrivateWordsArgs,
      apply: (tx, patch) => {
        const was = tx.privateWords.get(patch.id) ?? NO_WORDS;
        tx.privateWords.put({ ...was, ...patch, writtenAt: tx.now });
      },
      inverse: ({ id, ...patch }, { before }) => {
        const was = before.privateWords.get(id) ?? NO_WORDS;
        const title = patch.title === undefined ? {} : { title: was.title };
        const notes = patch.notes === undefined ? {} : { notes: was.notes };
        return { name: 'editPrivateWords', args: { id, ...title, ...notes } };
      },
    }),

    /** These two are called in the personal calendar, so that only its owner learns the secret. */
    addFeed: mutation({ args: FeedRow, apply: (tx, feed) => tx.feed.put(feed) }),
    removeFeed: mutation({ args: RemoveFeedArgs, apply: (tx, { id }) => tx.feed.delete(id) }),
  },
});

export default calendar;
