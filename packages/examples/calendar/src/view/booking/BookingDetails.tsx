/**
 * What a click on a booking shows: its details beside it, with buttons to edit or cancel it. Most
 * clicks are only meant to have a look, and in a form a stray key would change the booking.
 */
import {
  useEffect, useId, useState, type KeyboardEvent, type MouseEvent, type RefObject,
} from 'react';
import { flushSync } from 'react-dom';
import type { Act, Session } from '../../session/session.js';
import { listed } from '../../session/notices.js';
import { guestsOf, hasWords, type Booking } from '../../shapes.js';
import { plural } from '../../time/clock.js';
import { roomColour } from '../basics/colour.js';
import { bookingOf, cardOf, focusBooking } from '../basics/focus.js';
import { Icon } from '../basics/icons.js';
import { useClock } from '../basics/useClock.js';
import { useModal } from '../basics/useModal.js';
import { useNarrow } from '../basics/useNarrow.js';
import { nameOfKey } from '../basics/useShortcuts.js';
import { useAgenda, useManages, usePeople, useRooms } from '../status/hooks.js';
import { AgendaButton } from './AgendaButton.js';
import { cancellingOf } from './cancelling.js';
import { CancelQuestion } from './CancelQuestion.js';
import { Declining } from './Declining.js';
import { elsewhereText } from './provenance.js';

export interface BookingDetailsProps {
  readonly session: Session;
  readonly booking: Booking;
  readonly now: number;
  /** True if the details open with the question whether to cancel the booking. */
  readonly isCancelling: boolean;
  readonly act: Act;
  onEdit(bookingId: string): void;
  onAgenda(bookingId: string): void;
  onExtend(bookingId: string): void;
  onHandOver(bookingId: string): void;
  onShow(bookingId: string): void;
  onClose(): void;
}

const GAP_PX = 10;

/** Puts the dialog beside the booking's card, or in the middle if the board does not show one. */
function useBeside(dialog: RefObject<HTMLElement | null>, bookingId: string): void {
  useEffect(() => {
    const element = dialog.current;
    if (element === null) return;
    const place = (): void => {
      const { offsetWidth, offsetHeight, style } = element;
      const [freeX, freeY] = [innerWidth - offsetWidth, innerHeight - offsetHeight];
      const card = cardOf(bookingId)?.getBoundingClientRect();
      const x = card && (card.right + 2 * GAP_PX <= freeX
        ? card.right + GAP_PX : card.left - GAP_PX - offsetWidth);
      const within = (wanted: number | undefined, free: number): string =>
        `${Math.max(GAP_PX, Math.min(wanted ?? free / 2, free - GAP_PX))}px`;
      style.setProperty('--x', within(x, freeX));
      style.setProperty('--y', within(card?.top, freeY));
    };
    const observer = new ResizeObserver(place);
    for (const resized of [element, document.body]) observer.observe(resized);
    return () => observer.disconnect();
  }, [dialog, bookingId]);
}

function Facts({ session, booking, now, onExtend, onHandOver }: BookingDetailsProps) {
  const clock = useClock();
  const people = usePeople(session);
  const room = useRooms(session).find(({ id }) => id === booking.room);
  const nameOf = (id: string): string =>
    (id === session.me ? 'you' : people.find((person) => person.id === id)?.name ?? id);
  const guests = guestsOf(booking).map(nameOf);
  const declined = (booking.declined ?? []).map(nameOf);
  const last = session.series(booking.id, booking.start).slice(1).at(-1);
  return (
    <ul className="facts">
      <li>
        <Icon name="clock" />
        <span>{clock.slotText(booking, now)}{elsewhereText(booking, clock)}</span>
        {last && <span className="hint">Repeats until {clock.dayText(last.start, now)}</span>}
        {booking.seriesId !== undefined && booking.by === session.me && (
          <button type="button" className="link" onClick={() => onExtend(booking.id)} data-testid="extend-series">
            Extend the series
          </button>
        )}
      </li>
      {room && (
        <li style={roomColour(room.colour)}>
          <Icon name="room" />
          <span>{room.name} <span className="hint">· {plural(room.capacity, 'seat')}</span></span>
        </li>
      )}
      <li>
        <Icon name="person" />
        <span>Booked by {nameOf(booking.by)}</span>
        {guests.length > 0 && <span className="hint">With {listed(guests)}</span>}
        {declined.length > 0 && <span className="hint">Declined by {listed(declined)}</span>}
        {session.mayChange(booking) && (
          <button
            type="button"
            className="link"
            onClick={() => onHandOver(booking.id)}
            data-testid="change-organiser"
          >
            Hand over
          </button>
        )}
      </li>
      {booking.isPrivate && (
        <li data-testid="is-private">
          <Icon name="lock" />
          {hasWords(booking) ? 'Only you see the title and the notes' : 'This booking is private'}
        </li>
      )}
      {booking.notes !== '' && <li><Icon name="notes" /><p dir="auto">{booking.notes}</p></li>}
      {session.booking(booking.id)?.committed === false && (
        <li className="is-taken"><Icon name="cloud" />Waiting for the {session.decider}</li>
      )}
    </ul>
  );
}

