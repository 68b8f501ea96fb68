import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { TestAuthority } from '../testing/test-certificates.js';
import { createVerifier } from '../tokens/auth.js';
import { readJson } from './setting.js';
import { readClusterSecret, readPem, readSecret } from './settings-file.js';

const folder = mkdtempSync(join(tmpdir(), 'oxbow-settings-'));
afterAll(() => rmSync(folder, { recursive: true }));

function saved(bytes: string | Uint8Array): string {
  const path = join(folder, 'file');
  writeFileSync(path, bytes);
  return path;
}

const SECRET = 'only-a-sample-and-no-secret-of-anybödy-0123456789';
const [ONE, TWO] = [new TestAuthority('one').ca, new TestAuthority('two').ca];
const KEY = {
  kty: 'EC', crv: 'P-256', x: 'KtKAfgXOg8sBeNx-2U3fjRoe0c4jGY5kfHrBZRkzIRc', y: 'keaeaFDRR8hqeGguAOXP3SgSZDCaKFaTZ6ZJtMqE3i8',
};
const crlf = (text: string): string => `\uFEFF${text.replaceAll('\n', '\r\n')}`;

describe.each<[string, (text: string) => string | Uint8Array]>([
  ['UTF-8', (text) => text],
  ['UTF-8 with a byte order mark', crlf],
  ['UTF-16, as Windows PowerShell 5 writes it', (text) => Buffer.from(crlf(text), 'utf16le')],
  ['big-endian UTF-16', (text) => Buffer.from(crlf(text), 'utf16le').swap16()],
])('a file in %s', (_, encoded) => {
  it('gives the same secret', () => {
    const path = saved(encoded(`${SECRET}\n`));
    expect([readSecret(path, 'secret'), readClusterSecret(path)]).toEqual([SECRET, SECRET]);
  });

  it('gives the same JSON', () => {
    expect(readJson(saved(encoded('{\n"user": "Jürgen"\n}\n')), 'test').value).toEqual({ user: 'Jürgen' });
  });

  it('gives the same certificates', () => {
    expect(readPem(saved(encoded(ONE + TWO)), 'authority')).toBe(ONE + TWO);
  });

  it('serves as a key set, whose unknown fields are ignored', () => {
    const jwks = saved(encoded(JSON.stringify({ keys: [{ ...KEY, issuer: 'x' }], made: 1 })));
    expect(() => createVerifier({ jwks, audience: 'rooms' })).not.toThrow();
  });
});

it.each([
  ['Windows-1252', Buffer.from(SECRET, 'latin1')],
  ['UTF-16 without a byte order mark', Buffer.from('a'.repeat(40), 'utf16le')],
  ['UTF-32', Buffer.from('fffe000061000000', 'hex')],
])('a secret in %s is refused, and the error does not show it', (_, bytes) => {
  const path = saved(bytes);
  expect(() => readSecret(path, 'JWT secret')).toThrow(expect.objectContaining({
    code: 'config-invalid',
    message: `Cannot use the JWT secret file '${path}', line 1: this is not UTF-8 text. Save the file as UTF-8.`,
  }));
});

it('the secret of a cluster may be random bytes, and has the value that released nodes read', () => {
  const bytes = Buffer.from(Array.from({ length: 48 }, (_, at) => (at * 89 + 200) % 256));
  expect(readClusterSecret(saved(bytes))).toBe(bytes.toString('utf8').trim());
});

it('a huge file is refused without being read', () => {
  const path = saved('');
  truncateSync(path, 2 ** 25);
  expect(() => readSecret(path, 'secret')).toThrow('Is it the right file?');
});

it.each([
  ['one key in place of a set', KEY, 'line 1: `keys` is missing'],
  ['a text in place of a key', { keys: ['k'] }, '`keys[0]` is not an object'],
])('a key set with %s is refused with the place', (_, set, why) => {
  expect(() => createVerifier({ jwks: saved(JSON.stringify(set)), audience: 'rooms' })).toThrow(why);
});

describe('a PEM file', () => {
  it.each([
    ['each part has a byte order mark', crlf(ONE) + crlf(TWO)],
    ['the first part has no last line end', ONE.trimEnd() + TWO],
    ['it is indented', (ONE + TWO).replace(/^/gm, '    ')],
    ['its line ends became blanks', (ONE + TWO).replaceAll('\n', ' ')],
    ['it has remarks in Windows-1252', Buffer.from(`subject=Jürgen\n${ONE}subject=Zoë\n${TWO}`, 'latin1')],
  ])('gives all its certificates if %s', (_, bytes) => {
    expect(readPem(saved(bytes), 'authority')).toBe(ONE + TWO);
  });

  it.each([
    ['is cut off', `\n${ONE.slice(0, -40)}`, 'line 2: this PEM block is cut off'],
    ['lacks the end of its first block', ONE.replace(/-----END.*/, '') + TWO, 'line 1: this PEM block is cut off'],
    ['is in DER', new X509Certificate(ONE).raw, 'Save it as PEM'],
  ])('is refused if it %s', (_, bytes, why) => {
    expect(() => readPem(saved(bytes), 'authority')).toThrow(why);
  });
});
