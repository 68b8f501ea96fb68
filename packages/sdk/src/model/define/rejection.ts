/**
 * A mutation rejects its update by a value that it returns: `return reject('room-full', { room })`.
 * Throwing that value has the same effect.
 */
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import * as limits from '../../protocol/data/limits.js';
import type { Value } from '../../protocol/index.js';
import { MARK, Rejection } from '../values/rejection.js';

export { MARK, Rejection };

/**
 * While a mutation runs on a server or in development, a function is stored here, and `reject`
 * calls it. It is stored in the global object, so that it also hears of `reject` in another copy of
 * this package, which a bundled app brings.
 */
// reason: only guard.ts and execute.ts set this property.
export const ear = globalThis as { [MARK]?: ((code: string) => void) | undefined };

/**
 * Rejects the update that is running. You must return the result from `check`, `apply`, `merge`,
 * `authorize` or `after`; without the `return`, the mutation carries on.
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
  ear[MARK]?.(code);
  return new Rejection(code, detail);
}
