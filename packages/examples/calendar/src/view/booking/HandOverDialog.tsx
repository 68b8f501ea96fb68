/** Asks who becomes the organiser of a booking, or of a series from this date on. */
import { useState } from 'react';
import { quoted } from '../../quote.js';
import { outlookOfAll, type Act, type Session } from '../../session/session.js';
import type { Booking } from '../../shapes.js';
import { plural } from '../../time/clock.js';
import { Dialog } from '../basics/Dialog.js';
import { useColleagues, useManages } from '../status/hooks.js';

export interface HandOverDialogProps {
  readonly session: Session;
  readonly booking: Booking;
  readonly act: Act;
  onClose(): void;
}

export function HandOverDialog({ session, booking, act, onClose }: HandOverDialogProps) {
  const { me, nameOf } = session;
  const colleagues = useColleagues(session);
  const manages = useManages(session);
  const [to, setTo] = useState('');
  const [withLater, setWithLater] = useState(true);
  const [stays, setStays] = useState(false);
  const [problem, setProblem] = useState('');
  const following = session.changeableWith(booking.id, booking.start);
  const dates = withLater && following.length > 1 ? following : [booking];
  const canStay = booking.people !== undefined && colleagues.some(({ id }) => id === booking.by);
  const candidates = colleagues.filter(({ id }) => id !== booking.by);

  const submit = (): void => {
    if (!candidates.some(({ id }) => id === to)) return setProblem('Choose the new organiser.');
    onClose();
    const onDates = dates.length > 1 ? ` on ${plural(dates.length, 'date')}` : '';
    const words = `${quoted(booking.title)} handed over to ${nameOf(to)}${onDates}`;
    const stuck = manages ? undefined : `Only ${nameOf(to)} or an administrator can hand it back.`;
    const handOver = ({ id }: Booking) => session.handOver(id, to, canStay && stays);
    act(words, () => outlookOfAll(dates.map(handOver)), stuck);
  };
  return (
    <Dialog
      small
      title={`Hand over ${quoted(booking.title)}`}
      testId="organiser-dialog"
      onClose={onClose}
      onSubmit={submit}
    >
      <label className="field">
        New organiser
        <select
          data-first
          value={to}
          onChange={(e) => setTo(e.target.value)}
          data-testid="field-organiser"
        >
          <option value="">Choose a colleague</option>
          {candidates.map(({ id, name }) => (
            <option key={id} value={id}>{id === me ? `${name} (you)` : name}</option>
          ))}
        </select>
      </label>
      {following.length > 1 && (
        <label className="tick">
          <input
            type="checkbox"
            checked={withLater}
            onChange={() => setWithLater(!withLater)}
            data-testid="field-later"
          />
          Include {plural(following.length - 1, 'later date')}
        </label>
      )}
      {canStay && (
        <label className="tick">
          <input
            type="checkbox"
            checked={stays}
            onChange={() => setStays(!stays)}
            data-testid="field-stays"
          />
          Keep {booking.by === me ? 'me' : nameOf(booking.by)} as a guest
        </label>
      )}
      <p className="hint">
        The new organiser can then change or cancel the booking. They
        {booking.people && ' and the guests'} are notified.
        {dates.some(({ isPrivate }) => isPrivate) && ' The new organiser won’t see its private title and notes.'}
      </p>
      <footer className="dialog-foot">
        <p role="alert" className="problem">{problem}</p>
        <span className="grow" />
        <button type="button" onClick={onClose}>Close</button>
        <button type="submit" className="primary" data-testid="save-organiser">Hand over</button>
      </footer>
    </Dialog>
  );
}
