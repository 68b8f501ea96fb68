/**
 * The types of the app model. They derive the types of rows, keys, indexes and arguments from the
 * definition that `defineApp` gets. Nothing here exists at run time.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type {
  AppDefinition, Deed, Inverse, MutationContext, RefusalPolicy, ServerContext,
} from './definition.js';
import type { Key } from '../values/key.js';
import type { Each, Words } from './list-parts.js';
import type { Steps } from './step-types.js';
import type { Rejection } from './rejection.js';

/** Fields of a row that can be its key or stand in an index. */
export type KeyField<R> = {
  [F in keyof R]-?: Exclude<R[F], undefined> extends Key ? F : never;
}[keyof R] & string;

/** The type of `indexes` for a table without indexes. */
export type NoIndexes = Readonly<Record<never, never>>;

/** Fields of a row that hold a `V`, if they hold anything. */
type FieldOf<R, V> = {
  [F in keyof R]-?: NonNullable<R[F]> extends V ? F : never;
}[keyof R] & string;

export type IndexPart<R> =
  | KeyField<R>
  | Each<FieldOf<R, readonly Key[]>>
  | Words<FieldOf<R, string | readonly string[]>>;

export type IndexFields<R> = {
  readonly [name: string]: readonly [IndexPart<R>, ...IndexPart<R>[]];
};

/**
 * A table as `table()` returns it. `R` is the row that reads return, `In` the row that `put` takes,
 * `K` the key field, `I` the indexes.
 */
export interface TableOf<R, In, K, I> {
  readonly key: K & string;
  readonly indexes: I;
  readonly schema: StandardSchemaV1<In, R> | undefined;
}

export type AnyTable = TableOf<object, unknown, string, unknown>;
export type AnyTables = { readonly [name: string]: AnyTable };

/** One part of an index prefix: a value of the field, or null if the field is optional. */
type Part<R, F> = F extends keyof R
  ? Exclude<R[F], undefined> | (undefined extends R[F] ? null : never)
  : Key;

/** Like `Part`, but also for `each()` and `words()`. Null finds the rows without entries. */
type EntryPart<R, F> = F extends Words<string> ? string | null
  : F extends Each<infer L extends keyof R & string> ? ElementOf<R[L]> | null
    : Part<R, F>;
type ElementOf<L> = L extends readonly (infer E)[] ? E : never;

/**
 * The parts of an index key: the index's fields, then the primary key, which tells rows with equal
 * fields apart.
 */
type Parts<R, K, F> = F extends readonly [infer First, ...infer Rest]
  ? [EntryPart<R, First>, ...Parts<R, K, Rest>]
  : F extends readonly []
    ? [Part<R, K>]
    : Key[];

/** The first parts of an index key: one of them, some or all. */
export type Prefix<P extends readonly unknown[]> =
  number extends P['length'] ? P : P extends [...infer Head, unknown] ? P | Prefix<Head> : P;

/** The first parts of an index key, of which the last one is the beginning of a string. */
type TextPrefix<P extends readonly unknown[]> = number extends P['length'] ? [...P, string]
  : P extends [...infer Head, infer Last]
    ? (Last extends string ? [...Head, string] : never) | TextPrefix<Head>
    : never;

/** Adds `search` to the scan `S` if the index `F` has `words()`, or is not known. */
type Searchable<R, F, S, Head extends unknown[] = []> =
  F extends readonly [infer First, ...infer Rest]
    ? First extends Words<string>
      ? S & Search<[...Head, text: string], S>
      : Searchable<R, Rest, S, [...Head, EntryPart<R, First>]>
    : F extends readonly [] ? S : S & Search<[...Key[], text: string], S>;

interface Search<P extends unknown[], S> {
  /**
   * Rows in which each word of the text is the beginning of a word. A text without words finds all
   * rows. If the index has fields before `words()`, their values come first.
   */
  search(...parts: P): S;
}

/**
 * A range of an index, in index order. It is lazy: nothing is read before `all`, `first`, `none`,
 * `count` or a loop, and a loop that stops early has read only the rows up to there. It sees all
 * writes made before it is read. Each refinement returns a new scan.
 *
 * All ranges are half-open: the low bound is included, the high bound is not. A bound that is a
 * prefix stands just before all rows that begin with it. A row that has several entries in the
 * range is returned once, at the first entry that is read.
 */
