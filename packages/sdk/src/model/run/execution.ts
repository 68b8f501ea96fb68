/** The input and the result of one execution of a mutation. */
import type { Effect, Outcome, SpaceId, Update, Value } from '../../protocol/index.js';
import type { ServerContext, SpacesOf } from '../define/definition.js';
import type { ParsedArgs } from './parse-args.js';
import type { BlindPut, UnseenFields } from '../rows/blind-puts.js';
import type { ReadSet } from '../rows/reader.js';
import type { Rejection } from '../define/rejection.js';
import type { Others, Transaction } from '../rows/transaction.js';

/**
 * What the execution of one update did in a space other than the one in which the mutation was
 * called.
 */
export interface Part {
  /** Empty if the update was rejected. */
  readonly effects: readonly Effect[];
  readonly reads: ReadSet;
  /** See `Execution`. */
  readonly blindPuts?: readonly BlindPut[] | undefined;
}

/**
 * The other spaces that one execution uses. `OtherSpaces` (other-spaces.ts) implements this
 * interface. Other code uses only the interface, so that pages load `OtherSpaces` only for apps
 * that need it.
 */
export interface NamedSpaces extends Others {
  /** One for each other space that the mutation has named so far, for any arguments. */
  readonly transactions: ReadonlyMap<SpaceId, Transaction>;
  name(home: Transaction, spaces: SpacesOf, args: Value): Rejection | undefined;
  result(isRejected: boolean): Pick<Execution, 'parts' | 'missing'>;
}

/** A write to `table` has broken a constraint, which has answered with `rejection`. */
export interface BrokenConstraint {
  readonly table: string;
  readonly rejection: Rejection;
}

export interface Execution {
  readonly outcome: Outcome;
  /**
   * One effect for each key that was written, in the order of the first writes. Empty if the update
   * was rejected.
   */
  readonly effects: readonly Effect[];
  readonly reads: ReadSet;
  /** Those of the effects that are blind puts (rows/blind-puts.ts), if the invocation asks. */
  readonly blindPuts?: readonly BlindPut[] | undefined;
  /** The `rowHash` of each row that `apply` or `merge` has inserted, in any space. */
  readonly inserted?: readonly number[] | undefined;
  /** What the update did in other spaces. Undefined if its mutation uses only one space. */
  readonly parts?: ReadonlyMap<SpaceId, Part> | undefined;
  /**
   * If set, nothing else in this result counts. The mutation needs these spaces, and they are not
   * open. The update must wait until they are.
   */
  readonly missing?: readonly SpaceId[] | undefined;
  /**
   * True if this code is too old to know the mutation. The update is then kept and forwarded, but
   * not executed.
   */
  readonly opaque: boolean;
  /** How many rows were read, written or scanned. Undefined if the mutation did not run. */
  readonly steps?: number | undefined;
  /**
   * The size of all rows that were written, as `copyValue` measures it. Undefined if the mutation
   * did not run.
   */
  readonly units?: number;
  /** The constraint that has refused the writes of `merge`, or else the original arguments. */
  readonly broken?: BrokenConstraint | undefined;
}

/** What an execution needs besides the rows: the update, its author, and some options. */
export interface Invocation {
  readonly update: Pick<Update, 'id' | 'name' | 'version' | 'args' | 'at'>
    & Partial<Pick<Update, 'context'>>;
  /** The author of the update; null without a sign-in. */
  readonly user: string | null;
  /** The name of the update's home. Default: an empty text. */
  readonly space?: string | undefined;
  readonly side: 'client' | 'server';
  /** What the rules under `server` get. Default: no claims, and the author's time. */
  readonly serverContext?: ServerContext | undefined;
  /** True in development, where a row with a symbol as a property name is refused. */
  readonly dev: boolean;
  /**
   * The result of `parseArgs`, computed once for each update. Without it, every execution parses
   * the arguments again.
   */
  readonly parsed?: ParsedArgs | undefined;
  /**
   * True if rows may come from a newer version of the app than this one. Rows that do not fit the
   * schemas of this version are then accepted.
   */
  readonly isBehind?: boolean | undefined;
  /** True if the result must have its `blindPuts`, which a rebase doesn't need. */
  readonly findsBlindPuts?: boolean | undefined;
  /** Only the server has it, and it needs `findsBlindPuts`. */
  readonly unseenFields?: UnseenFields | undefined;
  /** This gets the error that makes the update fail with `mutation-failed`. */
  readonly onThrown?: ((error: unknown) => void) | undefined;
  /**
   * Set if the update must be rejected because another update was rejected that it needs
   * (needs.ts). The mutation does not run then.
   */
  readonly refusal?: Outcome | undefined;
  /**
   * The hashes of the rows in `Update.edits` that their inserts haven't made. The update is
   * rejected if it changes one of them (inserted-rows.ts).
   */
  readonly missed?: readonly number[] | undefined;
  /**
   * Gives the mutation access to other spaces. Pass a new object for each execution. Without it, a
   * mutation can use only the space in which it was called.
   */
  readonly others?: NamedSpaces | undefined;
}
