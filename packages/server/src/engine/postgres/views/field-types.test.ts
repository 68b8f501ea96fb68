import { expect, test } from 'vitest';
import * as z from 'zod';
import { each, type TableShape } from '@oxbow/sdk/internal';
import { fieldsOf } from './field-types.js';

function found(schema: TableShape['schema']): object {
  const indexes = [{ name: 'bySlot', fields: ['room', 'id'] }];
  const { fields, gap } = fieldsOf({ name: 'item', key: 'id', indexes, schema, steps: new Map() });
  return { ...Object.fromEntries(fields), gap };
}

const ofLibrary = (more: object): TableShape['schema'] =>
  ({ '~standard': { version: 1, vendor: 'other', validate: (value) => ({ value }), ...more } });

test('unions of rows, shared and recursive schemas give each field its type', () => {
  const Time = z.date().meta({ id: 'Time' });
  const Tree: z.ZodType = z.lazy(() => z.union([z.string(), z.array(Tree)]));
  const common = { id: z.int(), room: z.literal(['a', 'b']).default('a'), from: Time, to: Time.nullable() };
  expect(found(z.discriminatedUnion('kind', [
    z.object({ ...common, kind: z.literal('one'), mixed: z.string(), tree: Tree }),
    z.object({ ...common, kind: z.literal('two'), mixed: z.int(), made: z.string().transform(Number) }),
  ]))).toEqual({
    id: 'integer', room: 'string', from: 'date', to: 'date', kind: 'string', mixed: 'json',
    tree: 'json', made: 'json',
  });
});

test('the JSON Schema of another library is read, even if it refers to itself', () => {
  const properties = { id: { type: ['string', 'null'] }, room: { enum: [1, 2.5, null] }, loop: { $ref: '#/properties/loop' } };
  expect(found(ofLibrary({ jsonSchema: { output: () => ({ type: 'object', properties }) } })))
    .toEqual({ id: 'string', room: 'number', loop: 'json' });
});

test.each([
  ['it has no schema', undefined],
  ['its schema library gives no JSON Schema', ofLibrary({})],
  ['its schema names no fields', z.record(z.string(), z.string())],
  ['its schema cannot be written as JSON Schema (no dates)', ofLibrary({
    jsonSchema: { output: () => { throw new Error('no dates'); } },
  })],
])('only the key and the indexed fields are known if %s', (gap, schema) => {
  expect(found(schema)).toEqual({ id: 'key', room: 'key', gap });
});

test('without a schema, the list of a multi-entry index is a column of JSON', () => {
  const indexes = [{ name: 'byTag', fields: ['due'], list: { ...each('tags'), at: 0 } }];
  const shape = { name: 'item', key: 'id', indexes, schema: undefined, steps: new Map() };
  expect(Object.fromEntries(fieldsOf(shape).fields))
    .toEqual({ id: 'key', due: 'key', tags: 'json' });
});
