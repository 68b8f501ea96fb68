/**
 * Checks that the browser or runtime has the built-ins that the SDK needs. Without this check, an
 * old browser would fail much later, in the middle of a save or a rebase.
 */
import { OxbowError } from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import { withCure } from '../protocol/data/with-cure.js';

/** The newest built-ins that the core uses, and those that some runtimes leave out. */
const NEEDED = [
  'Array.prototype.findLast', 'Array.prototype.findLastIndex', 'Array.prototype.at',
  'Object.hasOwn', 'String.prototype.replaceAll', 'crypto.getRandomValues', 'queueMicrotask',
  'TextEncoder', 'TextDecoder',
];

const builtIn = (path: string): unknown => path.split('.')
  .reduce<unknown>((holder, name) => holder && Reflect.get(holder, name), globalThis);

/** Errors: `platform-unsupported`. */
export function mustHaveBuiltIns(): void {
  const missing = NEEDED.filter((path) => typeof builtIn(path) !== 'function');
  if (missing.length === 0) return;
  throw new OxbowError(
    'platform-unsupported',
    withCure(
      `This browser or runtime lacks ${missing.join(', ')}.`,
      explain('Use a newer one, or load a polyfill before Oxbow.'),
    ),
  );
}
