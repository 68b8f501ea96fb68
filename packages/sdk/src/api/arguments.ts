/**
 * Checks the arguments of public calls. Programs in plain JavaScript have no compiler to do that,
 * and a wrong argument would otherwise fail as a `TypeError` that names one of our variables.
 */
import { OxbowError } from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';

/** `usage` shows the call as it should be written. */
const badArgument = (wanted: string, usage: string): OxbowError =>
  new OxbowError('bad-argument', explain(() => `Expected ${wanted}. Write: ${usage}.`));

/** Errors: `bad-argument`. */
export function mustBeFunction(value: unknown, usage: string): void {
  if (typeof value !== 'function') throw badArgument(explain('a function'), usage);
}

/** Errors: `bad-argument`. */
export function mustBeList(value: unknown, usage: string): void {
  if (!Array.isArray(value)) throw badArgument(explain('a list'), usage);
}

/** Errors: `bad-argument`. */
export function mustBeOptions(value: unknown, usage: string): void {
  if (typeof value !== 'object' || value === null) throw badArgument(explain('an object of options'), usage);
}