export interface ScanOf<R, P extends readonly unknown[]> extends Iterable<Readonly<R>> {
  /** Rows whose index key begins with these parts. */
  get(...parts: Prefix<P>): ScanOf<R, P>;
  /** Like `get`, but the last part is only the beginning of a string: `startsWith('bl')`. */
  startsWith(...parts: TextPrefix<P>): ScanOf<R, P>;
  /**
   * From `low` up to, not including, `high`: `between(['blue', 9], ['blue', 12])`, `between(['a'],
   * ['c'])`.
   */
  between(low: Prefix<P>, high: Prefix<P>): ScanOf<R, P>;
  /** `low` and all rows after it. */
  from(low: Prefix<P>): ScanOf<R, P>;
  /** All rows before `high`. */
  before(high: Prefix<P>): ScanOf<R, P>;
  /** The same range in descending order. */
  reverse(): ScanOf<R, P>;
  /**
   * At most this many rows, counted from the end where reading begins. `limit` and `reverse` can be
   * called in any order.
   */
  limit(rows: number): ScanOf<R, P>;
  all(): Readonly<R>[];
  first(): Readonly<R> | undefined;
  /** Whether the range has no rows. */
  none(): boolean;
  count(): number;
}

/**
 * `tx.<table>` where writing is not allowed. Rows are returned by reference: do not change them.
 */
export interface TableReadTx<R, K, I> {
  get(key: Part<R, K>): Readonly<R> | undefined;
  has(key: Part<R, K>): boolean;
  /** All rows in key order. */
  all(): Readonly<R>[];
  /** All rows in key order, as a range that can be narrowed by key. */
  scan(): ScanOf<R, [Part<R, K>]>;
  index<N extends keyof I & string>(name: N): Searchable<R, I[N], ScanOf<R, Parts<R, K, I[N]>>>;
}

export interface TableTx<R, In, K, I> extends TableReadTx<R, K, I> {
  /**
   * Inserts a row, or replaces the one with the same key. The row is copied. `put` does not read
   * the old row, so the update does not depend on it. Errors: `bad-row`, `bad-key`, `bad-value`.
   */
  put(row: In): void;
  /**
   * Replaces some fields of a row; undefined removes a field. Arguments of mutations cannot contain
   * undefined, so a patch that comes with them cannot remove a field. Let the caller send null, or
   * the names of the fields to remove. Errors: `row-missing`, and those of `put`.
   */
  update(key: Part<R, K>, patch: Patch<R, K>): void;
  /**
   * Deletes the row if there is one. `delete` does not read the row, so the update does not depend
   * on it.
   */
  delete(key: Part<R, K>): void;
}

/**
 * For a union of rows, the patches of all its members. `keyof` alone would allow only the fields
 * that all members have.
 */
export type Patch<R, K> = R extends unknown
  ? { readonly [F in Exclude<keyof R, K>]?: R[F] | undefined }
  : never;

/** Values that are the same in every execution of an update, on every replica. */
export interface UpdateFacts {
  /** The author's clock when the update was made, in ms since 1970. */
  readonly now: number;
  /** The author's user id as the server verified it; null without a sign-in. */
  readonly user: string | null;
  /**
   * A new id (the text of a UUID). It is derived from the update, so each execution gets the same
   * ids. Updates of different spaces may get equal ids.
   */
  id(): string;
  /** A number from 0 up to, not including, 1. It is derived from the update like `id`. */
  random(): number;
}

type ReadsOf<T> = {
  readonly [N in keyof T]: T[N] extends TableOf<infer R, unknown, infer K, infer I>
    ? TableReadTx<R, K, I> : never;
};

/** The tables with only those rows that an update wrote. */
type WrittenOf<T> = ReadsOf<T> & { in(space: string): ReadsOf<T> };

type WritesOf<T> = {
  readonly [N in keyof T]: T[N] extends TableOf<infer R, infer In, infer K, infer I>
    ? T[N] extends { readonly writer: string } ? TableReadTx<R, K, I> : TableTx<R, In, K, I>
    : never;
};

