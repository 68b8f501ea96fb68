import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { isLeftOut } from '../../../../../../scripts/programs.mjs';
import { databaseLaws, tryLaws } from '../laws/laws.js';
import { raceLaws } from '../laws/races.js';
import { PostgresServer, query, withPort } from '../testing/postgres-server.js';
import { checkDatabase } from './check.js';
import { SqlDatabase } from './sql-database.js';
import { readDatabaseUrl } from './url.js';

let server: PostgresServer;
beforeAll(async () => { server = await PostgresServer.start(); });
afterAll(() => server.close());

const holding = (laws: object): object[] =>
  Object.keys(laws).map((law) => ({ law, failure: undefined }));

describe.each(['read committed', 'repeatable read', 'serializable'])('at %s', (isolation) => {
  const database = async (): Promise<string> => {
    const url = await server.createDatabase();
    await query(url, `alter database ${new URL(url).pathname.slice(1)}
      set default_transaction_isolation = '${isolation}'`);
    return url;
  };

  const expectAllLaws = async (url: string): Promise<void> => {
    const report = await checkDatabase(readDatabaseUrl(url, {}));
    expect(report.isolation).toBe(isolation);
    expect(report.verdicts).toEqual(holding(databaseLaws));
  };

  test('all laws hold directly', async () => expectAllLaws(await database()));

  test.skipIf(isLeftOut('pgbouncer'))('all laws hold through PgBouncer', async () => {
    const pooler = await server.startPgBouncer();
    onTestFinished(() => pooler.close());
    await expectAllLaws(withPort(await database(), pooler.port));
  });

  test('the laws of races hold when statements keep their locks for long', async () => {
    const url = await database();
    const open = async (): Promise<SqlDatabase> => {
      const node = await SqlDatabase.open(readDatabaseUrl(url, {}));
      onTestFinished(() => new Promise<void>((done) => node.close(done)));
      return node;
    };
    const nodes = [await open(), await open(), await open()] as const;
    // A whole take-over fits into the time in which a new fence is not committed yet.
    await query(url, `
      create function slow() returns trigger language plpgsql
        as 'begin perform pg_sleep(tg_argv[0]::float); return null; end';
      create trigger made after insert on oxbow.fence for each row execute function slow(0.05);
      create trigger closed after delete on oxbow.fence for each row execute function slow(0.002);
      create trigger slow after insert or delete on oxbow.commit
        for each row execute function slow(0.01)`);
    const verdicts = [];
    for await (const verdict of tryLaws(nodes, raceLaws)) verdicts.push(verdict);
    expect(verdicts).toEqual(holding(raceLaws));
  });
});

test('all laws hold with a linguistic collation, old escapes, and no access to timelines', async () => {
  const url = server.url.replace(/oxbow$/, 'odd');
  await server.admin(
    "create database odd owner oxbow template template0 locale_provider icu icu_locale 'en'");
  await server.admin(`alter database odd set standard_conforming_strings = off;
    alter database odd set bytea_output = escape; alter database odd set search_path = '';
    revoke execute on function pg_current_wal_lsn, pg_control_system from public`, url);
  const report = await checkDatabase(readDatabaseUrl(url, {}));
  expect(report.verdicts).toEqual(holding(databaseLaws));
  expect(report.probes).toMatchObject({ hasTimelines: false, hasSystemId: false });
  expect(report.warnings).toContainEqual(expect.stringContaining('does not tell its timeline'));
});
