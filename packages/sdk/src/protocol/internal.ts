/**
 * `@oxbow/sdk/internal`: what `@oxbow/server` needs of the SDK, beyond the entries that were
 * released for it. It carries no promise, and may change with each version.
 */
export { kindOf, ruleOf, type FrameKind } from './wire/frames.js';
export * from './wire/queries.js';
export { encodeValue, type EncodedValue } from './data/value.js';
