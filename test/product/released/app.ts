/**
 * The app with which released builds have written the data in the folders beside this file. Never
 * change it, because that data must still fit.
 */
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk';

export interface Booking {
  readonly id: string;
  readonly room: string;
  readonly hour: number;
  readonly title: string;
  /** How often the title was changed. If an update is applied twice, this number is wrong. */
  readonly edits: number;
  /** JSON has no dates and sets. This field and the next one test how the SDK stores them. */
  readonly day: Date;
  readonly guests: ReadonlySet<string>;
}

type Wish = Omit<Booking, 'edits'> & { readonly orElse: readonly string[] };

export const app = defineApp({
  name: 'rooms',
  version: 1,
  tables: {
    booking: table<Booking>()({ key: 'id', indexes: { bySlot: ['room', 'hour'] } }),
  },
  mutations: {
    book: mutation({
      args: unchecked<Wish>(),
      check: (tx, { room, hour }) => tx.booking.index('bySlot').get(room, hour).none(),
      apply: (tx, { orElse: _, ...booking }) => tx.booking.put({ ...booking, edits: 0 }),
      alternatives: ({ orElse, ...wish }) => orElse.map((room) => ({ ...wish, room, orElse: [] })),
      merge: (_tx, { room }) => reject('room-taken', { room }),
      inverse: ({ id }) => ({ name: 'cancel', args: { id } }),
    }),
    cancel: mutation({
      args: unchecked<Pick<Booking, 'id'>>(),
      apply: (tx, { id }) => tx.booking.delete(id),
    }),
    retitle: mutation({
      args: unchecked<Pick<Booking, 'id' | 'title'>>(),
      ifNeededIsRefused: 'review',
      apply: (tx, { id, title }) =>
        tx.booking.update(id, { title, edits: (tx.booking.get(id)?.edits ?? 0) + 1 }),
    }),
  },
});

export default app;
