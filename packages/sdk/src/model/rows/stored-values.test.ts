import { describe, expect, test } from 'vitest';
import { z } from 'zod';
import type { Row } from '../../protocol/index.js';
import { keyText } from '../values/key.js';
import type { AnySchema } from '../values/schema.js';
import { TableAccess } from './table-access.js';
import type { TableShape } from './table-shape.js';
import { Tables } from './tables.js';
import { Transaction } from './transaction.js';

function tableWith(schema: AnySchema, stored: Row) {
  const shape: TableShape = { name: 'job', key: 'id', indexes: [], schema, steps: new Map() };
  const tables = new Tables({ shapes: new Map([['job', shape]]) });
  tables.apply([{ table: 'job', key: keyText('a'), row: { id: 'a', ...stored } }]);
  const transaction = new Transaction(tables, undefined, true);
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
    job.put({ ...old, id, isAdmin: true });
    expect(job.all()).toEqual([{ id, code: 7 }]);
  });

  test('survives if its row is found by a scan, and copied after other rows were read', () => {
    const { job } = tableWith(Job, { code: [7] });
    const [old] = job.all();
    job.put({ id: 'b' });
    job.get('b');
    for (const id of ['b', 'c']) job.put({ ...structuredClone(old), id, isAdmin: true });
    job.put({ id: 'd', code: [8] });
    expect(job.all()).toEqual([...['a', 'b', 'c'].map((id) => ({ id, code: [7] })), { id: 'd' }]);
  });

  test('cannot be added or changed by the arguments', () => {
    expect(updated(Job, { code: 7 }, { isAdmin: true, code: 8 })).toEqual({ code: 7 });
    expect(() => updated(Job.strict(), { code: 7 }, { isAdmin: true })).toThrow('isAdmin');
  });

  test('survives inside objects, lists, maps and sets', () => {
    const schema = Job.extend({ one: Part, list: z.array(z.array(Part)), map: z.map(z.string(), Part), set: z.set(Part) });
    const stored = { one: bolt, list: [[bolt], [nut]], map: new Map([['x', nut]]), set: new Set([bolt]) };
    expect(updated(schema, stored, { title: 'Roof' })).toEqual({ ...stored, title: 'Roof' });
  });

  test('follows an item that is moved and edited, or that the schema sorts', () => {
    const parts = [{ ...nut, name: 'washer' }, { name: 'pin', count: 9 }, bolt];
    const kept = [parts[0], { name: 'pin' }, bolt];
    const sorted = z.array(Part).transform((all) => [...all].sort((a, b) => (a.name < b.name ? -1 : 1)));
    expect(updated(Job.extend({ parts: z.array(Part) }), { parts: [bolt, nut] }, { parts })).toEqual({ parts: kept });
    expect(updated(Job.extend({ parts: sorted }), { parts: [bolt, nut] }, { parts })).toEqual({ parts: kept.reverse() });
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
    expect(updated(schema, stored, { title: ' Roof ', isAdmin: true })).toEqual({ ...stored, title: 'Roof' });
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

test('a put may have a stray field that could not be stored', () => {
  const { job } = tableWith(Job, { code: 7 });
  job.put({ id: 'a', title: 'Roof', onSave: () => undefined });
  expect(job.get('a')).toEqual({ id: 'a', title: 'Roof' });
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
    job.put({ id: 'new', sendMail: true });
    return runs;
  };
  expect(runsAfter(500)).toBe(runsAfter(0));
});
