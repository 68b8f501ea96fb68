/**
 * The functions of an app must return their result at once, not a promise.
 *
 * If a mutation is an async function, its update is rejected, but the function goes on running. It
 * then fails, because its transaction has ended. Nobody waits for this failure, so Node would end
 * the process. After a restart, the update would be executed again, and the process would end
 * again. So the failure is handled here.
 */
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';

/**
 * Tells whether the value is a promise. If so, its failure is handled from now on and does no harm.
 */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  // reason: the value may be anything, so its property is read as unknown.
  const promise = value as { readonly then?: unknown } | null | undefined;
  if (typeof promise?.then !== 'function') return false;
  promise.then(ignore, ignore);
  return true;
}

/** Errors: `bad-mutation` for a promise. */
export function mustBeDone<T>(value: T): T {
  if (!isPromise(value)) return value;
  throw new OxbowError('bad-mutation', explain('A mutation must be synchronous, but this one returned a promise.'));
}

const ignore = (): void => undefined;
