import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { certificateFile } from './certificate-file.js';

it('a certificate for a fixed address is valid, secret, and stays the same', () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-certificate-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'certificate.pem');
  const first = certificateFile(path);
  expect(certificateFile(path)).toEqual(first);
  expect(certificateFile(join(folder, 'other.pem')).password).not.toBe(first.password);
  // Windows has no such modes.
  if (process.platform !== 'win32') expect(statSync(path).mode & 0o777).toBe(0o600);

  const pem = readFileSync(path);
  const certificate = new X509Certificate(pem);
  expect(certificate.verify(certificate.publicKey)).toBe(true);
  expect(certificate.checkPrivateKey(createPrivateKey(pem))).toBe(true);
  const pairs = Buffer.from(first.fingerprint, 'base64url').toString('hex').toUpperCase().match(/../g);
  expect(certificate.fingerprint256).toBe(pairs?.join(':'));
});
