/**
 * The file of `--peers`: the keys with which the server certifies replicas, how long certificates
 * last, who may vouch for other users, and whose certificates are revoked. All nodes of a cluster
 * have the same file. It is read again when it changes. It lies outside the data folder, so that
 * backups do not contain it.
 *
 *     {
 *       "keys": [{ "public": "…", "secret": "…" }, { "public": "…" }],
 *       "certificateDays": 14,
 *       "vouchers": ["supervisor"],
 *       "revoked": [{ "user": "mallory", "at": "2030-01-31T12:00:00Z" }]
 *     }
 *
 * The first key signs. The public halves of the others still prove what they signed.
 */
import { randomBytes } from 'node:crypto';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { limits, OxbowError } from '@oxbow/sdk/protocol';
import type { Revocation, Revocations } from '@oxbow/sdk/protocol';
import type { Certifier } from '../../node/certifier.js';
import type { Logger } from '../process/log.js';
import { isSigned, replicaOfKey, SigningKey } from './ed25519.js';

const DAY_MS = 86_400_000;
const CERTIFICATE_DAYS = 14;
const CERTIFICATE_DAYS_MAX = 3_650;

interface Peers {
  /** The first one signs. */
  readonly signing: SigningKey;
  readonly secret: readonly SigningKey[];
  readonly publicKeys: readonly string[];
  readonly certificateMs: number;
  readonly revocations: Revocations;
  /** Names of users. `*`: everybody. */
  readonly vouchers: ReadonlySet<unknown>;
}

/** Errors: `config-invalid`. */
export function certifierOf(
  path: string, logger: Logger, rightOf: Certifier['rightOf'],
): Certifier {
  let stamp = stampOf(path);
  let present = readPeers(path);
  const latest = (): Peers => {
    const stampNow = stampOf(path);
    if (stampNow === stamp) return present;
    stamp = stampNow;
    try {
      present = readPeers(path);
      logger.log('info', 'peers-loaded', { path });
    } catch (error) {
      logger.log('error', 'peers-unusable', { path, error, message: 'The old file stays in use.' });
    }
    return present;
  };
  return {
    get publicKeys() { return latest().publicKeys; },
    get certificateMs() { return latest().certificateMs; },
    sign: (text) => latest().signing.sign(text),
    seal: (text, about) => latest().signing.seal(text, about),
    unseal: (sealed, about) => {
      for (const key of latest().secret) {
        const text = key.unseal(sealed, about);
        if (text !== undefined) return text;
      }
      return undefined;
    },
    isSigned, replicaOf: replicaOfKey, rightOf,
    get revocations() { return latest().revocations; },
    mayVouch: (user) => {
      const { vouchers } = latest();
      return vouchers.has(user) || vouchers.has('*');
    },
  };
}

/**
 * Adds a new key at the end of the file, or creates the file. Returns the new public key. Errors:
 * `config-invalid`.
 */
export function addPeersKey(path: string): string {
  const text = textOf(path);
  const fields = text === undefined ? {} : fieldsOf(path, text);
  const keys = fields['keys'] === undefined ? [] : listOf(path, fields, 'keys');
  const secret = randomBytes(32);
  const { publicKey } = new SigningKey(secret);
  const all = [...keys, { public: publicKey, secret: secret.toString('base64url') }];
  if (all.length > limits.serverKeysMax) {
    throw unusable(path, `it has ${keys.length} keys. Remove those whose certificates have ended.`);
  }
  const next = { ...fields, keys: all };
  writeFileSync(path, `${JSON.stringify(next, undefined, 2)}\n`, { mode: 0o600, flush: true });
  return publicKey;
}

function stampOf(path: string): string {
  const { mtimeMs, size } = statSync(path, { throwIfNoEntry: false }) ?? {};
  return `${mtimeMs} ${size}`;
}

