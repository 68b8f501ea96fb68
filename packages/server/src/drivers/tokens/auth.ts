/**
 * Finds out which user a client belongs to. There are three ways: JSON Web Tokens, checked by
 * `jose` (RFC 7519; RFC 8725 lists what to refuse), a function of the operator, or development
 * mode.
 *
 * Our key decides which algorithms are allowed, never the token. Otherwise forged tokens would
 * pass: unsigned ones (`alg: none`), or ones signed with an RS256 public key as if it were an HS256
 * secret.
 */
import { createPublicKey, type KeyObject } from 'node:crypto';
import {
  errors, jwtVerify, type JWTPayload, type JWTVerifyGetKey, type JWTVerifyOptions,
} from 'jose';
import { exactJson, limits, OxbowError, type ReplicaId } from '@oxbow/sdk/internal';
import { nodeLimits } from '../../clients/limits.js';
import type { Claims, Refusal } from '../../clients/outputs.js';
import { silentLogger, type Logger } from '../process/log.js';
import { askOperator, EXPIRED, type Authorize, type Authorized } from './authorize.js';
import { claimAt, invalid, isUser, rightsOf, withoutStar } from './claims.js';
import { DefaultSpaces } from './default-spaces.js';
import { ExpiryWatch } from './expiry-watch.js';
import { fileKeys, KeysUnavailable, remoteKeys, RSA_BITS_MIN } from './key-sets.js';

export interface Verifier {
  /** Problems of this configuration that the operator should see at the start. */
  readonly warnings: readonly string[];
  /** Calls `done` exactly once, and never before `verify` has returned. */
  verify(
    token: string | undefined,
    replica: ReplicaId,
    done: (result: Claims | Refusal) => void,
  ): void;
}

/** What a token must contain, besides a valid signature, and what it allows by default. */
export interface TokenRules {
  /** The value that the token's `iss` claim must have. */
  readonly issuer?: string;
  /** A value that the token's `aud` claim must contain. */
  readonly audience?: string;
  /**
   * Further claims that a token must have, each with the given value or one of the given values.
   * Use it for tokens that name their app in `azp` or `client_id` instead of `aud`.
   */
  readonly requiredClaims?: Readonly<Record<string, string | readonly string[]>>;
  /**
   * The rights of tokens without a `spaces` claim, such as `{ 'home/{sub}': 'rw' }`. A placeholder
   * stands for a claim, like `{sub}`, `{org_id}` or `{o.id}`. By default, such tokens are refused.
   */
  readonly defaultSpaces?: Authorized['spaces'];
  /** By how many seconds the issuer's clock and the server's may differ. Default: 5. */
  readonly clockToleranceS?: number;
}

/**
 * How users prove who they are. Pass exactly one of these:
 *
 * - `secret`: a shared secret (HS256, at least 32 bytes)
 * - `publicKey`: a public key (PEM; RSA, EC or Ed25519)
 * - `jwks`: the file path or URL of a key set, together with `audience` or `requiredClaims`
 * - `authorize`: a function of your own
 * - `devAuth`: development mode, in which the token `dev:ann` signs in the user ann with all rights
 *
 * The server reads three claims from a token. `sub` is the user, `exp` is when the token expires,
 * and `spaces` lists the rights, as in `["team-42", "cal/*"]` or `{"team-42": "r", "cal/*": "rw"}`.
 * See docs/operate/tokens.md.
 */
export type AuthOptions =
  | KeyOptions
  | { readonly authorize: Authorize }
  | { readonly devAuth: true };

/** The key with which the server verifies JWTs, along with any further rules for them. */
export type KeyOptions = TokenRules &
  (
    | { readonly secret: string | Uint8Array }
    | { readonly publicKey: string }
    | { readonly jwks: string | URL }
  );

