/**
 * The certificate with which a replica at a fixed address encrypts its connections. Others know its
 * fingerprint in advance, so it must stay the same. Browsers compare only the fingerprint, so the
 * certificate is signed by itself and has no end. Node can read certificates, but not make them.
 */
import { createHash, generateKeyPairSync, hash, sign, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { renameOver, syncFile } from '../../../drivers/disk/index.js';

export interface FixedCertificate {
  /** The SHA-256 of the certificate as base64url. */
  readonly fingerprint: string;
  /** A secret that only the owner of the file can know. It is the same after each start. */
  readonly password: string;
}

/** Reads the certificate and its key from a PEM file. If there is none, makes it. */
export function certificateFile(path: string): FixedCertificate {
  if (!existsSync(path)) {
    const fresh = `${path}.new`;
    writeFileSync(fresh, newCertificate(), { mode: 0o600 });
    syncFile(fresh);
    renameOver(fresh, path);
  }
  const pem = readFileSync(path);
  return {
    fingerprint: hash('sha256', new X509Certificate(pem).raw, 'base64url'),
    password: createHash('sha256').update('password').update(pem).digest('hex'),
  };
}

/** X.509 as RFC 5280 §4.1 describes it, in DER. */
function newCertificate(): string {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
  const ecdsaWithSha256 = sequence(Buffer.from('06082a8648ce3d040302', 'hex'));
  const commonName = sequence(Buffer.from('0603550403', 'hex'), der(0x0c, Buffer.from('oxbow')));
  const name = sequence(der(0x31, commonName));
  const always = sequence(
    der(0x17, Buffer.from('200101000000Z')), der(0x18, Buffer.from('99991231235959Z')),
  );
  const serialNumber = der(0x02, Buffer.of(1));
  const content = sequence(
    serialNumber, ecdsaWithSha256, name, always, name, publicKey.export({ type: 'spki', format: 'der' }),
  );
  const signature = der(0x03, Buffer.of(0), sign('sha256', content, privateKey));
  const text = sequence(content, ecdsaWithSha256, signature).toString('base64');
  const lines = text.match(/.{1,64}/g) ?? [];
  return [
    '-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----',
    privateKey.export({ type: 'pkcs8', format: 'pem' }),
  ].join('\n');
}

const sequence = (...parts: readonly Buffer[]): Buffer => der(0x30, ...parts);

/** A value of DER: its tag, its length and its content, which is shorter than 64 KiB. */
function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const { length } = content;
  const long = length < 256 ? [0x81, length] : [0x82, length >> 8, length & 255];
  return Buffer.concat([Buffer.of(tag, ...(length < 128 ? [length] : long)), content]);
}
