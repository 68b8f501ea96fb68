import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { WISHES_MAX, type Booking, type Room } from './shapes.js';
import {
  elsewhere,
  inTheWay,
  laterSlots,
  otherRooms,
  suggestions,
  withAnyRoom,
  type SearchOptions,
} from './slots.js';

const HOUR = 3_600_000;
const day = Date.UTC(2026, 5, 1);
const room = (id: string, capacity: number): Room => ({
  id,
  name: id,
  colour: '#123456',
  capacity,
});
const booking = (id: string, where: string, fromHour: number, toHour: number): Booking => ({
  id,
  room: where,
  start: day + fromHour * HOUR,
  end: day + toHour * HOUR,
  title: id,
  by: 'ada',
  notes: '',
  createdAt: 0,
});
const rooms = [room('blue', 6), room('green', 12), room('hall', 60), room('nook', 2)];
const nineToFive = ({ start, end }: { start: number; end: number }): boolean =>
  start % (24 * HOUR) >= 9 * HOUR && (start % (24 * HOUR)) + end - start <= 17 * HOUR;
const options = (bookings: Booking[], more: Partial<SearchOptions> = {}): SearchOptions => ({
  bookings,
  rooms,
  notBefore: day,
  isWorkingTime: nineToFive,
  zone: 'UTC',
  count: 3,
  ...more,
});
const wanted = { room: 'blue', start: day + 10 * HOUR, end: day + 11 * HOUR };

describe('any free room', () => {
  it('follows the chosen alternatives, with the rooms that look taken last', () => {
    const chosen = [{ ...wanted, room: 'nook' }];
    const all = withAnyRoom(wanted, chosen, options([booking('a', 'green', 10, 11)]));
    expect(all).toEqual(['nook', 'hall', 'green'].map((id) => ({ ...wanted, room: id })));
  });

  it('tries a large room that looks taken before a small one that looks free', () => {
    const all = withAnyRoom(wanted, [], options([booking('a', 'green', 10, 11)]));
    expect(all.map(({ room: id }) => id)).toEqual(['hall', 'green', 'nook']);
  });

  it('finds the only free room of a team that has more rooms than a booking has alternatives', () => {
    const many = Array.from({ length: 30 }, (_, n) => room(`room-${n}`, n + 1));
    const taken = many.slice(0, -1).map(({ id }) => booking(id, id, 10, 11));
    const all = withAnyRoom(wanted, [], { rooms: many, bookings: taken });
    expect([all.length, all[0]?.room]).toEqual([WISHES_MAX, 'room-29']);
  });
});

describe('free slots', () => {
  it('a booking right before or after the wanted time does not block it, and a booking never blocks itself', () => {
    const around = [
      booking('a', 'blue', 9, 10),
      booking('b', 'blue', 11, 12),
      booking('c', 'green', 10, 11),
    ];
    expect(inTheWay(around, wanted)).toBeUndefined();
    expect(inTheWay([booking('me', 'blue', 10, 11)], { ...wanted, self: 'me' })).toBeUndefined();
    expect(inTheWay([booking('long', 'blue', 3, 23)], wanted)?.id).toBe('long');
  });

  it('a booking without guests is in the way only if its owner is newly invited', () => {
    const own = { ...booking('a', 'green', 10, 11), by: 'bo' };
    const people = ['cal', 'bo'];
    expect(inTheWay([own], { ...wanted, people })).toBe(own);
    expect(inTheWay([own], { ...wanted, people: ['bo', 'cal'] })).toBeUndefined();
    const meeting = { ...own, ...wanted, id: 'b', by: 'cal', people };
    expect(inTheWay([own, meeting], { ...wanted, self: 'b', people })).toBeUndefined();
  });

  it('another meeting of the same people is in the way, in whatever room', () => {
    const meeting = { ...booking('a', 'green', 10, 11), people: ['ada', 'bo'] };
    expect(inTheWay([meeting], { ...wanted, people: ['cal', 'bo'] })).toBe(meeting);
    expect(inTheWay([meeting], { ...wanted, people: ['cal', 'dee'] })).toBeUndefined();
    const found = suggestions({ ...wanted, people: ['cal', 'bo'] }, options([meeting]));
    expect(found.map(({ room, start }) => [room, (start - day) / HOUR]))
      .toEqual([['blue', 11], ['blue', 12], ['blue', 13]]);
  });

  it('later times skip taken ones and hours at which nobody meets', () => {
    const taken = [booking('a', 'blue', 10, 12), booking('b', 'blue', 13, 16)];
    expect(laterSlots(wanted, options(taken)).map((s) => (s.start - day) / HOUR)).toEqual([
      12, 16, 33,
    ]);
  });

  it('suggested times do not overlap the wanted time, which somebody may still take', () => {
    expect(laterSlots(wanted, options([])).map((s) => (s.start - day) / HOUR)).toEqual([
      11, 12, 13,
    ]);
    const late = booking('late', 'blue', 10.5, 11);
    expect(laterSlots(wanted, options([late]))[0]?.start).toBe(day + 11 * HOUR);
  });

  it('no time in the past is suggested', () => {
    const late = laterSlots(wanted, options([], { notBefore: day + 14.1 * HOUR }));
    expect((late[0]?.start ?? 0) - day).toBe(14.25 * HOUR);
    expect(
      suggestions(wanted, options([], { notBefore: day + 14 * HOUR })).every(
        (s) => s.room === 'blue',
      ),
    ).toBe(true);
  });

  it('the smallest room with enough seats comes first, and rooms that are too small come last', () => {
    expect(otherRooms(wanted, options([])).map((s) => s.room)).toEqual(['green', 'hall', 'nook']);
    expect(otherRooms(wanted, options([booking('x', 'green', 8, 18)])).map((s) => s.room)).toEqual([
      'hall',
      'nook',
    ]);
  });

  it('if every room is taken, the room that becomes free first is suggested', () => {
    const full = rooms.map((r, i) => booking(r.id, r.id, 10, 11 + i));
    const found = elsewhere(wanted, options(full, { count: 2 }));
    expect(found.map((s) => [s.room, (s.start - day) / HOUR])).toEqual([
      ['green', 12],
      ['green', 13],
    ]);
    expect(elsewhere(wanted, options([], { count: 2 })).map((s) => s.room)).toEqual([
      'green',
      'hall',
    ]);
  });

  it('whatever is booked, each suggestion is free and differs from the wanted time', async () => {
    const any = fc.record({
      room: fc.constantFrom('blue', 'green', 'hall', 'nook'),
      from: fc.integer({ min: 0, max: 100 }),
      quarters: fc.integer({ min: 1, max: 40 }),
    });
    await fc.assert(
      fc.property(fc.array(any, { maxLength: 40 }), (list) => {
        const bookings = list.map((b, i) =>
          booking(String(i), b.room, b.from / 4, (b.from + b.quarters) / 4),
        );
        for (const slot of suggestions(wanted, options(bookings, { count: 6 }))) {
          expect(inTheWay(bookings, slot)).toBeUndefined();
          expect(slot.room === wanted.room && slot.start === wanted.start).toBe(false);
        }
      }),
    );
  });
});
