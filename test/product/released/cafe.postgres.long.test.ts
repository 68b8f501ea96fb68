/** A mirror goes on with the records that a released build has left in its table `written`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineApp, table } from '@oxbow/sdk';
import { coordination } from '@oxbow/sdk/backend';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { LAST_RELEASE, releasedSdk } from './builds.js';
import { salesIn, startCafe, startMirror, today } from './cafe.js';
import { cafe, CAFE_MIRROR } from './cafe-app.js';
import { confirmReplacement } from './dump.js';

let postgres: SharedPostgres;
beforeAll(async () => void (postgres = await SharedPostgres.join()));
afterAll(() => postgres.close());

describe.each(buildsWith('cafe-mirror.gz'))('the mirror of build %s copies what devices did, and keeps the team\'s edit and deletion,', (build) => {
  test.each([
    ['with today\'s backend', { isReleased: false, isInstalledAgain: false }],
    ['with today\'s backend, after today\'s SQL has run', { isReleased: false, isInstalledAgain: true }],
    ...(build === LAST_RELEASE
      ? [['with the backend of that build, after today\'s SQL has run', { isReleased: true, isInstalledAgain: true }] as const]
      : []),
  ] as const)('%s', async (_, { isReleased, isInstalledAgain }) => {
    const scene = new Scene(build).soonAfter();
    const folder = scene.unpack('cafe-mirror.gz');
    const url = await postgres.createDatabase();
    await query(url, readFileSync(join(folder, 'dump.sql'), 'utf8'));
    const pool = new pg.Pool({ connectionString: url });
    scene.atEnd(() => pool.end());
    if (isInstalledAgain) await pool.query(today.mirrorSql(CAFE_MIRROR));

    const of: typeof today = isReleased ? await releasedSdk() : today;
    const node = await scene.running(startCafe(folder));
    const backend = await scene.running(node.device(of.cafe, 'backend', { of }));
    const mirror = startMirror(backend, pool, of);
    scene.atEnd(() => mirror.close());
    await confirmReplacement(pool, CAFE_MIRROR.name);
    await expect.poll(() => salesIn(pool), WAIT).toEqual(['cake 1 Cheesecake', 'coffee 1 COFFEE', 'tea 2 TEA', 'water 1 WATER']);

    // Only its record tells the mirror that the cake is still the same.
    backend.bar.mutate.sell({ id: 'cake', count: 0 });
    backend.bar.mutate.sell({ id: 'coffee', count: 1 });
    await expect.poll(() => salesIn(pool), WAIT).toEqual(['cake 1 Cheesecake', 'coffee 2 COFFEE', 'tea 2 TEA', 'water 1 WATER']);
  });

  test('in a release that migrates the rows and renames their table', async () => {
    const scene = new Scene(build).soonAfter();
    const folder = scene.unpack('cafe-mirror.gz');
    const url = await postgres.createDatabase();
    await query(url, readFileSync(join(folder, 'dump.sql'), 'utf8'));
    const pool = new pg.Pool({ connectionString: url });
    scene.atEnd(() => pool.end());
    await pool.query('alter table sales rename to takings; create view sales as table takings');

    interface Sale { readonly id: string; readonly count: number }
    const sale = table<Sale>()({ key: 'id', migrate: { 2: (row: Sale) => ({ ...row, count: row.count * 10 }) } });
    const next = defineApp({ name: cafe.name, version: 2, tables: { ...cafe.tables, sale }, mutations: coordination.mutations });
    const node = await scene.running(startCafe(folder, next));
    const { replica } = await scene.running(node.device(next, 'backend'));
    const [write, stop] = [{ sale: { ...CAFE_MIRROR.write.sale, table: 'takings' } }, new AbortController()];
    const running = today.mirror(replica, pool, { ...CAFE_MIRROR, write, signal: stop.signal });
    scene.atEnd(() => (stop.abort(), running));
    await confirmReplacement(pool, CAFE_MIRROR.name);
    await expect.poll(() => salesIn(pool), WAIT).toEqual(['cake 10 Cheesecake', 'coffee 10 COFFEE', 'tea 20 TEA', 'water 10 WATER']);
  });
});
