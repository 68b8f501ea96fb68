/**
 * The key under which a `Replica` and a `Space` give their parts to features that have an entry of
 * their own, such as `@oxbow/sdk/backend`. The parts are no API, and may change at any time.
 * `Symbol.for` gives the same key in every copy of this module.
 */
export const INSIDES: unique symbol = Symbol.for('@oxbow/sdk insides');
