/**
 * The values of the booking form as text, and what they mean in a time zone. These are pure
 * functions. The dialog only shows their results.
 */
import { PRIVATE_TITLE, timesProblem, type Booking, type Slot } from '../../shapes.js';
import { datesOf, type Repeat } from '../../repeat.js';
import { inTheWay, type Wanted } from '../../slots.js';
import { Clock, dateTextOf, wallOfInputs } from '../../time/clock.js';
import { dayOf, fillsDay, isZone, wallAt, type Span } from '../../zone.js';

/** When the clocks go back, they show some times twice. Says which of the two is meant. */
export type Fold = 'first' | 'second';

export interface SlotText {
  readonly room: string;
  readonly date: string;
  readonly from: string;
  readonly to: string;
  /**
   * If the clocks show the start or the end twice on that day, says which of the two is meant.
   * Undefined stands for the first one. For the end, that is the first one after the start.
   */
  readonly fromFold?: Fold;
  readonly toFold?: Fold;
  /**
   * Set for a whole day: the time zone in which it begins and ends at midnight. `from` and `to` are
   * ignored then.
   */
  readonly allDay?: string;
}

/** An alternative. It is as long as the first choice, or a whole day if the first choice is one. */
export interface WishText extends Pick<SlotText, 'room' | 'date' | 'from'> {
  /** Identifies the alternative, also when the user moves it up or down in the list. */
  readonly key: string;
  /**
   * Set if the form has suggested the alternative and the user has not changed it: whether it is
   * another room or another time. If the first choice changes, the form suggests another one
   * instead.
   */
  readonly kind?: 'room' | 'time';
}

export interface BookingForm {
  /** The time zone in which the times were typed. Defaults to the shown one. */
  readonly zone?: string;
  readonly title: string;
  readonly notes: string;
  readonly isPrivate?: boolean;
  readonly slot: SlotText;
  readonly wishes: readonly WishText[];
  /** True if any free room will do when neither the first choice nor one of `wishes` is free. */
  readonly anyRoom?: boolean;
  /** How the booking repeats. Only for a new booking. */
  readonly repeat?: Repeat | undefined;
  /** The people who are invited. The person who makes the booking is not in this list. */
  readonly invited?: readonly string[];
}

/**
 * Everybody who takes part, beginning with the person who made the booking. Undefined if nobody is
 * invited.
 */
export const participants = (by: string, invited: readonly string[] = []): string[] | undefined =>
  invited.length === 0 ? undefined : [by, ...invited];

/** The values with which the dialog opens. */
export interface Draft {
  /** Set if the user changes an existing booking. */
  readonly bookingId?: string;
  /**
   * Set if the user tries again after a refusal: the text that says what happened to the first
   * attempt.
   */
  readonly because?: string;
  /**
   * The id of the notice that the user answers with this form. Saving the form removes the notice.
   */
  readonly settles?: string;
  /** The mutation that was refused and is now tried again. */
  readonly again?: 'book' | 'move';
  /**
   * Set if the notice is about a booking that does not exist, because it was refused or cancelled:
   * its id. The new booking gets the same id. So an imported file still finds it, and a user who
   * answers two notices about it does not book it twice.
   */
  readonly refusedId?: string;
  /** The time zone in which the existing booking was made. */
  readonly zone?: string;
  readonly title: string;
  readonly notes: string;
  readonly isPrivate?: boolean;
  readonly slot: Slot;
  readonly wishes: readonly Slot[];
  readonly anyRoom?: boolean;
  readonly invited?: readonly string[];
}

function foldOf(ms: number, clock: Clock): Fold | undefined {
  const same = clock.instantsOfInputs(clock.dateInput(ms), clock.timeInput(ms)) ?? [];
  if (same.length < 2) return undefined;
  return same[0] === ms ? 'first' : 'second';
}

export function slotFields({ room, start, end }: Slot, clock: Clock): SlotText {
  const [fromFold, toFold] = [foldOf(start, clock), foldOf(end, clock)];
  return {
    room,
    date: clock.dateInput(start),
    from: clock.timeInput(start),
    to: clock.timeInput(end),
    ...(fromFold === undefined ? {} : { fromFold }),
    ...(toFold === undefined ? {} : { toFold }),
  };
}

export const wishText = (slot: Slot, key: string, clock: Clock): WishText => ({
  key,
  room: slot.room,
  date: clock.dateInput(slot.start),
  from: clock.timeInput(slot.start),
});

/** The time zone of the booking, or the shown one. */
export const zoneOf = ({ zone }: Pick<Draft, 'zone'>, clock: Pick<Clock, 'zone'>): string =>
  zone !== undefined && isZone(zone) ? zone : clock.zone;

