/** Dates in a row's own fields bypass superjson. The text must not change, as pages are hashed. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { flattened } from './rich-value.js';
import { decodeValue, encodeValue } from './value.js';

test('a row with dates has the text that superjson gives it, and comes back the same', async () => {
  const date = fc.date({ noInvalidDate: true });
  const name = fc.constantFrom('a', 'b', '0', '7', '', 'a.b', 'a\\', 'é', 'toString');
  const field = fc.oneof(date, fc.string(), fc.constantFrom(1, null, undefined, -0, 2n, [1], { at: new Date(5) }));
  await fc.assert(fc.property(fc.array(fc.tuple(name, field), { maxLength: 4 }), name, date, (fields, last, at) => {
    const row = { ...Object.fromEntries(fields), [last]: at };
    const { json, values } = flattened(row);
    const encoded = encodeValue(row);
    expect(encoded).toEqual({ json: JSON.stringify(json), meta: JSON.stringify({ values, v: 1 }) });
    expect(decodeValue(JSON.parse(encoded.json), JSON.parse(encoded.meta ?? ''), 'row')).toEqual(row);
  }), { numRuns: runs(5_000) });
});

test.each(['__proto__', 'constructor', 'prototype'])('a date under the name %s is refused', (name) => {
  const json = JSON.parse(`{"${name}":"2020-01-01T00:00:00.000Z"}`);
  expect(() => decodeValue(json, JSON.parse(`{"values":{"${name}":["Date"]},"v":1}`), 'row')).toThrow();
});
