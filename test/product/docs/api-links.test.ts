import { expect, test } from 'vitest';
import { linked } from './api-links.js';

test('an error code in a doc comment links to its section of errors.md', () => {
  expect(linked('Errors: `peer-failed`.', '../')).toBe('Errors: [`peer-failed`](../errors.md#connecting-to-peers).');
});

test('a code with several meanings links to the rejection if an update is rejected with it', () => {
  expect(linked('It is rejected with `forbidden`.', '')).toContain('#rejection-codes');
  expect(linked('Errors: `forbidden`.', '')).toContain('#refusals-of-the-server');
});

test.each([
  ['a value of a union that is named like an error', 'Why:\n\n- `no-answer`: it is silent.'],
  ['a word that is not an error code', 'Pass `read-your-writes`.'],
  ['an example', '```ts\n// See docs/build/app.md and `bad-app`.\n```'],
])('%s gets no link', (_, text) => {
  expect(linked(text, '')).toBe(text);
});