export type TxOf<T> = WritesOf<T> & UpdateFacts & {
  /** Gives the same tables in another space. The mutation's `spaces` must name that space. */
  in(space: string): TxOf<T>;
};
export type CheckTxOf<T> = ReadsOf<T> & UpdateFacts & {
  /** Gives the same tables in another space. The mutation's `spaces` must name that space. */
  in(space: string): CheckTxOf<T>;
};

/** The arguments that a schema takes; undefined without a schema. */
export type ArgsIn<S> = S extends StandardSchemaV1<infer In, unknown> ? In : undefined;
/** The arguments that a schema returns: `check`, `apply` and the other functions get these. */
export type ArgsOut<S> = S extends StandardSchemaV1<unknown, infer Out> ? Out : undefined;

/**
 * What an `inverse` may return if it gives the name `N`. `Names` are the mutations of the app. A
 * name that is only known to be a string passes.
 */
type InverseIn<Names, N> = Omit<Inverse, 'name'>
  & { readonly name: string extends N ? N : N extends NoInfer<Names> ? N : NoInfer<Names> };

/** `Names` and `N`: see `InverseIn`. */
export interface MutationOptions<T, S, Names = string, N = string> {
  /**
   * What the mutation does, for people and AI agents. A server with `--calls` offers the mutations
   * that have a description over HTTP and MCP (docs/calls.md).
   */
  readonly description?: string;
  /** Any Standard Schema, or `unchecked<T>()`. Without it the mutation takes no arguments. */
  readonly args?: S;
  /** The version of the arguments' format, from 1. */
  readonly version?: number;
  /**
   * For each older version, a function that converts its arguments to the next version. If a
   * version has no such function, its updates are rejected with `mutation-outdated`.
   */
  readonly upgrade?: Steps;
  /**
   * The schemas of older versions, for calls over HTTP that still send one. They only tell the
   * server which texts in the JSON are dates, so that `upgrade` gets what a device would send.
   */
  readonly olderArgs?: Readonly<Record<number, StandardSchemaV1>>;
  /**
   * What happens to this update if another update that it was built on is rejected in the end. An
   * update is built on another one if it read or overwrote rows that the other one had written,
   * while the other one was still tentative.
   *
   * - `keep` (default): its check runs again, as after every change, and the update stays if the
   *   check passes.
   * - `reject`: it is rejected with `dependency-refused`.
   * - `review`: it is rejected with `dependency-review`, so that its author can look at it.
   *   `retry()` makes the same update again.
   *
   * The choice is stored with the update when it is made, and holds for it on every replica.
   */
  readonly ifNeededIsRefused?: RefusalPolicy;
  /**
   * Returns the mutation call that undoes this one, for `receipt.undo()`; undefined if there is
   * nothing to undo. `args` are the arguments that were applied: for an alternative, its own ones.
   * `before` and `after` have the rows as they were just before and after the update, except that
   * `all()` and a scan without bounds list only the rows that it wrote. If `outcome` is `merged`,
   * the function `merge` has run, so list these rows to see what was done. `before.in(space)` and
   * `after.in(space)` have the rows of another space that `spaces` names.
   *
   * The function is first called with the written rows alone. If it returns undefined then, there
   * is nothing to undo.
   */
  readonly inverse?: (
    args: ArgsOut<S>, deed: Deed<WrittenOf<T>, ArgsOut<S>>,
  ) => InverseIn<Names, N> | undefined;
  /**
   * The spaces that the mutation uses through `tx.in(space)`, besides the one in which it is
   * called; at most 32. The update happens in all of them or in none. An alternative may name
   * others.
   */
  readonly spaces?: (args: ArgsOut<S>, context: MutationContext) => readonly string[];
  /**
   * Whether the update fits the state. `reject(…)` means `false` and adds a reason. Default: it
   * always fits.
   */
  readonly check?: (
    tx: CheckTxOf<T>, args: ArgsOut<S>, context: MutationContext,
  ) => boolean | Rejection;
  readonly apply: (tx: TxOf<T>, args: ArgsOut<S>, context: MutationContext) => void | Rejection;
  /**
   * Other arguments in order of preference, for when the given ones do not fit. Each of them is
   * tried through `check`.
   */
  readonly alternatives?: (args: ArgsOut<S>, context: MutationContext) => readonly ArgsOut<S>[];
  /**
   * What to do when no arguments fit. Default: the update is rejected with the reason that `check`
   * gave, or with `check-failed`.
   */
  readonly merge?: (tx: TxOf<T>, args: ArgsOut<S>, context: MutationContext) => void | Rejection;
  /**
   * Rules that only the server runs: for what the client cannot know or must not decide. Their text
   * is sent to every browser with the app. `withServerRules` keeps it on the server.
   */
  readonly server?: ServerRulesOf<T, S>;
}

