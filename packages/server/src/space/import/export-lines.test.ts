import { expect, test } from 'vitest';
import { readExportLine } from './export-lines.js';

const rowOf = (rest: string): unknown => {
  const line = readExportLine(`{"table":"t",${rest}}`, 7);
  return line.kind === 'row' && line.row;
};

test('an integer that a number would round is refused', () => {
  for (const digits of ['9007199254740993', '-12345678901234567890']) {
    expect(() => rowOf(`"row":{"a":"\\\\","id":${digits}}`)).toThrow(`Line 7 has the integer ${digits}, which`);
  }
});

test.each([
  '9007199254740993.0', '9.007199254740993e15', '12345678901234567.89', '1e999', '-1E+999', '1e-999',
])('%s is refused, because a number would be another value', (written) => {
  expect(() => rowOf(`"row":{"n":${written}}`)).toThrow(`Line 7 has the value ${written}, which`);
});

test.each([
  '9007199254740992.0', '1180591620717411303424', '1.50e300', '0.0e5', '-0', '0.1000000000000000055',
])('%s is taken', (written) => {
  expect(rowOf(`"row":{"n":${written},"m":1e3}`)).toEqual({ n: Number(written), m: 1000 });
});

test('long numbers that an export writes, and digits in texts, are taken', () => {
  const row = { a: 2 ** 53 + 2, b: 1.2345678901234567e20, c: 0.12345678901234567, d: '"9007199254740993', e: 1e300 };
  expect(rowOf(`"row":${JSON.stringify(row)}`)).toEqual(row);
});

test('a misspelt field beside the row is refused', () => {
  expect(() => rowOf('"row":{"id":1},"tpyes":[]')).toThrow('Line 7 has the field "tpyes"');
});

test.each([
  '2030-01-31T12:00:00.123456Z', '2030-01-31 13:00:00.123999+01', '2030-01-31T12:00:00.123456789+00:00',
])('the date %s keeps its milliseconds', (at) => {
  expect(rowOf(`"row":{"at":"${at}"},"types":[[["at"],"Date"]]`)).toEqual({ at: new Date('2030-01-31T12:00:00.123Z') });
});
