import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { isRevokedBy } from '@oxbow/sdk/protocol';
import type { Certificate } from '@oxbow/sdk/protocol';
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

  it('is refused with the reason if it cannot be used', () => {
    expect(open).toThrow('oxbow peers-key');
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