/**
 * The text of the place in the form. A whole day has no times. If the user unticks "All day", the
 * form suggests nine to ten o'clock.
 */
function textOf(draft: Draft, clock: Clock): SlotText {
  const { slot } = draft;
  const allDay = zoneOf(draft, clock);
  if (!fillsDay(slot, allDay)) return slotFields(slot, clock);
  const date = dateTextOf(wallAt(slot.start, allDay));
  return { room: slot.room, date, from: '09:00', to: '10:00', allDay };
}

export const formOf = (draft: Draft, clock: Clock): BookingForm => ({
  zone: clock.zone,
  title: draft.title,
  notes: draft.notes,
  ...(draft.isPrivate && { isPrivate: true }),
  slot: textOf(draft, clock),
  wishes: draft.wishes.map((wish, index) => wishText(wish, `draft-${index}`, clock)),
  ...(draft.anyRoom && { anyRoom: true }),
  ...(draft.invited && { invited: draft.invited }),
});

const chosen = (instants: readonly number[], fold: Fold | undefined): number | undefined =>
  fold === 'second' ? instants.at(-1) : instants[0];

function nextDate(date: string): string {
  const day = new Date(`${date}T00:00Z`);
  day.setUTCDate(day.getUTCDate() + 1);
  return day.toISOString().slice(0, 10);
}

/**
 * The instant at which the booking ends. If the end is not after the start, it is on the next day.
 */
function endOf(text: SlotText, start: number, clock: Clock): number | undefined {
  const sameDay = clock.instantsOfInputs(text.date, text.to);
  if (sameDay === undefined) return undefined;
  const after = sameDay.filter((instant) => instant > start);
  const named = text.toFold === 'first' ? sameDay[0] : sameDay.at(-1);
  if (text.toFold !== undefined && named !== undefined && named > start) return named;
  if (after.length > 0) return after[0];
  // The end is after the start, but the clocks skip this time. So there is no valid end. The next
  // day is not meant.
  if (sameDay.length === 0 && text.to > text.from) return undefined;
  return clock.instantsOfInputs(nextDate(text.date), text.to)?.[0];
}

/**
 * The room and time that the text stands for. Undefined while a field is empty, or if the clocks
 * skip the time.
 */
export function slotOfText(text: SlotText, clock: Clock): Slot | undefined {
  if (text.allDay !== undefined) {
    const wall = wallOfInputs(text.date, '00:00');
    const day = wall && dayOf(wall, text.allDay);
    return day === undefined || day.start < 0 ? undefined : { room: text.room, ...day };
  }
  const start = chosen(clock.instantsOfInputs(text.date, text.from) ?? [], text.fromFold);
  if (start === undefined || start < 0) return undefined;
  const end = endOf(text, start, clock);
  return end === undefined ? undefined : { room: text.room, start, end };
}

/** Changes the start and keeps the length, so that the end moves with it. */
export function beginningAt(text: SlotText, from: string, { lengthMs, clock }: Lasting): SlotText {
  const { room, date, to } = text;
  const start = clock.instantsOfInputs(date, from)?.[0];
  if (start === undefined || lengthMs === undefined) return { room, date, from, to };
  return slotFields({ room, start, end: start + lengthMs }, clock);
}

interface Lasting {
  /** Undefined if the length is not known. Then the end stays as it was typed. */
  readonly lengthMs: number | undefined;
  readonly clock: Clock;
}

export function slotOfWish(wish: WishText, first: Span, clock: Clock): Slot | undefined {
  if (fillsDay(first, clock.zone))
    return slotOfText({ ...wish, to: wish.from, allDay: clock.zone }, clock);
  const start = clock.instantsOfInputs(wish.date, wish.from)?.[0];
  return start === undefined || start < 0
    ? undefined
    : { room: wish.room, start, end: start + first.end - first.start };
}

interface Typed {
  readonly draft: Draft;
  readonly form: BookingForm;
}

/**
 * The device may arrive in another time zone while the form is open. Then the form must show the
 * same instants in the new zone. Otherwise times that nobody has changed would get another meaning,
 * and saving would move the booking.
 */
export function retold({ draft, form }: Typed, clock: Clock): BookingForm {
  const { zone = clock.zone } = form;
  if (zone === clock.zone || !isZone(zone)) return form;
  const isDay = form.slot.allDay !== undefined;
  // For a new booking of a whole day, the user has chosen a date and not an instant. So keep the
  // date, and use it in the new time zone. The same holds for the alternatives.
  if (isDay && draft.bookingId === undefined && draft.zone === undefined)
    return { ...form, zone: clock.zone, slot: { ...form.slot, allDay: clock.zone } };
  const typedBy = new Clock(zone);
  const slot = slotOfText(form.slot, typedBy);
  const wishes = form.wishes.map((wish) => {
    const wished = slotOfWish(wish, slot ?? { start: 0, end: 0 }, typedBy);
    return wished === undefined ? wish : wishText(wished, wish.key, clock);
  });
  const text = slot === undefined || isDay ? form.slot : slotFields(slot, clock);
  return { ...form, zone: clock.zone, slot: text, wishes };
}

