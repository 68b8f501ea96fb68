/**
 * Decides whether this version of the app can run an update that a newer one has made. Holding all
 * such updates back would stop their devices after every rollback, and running all of them would
 * reject some for good and drop arguments of others.
 */
import type { Update, Value } from '../../protocol/index.js';
import type { AppDefinition } from '../define/definition.js';
import { copyValue } from '../values/copy.js';
import { validate, type AnySchema } from '../values/schema.js';
import { hasFields, withStripped } from '../values/stripped.js';
import { migrateArgs, parseArgs } from './parse-args.js';

/** False if the app lacks this version of the mutation, or refuses or strips an argument. */
export function canRunFaithfully(
  app: AppDefinition, { name, version, args }: Pick<Update, 'name' | 'version' | 'args'>,
): boolean {
  const parsed = parseArgs(app, name, version, copyValue(args));
  if (parsed.kind !== 'ready') return false;
  const given = migrateArgs(parsed.definition, version, args).args;
  return withStripped(parsed.args, given) === parsed.args
    && !mayHideUnknown(parsed.definition.args, given);
}

const PROBE = 'a key that no schema knows';

/** A schema that lets unknown keys through strips nothing, but its mutation may ignore them. */
function mayHideUnknown(schema: AnySchema | undefined, args: Value): boolean {
  // For `unchecked` and for Oxbow's own mutations, only the mutation's version can tell.
  if (schema === undefined || schema['~standard'].vendor === 'oxbow') return false;
  // ArkType does so by default, but can be asked not to.
  const arkType: { onDeepUndeclaredKey?: (what: 'reject') => AnySchema } = Object(schema);
  try {
    const strict = arkType.onDeepUndeclaredKey?.('reject');
    if (strict !== undefined) return !validate(strict, copyValue(args)).ok;
    if (!hasFields(args)) return false;
    const probed = validate(schema, copyValue({ ...args, [PROBE]: true }));
    return probed.ok && PROBE in Object(probed.value);
  } catch {
    // The schema cannot answer, and waiting is the safe choice.
    return true;
  }
}