function readPeers(path: string): Peers {
  const text = textOf(path);
  if (text === undefined) {
    throw new OxbowError('config-invalid', `Cannot find '${path}'. Create it with \`oxbow peers-key ${path}\`.`);
  }
  const fields = fieldsOf(path, text);
  const keys = listOf(path, fields, 'keys').map((key) => keyOf(path, key));
  const signing = keys[0]?.signing;
  if (signing === undefined) throw unusable(path, 'its first key has no `secret`, and that key signs.');
  if (keys.length > limits.serverKeysMax) throw unusable(path, `it has more than ${limits.serverKeysMax} keys.`);
  const { certificateDays: days = CERTIFICATE_DAYS } = fields;
  if (typeof days !== 'number' || !(days > 0 && days <= CERTIFICATE_DAYS_MAX)) {
    throw unusable(path, `\`certificateDays\` must be a number up to ${CERTIFICATE_DAYS_MAX}.`);
  }
  const revoked = fields['revoked'] === undefined ? [] : listOf(path, fields, 'revoked');
  if (revoked.length > limits.revocationsMax) {
    throw unusable(path, `it revokes more than ${limits.revocationsMax} certificates. Remove entries that are older than all present certificates.`);
  }
  const vouchers = fields['vouchers'] === undefined ? [] : listOf(path, fields, 'vouchers');
  if (vouchers.some((user) => typeof user !== 'string')) {
    throw unusable(path, 'each entry of `vouchers` must be the name of a user, in quotes.');
  }
  return {
    vouchers: new Set(vouchers),
    signing, secret: keys.flatMap((key) => key.signing ?? []),
    publicKeys: keys.map(({ publicKey }) => publicKey),
    certificateMs: Math.trunc(days * DAY_MS),
    revocations: {
      madeAt: Math.trunc(statSync(path).mtimeMs),
      revoked: revoked.map((one) => revokedOf(path, one)),
    },
  };
}

function keyOf(
  path: string, value: unknown,
): { readonly publicKey: string; readonly signing: SigningKey | undefined } {
  const { public: publicKey, secret } = recordOf(value);
  if (typeof publicKey !== 'string' || replicaOfKey(publicKey) === undefined) {
    throw unusable(path, 'a key has no `public` half.');
  }
  if (secret === undefined) return { publicKey, signing: undefined };
  const bytes = Buffer.from(typeof secret === 'string' ? secret : '', 'base64url');
  const signing = bytes.length === 32 ? new SigningKey(bytes) : undefined;
  if (signing?.publicKey !== publicKey) throw unusable(path, `the halves of key '${publicKey}' do not belong together.`);
  return { publicKey, signing };
}

function revokedOf(path: string, value: unknown): Revocation {
  const { user, replica, at } = recordOf(value);
  const before = typeof at === 'string' ? Date.parse(at) : NaN;
  const isNamed = typeof user === 'string' || typeof replica === 'string';
  if (!isNamed || Number.isNaN(before)) {
    throw unusable(path, 'each entry of `revoked` needs a `user` or a `replica`, and the time `at`.');
  }
  return {
    before, ...(typeof user === 'string' && { user }), ...(typeof replica === 'string' && { replica }),
  };
}

function textOf(path: string): string | undefined {
  try {
    return statSync(path, { throwIfNoEntry: false }) && readFileSync(path, 'utf8');
  } catch (cause) {
    throw new OxbowError('config-invalid', `Cannot read '${path}'.`, { cause });
  }
}

function fieldsOf(path: string, text: string): Readonly<Record<string, unknown>> {
  try {
    // Editors on Windows may save the file with a byte order mark.
    return recordOf(JSON.parse(text.replace(/^\uFEFF/, '')));
  } catch (cause) {
    throw new OxbowError('config-invalid', `Cannot use '${path}': it is not JSON.`, { cause });
  }
}

const recordOf = (value: unknown): Readonly<Record<string, unknown>> =>
  (typeof value === 'object' && value !== null ? { ...value } : {});

function listOf(
  path: string, fields: Readonly<Record<string, unknown>>, name: string,
): readonly unknown[] {
  const value = fields[name];
  if (!Array.isArray(value)) throw unusable(path, `\`${name}\` is not a list.`);
  return value;
}

const unusable = (path: string, why: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use '${path}': ${why}`);
