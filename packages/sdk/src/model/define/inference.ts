/**
 * The types of the app model. They derive the types of rows, keys, indexes and arguments from the
 * definition that `defineApp` gets. Nothing here exists at run time.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type {
  AppDefinition, ConstraintContext, Deed, Inverse, MergeContext, MutationContext, RefusalPolicy,
  RowWrite, ServerContext,
} from './definition.js';
import type { Key } from '../values/key.js';
import type { Caseless } from './caseless.js';
import type { Each, Words } from './list-parts.js';
import type { Steps } from './step-types.js';
import type { UnlessTemporal } from './temporal-types.js';
import type { Rejection } from './rejection.js';
import type { REMOVE } from '../rows/patch.js';
import type { PutOptions } from '../rows/table-access.js';

/** Fields of a row that can be its key or stand in an index. */
export type KeyField<R> = keyof {
  [F in keyof R as Exclude<R[F], undefined> extends Key ? F : never]: true;
} & string;

/** The type of `indexes` for a table without indexes. */
export type NoIndexes = Readonly<Record<never, never>>;

/** Fields of a row that hold a `V`, if they hold anything. */
export type FieldOf<R, V> = keyof {
  [F in keyof R as NonNullable<R[F]> extends V ? F : never]: true;
} & string;

export type IndexPart<R> =
  | KeyField<R>
  | Caseless<FieldOf<R, string>>
  | Each<FieldOf<R, readonly Key[]>>
  | Words<FieldOf<R, string | readonly string[]>>;

export type IndexFields<R> = {
  readonly [name: string]: readonly [IndexPart<R>, ...IndexPart<R>[]];
};

/**
 * A table definition, as {@link table} returns it. `R` is the type of the rows that you read, `In`
 * is the type that `put` accepts, `K` is the key field, and `I` describes the indexes.
 */
export interface TableOf<R, In, K, I> {
  /** The field that holds the primary key. */
  readonly key: K & string;
  /** The table's indexes by name. */
  readonly indexes: I;
  /** The schema that validates rows, if the table has one. */
  readonly schema: StandardSchemaV1<In, R> | undefined;
}

export type AnyTable = TableOf<object, unknown, string, unknown>;

/** A table whose `references` name only these tables. */
export interface TableAmong<Names> extends AnyTable {
  readonly references?: { readonly [field: string]: Names };
}
/** Asks nothing of the tables `T`, unless their rows contain a Temporal type. @hidden */
export type StorableTables<T> = {
  readonly [N in keyof T]: T[N] extends TableOf<infer R, unknown, unknown, unknown>
    ? UnlessTemporal<R, unknown> : unknown;
};
export type AnyTables = { readonly [name: string]: AnyTable };

/** One part of an index prefix: a value of the field, or null if the field is optional. */
type Part<R, F> = F extends keyof R
  ? Exclude<R[F], undefined> | (undefined extends R[F] ? null : never)
  : Key;

/** Like `Part`, but also for the other parts of an index. Null finds the rows without entries. */
type EntryPart<R, F> = F extends Words<string> ? string | null
  : F extends Each<infer L extends keyof R & string> ? ElementOf<R[L]> | null
    : F extends Caseless<infer Field> ? string | Part<R, Field>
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
      ? S & WordSearch<[...Head, text: string], S>
      : Searchable<R, Rest, S, [...Head, EntryPart<R, First>]>
    : F extends readonly [] ? S : S & WordSearch<[...Key[], text: string], S>;

/** The method that a scan has if its index uses {@link words}. */
export interface WordSearch<P extends unknown[], S> {
  /**
   * Rows in which each word of the text is the beginning of a word. A text without words finds all
   * rows. If the index has fields before `words()`, their values come first.
   */
  search(...parts: P): S;
}

