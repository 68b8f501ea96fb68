/**
 * Writes the notices that tell users why a booking did not go as planned. Each notice is made from
 * an entry in the replica's list of conflicts, and also has what is needed for another try.
 */
import type {
  BlockedBy, Booking, BookSeriesInput, Busy, Cancelled, ChangedSince, Engagement, HandOverNews,
  Moved, News, PrivateWords, Room, Slot, StillBooked,
} from '../shapes.js';
import { guestsOf, PEOPLE_MAX, PRIVATE_TITLE } from '../shapes.js';
import { quoted } from '../quote.js';
import type { Wanted } from '../slots.js';
import { plural, type Clock } from '../time/clock.js';

/** The parts of the SDK's `Conflict` that are used here. */
export interface ConflictFacts {
  readonly name: string;
  readonly args: unknown;
  readonly outcome: {
    readonly kind: string;
    readonly index?: number;
    readonly code?: string;
    readonly detail?: unknown;
    /**
     * Set if the server was restored from a backup and has forgotten the update: the outcome that
     * the update had before.
     */
    readonly was?: { readonly kind: string; readonly index?: number };
  };
  readonly changed?: string | undefined;
  /** The rows that the update had written on this device before the server decided. */
  readonly attempt?: readonly {
    readonly table: string;
    readonly row: Readonly<Record<string, unknown>> | null;
  }[];
  /** The updates because of which this one did not get its first choice, with their users. */
  readonly obstacles?: readonly { readonly user: string | null }[];
}

export interface Notice {
  readonly kind: 'moved' | 'refused' | 'cancelled' | 'invited';
  /** True if the user is only told, and has nothing to decide. */
  readonly isNews?: true;
  readonly headline: string;
  /**
   * The headline without the new place. It is used when the notices of several dates are combined.
   */
  readonly what?: string;
  readonly text: string;
  readonly bookingId: string | undefined;
  /**
   * The place that the user wants: the first choice, or the old place of a booking that others have
   * moved or cancelled. Undefined if the change was not about a room and a time.
   */
  readonly wanted: Slot | undefined;
  /** Set if the change was refused: the mutation that can be tried again. */
  readonly again: 'book' | 'move' | undefined;
  /**
   * True if something that the user had is lost, and can be restored with one click: a cancelled or
   * moved booking, or a change that a restored server has forgotten.
   */
  readonly isUndone: boolean;
  /** The place that the booking got instead. */
  readonly got: Slot | undefined;
  /** The title of the booking. Empty if it is no longer known. */
  readonly title: string;
  readonly notes: string;
  /** Set if the booking is private, so that another try is private too. */
  readonly isPrivate?: true;
  /** Set if the notice is about an agenda: the user's words, and whether it can be opened. */
  readonly passage?: { readonly words: string; readonly hasAgenda: boolean };
  /** The people who were invited, if the notice is about them. */
  readonly invited?: readonly string[] | undefined;
  /** The people who had another meeting at the wanted time. */
  readonly busy?: readonly string[] | undefined;
  /** Set if the booking belongs to a series. */
  readonly seriesId: string | undefined;
  /**
   * The present place of the booking, or else its last one. It tells the dates of a series apart.
   */
  readonly slot: Slot | undefined;
}

/** What is needed to write a date. */
export interface Today {
  readonly clock: Clock;
  /** The present time. A date in another year is written with its year. */
  readonly now: number;
}

/** What the calendar knows about the ids in a conflict. */
export interface Names extends Today {
  readonly me: string;
  /** Who makes changes final. Default: the server. */
  readonly decider?: 'server' | 'confirming device' | undefined;
  readonly rooms: readonly Room[];
  personName(id: string): string;
  /**
   * The booking with this id, if this device knows it. The arguments of a move do not contain the
   * title.
   */
  booking(id: string): Booking | undefined;
  privateWords?(id: string): PrivateWords | undefined;
  /**
   * The booking that takes this room or one of the people at this time, as far as this device
   * knows.
   */
  bookingIn(slot: Wanted): Booking | undefined;
}

/** A booking of the user that somebody else has moved. */
export interface MovedBooking {
  /** The old place, and who has moved the booking. */
  readonly was: Moved;
  readonly booking: Booking;
  /** The booking that is now in the old room at the old time, if there is one. */
  readonly blocker: Booking | undefined;
}

