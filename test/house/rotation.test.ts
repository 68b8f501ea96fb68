import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { inPart, partOf, ROTATING_FILES } from '../rotation.js';

test('each test that takes turns is in exactly one of the eight parts', () => {
  const parts = [1, 2, 3, 4, 5, 6, 7, 8].map((index) => inPart(ROTATING_FILES, { index, count: 8 }));
  expect(parts.flat().sort()).toEqual([...ROTATING_FILES].sort());
  expect(parts.map((files) => files.length)).not.toContain(0);
});

test('the files that take turns exist', () => {
  expect(ROTATING_FILES.filter((file) => !existsSync(new URL(`../../${file}`, import.meta.url)))).toEqual([]);
});

test('a part is I/N, with I from 1 to N', () => {
  expect(partOf('2/4')).toEqual({ index: 2, count: 4 });
  expect(['0/4', '5/4', '2', '1.5/4', '1/4/2', ''].filter((text) => partOf(text) !== undefined)).toEqual([]);
});