export interface ServerRulesOf<T, S> {
  /**
   * Whether the author is allowed to do this. Also asked for each alternative. `false`: the update
   * is rejected with `forbidden`.
   */
  readonly authorize?: (
    tx: CheckTxOf<T>, args: ArgsOut<S>, context: ServerContext,
  ) => boolean | Rejection;
  /** A second check, which runs after `check` and has the same effect. */
  readonly check?: (
    tx: CheckTxOf<T>, args: ArgsOut<S>, context: ServerContext,
  ) => boolean | Rejection;
  /**
   * Runs after `apply` or `merge`, on the written state and in the same transaction. It can still
   * reject the update.
   */
  readonly after?: (tx: TxOf<T>, args: ArgsOut<S>, context: ServerContext) => void | Rejection;
}

/**
 * A mutation as `mutation()` returns it. It is a function, because TypeScript looks last at calls
 * that return functions. So it already knows the tables of the app when it checks the mutations.
 * The parameter only carries a type: the names of the app's mutations.
 */
export type MutationOf<T, S, Names = string> = (name?: Names) => MutationOptions<T, S>;

/**
 * A report as `report()` returns it: a function, like a mutation. The fields only carry types. `X`
 * has the schema of the arguments and the type of the values.
 */
export type ReportOf<T, X> = () => { readonly tables?: T; readonly types?: X };

/** A named query as `query()` returns it. `X` has the schema and the type of the result. */
export type QueryOf<T, X> = () => { readonly tables?: T; readonly queryTypes?: X };

/** What `defineApp` returns. `T`: the tables. `M`: the schemas of the arguments, by mutation. */
export interface App<T = unknown, M = unknown> extends AppDefinition {
  readonly tables: T;
  readonly schemas: M;
}

/** The value that `space.presence.set` takes. */
export type PresenceIn<A> =
  A extends { readonly presence: StandardSchemaV1<infer In, unknown> } ? In : never;
/** The value of an entry of `space.presence.others`. */
export type PresenceOf<A> =
  A extends { readonly presence: StandardSchemaV1<unknown, infer Out> } ? Out : unknown;

type TablesIn<A> = A extends App<infer T> ? T : A;
type SchemasIn<A> = A extends App<unknown, infer M> ? M : never;

/** The `tx` of `apply`, `merge` and `server.after`. `A` is an app or a record of tables. */
export type Tx<A> = TxOf<TablesIn<A>>;
/**
 * The `tx` of queries. A function that takes it also takes the `tx` of checks and mutations. `A` is
 * an app or a record of tables.
 */
export type ReadTx<A> = ReadsOf<TablesIn<A>>;
/** The `tx` of queries over many spaces. `in` reads only one of them. */
export type AcrossTx<A> = ReadTx<A> & { in(space: string): ReadTx<A> };
/** The `tx` of `check` and `server.authorize`. */
export type CheckTx<A> = CheckTxOf<TablesIn<A>>;

export type MutationName<A> = keyof SchemasIn<A> & string;
/** The arguments that `mutate.<name>` takes. */
export type ArgsOf<A, N extends MutationName<A>> = ArgsIn<SchemasIn<A>[N]>;
/** The parameters of `mutate.<name>`. The argument is optional if the schema accepts undefined. */
export type ArgsListOf<A, N extends MutationName<A>> =
  undefined extends ArgsOf<A, N> ? [args?: ArgsOf<A, N>] : [args: ArgsOf<A, N>];
export type TableName<A> = keyof TablesIn<A> & string;
/** The primary keys of the table. */
export type KeyOf<A, N extends keyof TablesIn<A>> =
  TablesIn<A>[N] extends TableOf<infer R, unknown, infer K, unknown> ? Part<R, K> : never;
/** The rows that reads of the table return. */
export type RowOf<A, N extends keyof TablesIn<A>> =
  TablesIn<A>[N] extends TableOf<infer R, unknown, unknown, unknown> ? Readonly<R> : never;
