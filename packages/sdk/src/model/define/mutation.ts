/** `mutation()` defines a mutation. `unchecked()` gives its arguments a type without a check. */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import type { ArgsIn, MutationOf, MutationOptions } from './inference.js';
import type { Steps, StepsTo } from './step-types.js';

/** Checks the steps `U` against the arguments of the schema `S`. */
type Upgrade<U, S> = number extends keyof U ? unknown
  : { readonly upgrade?: StepsTo<U, ArgsIn<S>> };

/**
 * Defines a mutation: what the user wants, and what to do if that conflicts with other updates.
 * Within `defineApp` all types are inferred:
 *
 *     book: mutation({
 *       args: BookArgs,
 *       check: (tx, a) => tx.booking.index('bySlot').get(a.room, a.start).none(),
 *       apply: (tx, a) => tx.booking.put({ id: a.id, room: a.room, start: a.start }),
 *       alternatives: (a) => a.orElse.map((start) => ({ ...a, start })),
 *       merge: (tx, a) => reject('room-full', { room: a.room }),
 *     })
 *
 * In a module of its own: `mutation<typeof tables>()({…})`. The functions must be synchronous,
 * depend on nothing but their parameters, and not keep `tx`.
 */
export function mutation<T>(): <S = undefined, U extends Steps = Steps>(
  options: MutationOptions<T, S> & Upgrade<U, S>,
) => MutationOf<T, S>;
export function mutation<
  T, S = undefined, U extends Steps = Steps, Names = string, N extends string = string,
>(options: MutationOptions<T, S, Names, N> & Upgrade<U, S>): MutationOf<T, S, Names>;
export function mutation(options?: unknown): unknown {
  if (options === undefined) return (later: unknown) => () => later;
  return () => options;
}

/** Gives arguments a type without checking them. The mutation gets whatever a client sends. */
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
