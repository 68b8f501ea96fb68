/**
 * Tries the newest version of each package that the manual tells a reader to install, because the
 * lock file hides a new major version from all other tests. The guides for frameworks are left out,
 * as test/product/e2e/framework-examples.long.test.ts runs their commands as they are.
 */
import { globSync, readFileSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { build } from 'esbuild';
import { beforeAll, expect, test } from 'vitest';
import { examplesOf, writtenPages } from '../../product/docs/examples.js';
import { fetchedPackages } from '../../product/install/fetched-packages.js';
import { mustPassWith, OLDEST, TESTS_OF_PEERS } from './other-versions.js';

const folder = resolve('.tmp/newest-packages');
const pages = writtenPages().filter((page) => !/\/(nextjs|nuxt|react-router|sveltekit)\.md$/.test(page))
  .map((page) => readFileSync(page, 'utf8'));
const installed = pages.flatMap((page) => [...page.matchAll(/npm install ([^`\n]+)/g)])
  .flatMap(([, words = '']) => words.split(' '))
  .filter((word) => /^(@[\w-]+\/)?\w[\w-]*$/.test(word));
/** Tests import this directly. A second copy beside Tiptap's would have another plugin key. */
const OF_TIPTAP = 'prosemirror-history';
const names = [...new Set([...installed, ...Object.keys(OLDEST), OF_TIPTAP])].sort();

beforeAll(() => {
  rmSync(folder, { recursive: true, force: true });
  const newest = Object.fromEntries(names.map((name) => [name, '*']));
  fetchedPackages(folder, newest, ['--include=optional', '--legacy-peer-deps']);
}, 900_000);

test('the newest packages export everything that the manual and the SDK import', async () => {
  const sources = globSync('packages/sdk/src/**/*.ts', { exclude: ['**/*.test.ts', '**/testing/**'] })
    .map((file) => readFileSync(file, 'utf8'));
  // The tutorial uses the versions that the starter names.
  const examples = pages.filter((page) => !page.startsWith('# Tutorial')).flatMap(examplesOf);
  const imports = [...examples, ...sources]
    .flatMap((code) => [...code.matchAll(/^import (?!type |\*)([^;']+) from '([^']+)';/gm)])
    .filter(([, , from]) => names.some((name) => `${from}/`.startsWith(`${name}/`)));
  expect(imports.map(([, , from]) => from)).toEqual(expect.arrayContaining(['@tiptap/react', 'uqr']));
  const exports = imports.flatMap(([, what = '', from]) => {
    const named = /\{(.*)\}/s.exec(what)?.[1]?.split(',').map((name) => name.trim()) ?? [];
    const values = named.filter((name) => name !== '' && !name.startsWith('type '));
    return [...what.startsWith('{') ? [] : ['default'], ...values]
      .map((name) => ({ name: name.split(' ')[0], from }));
  });
  const contents = exports.map(({ name, from }, i) => `export { ${name} as e${i} } from '${from}';`).join('\n');
  await build({
    stdin: { contents, resolveDir: folder }, bundle: true, write: false, format: 'esm', platform: 'node',
    logLevel: 'silent', external: ['*.node'], loader: { '.wasm': 'base64' },
  });
});

test.each<readonly [file: string, names: string]>([
  ...TESTS_OF_PEERS,
  ['test/product/docs/testing.test.ts', 'one owner|the fuzzer prints'],
  ['test/features/text/tiptap.test.ts', '.'],
  ['packages/sdk/src/drivers/storage/storage-file.test.ts', '.'],
])('%s passes with the newest packages', (file, tests) => mustPassWith(folder, file, tests), 900_000);
