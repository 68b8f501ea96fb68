/** `report()` defines a report: a MapReduce job over many spaces (docs/backend/reports.md). */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { OxbowError, type Value } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import type { TxCore } from '../rows/tx.js';
import type { AnySchema } from '../values/schema.js';
import type { AppDefinition } from './definition.js';
import type { App, ArgsIn, ArgsOut, ReadTx, ReportOf } from './inference.js';

/** The last parameter of `map`. */
export interface ReportContext {
  /** The name of the space whose rows `map` reads. */
  readonly space: string;
}

/** The options of {@link report}. */
export interface ReportOptions<T, S, V> {
  /** Any Standard Schema, or `unchecked<T>()`. Without it the report takes no arguments. */
  readonly args?: S;
  /** A query on one space, which the server runs. It calls `emit` for each value that counts. */
  readonly map: (
    tx: ReadTx<App<T>>, args: ArgsOut<S>, emit: (key: string, value: NoInfer<V>) => void,
    context: ReportContext,
  ) => void;
  /**
   * Combines two values of one key. It must be associative and commutative. It may change `a` and
   * return it. Values are numbers, unless you give both parameters a type.
   */
  readonly reduce: (a: V, b: V) => NoInfer<V>;
}

/** A report of any app. */
export interface ReportDefinition {
  readonly args?: AnySchema;
  readonly map: (
    tx: TxCore, args: Value, emit: (key: string, value: Value) => void, context: ReportContext,
  ) => unknown;
  readonly reduce: (a: Value, b: Value) => Value;
}

type ReportsIn<A> = A extends { readonly reports: infer R } ? R : never;
/** The names of the reports of the app `A`. */
export type ReportName<A> = keyof ReportsIn<A> & string;
/** The arguments that the report `N` takes. */
export type ReportArgs<A, N extends ReportName<A>> =
  ReportsIn<A>[N] extends ReportOf<unknown, [infer S, unknown]> ? ArgsIn<S> : never;
/** The type of the values that the report `N` computes. */
export type ReportValue<A, N extends ReportName<A>> =
  ReportsIn<A>[N] extends ReportOf<unknown, [unknown, infer V]> ? V : never;

/**
 * Defines a report outside `defineApp`, for example in a module of its own. Pass the type of the
 * tables first: `report<Tables>()({ … })`.
 */
export function report<T>(): <S = undefined, V = number>(
  options: ReportOptions<T, S, V>,
) => ReportOf<T, [S, V]>;
/**
 * Defines a report, which computes totals over many spaces with a map and a reduce function. Both
 * must be synchronous and depend only on their parameters. Inside `defineApp`, all types are
 * inferred.
 *
 * Errors: `bad-app`.
 *
 * @example
 * ```ts
 * const reports = {
 *   hoursByRoom: report({
 *     args: z.object({ from: z.number() }),
 *     map: (tx, { from }, emit) => {
 *       for (const booking of tx.booking.index('byStart').from([from])) {
 *         emit(booking.room, booking.hours);
 *       }
 *     },
 *     reduce: (a, b) => a + b,
 *   }),
 * };
 * ```
 */
export function report<T, S = undefined, V = number>(
  options: ReportOptions<T, S, V>,
): ReportOf<T, [S, V]>;
export function report(options?: unknown): unknown {
  return options === undefined ? checked : checked(options);
}

function checked(options: unknown): () => unknown {
  const given: Partial<ReportDefinition> = Object(options);
  mustKnowOptions('report', given, { args: true, map: true, reduce: true }, 'bad-app');
  const { args, map, reduce } = given;
  const schema: Partial<StandardSchemaV1> = Object(args);
  if (typeof map !== 'function' || typeof reduce !== 'function') {
    throw new OxbowError('bad-app', 'Cannot define the report: it needs the functions map and reduce.');
  }
  if (args !== undefined && typeof schema['~standard']?.validate !== 'function') {
    throw new OxbowError('bad-app', 'Cannot define the report: args must be a Standard Schema, such as one from Zod 3.24 or later.');
  }
  return () => options;
}

/** Errors: `report-unknown`. */
export function reportOf({ reports = {} }: AppDefinition, name: string): ReportDefinition {
  const made = new Map<string, unknown>(Object.entries(reports)).get(name);
  // reason: `report` has checked these options.
  if (typeof made === 'function') return made() as ReportDefinition;
  throw new OxbowError(
    'report-unknown',
    `The app has no report '${name}'. Add it to defineApp({ reports }), for the server, too.`,
  );
}
