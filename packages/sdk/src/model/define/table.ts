/**
 * `table()` defines one table. It can be called in three ways, because TypeScript cannot infer some
 * type parameters of a function while others are given by hand. The form with a schema comes last,
 * because the compiler explains a mistake by the last overload.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { must } from './bad-app.js';
import type {
  FieldOf, IndexFields, IndexPart, KeyField, NoIndexes, TableOf,
} from './inference.js';
import type { Steps, StepsTo } from './step-types.js';
import type { CaselessPart, ListPart } from '../rows/table-shape.js';
import type { AnySchema } from '../values/schema.js';

/**
 * What `table()` returns. It is a class, so that `defineApp` can refuse plain objects, which
 * somebody may pass by mistake.
 */
export class TableDefinition {
  readonly key: string;
  readonly indexes: Readonly<Record<string, readonly (string | ListPart | CaselessPart)[]>>;
  readonly schema: AnySchema | undefined;
  readonly migrate: Steps;
  readonly rewind: boolean | undefined;
  readonly unique: readonly UniqueOption<string, string>[] | undefined;
  /** For each field, the name of a table. */
  readonly references: object | undefined;
  /** Set by a feature whose own mutations write this table. */
  declare readonly isBuiltIn?: boolean;
  /** See `TableShape`. */
  readonly writer: string | undefined;

  constructor(options: LooseOptions | TableDefinition, writer?: string) {
    must(!('constraints' in options), explain(
      "a table has no option `constraints`. Move its function to defineApp({ constraints: { tableName: … } })",
    ));
    mustKnowOptions('table', options, {
      schema: true, key: true, indexes: true, unique: true, references: true, migrate: true,
      rewind: true, writer: 'internal', isBuiltIn: 'internal',
    }, 'bad-app');
    this.writer = writer;
    this.key = options.key;
    this.indexes = options.indexes ?? {};
    this.schema = options.schema;
    this.rewind = options.rewind;
    this.unique = options.unique;
    this.references = options.references;
    this.migrate = options.migrate ?? {};
  }
}

/** @inline */
interface RewindOption {
  /**
   * With `false`, `oxbow space rewind` leaves this table as it is. Use it for rows that must not
   * come back, such as codes that work only once.
   */
  readonly rewind?: boolean;
}

/** @inline */
type UniqueOption<IndexName, Flag> =
  | IndexName
  | { readonly index: IndexName; readonly unless?: Flag };

/** @inline */
interface ConstraintOptions<R, IndexName, Field extends string, Target> {
  /**
   * The names of indexes in which no two rows may have the same values. A row with `null` or no
   * value in one of the index's fields is exempt. Write `{ index, unless: 'isRemoved' }` to also
   * exempt the rows in which that flag is true. Rejection: `not-unique`.
   */
  readonly unique?: readonly NoInfer<UniqueOption<IndexName, FieldOf<R, boolean>>>[];
  /**
   * Fields that hold the key of another row, each with the name of that row's table. The field must
   * be the key, or begin an index. Rejections: `reference-missing`, `still-referenced`.
   */
  readonly references?: References<R, Field, Target>;
}

/**
 * The first part lets an editor offer the fields, and the second one infers the names. If `Field`
 * extended the row's fields, TypeScript would infer no `Target` for a table with a schema.
 */
type References<R, Field extends string, Target> =
  & NoInfer<{ readonly [F in KeyField<R> | Field]?: F extends KeyField<R> ? string : never }>
  & { readonly [F in Field]: Target };

/** The names of the indexes without `each()` and `words()`. */
type PlainIndex<I> = keyof {
  [N in keyof I as I[N] extends readonly (string | CaselessPart)[] ? N : never]: true;
} & string;

/** Tells `defineApp` which tables the references name, so that it can check that they exist. */
type Naming<Target> = string extends Target ? unknown
  : { readonly references: { readonly [field: string]: Target } };

interface LooseOptions extends RewindOption {
  readonly unique?: readonly UniqueOption<string, string>[];
  readonly references?: object;
  readonly key: string;
  readonly indexes?: Readonly<Record<string, readonly (string | ListPart | CaselessPart)[]>>;
  readonly schema?: AnySchema;
  /**
   * The migrations of a table's rows. The key is a version of the app. The function turns a row of
   * the version before it into a row of this version: it renames a field, or adds one. It must keep
   * the key, depend on nothing but the row, and change nothing else. New tables, new indexes and
   * optional fields need no migration. Keep all migrations as long as there may be data of older
   * versions anywhere.
   */
  readonly migrate?: Steps;
}

