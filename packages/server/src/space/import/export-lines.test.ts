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
