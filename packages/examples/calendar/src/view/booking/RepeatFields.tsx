/** The fields that say how often a booking repeats, and a summary of its dates. */
import { useState } from 'react';
import { Every, type Slot } from '../../shapes.js';
import { datesOf, DATES_MAX, weekOfMonth, type Repeat } from '../../repeat.js';
import { inTheWay } from '../../slots.js';
import { plural, type Clock } from '../../time/clock.js';
import type { Known } from './fields.js';
import { datesText } from '../../session/notices.js';
import { useClock } from '../basics/useClock.js';

const ORDINALS = ['first', 'second', 'third', 'fourth', 'fifth'];
const WEEKDAYS = ['Sunday', 'Monday', 'Tuesday', 'Wednesday', 'Thursday', 'Friday', 'Saturday'];

/** The monthly choices name the day of `start`, which is undefined while the form has no date. */
function choicesFor(start: number | undefined, clock: Clock): Readonly<Record<Every, string>> {
  const day = start === undefined ? undefined : new Date(clock.dateInput(start));
  const weekday = (day && WEEKDAYS[day.getUTCDay()]) ?? 'weekday';
  const ordinal = (day && ORDINALS[weekOfMonth(day.getUTCDate()) - 1]) ?? 'same';
  return {
    day: 'Every day',
    weekday: 'Every weekday (Monday to Friday)',
    week: 'Every week',
    fortnight: 'Every second week',
    month: `Every month on ${day === undefined ? 'the same day' : `day ${day.getUTCDate()}`}`,
    nthWeekday: `Every month on the ${ordinal} ${weekday}`,
    lastWeekday: `Every month on the last ${weekday}`,
  };
}

export const TEN_TIMES = { times: '10', until: '' };

export interface RepeatFieldsProps {
  readonly value: Repeat | undefined;
  readonly slot: Slot | undefined;
  readonly known: Pick<Known, 'now' | 'people' | 'bookingsBetween'>;
  /** The text of the choice that stands for no rule. */
  readonly none?: string;
  onChange(repeat: Repeat | undefined): void;
}

export function RepeatFields(props: RepeatFieldsProps) {
  const { value, slot, known, none = 'Does not repeat', onChange } = props;
  const choices = choicesFor(slot?.start, useClock());
  const choose = (every: string): void =>
    onChange(every === '' ? undefined : { ...TEN_TIMES, ...value, every: Every.parse(every) });
  return (
    <div className="slot-fields">
      <label className="field field-room">
        Repeat
        <select
          value={value?.every ?? ''}
          data-testid="field-repeat"
          onChange={(e) => choose(e.target.value)}
        >
          <option value="">{none}</option>
          {Object.entries(choices).map(([every, text]) => (
            <option key={every} value={every}>{text}</option>
          ))}
        </select>
      </label>
      {value !== undefined && (
        <>
          <Ending {...{ value, slot, onChange }} />
          {slot !== undefined && <Dates slot={slot} repeat={value} known={known} />}
        </>
      )}
    </div>
  );
}

/** Changing how the series ends keeps its dates, so the new field does not start out empty. */
function Ending({ value, slot, onChange }: EndingProps) {
  const clock = useClock();
  // The value alone cannot tell, because both fields are empty while the user retypes one.
  const [isByDate, setByDate] = useState(value.until !== '');
  const choose = (byDate: boolean): void => {
    const dates = slot === undefined ? [] : datesOf(slot, value, clock.zone);
    const last = dates.at(-1);
    setByDate(byDate);
    if (byDate) onChange({ ...value, times: '', until: last ? clock.dateInput(last.start) : '' });
    else onChange({ ...value, ...TEN_TIMES, ...(last && { times: String(dates.length) }) });
  };
  return (
    <div className="field-wide ending">
      <label className="field">
        Ends
        <select
          value={isByDate ? 'until' : 'times'}
          data-testid="field-ends"
          onChange={(e) => choose(e.target.value === 'until')}
        >
          <option value="times">After</option>
          <option value="until">On a date</option>
        </select>
      </label>
      {isByDate ? (
        <label key="until" className="field">
          End date
          <input
            type="date"
            min={slot && clock.dateInput(slot.start)}
            value={value.until}
            data-testid="field-until"
            onChange={(e) => onChange({ ...value, until: e.target.value })}
          />
        </label>
      ) : (
        <label key="times" className="field">
          Occurrences
          <input
            type="number"
            min={1}
            max={DATES_MAX}
            value={value.times}
            data-testid="field-times"
            onChange={(e) => onChange({ ...value, times: e.target.value })}
          />
        </label>
      )}
    </div>
  );
}

type EndingProps = Pick<RepeatFieldsProps, 'slot' | 'onChange'> & { readonly value: Repeat };

function Dates({ slot, repeat, known }: DatesProps) {
  const clock = useClock();
  const { now } = known;
  const dates = datesOf(slot, repeat, clock.zone);
  const [first, last] = [dates[0], dates.at(-1)];
  if (first === undefined || last === undefined) return null;
  const bookings = known.bookingsBetween(first.start, last.end);
  const { people } = known;
  const taken = dates.filter((date) => inTheWay(bookings, { ...date, people }) !== undefined);
  return (
    <p className={`hint field-wide ${taken.length === 0 ? 'is-free' : 'is-taken'}`} data-testid="dates">
      {plural(dates.length, 'date')} from {clock.dayText(first.start, now)} until{' '}
      {clock.dayText(last.start, now)}
      {taken.length > 0
        && `. Skipped because of a conflict: ${datesText(taken.map(({ start }) => start), { clock, now })}`}
    </p>
  );
}

interface DatesProps {
  readonly slot: Slot;
  readonly repeat: Repeat;
  readonly known: RepeatFieldsProps['known'];
}
