import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeRow } from '../index.js';
import { decodeStoredRows } from '../wire/stored-rows.js';
import { exactJson } from './exact-json.js';

test('a key with an escape is not replaced by one that was parsed before', () => {
  const rows = ['\\', '"', '\n'].map((key) => encodeRow(['id', { enabled: true, [key]: 1 }]));
  expect(rows.flatMap((text) => decodeStoredRows(`[${text}]`)).map((row) => encodeRow(row))).toEqual(rows);
});

test('any value survives beside such a key, however it is indented', async () => {
  await fc.assert(fc.property(fc.jsonValue(), fc.string(), fc.nat(2), (value, key, indent) => {
    const text = JSON.stringify({ [`\\${key}`]: value, '~0': 1, ['__proto__']: [{}] }, undefined, indent);
    expect(JSON.stringify(exactJson(text), undefined, indent)).toBe(text);
  }));
});

test('deep and long values do not overflow the stack, and bad syntax is refused', () => {
  expect(exactJson(`{"\\n":${'['.repeat(50_000)}${']'.repeat(50_000)}}`)).toBeTypeOf('object');
  const long = { '\n': '\n'.repeat(6 * 2 ** 20) };
  expect(exactJson(JSON.stringify(long))).toEqual(long);
  expect(() => exactJson('{"\\n":1,}')).toThrow(SyntaxError);
});
