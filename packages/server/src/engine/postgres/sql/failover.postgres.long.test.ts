import { expect, onTestFinished, test, vi } from 'vitest';
import { isLeftOut } from '../../../../../../scripts/programs.mjs';
import type { Lineage } from '../database.js';
import { ask } from '../laws/trial.js';
import { PostgresServer, query, type PostgresOptions } from '../testing/postgres-server.js';
import { joined, open, overdueWrite, PASSWORD, refusal, SPACE, write } from '../testing/sql-nodes.js';
import { Connection } from './connection.js';
import type { SqlDatabase } from './sql-database.js';
import { readDatabaseUrl } from './url.js';

async function started(settings: PostgresOptions['settings'] = {}): Promise<PostgresServer> {
  const server = await PostgresServer.start({ password: PASSWORD, settings });
  onTestFinished(() => server.close());
  return server;
}

const lineageOf = async (node: SqlDatabase): Promise<Lineage> =>
  (await ask<{ present: Lineage }>((done) => node.meta(done))).present;

test('a node goes on in the same lineage after a shutdown and a crash of the database', async () => {
  const server = await started();
  const node = await joined(server.url);
  const lineage = await lineageOf(node);
  for (const [number, end] of (['stop', 'crash'] as const).entries()) {
    await server[end]();
    expect(await refusal(write(node, number))).toMatch(/^passing database-away/);
    await server.start();
    expect(await write(node, number, {}, { timeline: lineage.timeline })).toBe('written');
  }
  expect(await lineageOf(node)).toEqual(lineage);
});

test('a standby is refused, and a URL with both members follows its promotion', async () => {
  const primary = await started();
  const standby = await primary.startStandby();
  expect(await refusal(open(standby.url))).toMatch(/^passing database-standby: .* Name the primary/);
  const node = await joined(primary.url.replace('@127', `@127.0.0.1:${standby.port},127`));
  const before = await lineageOf(node);
  await write(node, 0);
  await standby.catchUpWith(primary);
  await primary.crash();
  expect(await refusal(write(node, 1))).toMatch(/^passing database-away/);
  await standby.promote();
  const after = await lineageOf(node);
  expect(after).toEqual({ origin: before.origin, timeline: '00000002' });
  expect(await write(node, 1, {}, { timeline: before.timeline })).toBe('fenced');
  expect(await write(node, 1, {}, { timeline: after.timeline })).toBe('written');
});

test.skipIf(isLeftOut('pgbouncer'))('a node reads nothing from a standby to which a pooler has moved its connections', async () => {
  const server = await started();
  const node = await joined((await server.startPgBouncer()).url);
  await write(node, 0);
  const load = (): Promise<unknown> => ask<unknown>((done) => node.loadCommits(SPACE, done));
  await load();
  await server.admin("copy (select) to program 'cat > standby.signal'");
  await server.stop();
  await server.start();
  expect(await refusal(load())).toMatch(/^passing database-standby: .*it is a standby\./);
  expect(server.log).toContain('division by zero');
});

test('a batch does not count as written if its wait for the standby was cancelled', async () => {
  const server = await started();
  const node = await joined(server.url);
  await server.admin("alter system set synchronous_standby_names = 'away'");
  await server.stop();
  await server.start();
  const written = refusal(write(node, 0));
  await expect.poll(async () => (await server.admin(
    "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'")).length)
    .toBe(1);
  expect(await written).toMatch(/^passing database-busy: .*standby has not confirmed/);
  expect(await write(node, 0)).toBe('fenced');
});

test('a batch whose answer is overdue is not cancelled, and its repeat finds it written', async () => {
  const server = await started();
  const { url } = server;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const [patient, hasty] = [await joined(url), await open(url, 100)];
  await Connection.using(readDatabaseUrl(url, {}), async (slow) => {
    await slow.query('begin; update oxbow.fence set us = 0');
    expect(await overdueWrite(server, hasty, 100)).toMatch(/^passing database-away: .*not answered for 0.1 s/);
    await slow.query('commit');
  });
  await expect.poll(() => ask<unknown>((done) => patient.settle('term', done))).toBe(1);
  expect(await write(hasty, 0)).toBe('fenced');
});

test('a frozen transaction frees its fence, and a batch gives up a lock that never comes', async () => {
  const server = await started();
  const urls = ['frozen', 'stuck'].map((schema) => `${server.url}?schema=${schema}`);
  const [behindFrozen, behindStuck] = await Promise.all(urls.map((url) => joined(url, 60_000)));
  if (behindFrozen === undefined || behindStuck === undefined) expect.fail();
  const url = readDatabaseUrl(server.url, {});
  await Connection.using(url, async (stuck) => {
    await stuck.query('begin; update stuck.fence set us = 0');
    const givenUp = refusal(write(behindStuck, 0));
    const frozen = Connection.using(url, (connection) => connection.transaction(async () => {
      await connection.query('delete from frozen.fence');
      // The lock outlasts the first attempt.
      await expect.poll(() => write(behindFrozen, 0)).toBe('written');
    }));
    expect(await refusal(frozen)).toMatch(/^passing database-away: .*idle-in-transaction/);
    expect(await givenUp).toMatch(/^passing database-busy: .*lock timeout/);
  });
});

test.skipIf(isLeftOut('pgbouncer'))('batches are prepared until a pooler loses the statement', async () => {
  const server = await started({ log_statement: 'all' });
  const { url } = await server.startPgBouncer();
  await Promise.all([1, 2, 3].map(() => query(url, 'select pg_sleep(0.2)')));
  const node = await joined(url);
  for (let number = 0; number < 10; number++) expect(await write(node, number)).toBe('written');
  expect(server.log).toMatch(/execute oxbow_\w+:/);
  expect(server.log.match(/ERROR: +prepared statement "oxbow_\w+" does not exist/g)).toHaveLength(1);
});
