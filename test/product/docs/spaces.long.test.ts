/** Runs the recipes of some guides, such as docs/examples/spaces.md, as they are printed there. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { transformSync } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const page = ['examples/spaces', 'examples/backends', 'examples/queries'].map((name) => readFileSync(join(root, `docs/${name}.md`), 'utf8')).join('');
/** A file, and what it prints if the page shows that. */
const EXAMPLE = /```ts\n\/\/ (\w+)\.ts\n([\s\S]*?)```\n(?:\n```\n([\s\S]*?)```)?/g;

test('each recipe prints what its page says', async () => {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const cwd = mkdtempSync(join(root, '.tmp', 'spaces-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  writeFileSync(join(cwd, 'package.json'), '{"type":"module"}');
  const recipes = [...page.matchAll(EXAMPLE)].flatMap(([, name = '', code = '', shown]) => {
    writeFileSync(join(cwd, `${name}.js`), transformSync(code, { loader: 'ts' }).code);
    return shown === undefined ? [] : [{ name, shown }];
  });
  expect(recipes).toHaveLength(13);
  // One process runs them all, because loading the server takes longer than a recipe.
  const imports = recipes.map(({ name }) => `await import('./${name}.js');`);
  writeFileSync(join(cwd, 'all.js'), imports.join('\n'));
  const args = ['--conditions=oxbow-source', '--import', 'tsx', 'all.js'];
  const output = await promisify(execFile)(process.execPath, args, { cwd, timeout: 280_000 });
  expect(output).toEqual({ stdout: recipes.map(({ shown }) => shown).join(''), stderr: '' });
});
