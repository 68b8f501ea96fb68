/** Loads the app module that `--app` names. Browsers and Node clients load the same file. */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { errorMessage, OxbowError, type AppDefinition } from '@oxbow/sdk/internal';
import { asApp } from '../../drivers/process/app-work.js';
import { mistakeOf, textOf } from './mistake.js';
import { WatchedFiles } from './watched-files.js';
import { appIn, SAVE_AS_UTF8 } from './app-module.js';

/**
 * Node gets the first try even with TypeScript, because a module that it can run as it is keeps its
 * `import.meta.url`, and needs no temporary file. Errors: `app-not-found`, and those of `appIn`.
 */
export async function loadApp(path: string): Promise<AppDefinition> {
  const file = resolve(path);
  if (!existsSync(file)) {
    throw new OxbowError('app-not-found', `Cannot find the app module '${path}'. Give the path of the file that calls defineApp, or of its bundle.`);
  }
  // If the module has a source map, stack traces name the lines of the source files.
  process.setSourceMapsEnabled(true);
  let module: Record<string, unknown>;
  try {
    // reason: a module namespace is an object with its exports as fields.
    module = await asApp(() => import(pathToFileURL(file).href)) as Record<string, unknown>;
  } catch (cause) {
    if (isTypeScript(path)) return compileApp(file);
    const problem = `Cannot load the app module '${path}': ${errorMessage(cause)}${cureFor(path, cause)}`;
    throw new OxbowError('app-invalid', problem, { cause });
  }
  return appIn(module, path);
}

/** Loads an app from its source. An error names the file and line. Errors: as `loadApp`. */
export async function compileApp(file: string): Promise<AppDefinition> {
  const { loadSource } = await import('./load-source.js');
  try {
    return await loadSource(file, new WatchedFiles());
  } catch (cause) {
    const problem = textOf({ ...mistakeOf(cause), message: errorMessage(cause) });
    throw new OxbowError(cause instanceof OxbowError ? cause.code : 'app-invalid', problem);
  }
}

function cureFor(path: string, cause: unknown): string {
  const mark = cause instanceof SyntaxError ? readFileSync(path).toString('hex', 0, 2) : '';
  if (mark === 'fffe' || mark === 'feff') return `. ${SAVE_AS_UTF8}`;
  return isTakenForCommonJs(cause)
    ? ". Its package.json does not say that it is a module: give it the ending .mjs, or run 'npm pkg set type=module' there."
    : '';
}

const isTypeScript = (path: string): boolean => /\.[mc]?tsx?$/.test(path);

/**
 * True in a fresh project, because `npm init` writes "type": "commonjs". The error has no code, so
 * its text decides.
 */
const isTakenForCommonJs = (cause: unknown): boolean => cause instanceof SyntaxError
  && /outside a module|^Unexpected token 'export'|^await is only valid/.test(cause.message);
