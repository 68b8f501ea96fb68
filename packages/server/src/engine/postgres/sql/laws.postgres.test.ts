import { afterAll, beforeAll, expect, test } from 'vitest';
import { databaseLaws } from '../laws/laws.js';
import { query } from '../testing/postgres-server.js';
import { SharedPostgres } from '../testing/shared-postgres.js';
import { checkDatabase } from './check.js';
import { readDatabaseUrl } from './url.js';

let server: SharedPostgres;
beforeAll(async () => { server = await SharedPostgres.join(); });
afterAll(() => server.close());

test('PostgreSQL keeps all laws, and the check leaves no schema behind', async () => {
  const report = await checkDatabase(readDatabaseUrl(server.url, {}));
  expect(report.verdicts).toEqual(Object.keys(databaseLaws).map((law) => ({ law })));
  expect(report).toMatchObject({
    isolation: 'read committed', warnings: [expect.stringContaining('fsync is off')],
    probes: { hasTimelines: true, hasSystemId: true, hasLockTimeout: true },
  });
  expect(await query(server.url, "select from pg_namespace where nspname like 'oxbow%'")).toEqual([]);
});
