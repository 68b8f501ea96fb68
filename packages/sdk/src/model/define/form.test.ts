import { expect, test } from 'vitest';
import * as z from 'zod';
import type { Row } from '../../protocol/index.js';
import { FIRST_FORM, FORM_TABLE, formAt, formEffect, formIn, formOf, migrateRow } from './form.js';
import type { TableShape } from '../rows/table-shape.js';
import { keyText } from '../values/key.js';

const key = keyText('form');

test('the app version of a space’s rows can be read back from the row that records it', () => {
  for (const form of [
    { version: 3 },
    { version: 3, from: 2, until: ['booking', keyText('b')] as const },
  ]) {
    const effect = formEffect(form);
    expect(formIn([effect])).toEqual(form);
    expect(formOf({ row: () => effect.row ?? undefined })).toEqual(form);
  }
  expect(formIn([])).toBeUndefined();
  expect(formOf({ row: () => undefined })).toEqual(FIRST_FORM);
});

test('during a migration, the rows up to the last converted one have the new version', () => {
  const form = { version: 3, from: 2, until: ['note', keyText('m')] as const };
  const versionsIn = (table: string) => ['a', 'm', 'z'].map((id) => formAt(form, table, keyText(id)));
  expect(versionsIn('booking')).toEqual([3, 3, 3]);
  expect(versionsIn('note')).toEqual([3, 3, 2]);
  expect(versionsIn('task')).toEqual([2, 2, 2]);
});

test('invalid fields are ignored in the row that records the app version', () => {
  for (const row of [null, {}, { version: 'x' }, { version: null }]) {
    expect(formIn([{ table: FORM_TABLE, key, row }])).toBeUndefined();
  }
  const halves: Row[] = [
    { version: 2, from: 1 }, { version: 2, from: 1, until: 'item' },
    { version: 2, from: 1, until: ['item'] }, { version: 2, from: 'x', until: ['item', 'k'] },
  ];
  for (const row of halves) {
    expect(formIn([{ table: FORM_TABLE, key, row }])).toEqual({ version: 2 });
  }
});

/** Version 2 calls the field `level`. Version 3 makes it a number, and forgets the level 'top'. */
const tasks: TableShape = {
  name: 'task', key: 'id', indexes: [], schema: z.object({ id: z.string(), rank: z.number() }),
  steps: new Map<number, (row: Row) => unknown>([
    [2, ({ id, urgency }) => ({ id, level: urgency })],
    [3, (row) => ({ ...row, rank: row['level'] === 'low' ? 1 : undefined })],
  ]),
};

test('a migration fails if the schema refuses its result, and names the field', () => {
  expect(() => migrateRow(tasks, { id: 'a', urgency: 'top' }, 1, 4)).toThrow(
    expect.objectContaining({ code: 'bad-migration', message: expect.stringContaining('rank: ') }));
});

test('a migrated row keeps the fields that the schema does not know', () => {
  expect(migrateRow(tasks, { id: 'a', urgency: 'low' }, 1, 3)).toEqual({ id: 'a', level: 'low', rank: 1 });
});

test('the schema does not judge a row that later steps will change', () => {
  expect(migrateRow(tasks, { id: 'a', urgency: 'top' }, 1, 2)).toEqual({ id: 'a', level: 'top' });
});
