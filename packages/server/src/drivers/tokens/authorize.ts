/**
 * Lets a function of the operator decide about users, instead of tokens. It refuses a user by
 * returning undefined, or by throwing what `jose` throws for a bad token. Any other error means
 * that the function itself has failed, for instance because its database is down. That says nothing
 * about the user, so the client may try again after a moment instead of minutes.
 */
import { limits, OxbowError, type ReplicaId } from '@oxbow/sdk/internal';
import type { Claims, Refusal } from '../../clients/outputs.js';
import { invalid, isUser, rightsOf } from './claims.js';

/** What an {@link Authorize} function returns to accept a user. */
export interface Authorized {
  /** The user's ID, or null for an anonymous user. */
  readonly user: string | null;
  /**
   * The user's rights, written as in a token: `["team-42", "cal/*"]` or `{"team-42": "r", "cal/*":
   * "rw"}`.
   */
  readonly spaces: Claims['spaces'] | readonly string[];
  /**
   * When this answer expires, in milliseconds since 1970. The client then reconnects, and your
   * function is called again. Default: within an hour.
   */
  readonly expiresAtMs?: number;
  /** What your app's `server` rules receive as `claims`. The limit is 64 Ki characters of JSON. */
  readonly claims?: Readonly<Record<string, unknown>> | undefined;
}

/**
 * Nobody tells the server when the operator withdraws a right. So an answer without an end is valid
 * for at most an hour, like most tokens.
 */
const ANSWER_MS_MAX = 3_600_000;

/**
 * A function that checks a token itself, in place of JWT verification.
 *
 * To refuse the user, return undefined (`token-invalid`), or throw an `OxbowError` with the code
 * `token-invalid` or `token-expired`. The errors that `jose` throws for a bad token also refuse the
 * user. Any other error is logged as a failure, and the client tries again (`auth-unavailable`).
 */
export type Authorize = (
  token: string | undefined,
  replica: ReplicaId,
) => Authorized | undefined | Promise<Authorized | undefined>;

export async function askOperator(
  authorize: Authorize, token: string | undefined, replica: ReplicaId,
): Promise<Claims | Refusal> {
  try {
    const answer = await authorize(token, replica);
    return answer === undefined ? invalid('the server does not accept this token') : claimsOf(answer);
  } catch (error) {
    return refusalBy(error) ?? {
      code: 'auth-unavailable', isPassing: true, cause: error,
      message: 'Authentication is unavailable: the server failed while checking the token. Try again later.',
    };
  }
}

/** Errors: `config-invalid`. */
function claimsOf({ user, spaces, expiresAtMs, claims }: Authorized): Claims {
  const rights = rightsOf(spaces);
  const isEnd = expiresAtMs === undefined || Number.isFinite(expiresAtMs);
  if (rights !== undefined && isEnd && (user === null || isUser(user))) {
    // Let the answers expire at different times. Otherwise clients that connected together after a
    // restart would all return together.
    const holdsMs = ANSWER_MS_MAX * (1 - Math.random() / 2);
    return {
      user, spaces: rights, expiresAtMs: expiresAtMs ?? Date.now() + holdsMs,
      ...(claims !== undefined && { payload: payloadOf(claims) }),
    };
  }
  throw new OxbowError(
    'config-invalid',
    'Cannot use what `authorize` returned: it must be { user, spaces }, as in ' +
      "{ user: 'ann', spaces: { 'team-42': 'rw' } }, or undefined to refuse.",
  );
}

/** Errors: `config-invalid`, and those of `JSON.stringify`. */
function payloadOf(claims: unknown): string {
  const text = typeof claims === 'object' ? JSON.stringify(claims) : '';
  if (text.startsWith('{') && text.length <= limits.tokenCharsMax) return text;
  throw new OxbowError(
    'config-invalid',
    'Cannot use the `claims` that `authorize` returned: they must be an object of at most ' +
      `${limits.tokenCharsMax} characters as JSON.`,
  );
}

/**
 * The error codes of `jose` that mean that the token is bad. Its other codes mean that the keys
 * could not be loaded. We compare codes instead of classes, because the operator may use another
 * copy of `jose`.
 */
const OF_TOKEN = /^ERR_(JWT|JWS|JWE)_|^ERR_JOSE_(ALG|NOT)_|^ERR_JWKS_(NO|MULTIPLE)_/;

function refusalBy(error: unknown): Refusal | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined;
  const { code, message } = error;
  if (error instanceof OxbowError && (code === 'token-invalid' || code === 'token-expired')) {
    return { code, message };
  }
  if (code === 'ERR_JWT_EXPIRED') return EXPIRED;
  return OF_TOKEN.test(String(code)) ? invalid(`the token is not valid (${String(code)})`) : undefined;
}

export const EXPIRED: Refusal = {
  code: 'token-expired',
  message: 'Authentication failed: the token has expired. Get a new token.',
};
