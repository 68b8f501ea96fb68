/**
 * The types of an app's tables and mutations, as the client and the server need them to work with
 * any app. The types that the author of an app sees are in inference.ts.
 */
import type { FileOptions, Needs, Outcome, Row, Value } from '../../protocol/index.js';
import type { Rejection } from './rejection.js';
import type { AnySchema } from '../values/schema.js';
import type { IndexShape, Shapes, TableShape } from '../rows/table-shape.js';
import type { TxClass, TxCore } from '../rows/tx.js';

export type Verdict = boolean | Rejection;

/**
 * What happens to an update when an update that it builds on is rejected.
 *
 * - `keep`: its check runs again, and it stays if the check passes.
 * - `reject`: it is rejected too.
 * - `review`: it is rejected too, and its author is asked what to do.
 */
export type RefusalPolicy = 'keep' | Needs['policy'];

/** The mutation call that undoes an update. A mutation's `inverse` returns it. */
export interface Inverse {
  /** The name of the mutation to call. */
  readonly name: string;
  /** The arguments to call it with. */
  readonly args?: Value;
}

/**
 * The last parameter of a mutation's functions. These values are kept off `tx` so that their names
 * cannot collide with the names of your tables.
 */
export interface MutationContext {
  /** The name of the space in which the mutation was called (the update's home space). */
  readonly space: string;
}

/** The last parameter of a mutation's `merge`. */
export interface MergeContext extends MutationContext {
  /**
   * Why the original arguments failed `check`, `server.check` or a constraint. Its code is
   * `check-failed` if that returned `false`. Return it unless your `merge` is meant for this code.
   */
  readonly rejection: Rejection;
}

/** The last parameter of a mutation's server rules: what only the server knows. */
export interface ServerContext extends MutationContext {
  /**
   * The verified claims of the author's token, except `spaces`. The object is frozen. If a peer
   * delivered the update, these are the claims from which the author's certificate was issued.
   * Undefined if the claims are not known.
   */
  readonly claims: Readonly<Record<string, unknown>> | undefined;
  /** The server's time, in milliseconds since 1970. For the author's time, use `tx.now`. */
  readonly serverNow: number;
  /**
   * The id of the server's history. It changes whenever commits may have been lost, as after a
   * restore from a backup.
   */
  readonly history?: string | undefined;
  /**
   * Set if the update returns after `oxbow restore --recover`: the history in which it was made,
   * and the server's time back then. The device says so, and the server cannot check it.
   */
  readonly recovered?: { readonly history: string; readonly at: number } | undefined;
  /** True if the author's token has the right `all` to the update's home space. */
  readonly isBackend: boolean;
  /**
   * The server's monotonic clock, which is not affected when the system time changes. Only compare
   * two values of `ms` if their `run` is the same, because `run` differs between nodes and after a
   * restart.
   */
  readonly uptime?: { readonly run: string; readonly ms: number } | undefined;
}

/** What an update did. A mutation's `inverse` receives this to work out how to undo the update. */
export interface Deed<Tx = TxCore, Args = Value> extends MutationContext {
  /** The rows as they were just before the update. */
  readonly before: Tx;
  /** The rows as they were just after the update. */
  readonly after: Tx;
  /**
   * The arguments that the update's author passed. They differ from the applied arguments if an
   * alternative was used.
   */
  readonly asked: Args;
  /** Whether the update was applied as asked, applied with an alternative, or merged. */
  readonly outcome: Exclude<Outcome['kind'], 'rejected'>;
}

export interface ServerRules {
  readonly authorize?: (tx: TxCore, args: Value, context: ServerContext) => Verdict;
  readonly check?: (tx: TxCore, args: Value, context: ServerContext) => Verdict;
  readonly after?: (tx: TxCore, args: Value, context: ServerContext) => void | Rejection;
}

export type SpacesOf = (args: Value, context: MutationContext) => readonly string[];

export interface MutationDefinition {
  readonly description?: string;
  readonly args?: AnySchema;
  readonly version?: number;
  readonly ifNeededIsRefused?: RefusalPolicy;
  readonly inverse?: (args: Value, deed: Deed) => Inverse | undefined;
  /** For each older version of the arguments, a function that converts them to the next version. */
  readonly upgrade?: Readonly<Record<number, (args: Value) => Value>>;
  readonly olderArgs?: Readonly<Record<number, AnySchema>>;
  readonly spaces?: SpacesOf;
  /**
   * Only for mutations of this package. An author keeps the arguments of its recent commits, in
   * case a restore loses them. This returns what to keep instead, if they are large and of no use.
   * @hidden
   */
  readonly argsToKeep?: (args: Value) => Value;
  /**
   * Only for mutations of this package. Returns true if the update may take away its author's right
   * to `other`. The device then sends its earlier work in that space first.
   * @hidden
   */
  readonly endsAccessTo?: (other: string, args: Value, home: string) => boolean;
  /**
   * Only for mutations of this package. Returns false if the right `w` to `space` must not count
   * for another `mutation` of the app or, without one, for its named queries.
   * @hidden
   */
  readonly allowsWriteOnly?: (space: string, mutation?: string) => boolean;
  /** Only for the mutations of workspaces and invitations: their option `roles`. @hidden */
  readonly roles?: Readonly<Record<string, string>>;
  /** Only for `textMutation`: the table of its texts. @hidden */
  readonly text?: { readonly table: string };
  /** Set by a feature on its own mutations. @hidden */
  readonly isBuiltIn?: boolean;
  readonly check?: (tx: TxCore, args: Value, context: MutationContext) => Verdict;
  readonly apply: (tx: TxCore, args: Value, context: MutationContext) => void | Rejection;
  readonly alternatives?: (args: Value, context: MutationContext) => readonly Value[];
  readonly merge?: (tx: TxCore, args: Value, context: MergeContext) => void | Rejection;
  readonly server?: ServerRules;
}

