import { mkdtempSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isRevokedBy, type Certificate } from '@oxbow/sdk/internal';
import { silentLogger } from '../process/log.js';
import { addPeersKey, certifierOf } from './peers-file.js';
import { isSigned } from './ed25519.js';

let folder = '';
let path = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-peers-'));
  path = join(folder, 'peers.json');
});
afterEach(() => rmSync(folder, { recursive: true }));

const open = () => certifierOf(path, silentLogger, undefined);
const rewrite = (change: (fields: { keys: unknown[] }) => object): void => {
  // reason: `addPeersKey` has written it.
  const fields = JSON.parse(readFileSync(path, 'utf8')) as { keys: unknown[] };
  writeFileSync(path, JSON.stringify(change(fields)));
};

describe('the file of --peers', () => {
  it('is created with a key that only its owner can read, and that signs', () => {
    const key = addPeersKey(path);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    const certifier = open();
    expect(certifier.publicKeys).toEqual([key]);
    const signature = certifier.sign('a text');
    expect(isSigned({ key, signature, text: 'a text' })).toBe(true);
    expect(isSigned({ key, signature, text: 'another text' })).toBe(false);
  });

  it('is read again when it changes, and the old one stays in use if the new one is broken', () => {
    const first = addPeersKey(path);
    const certifier = open();
    const second = addPeersKey(path);
    expect(certifier.publicKeys).toEqual([first, second]);
    writeFileSync(path, '{');
    expect(certifier.publicKeys).toEqual([first, second]);
  });

  it('gives a list that is not older than the former one if the new file has an old date', () => {
    addPeersKey(path);
    const certifier = open();
    const { madeAt } = certifier.revocations;
    rewrite((fields) => ({ ...fields, revoked: [{ user: 'mallory', at: '2030-01-01T00:00:00Z' }] }));
    utimesSync(path, 1, 1);
    expect(certifier.revocations.revoked).toHaveLength(1);
    expect(certifier.revocations.madeAt).toBeGreaterThanOrEqual(madeAt);
  });

  it('revokes the certificates that were issued before the given time', () => {
    addPeersKey(path);
    rewrite((fields) => ({ ...fields, revoked: [{ user: 'mallory', at: '2030-01-01T00:00:00Z' }] }));
    const atMs = Date.parse('2030-01-01T00:00:00Z');
    const isRevoked = (user: string, issuedAt: number): boolean =>
      // reason: only these fields count.
      isRevokedBy(open().revocations, { user, replica: `of-${user}`, issuedAt } as Certificate);
    expect([isRevoked('mallory', atMs - 1), isRevoked('mallory', atMs), isRevoked('ann', 0)])
      .toEqual([true, false, false]);
  });

  it('says who may vouch for the devices of other users', () => {
    addPeersKey(path);
    const mayVouch = (): readonly boolean[] => ['office', 'ann'].map((user) => open().mayVouch(user));
    expect(mayVouch()).toEqual([false, false]);
    rewrite((fields) => ({ ...fields, vouchers: ['office'] }));
    expect(mayVouch()).toEqual([true, false]);
    rewrite((fields) => ({ ...fields, vouchers: ['*'] }));
    expect(mayVouch()).toEqual([true, true]);
  });

  it('may be saved by an editor on Windows', () => {
    const key = addPeersKey(path);
    writeFileSync(path, `\uFEFF${readFileSync(path, 'utf8').replaceAll('\n', '\r\n')}`);
    expect(open().publicKeys).toEqual([key]);
  });

  /** Saves the file with a key in line 2, and these lines from line 3 on. */
  const typed = (lines: string, encoding: BufferEncoding = 'utf8'): void => {
    addPeersKey(path);
    const { keys } = JSON.parse(readFileSync(path, 'utf8')) as { keys: unknown[] };
    writeFileSync(path, `{\r\n"keys": ${JSON.stringify(keys)},\r\n${lines}\r\n}\r\n`, encoding);
  };
  const revoking = (at: string, user = 'max'): string => `"revoked": [{ "user": "${user}", "at": "${at}" }]`;
  const NOON = '2026-12-01T12:00:00Z';
  const FORM = 'line 3: `revoked[0].at` must look like 2026-12-01T12:00:00Z';

  it.each([
    ['a misspelt field', '"revoke": []', "line 3: 'revoke' in the file is unknown (known are keys, certificateDays, vouchers, revoked)"],
    ['a misspelt field in an entry', `"revoked": [{ "user": "max",\n"replika": "r", "at": "${NOON}" }]`, "line 4: 'replika' in `revoked[0]` is unknown"],
    ['a field twice', `${revoking(NOON)},\n${revoking(NOON, 'ned')}`, "line 4: 'revoked' is given twice, first in line 3"],
    ['two users in one entry', `"revoked": [{ "user": "max", "user": "ned", "at": "${NOON}" }]`, "'user' is given twice"],
    ['a date with the day first', revoking('01.12.2026'), FORM],
    ['a date with slashes', revoking('12/01/2026'), FORM],
    ['a time without a zone', revoking('2026-12-01T12:00:00'), FORM],
    ['a day that does not exist', revoking('2026-02-30T12:00:00Z'), FORM],
    ['a month that does not exist', revoking('2026-13-01T12:00:00Z'), FORM],
    ['a time that replicas cannot read', revoking('1926-12-01T12:00:00Z'), FORM],
    ['a name that replicas cannot read', revoking(NOON, 'm'.repeat(257)), 'is not the name of one user'],
    ['a pattern for a name', revoking(NOON, 'guest-*'), 'is not the name of one user'],
    ['a number for a name', `"revoked": [{ "user": 42, "replica": "r", "at": "${NOON}" }]`, '`revoked[0].user` is not a text'],
    ['a name with a single backslash', revoking(NOON, 'CORP\\ned'), 'Write a backslash as'],
    ['a comma too many', '"vouchers": ["supervisor"],', 'line 3: this is not JSON. Remove the comma before }'],
    ['a comment', '// left in May\n"vouchers": []', 'line 3: this is not JSON. Remove the comment'],
  ])('is refused with the line if it has %s', (_, lines, why) => {
    typed(lines);
    expect(open).toThrow(why);
  });

  it.each([
    NOON, '2026-12-01T13:00+01:00', '2026-12-01 12:00:00Z', '2026-12-01T07:00:00.000-0500',
    '2026-12-01 12:00:00 UTC', 'Tue, 01 Dec 2026 12:00:00 GMT',
  ])('reads the time %s, which has only one meaning', (at) => {
    typed(revoking(at));
    expect(open().revocations.revoked).toEqual([{ user: 'max', before: Date.parse(NOON) }]);
  });

  it('is refused in Windows-1252, which would garble a name', () => {
    typed(revoking(NOON, 'Jürgen'), 'latin1');
    expect(open).toThrow('line 3: this is not UTF-8 text. Save the file as UTF-8.');
  });

  it('gets no new key while a field is doubled, because writing it again would drop one', () => {
    typed(`${revoking(NOON)},\n${revoking(NOON, 'ned')}`);
    const before = readFileSync(path, 'utf8');
    expect(() => addPeersKey(path)).toThrow('is given twice');
    expect(readFileSync(path, 'utf8')).toBe(before);
  });

  it('cannot be created in a folder that does not exist, and the error says so', () => {
    expect(() => addPeersKey(join(folder, 'none', 'peers.json')))
      .toThrow(expect.objectContaining({ code: 'config-invalid' }));
  });

  it('does not show the secret if the halves of a key are swapped', () => {
    const key = addPeersKey(path);
    const { secret } = (JSON.parse(readFileSync(path, 'utf8')) as { keys: [{ secret: string }] }).keys[0];
    rewrite(() => ({ keys: [{ public: secret, secret: key }] }));
    expect(open).toThrow('do not belong together');
    expect(open).not.toThrow(secret);
  });

  it('is refused with the reason if it cannot be used', () => {
    expect(open).toThrow('oxbow peers-key');
    expect(open).toThrow('For the address of a node of a cluster, see --peer.');
    addPeersKey(path);
    const broken: readonly [(fields: { keys: unknown[] }) => object, string][] = [
      [() => ({ keys: [] }), 'no `secret`'],
      [({ keys: [key] }) => ({ keys: [{ ...Object(key), secret: 'x' }] }), 'do not belong together'],
      [(fields) => ({ ...fields, certificateDays: 0 }), 'certificateDays'],
      [(fields) => ({ ...fields, vouchers: 'office' }), 'vouchers'],
      [(fields) => ({ ...fields, vouchers: [{ user: 'office' }] }), 'vouchers'],
      [(fields) => ({ ...fields, revoked: [{ user: 'ann' }] }), 'revoked'],
    ];
    for (const [change, why] of broken) {
      const before = readFileSync(path, 'utf8');
      rewrite(change);
      expect(open).toThrow(why);
      writeFileSync(path, before);
    }
  });
});
