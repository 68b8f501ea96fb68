/** Checks the code examples on all pages of the docs. */
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { EXAMPLE_COLUMNS, examplesOf, withFormattedExamples, writtenPages } from './examples.js';

const root = new URL('../../', import.meta.url);
const pages = [
  'README.md', 'packages/sdk/README.md',
  ...readdirSync(fileURLToPath(new URL('docs', root)))
    .filter((name) => name.endsWith('.md')).map((name) => `docs/${name}`),
];

/** Returns the code without its comments. */
const bare = (code: string): string => code.replace(/(^|\s)\/\/.*$/gm, '');

/** All examples in the docs that open a replica in IndexedDB, with the name of their page. */
const examples = pages.flatMap((page) => {
  const text = readFileSync(new URL(page, root), 'utf8');
  return [...text.matchAll(/```tsx?\n([\s\S]*?)```/g)]
    .map(([, code = '']) => ({ page, code }))
    .filter(({ code }) => ['openReplica({', 'indexedDb('].every((call) => bare(code).includes(call)));
});

test('every example in the docs that opens a replica in a web page uses tabs()', () => {
  expect(examples.length).toBeGreaterThan(1);
  const alone = examples.filter(({ code }) => !/sync: \[.*tabs\(\)/.test(code));
  expect(alone.map(({ page }) => page)).toEqual([]);
});

test.each(writtenPages())('the examples of %s are formatted, and fit the column of the site', async (page) => {
  const text = readFileSync(new URL(page, root), 'utf8');
  expect(text, 'Run `npm run format`.').toBe(await withFormattedExamples(page, text));
  const lines = examplesOf(text).flatMap((code) => code.split('\n'));
  expect(lines.filter((line) => line.length > EXAMPLE_COLUMNS)).toEqual([]);
});

test.each(readdirSync(new URL('docs/examples', root)))('the excerpts in %s are lines of its complete programs', (name) => {
  const examplesIn = (page: string): string[] =>
    examplesOf(readFileSync(new URL(page, root), 'utf8')).map((code) => code.replace(/^ +/gm, ''));
  const programs = examplesIn(`docs/examples/${name}`);
  const excerpts = examplesIn(`docs/${name}`).flatMap((code) => [...code.matchAll(/^\/\/ From (\S+)\n(.*)/gs)]);
  expect(excerpts).not.toEqual([]);
  for (const [, file, lines = ''] of excerpts) {
    const program = programs.find((code) => code.startsWith(`// ${file}\n`));
    for (const part of lines.split('// …')) expect(program).toContain(part.trim());
  }
});
