/**
 * The search for bookings. It works with the keyboard alone: type, choose with the arrow keys,
 * press Enter. The focus stays in the field, which tells screen readers the chosen entry (WAI-ARIA,
 * combobox pattern).
 */
import { useEffect, useId, useState, type KeyboardEvent } from 'react';
import type { Found } from '../../session/search.js';
import type { Session } from '../../session/session.js';
import type { Booking } from '../../shapes.js';
import { plural } from '../../time/clock.js';
import { Dialog } from '../basics/Dialog.js';
import { roomColour } from '../basics/colour.js';
import { useClock } from '../basics/useClock.js';
import { useSearch, type Searching } from './useSearch.js';

export interface SearchDialogProps {
  readonly session: Session;
  readonly now: number;
  onGo(booking: Booking): void;
  onClose(): void;
}

interface OptionProps {
  readonly id: string;
  readonly found: Found;
  readonly chosen: boolean;
  readonly now: number;
  onGo(): void;
}

function Option({ id, found, chosen, now, onGo }: OptionProps) {
  const { booking, room, byName } = found;
  const clock = useClock();
  return (
    <li
      id={id}
      role="option"
      aria-selected={chosen}
      style={roomColour(room.colour)}
      className="found"
      data-testid="found"
      data-booking-id={booking.id}
      onClick={onGo}
    >
      <strong className="one-line">{booking.title}</strong>
      <span className="hint one-line">
        {clock.slotText(booking, now)} · {room.name} · {byName}
      </span>
    </li>
  );
}

function summaryOf(query: string, { found, more, isComplete }: Searching): string {
  const count = found.length;
  if (query.trim() === '') return 'Search past and future bookings by title, room, person, notes or agenda.';
  if (!isComplete) return 'Searching…';
  if (count === 0) return 'Nothing found.';
  const rest = more === 0 ? '' : `, and ${more} more. Keep typing to narrow the search`;
  return `${plural(count, 'booking')}${rest}`;
}

/** The chosen entry. The arrow keys move it, and it is always scrolled into view. */
function useChoice(count: number, optionId: (index: number) => string) {
  const [at, setAt] = useState(0);
  const chosen = Math.min(at, count - 1);
  const id = optionId(chosen);
  useEffect(() => {
    document.getElementById(id)?.scrollIntoView({ block: 'nearest' });
  }, [id]);
  const onKeyDown = (event: KeyboardEvent): void => {
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: 8, PageUp: -8 }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    setAt(Math.max(0, Math.min(count - 1, chosen + step)));
  };
  return { chosen, onKeyDown, reset: () => setAt(0) };
}

export function SearchDialog({ session, now, onGo, onClose }: SearchDialogProps) {
  const [query, setQuery] = useState('');
  const searching = useSearch(session, query);
  const { found } = searching;
  const list = useId();
  const optionId = (index: number): string => `${list}-${index}`;
  const { chosen, onKeyDown, reset } = useChoice(found.length, optionId);
  const go = (index: number): void => {
    const target = found[index];
    if (target !== undefined) onGo(target.booking);
  };
  return (
    <Dialog title="Search" testId="search" onClose={onClose} onSubmit={() => go(chosen)}>
      <input
        data-first
        type="text"
        inputMode="search"
        role="combobox"
        aria-label="Search bookings"
        aria-expanded={found.length > 0}
        aria-controls={list}
        aria-autocomplete="list"
        aria-activedescendant={found.length > 0 ? optionId(chosen) : undefined}
        placeholder="Title, room, person…"
        autoComplete="off"
        value={query}
        data-testid="search-field"
        onKeyDown={onKeyDown}
        onChange={(e) => {
          setQuery(e.target.value);
          reset();
        }}
      />
      <p className="hint" role="status" data-testid="search-count">
        {summaryOf(query, searching)}
      </p>
      <ul id={list} role="listbox" aria-label="Bookings found" className="found-list">
        {found.map((each, index) => (
          <Option
            key={each.booking.id}
            id={optionId(index)}
            found={each}
            chosen={index === chosen}
            now={now}
            onGo={() => go(index)}
          />
        ))}
      </ul>
    </Dialog>
  );
}
