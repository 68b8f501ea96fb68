/** The value that rejects an update. An app makes one with `reject` (define/rejection.ts). */
import type { Value } from '../../protocol/index.js';

/**
 * The property by which a rejection is recognized. Its class would not do: a bundled app brings its
 * own copy of this package to the server, and the server must also recognize the rejections that
 * this copy makes.
 */
export const MARK: unique symbol = Symbol.for('oxbow.rejection');

/** The reason why an update is rejected. Create one with {@link reject}. */
export class Rejection {
  readonly [MARK] = true;
  /** The code that you passed to `reject`. */
  readonly code: string;
  /** Extra information for the update's author. */
  readonly detail: Value;

  constructor(code: string, detail: Value) {
    this.code = code;
    this.detail = detail;
  }

  /** @hidden */
  static [Symbol.hasInstance](value: unknown): value is Rejection {
    return typeof value === 'object' && value !== null && MARK in value;
  }
}

/** What `insert` throws. Unlike other thrown rejections, it counts as a failed check. */
export class KeyInUse extends Rejection {
  readonly insertedInto: string;

  constructor(table: string) {
    super('key-in-use', { table });
    this.insertedInto = table;
  }
}
