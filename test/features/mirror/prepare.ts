/** One case of a test, with a database and spaces of its own. */
import { mirror, mirrorSql, mirrorStatus, type Pool } from '@oxbow/sdk/mirror';
import type { OxbowError } from '@oxbow/sdk/node';
import type pg from 'pg';
import type { TestContext } from 'vitest';
import { optionsFor, TABLES, type Options } from './app.js';
import { linesInDatabase, linesInOxbow, type Site } from './site.js';

/** A refused space pauses for up to 30 s, and many cases share one busy machine. */
export const PATIENT = { interval: 250, timeout: 120_000 };

let count = 0;

/** Returns a function that installs a mirror on the site. `start` runs the mirror. */
export const preparing = (siteOf: () => Site) => async (
  { onTestFinished, expect }: TestContext, setUp = '', change: (usual: ReturnType<typeof optionsFor>) => Partial<Options> = () => ({}),
) => {
  const site = siteOf();
  const name = `m${++count}`;
  const url = await site.postgres.createDatabase();
  const pool = site.pool(url);
  const options: Options = { ...optionsFor(name), ...change(optionsFor(name)) };
  await pool.query(TABLES + setUp);
  await pool.query(mirrorSql(options));
  const reports: OxbowError[] = [];
  const rights = { [`${name}/*`]: 'rw' };
  const backend = await site.connect('backend', { ...rights, [`feeds/mirror-${name}`]: 'all' }, (error) => reports.push(error));
  const device = await site.connect('ann', rights);
  const start = (more: Partial<Options> = {}, through: Pool = pool, replica = backend): (() => Promise<void>) => {
    const end = new AbortController();
    const running = mirror(replica, through, { ...options, ...more, signal: end.signal });
    const stop = (): Promise<void> => (end.abort(), running);
    onTestFinished(stop);
    return stop;
  };
  const status = () => mirrorStatus(pool, name);
  return {
    name, url, pool, options, backend, device, start, status, reports,
    sql: async (text: string): Promise<unknown[]> => [await pool.query(text)].flat().at(-1)?.rows ?? [],
    shop: await device.open(`${name}/1`),
    said: (code: string) => reports.filter((error) => error.code === code).map(({ message }) => message).join('\n'),
    idle: () => expect.poll(status, PATIENT).toMatchObject({ waitingNotes: 0, uncomparedSpaces: 0, comparedAt: expect.any(Number) }),
    equal: (shops = ['1', '2']) => expect.poll(async () => {
      const here = await linesInOxbow(device, shops.map((shop) => `${name}/${shop}`));
      const there = await linesInDatabase(pool, name);
      return [here.filter((line) => !there.includes(line)), there.filter((line) => !here.includes(line))];
    }, PATIENT).toEqual([[], []]),
  };
};

/** A pool that awaits `before` ahead of each statement of a transaction. */
export const watched = (pool: pg.Pool, before: (text: string, values?: unknown[]) => unknown): Pool => ({
  query: (text, values) => pool.query(text, values),
  async connect() {
    const client = await pool.connect();
    return {
      query: async (text, values) => (await before(text, values), client.query(text, values)),
      release: (isBroken) => client.release(isBroken),
      on: (event, listener) => client.on(event, listener),
      off: (event, listener) => client.off(event, listener),
    };
  },
});

export const SOME = "insert into products values (1, '1', 'nail', 5), (2, '1', 'saw', 900), (3, '2', 'glue', 70);";
export const thingOf = (name: string, key: string | string[], columns: string, table = 'things'): Partial<Options> =>
  ({ read: { thing: { table, key, columns, space: `'${name}/1'` } } });
