/** Interprets the answers of an app's rules: `authorize`, checks and constraints. */
import { explain } from '../../protocol/data/explain.js';
import { OxbowError } from '../../protocol/index.js';
import { lastRejection, Rejection } from '../define/rejection.js';
import { isPromise } from '../values/synchronous.js';

/** Call it just before a function of the app that may refuse something. */
export function forgetRejection(): void {
  lastRejection.code = undefined;
}

/**
 * Call it when a function of the app has ended without refusing anything. If that function has
 * called `reject`, it lacks a `return`, and would let everybody pass. Errors: `rejection-unused`.
 */
export function mustHaveNoRejection(rule: string): void {
  const { code } = lastRejection;
  if (code === undefined) return;
  throw new OxbowError(
    'rejection-unused',
    explain(() => `${rule} has called reject('${code}'), but did not return it. Write: return reject('${code}').`),
  );
}

/** A thrown rejection counts like a returned one. Any other error is thrown again. */
export function mustBeRejection(thrown: unknown): Rejection {
  if (thrown instanceof Rejection) return thrown;
  throw thrown;
}

/**
 * Returns undefined if the rule has accepted. Any other answer, such as a promise, is an error,
 * because it would otherwise count as `true`. Errors: `bad-mutation`, `rejection-unused`.
 */
export function refusalIn(verdict: true | Rejection, rule: string): Rejection | undefined {
  if (verdict === true) {
    mustHaveNoRejection(rule);
    return undefined;
  }
  if (verdict instanceof Rejection) return verdict;
  if (isPromise(verdict)) {
    throw misbehaved(explain(() => `${rule} must be synchronous, but it returned a promise`));
  }
  throw misbehaved(explain(() => `${rule} must return true, false or reject(…)`));
}

export const misbehaved = (what: string): OxbowError => new OxbowError('bad-mutation', `${what}.`);
