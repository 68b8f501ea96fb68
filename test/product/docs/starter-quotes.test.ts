/** Some guides quote the starter, whose own build checks its types. They wrap its lines anew. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { exampleFilesOf } from './app-guides.js';
import { examplesOf, root } from './examples.js';

const QUOTE = /^\/\/ From (\S+)\n(.*)/s;
const GAP = /\/\/ …|\{\/\* … \*\/\}/;

/** Leaves out what depends on where the lines end. */
const unwrapped = (code: string): string => code.replace(/\/\/|[\s,]/g, '');

test.each(['build/forms', 'build/conflicts', 'build/undo', 'features/guests', 'examples/guests'])('each TypeScript block in %s.md is a whole file, or quotes the starter', (page) => {
  const text = readFileSync(join(root, `docs/${page}.md`), 'utf8');
  const quotes = examplesOf(text).flatMap((code) => (QUOTE.test(code) ? [code] : []));
  // app-types.long.test.ts compiles the whole files.
  expect(text.match(/^```tsx?$/gm)).toHaveLength(quotes.length + exampleFilesOf(page).length);
  mustQuoteStarter(quotes);
});

test("the guide to backends quotes the starter's handler", () => {
  const text = readFileSync(join(root, 'docs/backend/backends.md'), 'utf8');
  const quotes = examplesOf(text).filter((code) => code.startsWith('// From src/'));
  expect(quotes).toHaveLength(1);
  mustQuoteStarter(quotes);
});

function mustQuoteStarter(quotes: readonly string[]): void {
  for (const quote of quotes) {
    const [, file = '', code = ''] = QUOTE.exec(quote) ?? [];
    let rest = unwrapped(readFileSync(join(root, 'packages/create-oxbow/template', file), 'utf8'));
    for (const part of code.split(GAP).map(unwrapped)) {
      expect(rest, file).toContain(part);
      rest = rest.slice(rest.indexOf(part) + part.length);
    }
  }
}
