/**
 * `oxbow token`: prints a signed token, so that real authentication can be tried without an
 * identity provider.
 */
import { SignJWT } from 'jose';
import { isSpaceId, limits, OxbowError } from '@oxbow/sdk/internal';
import { readSecret } from '../drivers/settings/settings-file.js';
import { secretKey } from '../drivers/tokens/auth.js';

export interface TokenFlags {
  readonly user: string;
  readonly space: readonly string[];
  /**
   * The spaces in which the user may change everything without the rules of the app. Same form as
   * `space`.
   */
  readonly transact?: readonly string[];
  /** More claims, each as `name=text`. */
  readonly claim?: readonly string[];
  readonly secretFile: string;
  readonly expires: string;
  readonly issuer?: string;
  readonly audience?: string;
}

/** Errors: `config-invalid`. */
export async function mintToken(flags: TokenFlags): Promise<string> {
  checkUser(flags.user);
  if (!LIFETIME.test(flags.expires)) throw badTime(flags.expires);
  const key = secretKey(readSecret(flags.secretFile, 'secret'));
  const { space, transact = [], claim = [] } = flags;
  const all = transact.map((text) => [rightOf(text)[0], 'all'] as const);
  const spaces = Object.fromEntries([...space.map(rightOf), ...all]);
  const token = new SignJWT({ ...Object.fromEntries(claim.map(claimOf)), spaces })
    .setProtectedHeader({ alg: 'HS256' })
    .setSubject(flags.user)
    .setIssuedAt();
  if (flags.issuer !== undefined) token.setIssuer(flags.issuer);
  if (flags.audience !== undefined) token.setAudience(flags.audience);
  token.setExpirationTime(flags.expires);
  return token.sign(key);
}

/**
 * How long a token may be valid: the texts that `jose` understands, except times in the past. An
 * expired token would be useless.
 */
const LIFETIME = /^[1-9]\d{0,5} ?(s|m|h|d|w|y|sec|min|hour|day|week|year)s?$/;

const badTime = (given: string): OxbowError => new OxbowError(
  'config-invalid',
  `Cannot use the time '${given}': give how long the token lives, such as 30m, 12h or 7d.`,
);

function checkUser(user: string): void {
  if (user !== '' && user.length <= limits.userCharsMax && !user.includes('*')) return;
  const message =
    `Cannot use the user '${user}': give a name of 1 to ${limits.userCharsMax} characters, none a '*'.`;
  throw new OxbowError('config-invalid', message);
}

const OWN_CLAIMS = ['sub', 'spaces', 'iat', 'nbf', 'exp', 'iss', 'aud'];

function claimOf(text: string): [name: string, value: string] {
  const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (name !== undefined && !OWN_CLAIMS.includes(name)) return [name, value];
  throw new OxbowError(
    'config-invalid',
    `Cannot use the claim '${text}': give name=text, with a name other than ${OWN_CLAIMS.join(', ')}.`,
  );
}

const RIGHTS = ['r', 'w', 'rw', 'ask', 'all'] as const;

/** Reads `team-42` or `cal/*=r`. Errors: `config-invalid`. */
export function rightOf(text: string): [pattern: string, right: (typeof RIGHTS)[number]] {
  const right = RIGHTS.find((one) => text.endsWith(`=${one}`));
  const pattern = right === undefined ? text : text.slice(0, -right.length - 1);
  if (pattern === '*' || isSpaceId(pattern.replace(/\*$/, ''))) return [pattern, right ?? 'rw'];
  throw new OxbowError('config-invalid', `Cannot use the space '${text}': it is no space's name.`);
}
