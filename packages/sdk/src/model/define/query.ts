/**
 * `query()` defines a named query, which runs on a device or on the server
 * (docs/features/queries.md).
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { OxbowError, type Value } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import type { TxCore } from '../rows/tx.js';
import type { AnySchema } from '../values/schema.js';
import type { AppDefinition, ServerContext } from './definition.js';
import type { App, ArgsIn, ArgsOut, QueryOf, ReadTx } from './inference.js';

/** The last parameter of `run`. */
export interface QueryContext {
  /** The name of the space whose rows the query reads. */
  readonly space: string;
  /** The user who asks. Null without a sign-in. */
  readonly user: string | null;
}

/** The last parameter of a query's `server.authorize`. */
export interface QueryServerContext extends QueryContext, Pick<ServerContext, 'claims'> {}

/** The options of {@link query}. */
export interface NamedQueryOptions<T, S, V> {
  /** What the query returns, for those who call it from other programs. */
  readonly description?: string;
  /** Any Standard Schema, or `unchecked<T>()`. Without it the query takes no arguments. */
  readonly args?: S;
  /** Reads one space, and returns plain data. */
  readonly run: (tx: ReadTx<App<T>>, args: ArgsOut<S>, context: QueryContext) => V;
  /**
   * Combines the results of two spaces, and must change neither. Without it, lists are joined in
   * the order of the spaces.
   */
  readonly reduce?: (a: V, b: V) => V;
  /** Rules that only the server runs. */
  readonly server?: {
    /**
     * If this returns true, the query also answers a user who has only the right `w` to the space.
     * That user sees whatever `run` returns. It is not asked for users who may read the space.
     */
    readonly authorize?: (
      tx: ReadTx<App<T>>, args: ArgsOut<S>, context: QueryServerContext,
    ) => boolean;
  };
}

/** A query of any app. */
export interface QueryDefinition {
  readonly description?: string;
  readonly args?: AnySchema;
  readonly run: (tx: TxCore, args: Value, context: QueryContext) => Value;
  readonly reduce?: (a: Value, b: Value) => Value;
  readonly server?: {
    readonly authorize?: (tx: TxCore, args: Value, context: QueryServerContext) => unknown;
  };
}

type QueriesIn<A> = A extends { readonly queries: infer Q } ? Q : never;
/** The names of the queries of the app `A`. */
export type QueryName<A> = keyof QueriesIn<A> & string;
/** The arguments that the query `N` takes. */
export type QueryArgs<A, N extends QueryName<A>> =
  QueriesIn<A>[N] extends QueryOf<unknown, [infer S, unknown]> ? ArgsIn<S> : never;
/** The type of the result of the query `N`. */
export type QueryValue<A, N extends QueryName<A>> =
  QueriesIn<A>[N] extends QueryOf<unknown, [unknown, infer V]> ? V : never;

/**
 * Defines a named query outside `defineApp`, for example in a module of its own. Pass the type of
 * the tables first: `query<Tables>()({ … })`.
 */
export function query<T>(): <S = undefined, V = unknown>(
  options: NamedQueryOptions<T, S, V>,
) => QueryOf<T, [S, V]>;
/**
 * Defines a named query, which can run on the device or on the server. Its functions must be
 * synchronous and depend only on their parameters. Inside `defineApp`, all types are inferred.
 *
 * Errors: `bad-app`.
 *
 * @example
 * ```ts
 * const queries = {
 *   thread: query({
 *     args: z.object({ id: z.string() }),
 *     run: (tx, { id }) => tx.comment.index('byIssue').get(id).all(),
 *   }),
 * };
 * ```
 */
export function query<T, S = undefined, V = unknown>(
  options: NamedQueryOptions<T, S, V>,
): QueryOf<T, [S, V]>;
export function query(options?: unknown): unknown {
  return options === undefined ? checked : checked(options);
}

function checked(options: unknown): () => unknown {
  const given: Partial<QueryDefinition> = Object(options);
  mustKnowOptions('query', given, {
    description: true, args: true, run: true, reduce: true, server: { authorize: true },
  }, 'bad-app');
  const { args, run, reduce, description = '', server = {} } = given;
  const schema: Partial<StandardSchemaV1> = Object(args);
  must(typeof run === 'function', 'it needs the function run');
  must(reduce === undefined || typeof reduce === 'function', 'reduce must be a function');
  must(typeof description === 'string', 'description is not a string');
  must(args === undefined || typeof schema['~standard']?.validate === 'function', 'args must be a Standard Schema, such as one from Zod 3.24 or later');
  const isRule = (rule: unknown): boolean => rule === undefined || typeof rule === 'function';
  const isRules = typeof server === 'object' && server !== null && isRule(server.authorize);
  must(isRules, 'server may only have the function authorize');
  return () => options;
}

function must(condition: boolean, sentence: string): void {
  if (!condition) throw new OxbowError('bad-app', `Cannot define the query: ${sentence}.`);
}

export const queryNames = ({ queries = {} }: AppDefinition): string[] => Object.keys(queries);

/** Errors: `query-unknown`. */
export function queryOf({ queries = {} }: AppDefinition, name: string): QueryDefinition {
  const made: unknown = Object.hasOwn(queries, name) ? Reflect.get(queries, name) : undefined;
  // reason: `query` has checked these options.
  if (typeof made === 'function') return made() as QueryDefinition;
  throw new OxbowError(
    'query-unknown',
    `The app has no query '${name}'. Add it to defineApp({ queries }), for the server, too.`,
  );
}
