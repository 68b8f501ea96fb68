import { inspect } from 'node:util';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { OxbowError } from '@oxbow/sdk/internal';
import { runs } from '../../../../../../test/chance.js';
import { readDatabaseUrl, type DatabaseUrl } from './url.js';

const read = (text: string, env = {}): DatabaseUrl => readDatabaseUrl(text, env);

test.each([
  'postgres://ann:pw@db:5432/app', 'postgresql://ann:pw@db/app', ' POSTGRES://ann:pw@db/app\r\n',
  '"postgres://ann:pw@db/app"', "'postgres://ann:pw@db/app?'\n", '\ufeffpostgres://ann:pw@db:/app',
  'postgres://db/app?user=ann&password=pw', 'postgres://ann:pw@?host=db&dbname=app&port=5432',
  'postgres://ann:pw@db/app?pgbouncer=true&target_session_attrs=read-write',
])('the URL %j is read as people paste it', (text) => {
  const url = read(text);
  expect([url.description, url.password(), url.schema, url.sslMode])
    .toEqual(['postgres://ann@db:5432/app', 'pw', 'oxbow', 'verify-full']);
});

test.each(['p@ss', 'a/b', 'a#b', 'a?b=c', '100%', '%zz', 'a:b', 'a b', 'a+b&c', '[ü]', '12/3@4'])(
  'the password %j needs no percent-encoding', (password) => {
    const url = read(`postgres://ann:${password}@db/app?sslmode=require&application_name=a@b`);
    expect([url.description, url.password()]).toEqual(['postgres://ann@db:5432/app', password]);
  });

test('a URL may name several hosts, an IPv6 address or the folder of a socket', () => {
  expect(read('postgres://ann@a:1,[::1]:2,c/app').hosts)
    .toEqual([{ host: 'a', port: 1 }, { host: '::1', port: 2 }, { host: 'c', port: 5432 }]);
  for (const text of ['postgres://ann@%2Frun%2Fpg:7', 'postgres://ann@?host=/run/pg&port=7']) {
    expect(read(text)).toMatchObject({ hosts: [{ host: '/run/pg', port: 7 }], database: 'ann' });
  }
});

test("libpq's variables supply what the URL leaves out", () => {
  const env = { PGUSER: 'bob', PGPASSWORD: 'env', PGSSLMODE: 'verify-ca', PGSSLROOTCERT: '/ca' };
  const bare = read('postgres://db/app', env);
  expect([bare.user, bare.password(), bare.sslMode, bare.tlsFiles.ca])
    .toEqual(['bob', 'env', 'verify-ca', '/ca']);
  const full = read('postgres://ann:pw@db/app?sslmode=require&sslrootcert=/own', env);
  expect([full.user, full.password(), full.sslMode, full.tlsFiles.ca])
    .toEqual(['ann', 'pw', 'require', '/own']);
});

test('a URL with an authority and without a mode checks the certificate in full', () => {
  for (const query of ['sslrootcert=/ca', 'sslrootcert=system', 'ssl=true']) {
    expect(read(`postgres://ann@db/app?${query}`).sslMode).toBe('verify-full');
  }
});

test.each([
  ['jdbc:postgresql://db/app?password=s3cret', 'does not begin with postgres://'],
  ['host=db password=s3cret', 'does not begin with postgres://'],
  ['postgres://ann:s3cret', 'names no user'],
  ['postgres://ann:s3cret/app?user=ann', 'port is not a number'],
  ['postgres://ann:s3cret@/app', 'no valid host'],
  ['postgres://ann:s3cret@db:70000/app', 'port is not a number'],
  ['postgres://ann:s3cret@db/a@b', 'not clear where its host begins'],
  ['postgres://ann:s3cret\n@db/app', 'line break'],
  ['postgres://ann:s3cret@db/app?schema=%00', 'control character'],
  ['postgres://ann:s3cret@db/app?sslmod=require', 'unknown parameter, sslmod.'],
  ['postgres://ann@db/app?password=a&s3cret', 'unknown parameter. '],
  ['postgres://ann:s3cret@db/app?sslmode=on', 'sslmode is unknown'],
  ['postgres://ann:s3cret@db/app?sslmode=verify-ca', 'sslrootcert=PATH'],
  [`postgres://ann:s3cret@db/app?schema=${'é'.repeat(32)}`, '1 to 63 bytes'],
])('the URL %j is refused with its cause, and without its password', (text, cause) => {
  expect(() => read(text)).toThrow(cause);
  expect(() => read(text)).not.toThrow('s3cret');
});

const piece = fc.constantFrom(...'@:/?#&=%,[] "\\+é1', '%40', 'host=', 'sslmode=', 'password=');
const odd = fc.array(piece, { maxLength: 5 }).map((pieces) => pieces.join(''));

test('any percent-encoded names and password are read back', async () => {
  const name = odd.map((text) => `x${text}`);
  await fc.assert(fc.property(name, name, name, name, (user, password, database, schema) => {
    const [u, p, d, s] = [user, password, database, schema].map(encodeURIComponent);
    const url = read(`postgres://${u}:${p}@db/${d}?schema=${s}`);
    expect({ ...url, password: url.password() }).toMatchObject({ user, password, database, schema });
    expect(read(url.description)).toMatchObject({ user, database, schema });
  }));
});

test('no part of a password that was pasted as it is shows in an error or in the result', async () => {
  await fc.assert(fc.property(odd, odd, odd, (before, between, after) => {
    let shown: string;
    try {
      shown = inspect(read(`postgres://ann:${before}s3cret${between}s3cret${after}@db/app`));
    } catch (error) {
      expect(error instanceof OxbowError && error.code).toBe('database-url');
      shown = inspect(error);
    }
    expect(shown).not.toContain('s3cret');
  }), { numRuns: runs(1000), examples: [['@', '', '?password=']] });
});

test('the folder of a socket may have colons, as those of Cloud SQL do', () => {
  expect(readDatabaseUrl('postgres://u@/d?host=/cloudsql/shop:europe-west1:main', {}).hosts)
    .toEqual([{ host: '/cloudsql/shop:europe-west1:main', port: 5432 }]);
});

test('`ssl` may name a mode, as other drivers write it', () => {
  const modeOf = (ssl: string) => readDatabaseUrl(`postgres://u@h/d?ssl=${ssl}`, {}).sslMode;
  expect(['require', 'verify-full', 'TRUE', 'false'].map(modeOf)).toEqual(['require', 'verify-full', 'verify-full', 'prefer']);
  expect(() => modeOf('required')).toThrow('its sslmode is unknown');
});

test.each([
  ['db.internal/d', 'verify-full'], ['10.0.0.5/d', 'verify-full'], ['localhost,db.internal/d', 'verify-full'],
  ['localhost/d', 'prefer'], ['127.0.0.1/d', 'prefer'], ['[::1]/d', 'prefer'], ['/d?host=/run/pg', 'prefer'],
  ['db.internal/d?sslmode=prefer', 'prefer'],
])('a database at %s gets the sslmode %s, because only another machine must prove itself', (place, mode) => {
  expect(readDatabaseUrl(`postgres://u@${place}`, {}).sslMode).toBe(mode);
});
