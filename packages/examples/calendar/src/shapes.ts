/**
 * The rows of the tables, the arguments of the mutations, and the rules that check them. Times are
 * instants in ms since 1970. The screens convert them to the time zone of the user. A slot is a
 * room with a start and an end. The start belongs to the slot, the end does not.
 */
import * as z from 'zod';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
/** The shortest booking. It limits how many bookings a room can have on one day. */
export const LENGTH_MIN_MS = 5 * MINUTE_MS;
/**
 * The longest booking: a whole day, even one with 25 hours. It limits how far back we must look for
 * bookings that overlap.
 */
export const LENGTH_MAX_MS = 25 * HOUR_MS;
/**
 * The latest end of a booking. A later year is a typing mistake, and calendar files cannot express
 * years after 9999.
 */
export const TIME_MAX = Date.UTC(3000, 0);
/** The greatest number of alternatives for one booking. */
export const WISHES_MAX = 12;
/** The greatest number of dates in a series, also for one that is imported from a calendar file. */
export const SERIES_MAX = 1_000;

/**
 * The greatest number of people in a meeting. A change of the meeting writes to the personal
 * calendars of all of them, and one mutation can write to at most 32 other spaces.
 */
export const PEOPLE_MAX = 30;

export const ID_CHARS_MAX = 200;
const Id = z.string().min(1).max(ID_CHARS_MAX);
const Name = z.string().trim().min(1).max(80);
const Colour = z.string().regex(/^#[0-9a-f]{6}$/);
/**
 * 8.64e15 ms is the last moment that a JavaScript date can express. TIME_MAX is not checked here,
 * because rows that are older than this limit may have later times.
 */
const Time = z.int().min(0).max(8.64e15);
const Zone = z.string().regex(/^[A-Za-z0-9_+/-]{1,64}$/);
const Title = z.string().trim().min(1).max(200);
const Notes = z.string().max(4000);

export const PRIVATE_TITLE = 'Private';
/** What the team's calendar has in place of the words of a private booking. */
export const NO_WORDS = { title: PRIVATE_TITLE, notes: '' } as const;

interface Worded {
  readonly isPrivate?: boolean;
  readonly title?: string;
  readonly notes?: string;
}

export const hasWords = ({ title = PRIVATE_TITLE, notes = '' }: Worded): boolean =>
  title !== PRIVATE_TITLE || notes !== '';

export const revealsNothing = (booking: Worded): boolean =>
  !booking.isPrivate || !hasWords(booking);

/** Peers get the arguments even of an update that is rejected, so such an update is never made. */
const REVEALS = { message: 'The words of a private booking belong in the personal calendar.' };

export const RoomRow = z.object({
  id: Id,
  name: Name,
  colour: Colour,
  capacity: z.int().min(1).max(10_000),
});
export type Room = z.infer<typeof RoomRow>;

/** `id` is the name of the user, as the server verifies it. */
export const PersonRow = z.object({ id: Id, name: Name, colour: Colour });
export type Person = z.infer<typeof PersonRow>;

const Role = z.enum(['admin', 'member', 'removed']);
export type Role = z.infer<typeof Role>;

/** Somebody who has signed in through the office's provider. Only the server adds these rows. */
export const MemberRow = z.object({
  id: Id,
  /** The address that the provider had verified at the last sign-in. */
  email: z.string(),
  /** Only with Google: the domain that manages the account, which is empty for a private one. */
  organisation: z.exactOptional(z.string()),
  /** Set if another account has signed in with the same address since. */
  isFormer: z.exactOptional(z.literal(true)),
  role: Role,
  /** Set once the server's settings have made this member an administrator. */
  wasAppointed: z.exactOptional(z.literal(true)),
  /** When the member was last removed, by the server's clock. It stays if they are let back in. */
  removedAt: z.exactOptional(Time),
});
export type Member = z.infer<typeof MemberRow>;

const Pointing = z.object({
  /** The cursor in an agenda. */
  cursor: z.optional(z.string()),
  /**
   * The pointer on the board: the time under it, and how far to the right it is in its column. Only
   * the day view knows a room. `dragged` is the booking that it holds, with its new start.
   */
  pointer: z.optional(z.object({
    at: Time.max(TIME_MAX),
    across: z.number().min(0).max(1),
    room: z.optional(Id),
    dragged: z.optional(z.object({ id: Id, start: Time.max(TIME_MAX) })),
  })),
});
export type Pointing = z.infer<typeof Pointing>;

/** What a tab shows. `day` is a date like 2031-05-14, so it names the same day in every zone. */
export const Looking = Pointing.extend({
  view: z.enum(['day', 'week', 'month']),
  day: z.string().regex(/^\d{4}-\d\d-\d\d$/),
});

/** The ways in which a series can repeat (repeat.ts). */
export const Every =
  z.enum(['day', 'weekday', 'week', 'fortnight', 'month', 'nthWeekday', 'lastWeekday']);
export type Every = z.infer<typeof Every>;

/**
 * What a calendar file said about the text of an imported booking when it was last imported.
 * `changedAt` is the time at which the event was last changed, according to the file.
 */
export const WordsInFile = z.object({
  /** Hashes of the texts, which are enough to see that a text in the file has changed. */
  title: z.exactOptional(z.string().max(16)),
  notes: z.exactOptional(z.string().max(16)),
  changedAt: z.exactOptional(Time),
});
/**
 * What a calendar file said about an imported booking when it was last imported. `room` is set if
 * the file named one of our rooms. `original` is set if the file has moved this date of a series,
 * and is the start that its rule gives. `seriesEnd` is set on the last date that takes place if the
 * file has cancelled later ones, and is the start of the last of those. `every` is set if the
 * file's rule is one of ours.
 */
const InFile = WordsInFile.extend({
  start: Time, end: Time, room: z.exactOptional(Id), original: z.exactOptional(Time),
  seriesEnd: z.exactOptional(Time), every: z.exactOptional(Every),
});
export type InFile = z.infer<typeof InFile>;

/**
 * The user who has last changed each part of a booking, or null if that user was not signed in.
 * `place` stands for whichever of `room` and `time` was changed last.
 */
const ChangedBy = z.object({
  place: z.exactOptional(Id.nullable()),
  room: z.exactOptional(Id.nullable()),
  time: z.exactOptional(Id.nullable()),
  title: z.exactOptional(Id.nullable()),
  notes: z.exactOptional(Id.nullable()),
});

/** Everybody who takes part in a meeting. The person who made the booking comes first. */
const People = z.array(Id).min(2).max(PEOPLE_MAX);

const Revision = z.int().min(0);

export const BookingRow = z.object({
  id: Id,
  room: Id,
  start: Time,
  end: Time,
  title: Title,
  /** The organiser, who has made the booking or to whom it was handed over. */
  by: Id,
  notes: Notes,
  /** If true, the title and the notes are `NO_WORDS`, and the booking has no agenda. */
  isPrivate: z.exactOptional(z.boolean()),
  createdAt: Time,
  /**
   * When the booking was last moved, edited or handed over. After an import, the time at which the
   * other calendar changed it.
   */
  changedAt: z.exactOptional(Time),
  /**
   * IANA name of the time zone in which the booking was made. Texts and exports use it; start and
   * end are instants. The name is not checked here, because replicas may know different time zones.
   */
  zone: z.exactOptional(Zone),
  /** All dates of a series have the same value, which is the id of its `SeriesRow`. */
  seriesId: z.exactOptional(Id),
  /** The rule by which this date was booked. An imported date doesn't have it. */
  repeats: z.exactOptional(Every),
  /** Set once a date has moved: the start that the rule of its series gives to it. */
  due: z.exactOptional(Time),
  /** Set if the booking was imported from a calendar file. */
  inFile: z.exactOptional(InFile),
  changedBy: z.exactOptional(ChangedBy),
  /** Rises with each change of the booking (revisions.ts). A new booking doesn't have it. */
  revision: z.exactOptional(Revision),
  /** Bookings that were last moved together have the same value. */
  moveId: z.optional(Id),
  /**
   * Set if people were invited: everybody who takes part. The booking is then also in the personal
   * calendar of each of them (`EngagementRow`).
   */
  people: z.exactOptional(People),
  /** The guests who have left the meeting by themselves. They are no longer in `people`. */
  declined: z.exactOptional(z.array(Id)),
});
export type Booking = z.infer<typeof BookingRow>;

/** How a series goes on if it is extended (series.ts). */
export const SeriesRow = z.object({
  id: Id,
  /** Not set if the series came from a file with a rule that isn't one of ours. */
  every: z.exactOptional(Every),
  /** The start that the rule gives to the last date, even if that date was moved or cancelled. */
  last: Time,
  /** The id of the last date's booking. */
  lastId: Id,
  /** The number of the last date. It rises whenever the series grows. */
  count: z.int().min(0),
  /** Who has last moved `last`, together with the dates. */
  movedBy: z.exactOptional(Id),
  /** Changes whenever several dates move together, so that an extension can tell. */
  moveId: z.exactOptional(Id),
});
export type Series = z.infer<typeof SeriesRow>;
export type SeriesEnd = Pick<Series, 'last' | 'every'>;

/** A date of a series, or an imported booking, that a user has cancelled. */
export const CancelledDateRow =
  BookingRow.pick({ id: true, seriesId: true, start: true, end: true, due: true, inFile: true });
export type CancelledDate = z.infer<typeof CancelledDateRow>;

/**
 * A meeting in the personal calendar of a user. `id` is the id of the booking. The user may have no
 * right to read the calendar of the team, so the row also has the title of the meeting and the name
 * of the room (`place`). `invitedBy` is set until the user has read about the invitation.
 */
export const EngagementRow = BookingRow
  .pick({ id: true, start: true, end: true, by: true, title: true })
  .extend({ place: z.string(), invitedBy: z.exactOptional(Id) });
export type Engagement = z.infer<typeof EngagementRow>;

/** The words of a private booking, in the personal calendar of the user who has typed them. */
export const PrivateWordsRow = BookingRow.pick({ id: true, title: true, notes: true })
  .extend({ writtenAt: Time });
export type PrivateWords = z.infer<typeof PrivateWordsRow>;

const NamedSlot = z.object({ room: Id, place: z.string(), start: Time, end: Time });

/**
 * What the user `by` has done to a meeting, in the personal calendar of somebody whom it concerns
 * (news.ts). `slot` is the place of the meeting, and `from` is where it was before a move.
 */
export const NewsRow = z.object({
  id: z.string(),
  kind: z.enum(['moved', 'cancelled', 'uninvited', 'declined']),
  bookingId: Id,
  seriesId: z.exactOptional(Id),
  title: Title,
  slot: NamedSlot,
  from: z.exactOptional(NamedSlot),
  by: Id.nullable(),
  at: Time,
});
export type News = z.infer<typeof NewsRow>;

/**
 * The news that a booking has a new organiser. It has a table of its own, because an older page
 * would garble a kind of news that it doesn't know.
 */
export const HandOverRow = NewsRow.omit({ kind: true, from: true })
  .extend({ kind: z.literal('handed'), giver: Id, taker: Id });
export type HandOverNews = z.infer<typeof HandOverRow>;

/**
 * An address to which other calendars can subscribe. `id` is its secret part. Without `room`, the
 * feed has the meetings of its owner.
 */
export const FeedRow = z.object({
  id: z.string().regex(/^[0-9a-f]{32}$/),
  room: z.exactOptional(Id),
});
export type Feed = z.infer<typeof FeedRow>;

/** A booking that somebody else has cancelled. The row stays until the owner has read about it. */
export const CancelledRow = BookingRow.extend({ cancelledBy: Id.nullable(), cancelledAt: Time });
export type Cancelled = z.infer<typeof CancelledRow>;

/**
 * Where a booking was before other users moved it. The row stays until the owner has read about it,
 * or until the booking is cancelled. There is at most one row for each booking.
 */
export const MovedRow = BookingRow.pick({ id: true, by: true, room: true, start: true, end: true })
  .extend({ movedBy: Id.nullable(), movedAt: Time });
export type Moved = z.infer<typeof MovedRow>;

/** The agenda of a cancelled booking. It is kept for a while, in case the booking returns. */
export const FormerAgendaRow = CancelledRow.pick({ id: true, title: true, cancelledAt: true });
export const AGENDA_KEPT_MS = 30 * 24 * HOUR_MS;

/** The last revision of a cancelled booking, which is kept for the same reason. */
export const FormerRevisionRow = z.object({ id: Id, revision: Revision, cancelledAt: Time });

/** How often a room's name has changed, and when it last did. The row outlives its room. */
export const RoomRevisionRow = z.object({ id: Id, revision: Revision, changedAt: Time });

export interface Slot {
  readonly room: string;
  readonly start: number;
  readonly end: number;
}

export const isSameSlot = (a: Slot, b: Slot): boolean =>
  a.room === b.room && a.start === b.start && a.end === b.end;

export const guestsOf = ({ by, people = [] }: Pick<Booking, 'by' | 'people'>): string[] =>
  people.filter((person) => person !== by);

export const takesPart = (
  { by, people = [by] }: Pick<Booking, 'by' | 'people'>, user: string | null,
): boolean => user !== null && people.includes(user);

/**
 * The guests who must not have a booking of their own if a meeting is to take place as `wanted`.
 * People may book rooms during their own meetings, so this leaves out the organiser, and also the
 * guests who were already invited for this very time. `was` is the meeting before the change.
 */
export function newlyAsked(
  wanted: Times & { readonly by: string | undefined; readonly people: readonly string[] },
  was: Booking | undefined,
): string[] {
  const isSameTime = was?.start === wanted.start && was.end === wanted.end;
  return wanted.people.filter((one) => one !== wanted.by && !(isSameTime && takesPart(was, one)));
}

/**
 * An alternative, in case the first choice is taken. A part that it does not name is the same as in
 * the first choice.
 */
const Wish = z.object({
  room: z.exactOptional(Id),
  start: z.exactOptional(Time),
  end: z.exactOptional(Time),
});
export type Wish = z.infer<typeof Wish>;
const Wishes = z.array(Wish).max(WISHES_MAX).default([]);

/** The detail of a `room-taken` rejection: the booking that stands in the way. */
export interface BlockedBy extends Slot {
  readonly id: string;
  readonly title: string;
  readonly by: string;
}

/**
 * The detail of a `people-busy` rejection: the people who have another meeting at the same time.
 */
export interface Busy {
  readonly people: readonly string[];
}

/**
 * The detail of a `room-booked` rejection: a room cannot be removed while it has future bookings.
 */
export interface StillBooked {
  readonly count: number;
}

/**
 * The detail of a `changed-since` rejection: somebody has changed the booking or room meanwhile.
 * `by` is that user, if known.
 */
export interface ChangedSince {
  readonly by?: string | null;
}

type Times = Omit<Slot, 'room'>;

const wholeMinutes = (ms: number): number => Math.round(ms / MINUTE_MS) * MINUTE_MS;

/**
 * Rounds times to those that a booking may have: whole minutes, and at least the minimum length.
 * The times come from a file, or from a row that is older than these rules. If two bookings did not
 * overlap before, they do not overlap afterwards, unless one of them was too short.
 */
export function bookable({ start, end }: Times): Times {
  const from = wholeMinutes(start);
  return { start: from, end: Math.max(wholeMinutes(end), from + LENGTH_MIN_MS) };
}

/**
 * The arguments that version 1 of the app sends. It allowed any length, and times to the
 * millisecond.
 */
interface Former extends Partial<Times> {
  readonly orElse?: readonly Wish[];
  readonly expected?: readonly Wish[];
}

/** Applies `bookable` if the place has a time. A move may name only a room. */
export function inBounds<S extends Partial<Times>>(place: S): S {
  const { start, end } = place;
  if (start === undefined || end === undefined) return place;
  return { ...place, ...bookable({ start, end }) };
}

/**
 * Adapts the arguments of version 1 to the present rules. A browser that was offline for long may
 * still have such updates, and they should not be refused.
 */
export const ofVersion1 = (asked: Former): Former => ({
  ...inBounds(asked),
  ...(asked.orElse && { orElse: asked.orElse.map(inBounds) }),
  ...(asked.expected && { expected: asked.expected.map(inBounds) }),
});

/** Says what is wrong with the times, in words for the form. Undefined if they are valid. */
export function timesProblem(start: number, end: number): string | undefined {
  if (end - start < LENGTH_MIN_MS) return 'A booking must be at least five minutes long.';
  if (start % MINUTE_MS !== 0 || end % MINUTE_MS !== 0)
    return 'A booking must start and end on a whole minute.';
  if (end - start > LENGTH_MAX_MS) return 'A booking can last at most one day.';
  if (end > TIME_MAX) return 'Nothing can be booked after the year 2999.';
  return undefined;
}

interface WithWishes {
  start?: number;
  end?: number;
  orElse: readonly Wish[];
}

function checkTimes(a: WithWishes, context: z.core.$RefinementCtx): void {
  const all = [a, ...a.orElse.map((wish) => ({ start: a.start, end: a.end, ...wish }))];
  all.forEach(({ start, end }, index) => {
    if (start === undefined && end === undefined) return;
    const message = start === undefined || end === undefined
      ? 'Start and end belong together.' : timesProblem(start, end);
    const path = index === 0 ? ['end'] : ['orElse', index - 1, 'end'];
    if (message !== undefined) context.addIssue({ code: 'custom', message, path });
  });
}

const slot = { room: Id, start: Time, end: Time, orElse: Wishes };

export const AddRoomArgs = RoomRow;
const RoomPatch = z.object({
  name: z.exactOptional(Name),
  colour: z.exactOptional(Colour),
  capacity: z.exactOptional(RoomRow.shape.capacity),
});
/**
 * `expected`, here and below, has the values that a change means to replace. If the row has other
 * values now, somebody has changed it since, and the change is refused.
 */
export const EditRoomArgs = RoomPatch.extend({ id: Id, expected: z.exactOptional(RoomPatch) });
export const RemoveRoomArgs = z.object({ id: Id, expected: z.exactOptional(RoomPatch) });
export const AddPersonArgs = PersonRow;
export const SetRoleArgs = MemberRow.pick({ id: true, role: true });
export const RemoveFeedArgs = FeedRow.pick({ id: true });
/** Fields of a booking that the mutations set by themselves. They are not among the arguments. */
const kept = {
  createdAt: true, changedAt: true, changedBy: true, revision: true, moveId: true, declined: true,
} as const;
const Lengthening = z.object({
  /** Set for a date that lengthens its series, and counts on from the `count` that the user saw. */
  number: z.exactOptional(z.int().min(1)),
  /** Set in an extension: the last booking and the `moveId` of the series that the user saw. */
  follows: z.exactOptional(SeriesRow.pick({ moveId: true }).extend({ bookingId: Id })),
});
export type Lengthening = z.infer<typeof Lengthening>;
export const BookArgs = BookingRow.omit(kept)
  .extend({ ...slot, ...Lengthening.shape })
  .superRefine(checkTimes)
  .refine(revealsNothing, REVEALS)
  .refine(({ by, people = [by] }) => people[0] === by, {
    message: 'The person who made the booking comes first.', path: ['people'],
  });
/** The arguments of `book` that book a cancelled booking again. */
export const bookArgs = (was: Booking): z.infer<typeof BookArgs> =>
  BookArgs.parse({ ...was, ...bookable(was), orElse: [] });
/**
 * One date of a series. It has no `people`: each date of a meeting is booked by a mutation of its
 * own, because somebody may be busy on one of them.
 */
const Occurrence = BookingRow.omit({ ...kept, people: true })
  .extend({ notes: z.exactOptional(Notes), ...Lengthening.shape });
/**
 * `notes` applies to all bookings that have no notes of their own. Otherwise a long text would be
 * sent hundreds of times.
 */
export const BookSeriesArgs = z.object({
  notes: Notes,
  bookings: z.array(Occurrence).min(1).max(SERIES_MAX),
}).superRefine(({ bookings }, context) => bookings.forEach(({ start, end }, index) => {
  const message = timesProblem(start, end);
  const path = ['bookings', index, 'end'];
  if (message !== undefined) context.addIssue({ code: 'custom', message, path });
})).refine(
  ({ notes, bookings }) => bookings.every((booking) => revealsNothing({ notes, ...booking })),
  REVEALS,
);
/**
 * Set when the user undoes a booking. The booking is then cancelled only if nobody else has changed
 * it since.
 */
const unlessChanged = z.exactOptional(z.literal(true));
/** The changes of other people that the user has seen (seen.ts). An undo does not have it. */
const seen = z.exactOptional(z.array(z.int()).max(8 * SERIES_MAX));
/**
 * `from` is the series as the user saw it. Without `to`, the series is taken back as a whole. With
 * `keepsEnd`, only its `moveId` changes, because somebody else may have moved its end meanwhile.
 */
const SeriesChange = z.object({
  from: SeriesRow,
  to: z.exactOptional(SeriesRow),
  keepsEnd: z.exactOptional(z.literal(true)),
});
export type SeriesChange = z.infer<typeof SeriesChange>;
const cancelling = {
  unlessChanged,
  seen,
  /** Set if an undo or a file takes the booking away, so that a later import may bring it back. */
  isWithdrawn: z.exactOptional(z.literal(true)),
  /** Set if an undo takes back dates that have lengthened a series. */
  series: z.exactOptional(SeriesChange),
};
/**
 * `ids` are the dates that the user has seen, so that dates which were added later are not
 * cancelled.
 */
export const CancelSeriesArgs =
  z.object({ ids: z.array(Id).min(1).max(SERIES_MAX), ...cancelling });
/**
 * Everybody who takes part in the booking, as the author of the update knows it. A mutation must
 * name in advance whose calendars it writes to.
 */
const everybody = z.exactOptional(People);
/**
 * The arguments of `invite` and `uninvite`. `people` are those who join or leave, and `by` is the
 * person who made the booking. With `exactly`, none of them may have joined or left already,
 * because an undo would then take back what somebody else did.
 */
export const PeopleArgs = z.object({
  id: Id,
  by: Id,
  people: z.array(Id).min(1).max(PEOPLE_MAX),
  exactly: z.exactOptional(z.literal(true)),
});
/**
 * `from` is the organiser, and `to` becomes the new one. With `stays`, `from` goes on as a guest.
 */
export const HandOverArgs = z.object({
  id: Id,
  from: Id,
  to: Id,
  stays: z.boolean(),
  people: everybody,
}).refine(({ from, to }) => from !== to, { message: 'This is the organiser already.' });
export type HandOverInput = z.input<typeof HandOverArgs>;
export const BeginMoveArgs = z.object({ moveId: Id, ids: z.array(Id).max(SERIES_MAX) });
export const MoveSeriesEndArgs = BeginMoveArgs.pick({ ids: true }).extend({ series: SeriesChange });
/**
 * A part that is not named stays as it is, because somebody else may have changed it meanwhile.
 * `moveId` belongs to `beginMove`. `expected` is used to undo a move: the places that the move had
 * asked for, including its alternatives. `due` is set if the rule of the series moves as well.
 */
export const MoveArgs = Wish.extend({
  id: Id,
  orElse: Wishes,
  inFile: z.exactOptional(InFile),
  due: BookingRow.shape.due,
  moveId: z.optional(Id),
  expected: z.exactOptional(z.array(Wish).max(WISHES_MAX + 1)),
  seen,
  people: everybody,
}).superRefine(checkTimes);
const Words = z.object({ title: z.exactOptional(Title), notes: z.exactOptional(Notes) });
const Editable = Words.extend({ isPrivate: BookingRow.shape.isPrivate });
/** A text that is not named stays as it is. */
export const EditArgs = Editable.extend({
  id: Id,
  expected: z.exactOptional(Editable),
  seen,
  inFile: z.exactOptional(WordsInFile),
  people: everybody,
}).refine(revealsNothing, REVEALS);
export const KeepPrivateWordsArgs =
  z.object({ ids: z.array(Id).min(1).max(SERIES_MAX), title: Title, notes: Notes });
export const EditPrivateWordsArgs = Words.extend({ id: Id });
export const CancelArgs = z.object({ id: Id, ...cancelling, people: everybody });
export const DismissCancelledArgs = z.object({ id: Id });
export const DismissInvitationArgs = z.object({ id: Id });
/**
 * `movedAt` is the time of the move that the owner has read about. There may have been another move
 * since.
 */
export const DismissMovedArgs = z.object({ id: Id, movedAt: Time });
export const DismissNewsArgs = NewsRow.pick({ id: true, at: true });

/** The arguments of `bookSeries` that book cancelled bookings again. */
export function seriesArgs(bookings: readonly Booking[]): z.infer<typeof BookSeriesArgs> {
  const notes = bookings[0]?.notes ?? '';
  const own = bookings.toSorted((a, b) => a.start - b.start).map(({ notes: written, ...booking }) =>
    ({ ...booking, ...bookable(booking), ...(written === notes ? {} : { notes: written }) }));
  return BookSeriesArgs.parse({ notes, bookings: own });
}

/** The arguments as callers pass them. Fields with a default are optional here. */
export type BookInput = z.input<typeof BookArgs>;
export type BookSeriesInput = z.input<typeof BookSeriesArgs>;
export type CancelSeriesInput = z.input<typeof CancelSeriesArgs>;
export type MoveInput = z.input<typeof MoveArgs>;
/** The complete new place of a booking. */
export interface Relocation extends Slot {
  readonly id: string;
  readonly orElse?: readonly Slot[];
  readonly inFile?: InFile;
  readonly due?: number;
  /** The id from `beginMove`. */
  readonly moveId?: string | undefined;
}
export type EditInput = z.input<typeof EditArgs>;
export type EditRoomInput = z.input<typeof EditRoomArgs>;