/** A date of a series that could not be booked. */
export interface MissedDate {
  readonly booking: BookSeriesInput['bookings'][number];
  /** The reason for the refusal. */
  readonly code: string;
  /** The booking that has the room on this date now, if there is one. */
  readonly blocker: Booking | undefined;
}

interface AskedArgs {
  readonly id?: string;
  readonly title?: string;
  readonly notes?: string;
  readonly isPrivate?: boolean;
  readonly room?: string;
  readonly start?: number;
  readonly end?: number;
  readonly seriesId?: string;
  readonly orElse?: readonly Partial<Slot>[];
  /** Everybody who takes part. In `invite` and `uninvite`, only the people who join or leave. */
  readonly people?: readonly string[];
  /** An undo does not have it. */
  readonly seen?: unknown;
}

const REASONS: Readonly<Record<string, string>> = {
  'room-taken': 'The room is taken at that time.',
  'people-busy': 'Someone has another meeting at that time.',
  'too-late': 'Someone has changed it since.',
  'changed-meanwhile': 'Someone else has changed it in the meantime.',
  'room-booked': 'That room still has bookings.',
  'changed-since': 'It has been changed since.',
  'done-already': 'That has been done already.',
  'room-unknown': 'That room no longer exists.',
  'booking-gone': 'Someone has cancelled this booking in the meantime.',
  'booking-exists': 'This booking is already in the calendar.',
  'cancelled-unread': 'This booking was cancelled, and its owner hasn’t seen the notification yet.',
  'series-extended': 'Another device has already added dates to this series.',
  'series-moved': 'This series was moved in the meantime. Extend it again if you still want more dates.',
  'series-cancelled': 'This series was cancelled in the meantime.',
  'series-shortened':
    'The last date of this series is no longer booked. Extend it again if you still want more dates.',
  'row-not-inserted': 'This device had made the booking itself, and that was refused.',
  'slot-refused': 'None of your choices was free.',
  'too-many-people': `At most ${PEOPLE_MAX} people can take part.`,
  'not-invited': 'Only the organiser and guests can edit this agenda.',
  'booking-private': 'This booking is private, so it can’t have words that the team could read.',
  'has-agenda': 'The team can read its agenda. Delete that text to make the booking private.',
  'not-organiser': 'Only its organiser or an administrator can change this booking.',
  'not-a-colleague': 'That person is no longer in this calendar.',
  'admins-only': 'Only an administrator can do that.',
  forbidden: 'You aren’t allowed to do that in this calendar.',
  'mutation-unknown': 'The server is older than this page, and cannot do this yet.',
  'args-invalid': 'The server could not accept this change.',
  unknown: 'This change is too old for its outcome to be known. Check the calendar to see what happened.',
  'rolled-back':
    'The server was restored from a backup that is older than this. Do it again if you still want it.',
};

const LOST_WITH_DEVICE =
  'Another device confirms the bookings now, and it never got this. Do it again if you still want it.';

const nameOfRoom = (id: string | undefined, { rooms }: Names): string | undefined =>
  rooms.find((room) => room.id === id)?.name;

const roomName = (id: string, names: Names): string =>
  nameOfRoom(id, names) ?? 'a room that was removed';

/** The reason why a room cannot be removed. */
export const stillBookedText = ({ count }: StillBooked): string =>
  `This room still has ${plural(count, 'future booking')}. ` +
  `Move or cancel ${count === 1 ? 'it' : 'them'} first.`;

/** "Harbour, Tue, 3 Mar, 10:00 – 11:00" */
const placeText = (slot: Slot, names: Names): string =>
  `${roomName(slot.room, names)}, ${names.clock.slotText(slot, names.now)}`;

/** A sentence to append if the booking has got a room with fewer seats than the wanted one. */
export function smallerRoomText(wanted: Slot, got: Slot, { rooms }: Pick<Names, 'rooms'>): string {
  const first = rooms.find(({ id }) => id === wanted.room);
  const other = rooms.find(({ id }) => id === got.room);
  if (first === undefined || other === undefined || other.capacity >= first.capacity) return '';
  return ` ${other.name} is smaller: it has ${plural(other.capacity, 'seat')} instead of ${first.capacity}.`;
}

/** `"Retro" (Ada)`, or for a booking of the user: `your own "Retro"`. */
const ownedText = ({ title, by }: Pick<Booking, 'title' | 'by'>, names: Names): string =>
  by === names.me ? `your own ${quoted(title)}` : `${quoted(title)} (${names.personName(by)})`;

