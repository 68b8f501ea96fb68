import type { There } from '../ics/matching.js';
import type { Booking } from '../shapes.js';

/** A calendar that has only these bookings, as an import sees it. */
export const thereOf = (bookings: readonly Booking[]): There => ({
  find: (id) => bookings.find((booking) => booking.id === id),
  between: (from, to) => bookings.filter(({ start, end }) => start < to && end > from),
  series: () => undefined,
  datesOf: (id) => bookings.filter(({ seriesId }) => seriesId === id),
});
