/** Suggests alternatives for the booking form. They are free as far as this device knows. */
import { WISHES_MAX, type Slot } from '../../shapes.js';
import { elsewhere, laterSlots } from '../../slots.js';
import type { Clock } from '../../time/clock.js';
import type { Known } from './fields.js';
import { slotOfWish, wishText, type WishText } from './form.js';

const sameSlot = (a: Slot, b: Slot): boolean => a.room === b.room && a.start === b.start;

/** The alternatives that the form has already, and what is needed to find more. */
export interface Listed {
  readonly wishes: readonly WishText[];
  /** The id of the booking that is changed, if there is one. It does not block itself. */
  readonly self: string | undefined;
  readonly known: Pick<Known, 'rooms' | 'now' | 'bookingsBetween'> & Partial<Pick<Known, 'people'>>;
}

/** The best other room or other time that is not in the list yet. */
export function proposal(kind: 'room' | 'time', first: Slot, list: Listed, clock: Clock): Slot {
  const { wishes, self, known } = list;
  const listed = [first, ...wishes.map((w) => slotOfWish(w, first, clock))];
  const find = kind === 'room' ? elsewhere : laterSlots;
  const found = find({ ...first, self, people: known.people }, {
    bookings: known.bookingsBetween(first.start, clock.addDays(first.end, 8)),
    rooms: known.rooms,
    notBefore: known.now,
    isWorkingTime: clock.isWorkingTime,
    zone: clock.zone,
    count: WISHES_MAX + 1,
  });
  const isListed = (slot: Slot): boolean =>
    listed.some((l) => l !== undefined && sameSlot(l, slot));
  return found.find((slot) => !isListed(slot)) ?? first;
}

/**
 * Call this when the first choice changes. Replaces the alternatives that were suggested for the
 * old one. Those that the user has chosen stay.
 */
export function following(first: Slot, list: Listed, clock: Clock): readonly WishText[] {
  const { wishes } = list;
  const done = wishes.filter(({ kind }) => kind === undefined);
  return wishes.map((wish) => {
    if (wish.kind === undefined) return wish;
    const slot = proposal(wish.kind, first, { ...list, wishes: done }, clock);
    const next = { ...wishText(slot, wish.key, clock), kind: wish.kind };
    done.push(next);
    return next;
  });
}
