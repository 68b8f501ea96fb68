/**
 * The only error class. Its codes are stable and documented (docs/errors.md). A message names the
 * cause and what to do.
 */

/**
 * Errors are recognized by this property, not by their class. An app may contain two copies of this
 * package, for example one in a bundle, and each copy has its own class.
 */
const MARK: unique symbol = Symbol.for('oxbow.error');

/** The error that Oxbow throws or reports. Check its `code` rather than its message. */
export class OxbowError extends Error {
  readonly [MARK] = true;
  /** Identifies the kind of error, and stays the same in later versions. See docs/errors.md. */
  readonly code: string;
  /** If the server has rejected the work of `replica.transact`, the `detail` of that rejection. */
  declare readonly detail?: unknown;
  constructor(code: string, message: string, options?: { cause?: unknown }) {
    // A page that was built for production lacks some messages (explain.ts).
    super(message || `See '${code}' in @oxbow/sdk/docs/errors.md. A development build says more.`, options);
    this.name = 'OxbowError';
    this.code = code;
  }

  static override [Symbol.hasInstance](value: unknown): value is OxbowError {
    return typeof value === 'object' && value !== null && MARK in value;
  }
}

/**
 * The message of anything that was thrown. Some values even throw when they are turned into text.
 */
export function errorMessage(error: unknown): string {
  try {
    // Node's error has only a code if all addresses of a name, such as `localhost`, have failed.
    return String(isError(error) ? error.message || Object(error).code || '' : error);
  } catch {
    return 'an unreadable error';
  }
}

/** Also recognizes errors of other realms (any-realm.ts). */
const isError = (error: unknown): error is Error =>
  error instanceof Error || Object.prototype.toString.call(error) === '[object Error]';

/**
 * A failed invariant is a bug in this package. It throws, so that the stack trace shows the place.
 */
export function invariant(condition: unknown, sentence: string): asserts condition {
  if (!condition) throw new OxbowError('invariant', sentence && `Invariant broken: ${sentence}`);
}

export function unreachable(value: never): never {
  throw new OxbowError('invariant', `Invariant broken: unexpected ${JSON.stringify(value)}`);
}
