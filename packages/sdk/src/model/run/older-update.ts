/**
 * Finds the updates of an older version of the app that this one would apply only in part. A schema
 * strips the arguments that it doesn't know, so after a rename the call would succeed without the
 * value that its author has typed.
 */
import type { Update } from '../../protocol/index.js';
import type { AppDefinition } from '../define/definition.js';
import { copyValue } from '../values/copy.js';
import { migrateArgs, parseArgs } from './parse-args.js';
import { withoutStripped } from './stripped-args.js';

/** True if the schema ignores an argument that the upgrades have left. A transform may use one. */
export function dropsArgument(
  app: AppDefinition, { name, version, args }: Pick<Update, 'name' | 'version' | 'args'>,
): boolean {
  const schema = app.definitions.get(name)?.args;
  // Oxbow keeps the arguments of its own mutations compatible, and `unchecked` strips nothing.
  if (schema === undefined || schema['~standard'].vendor === 'oxbow') return false;
  const parsed = parseArgs(app, name, version, copyValue(args));
  if (parsed.kind !== 'ready') return false;
  const given = migrateArgs(parsed.definition, version, args).args;
  return withoutStripped({ schema, given, parsed: parsed.args }, () => true) !== given;
}
