/**
 * Writes a calendar for stored-series.test.ts: the data of a server, and a device of Ann's that has
 * unsent updates. To write the one of a release, copy this folder and packed-folder.ts into a
 * checkout of that release, and run this file there with the name of the result as its argument.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { file, openReplica, server } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import { calendar } from '../../../../packages/examples/calendar/src/app.js';
import { planBookings } from '../../../../packages/examples/calendar/src/ics/plan.js';
import { readCalendar } from '../../../../packages/examples/calendar/src/ics/read.js';
import { STARTER_ROOMS } from '../../../../packages/examples/calendar/src/starter.js';
import { packFolder } from '../../released/packed-folder.js';
import { COURSE } from './course.js';

const HOUR_MS = 3_600_000;
const TUESDAY = Date.UTC(2031, 4, 13);

function timesOn(day: number, hour: number) {
  const start = TUESDAY + (24 * day + hour) * HOUR_MS;
  return { start, end: start + HOUR_MS };
}

/** Three Tuesdays. Releases before 0.10 don't know `repeats`, and leave it out. */
function weekly(title: string, hour: number) {
  const common = { title, by: 'ann', room: 'room-harbour', zone: 'UTC', seriesId: title, repeats: 'week' } as const;
  const bookings = [0, 1, 2].map((week) => ({ ...common, id: `${title}-${week + 1}`, ...timesOn(7 * week, hour) }));
  return { notes: 'Bring maps', bookings };
}

const folder = mkdtempSync(join(tmpdir(), 'oxbow-stored-calendar-'));
const node = createServer({ app: calendar, data: join(folder, 'server'), port: 0, auth: { devAuth: true }, logger: silentLogger });
const { url } = await node.listen();
const sync = [server(url, { token: 'dev:ann' })];
const replica = await openReplica({ app: calendar, user: 'ann', storage: file(join(folder, 'ann')), sync });
const { mutate } = await replica.open('team');

for (const room of STARTER_ROOMS) mutate.addRoom(room);
mutate.bookSeries(weekly('untouched', 8));
mutate.bookSeries(weekly('cancelled', 9));
mutate.bookSeries(weekly('shifted', 10));
const { events } = readCalendar(COURSE, { window: { from: 0, to: Date.UTC(2100, 0) }, localZone: 'UTC' });
const course = planBookings(events, { rooms: STARTER_ROOMS, fallbackRoom: undefined, by: 'ann', localZone: 'UTC' });
for (const { booking } of course) mutate.book(booking);
await mutate.move({ id: course.at(-1)?.booking.id ?? '', ...timesOn(13, 14) }).until('committed');

replica.goOffline();
mutate.cancel({ id: 'cancelled-3' });
const ids = ['shifted-1', 'shifted-2', 'shifted-3'];
mutate.beginMove({ moveId: 'move', ids });
for (const [week, id] of ids.entries()) mutate.move({ id, ...timesOn(7 * week + 1, 10), moveId: 'move' });
await mutate.bookSeries(weekly('unsent', 11)).until('saved');
await replica.close();
await node.close();

packFolder(folder, process.argv[2] ?? 'calendar.gz');
rmSync(folder, { recursive: true });
