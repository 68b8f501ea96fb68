import { describe, expect, it, vi } from 'vitest';
import { defineApp, mutation, observe, runQuery, table, Tables } from '../index.js';
import * as modelLimits from '../values/limits.js';

const ok = { name: 'test', version: 1, tables: {}, mutations: {} };
const things = table<{ readonly id: string; readonly room: string }>()({
  key: 'id', indexes: { byRoom: ['room'] },
});
const noop = mutation({ apply: () => undefined });

/** Calls `defineApp`, `table` and `mutation` without types, as a program in JavaScript does. */
const define = (options: unknown): unknown => Reflect.apply(defineApp, undefined, [options]);
const looseTable = (options: unknown): unknown => Reflect.apply(table, undefined, [options]);
const looseMutation = (options: unknown): unknown => Reflect.apply(mutation, undefined, [options]);

describe('defineApp', () => {
  it('returns an app with the tables and mutations that it was given', () => {
    const app = defineApp({ name: 'test', version: 3, tables: { things }, mutations: { noop } });
    expect(app).toMatchObject({ name: 'test', version: 3 });
    expect(app.tables.things).toBe(things);
    expect([...app.definitions.keys()]).toEqual(['noop']);
    expect(app.shapes.get('things')).toMatchObject({
      name: 'things', key: 'id', indexes: [{ name: 'byRoom', fields: ['room'] }],
    });
  });

  const indexes = (fields: unknown): unknown => ({ a: looseTable({ key: 'id', indexes: { x: fields } }) });
  const many = (count: number): unknown =>
    Object.fromEntries(Array.from({ length: count }, (_, i) => [`m${i}`, noop]));
  const refused: [string, unknown, string][] = [
    ['nothing', undefined, 'takes an object'],
    ['an app without a name', { ...ok, name: '' }, 'the name of the app'],
    ['an app with a space in its name', { ...ok, name: 'a b' }, 'the name of the app'],
    ['an app without a version', { ...ok, version: 0 }, 'the version of the app'],
    ['an app with half a version', { ...ok, version: 1.5 }, 'the version of the app'],
    ['an app without tables', { ...ok, tables: undefined }, 'tables must be an object'],
    ['access without its tables', { ...ok, access: { from: String, right: String } }, 'access.tables must list'],
    ['access with an unknown table', { ...ok, access: { tables: ['nope'], from: String, right: String } }, 'access.tables must list'],
    ['access without a rule', { ...ok, access: { from: String } }, 'access needs the functions'],
    ['a table that is a plain object', { ...ok, tables: { a: { key: 'id' } } }, "table 'a' must be created with table"],
    ['a table with a name that tx itself uses', { ...ok, tables: { now: things } }, "table 'now'"],
    ['a table named like a method of all objects', { ...ok, tables: { toString: things } }, 'is reserved'],
    ['a table without a key', { ...ok, tables: { a: looseTable({}) } }, 'the key of table'],
    ['an index without fields', { ...ok, tables: indexes([]) }, "index 'x' of table 'a'"],
    ['an index that is not a list', { ...ok, tables: indexes('room') }, "index 'x' of table 'a'"],
    ['an index that names a field twice', { ...ok, tables: indexes(['b', 'b']) }, 'names a field twice'],
    ['an index of too many fields', { ...ok, tables: indexes([...'abcdefghi']) }, 'too many fields'],
    ['a schema that is a plain object', { ...ok, tables: { a: looseTable({ key: 'id', schema: {} }) } }, 'Standard Schema'],
    ['a mutation that is a plain object', { ...ok, mutations: { a: { apply: () => 1 } } }, "mutation 'a' must be created with"],
    ['a mutation without apply', { ...ok, mutations: { a: looseMutation({}) } }, 'has no apply'],
    ['a check that is not a function', { ...ok, mutations: { a: looseMutation({ apply: () => 1, check: 1 }) } }, 'check of'],
    ['a server rule that is not a function', { ...ok, mutations: { a: looseMutation({ apply: () => 1, server: { after: 1 } }) } }, 'after of the server part'],
    ['args that are not a schema', { ...ok, mutations: { a: looseMutation({ apply: () => 1, args: {} }) } }, 'args of'],
    ['a mutation of version 0', { ...ok, mutations: { a: looseMutation({ apply: () => 1, version: 0 }) } }, 'the version of'],
    ['an upgrade of the own version', { ...ok, mutations: { a: looseMutation({ apply: () => 1, upgrade: { 1: () => 1 } }) } }, 'not below its own'],
    ['an upgrade that is not a function', { ...ok, mutations: { a: looseMutation({ apply: () => 1, version: 2, upgrade: { 1: 1 } }) } }, 'must be a function'],
    ['a gap between upgrades', { ...ok, mutations: { a: looseMutation({ apply: () => 1, version: 4, upgrade: { 1: () => 1, 3: () => 1 } }) } }, 'version 1, but none of version 2'],
    ['upgrades that end below the own version', { ...ok, mutations: { a: looseMutation({ apply: () => 1, version: 3, upgrade: { 1: () => 1 } }) } }, 'version 1, but none of version 2'],
    ['a mutation that await would call', { ...ok, mutations: { then: noop } }, 'is reserved'],
    ['too many mutations', { ...ok, mutations: many(modelLimits.mutationsMax + 1) }, 'mutations has more than'],
  ];
  it.each(refused)('refuses %s', (_name, options, message) => {
    expect(() => define(options)).toThrow(
      expect.objectContaining({ code: 'bad-app', message: expect.stringContaining(message) }),
    );
  });

  it('refuses a table() without an object', () => {
    expect(() => looseTable('id')).toThrow(expect.objectContaining({ code: 'bad-app' }));
  });
});

