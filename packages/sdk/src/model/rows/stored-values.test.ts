import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import type { Row, Value } from '../../protocol/index.js';
import { migrateRow } from '../define/form.js';
import { keyText } from '../values/key.js';
import type { AnySchema } from '../values/schema.js';
import { REMOVE } from './patch.js';
import { StoredValues } from './stored-values.js';
import { TableAccess } from './table-access.js';
import type { TableShape } from './table-shape.js';
import { Tables } from './tables.js';
import { Transaction } from './transaction.js';

function tableWith(schema: AnySchema, stored: Row) {
  const shape: TableShape = { name: 'job', key: 'id', indexes: [], schema, steps: new Map() };
  const tables = new Tables({ shapes: new Map([['job', shape]]) });
  tables.apply([{ table: 'job', key: keyText('a'), row: { id: 'a', ...stored } }]);
  const transaction = new Transaction(tables, undefined);
  transaction.enter('writing');
  return { job: new TableAccess(transaction, shape), transaction };
}

function updated(schema: AnySchema, stored: Row, patch: Row): Row {
  const { job } = tableWith(schema, stored);
  job.update('a', patch);
  return { ...job.get('a'), id: undefined };
}

const Job = z.object({ id: z.string(), title: z.string().trim().optional() });
const Part = z.object({ name: z.string() });
const [bolt, nut] = [{ name: 'bolt', count: 1 }, { name: 'nut', count: 2 }];

describe('a field that the schema does not know', () => {
  test.each([['strips', Job], ['refuses', Job.strict()]])('survives an update if the schema %s it', (_, schema) => {
    expect(updated(schema, { code: 7 }, { title: ' Roof ' })).toEqual({ code: 7, title: 'Roof' });
  });

  test('survives a put of the old row, but not one of a fresh row', () => {
    const { job } = tableWith(Job, { code: [7] });
    job.put({ ...structuredClone(job.get('a')), title: 'Roof' });
    expect(job.get('a')).toEqual({ id: 'a', code: [7], title: 'Roof' });
    job.put({ id: 'a' });
    expect(job.get('a')).toEqual({ id: 'a' });
  });

  test.each(['a', 'b'])('survives if its row is deleted and put under the key %s', (id) => {
    const { job } = tableWith(Job, { code: 7 });
    const old = job.get('a');
    job.delete('a');
    job.put({ ...old, id });
    expect(job.all()).toEqual([{ id, code: 7 }]);
  });

  test('survives if its row is found by a scan, and copied after other rows were read', () => {
    const { job } = tableWith(Job, { code: [7] });
    const [old] = job.all();
    job.put({ id: 'b' });
    job.get('b');
    for (const id of ['b', 'c']) job.put({ ...structuredClone(old), id });
    expect(() => job.put({ id: 'd', code: [8] })).toThrow("would drop 'code'");
    expect(job.all()).toEqual(['a', 'b', 'c'].map((id) => ({ id, code: [7] })));
  });

  test('cannot be added or changed by the arguments', () => {
    expect(() => updated(Job, { code: 7 }, { isAdmin: true })).toThrow("would drop 'isAdmin'");
    expect(() => updated(Job, { code: 7 }, { code: 8 })).toThrow("would drop 'code'");
    expect(() => updated(Job.strict(), { code: 7 }, { isAdmin: true })).toThrow('isAdmin');
  });

  test('survives inside objects, lists, maps and sets', () => {
    const schema = Job.extend({ one: Part, list: z.array(z.array(Part)), map: z.map(z.string(), Part), set: z.set(Part) });
    const stored = { one: bolt, list: [[bolt], [nut]], map: new Map([['x', nut]]), set: new Set([bolt]) };
    expect(updated(schema, stored, { title: 'Roof' })).toEqual({ ...stored, title: 'Roof' });
  });

  test('follows an item that is moved and edited, or that the schema sorts', () => {
    const parts = [{ ...nut, name: 'washer' }, { name: 'pin' }, bolt];
    const sorted = z.array(Part).transform((all) => [...all].sort((a, b) => (a.name < b.name ? -1 : 1)));
    expect(updated(Job.extend({ parts: z.array(Part) }), { parts: [bolt, nut] }, { parts })).toEqual({ parts });
    expect(updated(Job.extend({ parts: sorted }), { parts: [bolt, nut] }, { parts })).toEqual({ parts: [...parts].reverse() });
  });

  test('takes ten times the work in ten times the lines', () => {
    function readsWith(length: number): number {
      let reads = 0;
      const countedPart = (_: unknown, n: number) => ({
        name: 'pin',
        size: {
          get mm() {
            reads += 1;
            return n;
          },
        },
      });
      const parts = Array.from({ length }, countedPart);
      const { job } = tableWith(Job.extend({ parts: Part.array() }), { parts });
      job.update('a', { parts: structuredClone(parts) });
      return reads;
    }
    expect(readsWith(300)).toBeLessThanOrEqual(12 * readsWith(30));
  });

  test('is told from a field of another variant, which is dropped', () => {
    const schema = z.discriminatedUnion('kind', [
      Job.extend({ kind: z.literal('shared'), link: z.string() }), Job.extend({ kind: z.literal('private') }),
    ]);
    expect(updated(schema, { kind: 'shared', link: 'x', code: 7 }, { kind: 'private' })).toEqual({ kind: 'private', code: 7 });
  });
});