type RowOut<S> = S extends StandardSchemaV1<unknown, infer Out> ? Out : never;
type RowIn<S> = S extends StandardSchemaV1<infer In, unknown> ? In : never;
/**
 * If a table has no `indexes`, TypeScript infers a type that allows any name of an index. This type
 * replaces it by one that allows none.
 */
type Named<I> = string extends keyof I ? NoIndexes : I;
/** The type of indexes whose names are not known at compile time. */
type AnyIndexes = { readonly [name: string]: readonly string[] };

/**
 * What `table<Booking>()` returns: a function that takes the key and the indexes. The type is an
 * intersection with an object on purpose. TypeScript looks last at calls that return plain
 * functions, but it must know the tables before it looks at the mutations (see `MutationOf`).
 */
type CurriedTable<R> = { readonly waitsFor?: 'key and indexes' } & (<
  const K extends KeyField<R>,
  const I extends IndexFields<R> = NoIndexes,
  M extends Steps = Steps,
  Field extends string = never,
  Target extends string = string,
>(options: RewindOption & ConstraintOptions<R, PlainIndex<I>, Field, Target> & {
  readonly key: K;
  readonly indexes?: I;
  readonly migrate?: StepsTo<M, R>;
}) => TableOf<R, R, K, Named<I>> & NoInfer<Naming<Target>>);

/**
 * Defines a table from a TypeScript type, without a schema.
 *
 * @example
 * ```ts
 * const booking = table<Booking>()({
 *   key: 'id',
 *   indexes: { bySlot: ['room', 'hour'] },
 * });
 * ```
 */
export function table<R extends object>(): CurriedTable<R>;
/**
 * Defines a table without a schema, in the short form `table<Booking>({ … })`. Once you give one
 * type argument, TypeScript infers no others. Index names and their parts are therefore checked
 * when you use them (`bad-query`) rather than at compile time, the names in `unique` and
 * `references` by `defineApp`, and the results of `migrate` are not checked.
 */
export function table<
  R extends object,
>(options: RewindOption & ConstraintOptions<R, string, never, string> & {
  /** The field that holds the primary key. */
  readonly key: KeyField<R>;
  /** The table's indexes by name. Each one lists the fields that it sorts by. */
  readonly indexes?: { readonly [name: string]: readonly IndexPart<R>[] };
  /** Migrations by app version. See docs/build/upgrades.md. */
  readonly migrate?: Steps;
}): TableOf<R, R, KeyField<R>, AnyIndexes>;
/**
 * Defines a table with a schema, from which the types of its rows and indexes are inferred.
 *
 * The schema must leave its own output unchanged, because it runs again whenever an update changes
 * a row. Rows that other versions of your app have committed are accepted as they are, and if such
 * a row has an indexed value that cannot be a key, it is indexed under `null`.
 *
 * @example
 * ```ts
 * const booking = table({
 *   schema: Booking,
 *   key: 'id',
 *   indexes: { bySlot: ['room', 'hour'] },
 * });
 * ```
 */
export function table<
  S extends StandardSchemaV1<unknown, object>,
  const K extends KeyField<RowOut<S>>,
  const I extends IndexFields<RowOut<S>> = NoIndexes,
  M extends Steps = Steps,
  Field extends string = never,
  Target extends string = string,
>(options: ConstraintOptions<RowOut<S>, PlainIndex<I>, Field, Target> & {
  /** Validates each row that is written. Any Standard Schema works, such as one from Zod. */
  readonly schema: S;
  /** The field that holds the primary key. */
  readonly key: K;
  /** The table's indexes by name. Each one lists the fields that it sorts by. */
  readonly indexes?: I;
  /**
   * Migrations by app version. Each function converts a row from the previous version to that
   * version. See docs/build/upgrades.md.
   */
  readonly migrate?: StepsTo<M, RowIn<S>>;
  /**
   * Pass `false` to make `oxbow space rewind` leave this table as it is. Use it for rows that must
   * not come back, such as codes that work only once.
   */
  readonly rewind?: boolean;
}): TableOf<RowOut<S>, RowIn<S>, K, Named<I>> & NoInfer<Naming<Target>>;
export function table(options?: LooseOptions): unknown {
  if (options === undefined) return (later: LooseOptions) => new TableDefinition(later);
  if (typeof options === 'object' && options !== null) return new TableDefinition(options);
  throw new OxbowError('bad-app', explain("table() takes an object: { key, indexes, schema }."));
}
