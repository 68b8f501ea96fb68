/**
 * The field with which the user invites people to a booking. The booking is then also listed in
 * their personal calendars. If one of them is busy, it is refused. The field shows beforehand who
 * is busy, as far as this device knows.
 */
import { useId, useState } from 'react';
import { searchForm } from '../../search-form.js';
import { PEOPLE_MAX, takesPart, type Booking, type Slot } from '../../shapes.js';
import type { Known } from './fields.js';
import { useClock } from '../basics/useClock.js';

/** With more people than this, the user can search for a name. */
const SHORT_LIST = 8;

export interface PeopleFieldProps {
  readonly invited: readonly string[];
  /** The first choice. Undefined while it is incomplete. */
  readonly slot: Slot | undefined;
  /** The id of the booking that is changed, if there is one. */
  readonly self: string | undefined;
  readonly known: Known;
  onChange(invited: readonly string[]): void;
}

interface GuestProps {
  readonly name: string;
  readonly isInvited: boolean;
  readonly isFull: boolean;
  /** Another meeting or booking of this person at the chosen time. */
  readonly meeting: Booking | undefined;
  onToggle(): void;
}

function Guest({ name, isInvited, isFull, meeting, onToggle }: GuestProps) {
  const clock = useClock();
  const hintId = useId();
  return (
    <li>
      <label className="tick">
        <input
          type="checkbox"
          checked={isInvited}
          disabled={isFull && !isInvited}
          aria-describedby={meeting && hintId}
          data-testid="field-invite"
          onChange={onToggle}
        />
        {name}
      </label>
      {meeting !== undefined && (
        <span id={hintId} className="hint is-taken" data-testid="busy">
          busy until {clock.timeText(meeting.end)}
        </span>
      )}
    </li>
  );
}

export function PeopleField({ invited, slot, self, known, onChange }: PeopleFieldProps) {
  const [typed, setTyped] = useState('');
  const { others, me } = known;
  const isLong = others.length > SHORT_LIST;
  const wanted = searchForm(typed.trim());
  // A long list begins with those who were invited already. It keeps its order when the user ticks.
  const [first] = useState(isLong ? invited : []);
  const shown = others.filter(({ name }) => searchForm(name).includes(wanted))
    .sort((a, b) => Number(first.includes(b.id)) - Number(first.includes(a.id)));
  const near = slot === undefined ? [] : known.bookingsBetween(slot.start, slot.end);
  const meetings = near.filter(({ id }) => id !== self);
  const toggle = (id: string): void =>
    onChange(invited.includes(id) ? invited.filter((one) => one !== id) : [...invited, id]);
  return (
    <fieldset className="wishes guests">
      <legend>Invite people{invited.length > 0 && ` (${invited.length})`}</legend>
      <p className="hint">
        {others.length === 0
          ? 'Nobody else is here yet. Share a link to this page with the people you want to invite.'
          : 'Guests see the meeting in their own calendars. You can’t invite anyone who has another meeting, or a booking in this calendar, at the same time.'}
      </p>
      {isLong && (
        <input
          type="search"
          value={typed}
          placeholder="Find a name"
          aria-label="Find a name"
          data-testid="find-guest"
          onChange={(e) => setTyped(e.target.value)}
          // Enter in this field would save the whole form.
          onKeyDown={(e) => e.key === 'Enter' && e.preventDefault()}
        />
      )}
      {others.length > 0 && (
        <ul>
          {shown.map(({ id, name }) => (
            <Guest
              key={id}
              name={id === me ? `${name} (you)` : name}
              isInvited={invited.includes(id)}
              isFull={invited.length >= PEOPLE_MAX - 1}
              meeting={meetings.find((other) => takesPart(other, id))}
              onToggle={() => toggle(id)}
            />
          ))}
        </ul>
      )}
      {shown.length === 0 && others.length > 0 && (
        <p className="hint" role="status">Nobody here has that name.</p>
      )}
    </fieldset>
  );
}
