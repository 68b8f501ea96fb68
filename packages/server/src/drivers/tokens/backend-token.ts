/**
 * A fixed token for the app's own backends. An outside issuer of tokens knows no backends, and the
 * dev loop cannot sign tokens for each kind of `auth`.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { OxbowError } from '@oxbow/sdk/protocol';
import type { Verifier } from './auth.js';

/** What a backend needs to reach the server. */
export interface BackendContext {
  /** The server's URL. */
  readonly url: string;
  /** The token of the user `backend`, with the right `all` to every space. */
  readonly token: string;
  /** Aborted when the backend has to stop. */
  readonly signal: AbortSignal;
}

/**
 * The default export of a backend module. It should close whatever it opened before it resolves.
 */
export type Backend = (context: BackendContext) => Promise<void>;

const TOKEN_CHARS_MIN = 32;
const hashOf = (text: string): Buffer => createHash('sha256').update(text).digest();

/** Leaves all other tokens to `users`. Errors: `config-invalid`. */
export function withBackendToken(users: Verifier, secret: string | undefined): Verifier {
  if (secret === undefined) return users;
  if (typeof secret !== 'string' || secret.length < TOKEN_CHARS_MIN) {
    throw new OxbowError(
      'config-invalid',
      `Cannot use \`backendToken\`: give a random text of at least ${TOKEN_CHARS_MIN} characters.`,
    );
  }
  const wanted = hashOf(secret);
  return {
    warnings: users.warnings,
    verify(token, replica, done) {
      if (!timingSafeEqual(hashOf(token ?? ''), wanted)) users.verify(token, replica, done);
      else queueMicrotask(() => done({ user: 'backend', spaces: { '*': 'all' } }));
    },
  };
}