describe('a stored value that the schema refuses', () => {
  const schema = Job.extend({ state: z.enum(['open', 'done']), from: z.number(), to: z.number() })
    .refine(({ from, to }) => from < to, { path: ['to'], message: 'too early' });
  const stored = { state: 'dropped', from: 1, to: 2, code: 7 };

  test('stays, while the rest of the write is cleaned as usual', () => {
    expect(updated(schema, stored, { title: ' Roof ' })).toEqual({ ...stored, title: 'Roof' });
  });

  test('can be replaced without losing unknown fields', () => {
    expect(updated(schema, stored, { state: 'done' })).toEqual({ ...stored, state: 'done' });
  });

  test.each([{ from: null }, { title: null }, { state: null }, { to: 0 }])('gets an edit rejected if it is %o, which is no enum value', (odd) => {
    expect(() => updated(schema, { ...stored, ...odd }, { code: 7 })).toThrow(expect.objectContaining({ code: 'bad-row' }));
  });

  test('stays in a list, a set and a union of literals, but lets nothing else into the list', () => {
    const state = z.enum(['open', 'done']);
    const nested = Job.extend({ list: z.array(Part.extend({ state })), set: z.set(state), size: z.union([z.literal(1), z.literal(2)]) });
    const odd = { list: [{ ...bolt, state: 'dropped' }], set: new Set(['dropped']), size: 3 };
    const list = [{ name: 'pin', state: 'done' }, ...odd.list];
    expect(updated(nested, odd, { list })).toEqual({ ...odd, list });
    expect(() => updated(nested, odd, { list: [{ ...list[0], isAdmin: true }, ...odd.list] })).toThrow(expect.objectContaining({ code: 'bad-row' }));
  });

  test('follows a copy of its row, even if other rows were read since', () => {
    const { job } = tableWith(schema, stored);
    const old = job.get('a');
    job.put({ id: 'b', state: 'open', from: 1, to: 2 });
    job.get('b');
    job.put({ ...old, id: 'c' });
    expect(job.get('c')).toEqual({ ...stored, id: 'c' });
  });

  test.each([{ state: 'nonsense' }, { title: 5 }, { from: 3 }])('does not excuse the patch %o', (patch) => {
    expect(() => updated(schema, stored, patch)).toThrow(expect.objectContaining({ code: 'bad-row' }));
  });
});

