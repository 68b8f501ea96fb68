/** Lists the bookings that an import leaves as they are, although the file disagrees with them. */
import type { Difference } from '../../ics/again.js';
import type { Room, Slot } from '../../shapes.js';
import { plural } from '../../time/clock.js';
import { useClock } from '../basics/useClock.js';

const SHOWN_MAX = 200;

interface DifferencesProps {
  readonly differing: readonly Difference[];
  readonly rooms: readonly Room[];
  readonly me: string;
  readonly now: number;
  nameOf(user: string): string;
}

export function Differences({ differing, rooms, me, now, nameOf }: DifferencesProps) {
  const clock = useClock();
  if (differing.length === 0) return null;
  const placeText = (slot: Slot): string =>
    `${rooms.find(({ id }) => id === slot.room)?.name ?? 'a removed room'}, ${clock.slotText(slot, now)}`;
  const reasonOf = (by: string): string => (by === me
    ? 'It was changed in this calendar, or by a newer file.'
    : `It belongs to ${nameOf(by)}, who can change it or hand it over to you.`);
  return (
    <details className="problems" open data-testid="import-differing">
      <summary>
        {plural(differing.length, 'booking')} {differing.length === 1 ? 'differs' : 'differ'} from the file
      </summary>
      <ol>
        {differing.slice(0, SHOWN_MAX).map(({ booking, inFile }) => (
          <li key={booking.id}>
            <strong>{booking.title}</strong> stays in {placeText(booking)}.{' '}
            {inFile ? `The file has it in ${placeText(inFile)}.` : 'The file has cancelled or replaced it.'}{' '}
            {reasonOf(booking.by)}
          </li>
        ))}
      </ol>
      {differing.length > SHOWN_MAX && <p className="hint">and {differing.length - SHOWN_MAX} more</p>}
    </details>
  );
}
