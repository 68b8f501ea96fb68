/**
 * Loads an app from its source files, also TypeScript. Node never loads a module twice, so esbuild
 * joins the project's files into a new module each time. Installed packages stay outside of it, and
 * are loaded once.
 */
import { existsSync } from 'node:fs';
import { mkdtemp, realpath } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { removePathAsync } from '@oxbow/sdk/internal/disk';
import { errorMessage, OxbowError, type AppDefinition } from '@oxbow/sdk/internal';
import { build, type Plugin } from 'esbuild';
import { asApp } from '../../drivers/process/app-work.js';
import { appIn } from './app-module.js';
import { isBuildFailure } from './mistake.js';
import type { WatchedFiles } from './watched-files.js';

/** Returns what an import stands for, or undefined if it is no alias. */
export type Alias = (name: string, importer: string) => Promise<string | undefined>;

/** How long the top level of the app's modules may wait. No later save is loaded meanwhile. */
const LOAD_MS_MAX = 10_000;

/** Files in CommonJS need `require` for the modules of Node. */
const REQUIRE = (file: string): string => 'import { createRequire as $createRequire } from "node:module"; ' +
  `const require = $createRequire(${JSON.stringify(file)});`;

/** Adds each file that it reads to `files`. Errors: `app-not-found`, and those of `appIn`. */
export async function loadSource(
  file: string, files: WatchedFiles, alias?: Alias,
): Promise<AppDefinition> {
  files.add(file);
  if (!existsSync(file)) {
    throw new OxbowError('app-not-found', `Cannot find the app module '${file}'. Give the path of the file that calls defineApp.`);
  }
  return appIn(await loadModule('app', file, files, alias), file);
}

/** Returns the exports of a module, and adds its files to `files`. Errors: `app-invalid`. */
export async function loadModule(
  what: 'app' | 'backend', file: string, files: WatchedFiles, alias?: Alias,
): Promise<Record<string, unknown>> {
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'oxbow-dev-')));
  const outfile = join(folder, `${what}.mjs`);
  try {
    await build({
      entryPoints: [file], outfile, absWorkingDir: dirname(file), absPaths: ['log'],
      bundle: true, platform: 'node', format: 'esm', target: `node${process.versions.node}`,
      // An empty list turns off the condition `module`, which Node does not know.
      conditions: [], sourcemap: 'inline', sourcesContent: false, logLevel: 'silent',
      banner: { js: REQUIRE(file) }, plugins: [projectFiles(files, alias)],
    });
    return await imported(outfile);
  } catch (cause) {
    const why = isBuildFailure(cause) ? cause.errors[0]?.text : errorMessage(cause);
    throw new OxbowError('app-invalid', `Cannot load the ${what}: ${why}`, { cause });
  } finally {
    await removePathAsync(folder);
  }
}

function imported(file: string): Promise<Record<string, unknown>> {
  // Stack traces then name the lines of the source files.
  process.setSourceMapsEnabled(true);
  return new Promise((resolve, reject) => {
    const late = `an \`await\` at the top level of a module takes more than ${LOAD_MS_MAX / 1_000} s.`;
    const timer = setTimeout(() => reject(new Error(late)), LOAD_MS_MAX);
    // If a promise or a timer of the module fails later, the process goes on.
    const loading = asApp(() => import(pathToFileURL(file).href));
    void loading.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

const INSTALLED = /[\\/]node_modules[\\/].*\.[cm]?js$/u;
/** Marks our own question to esbuild, which passes through the plugin again. */
const ASKED = Symbol('asked');

const COMMON_JS = 'commonjs';

/** By the path of the file. Node loads an installed file only once, so it is examined only once. */
const formats = new Map<string, string | undefined>();

async function isCommonJs(file: string): Promise<boolean> {
  if (!formats.has(file)) {
    const { metafile } = await build({
      entryPoints: [file], bundle: true, external: ['*'], platform: 'node', format: 'esm',
      write: false, metafile: true, logLevel: 'silent',
    });
    formats.set(file, Object.values(metafile.inputs)[0]?.format);
  }
  return formats.get(file) === 'cjs';
}

const projectFiles = (files: WatchedFiles, alias: Alias | undefined): Plugin => ({
  name: 'oxbow',
  setup(bundler) {
    bundler.onResolve({ filter: /^[^.]/ }, async (asked) => {
      const { path, kind, importer, resolveDir } = asked;
      if (asked.namespace === COMMON_JS) return { path, external: true };
      if (asked.pluginData === ASKED || kind === 'entry-point') return undefined;
      const name = await alias?.(path, importer) ?? path;
      const found = await bundler.resolve(name, { kind, importer, resolveDir, pluginData: ASKED });
      if (kind === 'require-call' || !INSTALLED.test(found.path)) return found;
      if (await isCommonJs(found.path)) return { path: found.path, namespace: COMMON_JS };
      return { path: pathToFileURL(found.path).href, external: true };
    });
    // Node finds only some named exports of CommonJS, and none of lodash's. esbuild reads them from
    // `module.exports` while the app runs, as it does in a bundle.
    bundler.onLoad({ filter: /./, namespace: COMMON_JS }, ({ path }) =>
      ({ contents: `module.exports = require(${JSON.stringify(path)});` }));
    bundler.onLoad({ filter: /./, namespace: 'file' }, ({ path }) => void files.add(path));
  },
});