/**
 * A range of rows in index order. Methods that narrow the range return a new scan.
 *
 * A scan is lazy: it reads nothing until you ask it for rows or a total, and a loop that stops
 * early reads only as far as it got. It sees every write made before it is read.
 *
 * Ranges include their lower bound and exclude their upper bound. If a bound is only a prefix of
 * the index key, it sorts just before all rows that begin with it. A row that has several entries
 * in the range is returned once, at the first of them.
 *
 * A scan of an index that uses {@link words} also has `search(text)`, which finds the rows in which
 * each word of `text` is the start of a word. Text without any words finds all rows. If the index
 * has fields before `words()`, pass their values first.
 */
export interface ScanOf<R, P extends readonly unknown[]> extends Iterable<Readonly<R>> {
  /**
   * Narrows the scan to the rows whose index key begins with these values. Later calls start at the
   * index's first field again, so they must repeat them, as in `get('blue').from(['blue', 9])`.
   */
  get<V extends Prefix<P>>(...parts: V): this & Given<V>;
  /** Like `get`, but the last value only has to match the start of a string: `startsWith('bl')`. */
  startsWith(...parts: TextPrefix<P>): this;
  /**
   * Narrows the scan to the rows from `low` up to, but not including, `high`. For example,
   * `between(['blue', 9], ['blue', 12])` or `between(['a'], ['c'])`.
   */
  between(low: Prefix<P>, high: Prefix<P>): this;
  /** Narrows the scan to the rows at or after `low`. */
  from(low: Prefix<P>): this;
  /**
   * Narrows the scan to the rows after all those that begin with `low`, such as the cursor of a
   * page. An empty list leaves out nothing.
   */
  after(low: Prefix<P>): this;
  /**
   * Narrows the scan to the rows before `high`. As in SQL, a row with null in a compared field is
   * left out, unless a lower bound such as `from([null])` asks for it, or `high` is a cursor that
   * ends with a row's key.
   */
  before(high: Prefix<P>): this;
  /** Returns the same range in descending order. */
  reverse(): this;
  /**
   * Leaves out this many rows, counted from where reading starts, without reading each of them.
   * Like `OFFSET` in SQL, it applies before `limit`, in whichever order you call them.
   */
  skip(rows: number): this;
  /**
   * Returns at most this many rows, counted from where reading starts. You can call `limit` and
   * `reverse` in either order.
   */
  limit(rows: number): this;
  /** Returns the rows as an array. */
  all(): Readonly<R>[];
  /** Returns the first row, or undefined if the range is empty. */
  first(): Readonly<R> | undefined;
  /** Returns true if the range is empty. */
  none(): boolean;
  /** Returns the number of rows in the range, without reading each of them. */
  count(): number;
  /**
   * Adds up a field that holds safe integers or bigints, without reading each row. Null and absent
   * values are left out. If no value is left, the sum is the number 0, even for bigints.
   *
   * Errors: `bad-sum` for any other value, and for a sum of numbers that is not a safe integer.
   */
  sum<F extends SummedField<R>>(field: F): Sum<R[F]>;
  /**
   * Returns the distinct values of the index's next field, in the order of the range. That is its
   * first field, or the one after those that you passed to `get`. Here, `skip` and `limit` count
   * values instead of rows.
   */
  groups<S>(this: S): GroupOf<S>[];
}

/** The fields that may hold a number or a bigint. */
type SummedField<R> = keyof {
  [F in keyof R as unknown extends R[F] ? F
    : NonNullable<R[F]> extends number | bigint ? F : never]: true;
} & keyof R & string;

type Sum<V> = [NonNullable<V>] extends [number] ? number
  : [NonNullable<V>] extends [bigint] ? bigint | 0 : number | bigint;

/**
 * Marks the positions for which `get` was given the values `V`. The properties are optional and
 * never there, so a variable can hold the same range before and after `get`.
 */
type Given<V> = { readonly [At in keyof V & `${number}` as `~given${At}`]?: never };

/** The first position that the range `S` has no mark for. */
type NextPosition<S, Before extends unknown[] = []> = string extends keyof S ? number
  : `~given${Before['length']}` extends keyof S ? NextPosition<S, [...Before, 0]> : Before['length'];

/** It takes the parts from the range `S`, so `groups` has no say in which ranges are assignable. */
type GroupOf<S> = S extends { after(low: infer P extends readonly unknown[]): unknown }
  ? Exclude<P[NextPosition<S> & number], undefined> : never;

