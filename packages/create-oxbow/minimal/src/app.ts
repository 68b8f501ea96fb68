import { defineApp, mutation, table } from '@oxbow/sdk';
import * as z from 'zod';

const Booking = z.object({
  id: z.string(),
  room: z.string(),
  hour: z.number().int().min(0).max(23),
  title: z.string().max(100),
});

export default defineApp({
  name: 'rooms',
  version: 1,
  tables: {
    booking: table({
      schema: Booking,
      key: 'id',
      indexes: { bySlot: ['room', 'hour'] },
      unique: ['bySlot'],
    }),
  },
  mutations: {
    book: mutation({
      args: Booking.extend({ orElse: z.array(z.string()).optional() }),
      apply: (tx, { id, room, hour, title }) =>
        tx.booking.insert({ id, room, hour, title }),
      alternatives: ({ orElse = [], ...booking }) =>
        orElse.map((room) => ({ ...booking, room })),
    }),
  },
});