describe('a value that the schema has produced but refuses', () => {
  const DAY = new Date('2026-03-01');
  const cases: [string, z.ZodType, Value, Value][] = [
    ['a default', z.email().default(''), undefined, ''],
    ['a default with several complaints', z.email().min(3).default(''), undefined, ''],
    ['the default of an object', z.object({ zip: z.string().length(5), city: z.string().min(1) }).default({ zip: '', city: '' }), undefined, { zip: '', city: '' }],
    ['a default in a list', z.object({ count: z.number().positive().default(0) }).array(), [{ count: 2 }, {}], [{ count: 2 }, { count: 0 }]],
    ['a default in a map', z.map(z.string(), z.object({ email: z.email().default('') })), new Map([['ida', {}]]), new Map([['ida', { email: '' }]])],
    ['the default of a value in a map', z.map(z.string(), z.email().default('')), new Map([['ida', undefined]]), new Map([['ida', '']])],
    ['an undefined that is required', z.string().or(z.undefined()), undefined, undefined],
    ['a trimmed text', z.string().min(3).max(4).trim(), 'Al ', 'Al'],
    ['a parsed time', z.iso.datetime().transform((text) => new Date(text)), DAY.toISOString(), DAY],
    ['a parsed day', z.iso.date().transform((text) => new Date(text)), '2026-03-01', DAY],
    ['a parsed boolean', z.stringbool(), 'yes', true],
    ['null for an empty text', z.string().transform((text) => text || null), '', null],
    ['the result of code that throws at undefined', z.preprocess((text: string) => text.toString(), z.string().min(1).trim()), ' ', ''],
  ];

  describe.each(cases)('such as %s,', (_, field, given, stored) => {
    const schema = Job.extend({ field, state: z.enum(['open', 'done']).optional() })
      .refine(({ title }) => title !== 'Bad')
      .transform((job) => ({ ...job, lower: job.title?.toLowerCase() }));

    test('stays through an update, a put and a copy, which obey the other rules', () => {
      const { job } = tableWith(schema, {});
      job.put({ id: 'a', field: given });
      job.update('a', { title: ' Roof ' });
      expect(job.get('a')).toEqual({ id: 'a', field: stored, title: 'Roof', lower: 'roof' });
      job.put({ ...job.get('a'), title: 'Wall' });
      job.put({ ...job.get('a'), id: 'b' });
      expect(job.all()).toEqual(['a', 'b'].map((id) => ({ id, field: stored, title: 'Wall', lower: 'wall' })));
      expect(() => job.update('a', { title: 'Bad' })).toThrow(expect.objectContaining({ code: 'bad-row' }));
    });

    test('stays beside the values of a newer release', () => {
      const row = { field: stored, state: 'dropped', code: 7 };
      expect(updated(schema, row, { title: 'Roof' })).toEqual({ ...row, title: 'Roof', lower: 'roof' });
    });

    test('does not count as unknown, so the undo of a deletion is not called partial', () => {
      expect(new StoredValues(schema, { id: 'a', field: stored }).unknown.size).toBe(0);
    });
  });

  test.each([z.string().min(1).trim(), z.email().default('')])('cannot be written by the app itself', (field) => {
    const { job } = tableWith(Job.extend({ field }), { field: 'ida@example.com' });
    expect(() => job.update('a', { field: '' })).toThrow(expect.objectContaining({ code: 'bad-row' }));
    expect(() => job.put({ id: 'b', field: '' })).toThrow(expect.objectContaining({ code: 'bad-row' }));
  });

  describe('in a line of a list', () => {
    const schema = Job.extend({ lines: Part.extend({ count: z.number().positive().default(0) }).array() });
    const pin = { name: 'pin', count: 0 };
    const refused = expect.objectContaining({ code: 'bad-row' });

    test('stays if the line is moved and edited', () => {
      const lines = [bolt, nut, { ...pin, name: 'peg' }];
      expect(updated(schema, { lines: [pin, bolt] }, { lines })).toEqual({ lines });
    });

    test('does not let an update set another line to that value', () => {
      expect(() => updated(schema, { lines: [pin, bolt] }, { lines: [pin, { ...bolt, count: 0 }] })).toThrow(refused);
    });

    test('does not let a put do so, however often it has read the row', () => {
      const { job } = tableWith(schema, { lines: [pin, bolt] });
      job.get('a');
      job.all();
      expect(() => job.put({ id: 'a', lines: [pin, { ...bolt, count: 0 }] })).toThrow(refused);
    });

    test('stays in both halves if a step splits the line', () => {
      const step = (row: Row): Row => ({ ...row, lines: [pin, pin] });
      const shape: TableShape = { name: 'job', key: 'id', indexes: [], schema, steps: new Map([[2, step]]) };
      expect(migrateRow(shape, { id: 'a', lines: [pin] }, 1, 2)).toEqual({ id: 'a', lines: [pin, pin] });
    });

    test('stays if a put joins the lines of two rows', () => {
      const { job } = tableWith(schema, { lines: [pin] });
      job.put({ id: 'b', lines: [{ name: 'peg' }] });
      job.put({ id: 'a', lines: job.all().flatMap((row) => row['lines']) });
      expect(job.get('a')).toEqual({ id: 'a', lines: [pin, { name: 'peg', count: 0 }] });
    });

    test.each<[string, (row: Row) => unknown]>([
      ['an update', (row) => updated(schema, row, { title: 'Roof' })],
      ['a step', (row) => migrateRow({ name: 'job', key: 'id', indexes: [], schema, steps: new Map([[2, (old) => old]]) }, row, 1, 2)],
    ])('takes %s ten times the work for ten times the lines', (_, write) => {
      function readsWith(length: number): number {
        let reads = 0;
        const countedLine = () => ({
          name: 'pin',
          get count() {
            reads += 1;
            return 0;
          },
        });
        write({ id: 'a', lines: Array.from({ length }, countedLine) });
        return reads;
      }
      expect(readsWith(30)).toBeGreaterThan(0);
      expect(readsWith(300)).toBeLessThanOrEqual(12 * readsWith(30));
    });
  });

  test('does not excuse a patch that breaks a rule about it', () => {
    const schema = Job.extend({ email: z.email().default(''), isInvited: z.boolean() })
      .refine(({ email, isInvited }) => !isInvited || email !== '', { path: ['email'] });
    expect(() => updated(schema, { email: '', isInvited: false }, { isInvited: true })).toThrow('email');
  });

  test('can be undefined because a patch removes the field', () => {
    expect(updated(Job.extend({ phone: z.string().or(z.undefined()) }), { phone: '1' }, { phone: REMOVE })).toEqual({});
  });

  test('gets an edit rejected with its name and the cure if no input gives it again', () => {
    const schema = Job.extend({ tags: z.string().transform((text) => text.split(',')) });
    expect(() => updated(schema, { tags: ['a'] }, { title: 'Roof' })).toThrow("The patch leaves 'tags' as it is stored, so set it too");
  });

  test('is not replaced by a default that differs from it', () => {
    expect(() => updated(Job.extend({ email: z.email().default('') }), { email: 'ida' }, { title: 'Roof' })).toThrow("leaves 'email'");
  });

  test('survives a step that passes it along, but cannot come from the step', () => {
    const schema = Job.extend({ email: z.email().default('') });
    const shape: TableShape = { name: 'job', key: 'id', indexes: [], schema, steps: new Map([[2, (row) => ({ ...row, email: '', title: 'Roof' })]]) };
    expect(migrateRow(shape, { id: 'a', email: '' }, 1, 2)).toEqual({ id: 'a', email: '', title: 'Roof' });
    expect(() => migrateRow(shape, { id: 'a', email: 'ida@example.com' }, 1, 2)).toThrow(expect.objectContaining({ code: 'bad-migration' }));
  });
});

