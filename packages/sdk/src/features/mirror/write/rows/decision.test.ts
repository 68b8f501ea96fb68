import { describe, expect, test } from 'vitest';
import { decide, type PresentRow, type RowRecord } from './decision.js';

const before: RowRecord = { key: 'k', source: 'old', version: '1', columns: { a: '1', b: '2' } };
const [skip, record] = [{ action: 'skip' }, { action: 'record' }];
const write = (cause: string, set: string, { offered = '', reset = '', doubted = '' } = {}) =>
  ({ action: 'write', cause, set: [...set], offered: [...offered], reset: [...reset], doubted: [...doubted] });

describe('a row that its space has', () => {
  const [source, version] = ['new', '2'];
  test.each<[string, PresentRow['evidence'], Partial<RowRecord>, object]>([
    ['is unchanged', 'none', {}, skip],
    ['was saved unchanged', 'edit', {}, skip],
    ['gets another value on another day', 'none', { columns: { a: '3', b: '2' } }, skip],
    ['was edited in a field that is not copied', 'edit', { source }, record],
    ['was edited', 'edit', { source, columns: { a: '3', b: '2' } }, write('edit', 'ab')],
    ['has lost a column by an edit', 'edit', { source, columns: { a: '1' } }, write('edit', 'a', { reset: 'b' })],
    ['has changed by a trimmed commit', 'none', { source, columns: { a: '3', b: '2' } }, write('unknown', 'a')],
    ['has lost a column by a trimmed commit', 'none', { source, columns: { a: '1' } }, write('unknown', '', { reset: 'b' })],
    ['has got a column by a trimmed commit', 'none', { source, columns: { a: '1', b: '2', c: '3' } }, write('unknown', '', { offered: 'c' })],
    ['has lost a column by an edit or a release', 'edit', { source, version, columns: { a: '1' } }, write('unknown', '', { doubted: 'b' })],
    ['has changed by an edit or a release', 'edit', { source, version, columns: { a: '3', b: '2' } }, write('unknown', '', { offered: 'a' })],
    ['has got a field by a migration', 'migration', { source, version, columns: { a: '1', b: '2', c: '3' } }, write('release', '', { offered: 'c' })],
    ['was migrated late', 'migration', { source, columns: { a: '3' } }, write('release', '', { offered: 'a' })],
    ['is computed differently', 'none', { version, columns: { a: '3', b: '2' } }, write('release', '', { offered: 'a' })],
    ['has lost a column by a release', 'none', { version, columns: { a: '1' } }, record],
    ['has got a column from a helper', 'none', { columns: { a: '1', b: '2', c: '3' } }, write('release', '', { offered: 'c' })],
    ['has lost a column through a helper', 'none', { columns: { a: '1' } }, record],
    ['has a renamed column', 'none', { columns: { a: '1', c: '2' } }, write('release', '', { offered: 'c' })],
  ])('%s', (_, evidence, now, decision) => {
    expect(decide({ kind: 'present', evidence, before, now: { ...before, ...now } })).toEqual(decision);
  });

  describe('and whose column b comes from the clock', () => {
    const inputs = { fields: ['a'], hash: 'same' };
    const other = { ...inputs, hash: 'other' };
    const columns = { a: '1', b: '3' };
    test.each<[string, PresentRow['evidence'], Partial<RowRecord>, object]>([
      ['is unchanged', 'none', {}, skip],
      ['was edited in a field that is not read', 'edit', { source }, { action: 'touch' }],
      ['was edited in a field that only b depends on', 'edit', { source, inputs: other }, write('edit', 'ab')],
      ['was edited, and all its fields are read', 'edit', { source, inputs: undefined }, write('edit', 'ab')],
      ['has seen a release', 'none', { version }, write('release', '', { offered: 'b' })],
    ])('%s', (_, evidence, changes, decision) => {
      const now = { ...before, inputs, columns, ...changes };
      expect(decide({ kind: 'present', evidence, before: { ...before, inputs }, now })).toEqual(decision);
    });

    test('gets its inputs recorded if an older mirror has left them out', () => {
      expect(decide({ kind: 'present', evidence: 'none', before, now: { ...before, inputs, columns } })).toEqual({ action: 'touch' });
    });
  });

  test.each([['is new', undefined], ['is requested', { ...before, source: undefined }]])('is written whole if it %s', (_, recorded) => {
    expect(decide({ kind: 'present', evidence: 'none', before: recorded, now: before })).toEqual(write('edit', 'ab'));
  });
});

describe('a row that its space lacks', () => {
  test.each([
    ['deletion', 'delete', 'delete'],
    ['departure', 'await', 'delete'],
    ['operator', 'await', 'delete'],
    ['tombstone', 'await', 'await'],
    ['none', 'keep', 'keep'],
  ] as const)('with the evidence "%s" gets "%s", or "%s" if its space is in its key', (evidence, movable, fixed) => {
    const actionOf = (isInTable: boolean, canMove: boolean) => decide({ kind: 'absent', evidence, isInTable, canMove }).action;
    expect([actionOf(true, true), actionOf(true, false), actionOf(false, true)]).toEqual([movable, fixed, 'delete']);
  });
});
