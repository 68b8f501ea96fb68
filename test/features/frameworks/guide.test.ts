/**
 * test/product/e2e/framework-examples.long.test.ts runs the examples, so the guides must not
 * differ.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { EXAMPLES, filesOf } from './guide.js';

test.each(EXAMPLES)('docs/frameworks/%s.md prints the files of its example', (example) => {
  expect(filesOf(example).size).toBeGreaterThan(10);
  for (const [name, code] of filesOf(example)) {
    expect(code, name).toBe(readFileSync(`packages/examples/${example}/${name}`, 'utf8'));
  }
});

test('the SvelteKit example has the app that its guide takes from the one for Next.js', () => {
  const app = readFileSync('packages/examples/sveltekit/src/lib/app.ts', 'utf8');
  expect(filesOf('nextjs').get('lib/app.ts')).toBe(app);
});
