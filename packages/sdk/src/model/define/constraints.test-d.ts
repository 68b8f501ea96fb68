import { expectTypeOf, test } from 'vitest';
import * as z from 'zod';
import {
  caseless, defineApp, each, mutation, reject, table, type Constraints, type RowOf,
} from '../../index.js';

const Booking = z.object({
  id: z.string(), room: z.string().nullable(), hour: z.number().default(9), tags: z.array(z.string()),
});
type Booking = z.output<typeof Booking>;
const indexes = { bySlot: ['room', 'hour'], byTag: [each('tags')] } as const;
const tables = {
  room: table<{ id: string }>()({ key: 'id' }),
  booking: table({ schema: Booking, key: 'id', indexes, unique: ['bySlot'], references: { room: 'room' } }),
};
const app = { name: 'rooms', version: 1, mutations: {} };

test('unique takes the names of plain indexes', () => {
  table<Booking>()({ key: 'id', indexes: { bySlot: ['room', 'hour'] }, unique: ['bySlot'] });
  table<Booking>({ key: 'id', indexes: { bySlot: ['room', 'hour'] }, unique: ['bySlot'] });
  // @ts-expect-error: a misspelled index
  table({ schema: Booking, key: 'id', indexes, unique: ['bySlut'] });
  // @ts-expect-error: the same without a schema
  table<Booking>()({ key: 'id', indexes, unique: ['bySlut'] });
  // @ts-expect-error: an index with each()
  table({ schema: Booking, key: 'id', indexes, unique: ['byTag'] });
  // @ts-expect-error: a table without indexes
  table({ schema: Booking, key: 'id', unique: ['id'] });
});

test('caseless takes a string field, and unless a boolean one', () => {
  const schema = Booking.extend({ isRemoved: z.boolean().optional() });
  const byRoom = [caseless('room'), 'hour'] as const;
  table({ schema, key: 'id', indexes: { byRoom }, unique: [{ index: 'byRoom', unless: 'isRemoved' }] });
  table({ schema, key: 'id', indexes: { byRoom: [caseless('room')] }, unique: ['byRoom'] });
  // @ts-expect-error: a number has no letter case
  table({ schema, key: 'id', indexes: { byHour: [caseless('hour')] } });
  // @ts-expect-error: a number is no flag
  table({ schema, key: 'id', indexes: { byRoom }, unique: [{ index: 'byRoom', unless: 'hour' }] });
});

test('references take fields of the row, and tables of the app', () => {
  // @ts-expect-error: a misspelled field
  table({ schema: Booking, key: 'id', indexes, references: { rom: 'room' } });
  // @ts-expect-error: the same in the short form
  table<Booking>({ key: 'id', references: { rom: 'room' } });
  // @ts-expect-error: a list holds no key
  table({ schema: Booking, key: 'id', indexes, references: { tags: 'room' } });
  const booking = table({ schema: Booking, key: 'id', indexes, references: { room: 'rooms' } });
  const curried = table<Booking>()({ key: 'id', indexes, references: { id: 'room', room: 'rooms' } });
  // @ts-expect-error: a misspelled table
  defineApp({ ...app, tables: { room: tables.room, booking } });
  // @ts-expect-error: the same without a schema
  defineApp({ ...app, tables: { room: tables.room, curried } });
  defineApp({
    ...app,
    tables: {
      room: table<{ id: string }>()({ key: 'id' }),
      // @ts-expect-error: the same in a table that is defined in place
      booking: table({ schema: Booking, key: 'id', indexes, references: { room: 'rooms' } }),
    },
  });
});

test('a constraint gets the rows of its table, and a tx that reads one space', () => {
  defineApp({
    name: 'rooms',
    version: 1,
    tables: {
      room: table<{ id: string }>()({ key: 'id' }),
      booking: table({ schema: Booking, key: 'id', indexes, references: { room: 'room' } }),
    },
    constraints: {
      booking(tx, { before, after }, { space, mutation: name }) {
        expectTypeOf(before).toEqualTypeOf<Readonly<Booking> | undefined>();
        expectTypeOf(after).toEqualTypeOf<Readonly<Booking> | undefined>();
        expectTypeOf([space, name]).toEqualTypeOf<string[]>();
        expectTypeOf(tx).not.toHaveProperty('in');
        expectTypeOf(tx.room).not.toHaveProperty('put');
        return tx.room.has(tx.user ?? '') || reject('no');
      },
    },
    mutations: {
      book: mutation({
        apply(tx) {
          tx.booking.insert({ id: 'a', room: null, tags: [] });
          // @ts-expect-error: a field is missing
          tx.booking.insert({ id: 'a' });
        },
      }),
    },
  });
  // @ts-expect-error: a misspelled table
  defineApp({ ...app, tables, constraints: { bookings: () => true } });
  // @ts-expect-error: no verdict
  defineApp({ ...app, tables, constraints: { booking: () => undefined } });
});

test('constraints can be written in a module of their own', () => {
  const constraints: Constraints<typeof tables> = { booking: (_tx, { after }) => after?.hour !== 0 };
  const defined = defineApp({ ...app, tables, constraints });
  expectTypeOf<RowOf<typeof defined, 'booking'>>().toEqualTypeOf<Readonly<Booking>>();
});