const SECRET_BYTES_MIN = 32;
const TOLERANCE_S = 5;
/** An `exp` that was written in milliseconds lies beyond this. */
const YEAR_10000_S = Date.UTC(10_000, 0) / 1_000;
const RSA = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512'];
const ELLIPTIC = ['ES256', 'ES384', 'ES512'];
const EDWARDS = ['EdDSA', 'Ed25519'];
/** OpenSSL's names for P-256, P-384 and P-521. */
const CURVES = ['prime256v1', 'secp384r1', 'secp521r1'];

const DEV_WARNING =
  'DEVELOPMENT AUTHENTICATION IS ON: the token dev:NAME makes anyone the user NAME with every right. ' +
  'Never let others reach this server.';

const OPEN_TO_OTHER_APPS =
  'Cannot use a key set alone, because the same keys may sign the tokens of other apps. Name this ' +
  'app with --audience (`audience`). If its tokens have no `aud`, use --require-claim ' +
  '(`requiredClaims`) with one of the claims that identify the app: azp, client_id, cid or appid.';

/** The claims in which providers name the app that a token was made for. */
const NAMES_OF_APP = ['aud', 'azp', 'client_id', 'cid', 'appid'];

/** Returns the values that have replaced `secret`, if any. */
type Replaced = () => readonly string[] | undefined;

/** Errors: `config-invalid`. The `logger` reports key sets that cannot be read again. */
export function createVerifier(
  given: AuthOptions, logger = silentLogger, replaced?: Replaced,
): Verifier {
  const options = mustBeOneWay(given);
  if ('devAuth' in options) return verifier([DEV_WARNING], devClaims);
  if ('authorize' in options) {
    return verifier([], (token, replica) => askOperator(options.authorize, token, replica));
  }
  const check = tokenCheck(options, logger, replaced);
  const expiry = new ExpiryWatch(logger);
  const { audience, requiredClaims = {}, defaultSpaces } = options;
  const required = Object.entries(requiredClaims);
  const defaults = defaultSpaces === undefined
    ? undefined : new DefaultSpaces(defaultSpaces, logger);
  if ('jwks' in options && !audience && !required.some(([name]) => NAMES_OF_APP.includes(name))) {
    throw new OxbowError('config-invalid', OPEN_TO_OTHER_APPS);
  }
  return verifier(defaults?.warnings ?? [], async (token) => {
    if (token === undefined || token === '') return MISSING;
    if (token.length > limits.tokenCharsMax) return invalid('the token is too long');
    try {
      await check(token);
      const payload = payloadOf(token);
      const [wrong] = required
        .find(([name, allowed]) => !hasOneOf(claimAt(payload, name), allowed)) ?? [];
      if (wrong !== undefined) return { ...invalid(wrongClaim(wrong)), user: payload.sub };
      return claimsOf(payload, defaults);
    } catch (error) {
      if (error instanceof errors.JWTExpired) expiry.refused(error.payload, Date.now());
      return refusalOf(error);
    }
  });
}

/** `jose` has parsed it too, but the names of spaces are keys in it, which must stay exact. */
const payloadOf = (verified: string): JWTPayload => Object(
  exactJson(new TextDecoder().decode(Buffer.from(verified.split('.')[1] ?? '', 'base64url'))));

/** A claim can be a list, like `aud`, or a boolean, like `email_verified`. */
const hasOneOf = (claim: unknown, allowed: string | readonly string[]): boolean =>
  [claim ?? []].flat().some((value) => [allowed].flat().includes(String(value)));

const WAYS = ['secret', 'publicKey', 'jwks', 'authorize', 'devAuth'];

/**
 * Checks the options at run time: programs without types may pass anything, and an environment
 * variable that is not set arrives as undefined.
 */
function mustBeOneWay(given: AuthOptions): AuthOptions {
  const isSet = ([, value]: [string, unknown]): boolean => value !== undefined && value !== false;
  const options = Object.fromEntries(Object.entries(given ?? {}).filter(isSet));
  const ways = WAYS.filter((way) => way in options);
  const isCallable = !('authorize' in options) || typeof options['authorize'] === 'function';
  // reason: `options` is what the caller gave, without the fields that are not set.
  if (ways.length === 1 && isCallable) return options as unknown as AuthOptions;
  throw new OxbowError(
    'config-invalid',
    'Cannot set up authentication: `auth` needs exactly one of secret, publicKey, jwks, ' +
      `authorize (a function), devAuth: true. It has ${ways.join(' and ') || 'none'}.`,
  );
}

