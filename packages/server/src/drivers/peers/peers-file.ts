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
import { existsSync, statSync, writeFileSync } from 'node:fs';
import {
  errorMessage, isReplicaId, limits, OxbowError, type Revocation, type Revocations,
} from '@oxbow/sdk/internal';
import type { Certifier } from '../../clients/certifier.js';
import type { Logger } from '../process/log.js';
import { shellWord } from '../process/printable.js';
import { readJson, type Setting } from '../settings/setting.js';
import { stampOf } from '../settings/settings-file.js';
import { isUser } from '../tokens/claims.js';
import { isSigned, replicaOfKey, SigningKey } from './ed25519.js';

const WHAT = 'peers';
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
  readonly vouchers: ReadonlySet<string>;
}

/** Errors: `config-invalid`. */
export function certifierOf(
  path: string, logger: Logger, rightOf: Certifier['rightOf'], isKeeping = false,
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
    isSigned, replicaOf: replicaOfKey, rightOf, isKeeping,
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
  const file = existsSync(path) ? readJson(path, WHAT) : undefined;
  const keys = file && fieldsOf(file).keys;
  const present = keys?.given?.list().map(({ value }) => value) ?? [];
  if (keys && present.length >= limits.serverKeysMax) {
    throw keys.wrong(`has ${present.length} keys. Remove those whose certificates have ended.`);
  }
  const secret = randomBytes(32);
  const { publicKey } = new SigningKey(secret);
  const next = {
    ...Object.fromEntries(file?.entries().map(([name, { value }]) => [name, value]) ?? []),
    keys: [...present, { public: publicKey, secret: secret.toString('base64url') }],
  };
  try {
    writeFileSync(path, `${JSON.stringify(next, undefined, 2)}\n`, { mode: 0o600, flush: true });
  } catch (cause) {
    throw new OxbowError('config-invalid', `Cannot write '${path}': ${errorMessage(cause)}.`, { cause });
  }
  return publicKey;
}

const FIELDS = ['keys', 'certificateDays', 'vouchers', 'revoked'] as const;

const fieldsOf = (file: Setting): Readonly<Record<typeof FIELDS[number], Setting>> =>
  file.fields(...FIELDS);

function readPeers(path: string): Peers {
  if (!existsSync(path)) {
    throw new OxbowError('config-invalid', `Cannot find '${path}', the file with the keys for sync between devices. ` +
      `Create it with \`oxbow peers-key ${shellWord(path)}\`. For the address of a node of a cluster, see --peer.`);
  }
  const { keys, certificateDays, vouchers, revoked } = fieldsOf(readJson(path, WHAT));
  const { value: days = CERTIFICATE_DAYS } = certificateDays;
  if (typeof days !== 'number' || !(days > 0 && days <= CERTIFICATE_DAYS_MAX)) {
    throw certificateDays.wrong(`must be a number above 0 and up to ${CERTIFICATE_DAYS_MAX}, without quotes.`);
  }
  return {
    certificateMs: Math.trunc(days * DAY_MS),
    vouchers: new Set(vouchers.given?.list().map((user) => user.text())),
    // Devices ignore a list that is not newer than theirs, and a copied file may keep an old mtime.
    revocations: revocationsOf(revoked, Math.trunc(statSync(path).ctimeMs)),
    ...keysOf(keys),
  };
}

function keysOf(listed: Setting): Pick<Peers, 'signing' | 'secret' | 'publicKeys'> {
  if (!listed.given) throw listed.wrong('is missing. Add a key with `oxbow peers-key`.');
  const keys = listed.list().map(keyOf);
  const signing = keys[0]?.signing;
  if (signing === undefined) throw listed.wrong('has no `secret` in its first key, and that key signs.');
  if (keys.length > limits.serverKeysMax) throw listed.wrong(`has more than ${limits.serverKeysMax} keys.`);
  return {
    signing, secret: keys.flatMap((key) => key.signing ?? []),
    publicKeys: keys.map(({ publicKey }) => publicKey),
  };
}

function keyOf(
  key: Setting,
): { readonly publicKey: string; readonly signing: SigningKey | undefined } {
  const halves = key.fields('public', 'secret');
  const publicKey = halves.public.text();
  if (replicaOfKey(publicKey) === undefined) throw halves.public.wrong('is not a key. Copy all its 43 characters.');
  if (!halves.secret.given) return { publicKey, signing: undefined };
  const bytes = Buffer.from(halves.secret.text(), 'base64url');
  const signing = bytes.length === 32 ? new SigningKey(bytes) : undefined;
  // The message quotes neither half, because the two may have been swapped.
  if (signing?.publicKey !== publicKey) throw key.wrong('has halves that do not belong together.');
  return { publicKey, signing };
}

/** Refuses what replicas could not read, because they would then drop the whole list. */
function revocationsOf(listed: Setting, madeAt: number): Revocations {
  const revocations = { madeAt, revoked: listed.given?.list().map(revocationOf) ?? [] };
  const isShort = revocations.revoked.length <= limits.revocationsMax
    && JSON.stringify(revocations).length <= limits.revocationsCharsMax;
  if (isShort) return revocations;
  throw listed.wrong(`has more than ${limits.revocationsMax} entries or ${limits.revocationsCharsMax} characters. ` +
    'Remove entries that are older than all present certificates.');
}

function revocationOf(entry: Setting): Revocation {
  const { user, replica, at } = entry.fields('user', 'replica', 'at');
  if (!user.given && !replica.given) throw entry.wrong('needs a `user` or a `replica`.');
  if (user.given && (!isUser(user.text()) || user.text().includes('*'))) {
    throw user.wrong(`is not the name of one user: it has at most ${limits.userCharsMax} characters, none a '*'.`);
  }
  if (replica.given && !isReplicaId(replica.text())) throw replica.wrong('is not the id of a replica.');
  return {
    before: at.time(),
    ...(user.given && { user: user.text() }),
    ...(replica.given && { replica: replica.text() }),
  };
}
