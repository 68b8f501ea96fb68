/**
 * Keeps the form of a booking up to date while others change the booking. Fields that the user has
 * changed keep their text, and only these are saved. The other fields follow the booking. If the
 * whole form were saved, correcting a title would also move the booking back to where it was when
 * the form was opened.
 */
import { guestsOf, type Booking } from '../../shapes.js';
import { cancelledId } from '../../session/reading.js';
import type { Clock } from '../../time/clock.js';
import { formOf, retold, type BookingForm, type Draft, type SlotText } from './form.js';

export interface OpenForm {
  /** For an existing booking: the values that it had when the user last typed. */
  readonly draft: Draft;
  readonly form: BookingForm;
}

const GONE = 'Someone has cancelled this booking in the meantime. You can book it again.';

export const isSameTimes = (a: SlotText, b: SlotText): boolean =>
  a.from === b.from && a.to === b.to && a.fromFold === b.fromFold && a.toFold === b.toFold
  && a.allDay === b.allDay;

const isSameSlot = (a: SlotText, b: SlotText): boolean =>
  a.room === b.room && a.date === b.date && isSameTimes(a, b);

/** If the user has not changed the text, returns the new one. */
const follow = (typed: string, was: string, is: string): string => (typed === was ? is : typed);

/**
 * The room, the day and the times follow the booking separately, but start and end only together.
 * The start that the user has typed and a new end would give a length that nobody wanted.
 */
function followedSlot(typed: SlotText, was: SlotText, is: SlotText): SlotText {
  const times = isSameTimes(typed, was) ? is : typed;
  const room = follow(typed.room, was.room, is.room);
  return { ...times, room, date: follow(typed.date, was.date, is.date) };
}

/**
 * The form after somebody else has cancelled the booking. Saving it books the booking again, and
 * also answers the notice that it was cancelled, so that the user does not book it twice.
 */
const anew = (id: string, { bookingId: _, ...draft }: Draft): Draft =>
  ({ settles: cancelledId({ id }), ...draft, refusedId: id, because: GONE });

/** Changes to the people who are invited. */
export interface ChangedGuests {
  readonly joining: readonly string[];
  readonly leaving: readonly string[];
}

/** The people whom the user has added to the booking, and those whom the user has removed. */
export function changedGuests({ draft, form }: OpenForm): ChangedGuests {
  const [was, is] = [draft.invited ?? [], form.invited ?? []];
  return {
    joining: is.filter((person) => !was.includes(person)),
    leaving: was.filter((person) => !is.includes(person)),
  };
}

/**
 * Updates the form. `booking` is the present state of the booking, or undefined if it was
 * cancelled.
 */
export function followed(open: OpenForm, booking: Booking | undefined, clock: Clock): OpenForm {
  const { draft } = open;
  const form = retold(open, clock);
  if (draft.bookingId === undefined) return { draft, form };
  if (booking === undefined) return { form, draft: anew(draft.bookingId, draft) };
  const { title, notes, room, start, end } = booking;
  const invited = guestsOf(booking);
  const { isPrivate: wasPrivate, ...rest } = draft;
  const privacy = booking.isPrivate && { isPrivate: true };
  const current = { ...rest, title, notes, ...privacy, slot: { room, start, end }, invited };
  // Only the user removes the tick, because they may have typed words that rely on it.
  const isPrivate = form.isPrivate || (booking.isPrivate && !wasPrivate);
  const { joining, leaving } = changedGuests({ draft, form });
  const [was, is] = [formOf(draft, clock), formOf(current, clock)];
  return {
    draft: current,
    form: {
      zone: clock.zone,
      title: follow(form.title, was.title, is.title),
      notes: follow(form.notes, was.notes, is.notes),
      ...(isPrivate && { isPrivate }),
      slot: followedSlot(form.slot, was.slot, is.slot),
      wishes: form.wishes,
      ...(form.anyRoom && { anyRoom: true }),
      invited: [...new Set([...invited, ...joining])].filter((one) => !leaving.includes(one)),
    },
  };
}

/** Which parts of the form differ from the booking. */
export interface Changed {
  readonly title: boolean;
  readonly notes: boolean;
  readonly privacy: boolean;
  readonly slot: boolean;
  readonly guests: boolean;
}

/**
 * Compares the text of the form and not the instants. A booking may have seconds, which the form
 * does not show, and they are no change.
 */
export function changedIn({ draft, form }: OpenForm, clock: Clock): Changed {
  const was = formOf(draft, clock);
  const { joining, leaving } = changedGuests({ draft, form });
  return {
    title: form.title !== was.title,
    notes: form.notes !== was.notes,
    privacy: Boolean(form.isPrivate) !== Boolean(was.isPrivate),
    slot: !isSameSlot(form.slot, was.slot),
    guests: joining.length + leaving.length > 0,
  };
}