test('a put from which nothing is stripped does not depend on the stored row', () => {
  const { job, transaction } = tableWith(Job, { code: 7 });
  job.put({ id: 'a', title: 'Roof' });
  expect(transaction.reads().keys.size).toBe(0);
});

describe('a derived field', () => {
  const schema = z.object({ id: z.string(), title: z.string(), state: z.enum(['open', 'done']), due: z.coerce.date() })
    .transform((job) => ({ ...job, lower: job.title.toLowerCase(), isOpen: job.state === 'open' }));
  const stored = { title: 'Tap', lower: 'tap', state: 'done', isOpen: false, due: null };

  test.each(['done', 'dropped'])('follows the patch in the state %s, while a coerced field stays', (state) => {
    expect(updated(schema, { ...stored, state }, { title: 'Roof' })).toEqual({ ...stored, state, title: 'Roof', lower: 'roof' });
  });

  test('is never left behind if the patch replaces an unknown enum value', () => {
    const odd = { ...stored, state: 'dropped', due: new Date(5) };
    expect(updated(schema, odd, { state: 'done' })).toEqual({ ...odd, state: 'done' });
    expect(() => updated(schema, odd, { state: 'open' })).toThrow('fields that you did not touch');
  });
});

test('a put with a stray field runs the schema as often after many reads as after none', () => {
  const runsAfter = (reads: number): number => {
    let runs = 0;
    const { job } = tableWith(z.preprocess((row) => (runs++, row), Job), {});
    for (let id = 0; id < reads; id++) job.put({ id: String(id) });
    job.all();
    runs = 0;
    expect(() => job.put({ id: 'new', sendMail: true })).toThrow('sendMail');
    return runs;
  };
  expect(runsAfter(500)).toBe(runsAfter(0));
});
