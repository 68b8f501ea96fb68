/**
 * Reads any number of bookings, a page at a time. One query may read only 200,000 rows, which an
 * office reaches within a few years, and would block the page long before that.
 */
import type { ReadTx, Space } from '@oxbow/sdk';
import type { calendar } from './app.js';
import type { Booking } from './shapes.js';

const PAGE_SIZE = 500;

/**
 * Yields the bookings that start at `middle` or later, in order, and then the earlier ones, the
 * latest first. Each page is a query of its own, so a booking that moves meanwhile may come twice.
 */
export function* bookingPages(
  team: Pick<Space<typeof calendar>, 'query'>, middle = 0,
): Generator<readonly Booking[], void> {
  for (const isForwards of [true, false]) {
    let cursor: [start: number] | [start: number, id: string] = [middle];
    const readPage = (tx: ReadTx<typeof calendar>): readonly Booking[] => {
      const byStart = tx.booking.index('byStart');
      if (!isForwards) return byStart.before(cursor).reverse().limit(PAGE_SIZE).all();
      const rest = cursor.length === 1 ? byStart.from(cursor) : byStart.after(cursor);
      return rest.limit(PAGE_SIZE).all();
    };
    for (;;) {
      const page = team.query(readPage);
      const last = page.at(-1);
      if (last === undefined) break;
      cursor = [last.start, last.id];
      yield page;
    }
  }
}
