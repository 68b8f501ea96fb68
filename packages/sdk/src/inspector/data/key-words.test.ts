import { expect, test } from 'vitest';
import { startBounds } from '../../model/values/key.js';
import { rangeWords } from './key-words.js';

test('the range of a search is shown as the beginning of a word', () => {
  const [from, to] = startBounds([7, 'caf']);
  expect(rangeWords({ from, to })).toBe('= 7, caf…');
  expect(rangeWords({ from: `${from}e`, to })).toBe('7, cafe through 7, caf…');
});
