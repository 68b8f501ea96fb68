/**
 * The agenda of a booking, beside the board. It is no dialog, so the state of the connection stays
 * in sight while the user types. The editor is large, and is loaded when the first agenda opens.
 */
import { useEffect, useState } from 'react';
import type { AgendaEditorProps } from '../agenda/AgendaEditor.js';
import type { Session } from '../session/session.js';
import { takesPart } from '../shapes.js';
import { rememberFocus } from './basics/focus.js';
import type { ListedNotice } from './status/gathered.js';
import { useBooking, usePeople } from './status/hooks.js';
import { Icon } from './basics/icons.js';
import { listed } from './basics/names.js';
import { NoticeItem, type NoticeActions } from './notices/Notices.js';
import { useClock } from './basics/useClock.js';
import { useLoaded } from './basics/useLoaded.js';
import { isTouched } from './basics/useModal.js';

export interface AgendaPanelProps {
  readonly session: Session;
  readonly bookingId: string;
  /** The notices about the user's words in this agenda. */
  readonly notices: readonly ListedNotice[];
  readonly actions: NoticeActions;
  onClose(): void;
}

const loadEditor = () => import('../agenda/AgendaEditor.js');

function Editor(props: AgendaEditorProps) {
  const loaded = useLoaded(loadEditor);
  if (loaded === undefined) return <p className="hint" role="status">Loading the editor…</p>;
  if (loaded !== 'failed') return <loaded.default {...props} />;
  return (
    <p className="because" role="alert">
      The editor could not be loaded. Connect to the internet and reload the page once your changes
      are saved.
    </p>
  );
}

export function AgendaPanel({ session, bookingId, notices, actions, onClose }: AgendaPanelProps) {
  const booking = useBooking(session, bookingId);
  const people = usePeople(session);
  const clock = useClock();
  const [title, setTitle] = useState(booking?.title ?? '');
  if (booking !== undefined && booking.title !== title) setTitle(booking.title);
  useEffect(rememberFocus, []);
  const mayWrite = booking !== undefined && !booking.isPrivate && takesPart(booking, session.me);
  const isFocused = document.hasFocus() && !isTouched();
  const authors = (booking === undefined ? [] : booking.people ?? [booking.by])
    .map((id) => (id === session.me ? 'you' : people.find((one) => one.id === id)?.name ?? id));
  return (
    <aside
      className="agenda"
      aria-labelledby="agenda-heading"
      data-testid="agenda"
      onKeyDown={({ key, nativeEvent }) => key === 'Escape' && !nativeEvent.isComposing && onClose()}
    >
      <header className="panel-head">
        <h2 id="agenda-heading" className="one-line">Agenda: <bdi>{title}</bdi></h2>
        <button type="button" className="quiet" aria-label="Close the agenda" onClick={onClose}>
          <Icon name="close" />
        </button>
      </header>
      {booking === undefined || booking.isPrivate ? (
        <p className="because" role="status">
          {booking ? 'This booking is private. It has no agenda, which the team could read.'
            : 'This booking is no longer in the calendar. Booking it again restores its agenda.'}
        </p>
      ) : (
        <p className="hint">
          {clock.slotText(booking)}.{' '}
          {mayWrite ? `Only ${listed(authors)} can edit this agenda. It is saved as you type.`
            : `Only ${listed(authors)} can edit this agenda.`}
        </p>
      )}
      <ul aria-live="polite">
        {notices.map((each) => <NoticeItem key={each.id} {...each} actions={actions} isInAgenda />)}
      </ul>
      <Editor {...{ session, bookingId, mayWrite, isFocused }} />
    </aside>
  );
}
