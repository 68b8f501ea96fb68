import { expect, onTestFinished, test } from 'vitest';
import { TestAuthority } from '../../../drivers/testing/test-certificates.js';
import { freePort, PostgresServer } from '../testing/postgres-server.js';
import { createDatabasePool, type DatabasePool } from './pool.js';

async function started(options?: Parameters<typeof PostgresServer.start>[0]): Promise<PostgresServer> {
  const database = await PostgresServer.start(options);
  onTestFinished(() => database.close());
  return database;
}

function poolOf(url: string): DatabasePool {
  const pool = createDatabasePool(url);
  onTestFinished(() => pool.end());
  return pool;
}

async function valueOf(pool: DatabasePool, statement: string): Promise<unknown> {
  const client = await pool.connect();
  try {
    return (await client.query<{ value: unknown }>(statement)).rows[0]?.value;
  } finally {
    client.release();
  }
}

test('a pool uses TLS by default and with sslmode=require, and finds the host that runs', async () => {
  const { url } = await started({ tls: new TestAuthority().issue('localhost') });
  const encrypted = 'select ssl as value from pg_stat_ssl where pid = pg_backend_pid()';
  const withDeadHost = url.replace('@', `@127.0.0.1:${await freePort()},`);
  for (const given of [url, `${url}?sslmode=require&schema=other`, withDeadHost]) {
    expect(await valueOf(poolOf(given), encrypted)).toBe(true);
  }
  await expect(poolOf(`${url}?sslmode=verify-full`).connect()).rejects.toMatchObject({ code: 'database-tls' });
});

test('a pool shares four connections, and works again after the database has restarted', async () => {
  const database = await started();
  const pool = poolOf(database.url);
  const askMany = () => Array.from({ length: 20 }, () => valueOf(pool, 'select pg_backend_pid() as value'));
  expect(new Set(await Promise.all(askMany())).size).toBe(4);
  await database.stop();
  expect((await Promise.allSettled(askMany())).every(({ status }) => status === 'rejected')).toBe(true);
  await database.start();
  expect(new Set(await Promise.all(askMany())).size).toBe(4);
});

test('a connection that Kysely discards after a failed rollback is not lent again', async () => {
  const pool = poolOf((await started()).url);
  const client = await pool.connect();
  await client.query('begin');
  await client.query("set local application_name = 'in a transaction'");
  client.release(true);
  expect(await valueOf(pool, "select current_setting('application_name') as value")).not.toBe('in a transaction');
});
