/** Checks rules for the whole repository that no compiler checks. */
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const tracked = execFileSync('git', ['ls-files'], { cwd: root }).toString().split('\n')
  .filter((file) => file !== '' && existsSync(join(root, file)));
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const sources = tracked.filter((file) => /^packages\/.*\.tsx?$/.test(file));
const shipped = sources.filter((file) => !/\.test(-d)?\.ts|\/testing\//.test(file));

test('package-lock.json does not say from which server the packages were downloaded', () => {
  expect(read('package-lock.json')).not.toMatch(/"resolved": *"https?:/);
});

test('the root package.json lists everything that the packages need, for installations from git', () => {
  const listsOf = (folder: string) => JSON.parse(read(`${folder}/package.json`)) as Record<string, object | undefined>;
  const needed = ['packages/sdk', 'packages/server'].map(listsOf)
    .flatMap(({ dependencies, optionalDependencies }) => Object.entries({ ...dependencies, ...optionalDependencies }));
  expect(listsOf('.').dependencies).toEqual({
    '@oxbow/sdk': 'file:packages/sdk', '@oxbow/server': 'file:packages/server', ...Object.fromEntries(needed),
  });
});

test('no file contains a path of the machine on which it was written', () => {
  const places = new RegExp(['/wor' + 'k/', '/roo' + 't/', '/home/[a-z]+/'].join('|'));
  const guilty = tracked.filter((file) => !/\.(png|ico|lock)$/.test(file) && places.test(read(file)));
  expect(guilty).toEqual([]);
});

test('no test is skipped, focused or empty', () => {
  const marks = /\b(it|test|describe)\.(skip|only|todo)\b/;
  const guilty = tracked.filter((file) => /\.test\.ts$/.test(file) && file !== 'test/product/house/source-tree.test.ts')
    .filter((file) => marks.test(read(file)));
  expect(guilty).toEqual([]);
});

test('the SDK and the server use rmSync only in the way that waits for a virus scanner', () => {
  expect(shipped.filter((file) => /^packages\/(sdk|server)\//.test(file) && /\brmSync\(/.test(read(file))))
    .toEqual(['packages/sdk/src/drivers/disk/held-files.ts']);
});

test('no program uses cpSync, which misreads accented paths on Windows in some versions of Node', () => {
  const programs = [...shipped, ...tracked.filter((file) => /^(scripts|packages)\/.*\.m?js$/.test(file))];
  expect(programs.filter((file) => /\bcpSync\(/.test(read(file)))).toEqual([]);
});

test('the SDK and the server rename files only in the way that waits for a virus scanner', () => {
  const renames = /\brenameSync\(|\b(fs|promises)\.rename\(|\brename\b[^;]*from 'node:fs/;
  const code = (file: string): string => read(file).replace(/\/\*[\s\S]*?\*\//g, '');
  expect(shipped.filter((file) => /^packages\/(sdk|server)\//.test(file) && renames.test(code(file))))
    .toEqual(['packages/sdk/src/drivers/disk/held-files.ts']);
});

test('Zod is imported as a namespace, because esbuild bundles all of its translations with the named export', () => {
  const namedImport = /\bimport (z|\{[^}]*\bz\b[^}]*\}) from ['"]zod['"]/;
  // The programs of earlier releases stay as they were written.
  const files = tracked.filter((file) => /\.(md|[cm]?[jt]sx?|vue|svelte)$/.test(file) && !file.startsWith('test/product/released/'));
  expect(files.filter((file) => file !== 'CHANGELOG.md' && namedImport.test(read(file)))).toEqual([]);
});

test('a clone on Windows keeps the line ends', () => {
  const checkedOut = execFileSync('git', ['-c', 'core.autocrlf=true', 'cat-file', '--filters', ':.ci/run'], { cwd: root });
  expect(checkedOut.toString()).not.toContain('\r');
});

test('every error code is documented', () => {
  const documented = read('docs/errors.md');
  const missing = new Set<string>();
  for (const file of shipped) {
    for (const [, code = ''] of read(file).matchAll(/new OxbowError\(\s*'([a-z-]+)'/g)) {
      if (!documented.includes(`\`${code}\``)) missing.add(`${code} (${file})`);
    }
  }
  expect([...missing]).toEqual([]);
});

test('every file that the docs link to exists', () => {
  const docs = tracked.filter((file) => file.endsWith('.md'));
  const broken: string[] = [];
  for (const doc of docs) {
    const prose = read(doc).replace(/^```[\s\S]*?^```/gm, '');
    for (const [, target = ''] of prose.matchAll(/\]\((?!https?:|#)([^)#]+)/g)) {
      if (!existsSync(join(root, dirname(doc), target))) broken.push(`${doc} → ${target}`);
    }
  }
  expect(broken).toEqual([]);
});

test('every test that docs/internals/guarantees.md names exists', () => {
  const guarantees = read('docs/internals/guarantees.md');
  const named = [...guarantees.matchAll(/`((?:packages|test)\/[^`]+\.ts)`/g)].map(([, file = '']) => file);
  expect(named.length).toBeGreaterThan(10);
  expect(named.filter((file) => !existsSync(join(root, file)))).toEqual([]);
});
