/**
 * Checks the booking form and saves it. If the change would be refused anyway, the form stays open
 * and says why, so that the typed text is not lost. If the booking belongs to a series, the form
 * first asks which dates to change.
 */
import { useState } from 'react';
import { datesText, plainReason } from '../../session/notices.js';
import type { Booking, Series } from '../../shapes.js';
import { withAnyRoom } from '../../slots.js';
import type { Clock } from '../../time/clock.js';
import { isRemoved, takenText, type Known } from './fields.js';
import { submissionOf, type BookingForm, type Draft, type Submission } from './form.js';
import { changedGuests, changedIn } from './open-form.js';
import { blockerIn } from './save-form.js';
import { useClock } from '../basics/useClock.js';

export interface SubmitProps {
  readonly draft: Draft;
  readonly form: BookingForm;
  /**
   * The dates of the series that can change together with this one: the later ones, and all future
   * ones. This one is among them.
   */
  readonly series: readonly Booking[];
  readonly seriesRow: Series | undefined;
  readonly known: Known;
  hasAgenda(bookingId: string): boolean;
  onChange(form: BookingForm): void;
  /**
   * `together` has the dates of the series that change together. It is empty if only this booking
   * changes.
   */
  onSubmit(submission: Submission, together: readonly Booking[]): void;
}

function inAnyRoom(typed: Submission, { draft, known }: SubmitProps): Submission {
  const { slot, orElse } = typed;
  const around = { rooms: known.rooms, bookings: known.bookingsBetween(slot.start, slot.end) };
  return { ...typed, orElse: withAnyRoom({ ...slot, self: draft.bookingId }, orElse, around) };
}

/** Says which of the bookings that are to become private can't, because they have an agenda. */
function agendaProblem(
  { draft, form, known, hasAgenda }: SubmitProps, together: readonly Booking[], clock: Clock,
): string | undefined {
  if (!form.isPrivate || draft.bookingId === undefined) return undefined;
  const { title, notes, privacy } = changedIn({ draft, form }, clock);
  // Other changes leave the public dates of a series public.
  if (!title && !notes && !privacy) return undefined;
  if (together.length === 0)
    return hasAgenda(draft.bookingId) ? plainReason('has-agenda') : undefined;
  const starts = together.filter(({ id }) => hasAgenda(id)).map(({ start }) => start);
  if (starts.length === 0) return undefined;
  const dates = datesText(starts, { clock, now: known.now });
  return `The team can read the agenda of ${dates}. Delete that text to make these dates private.`;
}

/** `isPlacing` is true if the form asks for a room and a time. */
export function useSubmit(props: SubmitProps, isPlacing: boolean) {
  const { draft, form, known, series, seriesRow, onChange, onSubmit } = props;
  const clock = useClock();
  const [problem, setProblem] = useState<string>();
  const [isAsking, ask] = useState(false);
  const isChanged = Object.values(changedIn({ draft, form }, clock)).includes(true);
  const isToAsk = isChanged && series.length > 1 && draft.settles === undefined;
  /**
   * `together` is the user's answer to the question which dates to change. Undefined before that.
   */
  const submit = (together?: readonly Booking[]): void => {
    ask(false);
    const typed = submissionOf(isPlacing ? form : { ...form, wishes: [] }, clock);
    if (typeof typed === 'string') {
      setProblem(typed);
      return;
    }
    const isAnyRoom = isPlacing && form.anyRoom === true && form.repeat === undefined;
    const submission = isAnyRoom ? inAnyRoom(typed, props) : typed;
    const { slot, orElse } = submission;
    if (isPlacing && [slot, ...orElse].some(({ room }) => isRemoved(room, known))) {
      setProblem('A room has been removed. Choose another one.');
      return;
    }
    if (together === undefined && isToAsk) {
      ask(true);
      return;
    }
    const readable = agendaProblem(props, together ?? [], clock);
    if (readable !== undefined) {
      setProblem(readable);
      return;
    }
    const { people } = known;
    const saving = { open: { draft, form }, submission, together: together ?? [], people, clock };
    const isBlockable = isPlacing || changedGuests({ draft, form }).joining.length > 0;
    const blocker = isBlockable
      ? blockerIn({ ...saving, series: seriesRow }, known.bookingsBetween) : undefined;
    if (blocker === undefined) {
      onSubmit(submission, saving.together);
      return;
    }
    // If several dates change, name the day, because it may not be the one in the form.
    const day = saving.together.length === 0 ? '' : ` on ${clock.dayText(blocker.end, slot.start)}`;
    const other = blocker.room === slot.room ? 'another time or room' : 'another time or other people';
    setProblem(`${takenText(blocker, { room: slot.room, known }, clock)}${day}. Choose ${other}.`);
  };
  // After each change, remove the message about a problem and the question about the series. They
  // may no longer be right.
  const change = (next: BookingForm): void => {
    setProblem(undefined);
    ask(false);
    onChange(next);
  };
  return { problem, isAsking, submit, change, back: () => ask(false) };
}
