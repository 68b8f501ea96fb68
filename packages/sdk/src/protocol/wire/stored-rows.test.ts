import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeRows, encodeRows } from './record-codec.js';
import { decodeStoredRows } from './stored-rows.js';

const name = fc.constantFrom('id', 'at', 'a.b', 'a\\', 'a', '0', '', 'values', 'toString');
const date = fc.date({ noInvalidDate: true });
const plain = fc.oneof(date, date, fc.constantFrom('k', 'Date', '2026-01-01T00:00:00.000Z', 1, null, undefined, NaN, 7n));
const value = fc.oneof(
  plain, plain, plain, fc.array(plain, { maxLength: 2 }), fc.dictionary(name, plain, { maxKeys: 2, noNullPrototype: true }),
  plain.map((one) => new Map([[one, one]])), plain.map((one) => new Set([one])),
);
const rows = fc.array(fc.tuple(fc.constantFrom('k', 'l'), fc.dictionary(name, value, { maxKeys: 3, noNullPrototype: true })));

test('stored rows are read like the rows of a message, whatever their types and the names of their fields', async () => {
  await fc.assert(fc.property(rows, (all) => {
    const json = encodeRows(all);
    expect(decodeStoredRows(json)).toStrictEqual(decodeRows(json));
  }), { numRuns: 300 });
});

test('a text that is not JSON is refused without being quoted', () => {
  expect(() => decodeStoredRows('[["k",{secret')).toThrow(expect.objectContaining({ code: 'bad-message', message: expect.not.stringContaining('secret') }));
});
