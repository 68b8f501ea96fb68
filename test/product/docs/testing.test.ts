/**
 * Runs the tests that docs/build/testing.md prints, and then its fuzzer on an app without the
 * check.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const page = ['docs/build/testing.md', 'docs/examples/testing.md'].map((file) => readFileSync(join(root, file), 'utf8')).join('');
const files = new Map([...page.matchAll(/```ts\n\/\/ ([\w.]+)\n([\s\S]*?)```/g)].map(([, name = '', code = '']) => [name, code]));

mkdirSync(join(root, '.tmp'), { recursive: true });
const folder = mkdtempSync(join(root, '.tmp', 'testing-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

function written(name: string, code = files.get(name) ?? ''): string {
  const path = join(folder, name.replace('.test', ''));
  writeFileSync(path, code);
  return path;
}

written('jobs.ts');
await import(/* @vite-ignore */ written('unit.test.ts'));
await import(/* @vite-ignore */ written('devices.test.ts'));
await import(/* @vite-ignore */ written('deadline.test.ts'));
await import(/* @vite-ignore */ written('fuzz.test.ts'));

test('without the check, the fuzzer prints a history like the one on the page', async () => {
  written('unchecked.ts', files.get('jobs.ts')?.replace(/.*reject\('taken'\),\n/, ''));
  const code = files.get('fuzz.test.ts')?.replace('./jobs.js', './unchecked.js')
    .replace("import { test } from 'vitest';", 'export let run; const test = (_, given) => { run = given; };');
  // reason: the line above has added this export.
  const { run } = await import(/* @vite-ignore */ written('failing.ts', code)) as { run: () => Promise<void> };
  const shown = /```\n(The invariant[^`]*)```/.exec(page)?.[1] ?? 'missing';
  const anonymous = (text: string) => text.replaceAll(/\b(ann|bob|cid):/g, 'user:').replaceAll('food', 'hall');
  expect(await run().then(() => '', (error: Error) => anonymous(error.message))).toContain(anonymous(shown));
});
