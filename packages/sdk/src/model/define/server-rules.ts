/**
 * Adds `server` rules to an app in a module of their own. A bundler cannot leave out a property of
 * a mutation, so rules in the shared module are sent to every browser.
 */
import { OxbowError } from '../../protocol/index.js';
import { NEEDS_CONSTRAINTS } from './constraints.js';
import type { AppDefinition, ServerRules } from './definition.js';
import type { App, ServerRulesOf } from './inference.js';
import { mustBeApp } from './is-app.js';

const UNDECLARED = 'pass `needsServerRules: true` to defineApp, so that no server can run the app ' +
  'without them, and add all rules in one call';

const PARTS: readonly string[] = ['authorize', 'check', 'after'] satisfies (keyof ServerRules)[];

/**
 * Adds rules that only the server runs, and keeps their code out of the browser. Pass the returned
 * app to `oxbow serve --app` or `createServer`. Clients keep loading the original `app`, which is
 * not changed. See docs/build/rights.md.
 *
 * Errors: `bad-app` if the app doesn't declare `needsServerRules`, or if you name an unknown
 * mutation or rule, or a rule that the mutation already has.
 *
 * @example
 * ```ts
 * export default withServerRules(app, {
 *   book: {
 *     authorize: (tx, args, { claims }) => claims?.['role'] === 'staff',
 *   },
 * });
 * ```
 */
export function withServerRules<T, M, A = App<T, M>>(
  app: A & App<T, M>, rules: NoInfer<{ readonly [N in keyof M]?: ServerRulesOf<T, M[N]> }>,
): A {
  mustBeApp(app);
  if (!lacksServerRules(app)) throw refused(UNDECLARED);
  const definitions = new Map(app.definitions);
  for (const [name, parts] of entriesOf(rules, 'the rules')) {
    const definition = definitions.get(name);
    if (definition === undefined) throw refused(`the app has no mutation '${name}'`);
    const server = new Map<string, unknown>(Object.entries(definition.server ?? {}));
    // A misspelt or missing rule would let everybody pass, so nothing is ignored.
    for (const [part, rule] of entriesOf(parts, `the rules of '${name}'`)) {
      const where = `${part} of '${name}'`;
      if (!PARTS.includes(part)) throw refused(`${where} is not authorize, check or after`);
      if (typeof rule !== 'function') throw refused(`${where} must be a function`);
      if (server.get(part) !== undefined) throw refused(`${where} is given twice. Keep one`);
      server.set(part, rule);
    }
    definitions.set(name, { ...definition, server: Object.fromEntries(server) });
  }
  const needsServerRules = app.constraintsByTable !== undefined && NEEDS_CONSTRAINTS;
  return Object.freeze({ ...app, definitions, needsServerRules });
}

/** True if the app has declared `needsServerRules`, and they have not been added. */
export const lacksServerRules = ({ needsServerRules }: AppDefinition): boolean =>
  Boolean(needsServerRules) && needsServerRules !== NEEDS_CONSTRAINTS;

function entriesOf(value: unknown, what: string): [string, unknown][] {
  if (typeof value === 'object' && value !== null) return Object.entries(value);
  throw refused(`${what} are not an object`);
}

const refused = (why: string): OxbowError =>
  new OxbowError('bad-app', `Cannot add the server rules: ${why}.`);