type Decide = (
  token: string | undefined,
  replica: ReplicaId,
) => Claims | Refusal | Promise<Claims | Refusal>;

function verifier(warnings: readonly string[], decide: Decide): Verifier {
  return {
    warnings,
    verify(token, replica, done) {
      // The async function turns an exception into a rejection, and delays the answer to a later
      // turn.
      const decided = (async () => withoutStar(await decide(token, replica)))();
      decided.then(done, (error: unknown) => done(refusalOf(error)));
    },
  };
}

const MISSING: Refusal = {
  code: 'token-missing',
  message: 'Authentication failed: the client sent no token. Pass one with server(url, { token }).',
};

function devClaims(token: string | undefined): Claims | Refusal {
  if (token === undefined || token === '') return MISSING;
  const user = /^dev:(.+)$/s.exec(token)?.[1];
  if (user === undefined || user.length > limits.userCharsMax) {
    return invalid('this server runs in development mode and only accepts tokens like dev:ann');
  }
  return { user, spaces: { '*': 'all' }, payload: JSON.stringify({ sub: user }) };
}

/** Rejects if the token is not valid. */
type TokenCheck = (token: string) => Promise<unknown>;

function tokenCheck(options: KeyOptions, logger: Logger, replaced?: Replaced): TokenCheck {
  const rules: JWTVerifyOptions = {
    clockTolerance: options.clockToleranceS ?? TOLERANCE_S,
    ...(options.issuer === undefined ? {} : { issuer: options.issuer }),
    ...(options.audience === undefined ? {} : { audience: options.audience }),
  };
  if ('secret' in options) {
    const key = secretKey(options.secret);
    const expected = { ...rules, algorithms: ['HS256'] };
    return async (token) => {
      const [used = key, other] = replaced?.()?.map(secretKey) ?? [];
      return jwtVerify(token, used, expected).catch((error: unknown) => {
        const isForeign = error instanceof errors.JWSSignatureVerificationFailed;
        if (other === undefined || !isForeign) throw error;
        return jwtVerify(token, other, expected);
      });
    };
  }
  if ('publicKey' in options) {
    const { key, algorithms } = publicKey(options.publicKey);
    return (token) => jwtVerify(token, key, { ...rules, algorithms });
  }
  const keys = keySet(options.jwks, logger);
  const expected = { ...rules, algorithms: [...RSA, ...ELLIPTIC, ...EDWARDS] };
  return (token) => jwtVerify(token, keys, expected);
}

export function secretKey(secret: string | Uint8Array): Uint8Array {
  const bytes = typeof secret === 'string' ? new TextEncoder().encode(secret) : secret;
  if (bytes.length >= SECRET_BYTES_MIN) return bytes;
  throw new OxbowError(
    'config-invalid',
    `Cannot use the JWT secret: it has ${bytes.length} bytes, but needs at least ${SECRET_BYTES_MIN}. ` +
      `Make one with: openssl rand -base64 48`,
  );
}

function publicKey(pem: string): { key: KeyObject; algorithms: string[] } {
  try {
    if (pem.includes('PRIVATE KEY')) throw new Error('it is the private one, which only your sign-in needs');
    const key = createPublicKey(pem);
    const { modulusLength = 0, namedCurve = '' } = key.asymmetricKeyDetails ?? {};
    switch (key.asymmetricKeyType) {
      case 'rsa':
        if (modulusLength >= RSA_BITS_MIN) return { key, algorithms: RSA };
        throw new Error(`it has ${modulusLength} bits, and ${RSA_BITS_MIN} are needed`);
      case 'ec':
        if (CURVES.includes(namedCurve)) return { key, algorithms: ELLIPTIC };
        throw new Error(`its curve ${namedCurve} is not supported; take P-256, P-384 or P-521`);
      case 'ed25519':
        return { key, algorithms: EDWARDS };
      default:
        throw new Error(`keys of type ${String(key.asymmetricKeyType)} are not supported`);
    }
  } catch (error) {
    throw badConfig('public key', error, 'Give a PEM file with an RSA, EC or Ed25519 public key.');
  }
}

