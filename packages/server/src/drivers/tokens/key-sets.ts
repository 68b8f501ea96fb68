/**
 * The public keys with which the server checks tokens (key sets, RFC 7517). They come from a file,
 * which is read again when it changes, or from a URL. If no newer keys can be loaded, the last good
 * ones stay in use. Otherwise an outage of the token issuer would also stop this server.
 */
import {
  createLocalJWKSet, createRemoteJWKSet, errors,
  type JSONWebKeySet, type JWK, type JWTVerifyGetKey,
} from 'jose';
import type { Logger } from '../process/log.js';
import { readJson, type Setting } from '../settings/setting.js';
import { stampOf } from '../settings/settings-file.js';

/** Thrown if no keys can be loaded now. The token may be valid. */
export class KeysUnavailable extends Error {}

/** When the keys from a URL are older than this, newer ones are loaded. */
const RENEWED_MS = 10 * 60_000;
/** The shortest time between two attempts to load newer keys. */
const PAUSE_MS = 30_000;
/**
 * The longest time for which old keys stay in use. After that, a key that the issuer has withdrawn
 * is no longer accepted.
 */
const KEPT_MS = 24 * 3_600_000;

/** RFC 7518 §3.3 forbids shorter RSA keys, and `jose` refuses every token that they signed. */
export const RSA_BITS_MIN = 2_048;
const CURVES = ['P-256', 'P-384', 'P-521', 'Ed25519'];

/** Reads the keys from a file. Errors: `config-invalid`, also if it has no usable key. */
export function fileKeys(path: string, logger: Logger): JWTVerifyGetKey {
  let stamp = stampOf(path);
  const tell = unusableKeysLog(path, logger);
  let keys = readKeys(path, tell);
  return (header, token) => {
    const stampNow = stampOf(path);
    if (stampNow !== stamp) {
      stamp = stampNow;
      try {
        keys = readKeys(path, tell);
        logger.log('info', 'keys-loaded', { path });
      } catch (error) {
        logger.log('error', 'keys-unusable', { path, error, message: 'The old keys stay in use.' });
      }
    }
    return keys(header, token);
  };
}

function readKeys(path: string, tell: (set: JSONWebKeySet) => void): JWTVerifyGetKey {
  // Unknown fields are ignored here, as RFC 7517 §4 and §5 demand: issuers add their own.
  const listed = readJson(path, 'key set').field('keys');
  const set: JSONWebKeySet = { keys: listed.list().map(keyOf) };
  tell(set);
  if (set.keys.length > 0 && set.keys.every((key) => whyUnusable(key) !== undefined)) {
    throw listed.wrong(`is of no use: none of its keys can check tokens (${whyUnusable(set.keys[0] ?? {}) ?? ''}).`);
  }
  return createLocalJWKSet(set);
}

function keyOf(key: Setting): JWK {
  // `whyUnusable` takes this field for a text. `jose` checks the others.
  key.field('n').given?.text();
  return Object.fromEntries(key.entries().map(([name, { value }]) => [name, value]));
}

/**
 * Logs the keys with which no token can be checked. The keys are read often, so the same list is
 * logged only once.
 */
function unusableKeysLog(source: string, logger: Logger): (set: JSONWebKeySet) => void {
  let told = '[]';
  return ({ keys }) => {
    const unusable = keys.flatMap((key) => {
      // Issuers publish their keys for encryption in the same set. These are no problem.
      const reason = key.use === 'enc' ? undefined : whyUnusable(key);
      return reason === undefined ? [] : [{ kid: key.kid, reason }];
    });
    const text = JSON.stringify(unusable);
    if (text === told) return;
    told = text;
    if (unusable.length > 0) logger.log('warn', 'keys-unusable', { source, unusable });
  };
}

function whyUnusable({ kty, use = 'sig', n = '', crv = '' }: JWK): string | undefined {
  if (use !== 'sig') return 'it is not for signatures';
  if (kty === 'RSA') {
    const bits = 8 * Buffer.from(n, 'base64url').length;
    return bits < RSA_BITS_MIN ? `it has ${bits} bits, and ${RSA_BITS_MIN} are needed` : undefined;
  }
  if (kty !== 'EC' && kty !== 'OKP') return `keys of type ${String(kty)} are not supported`;
  return CURVES.includes(crv) ? undefined : `the curve ${crv} is not supported`;
}

export function remoteKeys(url: URL, logger: Logger): JWTVerifyGetKey {
  const keys = createRemoteJWKSet(url, { cacheMaxAge: Infinity });
  const tell = unusableKeysLog(url.href, logger);
  let loadedMs = -Infinity;
  let askedMs = -Infinity;
  const renew = async (): Promise<void> => {
    askedMs = performance.now();
    await keys.reload();
    loadedMs = performance.now();
    const set = keys.jwks();
    if (set !== undefined) tell(set);
  };
  let catchingUp: Promise<void> | undefined;
  /**
   * Tokens wait for the new keys only after an idle time, in which a key may have been withdrawn
   * unnoticed. Otherwise a hanging issuer would slow down every connection.
   */
  const renewIfDue = async (): Promise<void> => {
    const idleMs = performance.now() - askedMs;
    if (idleMs >= PAUSE_MS) {
      const renewal = renew()
        .catch((error: unknown) => logger.log('warn', 'keys-old', { url: url.href, error }));
      if (idleMs > RENEWED_MS + PAUSE_MS) catchingUp = renewal;
    }
    await catchingUp;
  };
  return async (header, token) => {
    // `jose` has loaded the keys a moment ago, and will not load them again so soon. So the token
    // may be signed with a newer key.
    const isRecent = keys.coolingDown;
    try {
      const ageMs = performance.now() - loadedMs;
      if (ageMs > KEPT_MS) await renew();
      else if (ageMs > RENEWED_MS) await renewIfDue();
      return await keys(header, token);
    } catch (cause) {
      const isOfToken = (cause instanceof errors.JWKSNoMatchingKey && !isRecent) ||
        cause instanceof errors.JWKSMultipleMatchingKeys ||
        cause instanceof errors.JOSENotSupported;
      throw isOfToken ? cause : new KeysUnavailable('no key set', { cause });
    }
  };
}
