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
  const count = differing.length;
  if (count === 0) return null;
  const placeText = (slot: Slot): string => {
    const room = rooms.find(({ id }) => id === slot.room)?.name ?? 'a removed room';
    return `${room}, ${clock.slotText(slot, now)}`;
  };
  const fileText = (slot: Slot | undefined): string =>
    (slot ? `The file has it in ${placeText(slot)}.` : 'The file has cancelled or replaced it.');
  const reasonOf = (by: string): string => (by === me
    ? 'It was changed in this calendar, or by a newer file.'
    : `It belongs to ${nameOf(by)}, who can change it or hand it over to you.`);
  return (
    <details className="problems is-unnumbered" open data-testid="import-differing">
      <summary>
        {plural(count, 'booking')} {count === 1 ? 'differs' : 'differ'} from the file
      </summary>
      <ol>
        {differing.slice(0, SHOWN_MAX).map(({ booking, inFile }) => (
          <li key={booking.id}>
            <strong>{booking.title}</strong> stays in {placeText(booking)}.{' '}
            {fileText(inFile)} {reasonOf(booking.by)}
          </li>
        ))}
      </ol>
      {count > SHOWN_MAX && <p className="hint">and {count - SHOWN_MAX} more</p>}
    </details>
  );
}
