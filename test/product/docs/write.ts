/** `npm run docs` writes the pages of the docs that are generated from the source. */
import { writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { writeApiPages } from './api-pages.js';
import { generatedPages } from './generated-pages.js';

for (const [page, text] of generatedPages) writeFileSync(new URL(`../../../${page}`, import.meta.url), text());
const gaps = await writeApiPages(fileURLToPath(new URL('../../../docs/api', import.meta.url)));
const hints = [
  ...gaps.withoutSummary.map((name) => `${name} needs a doc comment of its own.`),
  ...gaps.withoutPage.map((name) => `${name} has no page. Export it, or list it in test/product/docs/api-gaps.ts.`),
  ...gaps.needlessExceptions.map((name) => `Remove ${name} from the list in test/product/docs/api-gaps.ts.`),
];
for (const hint of hints) process.stderr.write(`${hint}\n`);
