/**
 * Takes the fields out of a call's arguments that its schema strips, so that a password which a
 * form has passed along by mistake is neither saved nor sent. The schema's output can't take their
 * place, because every replica parses the arguments again, and a transform would then run twice.
 */
import type { Value } from '../../protocol/index.js';
import { copyValue } from '../values/copy.js';
import { sameValue } from '../values/same.js';
import { validate, type AnySchema } from '../values/schema.js';
import { withStripped } from '../values/stripped.js';

type IsChosen = (path: readonly string[], value: Value) => boolean;

export interface ParsedCall {
  readonly schema: AnySchema;
  readonly given: Value;
  readonly parsed: Value;
}

/** Returns the arguments without the stripped fields that `mayGo` accepts. */
export function withoutStripped({ schema, given, parsed }: ParsedCall, mayGo: IsChosen): Value {
  const paths = new Set<string>();
  withStripped(parsed, given, (path, value) => {
    if (mayGo(path, value)) paths.add(path.join('.'));
    return false;
  });
  if (paths.size === 0) return given;

  function isParsedAlike(args: Value): boolean {
    try {
      const result = validate(schema, args);
      return result.ok && sameValue(result.value, parsed);
    } catch {
      // A transform throws if it needs a field that is gone.
      return false;
    }
  }

  /** Returns undefined if the schema needs one of those fields, as one that renames it does. */
  function without(args: Value, isChosen: IsChosen): Value {
    const copy = copyValue(args);
    withStripped(parsed, copy, (path, value, holder) => {
      if (isChosen(path, value)) Reflect.deleteProperty(holder, String(path.at(-1)));
      return false;
    });
    return isParsedAlike(copy) ? copy : undefined;
  }

  const withoutAll = without(given, mayGo);
  if (withoutAll !== undefined) return withoutAll;
  let args = given;
  for (const chosen of paths) {
    args = without(args, (path, value) => path.join('.') === chosen && mayGo(path, value)) ?? args;
  }
  return args;
}
