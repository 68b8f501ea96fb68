/** Loads the app module that `--app` names. Browsers and Node clients load the same file. */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isApp } from '@oxbow/sdk/model';
import type { AppDefinition } from '@oxbow/sdk/model';
import { OxbowError } from '@oxbow/sdk/protocol';

/** Errors: `app-not-found`, `app-invalid`. */
export const loadApp = async (path: string): Promise<AppDefinition> =>
  appIn(await mustImport(path), path);

/**
 * Takes the default export, the export `app`, or the only app that the module exports. Errors:
 * `app-invalid`.
 */
export function appIn(module: Record<string, unknown>, path: string): AppDefinition {
  const named = [module['default'], module['app']].find(isApp);
  const [only, ...others] = Object.values(module).filter(isApp);
  const app = named ?? (others.length === 0 ? only : undefined);
  if (app !== undefined) return app;
  const found = Object.entries(module).map(([name, value]) => `${name} (${describe(value)})`);
  throw new OxbowError(
    'app-invalid',
    `Cannot serve '${path}': it must export what defineApp returns, and one of several as default ` +
      `or as 'app'. It exports: ${found.length === 0 ? 'nothing' : found.join(', ')}.`,
  );
}

async function mustImport(path: string): Promise<Record<string, unknown>> {
  const full = resolve(path);
  if (!existsSync(full)) {
    throw new OxbowError(
      'app-not-found',
      `Cannot find the app module '${path}'. Pass the path of a JavaScript module, and check that it has been built.`,
    );
  }
  try {
    // reason: a module namespace is an object with its exports as fields.
    return (await import(pathToFileURL(full).href)) as Record<string, unknown>;
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    const problem = `Cannot load the app module '${path}': ${why}${cureFor(path, cause)}`;
    throw new OxbowError('app-invalid', problem, { cause });
  }
}

export const SAVE_AS_UTF8 = 'The file is in UTF-16, which `>` writes in Windows PowerShell. Save it as UTF-8.';

function cureFor(path: string, cause: unknown): string {
  const mark = cause instanceof SyntaxError ? readFileSync(path).toString('hex', 0, 2) : '';
  if (mark === 'fffe' || mark === 'feff') return `. ${SAVE_AS_UTF8}`;
  if (isTypeScript(path)) return '. Build it first, and give the JavaScript module. `oxbow dev` takes TypeScript.';
  return isTakenForCommonJs(cause)
    ? ". Its package.json does not say that it is a module: give it the ending .mjs, or run 'npm pkg set type=module' there."
    : '';
}

/** Newer versions of Node can read some TypeScript files. Others fail without a useful message. */
const isTypeScript = (path: string): boolean => /\.[mc]?tsx?$/.test(path);

/**
 * True in a fresh project, because `npm init` writes "type": "commonjs". The error has no code, so
 * its text decides.
 */
const isTakenForCommonJs = (cause: unknown): boolean => cause instanceof SyntaxError
  && /outside a module|^Unexpected token 'export'|^await is only valid/.test(cause.message);

function describe(value: unknown): string {
  if (typeof value !== 'object' || value === null) return typeof value;
  return `object with ${Object.keys(value).slice(0, 5).join(', ') || 'no fields'}`;
}
