/** `npm run format -- [PAGE...]` formats the code examples of these pages, or of all pages. */
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { root, withFormattedExamples, writtenPages } from './examples.js';

const named = process.argv.slice(2);
for (const page of named.length > 0 ? named : writtenPages()) {
  const path = resolve(root, page);
  writeFileSync(path, await withFormattedExamples(page, readFileSync(path, 'utf8')));
}
