/**
 * A mutation rejects its update by a value that it returns: `return reject('room-full', { room })`.
 * Throwing that value has the same effect.
 */
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import * as limits from '../../protocol/data/limits.js';
import type { Value } from '../../protocol/index.js';
import { MARK, Rejection } from '../values/rejection.js';

export { Rejection };

interface Noted {
  code: string | undefined;
}

// reason: only this file sets the property.
const shared = globalThis as { [MARK]?: Noted };

/**
 * The code of the last call of `reject`, by which verdict.ts notices a forgotten `return`. It is
 * kept in the global object, because a bundled app brings its own copy of this package.
 */
export const lastRejection: Noted = (shared[MARK] ??= { code: undefined });

/**
 * Rejects the update that is running. Return or throw the result from `check`, `apply`, `merge`,
 * `authorize`, `after` or a constraint. If such a function calls `reject` and then ends as if it
 * had succeeded, the update fails with `rejection-unused`.
 *
 * The update's author receives `code` and `detail` as part of the outcome. You can choose any code
 * except those in docs/errors.md, which have a fixed meaning.
 *
 * Errors: `bad-rejection` if the code is empty or longer than 64 characters.
 *
 * @example
 * ```ts
 * if (job.owner !== null) {
 *   return reject('taken', { by: job.owner });
 * }
 * ```
 */
export function reject(code: string, detail?: Value): Rejection {
  if (typeof code !== 'string' || code === '' || code.length > limits.codeCharsMax) {
    throw new OxbowError(
      'bad-rejection',
      explain(() => `A rejection needs a code of 1 to ${limits.codeCharsMax} chars, such as 'room-full'.`),
    );
  }
  lastRejection.code = code;
  return new Rejection(code, detail);
}
