/**
 * The app with which released builds have written data since version 0.11. Never change it,
 * because that data must still fit.
 */
import { defineApp, mutation, reject, table } from '@oxbow/sdk';
import { z } from 'zod';

const Stay = z.object({ room: z.string(), guest: z.string() });

export const inn = defineApp({
  name: 'inn',
  version: 1,
  tables: {
    stay: table({ schema: Stay, key: 'room', indexes: { byGuest: ['guest'] }, unique: ['byGuest'] }),
    waiting: table({ schema: Stay, key: 'guest' }),
  },
  mutations: {
    book: mutation({
      args: Stay,
      check: (tx, { room }) => !tx.stay.has(room),
      apply: (tx, stay) => tx.stay.put(stay),
      merge: (tx, stay) => tx.waiting.put(stay),
      inverse: (args, { outcome }) => ({ name: outcome === 'merged' ? 'unwait' : 'cancel', args }),
    }),
    insist: mutation({
      args: Stay,
      check: (tx, { room }) => !tx.stay.has(room) || reject('room-taken'),
      apply: (tx, stay) => tx.stay.put(stay),
    }),
    cancel: mutation({ args: Stay, apply: (tx, { room }) => tx.stay.delete(room) }),
    unwait: mutation({ args: Stay, apply: (tx, { guest }) => tx.waiting.delete(guest) }),
  },
});

export default inn;
