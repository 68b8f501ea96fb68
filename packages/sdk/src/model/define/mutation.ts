/** `mutation()` defines a mutation. `unchecked()` gives its arguments a type without a check. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { ArgsIn, MutationOf, MutationOptions, ServerRulesOf } from './inference.js';
import type { Steps, StepsTo } from './step-types.js';

/** Checks the steps `U` against the arguments of the schema `S`. */
type Upgrade<U, S> = number extends keyof U ? unknown
  : { readonly upgrade?: StepsTo<U, ArgsIn<S>> };

/** What `mutation<Tables>()` returns: a function that defines mutations on the tables `T`. */
export type DefineMutation<T> = <
  S = undefined, U extends Steps = Steps, Rules extends keyof ServerRulesOf<T, S> = never,
>(
  options: MutationOptions<T, S> & Upgrade<U, S> & { readonly server?: { [N in Rules]?: unknown } },
) => 'authorize' extends Rules ? MutationOf<T, S> : UnguardedMutation<T, S>;

/**
 * A mutation on the tables `T` that has no `server.authorize`. `defineApp` refuses it if all of
 * them are in `access.tables`, because the server would reject whatever it writes. The property
 * exists only in the type.
 */
export interface UnguardedMutation<T, S> extends MutationOf<T, S> {
  /** @hidden */
  readonly '~mayWrite'?: <RightsTable extends string>(tables: RightsTable) =>
    string extends RightsTable ? true
      : [keyof T] extends [never] ? true
        : [keyof T] extends [RightsTable]
          ? 'This mutation writes to access.tables, so give it a server.authorize.' : true;
}

/**
 * Defines a mutation outside `defineApp`, for example in a module of its own. Because TypeScript
 * cannot infer the tables there, you pass their type first: `mutation<Tables>()({ … })`. The
 * options are described in {@link MutationOptions}.
 */
export function mutation<T>(): DefineMutation<T>;
/**
 * Defines a mutation: a change that a user can ask for, and what to do if it conflicts with other
 * changes. {@link MutationOptions} describes each option. Inside `defineApp`, all types are
 * inferred.
 *
 * A mutation runs on the device first and again on the server, so its functions must be synchronous
 * and depend only on their parameters. Don't keep `tx` after they return. See docs/build/app.md.
 *
 * @example
 * ```ts
 * const mutations = {
 *   book: mutation({
 *     args: BookArgs,
 *     check: (tx, { room }) => tx.room.get(room)?.isOpen || reject('closed'),
 *     apply: (tx, { id, room, hour }) => tx.booking.insert({ id, room, hour }),
 *     alternatives: (args) => args.orElse.map((room) => ({ ...args, room })),
 *   }),
 * };
 * ```
 */
export function mutation<
  T, S = undefined, U extends Steps = Steps, Names = string, N extends string = string,
>(options: MutationOptions<T, S, Names, N> & Upgrade<U, S>): MutationOf<T, S, Names>;
export function mutation(options?: unknown): unknown {
  if (options === undefined) return (later: unknown) => () => later;
  return () => options;
}

/**
 * Gives a mutation's arguments a type without validating them. The mutation receives whatever a
 * client sends, so prefer a real schema if you don't trust your clients.
 */
export function unchecked<T>(): StandardSchemaV1<T, T> {
  return {
    '~standard': {
      version: 1,
      vendor: 'oxbow',
      // reason: the caller asked for a type without a check.
      validate: (value) => ({ value: value as T }),
    },
  };
}
