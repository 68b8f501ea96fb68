import { expect, test } from 'vitest';
import { quickSum } from './quick-sum.js';

test('the quick sum is computed as stores on disk expect', () => {
  expect(quickSum('\x01\0\0\0\x02\0\0\0\x03')).toBe(`9 ${3 * 1_021 + 1 + 2} ${1 + 3} ${1 + 4}`);
});

test('each flipped bit gives a different quick sum, also in the bytes after the last word', () => {
  const text = `${'Café 😀 '.repeat(400)}end`;
  const changed = Array.from({ length: text.length }, (_, at) => [1, 64].map((bit) =>
    text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ bit) + text.slice(at + 1))).flat();
  expect(new Set([text, ...changed].map(quickSum)).size).toBe(changed.length + 1);
});

test.each([1, 4, 512, 4_096])('the quick sum notices sectors of %i bytes that are swapped, zeroed or missing', (size) => {
  const texts = ['abc', 'acb', 'bac', 'cba', 'a\0c', 'ab', 'abc\0', '\0abc']
    .map((sectors) => sectors.replace(/./g, (char) => char.repeat(size)));
  expect(new Set(texts.map(quickSum)).size).toBe(texts.length);
});
