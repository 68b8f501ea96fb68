/**
 * Opens the booking form for a new booking, for an existing one, or for another try after a notice.
 * Then saves the booking.
 */
import { useEffect, useRef, useState } from 'react';
import { useBooking } from '../status/hooks.js';
import type { Outlook, Session } from '../../session/session.js';
import { guestsOf, isSameSlot, type Booking, type Room, type Slot } from '../../shapes.js';
import { asBooking } from '../../session/reading.js';
import { inTheWay, suggestions } from '../../slots.js';
import type { Clock } from '../../time/clock.js';
import { forgetUnfinished, keepUnfinished, keptUnfinished } from './unfinished.js';
import { formOf, participants, type BookingForm, type Draft } from './form.js';
import type { ListedNotice } from '../status/gathered.js';
import { followed, type OpenForm } from './open-form.js';
import { saveForm, type Saving } from './save-form.js';

export interface BookingDialogState {
  readonly open: OpenForm | undefined;
  type(form: BookingForm): void;
  openNew(slot: Omit<Slot, 'room'> & { room?: string }): void;
  openExisting(id: string): void;
  openRetry(listed: ListedNotice): void;
  submit(saved: Omit<Saving, 'open' | 'clock'>): Outlook | undefined;
  /**
   * Closes the form. If the user has typed something, returns a function that opens the form again.
   */
  close(): (() => void) | undefined;
}

interface Options {
  readonly session: Session;
  readonly now: number;
  readonly clock: Clock;
  /** The rooms among which the form chooses for a new booking, in order. */
  readonly rooms: readonly Room[];
}

/** The first room that is free at that time. If none is free, the first room. */
function roomFor({ session, rooms }: Options, when: Omit<Slot, 'room'>): string | undefined {
  const bookings = session.bookingsBetween(when.start, when.end);
  const isFree = ({ id }: Room): boolean => inTheWay(bookings, { ...when, room: id }) === undefined;
  return (rooms.find(isFree) ?? rooms[0])?.id;
}

/** The wanted place. If its room was removed, the same time in another room. */
function inRoom(options: Options, wanted: Slot): Slot {
  if (options.session.rooms().some(({ id }) => id === wanted.room)) return wanted;
  return { ...wanted, room: roomFor(options, wanted) ?? wanted.room };
}

/** The change that the user tries again after a notice. */
interface Trying {
  readonly wanted: Slot;
  /** The booking as it is now, if it exists. */
  readonly standing: Booking | undefined;
  readonly invited: readonly string[];
  /** People who were busy at the wanted time. */
  readonly busy: readonly string[];
}

/**
 * Up to three free places for another try, the best first: the wanted place if it has become free,
 * and others near it. Leaves out the place that the booking has already. If nothing is free,
 * returns the wanted place.
 */
function nextFree({ session, now, clock }: Options, trying: Trying): Slot[] {
  const { wanted, standing, invited, busy } = trying;
  const people = participants(standing?.by ?? session.me, invited);
  const asked = { ...wanted, self: standing?.id, people };
  const until = clock.addDays(Math.max(wanted.end, now), 8);
  // Somebody was busy, but this device may not know with which meeting. Assume a meeting of these
  // people at the wanted time.
  const unseen = asBooking({ ...wanted, id: '', title: '', by: '', place: '' }, busy);
  const bookings = [...session.obstaclesBetween(wanted.start, until), unseen];
  const isFree = wanted.start >= now && inTheWay(bookings, asked) === undefined;
  const near = suggestions(asked, {
    bookings,
    rooms: session.rooms(),
    notBefore: now,
    isWorkingTime: clock.isWorkingTime,
    zone: clock.zone,
    count: 4,
  });
  const found = [...(isFree ? [wanted] : []), ...near]
    .filter((slot) => standing === undefined || !isSameSlot(slot, standing))
    .slice(0, 3);
  return found.length === 0 ? [wanted] : found;
}

/**
 * The open form. As soon as the user has typed something, it is stored and survives a reload of the
 * page.
 */