/**
 * A table that you can read but not write: `tx.<table>` in a query or a check. Rows are returned by
 * reference, so don't modify them.
 */
export interface TableReadTx<R, K, I> {
  /** Returns the row with this primary key, or undefined if there is none. */
  get(key: Part<R, K>): Readonly<R> | undefined;
  /** Returns true if a row with this primary key exists. */
  has(key: Part<R, K>): boolean;
  /** Returns all rows, ordered by primary key. */
  all(): Readonly<R>[];
  /** Returns a scan of all rows, ordered by primary key, which you can narrow by key. */
  scan(): ScanOf<R, [Part<R, K>]>;
  /** Returns a scan of all rows in the order of this index, which you can then narrow. */
  index<N extends keyof I & string>(name: N): Searchable<R, I[N], ScanOf<R, Parts<R, K, I[N]>>>;
}

/** A table that you can read and write: `tx.<table>` in a mutation. */
export interface TableTx<R, In, K, I> extends TableReadTx<R, K, I> {
  /**
   * Inserts a copy of the row, replacing any row with the same key. If `apply` hasn't read
   * that row, and another device has written it since the author saw it, the server rejects the
   * update with `changed-meanwhile`, unless you pass `{ overwrite: true }`.
   *
   * Errors: `bad-row`, `bad-key`, `bad-value`.
   */
  put(row: In, options?: PutOptions): void;
  /**
   * Like `put`, but never replaces a row. If the key is in use, it throws the rejection
   * `key-in-use`. Unless you catch it, that counts as a failed check, so the alternatives and
   * `merge` are tried next.
   *
   * If the server rejects the insert or gives it another key, the updates that have edited the row
   * or referred to it meanwhile are rejected with `row-not-inserted` instead of using another row.
   *
   * Errors: those of `put`.
   */
  insert(row: In): void;
  /**
   * Changes the fields that the patch has, and keeps the others. Set a field to {@link REMOVE} to
   * remove it.
   *
   * Errors: `row-missing`, `bad-row` if a field of the patch is undefined, and the errors of `put`.
   */
  update<P>(key: Part<R, K>, patch: Defined<P, Patch<R, K>>): void;
  /**
   * Deletes the row if it exists. Because `delete` doesn't read the row, the update doesn't depend
   * on it.
   */
  delete(key: Part<R, K>): void;
}

/**
 * The fields that `tx.<table>.update` can change: any field of the row except its key. If the row
 * type is a union, you can patch the fields of any of its members.
 */
export type Patch<R, K> = R extends unknown
  ? { readonly [F in Exclude<keyof R, K>]?: R[F] | Removal<R[F]> | undefined }
  : never;

type Removal<Field> = undefined extends Field ? typeof REMOVE : never;

/**
 * `Expected`, unless the patch `P` always has a field whose value may be undefined, as `{ note }`
 * does with an optional argument. An optional field is fine, because arguments lose their undefined
 * properties.
 */
type Defined<P, Expected> = [MaybeUndefined<P>] extends [never]
  ? Expected
  : P & { readonly [F in MaybeUndefined<P>]: NonNullable<unknown> | null };

type MaybeUndefined<P> = {
  [F in keyof P]-?: Partial<Pick<P, F>> extends Pick<P, F> ? never
    : unknown extends P[F] ? never
      : undefined extends P[F] ? F : never;
}[keyof P];

/**
 * The members of `tx` that replace the clock and random numbers. They have the same values every
 * time an update runs, on every replica.
 */
