/** Who else has the calendar open, and which days they look at. A click leads to those days. */
import { usePresence } from '@oxbow/sdk/react';
import { useRef } from 'react';
import type { Session } from '../session/session.js';
import { personOf } from '../starter.js';
import type { Clock } from '../time/clock.js';
import { usePeople } from './status/hooks.js';
import { listed } from './basics/names.js';
import { Avatar } from './Sidebar.js';
import { useClock } from './basics/useClock.js';
import { stretchOf, type Place } from './basics/usePlace.js';
import { useStore } from './basics/useStore.js';

export interface HereProps {
  readonly session: Session;
  /** What this tab shows. */
  readonly place: Place;
  onShow(place: Place): void;
}

const AVATARS_MAX = 3;

function placeText(place: Place, clock: Clock): string {
  const { from } = stretchOf(place, clock);
  const text = (parts: Intl.DateTimeFormatOptions): string =>
    clock.daysText(from, from, { month: 'short', ...parts });
  if (place.view === 'month') return text({ year: 'numeric' });
  if (place.view === 'week') return `Week of ${text({ day: 'numeric' })}`;
  return text({ weekday: 'short', day: 'numeric' });
}

/** On a phone the label takes two lines, and the day must stay with its month. */
function withUnbrokenDate(place: Place, clock: Clock): string {
  const { from } = stretchOf(place, clock);
  const date = clock.daysText(from, from, { month: 'short', day: 'numeric' });
  return placeText(place, clock).replace(date, date.replaceAll(' ', '\u00a0'));
}

/** One line for each person and place. The user's own tabs are left out. */
function useVisits({ session, place: { view, date } }: HereProps) {
  const clock = useClock();
  const people = usePeople(session);
  const pointing = useStore(session.pointing);
  const { others } = usePresence(session.team, { view, day: clock.dateInput(date), ...pointing });
  const visits = others.flatMap(({ user, value }) => {
    const day = clock.dayOfInput(value.day);
    if (user === null || user === session.me || day === undefined) return [];
    const person = people.find(({ id }) => id === user) ?? personOf(user);
    const place = { view: value.view, date: day };
    const text = placeText(place, clock);
    return { key: `${user} ${text}`, person, place, text };
  });
  return [...new Map(visits.map((visit) => [visit.key, visit])).values()]
    .sort((a, b) => a.person.name.localeCompare(b.person.name));
}

export function Here(props: HereProps) {
  const visits = useVisits(props);
  const clock = useClock();
  const details = useRef<HTMLDetailsElement>(null);
  const close = (): void => details.current?.removeAttribute('open');
  const [first] = visits;
  if (first === undefined) return null;
  const people = [...new Map(visits.map(({ person }) => [person.id, person])).values()];
  const label = `Also here: ${listed(people.map(({ name }) => name))}`;
  return (
    <details
      ref={details}
      className="here"
      onClick={({ target, currentTarget }) => target === currentTarget && close()}
      onKeyDown={({ key }) => key === 'Escape' && close()}
    >
      <summary title={label} data-testid="here">
        {people.slice(0, AVATARS_MAX).map((person) => <Avatar key={person.id} person={person} />)}
        {people.length > AVATARS_MAX && <span>+{people.length - AVATARS_MAX}</span>}
        <span className="here-label">{label}</span>
        {visits.length === 1 && <span className="here-day">{withUnbrokenDate(first.place, clock)}</span>}
      </summary>
      <ul className="popover">
        {visits.map(({ key, person, place, text }) => (
          <li key={key}>
            <button
              type="button"
              className="quiet"
              onClick={() => {
                close();
                props.onShow(place);
              }}
              data-testid="visit"
              data-user={person.id}
            >
              <Avatar person={person} />
              <span className="one-line" dir="auto">{person.name}</span>
              <span className="hint">{text}</span>
            </button>
          </li>
        ))}
      </ul>
    </details>
  );
}
