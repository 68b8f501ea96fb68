/**
 * The fields for the room, the day and the times in the booking form. If the clocks skip a time on
 * that day, or show it twice, the form says so.
 */
import { useRef } from 'react';
import type { Room } from '../../shapes.js';
import { placeOf } from '../../stores/shown-zone.js';
import { isSameZone } from '../../zone.js';
import { RoomSelect } from './fields.js';
import { beginningAt, oddityOf, slotOfText, type Fold, type SlotText } from './form.js';
import { useClock } from '../basics/useClock.js';

export interface SlotFieldsProps {
  readonly value: SlotText;
  /** For a whole day: the time zone in which it begins and ends at midnight. */
  readonly zone: string;
  readonly rooms: readonly Room[];
  onChange(slot: SlotText): void;
}

/** If the clocks show this time twice on that day, asks which one is meant. */
function Oddity({ label, time, fold, date, onFold }: OddityProps) {
  const oddity = oddityOf(date, time, useClock());
  if (oddity === undefined) return null;
  if (oddity.kind === 'gap')
    return (
      <p className="hint is-taken field-wide" role="status" data-testid="no-such-time">
        {oddity.text}
      </p>
    );
  return (
    <label className="field field-wide">
      {label}: {oddity.text}
      <select
        value={fold ?? 'first'}
        data-testid="field-fold"
        // reason: the two options below are the only values.
        onChange={(e) => onFold(e.target.value as Fold)}
      >
        <option value="first">the first time ({oddity.names[0]})</option>
        <option value="second">the second time ({oddity.names[1]})</option>
      </select>
    </label>
  );
}

interface OddityProps {
  readonly label: string;
  readonly date: string;
  readonly time: string;
  readonly fold: Fold | undefined;
  onFold(fold: Fold): void;
}

/** Fields that belong to the old time. When the user changes the time, they are deleted. */
type Optional = 'fromFold' | 'toFold' | 'allDay';
const without = (text: SlotText, ...names: readonly Optional[]): SlotText => {
  const copy = { ...text };
  for (const name of names) delete copy[name];
  return copy;
};

/** When the start changes, the end moves with it. */
function useTimes(value: SlotText, onChange: (slot: SlotText) => void) {
  const clock = useClock();
  const slot = slotOfText(value, clock);
  // The last known length. The start field may be incomplete while the user types in it.
  const lengthMs = useRef<number>(undefined);
  const begin = (from: string): void => {
    if (slot !== undefined) lengthMs.current = slot.end - slot.start;
    onChange(beginningAt(value, from, { lengthMs: lengthMs.current, clock }));
  };
  const end = (to: string): void => {
    lengthMs.current = undefined;
    onChange({ ...without(value, 'toFold'), to });
  };
  return { begin, end };
}

/** The box "All day". The form keeps the times, in case the user unticks the box again. */
function AllDay({ value, zone, onChange }: Omit<SlotFieldsProps, 'rooms'>) {
  const clock = useClock();
  return (
    <label className="tick field-wide">
      <input
        type="checkbox"
        checked={value.allDay !== undefined}
        data-testid="field-all-day"
        onChange={(e) =>
          onChange(e.target.checked ? { ...value, allDay: zone } : without(value, 'allDay'))}
      />
      All day{isSameZone(zone, clock.zone) ? '' : ` in ${placeOf(zone)}`}
    </label>
  );
}

function Times({ value, onChange }: Pick<SlotFieldsProps, 'value' | 'onChange'>) {
  const { date, from, to, fromFold, toFold } = value;
  const { begin, end } = useTimes(value, onChange);
  return (
    <>
      <label className="field">
        From
        <input
          type="time"
          required
          value={from}
          data-testid="field-from"
          onChange={(e) => begin(e.target.value)}
        />
      </label>
      <label className="field">
        To
        <input
          type="time"
          required
          value={to}
          data-testid="field-to"
          onChange={(e) => end(e.target.value)}
        />
      </label>
      <Oddity
        label="From"
        date={date}
        time={from}
        fold={fromFold}
        onFold={(fold) => onChange({ ...value, fromFold: fold })}
      />
      <Oddity
        label="To"
        date={date}
        time={to}
        fold={toFold}
        onFold={(fold) => onChange({ ...value, toFold: fold })}
      />
    </>
  );
}

export function SlotFields({ value, zone, rooms, onChange }: SlotFieldsProps) {
  const day = without(value, 'fromFold', 'toFold');
  return (
    <div className="slot-fields">
      <label className="field field-room">
        Room
        <RoomSelect
          rooms={rooms}
          value={value.room}
          label="Room"
          onChange={(room) => onChange({ ...value, room })}
        />
      </label>
      <label className="field field-day">
        Day
        <input
          type="date"
          required
          value={value.date}
          data-testid="field-date"
          onChange={(e) => onChange({ ...day, date: e.target.value })}
        />
      </label>
      {value.allDay === undefined && <Times value={value} onChange={onChange} />}
      <AllDay value={value} zone={zone} onChange={onChange} />
    </div>
  );
}