/**
 * Tells the server how to derive a user's right to a space from rows, such as a table of members.
 * The rows can be in that space or in another one. See docs/build/rights.md.
 */
export interface AccessRule<Tx = TxCore, Table extends string = string> {
  /**
   * The tables that `right` reads. It may read no others. A mutation that writes to one of them
   * needs `server.authorize`, and `oxbow space rewind` leaves them as they are.
   */
  readonly tables: readonly Table[];
  /**
   * Returns the name of the space whose rows control access to `space`. Both spaces must be in the
   * same group, so their names need the same part in braces.
   */
  readonly from: (space: string) => string;
  /**
   * Returns the user's right, or undefined if they have none. This is a query on the space that
   * `from` names. It must depend only on its arguments, because it runs again only when a row that
   * it read changes.
   *
   * If an update from another space reaches `space` through `tx.in`, `mutation` is the name of its
   * mutation, which lets you grant a right for one mutation only.
   */
  readonly right: (
    tx: Tx, user: string, space: string, mutation?: string,
  ) => 'r' | 'w' | 'rw' | undefined;
  /**
   * When a right ends, the device keeps the user's own committed updates until they are this many
   * days old, so that `oxbow restore --recover` can bring back the work of former members, too.
   * Default: 0.
   */
  readonly keepOwnUpdatesDays?: number | undefined;
}

/** A row that an update has written or deleted. At least one of the two versions exists. */
export interface RowWrite<R = Row> {
  /** The row before the update, or undefined if the update has added it. */
  readonly before: R | undefined;
  /** The row as the update leaves it, or undefined if the update has deleted it. */
  readonly after: R | undefined;
}

/** The last parameter of a function in `constraints`. */
export interface ConstraintContext extends MutationContext {
  /** The name of the space that the row is in. */
  readonly space: string;
  /**
   * The name of the mutation that has written the row. It is `.transact` for `replica.transact`,
   * `.import` for `oxbow space import`, and `.check` for `oxbow check --from`.
   */
  readonly mutation: string;
}

export type Constraint = (tx: TxCore, write: RowWrite, context: ConstraintContext) => Verdict;

/** The `field` of each row of `table` holds a key of `target`. */
export interface Reference {
  readonly table: string;
  readonly field: string;
  readonly target: string;
  /** An index of `table` that begins with the field, or `PRIMARY` if the field is its key. */
  readonly index: string;
}

export interface UniqueIndex extends IndexShape {
  /** The field that exempts a row while it is true. */
  readonly unless: string | undefined;
}

export interface TableConstraints {
  readonly shape: TableShape;
  readonly unique: UniqueIndex[];
  readonly references: Reference[];
  /** The references that have this table as their target. */
  readonly referencedBy: Reference[];
  /** The table's function in `constraints`. */
  rule?: Constraint;
}

export interface AppDefinition extends Shapes {
  readonly access?: AccessRule | undefined;
  readonly presence?: AnySchema | undefined;
  /** By name, as `report()` returns them. */
  readonly reports?: object;
  /** By name, as `query()` returns them. */
  readonly queries?: object;
  readonly name: string;
  readonly version: number;
  /** Pages of a lower version may not write once they have received migrated rows. */
  readonly minVersion?: number | undefined;
  /** The names of accepted findings, by the version that has brought them. */
  readonly accept?: Readonly<Record<number, readonly string[]>> | undefined;
  readonly definitions: ReadonlyMap<string, MutationDefinition>;
  /** Has only the tables that a constraint guards. Undefined if there are none. @hidden */
  readonly constraintsByTable?: ReadonlyMap<string, TableConstraints> | undefined;
  readonly Tx: TxClass;
  /** The release of the SDK whose `defineApp` made the app. A server runs only its own. @hidden */
  readonly sdkVersion: string;
  /** Undefined: the server takes no files. */
  readonly files?: FileOptions | undefined;
  /**
   * True until `withServerRules` has added the rules that the app has declared. An app with
   * constraints has another truthy value otherwise, so that older servers refuse it.
   */
  readonly needsServerRules?: boolean | undefined;
  /** Set by `group()`: the space to which only the right `all` writes. */
  readonly backendsSpace?: string;
}
