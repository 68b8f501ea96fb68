/** An app whose inverse depends on the outcome, and whose `cancel` trusts its arguments. */
import type * as sdk from '@oxbow/sdk';

export interface Booking {
  readonly room: string;
  readonly guest: string;
  readonly orElse?: readonly string[];
  /** Another space, which gets a note about the booking. */
  readonly desk?: string;
}

type Sdk = Pick<typeof sdk, 'defineApp' | 'mutation' | 'table' | 'unchecked'>;

/** It takes the SDK, so that a released client can run it. */
export const hotelApp = ({ defineApp, mutation, table, unchecked }: Sdk) => defineApp({
  name: 'hotel',
  version: 1,
  tables: {
    booking: table<Booking>()({ key: 'room' }),
    waiting: table<Booking>()({ key: 'guest' }),
    note: table<{ id: string; text: string }>()({ key: 'id' }),
  },
  mutations: {
    book: mutation({
      args: unchecked<Booking>(),
      spaces: ({ desk }) => (desk ? [desk] : []),
      check: (tx, { room }) => !tx.booking.has(room),
      apply: (tx, { room, guest, desk }) => {
        tx.booking.put({ room, guest }, { overwrite: true });
        if (desk) tx.in(desk).note.put({ id: guest, text: room }, { overwrite: true });
      },
      alternatives: (args) => (args.orElse ?? []).map((room) => ({ ...args, room })),
      merge: (tx, { room, guest }) => tx.waiting.put({ room, guest }, { overwrite: true }),
      inverse: (args, { outcome }) => ({ name: outcome === 'merged' ? 'unwait' : 'cancel', args }),
    }),
    cancel: mutation({
      args: unchecked<Booking>(),
      spaces: ({ desk }) => (desk ? [desk] : []),
      apply: (tx, { room, guest, desk }) => {
        tx.booking.delete(room);
        if (desk) tx.in(desk).note.delete(guest);
      },
      inverse: (args) => ({ name: 'book', args }),
    }),
    unwait: mutation({ args: unchecked<Booking>(), apply: (tx, { guest }) => tx.waiting.delete(guest) }),
  },
});
