/**
 * The rights of tokens that have no `spaces` claim, such as those of a sign-in provider. A
 * placeholder like `{sub}` or `{o.id}` stands for that claim of the token. Users can choose some of
 * these values, so a value must neither reach into the spaces of others nor name a shared one.
 *
 * Braces also mark the tag that keeps spaces together, as in `{site-7}/open`. A placeholder that
 * was taken for a tag would give all users one space, so doubtful cases are refused or warned of.
 */
import { isSpaceId, OxbowError } from '@oxbow/sdk/internal';
import type { Claims, Refusal } from '../../clients/outputs.js';
import type { Logger } from '../process/log.js';
import { claimAt, rightsOf } from './claims.js';

/** Innermost braces, unless they begin the pattern, follow a backslash or hold a numbered tag. */
const PLACEHOLDER = /(?<!^|\\)\{([^{}]+)(?<![-{]\d+)\}/u;
const FIRST_TAG = /^\{([^{}]+)(?<![-{]\d+)\}/u;
/** A prefix may end inside a tag, as `{*` does in the rights of workspaces. */
const OPEN_TAG = /(^|\\)\{[^{}]*\*$/u;
const LIKE_A_CLAIM = /^(sub|user|org|tenant)\w*$|^([otu]?id|email)$|[._:-]id$|:/iu;
/** These characters could end a value's part of a name, or make a pattern of it. */
const SEPARATORS = /[*/{}]/u;
const FITTING = 'short, in ASCII, and without blanks, *, /, { or }';

const UNFIT_ID: Refusal = {
  code: 'token-invalid',
  message: "Authentication failed: the user's ID (`sub`) cannot be part of a space's name. It must be " +
    `${FITTING}. Map such IDs to others with \`authorize\`.`,
};

type Right = Claims['spaces'][string];

interface Template {
  readonly pattern: string;
  readonly right: Right;
  readonly claims: readonly string[];
  /** The fixed texts before, between and after the claims. */
  readonly texts: readonly string[];
}

export class DefaultSpaces {
  readonly warnings: readonly string[];
  readonly #templates: readonly Template[];
  readonly #logger: Logger;
  readonly #logged = new Set<string>();

  /** Errors: `config-invalid`. */
  constructor(given: unknown, logger: Logger) {
    const rights = Object.entries(rightsOf(given) ?? {});
    if (rights.length === 0) throw unusable("give rights as in a token, such as { 'home/{sub}': 'rw' }");
    this.#templates = rights.map(([pattern, right]) => templateOf(pattern, right));
    this.#templates.forEach(mustBeSafe);
    this.#logger = logger;
    this.warnings = rights.filter(([pattern]) => FIRST_TAG.test(pattern)).map(([pattern]) =>
      `In --default-spaces, '${pattern}' begins with a tag that all users share. If you mean a ` +
      'claim, put a word before it, as in org/{org_id}. Otherwise, put a backslash before the brace.');
  }

  /** A pattern whose claim is unusable gives nothing, since a user may have no organisation yet. */
  claimsOf(user: string, payload: object): Claims | Refusal {
    const spaces = new Map<string, Right>();
    for (const template of this.#templates) {
      const values = template.claims.map((claim) => claimAt(payload, claim));
      const name = filled(template, values);
      if (name !== undefined) {
        if (spaces.get(name) !== 'rw') spaces.set(name, template.right);
      } else if (template.claims.every((claim) => claim === 'sub')) return { ...UNFIT_ID, user };
      else this.#logOnce(template, values, user);
    }
    return { user, spaces: Object.fromEntries(spaces) };
  }

  #logOnce({ pattern, claims }: Template, values: readonly unknown[], user: string): void {
    const missing = claims[values.indexOf(undefined)];
    const why = missing === undefined
      ? `each of its claims must be a string that is ${FITTING}`
      : `the token has no claim \`${missing}\``;
    const message = `'${pattern}' gives this user nothing, because ${why}.`;
    if (this.#logged.has(message)) return;
    this.#logged.add(message);
    this.#logger.log('warn', 'claim-unusable', { user, message });
  }
}

function templateOf(pattern: string, right: Right): Template {
  const parts = pattern.split(PLACEHOLDER);
  return {
    pattern, right,
    claims: parts.filter((_, at) => at % 2 === 1),
    texts: parts.filter((_, at) => at % 2 === 0).map((text) => text.replaceAll('\\{', '{')),
  };
}

const fits = (value: unknown): value is string =>
  typeof value === 'string' && value !== '' && !SEPARATORS.test(value);

function filled({ texts }: Template, values: readonly unknown[]): string | undefined {
  if (!values.every(fits)) return undefined;
  const name = texts.map((text, at) => text + (values[at] ?? '')).join('');
  return isSpaceId(name) ? name : undefined;
}

function mustBeSafe({ pattern, right, claims, texts }: Template): void {
  if (/\*.|=\w*$/u.test(pattern) || !isSpaceId(pattern)) {
    throw unusable(`'${pattern}' is not valid. A * must come last, and the rights are r, w, rw and ask`);
  }
  const closed = pattern.replace(OPEN_TAG, '');
  if (pattern.includes('{}') || closed.split('{').length !== closed.split('}').length) {
    throw unusable(`'${pattern}' would be one space for all users. Write a placeholder as in org/{org_id}`);
  }
  if (right === 'all') {
    throw unusable(`the right all would let every user bypass your rules in '${pattern}'. Give rw`);
  }
  if (texts[0] === '{' || LIKE_A_CLAIM.test(FIRST_TAG.exec(pattern)?.[1] ?? '')) {
    throw unusable(`'${pattern}' would let a claim name any shared space. Begin it with a word, as in home/{sub} or {org-{org_id}}/*`);
  }
  for (const [at, claim] of claims.entries()) {
    const after = texts[at + 1] ?? '';
    if (/^[/}]/u.test(after) || (after === '' && at === claims.length - 1)) continue;
    throw unusable(`'${pattern}' could match the spaces of somebody with a longer ID. Put a / after {${claim}}`);
  }
}

const unusable = (why: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use --default-spaces (\`defaultSpaces\`): ${why}.`);
