/**
 * Refuses Temporal's types in rows and arguments at compile time. They are recognized by their tag,
 * so this also finds those of a polyfill, and compiles in a project that has no Temporal. The check
 * belongs to `defineApp` and `mutate`, because in `table` and `mutation` it would refuse every
 * generic function that builds one.
 */

/** Returns `Fine`, or demands a property whose name the compiler prints as the cure. */
export type UnlessTemporal<V, Fine> = true extends HasTemporal<V>
  ? { 'Oxbow cannot store Temporal values. Use epochMilliseconds, or text for a PlainDate.': never }
  : Fine;

/** The search ends after a few levels, because a type may contain itself. */
type HasTemporal<V, Depth extends unknown[] = []> =
  V extends string | number | bigint | boolean | null | undefined | Date ? false
    : unknown extends V ? false
      : V extends { readonly [Symbol.toStringTag]: `Temporal.${string}` } ? true
        : Depth['length'] extends 6 ? false
          : HasTemporal<V extends Iterable<infer Item> ? Item : V[keyof V], [...Depth, unknown]>;
