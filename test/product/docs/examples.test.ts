/** Checks the code examples on all pages of the docs. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { EXAMPLE_COLUMNS, examplesOf, withFormattedExamples, writtenPages } from './examples.js';

const root = new URL('../../../', import.meta.url);
const pages = writtenPages();
const read = (page: string): string => readFileSync(new URL(page, root), 'utf8');

/** Returns the code without its comments. */
const bare = (code: string): string => code.replace(/(^|\s)\/\/.*$/gm, '');

/** All examples in the docs that open a replica in IndexedDB, with the name of their page. */
const examples = pages.flatMap((page) => [...read(page).matchAll(/```[jt]sx?\n([\s\S]*?)```/g)]
  .map(([, code = '']) => ({ page, code }))
  .filter(({ code }) => ['openReplica({', 'indexedDb('].every((call) => bare(code).includes(call))));

test('every example in the docs that opens a replica in a web page uses tabs()', () => {
  expect(examples.length).toBeGreaterThan(1);
  const alone = examples.filter(({ code }) => !/sync: \[.*tabs\(\)/.test(code));
  expect(alone.map(({ page }) => page)).toEqual([]);
});

test.each(pages)('the examples of %s are formatted, and fit the column of the site', async (page) => {
  const text = read(page);
  expect(text, 'Run `npm run format`.').toBe(await withFormattedExamples(page, text));
  const lines = examplesOf(text).flatMap((code) => code.split('\n'));
  expect(lines.filter((line) => line.length > EXAMPLE_COLUMNS)).toEqual([]);
});

const unindented = (page: string): string[] => examplesOf(read(page)).map((code) => code.replace(/^ +/gm, ''));

/** starter-quotes.test.ts checks the excerpts from the starter, whose paths begin with `src/`. */
const excerptsOf = (page: string): RegExpExecArray[] =>
  unindented(page).flatMap((code) => [...code.matchAll(/^\/\/ From (?!src\/)(\S+)\n(.*)/gs)]);

const quoting = pages.filter((page) => excerptsOf(page).length > 0);

test('several guides quote complete programs', () => {
  expect(quoting.length).toBeGreaterThan(2);
});

test.each(quoting)('the excerpts in %s are lines of the complete programs that it links to', (page) => {
  const programs = [...read(page).matchAll(/\]\([./]*(examples\/[\w-]+\.md)/g)]
    .flatMap(([, linked]) => unindented(`docs/${linked}`));
  for (const [, file, lines = ''] of excerptsOf(page)) {
    const parts = lines.split('// …').map((part) => part.trim());
    const isQuoted = programs.some((code) =>
      code.startsWith(`// ${file}\n`) && parts.every((part) => code.includes(part)));
    expect(isQuoted, `${file}:\n${lines}`).toBe(true);
  }
});
