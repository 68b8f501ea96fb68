/**
 * Asks the office's OpenID Connect provider who somebody is, by the authorization code flow with
 * PKCE. The provider is looked up at each sign-in and never needed in between, so the calendar
 * starts and keeps syncing while the provider is down.
 */
import { hash } from 'node:crypto';
import * as oidc from 'openid-client';
import * as z from 'zod';
import { CALLBACK_PATH, type Refusal } from '../addresses.js';
import { isGoogle } from './issuers.js';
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
  /** An address for which the provider or the operator vouches. */
  readonly email: string;
  /** Only with Google: the domain that manages the account, which is empty for a private one. */
  readonly organisation?: string;
}

export interface Refused {
  /** What the page tells the person. */
  readonly refused: Refusal;
  /** The cause and the cure, for the operator's log. */
  readonly why: string;
}

type Claims = Readonly<Record<string, unknown>>;

/** Shows a value from outside in the log, where it must not pass for our own words. */
export const shown = (value: unknown): string =>
  (value === undefined ? 'missing' : JSON.stringify(value).slice(0, 300));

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

export async function identify(
  settings: Settings, attempt: Attempt, callback: URL,
): Promise<Identity | Refused> {
  if (callback.searchParams.get('error') === 'access_denied') {
    const said = shown(callback.searchParams.get('error_description') ?? 'access_denied');
    const why = `The provider has answered ${said}. Unless the person has cancelled, give them access to the application there.`;
    return { refused: 'interrupted', why };
  }
  const provider = await discover(settings);
  const tokens = await oidc.authorizationCodeGrant(provider, callback, {
    expectedState: attempt.state, expectedNonce: attempt.nonce, pkceCodeVerifier: attempt.verifier,
  });
  const idToken = tokens.claims();
  if (idToken === undefined) throw new Error('The provider has sent no ID token.');

  // Some providers put only the subject into the ID token.
  let claims: Claims = idToken;
  const isComplete = typeof idToken['email'] === 'string' && isVouchedFor(settings, idToken);
  if (!isComplete && provider.serverMetadata().userinfo_endpoint !== undefined) {
    const info = await oidc.fetchUserInfo(provider, tokens.access_token, idToken.sub);
    // What the ID token says about one address doesn't hold for another.
    claims = info.email === idToken['email'] ? { ...idToken, ...info } : info;
  }

  const { email, name } = claims;
  if (typeof email !== 'string') {
    const why = `The claim email of the account ${shown(idToken.sub)} is ${shown(email)}. Give the account an address, and let the application use the scope email.`;
    return { refused: 'unverified', why };
  }
  if (!isVouchedFor(settings, claims)) return { refused: 'unverified', why: whyUnverified(claims) };
  const hd = typeof idToken['hd'] === 'string' ? normalAddress(idToken['hd']) : '';
  return {
    user: userOf(idToken),
    name: typeof name === 'string' ? name : undefined,
    email: normalAddress(email),
    ...(isGoogle(settings.issuer) && { organisation: hd }),
  };
}

/** Amazon Cognito and Microsoft Entra ID can send a boolean in these other forms. */
const isTrue = (claim: unknown): boolean =>
  claim === true || claim === 'true' || claim === '1' || claim === 1;

/**
 * Entra has no `email_verified`, and says in `xms_edov` whether the address belongs to the
 * account's directory. If it denies that, the operator's word about the directory doesn't apply.
 */
function isVouchedFor({ trustsEmail }: Settings, claims: Claims): boolean {
  const { xms_edov: isOwned, email_verified: isVerified = isOwned } = claims;
  return isTrue(isVerified) || (trustsEmail && isOwned === undefined);
}

function whyUnverified({ email, email_verified: isVerified, xms_edov: isOwned }: Claims): string {
  if (isVerified === undefined && isOwned !== undefined)
    return `The claim xms_edov for ${shown(email)} is ${shown(isOwned)}. Give the account an address at a domain that its tenant has verified.`;
  return `The claim email_verified for ${shown(email)} is ${shown(isVerified)}. Have the provider verify the address, or with Microsoft Entra ID, add the optional claim xms_edov. If only your administrators can set addresses there, set OIDC_TRUST_EMAIL=yes instead (production.md).`;
}

/**
 * An address can change, or pass to another person, so only the issuer and the subject identify a
 * user. They are hashed because a subject may have characters that the name of a space can't.
 */
const userOf = ({ iss, sub }: oidc.IDToken): string =>
  hash('sha256', JSON.stringify([iss, sub])).slice(0, 32);