export function BookingDetails(props: BookingDetailsProps) {
  const { session, booking, now, act, onEdit, onAgenda, onExtend, onShow, onClose } = props;
  const heading = useId();
  const dialog = useModal();
  const narrow = useNarrow();
  useBeside(dialog, booking.id);
  const agenda = useAgenda(session, booking.id);
  const mayChange = useManages(session) || booking.by === session.me;
  const [isCancelling, setCancelling] = useState(props.isCancelling);
  /** Gives the focus to the booking first, so that whatever opens next returns it there. */
  const leaveFor = (next: (bookingId: string) => void): void => {
    flushSync(onClose);
    focusBooking(booking.id);
    next(booking.id);
  };
  const closeAndAct: Act = (...step) => leaveFor(() => act(...step));
  const cancelling = cancellingOf(session, booking, closeAndAct);
  const cancel = cancelling.mustAsk ? () => setCancelling(true) : cancelling.cancel;
  const edit = (): void => leaveFor(onEdit);
  const keep = (): void => {
    setCancelling(false);
    dialog.current?.focus();
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const action = { e: edit, delete: cancel }[nameOfKey(event.nativeEvent)];
    if (action === undefined || event.altKey || !mayChange) return;
    event.preventDefault();
    action();
  };
  // The backdrop counts as the dialog itself, and hides the board from clicks.
  const isOutside = ({ target }: MouseEvent): boolean => target === dialog.current;
  const onClick = (event: MouseEvent): void => {
    if (!isOutside(event)) return;
    flushSync(onClose);
    // On a phone the board is dimmed, and a tap on it is only meant to close the details.
    if (narrow) return;
    const clicked = bookingOf(document.elementFromPoint(event.clientX, event.clientY));
    if (clicked === undefined || clicked === booking.id) return;
    focusBooking(clicked);
    onShow(clicked);
  };
  return (
    <dialog
      ref={dialog}
      className="dialog is-small details"
      tabIndex={-1}
      aria-labelledby={heading}
      onCancel={onClose}
      // A double click on a booking opens this dialog, so it ends on the backdrop.
      onDoubleClick={(event) => isOutside(event) && mayChange && edit()}
      {...{ onClose, onClick, onKeyDown }}
      data-testid="booking-details"
    >
      <div>
        <header className="dialog-head">
          <h2 id={heading} dir="auto">{booking.title}</h2>
          <button type="button" className="quiet" aria-label="Close" onClick={onClose}>
            <Icon name="close" />
          </button>
        </header>
        <Facts
          {...props}
          onExtend={() => leaveFor(onExtend)}
          onHandOver={() => leaveFor(props.onHandOver)}
        />
        {!booking.isPrivate && <AgendaButton agenda={agenda} onOpen={() => leaveFor(onAgenda)} />}
        {!isCancelling && <Declining {...{ session, booking }} act={closeAndAct} />}
        {!mayChange && (
          <p className="hint" data-testid="not-yours">
            Only {session.nameOf(booking.by)} or an administrator can change this booking.
          </p>
        )}
        {mayChange && isCancelling && <CancelQuestion {...{ cancelling, now }} onKeep={keep} />}
        {mayChange && !isCancelling && (
          <footer className="dialog-foot">
            <button type="button" className="danger" onClick={cancel} data-testid="cancel-booking">
              Cancel booking
            </button>
            <span className="grow" />
            <button type="button" className="primary" onClick={edit} data-testid="edit-booking">
              Edit
            </button>
          </footer>
        )}
      </div>
    </dialog>
  );
}
