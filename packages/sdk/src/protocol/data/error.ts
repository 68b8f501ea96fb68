/**
 * The only error class. Its codes are stable and documented (docs/errors.md). A message names the
 * cause and what to do.
 */
import type { SpaceId, UpdateId } from './ids.js';
import type { Outcome, Value } from './update.js';

/** An update that the server has rejected, as an {@link OxbowError} lists it. */
export interface RejectedUpdate {
  /** The name of its space. */
  readonly space: SpaceId;
  /** The ID of the update. */
  readonly id: UpdateId;
  /** The name of the mutation. */
  readonly name: string;
  /** The arguments of the call. */
  readonly args: Value;
  /** The rejection, with its `code` and `detail`. */
  readonly outcome: Extract<Outcome, { readonly kind: 'rejected' }>;
}

/** The work that exists only on this device, in all spaces and tabs. */
export interface UnsentWork {
  /** How many updates nobody else has. */
  readonly updates: number;
  /** How many files have not been uploaded. */
  readonly files: number;
  /** How many conflicts are unread. Each may hold the only copy of what the user wrote. */
  readonly conflicts: number;
  /** In how many spaces the server has lost committed work that this device may still have. */
  readonly recovering: number;
  /** False if the store could not be read or a tab cannot save, so that there may be more. */
  readonly isCounted: boolean;
}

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
  /** With `update-rejected`, the rejection. If there are several, this is the first. */
  declare readonly outcome?: RejectedUpdate['outcome'];
  /** The rejected updates, if `replica.sync` or `replica.close` has failed. */
  declare readonly rejected?: readonly RejectedUpdate[];
  /** If `replica.sync` or `replica.close` gave up on the server, how much it has not confirmed. */
  declare readonly unconfirmed?: { readonly updates: number; readonly files: number };
  /** With `unsent-work`, what signing out would lose. */
  declare readonly work?: UnsentWork;
  constructor(code: string, message: string, options?: { cause?: unknown }) {
    // A page that was built for production lacks some messages (explain.ts).
    super(message || `See '${code}' in @oxbow/sdk/docs/errors.md. A development build says more.`, options);
    this.name = 'OxbowError';
    this.code = code;
  }

  /** @hidden */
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
