import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { isLeftOut } from '../../../../../../scripts/programs.mjs';
import { TestAuthority } from '../../../drivers/testing/test-certificates.js';
import type { Look } from '../database.js';
import { ask, commitOf } from '../laws/trial.js';
import { freePort, PostgresServer, query, withPort } from '../testing/postgres-server.js';
import { PrivateFolder } from '../testing/private-folder.js';
import { joined, open, PASSWORD, refusal, SPACE, write } from '../testing/sql-nodes.js';
import { Connection } from './connection.js';
import { readDatabaseUrl } from './url.js';

let server: PostgresServer;
beforeAll(async () => { server = await PostgresServer.start({ password: PASSWORD }); });
afterAll(() => server.close());

let schemas = 0;
const fresh = (url = server.url): string => `${url}?schema=s${++schemas}`;
const changed = (url: string, parts: Partial<URL>): string => Object.assign(new URL(url), parts).href;

async function user(name: string, options = ''): Promise<string> {
  await server.admin(`create role ${name} login password '${PASSWORD}' ${options}`);
  return changed(server.url, { username: name });
}

/** Runs `text` in a transaction, which keeps its locks until the result is called. */
async function holding(text: string): Promise<() => Promise<unknown>> {
  const connection = await Connection.open(readDatabaseUrl(server.url, {}));
  onTestFinished(() => connection.close());
  await connection.query(`begin; ${text}`);
  return () => connection.query('commit');
}

const waiting = async (event: string): Promise<number> =>
  (await server.admin(`select from pg_stat_activity where wait_event = '${event}'`)).length;

async function expectWrongLoginsNamed(url: string): Promise<void> {
  for (const wrong of [{ password: 's3cret' }, { password: '' }, { username: 'nobody' }]) {
    expect(await refusal(open(changed(url, wrong)))).toMatch(/^fatal database-login: .* password/);
  }
}

test('a wrong password, user or database is named', async () => {
  await expectWrongLoginsNamed(server.url);
  expect(await refusal(open(changed(server.url, { pathname: '/other' }))))
    .toMatch(/^fatal database-missing: .*"other" does not exist.* CREATE DATABASE/);
});

test.skipIf(isLeftOut('pgbouncer'))('a wrong password or user is named through PgBouncer', async () => {
  await expectWrongLoginsNamed((await server.startPgBouncer()).url);
});

test('a password works without percent-encoding', async () => {
  await open(`"postgresql://oxbow:${PASSWORD}@127.0.0.1:${server.port}/oxbow"\n`);
});

test('a user needs no privilege but to own the schema, and is told so', async () => {
  const url = await user('guest');
  await open(`${server.url}?schema=theirs`);
  for (const schema of ['mine', 'theirs']) {
    expect(await refusal(open(`${url}?schema=${schema}`)))
      .toMatch(/^fatal database-privilege: .*permission denied.* CREATE SCHEMA name AUTHORIZATION/);
  }
  await server.admin('create schema mine authorization guest', url);
  expect(await write(await joined(`${url}?schema=mine`), 0)).toBe('written');
});

test('a database that could lose commits or characters is refused', async () => {
  expect(await refusal(open(`${server.url}?options=-c%20synchronous_commit%3Doff`)))
    .toMatch(/^fatal database-unsuitable: .*synchronous_commit is off.* ALTER ROLE/);
  expect(await refusal(open(await server.createDatabase({ encoding: 'SQL_ASCII' }))))
    .toMatch(/^fatal database-unsuitable: .*SQL_ASCII.* ENCODING 'UTF8'/);
});

test('a batch that finds no free connection is written when there is one', async () => {
  const url = fresh(await user('limited', 'in role oxbow'));
  const node = await joined(url);
  await server.admin('alter role limited connection limit 1');
  expect(await refusal(write(node, 0))).toMatch(/^passing database-connections: .*max_connections/);
  await server.admin('alter role limited connection limit -1');
  expect(await write(node, 0)).toBe('written');
});

test('a batch that finds the disk full leaves nothing, and is written when there is room', async () => {
  const node = await joined(fresh());
  await query(server.url, `
    create function no_room() returns trigger language plpgsql as 'begin raise disk_full; end';
    create trigger no_room after insert on ${node.url.schema}.row execute function no_room()`);
  expect(await refusal(write(node, 0))).toMatch(/^passing database-full: .* more disk space/);
  await query(server.url, 'drop function no_room cascade');
  expect(await write(node, 0)).toBe('written');
});

