/**
 * Asks the office's OpenID Connect provider who somebody is, by the authorization code flow with
 * PKCE. The provider is looked up at each sign-in and never needed in between, so the calendar
 * starts and keeps syncing while the provider is down.
 */
import { createHash } from 'node:crypto';
import * as oidc from 'openid-client';
import { z } from 'zod';
import { CALLBACK_PATH } from '../addresses.js';
import { normalAddress, type Settings } from './settings.js';

/** The random values that tie the provider's answer to the browser that has asked. */
export interface Attempt {
  readonly state: string;
  readonly nonce: string;
  readonly verifier: string;
}

export interface Identity {
  readonly user: string;
  readonly name: string | undefined;
  /** Undefined unless the provider has verified the address. */
  readonly email: string | undefined;
}

const TIMEOUT_S = 10;

/** The cause that openid-client gives if the provider calls itself by another issuer. */
const ISSUER_MISMATCH = z.object({
  attribute: z.literal('issuer'), body: z.object({ issuer: z.string() }),
});

/** The difference is often only a slash at the end, and the library's message doesn't show it. */
function explainMismatch(error: unknown): never {
  const mismatch = ISSUER_MISMATCH.safeParse(error instanceof Error ? error.cause : undefined);
  if (!mismatch.success) throw error;
  throw new Error(`The provider's issuer is "${mismatch.data.body.issuer}", and the setting must be exactly the same.`);
}

export function discover(settings: Settings): Promise<oidc.Configuration> {
  const { issuer, clientId, clientSecret } = settings;
  // Not every provider decodes the escapes of Basic authentication, so that is the second choice.
  const authenticate: oidc.ClientAuth = (server, ...rest) => {
    const takesPost = server.token_endpoint_auth_methods_supported?.includes('client_secret_post');
    (takesPost ? oidc.ClientSecretPost : oidc.ClientSecretBasic)(clientSecret)(server, ...rest);
  };
  // The settings allow http only on this machine.
  const execute = issuer.protocol === 'http:' ? [oidc.allowInsecureRequests] : [];
  return oidc.discovery(issuer, clientId, undefined, authenticate, { execute, timeout: TIMEOUT_S })
    .catch(explainMismatch);
}

export const newAttempt = (): Attempt => ({
  state: oidc.randomState(), nonce: oidc.randomNonce(), verifier: oidc.randomPKCECodeVerifier(),
});

/** With `isFresh`, the provider asks who the person is even if it remembers somebody. */
export async function loginPage(
  settings: Settings, { state, nonce, verifier }: Attempt, isFresh: boolean,
): Promise<URL> {
  return oidc.buildAuthorizationUrl(await discover(settings), {
    redirect_uri: new URL(CALLBACK_PATH, settings.origin).href,
    scope: 'openid email profile',
    state,
    nonce,
    code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
    ...(isFresh && { prompt: 'login' }),
  });
}

/** Returns undefined if the person has cancelled at the provider, or was turned away there. */
export async function identify(
  settings: Settings, attempt: Attempt, callback: URL,
): Promise<Identity | undefined> {
  if (callback.searchParams.get('error') === 'access_denied') return undefined;
  const provider = await discover(settings);
  const tokens = await oidc.authorizationCodeGrant(provider, callback, {
    expectedState: attempt.state, expectedNonce: attempt.nonce, pkceCodeVerifier: attempt.verifier,
  });
  const idToken = tokens.claims();
  if (idToken === undefined) throw new Error('The provider has sent no ID token.');
  // Some providers put only the subject into the ID token.
  const isComplete = verifiedAddress(idToken) !== undefined;
  const claims = isComplete || provider.serverMetadata().userinfo_endpoint === undefined
    ? idToken : await oidc.fetchUserInfo(provider, tokens.access_token, idToken.sub);
  const name = typeof claims.name === 'string' ? claims.name : undefined;
  return { user: userOf(idToken), name, email: verifiedAddress(claims) };
}

/**
 * Microsoft Entra ID has no `email_verified`, and says the same in `xms_edov`. Amazon Cognito can
 * send the value as a string.
 */
function verifiedAddress(claims: Readonly<Record<string, unknown>>): string | undefined {
  const { email, email_verified: verified = claims['xms_edov'] } = claims;
  const isVerified = verified === true || verified === 'true';
  return isVerified && typeof email === 'string' ? normalAddress(email) : undefined;
}

/**
 * An address can change, or pass to another person, so only the issuer and the subject identify a
 * user. They are hashed because a subject may have characters that the name of a space can't.
 */
const userOf = ({ iss, sub }: oidc.IDToken): string =>
  createHash('sha256').update(JSON.stringify([iss, sub])).digest('hex').slice(0, 32);
