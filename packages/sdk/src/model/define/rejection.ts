/**
 * A mutation rejects its update by a value that it returns: `return reject('room-full', { room })`.
 * Throwing that value has the same effect.
 */
import { OxbowError } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { Value } from '../../protocol/index.js';

/**
 * The property by which a rejection is recognized. Its class would not do: a bundled app brings its
 * own copy of this package to the server, and the server must also recognize the rejections that
 * this copy makes.
 */
export const MARK: unique symbol = Symbol.for('oxbow.rejection');

/** What `reject` returns. */
export class Rejection {
  readonly [MARK] = true;
  readonly code: string;
  readonly detail: Value;

  constructor(code: string, detail: Value) {
    this.code = code;
    this.detail = detail;
  }

  static [Symbol.hasInstance](value: unknown): value is Rejection {
    return typeof value === 'object' && value !== null && MARK in value;
  }
}

/**
 * In development, the guard (guard.ts) stores a function here, and `reject` calls it. It is stored
 * in the global object, so that the guard also hears of `reject` in another copy of this package,
 * which a bundled app brings.
 */
// reason: only a guard sets this property.
export const ear = globalThis as { [MARK]?: ((code: string) => void) | undefined };

/**
 * Makes a rejection of the update that is being executed. It counts only if `check`, `apply`,
 * `merge`, `authorize` or `after` returns it. Without the `return` the mutation goes on. `detail`
 * is sent to the author with the outcome. Choose any code that is not in docs/errors.md, where
 * codes have a fixed meaning. Errors: `bad-rejection` for a code that is empty or longer than 64
 * chars.
 *
 *     if (!tx.room.has(a.room)) return reject('no-such-room', { room: a.room });
 */
export function reject(code: string, detail?: Value): Rejection {
  if (typeof code !== 'string' || code === '' || code.length > limits.codeCharsMax) {
    throw new OxbowError(
      'bad-rejection',
      `A rejection needs a code of 1 to ${limits.codeCharsMax} chars, such as 'room-full'.`,
    );
  }
  ear[MARK]?.(code);
  return new Rejection(code, detail);
}
