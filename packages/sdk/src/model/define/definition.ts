/**
 * The types of an app's tables and mutations, as the client and the server need them to work with
 * any app. The types that the author of an app sees are in inference.ts.
 */
import type { FileOptions, Needs, Outcome, Value } from '../../protocol/index.js';
import type { Rejection } from './rejection.js';
import type { AnySchema } from '../values/schema.js';
import type { Shapes } from '../rows/table-shape.js';
import type { TxClass, TxCore } from '../rows/tx.js';

export type Verdict = boolean | Rejection;

/**
 * What happens to an update when another update that it was built on is rejected (needs.ts).
 * `keep`: its check runs again, and the update stays if the check passes. `reject`: it is rejected
 * as well. `review`: it is rejected as well, and its author is asked what to do.
 */
export type RefusalPolicy = 'keep' | Needs['policy'];

/** The call of a mutation that undoes an update. */
export interface Inverse {
  readonly name: string;
  readonly args?: Value;
}

/**
 * The last parameter of a mutation's functions. These values are not on `tx`, where their names
 * would collide with those of tables.
 */
export interface MutationContext {
  /** The name of the update's home: the space in which the mutation was called. */
  readonly space: string;
}

/** The last parameter of the rules under `server`. */
export interface ServerContext extends MutationContext {
  /**
   * The verified claims of the author's token except `spaces`, frozen. If a peer brings the update,
   * they are those from which the author's certificate was made. Undefined if they are not known.
   */
  readonly claims: Readonly<Record<string, unknown>> | undefined;
  /** The server's time in ms since 1970. `tx.now` is the author's. */
  readonly serverNow: number;
  /**
   * The id of the server's history. It changes whenever commits may have been lost, as after a
   * restore from a backup.
   */
  readonly history?: string | undefined;
  /** True if the author's token has the right `all` to the home. */
  readonly isBackend: boolean;
  /**
   * The server's monotonic clock, which no change of the date moves. Compare two values of `ms`
   * only if their `run` is the same: it differs between nodes, and after a restart.
   */
  readonly uptime?: { readonly run: string; readonly ms: number } | undefined;
}

/**
 * What an update did, as an `inverse` gets it. `before` and `after` give access to the rows as
 * they were just before and after it.
 */
export interface Deed<Tx = TxCore, Args = Value> extends MutationContext {
  readonly before: Tx;
  readonly after: Tx;
  /**
   * The arguments that the author of the update gave. If an alternative was applied, its arguments
   * are others.
   */
  readonly asked: Args;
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
  readonly check?: (tx: TxCore, args: Value, context: MutationContext) => Verdict;
  readonly apply: (tx: TxCore, args: Value, context: MutationContext) => void | Rejection;
  readonly alternatives?: (args: Value, context: MutationContext) => readonly Value[];
  readonly merge?: (tx: TxCore, args: Value, context: MutationContext) => void | Rejection;
  readonly server?: ServerRules;
}

/** How the server finds a user's right to a space in the rows of another, or of the same one. */
export interface AccessRule<Tx = TxCore> {
  /**
   * Names the space whose rows decide about `space`. Both must be in one group, so give their
   * names the same part in braces.
   */
  readonly from: (space: string) => string;
  /**
   * A query on the space that `from` names. It must depend only on its arguments, because it runs
   * again only when a row changes that it has read. Undefined: the user has no right.
   *
   * If an update from another space uses `space` through `tx.in`, `mutation` is its name. So you
   * can give a right for one mutation only.
   */
  readonly right: (
    tx: Tx, user: string, space: string, mutation?: string,
  ) => 'r' | 'w' | 'rw' | undefined;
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
  readonly definitions: ReadonlyMap<string, MutationDefinition>;
  readonly Tx: TxClass;
  /** Undefined: the server takes no files. */
  readonly files?: FileOptions | undefined;
  /** Set by `group()`: the space to which only the right `all` writes. */
  readonly backendsSpace?: string;
}
