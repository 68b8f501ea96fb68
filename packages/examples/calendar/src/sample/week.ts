/**
 * Sample people and their bookings. The demo opens on such a week, and so does the plain calendar
 * of a new server.
 */
import { memory, openReplica, server } from '@oxbow/sdk';
import { calendar } from '../app.js';
import type { Slot } from '../shapes.js';
import { STARTER_ROOMS } from '../starter.js';
import { HOUR_MS, type Clock } from '../time/clock.js';
import { PEOPLE, WEEK_PREFIX, type Who } from './people.js';

type RoomName = 'harbour' | 'orchard' | 'kiln' | 'assembly';
type Entry = readonly [title: string, by: Who, room: RoomName, hour: number, hours: number];

/** The day of the demo's acts. It leaves three rooms, Ann and Ben free from ten to one. */
const ACT_DAY: readonly Entry[] = [
  ['Stand-up', 'cleo', 'orchard', 9, 0.5], ['Support', 'cleo', 'kiln', 9.5, 1.5],
  ['All hands', 'cleo', 'assembly', 13, 1], ['Pricing', 'ann', 'harbour', 14.5, 1],
  ['Pairing', 'ben', 'kiln', 16, 1.5],
];

const OTHER_DAYS: readonly (readonly Entry[])[] = [
  [
    ['Stand-up', 'cleo', 'orchard', 9, 0.5], ['Kick-off', 'ann', 'assembly', 10, 2],
    ['Hiring', 'ben', 'harbour', 13.5, 1], ['Sales call', 'cleo', 'kiln', 15, 1],
  ],
  [
    ['Backlog', 'ben', 'harbour', 9.5, 1], ['Coffee chat', 'cleo', 'kiln', 11, 1],
    ['User tests', 'ann', 'orchard', 13, 2.5], ['Legal', 'cleo', 'harbour', 16, 1],
  ],
  [
    ['Stand-up', 'cleo', 'orchard', 9, 0.5], ['Launch plan', 'ann', 'harbour', 10.5, 1.5],
    ['Team lunch', 'ben', 'assembly', 12.5, 1], ['Bug bash', 'ben', 'kiln', 14.5, 2],
  ],
  [
    ['Metrics', 'ann', 'kiln', 9.5, 1], ['Retro', 'cleo', 'orchard', 11, 1.5],
    ['Show and tell', 'ben', 'assembly', 14, 1.5],
  ],
];

/** 0 for Sunday. */
const weekdayOf = (day: number, clock: Clock): number =>
  new Date(`${clock.dateInput(day)}T00:00Z`).getUTCDay();

/** The start of the next day from Monday to Friday, so that no act books the past. */
export function actDayAfter(now: number, clock: Clock): number {
  let day = clock.addDays(clock.atHour(now, 12), 1);
  while (weekdayOf(day, clock) % 6 === 0) day = clock.addDays(day, 1);
  return clock.dayStart(day);
}

export interface Day {
  readonly day: number;
  readonly clock: Clock;
}

export function slotOn({ day, clock }: Day, room: RoomName, hour: number, hours = 1): Slot {
  const start = clock.atHour(day, 9) + (hour - 9) * HOUR_MS;
  return { room: `room-${room}`, start, end: start + hours * HOUR_MS };
}

/** The bookings from Monday to Friday in the week of this working day. */
export function weekOf({ day, clock }: Day) {
  const index = weekdayOf(day, clock) - 1;
  return OTHER_DAYS.toSpliced(index, 0, ACT_DAY).flatMap((entries, n) => {
    const on = { day: clock.addDays(clock.atHour(day, 12), n - index), clock };
    const date = clock.dateInput(on.day);
    return entries.map(([title, by, room, hour, hours]) =>
      ({ id: `${WEEK_PREFIX}${date}-${hour}`, title, by, ...slotOn(on, room, hour, hours) }));
  });
}

export interface Filling {
  readonly space: string;
  readonly urls: readonly string[];
  /** One working day of each week. */
  readonly days: readonly Day[];
  userOf(who: Who): string;
}

/**
 * Adds the rooms, the people and their bookings. Nobody can book in the name of somebody else, so
 * each person does that with a replica in memory. Resolves when the server has decided all.
 */
export async function fillWeeks({ space, urls, days, userOf }: Filling): Promise<void> {
  const all = days.flatMap(weekOf);
  await Promise.all((['ann', 'ben', 'cleo'] as const).map(async (who) => {
    const user = userOf(who);
    const sync = [server(urls, { token: `dev:${user}` })];
    const replica = await openReplica({ app: calendar, storage: memory(), sync, user });
    const { mutate } = await replica.open(space);
    for (const room of STARTER_ROOMS) mutate.addRoom(room);
    mutate.addPerson({ ...PEOPLE[who], id: user });
    const bookings = all.filter(({ by }) => by === who).map((each) => ({ ...each, by: user }));
    await mutate.bookSeries({ notes: '', bookings }).until('decided');
    // The rooms are added by everybody, and the weeks may have been filled before.
    await replica.close({ discard: true });
  }));
}

/** Fills the week that the calendar opens on, and the next one. */
export function fillPresent(space: string, urls: readonly string[], clock: Clock): Promise<void> {
  const start = clock.weekStart(Date.now());
  const days = [1, 8].map((n) => ({ day: actDayAfter(clock.addDays(start, n), clock), clock }));
  return fillWeeks({ space, urls, days, userOf: (who) => PEOPLE[who].name });
}