export interface UpdateFacts {
  /** The time on the author's clock when the update was made, in milliseconds since 1970. */
  readonly now: number;
  /** The author's user ID as the server verified it, or null if nobody was signed in. */
  readonly user: string | null;
  /**
   * Returns a new UUID string. IDs are derived from the update, so every run of it gets the same
   * ones. Updates in different spaces may get the same ID.
   */
  id(): string;
  /**
   * Returns a number from 0 up to, but not including, 1. Like `id`, it is derived from the update.
   */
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

/** @hidden */
export type TxOf<T> = WritesOf<T> & UpdateFacts & {
  /** Gives the same tables in another space. The mutation's `spaces` must name that space. */
  in(space: string): TxOf<T>;
};
/** @hidden */
export type CheckTxOf<T> = ReadsOf<T> & UpdateFacts & {
  /** Gives the same tables in another space. The mutation's `spaces` must name that space. */
  in(space: string): CheckTxOf<T>;
};

/** The arguments that a schema takes; undefined without a schema. @hidden */
export type ArgsIn<S> = S extends StandardSchemaV1<infer In, unknown> ? In : undefined;
/**
 * The arguments that a schema returns: `check`, `apply` and the other functions get these.
 * @hidden
 */
export type ArgsOut<S> = S extends StandardSchemaV1<unknown, infer Out> ? Out : undefined;

/**
 * What an `inverse` may return if it gives the name `N`. `Names` are the mutations of the app. A
 * name that is only known to be a string passes.
 */
type InverseIn<Names, N> = Omit<Inverse, 'name'>
  & { readonly name: string extends N ? N : N extends NoInfer<Names> ? N : NoInfer<Names> };

/**
 * Each of these means the same as `Rejection`. They are here because the compiler prints their text
 * when a function returns something else. Of a type alias, it would print only the name.
 */
interface Hints {
  check: Rejection & { hint?: 'Return true, false or reject(). To test for a row, use has().' };
  write: Rejection & { hint?: 'Return nothing or reject(). A mutation cannot be async.' };
}

/** @hidden */
export type ConstraintsOf<T> = {
  readonly [N in keyof T]?: (
    tx: ReadsOf<T> & UpdateFacts,
    write: RowWrite<T[N] extends TableOf<infer R, unknown, unknown, unknown> ? Readonly<R> : never>,
    context: ConstraintContext,
  ) => boolean | Rejection | Hints['check'];
};

/**
 * The options of {@link mutation}. Only `apply` is required.
 *
 * An update first runs `check`, and then `apply` if the check passes. If it fails, each of the
 * `alternatives` is checked in turn, and if none of them passes, `merge` runs. Writes that break a
 * constraint are dropped, and count as a failed check. See docs/build/app.md.
 */
export interface MutationOptions<T, S, Names = string, N = string> {
  /**
   * Says what the mutation does, for people and AI agents. A server started with `--calls` offers
   * every mutation that has a description over HTTP and MCP. See docs/backend/calls.md.
   */
  readonly description?: string;
  /**
   * Validates the arguments. Pass any Standard Schema, or `unchecked<T>()`. If you leave this out,
   * the mutation takes no arguments.
   */
  readonly args?: S;
  /** The version of the arguments' format, starting at 1. */
  readonly version?: number;
  /**
   * For each older version, a function that converts its arguments to the next version. Updates
   * from a version without such a function are rejected with `mutation-outdated`.
   */
  readonly upgrade?: Steps;
  /**
   * The argument schemas of older versions, for HTTP callers that still use them. They only tell
   * the server which strings in the JSON are dates, so that `upgrade` receives what a device would
   * have sent.
   */
  readonly olderArgs?: Readonly<Record<number, StandardSchemaV1>>;
  /**
   * What happens to this update if an update that it builds on is rejected. An update builds on
   * another if it read or overwrote rows that the other one wrote while still pending.
   *
   * With `keep` (the default), the check runs again as it does after any change, and the update
   * stays if the check passes. With `reject`, the update is rejected with `dependency-refused`.
   * With `review`, it is rejected with `dependency-review`, so that its author can look at it and
   * call `retry()` to make it again.
   *
   * The choice is stored with each update when it is made, and applies on every replica.
   */
  readonly ifNeededIsRefused?: RefusalPolicy;
  /**
   * Makes `receipt.undo()` possible. Return the mutation call that undoes this update, or undefined
   * if there is nothing to undo. `args` are the arguments that were actually applied, which may be
   * an alternative.
   *
   * `before` and `after` hold the rows just before and after the update, except that `all()` and
   * unbounded scans list only the rows that it wrote. If `outcome` is `merged`, list those rows to
   * see what `merge` did. Use `before.in(space)` and `after.in(space)` to read another space that
   * `spaces` names.
   *
   * The function is first called with only the written rows, and if it returns undefined then,
   * there is nothing to undo.
   */
  readonly inverse?: (
    args: ArgsOut<S>, deed: Deed<WrittenOf<T>, ArgsOut<S>>,
  ) => InverseIn<Names, N> | undefined;
  /**
   * Returns the other spaces, at most 32, that the mutation uses through `tx.in(space)`. The update
   * takes effect in all of its spaces or in none of them. An alternative may name different spaces.
   */
  readonly spaces?: (args: ArgsOut<S>, context: MutationContext) => readonly string[];
  /**
   * Returns true if the update can be applied to the current rows, which it reads through a
   * {@link CheckTx}. Return `reject(…)` instead of `false` to give a reason. Without a check, the
   * update is always applied. If the mutation has a `merge`, a failed check runs that instead of
   * rejecting the update.
   */
  readonly check?: (
    tx: CheckTxOf<T>, args: ArgsOut<S>, context: MutationContext,
  ) => boolean | Rejection | Hints['check'];
  /**
   * Makes the change by writing rows through a {@link Tx}. It can still return `reject(…)`, in
   * which case nothing is written.
   */
  readonly apply: (
    tx: TxOf<T>, args: ArgsOut<S>, context: MutationContext,
  ) => void | Rejection | Hints['write'];
  /**
   * Returns other arguments to try, in order of preference, if the original ones fail the check or
   * break a constraint. Each alternative goes through `check` and the constraints too.
   */
  readonly alternatives?: (args: ArgsOut<S>, context: MutationContext) => readonly ArgsOut<S>[];
  /**
   * Runs if the original arguments and all alternatives fail the check or break a constraint. By
   * default, the update is rejected with the reason of the original arguments.
   *
   * It runs whichever rule has failed, even one in `server.check`, and only constraints check what
   * it writes. So return `context.rejection` unless it has the code that you mean to resolve.
   */
  readonly merge?: (
    tx: TxOf<T>, args: ArgsOut<S>, context: MergeContext,
  ) => void | Rejection | Hints['write'];
  /**
   * Rules that only the server runs, for things that a client cannot know or must not decide. Code
   * that you put here is still sent to browsers as part of the app. Use {@link withServerRules} to
   * keep it on the server.
   */
  readonly server?: ServerRulesOf<T, S>;
}

/**
 * The rules of a mutation that only the server runs. Pass them as the mutation's `server` option,
 * or to {@link withServerRules}.
 */
export interface ServerRulesOf<T, S> {
  /**
   * Returns true if the author is allowed to make this update. It is also called for each
   * alternative. If it returns `false`, the update is rejected with `forbidden`.
   */
  readonly authorize?: (
    tx: CheckTxOf<T>, args: ArgsOut<S>, context: ServerContext,
  ) => boolean | Rejection | Hints['check'];
  /**
   * A second check, which must pass before anything is written. It is asked about the arguments or
   * an alternative once the mutation's own `check` has passed, and about the arguments before
   * `merge` runs.
   */
  readonly check?: (
    tx: CheckTxOf<T>, args: ArgsOut<S>, context: ServerContext,
  ) => boolean | Rejection | Hints['check'];
  /**
   * Runs after `apply` or `merge` in the same transaction, so it sees what they wrote. It can still
   * reject the update.
   */
  readonly after?: (
    tx: TxOf<T>, args: ArgsOut<S>, context: ServerContext,
  ) => void | Rejection | Hints['write'];
}

// This is a function, because TypeScript looks last at calls that return functions. So it already
// knows the tables of the app when it checks the mutations. The parameter only carries a type: the
// names of the app's mutations.
/** A mutation as {@link mutation} returns it, on the tables `T` with the argument schema `S`. */
export type MutationOf<T, S, Names = string> = (name?: Names) => MutationOptions<T, S>;

// Like a mutation, this is a function. Its fields only carry types.
/** A report as `report()` returns it. `X` has the schema and the type of the values. */
export type ReportOf<T, X> = () => { readonly tables?: T; readonly types?: X };

/** A named query as `query()` returns it. `X` has the schema and the type of the result. */
export type QueryOf<T, X> = () => { readonly tables?: T; readonly queryTypes?: X };

/**
 * An app, as {@link defineApp} returns it. `T` is the type of its tables, and `M` holds the
 * argument schema of each mutation.
 */
export interface App<T = unknown, M = unknown> extends AppDefinition {
  /** The app's tables by name. */
  readonly tables: T;
  /** The argument schema of each mutation. */
  readonly schemas: M;
}

/** The value that `space.presence.set` takes. */
export type PresenceIn<A> =
  A extends { readonly presence: StandardSchemaV1<infer In, unknown> } ? In : never;
/** The type of the `value` in each entry of `space.presence.others`. */
export type PresenceOf<A> =
  A extends { readonly presence: StandardSchemaV1<unknown, infer Out> } ? Out : unknown;

type TablesIn<A> = A extends App<infer T> ? T : A;
type SchemasIn<A> = A extends App<unknown, infer M> ? M : never;

/**
 * The `tx` that `apply`, `merge` and `server.after` receive. `A` is an app or a record of tables,
 * so a function of your own can take a `Tx<typeof app>`. It has these members:
 *
 * - `tx.<table>` is a {@link TableTx}, with `get`, `has`, `all`, `scan`, `index`, `insert`, `put`,
 *   `update` and `delete`.
 * - `tx.now`, `tx.user`, `tx.id()` and `tx.random()` are the {@link UpdateFacts}.
 * - `tx.in(space)` returns the `tx` of another space, which the mutation's `spaces` option must
 *   name.
 */
export type Tx<A> = TxOf<TablesIn<A>>;
/**
 * The `tx` that queries receive. It has a {@link TableReadTx} for each table, under the table's
 * name. If a function of yours takes a `ReadTx`, you can also pass it the `tx` of a check or a
 * mutation. `A` is an app or a record of tables.
 */
export type ReadTx<A> = ReadsOf<TablesIn<A>>;
/** The `tx` of a query over many spaces. Use `tx.in(space)` to read just one of them. */
export type AcrossTx<A> = ReadTx<A> & { in(space: string): ReadTx<A> };
/**
 * The `tx` that `check` and `server.authorize` receive. It is like {@link Tx}, except that each
 * table is a read-only {@link TableReadTx}.
 */
export type CheckTx<A> = CheckTxOf<TablesIn<A>>;

/**
 * The `constraints` option of {@link defineApp}, for writing it in a module of its own. `A` is a
 * record of tables.
 */
export type Constraints<A> = ConstraintsOf<TablesIn<A>>;

/** The names of the mutations of the app `A`. */
export type MutationName<A> = keyof SchemasIn<A> & string;
/** The arguments that `mutate.<name>` takes. */
export type ArgsOf<A, N extends MutationName<A>> =
  UnlessTemporal<ArgsIn<SchemasIn<A>[N]>, ArgsIn<SchemasIn<A>[N]>>;
/** The parameters of `mutate.<name>`. The argument is optional if the schema accepts undefined. */
export type ArgsListOf<A, N extends MutationName<A>> =
  undefined extends ArgsOf<A, N> ? [args?: ArgsOf<A, N>] : [args: ArgsOf<A, N>];
/** The names of the tables of the app `A`. */
export type TableName<A> = keyof TablesIn<A> & string;
/** The type of the primary key of the table `N`. */
export type KeyOf<A, N extends keyof TablesIn<A>> =
  TablesIn<A>[N] extends TableOf<infer R, unknown, infer K, unknown> ? Part<R, K> : never;
/** The type of a row that you read from the table `N`, as in `RowOf<typeof app, 'booking'>`. */
export type RowOf<A, N extends keyof TablesIn<A>> =
  TablesIn<A>[N] extends TableOf<infer R, unknown, unknown, unknown> ? Readonly<R> : never;
