/** An app whose rows have every type that JSON lacks, with and without a schema. */
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';
import * as z from 'zod';

const Stay = z.object({
  id: z.string(), note: z.string(), from: z.date(), until: z.date().nullable(), cents: z.bigint(),
  days: z.set(z.date()), beds: z.map(z.string(), z.number()),
});

export const tripApp = (version = 1) => defineApp({
  name: 'trip',
  version,
  tables: {
    stay: table({ schema: Stay, key: 'id' }),
    room: table<{ id: string; guest: unknown }>()({
      key: 'id',
      migrate: version === 1 ? {} : { 2: (room: { id: string; guest: unknown }) => ({ ...room, guest: [room.guest] }) },
    }),
  },
  mutations: {
    stay: mutation({ args: Stay, apply: (tx, stay) => tx.stay.put(stay, { overwrite: true }) }),
    book: mutation({
      args: unchecked<{ id: string; guest: unknown }>(),
      check: (tx, { id }) => !tx.room.has(id) || reject('taken'),
      apply: (tx, room) => tx.room.put(room, { overwrite: true }),
    }),
  },
});
