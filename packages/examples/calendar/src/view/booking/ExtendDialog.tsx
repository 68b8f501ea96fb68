/** Asks how far a series should go on, and shows the new dates before they are booked. */
import { useMemo, useState } from 'react';
import { quoted } from '../../quote.js';
import type { Repeat } from '../../repeat.js';
import { listed } from '../../session/notices.js';
import type { Act, Session } from '../../session/session.js';
import type { Booking, Series } from '../../shapes.js';
import { Clock, plural } from '../../time/clock.js';
import { Dialog } from '../basics/Dialog.js';
import { ClockContext, useClock } from '../basics/useClock.js';
import { useRooms } from '../status/hooks.js';
import { extensionOf, guestsOfSeries, lastBookingOf, lastSlotOf, leaversOf } from './extending.js';
import { participants, zoneOf } from './form.js';
import { RepeatFields, TEN_TIMES } from './RepeatFields.js';

export interface ExtendDialogProps {
  readonly session: Session;
  readonly booking: Booking;
  readonly series: Series;
  readonly now: number;
  readonly act: Act;
  onClose(): void;
}

export function ExtendDialog({ session, booking, series, now, act, onClose }: ExtendDialogProps) {
  const shown = useClock();
  // "The first Monday at nine" is meant in the zone in which the series was booked.
  const zone = zoneOf(booking, shown);
  const clock = useMemo(() => (zone === shown.zone ? shown : new Clock(zone)), [zone, shown]);
  const [repeat, setRepeat] = useState<Repeat | undefined>(
    series.every && { ...TEN_TIMES, every: series.every });
  const [problem, setProblem] = useState('');
  const isLastBooked =
    clock.dateInput(lastBookingOf(session, booking).start) === clock.dateInput(series.last);
  const [returning, setReturning] = useState<readonly string[]>([]);
  const toggle = (guest: string): void => setReturning(
    returning.includes(guest) ? returning.filter((one) => one !== guest) : [...returning, guest]);
  const guests = guestsOfSeries(session, booking, returning);
  const room = useRooms(session).find(({ id }) => id === booking.room)?.name;
  const people = participants(session.me, guests);

  const submit = (): void => {
    const extension = extensionOf(session, booking, repeat, zone);
    if (typeof extension === 'string') return setProblem(extension);
    onClose();
    const words = `${quoted(booking.title)} extended by ${plural(extension.count, 'date')}`;
    act(words, () => extension.book(returning));
  };
  return (
    <Dialog title={`Extend ${quoted(booking.title)}`} testId="extend-dialog" onClose={onClose} onSubmit={submit}>
      <p>
        The series ends on {clock.dayText(series.last, now)}
        {!isLastBooked && ', not counting moves and cancellations'}. The new dates will be in{' '}
        {room},{' '}
        {clock.rangeText(booking)}{clock !== shown && ` (${zone})`}
        {guests.length > 0 && `, with ${listed(guests.map(session.nameOf))}`}.
      </p>
      {leaversOf(session, booking).map((guest) => (
        <label key={guest} className="tick">
          <input
            type="checkbox"
            checked={returning.includes(guest)}
            onChange={() => toggle(guest)}
            data-testid="invite-again"
          />
          Also invite {session.nameOf(guest)}, who has declined the last date
        </label>
      ))}
      <ClockContext value={clock}>
        <RepeatFields
          value={repeat && { ...repeat, isExtension: true }}
          slot={lastSlotOf(series, booking, zone)}
          known={{ now, people, bookingsBetween: session.obstaclesBetween }}
          none="Choose how it repeats"
          onChange={setRepeat}
        />
      </ClockContext>
      <footer className="dialog-foot">
        <p role="alert" className="problem">{problem}</p>
        <span className="grow" />
        <button type="button" onClick={onClose}>Close</button>
        <button type="submit" className="primary" data-testid="save-extension">Extend</button>
      </footer>
    </Dialog>
  );
}
