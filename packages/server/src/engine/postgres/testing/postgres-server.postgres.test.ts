import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { isLeftOut } from '../../../../../../scripts/programs.mjs';
import { TestAuthority } from '../../../drivers/testing/test-certificates.js';
import { PostgresServer, query } from './postgres-server.js';

test('a promoted standby lacks what the primary committed while the standby was stopped', async () => {
  const primary = await PostgresServer.start({ password: 'a "b" @c' });
  onTestFinished(() => primary.close());
  const standby = await primary.startStandby();
  await query(primary.url, 'create table t as select 1 as n');
  await standby.catchUpWith(primary);
  await standby.stop();
  await query(primary.url, 'insert into t values (2)');
  await primary.crash();
  await standby.start();
  await standby.promote();
  expect(await query(standby.url, 'insert into t values (3); table t')).toEqual([{ n: 1 }, { n: 3 }]);
});

test.skipIf(isLeftOut('pgbouncer'))('PgBouncer accepts a password with quotes', async () => {
  const server = await PostgresServer.start({ password: 'a "b" @c' });
  onTestFinished(() => server.close());
  expect(await query((await server.startPgBouncer()).url, 'select 1 as n')).toEqual([{ n: 1 }]);
});

test('a server with a certificate accepts only connections with TLS', async () => {
  const authority = new TestAuthority();
  const server = await PostgresServer.start({ tls: authority.issue('localhost') });
  onTestFinished(() => server.close());
  const connectionString = await server.createDatabase({ encoding: 'LATIN1' });
  await expect(query(connectionString, 'select')).rejects.toThrow('no encryption');
  const ssl = { ca: authority.ca, servername: 'localhost' };
  expect(await query({ connectionString, ssl }, 'show server_encoding'))
    .toEqual([{ server_encoding: 'LATIN1' }]);
});

test.skipIf(isLeftOut('pgbouncer'))('a test that is killed leaves neither a server, nor PgBouncer, nor its files behind', async () => {
  const child = spawn(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', `
    import { PostgresServer } from '${new URL('postgres-server.ts', import.meta.url).href}';
    const server = await PostgresServer.start();
    const [{ data_directory }] = await server.admin('show data_directory');
    console.log([server.url, (await server.startPgBouncer()).url, data_directory].join(' '));
    process.stdin.resume();
  `], { stdio: ['pipe', 'pipe', 'inherit'] });
  const [direct = '', pooled = '', data = ''] = String(await once(child.stdout, 'data')).trim().split(' ');
  expect(existsSync(data)).toBe(true);
  child.kill('SIGKILL');
  await expect.poll(() => existsSync(data)).toBe(false);
  // The programs end independently of the shell that removes the files.
  for (const url of [direct, pooled]) {
    await expect.poll(() => query(url, 'select').catch(String)).toContain('ECONNREFUSED');
  }
});
