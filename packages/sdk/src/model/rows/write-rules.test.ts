/** Draws schemas, stored rows and writes, and compares each result with a model of the rules. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { runs } from '../../../../../test/chance.js';
import type { Row, Value } from '../../protocol/index.js';
import { keyText } from '../values/key.js';
import { FAILED_KEY, hashOfRow, MIGRATION_TABLE } from './failed-rows.js';
import { REMOVE } from './patch.js';
import { TableAccess } from './table-access.js';
import type { TableShape } from './table-shape.js';
import { Tables } from './tables.js';
import { Transaction, type Call } from './transaction.js';

/** Each kind of field, with values that this or another release may have written. */
const KINDS = {
  trimmed: [z.string().trim().max(4), ['a', ' b ', 'too long', null]],
  optional: [z.number().optional(), [1, 2, null, undefined]],
  coerced: [z.coerce.number(), [1, '2', null]],
  caught: [z.enum(['open', 'done']).catch('open'), ['open', 'done', 'newer']],
  doubled: [z.number().transform((value) => 2 * value), [1, 2]],
  choice: [z.enum(['open', 'done']), ['open', 'done', 'newer', 'newest', null]],
} satisfies Record<string, [z.ZodType, Value[]]>;
type Kind = keyof typeof KINDS;
const UNKNOWN = ['code', 'shelf', 'colour'];

const valuesOf = (name: string) => fc.constantFrom<Value>(...(KINDS[name as Kind]?.[1] ?? [1, 2, undefined]));
const parse = (name: Kind, row: Row) => KINDS[name][0].safeParse(row[name]);
const defined = (row: Row): Row => Object.fromEntries(Object.entries(row).filter(([, value]) => value !== undefined));

const cases = fc.subarray(Object.keys(KINDS) as Kind[]).chain((kinds) => {
  const fields = Object.fromEntries([...kinds, ...UNKNOWN].map((name) => [name, valuesOf(name)]));
  const hours = { from: fc.integer({ min: 1, max: 4 }), to: fc.integer({ min: 3, max: 6 }) };
  return fc.record({
    kinds: fc.constant(kinds), isStrict: fc.boolean(), hasFailed: fc.constantFrom(false, false, false, true),
    stored: fc.record({ ...fields, ...hours }, { noNullPrototype: true }).map((row): Row => defined({ ...row, id: 'a' })),
    patch: fc.tuple(fc.record({ ...fields, ...hours }), fc.subarray([...kinds, ...UNKNOWN, 'from', 'to'], { maxLength: 3 }))
      .map(([row, names]): Row => Object.fromEntries(names.map((name) => [name, (row as Row)[name]]))),
    how: fc.constantFrom('update', 'update', 'put', 'copy'),
  });
});
type Case = typeof cases extends fc.Arbitrary<infer Drawn> ? Drawn : never;

/** The row that the rules allow, or the code of the rejection. */
function model({ kinds, hasFailed, stored, patch, how }: Case): Row | string {
  if (hasFailed) return 'row-not-migrated';
  const row: Record<string, Value> = defined({ ...stored, ...patch });
  const isExcused = (name: string, of: Row) => name === 'choice' && /^new/.test(String(of[name])) && of[name] === stored[name];
  const obeys = (of: Row) => Number(of['from']) < Number(of['to']) && kinds.every((name) => parse(name, of).success || isExcused(name, of));
  const strays = UNKNOWN.filter((name) => name in row && row[name] !== stored[name]);
  if (!obeys(row) || strays.length > 0) return 'bad-row';
  const isUntouched = (name: string) => (how === 'update' ? !(name in patch) : isExcused('choice', row) && row[name] === stored[name]);
  // Only the stored row can show what the schema would have changed without the patch.
  const isUnclear = !obeys(stored) || isExcused('choice', stored) !== isExcused('choice', row);
  const isDoubled = kinds.includes('doubled') && !isUntouched('doubled');
  for (const name of kinds.filter((one) => !isExcused(one, row))) {
    if (!isUntouched(name)) row[name] = parse(name, row).data;
    else if (isUnclear && parse(name, row).data !== row[name]) return 'bad-row';
  }
  if (isDoubled) return 'schema-not-idempotent';
  return defined(row);
}

function schemaOf({ kinds, isStrict }: Case) {
  const fields = { id: z.string(), from: z.number(), to: z.number(), ...Object.fromEntries(kinds.map((name) => [name, KINDS[name][0]])) };
  return (isStrict ? z.strictObject(fields) : z.object(fields)).refine(({ from, to }) => from < to);
}

function written(drawn: Case): Row | string {
  const { stored, patch, hasFailed, how } = drawn;
  const shape: TableShape = { name: 'job', key: 'id', indexes: [], schema: schemaOf(drawn), steps: new Map([[2, (row) => row]]) };
  const tables = new Tables({ shapes: new Map([['job', shape]]) });
  const failed = { rows: hasFailed ? [['job', keyText('a'), 1, hashOfRow(stored)]] : [] };
  tables.apply([{ table: 'job', key: keyText('a'), row: stored }, { table: MIGRATION_TABLE, key: FAILED_KEY, row: failed }]);
  const transaction = new Transaction(tables, { user: 'ann' } as Call);
  transaction.enter('writing');
  const job = new TableAccess(transaction, shape);
  try {
    if (how === 'update') job.update('a', Object.fromEntries(Object.entries(patch).map(([name, value]) => [name, value === undefined ? REMOVE : value])));
    else job.put(defined({ ...job.get('a'), ...patch, id: how === 'put' ? 'a' : 'b' }));
    return defined({ ...transaction.effects()[0]?.row, id: 'a' });
  } catch (error) {
    return Object(error).code ?? String(error);
  }
}

test('a write stores the row that the rules allow, or is rejected', async () => {
  const results = new Set<string>();
  await fc.assert(fc.property(cases, (drawn) => {
    const actual = written(drawn);
    results.add(typeof actual === 'string' ? actual : drawn.how);
    expect(actual).toEqual(model(drawn));
  }), { numRuns: runs(5_000) });
  expect([...results].sort()).toEqual(['bad-row', 'copy', 'put', 'row-not-migrated', 'schema-not-idempotent', 'update']);
});
