/** Who else has the calendar open, and which days they look at. A click leads to those days. */
import { usePresence } from '@oxbow/sdk/react';
import { memo, useMemo, useRef } from 'react';
import type { Session } from '../session/session.js';
import type { Person } from '../shapes.js';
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

type Others = Session['team']['presence']['others'];

interface Visit {
  readonly key: string;
  readonly person: Person;
  readonly place: Place;
  readonly text: string;
}

/** One line for each person and place. The user's own tabs are left out. */
function visitsOf(others: Others, me: string, people: readonly Person[], clock: Clock): Visit[] {
  const persons = new Map(people.map((person) => [person.id, person]));
  // Most people look at the same few days, and formatting a date is slow.
  const places = new Map<string, Pick<Visit, 'place' | 'text'>>();
  const visits = new Map<string, Visit>();
  for (const { user, value: { view, day } } of others) {
    if (user === null || user === me) continue;
    let seen = places.get(`${view} ${day}`);
    if (seen === undefined) {
      const date = clock.dayOfInput(day);
      if (date === undefined) continue;
      seen = { place: { view, date }, text: placeText({ view, date }, clock) };
      places.set(`${view} ${day}`, seen);
    }
    const key = `${user} ${seen.text}`;
    visits.set(key, { key, person: persons.get(user) ?? personOf(user), ...seen });
  }
  return [...visits.values()].sort((a, b) => a.person.name.localeCompare(b.person.name));
}

export function Here({ session, place: { view, date }, onShow }: HereProps) {
  const { team, me } = session;
  const clock = useClock();
  const people = usePeople(session);
  const pointing = useStore(session.pointing);
  const { others } = usePresence(team, { view, day: clock.dateInput(date), ...pointing });
  // `others` changes whenever a pointer moves, but the list depends only on who looks at what.
  const looks = others.map(({ user, value }) => `${user} ${value.view} ${value.day}`).join('\n');
  const visits = useMemo(() => visitsOf(others, me, people, clock), [looks, me, people, clock]);
  return <VisitList {...{ visits, onShow }} />;
}

type VisitListProps = Pick<HereProps, 'onShow'> & { readonly visits: readonly Visit[] };

const VisitList = memo(function VisitList({ visits, onShow }: VisitListProps) {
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
                onShow(place);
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
});
