import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isSpaceId } from '../../../protocol/index.js';
import { PREFIXES_MAX, prefixesOf } from './patterns.js';

const prefixes = (...names: string[]): string[] => prefixesOf(names.filter(isSpaceId));

test('names share the prefix of their first part', () => {
  expect(prefixes('page/2', '{site-7}/may', 'page/1', '{site-7}', 'tree')).toEqual(['page/', 'tree', '{site-7}']);
  expect(prefixes(...Array.from({ length: 50 }, (_, n) => `page-${n}`))).toEqual(['page-']);
});

test('a few valid patterns cover any list, and exactly one fits each name', async () => {
  const name = fc.stringMatching(/^[ab/{}]{1,6}(x{122})?$/);
  await fc.assert(fc.property(fc.array(name, { maxLength: 40 }), (names) => {
    const chosen = prefixes(...names);
    expect(chosen.length).toBeLessThanOrEqual(PREFIXES_MAX);
    for (const prefix of chosen) expect(isSpaceId(`${prefix}*`)).toBe(true);
    for (const one of names) expect(chosen.filter((prefix) => one.startsWith(prefix))).toHaveLength(1);
  }));
});
