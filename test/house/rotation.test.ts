import { existsSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ALTERNATING_FILES, filesIn, partOf, ROTATING_FILES } from '../rotation.js';

const ALL = [...ROTATING_FILES, ...ALTERNATING_FILES];

test('a rotating file is in one of the eight parts, and an alternating one in four', () => {
  const inParts = [1, 2, 3, 4, 5, 6, 7, 8].flatMap((index) => filesIn({ index, count: 8 }));
  const turns = (files: readonly string[]) => new Set(files.map((file) => inParts.filter((one) => one === file).length));
  expect([turns(ROTATING_FILES), turns(ALTERNATING_FILES)]).toEqual([new Set([1]), new Set([4])]);
});

test('a run that is not divided has all files', () => {
  expect(filesIn({ index: 1, count: 1 })).toEqual(ALL);
});

test('the files that take turns exist', () => {
  expect(ALL.filter((file) => !existsSync(new URL(`../../${file}`, import.meta.url)))).toEqual([]);
});

test('a part is I/N, with I from 1 to N', () => {
  expect(partOf('2/4')).toEqual({ index: 2, count: 4 });
  expect(['0/4', '5/4', '2', '1.5/4', '1/4/2', ''].filter((text) => partOf(text) !== undefined)).toEqual([]);
});
