/** Runs `npm run cluster -- --engine postgres`, and does with it what its output suggests. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { forThisTest, temporaryFolder } from '../../servers/postgres/accounts.js';
import { evenlyShared, ownersOf, sql } from '../../servers/postgres/tables.js';
import { chromiumFor, launchBrowser } from './browser.js';
import { Person } from './calendar-person.js';
import { newPinnedContext } from './pinned-date.js';
import { freePort, printed } from './processes.js';

const chromium = chromiumFor('the calendar on PostgreSQL');
const SPACE = 'team-42';

async function startCluster(data: string) {
  const script = spawn(process.execPath, [
    'scripts/cluster.mjs', '--engine', 'postgres', '--skip-build', '--data', data,
    '--port', `${await freePort()}`, '--page-port', `${await freePort()}`,
  ], { stdio: ['ignore', 'pipe', 'pipe'] });
  const exit = once(script, 'exit');
  const stop = async (): Promise<unknown> => {
    script.kill('SIGINT');
    return (await exit)[0];
  };
  onTestFinished(async () => void await stop());
  const [, page = '', a, b, database = ''] =
    await printed(script, /shared calendar: +(\S+)[^]*process ids\): +a (\d+), b (\d+)[^]*psql (\S+) /u);
  return { page, pids: { a: Number(a), b: Number(b) }, database, stop };
}

test.runIf(chromium !== undefined)('no booking is lost or doubled when one of two nodes is killed while two people book', async () => {
  const data = temporaryFolder();
  // As root, the script runs the database as another user.
  chmodSync(data, 0o755);
  const { page, pids, database, stop } = await startCluster(data);
  await evenlyShared(database, ['a', 'b']);
  const browser = await forThisTest(launchBrowser(chromium ?? ''));
  const arrive = async (name: string): Promise<Person> => Person.arrive(
    await newPinnedContext(browser, { viewport: { width: 1280, height: 900 } }), name, { url: `${page}?space=${SPACE}`, day: '2031-05-14' });
  const ann = await arrive('ann');
  await ann.addStarterRooms();
  await ann.inSync();
  const bob = await arrive('bob');
  await bob.lookAtTheDay();
  const titles: string[] = [];
  const bothBook = async (hour: number): Promise<void> => {
    for (const [person, room] of [[ann, 'Harbour'], [bob, 'Kiln']] as const) {
      const title = `${person.name} at ${hour}`;
      titles.push(title);
      await person.book({ title, room, from: `${hour}:00`, to: `${hour}:45` });
    }
  };

  await bothBook(10);
  const [owner] = await ownersOf(database, [SPACE]);
  process.kill(owner === 'a' ? pids.a : pids.b, 'SIGKILL');
  const killedMs = performance.now();
  await bothBook(11);
  await bob.seesBooking('ann at 11', 'committed');
  process.stdout.write(`Commits went on ${Math.round(performance.now() - killedMs)} ms after the kill.\n`);
  await bothBook(12);

  titles.sort();
  for (const person of [ann, bob]) {
    await expect.poll(async () => (await person.sees()).map(({ title, stage }) => `${title}: ${stage}`).sort())
      .toEqual(titles.map((title) => `${title}: committed`));
    await person.isTold(0);
    expect(person.errors).toEqual([]);
  }
  const stored = async (url: string): Promise<string[]> => (await sql<{ title: string }>(url,
    "select data ->> 'title' as title from oxbow.rows where space = $1 and tbl = 'booking' order by 1", [SPACE],
  )).map(({ title }) => title);
  expect(await stored(database)).toEqual(titles);

  expect(await stop()).toBe(0);
  await expect(stored(database)).rejects.toThrow();
  expect(await stored((await startCluster(data)).database)).toEqual(titles);
}, 240_000);
