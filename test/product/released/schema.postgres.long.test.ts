/**
 * Today's server goes on with the tables that released builds have left in PostgreSQL. These tests
 * run at the real date, because the timestamps come from the clock of the database.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { Scene, WAIT } from './accounts-scene.js';
import { ACCOUNTS_SERVER } from './accounts-servers.js';
import { NOTES, notesAt, signIn, today } from './office.js';
import { buildsWithOffice, expectFeedToGoOn, expectJobsToRun, factsOf, takeStoredLock } from './office-scene.js';
import { OFFICE_SERVER } from './office-servers.js';
import { balancesAfter, balancesAt, commit, COMMITTED, EARNED, grant, round } from './payments.js';
import { startOnDatabase } from './servers.js';

let postgres: SharedPostgres;
beforeAll(async () => void (postgres = await SharedPostgres.join()));
afterAll(() => postgres.close());

/**
 * Loads the dump. A restored dump would begin a new history, and an update of Oxbow does not. So
 * the schema gets the lineage of this database, as if the released build had run on it.
 */
async function databaseWith(folder: string, schema: string): Promise<string> {
  const url = await postgres.createDatabase();
  await query(url, readFileSync(join(folder, 'dump.sql'), 'utf8'));
  await query(url, `update ${schema}.meta set origin =
    (select system_identifier from pg_control_system()) || '/' || '${schema}.commit'::regclass::oid`);
  return url;
}

describe.each(buildsWithOffice)('the schema that build %s stored:', (build) => {
  test('the feed, the jobs, the lock, the rights and a device go on', async () => {
    const scene = new Scene(build);
    const [folder, facts] = [scene.unpack('postgres.gz'), factsOf(scene).postgres];
    const { urls } = await scene.running(startOnDatabase(await databaseWith(folder, 'office'), 'office', OFFICE_SERVER));
    const backend = await scene.running(signIn(urls, 'backend'));
    await expectFeedToGoOn(backend, facts);
    await expectJobsToRun(backend, facts);
    expect(await takeStoredLock(backend, facts)).toBeGreaterThan(facts.lockToken);

    const eve = await (await scene.running(signIn(urls, 'eve'))).open(NOTES);
    await expect.poll(() => eve.health.stalled?.code, WAIT).toBe('access-ended');
    await (await scene.running(signIn(urls, 'ann', { storage: today.file(join(folder, 'ann')) }))).open(NOTES);
    const dan = await scene.running(signIn(urls, 'dan'));
    await expect.poll(() => notesAt(dan), WAIT).toEqual(['ann', 'stored', 'unfed']);
  });

  test('the rows, the past and the id of transact are there, and a client of the last release goes on', async () => {
    const scene = new Scene(build);
    const folder = scene.unpack('postgres.gz');
    const { urls } = await scene.running(startOnDatabase(await databaseWith(folder, 'accounts'), 'accounts', ACCOUNTS_SERVER));
    const bank = await scene.client(urls);
    expect(await grant(bank)).toBe('repeated');
    await commit(await scene.client(urls, { isReleased: true }), round('later'));
    expect(await balancesAt(bank)).toEqual(balancesAfter([...COMMITTED, ...round('later')]));
    expect(await balancesAt(bank, Number(readFileSync(join(folder, 'earned-at'), 'utf8')))).toEqual(balancesAfter(EARNED));
  });
});
