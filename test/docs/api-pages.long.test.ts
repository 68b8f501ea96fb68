import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { pagesIn, writeApiPages } from './api-pages.js';

test('docs/api is what `npm run docs` would write', async () => {
  const [kept, written] = [join(import.meta.dirname, '../../docs/api'), mkdtempSync(join(tmpdir(), 'oxbow-api-'))];
  onTestFinished(() => rmSync(written, { recursive: true }));
  await writeApiPages(written);
  expect(pagesIn(kept)).toEqual(pagesIn(written));
  for (const page of pagesIn(written)) {
    expect(readFileSync(join(kept, page), 'utf8'), page).toBe(readFileSync(join(written, page), 'utf8'));
  }
}, 300_000);
