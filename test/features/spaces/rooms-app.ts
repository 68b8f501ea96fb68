/** An app whose mutations check nothing, so that only its constraints keep order. */
import { defineApp, mutation, reject, table, withServerRules } from '@oxbow/sdk';
import { coordination, enqueue } from '@oxbow/sdk/backend';
import * as z from 'zod';

const Booking = z.object({ id: z.string(), room: z.string(), hour: z.number(), isPaid: z.boolean().optional() });

/** With `false`, it is the release from before the constraints. */
export const roomsApp = (hasConstraints = true) => defineApp({
  name: 'rooms',
  version: 1,
  tables: {
    ...coordination.tables,
    room: table({ schema: z.object({ id: z.string() }), key: 'id' }),
    booking: table({
      schema: Booking,
      key: 'id',
      indexes: { bySlot: ['room', 'hour'] },
      ...(hasConstraints && { unique: ['bySlot'], references: { room: 'room' } }),
    }),
  },
  constraints: hasConstraints ? { booking: (_tx, { before }) => !before?.isPaid || reject('paid') } : {},
  mutations: {
    addRoom: mutation({ args: z.string(), apply: (tx, id) => tx.room.insert({ id }) }),
    removeRoom: mutation({ args: z.string(), apply: (tx, id) => tx.room.delete(id) }),
    book: mutation({
      description: 'Books a room.',
      args: Booking.extend({ orElse: z.array(z.string()).default([]) }),
      apply: (tx, { orElse: _, ...booking }) => tx.booking.put(booking, { overwrite: true }),
      alternatives: (args) => args.orElse.map((room) => ({ ...args, room })),
    }),
    move: mutation({
      args: z.object({ id: z.string(), hour: z.number() }),
      apply: (tx, { id, hour }) => tx.booking.update(id, { hour }),
      inverse: ({ id }, { before }) => ({ name: 'move', args: { id, hour: before.booking.get(id)?.hour } }),
    }),
  },
});

export const app = roomsApp();

/** Each booking also queues a job. */
export const appWithJobs = withServerRules({ ...app, needsServerRules: true }, {
  book: { after: (tx, { id }) => void enqueue(tx, 'confirm', id) },
});