function keySet(source: string | URL, logger: Logger): JWTVerifyGetKey {
  try {
    if (source instanceof URL || /^https?:/.test(source)) {
      const url = new URL(source);
      if (url.protocol === 'https:' || isLoopback(url)) return remoteKeys(url, logger);
      throw new Error('plain http lets anyone on the way replace the keys');
    }
    return fileKeys(source, logger);
  } catch (error) {
    if (error instanceof OxbowError) throw error;
    throw badConfig(`key set '${String(source)}'`, error, 'Give a JWKS file or an https address.');
  }
}

function isLoopback(url: URL): boolean {
  return ['localhost', '127.0.0.1', '[::1]'].includes(url.hostname);
}

function badConfig(what: string, cause: unknown, cure: string): OxbowError {
  const why = cause instanceof Error ? cause.message : String(cause);
  return new OxbowError('config-invalid', `Cannot use the ${what}: ${why}. ${cure}`, { cause });
}

const NO_SPACES: Refusal = {
  code: 'token-invalid',
  message: 'Authentication failed: the token has no `spaces` claim. Add one, like ["team-42"], or ' +
    'start the server with --default-spaces.',
};

/** Reads the claims of a token whose signature is valid. */
function claimsOf(payload: JWTPayload, defaults: DefaultSpaces | undefined): Claims | Refusal {
  const { sub, exp } = payload;
  if (!isUser(sub)) {
    return invalid('the token has no usable `sub` claim, which names the user');
  }
  if (exp === undefined || exp >= YEAR_10000_S) {
    const why = 'the token would never expire. Give it an `exp` claim, in seconds since 1970';
    return { ...invalid(why), user: sub };
  }
  const byDefault = payload['spaces'] === undefined
    ? defaults?.claimsOf(sub, payload) ?? NO_SPACES : undefined;
  if (byDefault !== undefined && 'code' in byDefault) return byDefault;
  const spaces = byDefault?.spaces ?? rightsOf(payload['spaces']);
  if (spaces === undefined || Object.keys(spaces).length > nodeLimits.claimPatternsMax) {
    return invalid('the token has no usable `spaces` claim, like ["team-42"] or {"cal/*": "rw"}');
  }
  return {
    user: sub, spaces, expiresAtMs: exp * 1_000,
    // The rights can be long, and would be forwarded to each leader twice.
    payload: JSON.stringify({ ...payload, spaces: undefined }),
  };
}

function refusalOf(error: unknown): Refusal {
  if (error instanceof KeysUnavailable) {
    return {
      code: 'auth-unavailable', isPassing: true, cause: error,
      message: 'Authentication is unavailable: the server has no keys to verify tokens with. Try again later.',
    };
  }
  if (error instanceof errors.JWTExpired) return { ...EXPIRED, user: error.payload.sub };
  if (error instanceof errors.JWTClaimValidationFailed) {
    return { ...invalid(wrongClaim(error.claim)), user: error.payload.sub };
  }
  if (error instanceof errors.JOSEError) return invalid(`the token is not valid (${error.code})`);
  return invalid('the token could not be checked');
}

function wrongClaim(claim: string): string {
  switch (claim) {
    case 'nbf':
      return 'the token is not valid yet by the server\'s clock (`nbf`)';
    case 'aud':
    case 'azp':
    case 'client_id':
      return `the token was made for another app (\`${claim}\`)`;
    case 'sts':
    case 'aal':
      return `the user has not finished signing in (\`${claim}\`)`;
    case 'iss':
      return 'the token was made by another issuer (`iss`)';
    default:
      return `the token's claim \`${claim}\` is not what it should be`;
  }
}