test('a port that is closed, speaks another protocol or says nothing is named', async () => {
  const url = withPort(server.url, await freePort());
  expect(await refusal(open(url))).toMatch(/^passing database-away: .*ECONNREFUSED.* host and port/);
  let answer = 'HTTP/1.1 400 Bad Request\r\n\r\n';
  const other = createServer((socket) => socket.on('error', () => undefined).resume().write(answer));
  await once(other.listen(Number(new URL(url).port), '127.0.0.1'), 'listening');
  expect(await refusal(open(url))).toMatch(/^passing database-away: .*not answer as PostgreSQL/);
  answer = '';
  expect(await refusal(open(url, 50))).toMatch(/^passing database-away: .*not answered for 0.05 s/);
  // This ends only if the attempts have left no connection open.
  await once(other.close(), 'close');
});

test('batches and looks go on while loads hang, and no answer follows closing', async () => {
  const node = await joined(fresh());
  await holding(`lock ${node.url.schema}.ledger`);
  const answers: unknown[] = [];
  for (let load = 0; load < 5; load++) node.loadLedger(SPACE, (answer) => answers.push(answer));
  await expect.poll(() => waiting('relation')).toBe(2);
  expect(await write(node, 0)).toBe('written');
  expect((await ask<Look>((done) => node.look(done))).members).toMatchObject([{ batch: 1 }]);
  await new Promise<void>((done) => node.close(done));
  expect(answers).toEqual([]);
});

test('an erasure that is cut off erases nothing, and can be repeated', async () => {
  const node = await joined(fresh());
  await write(node, 0);
  const release = await holding(`lock ${node.url.schema}.former`);
  const erase = (): Promise<string> => write(node, 1, {
    commits: [commitOf(SPACE, 3, 2)], rows: [],
    erasure: { space: SPACE, what: 'space', deleted: { csn: 3, at: 1 } },
  });
  const cut = refusal(erase());
  await expect.poll(async () => (await server.admin(`select pg_terminate_backend(pid)
    from pg_stat_activity where wait_event = 'relation' and query like '%.former%'`)).length).toBe(1);
  expect(await cut).toMatch(/^passing database-away/);
  await release();
  expect(await ask<unknown>((done) => node.loadCommits(SPACE, done))).toMatchObject([{ csn: 1 }]);
  expect(await erase()).toBe('written');
});

describe('TLS', () => {
  const [authority, folder] = [new TestAuthority(), new PrivateFolder()];
  const ca = folder.write('ca.pem', authority.ca);
  let secure: PostgresServer;
  let named: string;
  beforeAll(async () => {
    secure = await PostgresServer.start({
      password: PASSWORD, tls: authority.issue('localhost'), settings: { ssl_ca_file: ca },
    });
    named = changed(secure.url, { hostname: 'localhost' });
  });
  afterAll(() => Promise.all([secure.close(), folder.remove()]));

  test('each mode that libpq would connect with connects', async () => {
    for (const url of [
      secure.url, `${secure.url}?sslmode=allow`, `${secure.url}?sslmode=require`,
      `${secure.url}?sslmode=verify-ca&sslrootcert=${ca}`,
      `${named}?sslmode=verify-full&sslrootcert=${ca}&channel_binding=require`,
    ]) {
      expect(await Connection.using(readDatabaseUrl(url, {}), (connection) => connection.query(
        'select ssl from pg_stat_ssl where pid = pg_backend_pid()'))).toEqual([{ ssl: true }]);
    }
  });

  test('a node shows its client certificate', async () => {
    const { cert, key } = authority.issue('node');
    const url = `${named}?sslcert=${folder.write('cert', cert)}&sslkey=${folder.write('key', key)}`;
    expect(await Connection.using(readDatabaseUrl(url, {}), (connection) => connection.query(
      'select client_dn from pg_stat_ssl where pid = pg_backend_pid()')))
      .toEqual([{ client_dn: '/CN=node' }]);
  });

  test('a server that cannot prove its name, and a wrong file, are refused with the cause', async () => {
    const other = folder.write('other.pem', new TestAuthority('other').ca);
    for (const [url, cause] of [
      [`${named}?sslmode=verify-full`, 'self-signed certificate'],
      [`${named}?sslrootcert=${other}`, 'self-signed certificate'],
      [`${named}?sslmode=require&sslrootcert=${other}`, 'self-signed certificate'],
      [`${secure.url}?sslmode=verify-full&sslrootcert=${ca}`, 'does not match'],
      [`${named}?sslrootcert=${ca}.gone`, 'ENOENT'],
      [`${named}?sslrootcert=${folder.write('text', 'hello')}`, 'Save it as PEM'],
      [`${named}?sslmode=disable`, 'no encryption'],
      [`${server.url}?sslmode=require`, 'does not support SSL'],
      [`${server.url}?channel_binding=require`, 'no channel binding'],
    ] as const) {
      expect(await refusal(open(url))).toMatch(new RegExp(`^fatal database-tls: .*${cause}.*sslmode`));
    }
  });
});
