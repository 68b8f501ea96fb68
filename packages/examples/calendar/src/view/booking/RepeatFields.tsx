/** The fields that say how often a new booking repeats, and a summary of its dates. */
import type { Slot } from '../../shapes.js';
import { datesOf, DATES_MAX, type Every, type Repeat } from '../../repeat.js';
import { inTheWay } from '../../slots.js';
import { plural } from '../../time/clock.js';
import type { Known } from './fields.js';
import { datesText } from '../../session/notices.js';
import { useClock } from '../basics/useClock.js';

const CHOICES: Readonly<Record<Every, string>> = {
  day: 'Every day', weekday: 'Monday to Friday', week: 'Every week', month: 'Every month',
};

export interface RepeatFieldsProps {
  readonly value: Repeat | undefined;
  readonly slot: Slot | undefined;
  readonly known: Known;
  onChange(repeat: Repeat | undefined): void;
}

export function RepeatFields({ value, slot, known, onChange }: RepeatFieldsProps) {
  const choose = (every: string): void =>
    // reason: the options below are the keys of CHOICES, and the empty one.
    onChange(every === '' ? undefined : { times: '10', until: '', ...value, every: every as Every });
  return (
    <div className="slot-fields">
      <label className="field field-room">
        Repeats
        <select
          value={value?.every ?? ''}
          data-testid="field-repeat"
          onChange={(e) => choose(e.target.value)}
        >
          <option value="">Never</option>
          {Object.entries(CHOICES).map(([every, text]) => (
            <option key={every} value={every}>{text}</option>
          ))}
        </select>
      </label>
      {value !== undefined && (
        <>
          <label className="field">
            Times
            <input
              type="number"
              min={1}
              max={DATES_MAX}
              value={value.times}
              data-testid="field-times"
              onChange={(e) => onChange({ ...value, times: e.target.value, until: '' })}
            />
          </label>
          <label className="field">
            Or until
            <input
              type="date"
              value={value.until}
              data-testid="field-until"
              onChange={(e) => onChange({ ...value, times: '', until: e.target.value })}
            />
          </label>
          {slot !== undefined && <Dates slot={slot} repeat={value} known={known} />}
        </>
      )}
    </div>
  );
}

function Dates({ slot, repeat, known }: DatesProps) {
  const clock = useClock();
  const { now } = known;
  const dates = datesOf(slot, repeat, clock.zone);
  const [first, last] = [dates[0], dates.at(-1)];
  if (first === undefined || last === undefined) return null;
  const bookings = known.bookingsBetween(slot.start, last.end);
  const { people } = known;
  const taken = dates.filter((date) => inTheWay(bookings, { ...date, people }) !== undefined);
  return (
    <p className={`hint field-wide ${taken.length === 0 ? 'is-free' : 'is-taken'}`} data-testid="dates">
      {plural(dates.length, 'date')} from {clock.dayText(first.start, now)} until{' '}
      {clock.dayText(last.start, now)}
      {taken.length > 0
        && `. Taken and left out: ${datesText(taken.map(({ start }) => start), { clock, now })}`}
    </p>
  );
}

interface DatesProps {
  readonly slot: Slot;
  readonly repeat: Repeat;
  readonly known: Known;
}
