/**
 * Converts the arguments of an update to those that this version of the mutation takes. First the
 * mutation's upgrades run, from version to version, and then its schema. Each replica does this
 * once for each update, and keeps the result with the update.
 */
import { errorMessage, OxbowError } from '../../protocol/index.js';
import type { Value } from '../../protocol/index.js';
import { copyValue } from '../values/copy.js';
import type { AppDefinition, MutationDefinition } from '../define/definition.js';
import { issuesText, validate } from '../values/schema.js';
import type { Issue } from '../values/schema.js';
import { mustBeDone } from '../values/synchronous.js';

export type ParsedArgs =
  /** The app has no such mutation, or only an older version of it. */
  | { readonly kind: 'unknown' }
  | {
      readonly kind: 'invalid';
      readonly code: 'args-invalid' | 'mutation-outdated' | 'schema-async';
      readonly message: string;
      readonly issues: readonly Issue[];
    }
  | { readonly kind: 'ready'; readonly definition: MutationDefinition; readonly args: Value };

/**
 * The name of the update that `replica.transact` makes. An app cannot have a mutation of this name,
 * because names of mutations contain no dot.
 */
export const TRANSACT = '.transact';
/**
 * What a replica runs for an update of `replica.transact`: nothing. Only the server executes it
 * (transact.ts), and the replica shows the new rows when it receives the commit.
 */
const LEFT_TO_THE_SERVER: MutationDefinition = { apply: () => undefined };

const UNKNOWN: ParsedArgs = Object.freeze({ kind: 'unknown' });

/** Never throws: the result contains the errors. */
export function parseArgs(
  app: AppDefinition, name: string, version: number, args: Value,
): ParsedArgs {
  const definition = app.definitions.get(name) ??
    (name === TRANSACT ? LEFT_TO_THE_SERVER : undefined);
  const known = definition?.version ?? 1;
  if (definition === undefined || version > known) return UNKNOWN;
  try {
    if (version === known) return checked(definition, args);
    const migrated = migrateArgs(definition, version, args);
    if (migrated.version < known) return outdated(name, version, known);
    return checked(definition, migrated.args);
  } catch (error) {
    const isAsync = error instanceof OxbowError && error.code === 'schema-async';
    return invalid(isAsync ? 'schema-async' : 'args-invalid', errorMessage(error));
  }
}

/**
 * Converts arguments of an older version to the newest version that the mutation's upgrades reach.
 * Errors of an upgrade are thrown again.
 */
export function migrateArgs(
  { version: known = 1, upgrade }: MutationDefinition, version: number, args: Value,
): { readonly version: number; readonly args: Value } {
  let migrated = args;
  for (let from = version; from < known; from++) {
    const step = upgrade?.[from];
    if (step === undefined) return { version: from, args: migrated };
    // Give the upgrade a copy, because it may change its input in place. The replica sends the
    // original arguments to others, and they would upgrade the changed ones a second time.
    const result = mustBeDone(step(copyValue(migrated)));
    // Like the arguments of a call, the result loses its undefined properties. In a patch, they
    // would erase fields that the user has not touched.
    migrated = copyValue(result);
  }
  return { version: Math.max(version, known), args: migrated };
}

function checked(definition: MutationDefinition, args: Value): ParsedArgs {
  if (definition.args === undefined) return { kind: 'ready', definition, args };
  const result = validate(definition.args, args);
  if (result.ok) return { kind: 'ready', definition, args: result.value };
  return invalid('args-invalid', issuesText(result.issues), result.issues);
}

const invalid = (
  code: 'args-invalid' | 'mutation-outdated' | 'schema-async',
  message: string,
  issues: readonly Issue[] = [],
): ParsedArgs => ({ kind: 'invalid', code, message, issues });

const outdated = (name: string, version: number, known: number): ParsedArgs =>
  invalid(
    'mutation-outdated',
    `'${name}' is at version ${known} and no longer upgrades arguments of version ${version}.`,
  );
