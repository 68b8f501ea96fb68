/**
 * A fixed token for the app's own backends. An outside issuer of tokens knows no backends, and the
 * dev loop cannot sign tokens for each kind of `auth`.
 */
import { hash, timingSafeEqual } from 'node:crypto';
import { OxbowError } from '@oxbow/sdk/internal';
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
const hashOf = (text: string): Buffer => hash('sha256', text, 'buffer');

/** Errors: `config-invalid`. */
export function mustBeBackendToken(secret: string): void {
  if (typeof secret === 'string' && secret.length >= TOKEN_CHARS_MIN) return;
  throw new OxbowError(
    'config-invalid',
    `Cannot use --backend-token-file (\`backendToken\`): give a random text of at least ${TOKEN_CHARS_MIN} characters.`,
  );
}

/** Leaves all other tokens to `users`. `secrets` returns two values during a rotation. */
export function withBackendToken(users: Verifier, secrets: () => readonly string[]): Verifier {
  return {
    warnings: users.warnings,
    verify(token, replica, done) {
      const isIt = (secret: string): boolean =>
        timingSafeEqual(hashOf(token ?? ''), hashOf(secret));
      if (!secrets().some(isIt)) users.verify(token, replica, done);
      else queueMicrotask(() => done({ user: 'backend', spaces: { '*': 'all' } }));
    },
  };
}
