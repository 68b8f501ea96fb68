/**
 * Distinguishes an app from other values. A common mistake is to pass the module that exports the
 * app, which looks much like the app.
 */
import { isMap } from '../../protocol/data/any-realm.js';
import { explain } from '../../protocol/data/explain.js';
import { OxbowError } from '../../protocol/index.js';
import type { AppDefinition } from './definition.js';

/** Checks the properties, not the class: a bundled app brings its own copy of the SDK. */
export function isApp(value: unknown): value is AppDefinition {
  // reason: the value may be anything, so its property is read as unknown.
  const { definitions } = (value ?? {}) as { readonly definitions?: unknown };
  return typeof definitions === 'object' && definitions !== null && isMap(definitions);
}

/** Errors: `bad-app`. */
export function mustBeApp(value: unknown): asserts value is AppDefinition {
  if (isApp(value)) return;
  throw new OxbowError('bad-app', explain('This is not an app. Pass what defineApp returned, not its module.'));
}