const slotOf = ({ room, start, end }: AskedArgs): Slot | undefined =>
  room === undefined || start === undefined || end === undefined ? undefined : { room, start, end };

type PeopleNames = Pick<Names, 'me' | 'personName'>;

/**
 * Begins a sentence about these people, such as "You and Cal have". `verbs` are the forms for one
 * person and for several: "has" and "have".
 */
function sentenceAbout(
  people: readonly string[], verbs: readonly [string, string], { me, personName }: PeopleNames,
): string {
  const others = people.filter((id) => id !== me).map((id) => personName(id));
  const all = others.length === people.length ? others : ['You', ...others];
  return `${listed(all)} ${all.length === 1 && all[0] !== 'You' ? verbs[0] : verbs[1]}`;
}

/** "Cal has another meeting" or "You and Cal have another meeting". */
export const busyText = (people: readonly string[], names: PeopleNames): string =>
  `${sentenceAbout(people, ['has', 'have'], names)} another meeting`;

/** The people who were busy, if that is the reason for the refusal. */
const busyOf = ({ outcome: { code, detail } }: ConflictFacts): readonly string[] | undefined =>
  // reason: the app's own `book`, `move` and `invite` give this detail with this code.
  (code === 'people-busy' ? (detail as Busy | undefined)?.people : undefined);

function reasonText(
  facts: ConflictFacts, { asked, wanted }: { asked: AskedArgs; wanted: Slot | undefined },
  names: Names,
): string {
  const { code = facts.outcome.kind, detail } = facts.outcome;
  const others =
    (asked.orElse?.length ?? 0) > 0 ? ' None of your alternatives worked either.' : '';
  // A rejection that another device has brought may lack its detail.
  if (detail === undefined) return plainReason(code);
  if (code === 'room-taken') {
    // reason: the app's own `book` and `move` give this detail with this code.
    const by = detail as BlockedBy;
    return (
      `${roomName(by.room, names)} is taken by ${ownedText(by, names)}, ` +
      `${names.clock.slotText(by, names.now)}.${others}`
    );
  }
  const busy = busyOf(facts);
  if (busy !== undefined) {
    const when = wanted === undefined ? '' : `: ${names.clock.slotText(wanted, names.now)}`;
    // Other rooms at the same time could not have helped, so they are not worth a word.
    const hasOtherTimes = asked.orElse?.some(({ start = asked.start }) => start !== asked.start);
    return `${busyText(busy, names)} at that time${when}.${hasOtherTimes ? others : ''}`;
  }
  // reason: the app's own `removeRoom` gives this detail with this code.
  if (code === 'room-booked') return stillBookedText(detail as StillBooked);
  if (code === 'changed-since') {
    // reason: the app's own mutations give this detail with this code.
    const { by = names.me } = detail as ChangedSince;
    return by === names.me || by === null
      ? 'It has been changed since.' : `${names.personName(by)} has changed it since.`;
  }
  return plainReason(code);
}

export function plainReason(code: string, decider: Names['decider'] = 'server'): string {
  if (code === 'rolled-back' && decider !== 'server') return LOST_WITH_DEVICE;
  return REASONS[code] ?? `The calendar refused it (${code}).`;
}

