import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { anchorsIn } from './anchors.js';
import type { Gaps } from './api-gaps.js';
import { pagesIn, writeApiPages } from './api-pages.js';
import { EXAMPLE_COLUMNS } from './examples.js';

const kept = join(import.meta.dirname, '../../../docs/api');
const written = mkdtempSync(join(tmpdir(), 'oxbow-api-'));
const read = (folder: string, page: string): string => readFileSync(join(folder, page), 'utf8');
let gaps: Gaps;

beforeAll(async () => {
  gaps = await writeApiPages(written);
}, 300_000);
afterAll(() => rmSync(written, { recursive: true }));

test('docs/api is what `npm run docs` would write', () => {
  expect(pagesIn(kept)).toEqual(pagesIn(written));
  for (const page of pagesIn(written)) expect(read(kept, page), page).toBe(read(written, page));
});

test('every export has a summary of its own', () => {
  expect(gaps.withoutSummary).toEqual([]);
});

test('every interface that the API mentions has a page, except for the listed ones', () => {
  expect(gaps.withoutPage).toEqual([]);
  expect(gaps.needlessExceptions).toEqual([]);
});

test('the examples of the API reference fit the column of the site', () => {
  const examples = pagesIn(written).flatMap((page) =>
    [...read(written, page).matchAll(/^\*\*Examples?\*\*\n\n```\w+\n([\s\S]*?)^```/gm)].map(([, code = '']) => code));
  expect(examples.length).toBeGreaterThan(50);
  expect(examples.flatMap((code) => code.split('\n')).filter((line) => line.length > EXAMPLE_COLUMNS)).toEqual([]);
});

test('no two headings of a page have the same anchor, and each link leads to one', () => {
  const anchors = new Map(pagesIn(written).map((page) => [page, anchorsIn(read(written, page))]));
  for (const [page, own] of anchors) {
    expect(own.filter((anchor, index) => own.indexOf(anchor) !== index), page).toEqual([]);
    const broken = [...read(written, page).matchAll(/\]\(([\w-]+\.md)?#([^)]+)\)/g)]
      .filter(([, target = page, anchor = '']) => !anchors.get(target)?.includes(anchor));
    expect(broken.map(([link]) => link), page).toEqual([]);
  }
});