function useOpenForm({ session, clock }: Options) {
  const owner = `${session.space} ${session.me}`;
  const [typed, setTyped] = useState(() => keptUnfinished(owner));
  const isTyped = useRef(typed !== undefined);
  const setOpen = (next: OpenForm | undefined): void => {
    isTyped.current = false;
    setTyped(next);
  };
  const booking = useBooking(session, typed?.draft.bookingId);
  const open = typed && followed(typed, booking, clock);
  useEffect(() => {
    if (typed === undefined) forgetUnfinished();
  }, [typed]);
  const keep = (next: OpenForm): void => {
    isTyped.current = true;
    setTyped(next);
    keepUnfinished(owner, next);
  };
  const type = (form: BookingForm): void => {
    if (open !== undefined) keep({ draft: open.draft, form });
  };
  const close = (): (() => void) | undefined => {
    const left = isTyped.current ? open : undefined;
    setOpen(undefined);
    return left && (() => keep(left));
  };
  return { open, setOpen, type, close };
}

/** The values with which the form opens for an existing booking. */
function draftOf(booking: Booking): Draft {
  const { id, zone, title, notes, room, start, end } = booking;
  const booked = { bookingId: id, ...(zone === undefined ? {} : { zone }), title, notes };
  const privacy = booking.isPrivate && { isPrivate: true };
  const slot = { room, start, end };
  return { ...booked, ...privacy, slot, wishes: [], invited: guestsOf(booking) };
}

export function useBookingDialog(options: Options): BookingDialogState {
  const { session, clock } = options;
  const { open, setOpen, type, close } = useOpenForm(options);
  const openDraft = (draft: Draft): void => setOpen({ draft, form: formOf(draft, clock) });
  const openNew: BookingDialogState['openNew'] = ({ room: named, start, end }) => {
    const room = named ?? roomFor(options, { start, end });
    if (room !== undefined)
      openDraft({ title: '', notes: '', slot: { room, start, end }, wishes: [], anyRoom: true });
  };
  const openExisting = (id: string): void => {
    const found = session.booking(id)?.booking;
    if (found !== undefined) openDraft(draftOf(found));
  };
  const openRetry = ({ id, notice }: ListedNotice): void => {
    const { bookingId, title, notes, isPrivate, again, text, busy = [] } = notice;
    const wanted = notice.wanted && inRoom(options, notice.wanted);
    if (wanted === undefined) return;
    const standing = bookingId === undefined ? undefined : session.booking(bookingId)?.booking;
    const there = standing === undefined ? [] : guestsOf(standing);
    // If a refused move is tried again, do not invite people again who were removed from the
    // meeting since.
    const isSame = standing !== undefined && again === 'move';
    const invited = isSame ? there : [...new Set([...there, ...(notice.invited ?? [])])];
    const [slot = wanted, ...wishes] = nextFree(options, { wanted, standing, invited, busy });
    const proposed = { title, notes, ...(isPrivate && { isPrivate }), slot, wishes, invited };
    const draft: Draft = {
      ...(standing === undefined ? proposed : draftOf(standing)),
      settles: id,
      ...(again === undefined ? {} : { again }),
      ...(standing !== undefined || bookingId === undefined ? {} : { refusedId: bookingId }),
      because: text,
    };
    setOpen({ draft, form: formOf({ ...draft, slot, wishes, invited }, clock) });
  };
  const submit: BookingDialogState['submit'] = (saved) => {
    if (open === undefined) return undefined;
    setOpen(undefined);
    return saveForm(session, { ...saved, open, clock });
  };
  return { open, type, openNew, openExisting, openRetry, submit, close };
}

/**
 * The start that the form suggests for a new booking: nine o'clock, or the next half hour if nine
 * o'clock has passed today.
 */
export function proposedStart(date: number, now: number, clock: Clock): number {
  const nine = clock.atHour(date, 9);
  const isToday = clock.dateInput(date) === clock.dateInput(now);
  return nine < now && isToday ? clock.nextHalfHour(now) : nine;
}