/** "Ada", "Ada and Bo" or "Ada, Bo and Cid". */
export const listed = (names: readonly string[]): string =>
  names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1) ?? ''}`;

const FORGOTTEN: Readonly<Record<string, string>> = {
  book: 'is no longer booked',
  bookSeries: 'is no longer booked',
  move: 'is where it was before',
  edit: 'reads as it did before',
  invite: 'has the same people as before',
  uninvite: 'has the same people as before',
  handOver: 'has its old organiser again',
  cancel: 'is no longer cancelled',
  cancelSeries: 'is no longer cancelled',
};

const REFUSED: Readonly<Record<string, string>> = {
  book: 'was not booked',
  bookSeries: 'was not booked',
  move: 'was not moved',
  edit: 'was not changed',
  uninvite: 'has the same people as before',
  handOver: 'was not handed over',
  editRoom: 'was not changed',
  removeRoom: 'was not removed',
  cancel: 'was not cancelled',
  cancelSeries: 'was not cancelled',
};

/**
 * The place that the booking had before a restored server forgot it. It may have been an
 * alternative.
 */
function slotThatWas(
  { outcome: { was } }: ConflictFacts, wanted: Slot | undefined, asked: AskedArgs,
): Slot | undefined {
  if (wanted === undefined || was?.index === undefined) return wanted;
  return { ...wanted, ...asked.orElse?.[was.index] };
}

/**
 * Says who has the first choice: the users who have taken it meanwhile, such as "Ada and Bo". If
 * there are none, it was taken before, and the text names the booking that is there.
 */
function takersOf({ obstacles = [] }: ConflictFacts, wanted: Wanted, names: Names): string {
  const users = new Set(obstacles.map(({ user }) => user).filter((user) => user !== null));
  users.delete(names.me);
  const people = [...users].slice(0, 2).map((user) => names.personName(user));
  if (people.length > 0) return people.join(' and ');
  const there = names.bookingIn(wanted);
  return there === undefined ? 'someone else' : ownedText(there, names);
}

const againOf = ({ name, outcome }: ConflictFacts): Notice['again'] =>
  outcome.kind === 'rejected' && (name === 'book' || name === 'move') ? name : undefined;

const DATES_MAX = 3;

/** "Mon 4 May; Mon 11 May; Mon 18 May and 2 more" */
export function datesText(starts: readonly number[], { clock, now }: Today): string {
  const named = starts.slice(0, DATES_MAX).map((start) => clock.dayText(start, now)).join('; ');
  return starts.length > DATES_MAX ? `${named} and ${starts.length - DATES_MAX} more` : named;
}

/**
 * The row of the booking as this device had it when the change was made. The arguments of a move do
 * not contain the title.
 */
function wordsThen({ attempt = [] }: ConflictFacts, id: string | undefined): AskedArgs {
  const row = attempt.find((one) => one.table === 'booking' && one.row?.['id'] === id)?.row;
  // reason: the table's schema checked what was written; a booking's row has these fields.
  return (row ?? {}) as AskedArgs;
}

/**
 * The arguments of the change. For a series only the title and the notes, because it has no single
 * place that could be tried again.
 */
function askedOf({ name, args }: ConflictFacts): AskedArgs {
  // reason: args were checked against the app's own schemas when the mutation was called.
  if (name !== 'bookSeries') return args as AskedArgs;
  const { notes, bookings } = args as BookSeriesInput;
  const { title = '' } = bookings[0] ?? {};
  return { title, notes };
}

/**
 * The list of conflicts may have been written by another version of the app. If this version cannot
 * read an entry, it shows a notice without details. An error would keep the whole page from opening
 * as long as the entry exists.
 */
export function noticeOf(facts: ConflictFacts, names: Names): Notice {
  try {
    return toldOf(facts, names);
  } catch {
    return {
      kind: 'refused',
      headline: 'One of your changes did not work',
      text: 'This version of the calendar cannot tell which.',
      bookingId: undefined, wanted: undefined, again: undefined, isUndone: false, got: undefined,
      title: '', notes: '', seriesId: undefined, slot: undefined,
    };
  }
}

/** A private booking with the words that the user has typed, which no update of the team has. */
const asTyped = <A extends AskedArgs>(booking: A, names: Names): A =>
  (booking.isPrivate ? { ...booking, ...names.privateWords?.(booking.id ?? '') } : booking);

function toldOf(facts: ConflictFacts, names: Names): Notice {
  const asked = asTyped(askedOf(facts), names);
  const then = asTyped(wordsThen(facts, asked.id), names);
  const standing = asked.id === undefined ? undefined : names.booking(asked.id);
  const known = standing && asTyped(standing, names);
  const title = asked.title ?? known?.title ?? then.title ?? nameOfRoom(asked.id, names) ?? '';
  const nameless = facts.name.endsWith('Room') ? 'A room' : 'A booking';
  const name = title === '' ? nameless : quoted(title);
  // The arguments of `move` and `invite` have only a part of the booking. The rest is taken from
  // its row.
  const isPart = facts.name === 'move' || facts.name === 'invite';
  const wanted = slotOf(isPart ? { ...then, ...known, ...asked } : asked);
  const isUndone = facts.outcome.kind === 'rolled-back';
  const common = {
    again: againOf(facts), isUndone, bookingId: asked.id, wanted, title,
    notes: asked.notes ?? then.notes ?? '',
    ...([asked, known, then].some((one) => one?.isPrivate) && { isPrivate: true as const }),
    seriesId: asked.seriesId ?? known?.seriesId ?? then.seriesId,
    slot: slotOf(known ?? then) ?? wanted,
    invited: invitedBy(facts, asked),
    busy: busyOf(facts),
  };
  if (facts.outcome.kind === 'alternative' && wanted !== undefined) {
    const got = { ...wanted, ...asked.orElse?.[facts.outcome.index ?? 0] };
    const first = asked.id === undefined ? wanted : { ...wanted, self: asked.id };
    // If nothing else is in the wanted room, the reason was that somebody was busy.
    const isRoomFree = asked.people !== undefined && names.bookingIn(first) === undefined;
    const why = isRoomFree
      ? 'did not suit everybody' : `went to ${takersOf(facts, first, names)}`;
    const isRoomGone = nameOfRoom(wanted.room, names) === undefined;
    return {
      ...common,
      kind: 'moved',
      got,
      what: `${name} moved`,
      headline: `${name} moved to ${placeText(got, names)}`,
      text: isRoomGone
        ? 'The room that you chose first no longer exists.'
        : `Your first choice, ${placeText(wanted, names)}, ${why}.${smallerRoomText(wanted, got, names)}`,
    };
  }
  if (facts.changed !== undefined) {
    const cause = facts.changed === 'undo'
      ? 'Your undo may have replaced a newer change.' : 'It had to be sent again, and other changes came first.';
    const text = `${cause} Please check the calendar.`;
    return { ...common, kind: 'refused', got: undefined, headline: `${name} may have changed`, text };
  }
  if (facts.outcome.kind === 'unknown') {
    const headline = `${name} was decided while you were away`;
    return { ...common, kind: 'refused', got: undefined, headline, text: REASONS['unknown'] ?? '' };
  }
  if (isUndone) {
    const headline = `${name} ${FORGOTTEN[facts.name] ?? 'was undone'}`;
    const text = plainReason('rolled-back', names.decider);
    return { ...common, kind: 'refused', got: slotThatWas(facts, wanted, asked), headline, text };
  }
  return {
    ...common,
    kind: 'refused',
    got: undefined,
    headline: refusedText(facts, asked, { name, names }),
    text: reasonText(facts, { asked, wanted }, names) + writtenText(facts, asked),
  };
}

function refusedText(
  facts: ConflictFacts, { id = '', people = [] }: AskedArgs,
  { name, names }: { name: string; names: Names },
): string {
  if (facts.name === 'setRole') return `The role of ${names.personName(id)} was not changed`;
  if (facts.name !== 'invite') return `${name} ${REFUSED[facts.name] ?? 'was refused'}`;
  return `${sentenceAbout(people, ['was', 'were'], names)} not invited to ${name}`;
}

function invitedBy({ name }: ConflictFacts, { people }: AskedArgs): readonly string[] | undefined {
  if (name === 'invite') return people;
  return name === 'book' || name === 'move' ? people?.slice(1) : undefined;
}

/**
 * If an edit was refused, repeats what the user had typed, so that it is not lost. An undo has no
 * typed text.
 */
function writtenText({ name, outcome }: ConflictFacts, { title, notes, seen }: AskedArgs): string {
  if (name !== 'edit' || (outcome.code === 'changed-since' && seen === undefined)) return '';
  const written = [title, notes].filter((text) => text !== undefined && text !== '');
  return written.length === 0 ? '' : ` You wrote: ${written.join(' – ')}`;
}

/**
 * The notice for one date of a series that could not be booked. It reads as if the date had been
 * booked alone.
 */
export function missedNotice({ booking, code, blocker }: MissedDate, names: Names): Notice {
  const refused = (why: { readonly code: string; readonly detail?: BlockedBy }): Notice =>
    noticeOf({ name: 'book', args: booking, outcome: { kind: 'rejected', ...why } }, names);
  // If the series has changed, a booking in the way isn't the reason, and may be one of its dates.
  if (code.startsWith('series-')) return refused({ code });
  if (blocker !== undefined) return refused({ code: 'room-taken', detail: blocker });
  if (code !== 'room-taken') return refused({ code });
  const text = `${placeText(booking, names)} was taken, but is free now.`;
  return { ...refused({ code: 'slot-refused' }), text };
}

/** The notice for a booking of the user that somebody else has cancelled. */
export function cancelledNotice(was: Cancelled, names: Names): Notice {
  const { id, title, notes, room, start, end, seriesId, cancelledBy } = asTyped(was, names);
  const slot = { room, start, end };
  return {
    kind: 'cancelled',
    headline: `${whoText(cancelledBy, names)} has cancelled ${quoted(title)}`,
    text: `You had booked ${placeText(slot, names)}.`,
    bookingId: id, wanted: slot, again: undefined, isUndone: nameOfRoom(room, names) !== undefined,
    got: undefined, title, notes, seriesId, slot, invited: guestsOf(was),
    ...(was.isPrivate && { isPrivate: true }),
  };
}

/**
 * The notice for a booking of the user that somebody else has moved. It offers to move the booking
 * back if its old place is free.
 */
export function movedNotice({ was, booking, blocker }: MovedBooking, names: Names): Notice {
  const { id, title, notes, room, start, end, seriesId, isPrivate } = asTyped(booking, names);
  const wanted = { room: was.room, start: was.start, end: was.end };
  const got = { room, start, end };
  const isFree = blocker === undefined && nameOfRoom(was.room, names) !== undefined;
  const what = `${whoText(was.movedBy, names)} moved ${quoted(title)}`;
  const taken = blocker && ` ${quoted(blocker.title)} (${names.personName(blocker.by)}) is there now.`;
  return {
    kind: 'moved',
    what,
    headline: `${what} to ${placeText(got, names)}`,
    text: `It was in ${placeText(wanted, names)}.${taken ?? ''}`,
    bookingId: id, wanted, again: undefined, isUndone: isFree, got, title, notes, seriesId,
    slot: wanted,
    ...(isPrivate && { isPrivate }),
  };
}

/** The notice for a meeting to which the user was invited. It may belong to another team. */
export function invitedNotice(meeting: Engagement, names: Names): Notice {
  const { id, title, place, start, end, by, invitedBy = by } = meeting;
  const booking = names.booking(id);
  const slot = booking && { room: booking.room, start, end };
  const others = (booking?.people ?? []).filter((one) => one !== names.me && one !== invitedBy);
  const company = others.length === 0 ? '' : `, with ${listed(others.map(names.personName))}`;
  return {
    kind: 'invited',
    headline: `${names.personName(invitedBy)} has invited you to ${quoted(title)}`,
    text: `${place}, ${names.clock.slotText(meeting, names.now)}${company}.`,
    bookingId: id, wanted: undefined, again: undefined, isUndone: false, got: slot, title,
    notes: '', seriesId: booking?.seriesId, slot,
  };
}

/** The notice for news in the user's personal calendar. The meeting may belong to another team. */
export function newsNotice(news: News | HandOverNews, names: Names): Notice {
  const { bookingId, seriesId, slot } = news;
  const { title } = (news.title === PRIVATE_TITLE && names.privateWords?.(bookingId)) || news;
  const who = whoText(news.by, names);
  const where = (named: News['slot']): string =>
    `${named.place}, ${names.clock.slotText(named, names.now)}`;
  const common = {
    isNews: true, bookingId, seriesId, title, slot, got: names.booking(bookingId),
    wanted: undefined, again: undefined, isUndone: false, notes: '',
  } as const;
  if (news.kind === 'handed') {
    const isTaker = news.taker === names.me;
    const taker = isTaker ? 'you' : names.personName(news.taker);
    const headline = news.taker === news.by
      ? `${who} has taken over ${quoted(title)}`
      : `${who} has handed ${quoted(title)} over to ${taker}`;
    const role = isTaker || news.giver === names.me
      ? `You are ${isTaker ? 'now' : 'no longer'}` : `${taker} is now`;
    const text = `It is in ${where(slot)}. ${role} its organiser.`;
    return { ...common, kind: 'invited', headline, text };
  }
  const { kind, from = slot } = news;
  if (kind === 'moved') {
    const what = `${who} moved ${quoted(title)}`;
    const headline = `${what} to ${where(slot)}`;
    return { ...common, kind, what, headline, text: `It was in ${where(from)}.`, slot: from };
  }
  const did = { cancelled: 'has cancelled', uninvited: 'has removed you from', declined: 'has declined' };
  const text = `It ${kind === 'cancelled' ? 'was' : 'is'} in ${where(slot)}.`;
  return { ...common, kind: 'cancelled', headline: `${who} ${did[kind]} ${quoted(title)}`, text };
}

const whoText = (user: string | null, names: Names): string =>
  user === null ? 'Someone' : names.personName(user);
