/**
 * Refuses a call whose mutation would give another result on the server, before anything is stored.
 * Rebases and the server don't repeat the check, because by then the user can't be told in time.
 */
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { withCure } from '../../protocol/data/with-cure.js';
import type { AppDefinition, MutationDefinition } from '../define/definition.js';
import { isBuiltIn } from '../define/form.js';
import type { Execution } from './execution.js';
import { watching } from './watched-globals.js';

/**
 * The mutations that have written once while everything was watched. That takes several times as
 * long as a write, so their further calls get a cheaper watch.
 */
const proven = new WeakSet<MutationDefinition>();

/** `task` parses the arguments, and runs the mutation. Errors: `mutation-not-deterministic`. */
export function mustBeDeterministic<R extends { readonly execution: Execution }>(
  { app, dev }: { readonly app: AppDefinition; readonly dev: boolean }, name: string, task: () => R,
): R {
  const definition = app.definitions.get(name);
  if (definition === undefined || isBuiltIn(name)) return task();
  const isProven = proven.has(definition);
  const { result, use } = watching(!isProven ? 'all' : dev ? 'globals' : 'common', task);
  const { outcome } = result.execution;
  // That error says more, and its message may have formatted a date.
  if (outcome.kind === 'rejected' && outcome.code === 'mutation-failed') return result;
  if (use !== undefined) {
    const message = withCure(
      `Mutation '${name}' uses ${use.message}, which differs between replicas.`,
      explain('Use tx.now, tx.id(), tx.random(), UTC dates and < for strings, or pass the value as an argument.'),
    );
    throw new OxbowError('mutation-not-deterministic', message, { cause: use });
  }
  if (!isProven && outcome.kind !== 'rejected') proven.add(definition);
  return result;
}
