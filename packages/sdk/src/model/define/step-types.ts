/**
 * The types of `migrate` and `upgrade`. To demand that each step returns the present type would
 * refuse correct apps: an earlier step returns a form that no type describes any more, and a step
 * often declares only the fields that it changes and passes on the rest. So only the last step is
 * checked, and only for what is surely wrong.
 */

/**
 * One step. It is written as a method, because TypeScript checks methods less strictly. So a step
 * may declare the exact type of its parameter.
 */
type Step<To = unknown> = { step(old: unknown): To }['step'];

export type Steps = { readonly [version: number]: Step };

/** The steps `M`. If the last one cannot lead to `To`, it must return that very type. */
export type StepsTo<M, To> = M & NoInfer<{
  readonly [V in keyof M]: number extends V ? unknown
    : M[V] extends (old: infer From) => infer Result
      ? true extends HasLater<V, keyof M> ? unknown
        : unknown extends Result ? unknown
          : Step<To> | (true extends MayFit<Result, To, From> ? unknown : never)
      : unknown;
}>;

type HasLater<V, All> =
  All extends number | string ? IsBelow<`${V & (number | string)}`, `${All}`> : false;

/** Compares two whole numbers by their length, and then by the first digit that differs. */
type IsBelow<A, B, ByDigit = undefined> = A extends `${infer X}${infer RestA}`
  ? B extends `${infer Y}${infer RestB}`
    ? IsBelow<RestA, RestB, ByDigit extends boolean ? ByDigit : IsDigitBelow<X, Y>>
    : false
  : B extends '' ? ByDigit : true;
type IsDigitBelow<X extends string, Y extends string> = X extends Y ? undefined
  : '0123456789' extends `${string}${X}${string}${Y}${string}` ? true : false;

/** Includes true if any member of `Result` may be any member of `To`. */
type MayFit<Result, To, From> = [Result] extends [never] ? true
  : unknown extends To ? true
    : Result extends unknown ? To extends unknown
      ? [KindOf<Result>, KindOf<To>] extends ['object', 'object']
        ? [Clashing<Result, To> | Misnamed<Result, To, From>] extends [never] ? true : false
        : IsAlike<Result, To>
      : never : never;

/** The fields whose values are of another kind, such as a string instead of a number. */
type Clashing<Result, To> = {
  [F in keyof Result & keyof To]-?: IsAlike<Result[F], To[F]> extends true ? never : F;
}[keyof Result & keyof To];

/** The fields that neither the old form nor the new one has, if a required field is missing. */
type Misnamed<Result, To, From> = Partial<To> extends To ? never
  : Pick<To, keyof To & keyof Result> extends To ? never
    : string extends keyof Result ? never : Exclude<keyof Result, keyof To | FieldsOf<From>>;
type FieldsOf<T> = T extends unknown ? keyof T : never;

type IsAlike<A, B> = [A] extends [never] ? true
  : [KindOf<A> & KindOf<B>] extends [never] ? false : true;

/** A literal in a step has lost its exact type, so only the kinds of values can be compared. */
type KindOf<T> = unknown extends T ? string
  : T extends string ? 'string' : T extends number ? 'number' : T extends boolean ? 'boolean'
    : T extends bigint ? 'bigint' : T extends null ? 'null' : T extends undefined | void ? 'undefined'
      : T extends readonly unknown[] ? 'list' : T extends Date ? 'date' : 'object';
