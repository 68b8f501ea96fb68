/** A mirror goes on with the schema, the notes and the cursor that a released build has left. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { isBefore, LAST_RELEASE, releasedSdk } from './builds.js';
import { confirmReplacement } from './dump.js';
import { startNode } from './servers.js';
import { copiesOf, SHOP_SERVER, signIn, today } from './shop.js';
import { SHOP_MIRROR } from './shop-app.js';

/** These builds number their notes with a sequence. */
const WITH_SEQUENCE = ['1311e094', 'b80b8e0f'];

let postgres: SharedPostgres;
beforeAll(async () => void (postgres = await SharedPostgres.join()));
afterAll(() => postgres.close());

describe.each(buildsWith('shop.gz'))('the mirror that build %s has left with unread notes catches up', (build) => {
  test.each([
    ['with today\'s backend', { isReleased: false, isInstalledAgain: false }],
    ['with today\'s backend, after today\'s SQL has run', { isReleased: false, isInstalledAgain: true }],
    ...(build === LAST_RELEASE ? [
      ['with the backend of that build', { isReleased: true, isInstalledAgain: false }],
      ['with the backend of that build, after today\'s SQL has run', { isReleased: true, isInstalledAgain: true }],
    ] as const : []),
  ] as const)('%s', async (_, { isReleased, isInstalledAgain }) => {
    const scene = new Scene(build);
    const folder = scene.unpack('shop.gz');
    const url = await postgres.createDatabase();
    await query(url, readFileSync(join(folder, 'dump.sql'), 'utf8'));
    const pool = new pg.Pool({ connectionString: url });
    scene.atEnd(() => pool.end());
    const of = isReleased ? await releasedSdk<typeof today>() : today;
    if (isInstalledAgain) await pool.query(today.mirrorSql(SHOP_MIRROR));
    const status = () => of.mirrorStatus(pool, SHOP_MIRROR.name);
    const isTold = !isReleased && !isInstalledAgain && WITH_SEQUENCE.includes(build);
    const failures = isTold ? [{ code: 'mirror-outdated' }] : [];
    expect(await status()).toMatchObject({ waitingNotes: 5, failures });
    if (isInstalledAgain) {
      const write = "create sequence own start 77; select nextval('own'); update products set name = name where id = 1";
      expect(await query(url, `${write}; select lastval()`)).toEqual([{ lastval: '77' }]);
    }

    if (!isReleased) await pool.query("update orders set product = 2 where id = 'copied'");
    const { urls } = await scene.running(startNode(join(folder, 'node'), {}, undefined, SHOP_SERVER));
    const backend = await scene.running(signIn(urls, of));
    const stop = new AbortController();
    const running = of.mirror(backend, pool, { ...SHOP_MIRROR, signal: stop.signal });
    scene.atEnd(async () => {
      stop.abort();
      await running;
    });
    if (!isBefore('0.7.0', build)) await confirmReplacement(pool, SHOP_MIRROR.name);
    await expect.poll(() => copiesOf(backend, pool), WAIT).toEqual([
      'shop/north 1 long nail', 'shop/north 4 file', 'shop/south 2 saw',
      // Today's backend adopts the row as the team has left it.
      `shop/north copied ${isReleased ? 1 : 2}`, 'shop/north late 4',
    ]);
    await expect.poll(status, WAIT).toMatchObject({ waitingNotes: 0, failed: failures.length, failures });
  });
});