/** What is special about a time on that day: the clocks skip it or show it twice. */
export interface TimeOddity {
  readonly kind: 'gap' | 'fold';
  readonly text: string;
  /**
   * If the clocks show the time twice: the name of the time zone at the first and at the second
   * one, such as "CEST" and "CET".
   */
  readonly names: readonly string[];
}

export function oddityOf(date: string, time: string, clock: Clock): TimeOddity | undefined {
  const instants = clock.instantsOfInputs(date, time);
  if (instants === undefined || instants.length === 1) return undefined;
  if (instants.length === 0) {
    const text = `There is no ${time} on that day, because the clocks go forward.`;
    return { kind: 'gap', text, names: [] };
  }
  const text = `${time} occurs twice on that day, because the clocks go back.`;
  return { kind: 'fold', text, names: instants.map((instant) => clock.zoneText(instant)) };
}

/** The values of a valid form. */
export interface Submission {
  readonly title: string;
  readonly notes: string;
  readonly slot: Slot;
  readonly orElse: readonly Slot[];
  /** All dates if the booking repeats, otherwise empty. */
  readonly dates: readonly Slot[];
  /** The people who are invited. */
  readonly invited: readonly string[];
}

function slotProblem({ date, from, to }: SlotText, clock: Clock): string {
  for (const time of [from, to]) {
    const oddity = oddityOf(date, time, clock);
    if (oddity?.kind === 'gap') return oddity.text;
  }
  return 'Choose a day, a start and an end.';
}

/** The values of the form, or a sentence that says what is wrong with them. */
export function submissionOf(form: BookingForm, clock: Clock): Submission | string {
  const { invited = [] } = form;
  const title = form.title.trim() || (form.isPrivate ? PRIVATE_TITLE : '');
  if (title === '') return 'Give the booking a title.';
  const slot = slotOfText(form.slot, clock);
  if (slot === undefined) return slotProblem(form.slot, clock);
  const problem = timesProblem(slot.start, slot.end);
  if (problem !== undefined) return problem;
  if (form.repeat !== undefined) {
    const dates = datesOf(slot, form.repeat, clock.zone);
    if (dates.length === 0) {
      return form.repeat.until === ''
        ? 'Choose when the series ends.' : 'The end date is before the first booking.';
    }
    return { title, notes: form.notes.trim(), slot, orElse: [], dates, invited };
  }
  const orElse: Slot[] = [];
  for (const wish of form.wishes) {
    const other = slotOfWish(wish, slot, clock);
    if (other === undefined)
      return oddityOf(wish.date, wish.from, clock)?.text
        ?? 'Choose a day and a start for each alternative.';
    orElse.push(other);
  }
  return { title, notes: form.notes.trim(), slot, orElse, dates: [], invited };
}

/**
 * Whether the time is free, as far as this device knows. If not, `by` is the booking that takes it.
 * `self` is the id of the booking that is changed.
 */
export function availability(
  slot: Omit<Wanted, 'self'> | undefined,
  bookings: readonly Booking[],
  self: string | undefined,
): { free: boolean; by?: Booking } | undefined {
  if (slot === undefined) return undefined;
  const by = inTheWay(bookings, { ...slot, self });
  return by === undefined ? { free: true } : { free: false, by };
}

/** The places that the user asks for, and everybody who takes part (`people`). */
export type Asked = Pick<Submission, 'slot' | 'orElse' | 'dates'> & Pick<Wanted, 'people'>;

/** The booking that stands in the way, if neither the first choice nor any alternative is free. */
export function blockerOf(
  { slot, orElse, dates, people }: Asked,
  self: string | undefined,
  bookingsBetween: (from: number, to: number) => readonly Booking[],
): Booking | undefined {
  const blockers = (dates.length > 0 ? dates : [slot, ...orElse]).map((each) =>
    availability({ ...each, people }, bookingsBetween(each.start, each.end), self)?.by);
  return blockers.includes(undefined) ? undefined : blockers[0];
}

export function moved<T>(list: readonly T[], index: number, by: -1 | 1): readonly T[] {
  const target = index + by;
  const item = list[index];
  const other = list[target];
  if (item === undefined || other === undefined) return list;
  return list.with(index, other).with(target, item);
}
