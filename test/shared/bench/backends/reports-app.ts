/** The app of the benchmark of reports. */
import { report } from '@oxbow/sdk/backend';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';

export const ROOMS = 20;

interface Booking {
  readonly id: string;
  readonly room: string;
  readonly hours: number;
  readonly title: string;
}

export default defineApp({
  name: 'reports',
  version: 1,
  tables: { booking: table<Booking>()({ key: 'id' }) },
  mutations: {
    fill: mutation({
      args: unchecked<{ readonly from: number; readonly to: number }>(),
      apply: () => undefined,
      server: {
        after: (tx, { from, to }) => {
          for (let i = from; i < to; i++) {
            tx.booking.put({ id: `booking-${i}`, room: `room-${i % ROOMS}`, hours: 1 + i % 4, title: `Meeting ${i}` }, { overwrite: true });
          }
        },
      },
    }),
  },
  reports: {
    hours: report({
      map: (tx, _args, emit) => {
        for (const { room, hours } of tx.booking.scan()) emit(room, hours);
      },
      reduce: (a, b) => a + b,
    }),
  },
});
