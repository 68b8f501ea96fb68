/** An app whose bookings make jobs, for the tests of locks and jobs. */
import { coordination, enqueue, holds } from '@oxbow/sdk/backend';
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';

export interface Booking {
  readonly id: string;
  readonly by: string | null;
}

export const app = defineApp({
  name: 'rooms',
  version: 1,
  tables: { ...coordination.tables, booking: table<Booking>()({ key: 'id' }) },
  mutations: {
    ...coordination.mutations,
    book: mutation({
      args: unchecked<{ id: string }>(),
      spaces: () => ['jobs/mail'],
      check: (tx, { id }) => !tx.booking.has(id),
      apply: (tx, { id }) => tx.booking.put({ id, by: tx.user }, { overwrite: true }),
      server: { after: (tx, { id }) => enqueue(tx.in('jobs/mail'), 'confirm', { id, by: tx.user }) },
    }),
    add: mutation({
      args: unchecked<{ kind: string; args?: unknown; at?: number }>(),
      apply: (tx, { kind, args, at }) => enqueue(tx, kind, args, { at }),
    }),
    /** Books only under a lock of the space `locks`. */
    guarded: mutation({
      args: unchecked<{ id: string; locks: string; ticket: string }>(),
      spaces: ({ locks }) => [locks],
      apply: (tx, { id }) => tx.booking.put({ id, by: tx.user }, { overwrite: true }),
      server: { check: (tx, lock) => holds(tx.in(lock.locks), lock) || reject('lock-lost') },
    }),
  },
  access: { tables: [], from: (space) => space, right: () => 'rw' },
});

export default app;
