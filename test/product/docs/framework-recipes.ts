/**
 * Turns a recipe of docs/frameworks/frameworks.md into a project on disk, and bundles it with the
 * framework's own compiler. A project has the starter's app, the module that all recipes share, and
 * the files of one section.
 */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { build, type BuildOptions, type Loader, type Plugin } from 'esbuild';
import { onTestFinished } from 'vitest';
import { compileScript, parse } from 'vue/compiler-sfc';
import { sveltePlugin } from '../../features/frameworks/svelte-plugin.js';

export type Recipe = 'React' | 'Vue' | 'Svelte' | 'Solid' | 'Angular' | 'TanStack DB';

const root = process.cwd();
const read = (page: string): string => readFileSync(join(root, page), 'utf8');
/** Each begins with its heading. A framework with a page of its own has only one. */
const sections = [
  ...['docs/frameworks/frameworks.md', 'docs/examples/frameworks.md'].flatMap((page) => read(page).split(/^## /m)),
  ...['docs/frameworks/react.md', 'docs/frameworks/vue.md', 'docs/frameworks/svelte.md', 'docs/frameworks/tanstack.md'].map((page) => read(page).slice('# '.length)),
];

/** An example whose first line is a comment with the name of its file. */
const FILE = /^```\w+\n((?:\/\/|<!--) (\w+\.\w+)\b[\s\S]*?)^```/gm;
const STARTER = join(root, 'packages/create-oxbow/template/src');

/** The folder is inside the repository, so that its files find our packages. */
export function temporaryFolder(): string {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const folder = mkdtempSync(join(root, '.tmp/frameworks-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Returns the project's folder. */
export function projectOf(recipe: Recipe): string {
  const folder = temporaryFolder();
  for (const name of ['app/app.ts', 'sharing/links.ts']) cpSync(join(STARTER, name), join(folder, basename(name)));
  writeFileSync(join(folder, 'base.ts'), readFileSync(join(STARTER, 'app/base.ts'), 'utf8').replace('../sharing/', './'));
  for (const heading of ['Define a client', 'Other frameworks', recipe]) {
    const section = sections.filter((text) => text.startsWith(`${heading}\n`)).join('');
    if (section === '') throw new Error(`The guides to frameworks have no section "${heading}".`);
    for (const [, code = '', name = ''] of section.matchAll(FILE)) writeFileSync(join(folder, name), code);
  }
  return folder;
}

function compiling(filter: RegExp, loader: Loader, compiled: (source: string, path: string) => string): Plugin {
  return {
    name: filter.source,
    setup: (bundler) => bundler.onLoad({ filter }, ({ path }) =>
      ({ contents: compiled(readFileSync(path, 'utf8'), path), loader })),
  };
}

function compiledVue(source: string, filename: string): string {
  const { descriptor, errors } = parse(source, { filename });
  if (errors.length > 0) throw new AggregateError(errors, `${filename} is not a valid component.`);
  return compileScript(descriptor, { id: filename, inlineTemplate: true }).content;
}

function compiledSolid(source: string, filename: string): string {
  // reason: Babel ships no types, and this is the only function that we call.
  const babel = createRequire(join(root, 'package.json'))('@babel/core') as {
    transformSync(source: string, options: object): { code: string };
  };
  // Babel compiles only the JSX, and leaves the types for esbuild to remove.
  return babel.transformSync(source, { filename, plugins: ['@solidjs/babel-plugin'], parserOpts: { plugins: ['jsx', 'typescript'] } }).code;
}

const COMPILERS: Partial<Record<Recipe, BuildOptions>> = {
  React: { jsx: 'automatic' },
  Vue: { plugins: [compiling(/\.vue$/, 'ts', compiledVue)] },
  Svelte: { plugins: [sveltePlugin] },
  Solid: { plugins: [compiling(/\.tsx$/, 'ts', compiledSolid)] },
  Angular: { tsconfigRaw: { compilerOptions: { experimentalDecorators: true } } },
};

/** Bundles `entry`, which is the text of a module in the project's folder, for a browser. */
export async function bundled(recipe: Recipe, folder: string, entry: string): Promise<string> {
  const { outputFiles = [] } = await build({
    stdin: { contents: entry, resolveDir: folder },
    bundle: true, write: false, format: 'esm', platform: 'browser', target: 'es2022', logLevel: 'error',
    conditions: ['oxbow-source', 'browser', 'development'],
    define: {
      'process.env.NODE_ENV': '"development"',
      __VUE_OPTIONS_API__: 'true', __VUE_PROD_DEVTOOLS__: 'false', __VUE_PROD_HYDRATION_MISMATCH_DETAILS__: 'false',
    },
    ...COMPILERS[recipe],
  });
  return outputFiles.map(({ text }) => text).join('');
}

/**
 * Bundles `entry`, and loads it into this process. The caller says what it exports, and opens its
 * own replica, because that of the recipes needs a browser's locks and IndexedDB.
 */
export async function loaded<T>(recipe: Recipe, entry: string): Promise<T> {
  const folder = projectOf(recipe);
  const file = join(folder, 'bundle.mjs');
  writeFileSync(file, await bundled(recipe, folder, entry));
  // reason: the caller has written the exports in `entry`.
  return await import(/* @vite-ignore */ file) as T;
}