describe('a query', () => {
  const app = defineApp({ ...ok, tables: { things } });
  const tables = new Tables(app);
  tables.apply([{ table: 'things', key: 'a', row: { id: 'a', room: 'blue' } }]);

  it('returns its result and what it read', () => {
    const { result, reads } = runQuery(app, tables, (tx) => tx.things.get('a')?.room);
    expect(result).toBe('blue');
    expect(reads.keys.get('things')).toEqual(new Set(['a']));
  });

  it('returns the stored row itself each time', () => {
    const read = () => runQuery(app, tables, (tx) => tx.things.get('a')).result;
    const stored = tables.row('things', 'a');
    expect(read()).toBe(stored);
  });

  it('cannot write, and has no tx.now or tx.user', () => {
    const write = (): unknown => runQuery(app, tables, (tx) => Reflect.get(tx.things, 'delete').call(tx.things, 'a'));
    expect(write).toThrow(expect.objectContaining({ code: 'tx-read-only' }));
    for (const name of ['now', 'user']) {
      const read = (): unknown => runQuery(app, tables, (tx) => Reflect.get(tx, name));
      expect(read).toThrow(expect.objectContaining({ code: 'tx-query' }));
    }
  });

  it('throws the errors of its function, and `observe` returns them together with what was read before', () => {
    const failing = (): never => runQuery(app, tables, () => { throw new RangeError('no'); }).result;
    expect(failing).toThrow(RangeError);
    const observed = observe(app, tables, (tx) => {
      Reflect.get(tx, 'things').get('b');
      throw new RangeError('no');
    });
    expect(observed).toMatchObject({ ok: false, error: { message: 'no' } });
    expect(observed.reads.keys.get('things')).toEqual(new Set(['b']));
  });

  it('that reads too much gets an error that says how to narrow a query', () => {
    const spin = (): unknown => runQuery(app, tables, (tx) => {
      for (let i = 0; i <= modelLimits.stepsMax; i++) tx.things.has('a');
    });
    const message = expect.stringContaining('Narrow the query by an index.') as string;
    expect(spin).toThrow(expect.objectContaining({ code: 'limit-exceeded', message }));
  });

  it('cannot return a scan that is read later', () => {
    const { result } = runQuery(app, tables, (tx) => tx.things.scan());
    expect(() => result.all()).toThrow(expect.objectContaining({ code: 'tx-ended' }));
  });
});

it('a table from a second copy of the SDK is refused with that cause', async () => {
  vi.resetModules();
  const second = await import('./table.js');
  const tables = { job: second.table<{ id: string }>()({ key: 'id' }) };
  expect(() => defineApp({ name: 'jobs', version: 1, tables, mutations: {} })).toThrow('@oxbow/sdk is loaded twice');
});
