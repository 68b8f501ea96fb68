/**
 * Checks the user and the rights that a token or the operator's function gives, and brings the
 * rights into one form.
 */
import { limits } from '@oxbow/sdk/internal';
import type { Claims, Refusal } from '../../clients/outputs.js';

export function invalid(why: string): Refusal {
  return { code: 'token-invalid', message: `Authentication failed: ${why}. Get a new token.` };
}

export const isUser = (value: unknown): value is string =>
  typeof value === 'string' && value !== '' && value.length <= limits.userCharsMax;

/**
 * Reads a claim, which may be nested, like `o.id`. A name can also contain dots itself, like
 * `https://app.example/org`, so the longest name that the token has is taken.
 */
export function claimAt(claims: unknown, path: string): unknown {
  if (typeof claims !== 'object' || claims === null || Array.isArray(claims)) return undefined;
  for (let end = path.length; end > 0; end = path.lastIndexOf('.', end - 1)) {
    const name = path.slice(0, end);
    if (!Object.hasOwn(claims, name)) continue;
    const value: unknown = Reflect.get(claims, name);
    return end === path.length ? value : claimAt(value, path.slice(end + 1));
  }
  return undefined;
}

/**
 * Refuses user names with a `*`. Rights are often made of user names, as in `home/${user}`. For a
 * user called `a*` that right would be a pattern, and would open Ann's space, too.
 */
export function withoutStar(decided: Claims | Refusal): Claims | Refusal {
  return 'user' in decided && decided.user?.includes('*') === true ? STARRED : decided;
}

const STARRED: Refusal = {
  code: 'token-invalid',
  message: "Authentication failed: the user name contains '*', which is a wildcard in rights. " +
    'Identify the user in another way, such as by an ID.',
};

const RIGHTS = ['r', 'w', 'rw', 'all', 'ask'] as const;

/**
 * Reads rights in either form: `["team-42"]` or `{"cal/*": "r"}`. Undefined: `claim` has neither
 * form.
 */
export function rightsOf(claim: unknown): Claims['spaces'] | undefined {
  if (typeof claim !== 'object' || claim === null) return undefined;
  const pairs: [unknown, unknown][] = Array.isArray(claim)
    ? claim.map((pattern: unknown) => [pattern, 'rw'])
    : Object.entries(claim);
  const rights = new Map<string, Claims['spaces'][string]>();
  for (const [pattern, right] of pairs) {
    if (typeof pattern !== 'string' || pattern.length > limits.spaceCharsMax) return undefined;
    const known = RIGHTS.find((one) => one === right);
    if (known === undefined) return undefined;
    rights.set(pattern, known);
  }
  return Object.fromEntries(rights);
}
