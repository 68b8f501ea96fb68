/** Checks what the app passes to `openQuery`, `fetchQuery` and `useQuery`. */
import { mustBeOptions } from '../../api/arguments.js';
import type { CallParts } from '../../api/features.js';
import { INSIDES } from '../../api/insides.js';
import type { Replica } from '../../api/replica.js';
import type { AppDefinition } from '../../model/index.js';
import { queryArgs } from '../../model/run/named-query.js';
import { OxbowError, type Value } from '../../protocol/index.js';
import { encodeValue, type EncodedValue } from '../../protocol/data/value.js';
import { decodeQueryValue, QUERY_ARGS_CHARS_MAX } from '../../protocol/wire/queries.js';
import { charsOf } from '../../protocol/wire/report-task.js';

/** The `args` option of a query call, which is optional if the schema accepts undefined. */
export type WithQueryArgs<Args> =
  undefined extends Args ? { readonly args?: Args } : { readonly args: Args };

/** Errors: `bad-argument`, `replica-closed`. */
export function partsOf<A extends AppDefinition>(
  replica: Replica<A>, options: unknown, usage: string,
): CallParts<A> {
  const parts: CallParts<A> | undefined = replica?.[INSIDES];
  if (parts?.page === undefined || parts.app === undefined) {
    throw new OxbowError('bad-argument', `Expected a replica. Write: ${usage}.`);
  }
  mustBeOptions(options, usage);
  parts.closing.check();
  return parts;
}

/**
 * Returns the arguments as they travel, so the app may change its object afterwards. Errors:
 * `query-unknown`, `args-invalid`, `schema-async`, `bad-value`.
 */
export function encodedArgs(app: AppDefinition, name: string, args: Value): EncodedValue {
  const encoded = encodeValue(args);
  if (charsOf(encoded) > QUERY_ARGS_CHARS_MAX) {
    const message = `The arguments of the query '${name}' have more than ${QUERY_ARGS_CHARS_MAX} characters. Pass less.`;
    throw new OxbowError('args-invalid', message);
  }
  queryArgs(app, name, decodeQueryValue(encoded));
  return encoded;
}
