import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { fromBytes, toBytes } from './page-bytes.js';

const texts = fc.string({ unit: 'grapheme', maxLength: 200 });

test('a page of rows is decoded to its text, wherever its bytes lie in their buffer', async () => {
  await fc.assert(fc.property(texts, fc.nat({ max: 7 }), (text, shift) => {
    const bytes = toBytes(text);
    const moved = new Uint8Array(bytes.length + shift);
    moved.set(bytes, shift);
    expect(fromBytes(moved.subarray(shift))).toBe(text);
  }));
});

test('a page of rows with a changed bit or a missing end is decoded to an empty text', async () => {
  await fc.assert(fc.property(texts, fc.nat(), fc.nat({ max: 7 }), (text, at, bit) => {
    const bytes = toBytes(`${text}.`);
    const place = at % bytes.length;
    bytes[place] = (bytes[place] ?? 0) ^ (1 << bit);
    expect(fromBytes(bytes)).toBe('');
    expect(fromBytes(toBytes(`${text}.`).slice(0, place))).toBe('');
  }), { numRuns: runs(500) });
});
