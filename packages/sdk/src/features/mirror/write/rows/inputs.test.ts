import { describe, expect, test } from 'vitest';
import type { Row } from '../../../../protocol/index.js';
import { workOf } from './changes.js';
import { recordOf } from './records.js';

describe('the inputs of a `row` function', () => {
  const source = Object.freeze({ id: 'k', a: 1, b: 2 });
  test.each<[string, (row: Row) => Row, string]>([
    ['reads one field', ({ a }) => ({ a }), 'a'],
    ['reads a field that the row lacks', ({ c }) => ({ c }), 'c'],
    ['asks for fields', (row) => ({ b: 'b' in row, c: Object.hasOwn(row, 'c') }), 'bc'],
    ['spreads the row', (row) => ({ ...row }), 'abc'],
    ['returns the row as JSON', (row) => ({ json: row }), 'abc'],
    ['clones the row', (row) => structuredClone(row), 'abc'],
  ])('that %s', (_, row, fields) => {
    const place = { name: 't', space: 's', table: { table: 't', key: 'id', spaceColumn: 'space', row } };
    const hashOf = (one: Row) =>
      workOf(place, [{ table: 't', key: 'k', row: one }]).kept.map((entry) => recordOf(entry, '1').inputs?.hash);
    const before = hashOf(source);
    expect(before).toHaveLength(1);
    const matters = (name: string) => before[0] === undefined || hashOf({ ...source, [name]: null })[0] !== before[0];
    expect([...'abc'].filter(matters)).toEqual([...fields]);
  });
});
