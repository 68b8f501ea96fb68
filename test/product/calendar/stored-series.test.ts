/**
 * The calendars that earlier releases have stored get the rows of their series, and keep their
 * bookings and unsent updates. stored/write.ts says what they contain.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { file, openReplica, server } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { expect, it, onTestFinished } from 'vitest';
import { calendar } from '../../../packages/examples/calendar/src/app.js';
import { sessionOn } from '../../../packages/examples/calendar/src/session/open.js';
import { clock, settle } from '../../../packages/examples/calendar/src/testing/team.js';
import { unpackFolder } from '../released/packed-folder.js';
import { bookingsOf, extend, importFile, textOf } from './series-steps.js';
import { COURSE } from './stored/course.js';

const STORED = join(import.meta.dirname, 'stored');

/** Only the server of `described.gz` has stored a description of its app, which had version 7. */
const names = readdirSync(STORED).filter((name) => name.endsWith('.gz'));

function unpacked(name: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-stored-calendar-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  unpackFolder(join(STORED, name), folder);
  return folder;
}

it.for(names)('the calendar in %s keeps its work, and its series go on by their rules', async (name) => {
  const folder = unpacked(name);
  const events: string[] = [];
  const logger = { log: (_: string, event: string) => void events.push(event) };
  const node = createServer({ app: calendar, data: join(folder, 'server'), port: 0, auth: { devAuth: true }, dev: false, logger });
  const { url } = await node.listen();
  onTestFinished(() => node.close());
  const sync = [server(url, { token: 'dev:ann' })];
  const replica = await openReplica({ app: calendar, user: 'ann', storage: file(join(folder, 'ann')), sync });
  onTestFinished(() => replica.close());
  const zone = { get: () => clock, subscribe: () => () => undefined };
  const ann = await sessionOn(replica, 'server', { space: 'team', me: 'ann', clock: zone });
  await settle(ann);
  const titled = (title: string) => bookingsOf(ann).filter((booking) => booking.title === title);
  const datesOf = (title: string) => titled(title).map(textOf);
  expect(bookingsOf(ann).filter(({ notes }) => notes === 'Bring maps')).toHaveLength(11);

  ann.cancel(titled('course')[1]?.id ?? expect.unreachable());
  expect(await importFile(ann, COURSE)).toMatchObject({ fresh: [], moves: [] });
  for (const title of ['untouched', 'cancelled', 'shifted', 'unsent', 'course'])
    extend(ann, titled(title)[0] ?? expect.unreachable(), 1);
  await settle(ann);
  expect(datesOf('untouched')).toEqual(['0 Tue 8', '1 Tue 8', '2 Tue 8', '3 Tue 8']);
  expect(datesOf('cancelled')).toEqual(['0 Tue 9', '1 Tue 9', '3 Tue 9']);
  expect(datesOf('shifted')).toEqual(['0 Wed 10', '1 Wed 10', '2 Wed 10', '3 Wed 10']);
  expect(datesOf('unsent')).toEqual(['0 Tue 11', '1 Tue 11', '2 Tue 11', '3 Tue 11']);
  expect(datesOf('course')).toEqual(['0 Tue 14', '2 Mon 14', '3 Tue 14']);
  expect(ann.team.query((tx) => tx.series.all(), { view: 'committed' })).toHaveLength(5);
  expect(ann.team.conflicts).toEqual([]);
  expect(events.filter((event) => event.startsWith('release-'))).toEqual([]);
});
