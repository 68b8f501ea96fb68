import { describe, expect, it } from 'vitest';
import * as z from 'zod';
import type { Row } from '../../protocol/index.js';
import { defineApp, mutation, table, type TableTx } from '../index.js';
import { failedWith, MODES, runOnce } from '../testing/run-once.js';

type AnyTable = TableTx<Row, Row, 'id', object>;
type Apply = (tx: { item: AnyTable; archive: AnyTable }) => void;

const Item = z.object({ id: z.string(), title: z.string().optional() });
const Priced = Item.extend({ cents: z.number().transform((euros) => euros * 100) });

const appWith = (item: z.ZodType, apply: Apply, archive: z.ZodType = item) => defineApp({
  name: 'test', version: 1,
  tables: {
    item: table({ schema: item as typeof Item, key: 'id' }),
    archive: table({ schema: archive as typeof Item, key: 'id' }),
  },
  mutations: { run: mutation({ apply: apply as () => void }) },
});

describe.each(MODES)('in %s', (_mode, dev) => {
  it.each<[string, Apply]>([
    ['insert', (tx) => tx.item.insert({ id: 'b', cents: 5 })],
    ['put', (tx) => tx.item.put({ ...tx.item.get('a'), title: 'new' })],
    ['update', (tx) => tx.item.update('a', { cents: 7 })],
  ])('%s fails if the schema would change a value again', (_how, apply) => {
    const execution = runOnce(appWith(Priced, apply), { dev, items: [{ id: 'a', cents: 500 }] });
    expect(execution).toMatchObject(failedWith('schema-not-idempotent'));
    expect(execution.outcome).toMatchObject({ detail: { message: expect.stringContaining("'cents'") } });
  });

  it('such a change is noticed beside a default that the schema refuses', () => {
    const app = appWith(Priced.extend({ mail: z.email().default('') }), (tx) => tx.item.put({ id: 'a', cents: 5 }));
    expect(runOnce(app, { dev })).toMatchObject(failedWith('schema-not-idempotent'));
  });

  it('a row that such a schema has stored still takes an update of another field', () => {
    const app = appWith(Priced, (tx) => tx.item.update('a', { title: 'new' }));
    const { effects } = runOnce(app, { dev, items: [{ id: 'a', cents: 500 }] });
    expect(effects.map(({ row }) => row)).toEqual([{ id: 'a', cents: 500, title: 'new' }]);
  });

  it.each<[string, z.ZodType, Row]>([
    ['trims, coerces and fills in', Item.extend({ name: z.string().trim(), on: z.coerce.date(), by: z.string().default('ann') }), { name: ' a ', on: 0 }],
    ['derives a field', Item.extend({ of: z.number() }).transform((row) => ({ ...row, twice: row.of * 2 })), { of: 2 }],
    ['parses a date', Item.extend({ on: z.iso.date().transform((on) => new Date(on)) }), { on: '2026-01-01' }],
  ])('a schema that %s is accepted', (_what, schema, row) => {
    const app = appWith(schema, (tx) => tx.item.put({ id: 'a', ...row }));
    expect(runOnce(app, { dev }).outcome).toEqual({ kind: 'applied' });
  });

  it.each<[string, Apply]>([
    ['note', (tx) => tx.item.insert({ id: 'b', note: 'typed' })],
    ['note', (tx) => tx.item.update('a', { note: 'typed' })],
    ['parts.count', (tx) => tx.item.put({ id: 'a', parts: [{ name: 'nut' }, { name: 'bolt', count: 2 }] })],
  ])('a write fails if the schema would drop %s, which it adds', (field, apply) => {
    const schema = Item.extend({ parts: z.object({ name: z.string() }).array().optional() });
    const execution = runOnce(appWith(schema, apply), { dev, items: [{ id: 'a' }] });
    expect(execution).toMatchObject(failedWith('bad-row'));
    expect(execution.outcome).toMatchObject({ detail: { message: expect.stringContaining(`would drop '${field}'`) } });
  });

  it('a page that is behind the data leaves that decision to the server', () => {
    const app = appWith(Item, (tx) => tx.item.put({ id: 'a', note: 'typed' }));
    expect(runOnce(app, { dev, isBehind: true }).outcome).toEqual({ kind: 'applied' });
  });

  it("a copy into another table fails for a field of the row's own schema, but not for one of another release", () => {
    const app = appWith(Item, (tx) => tx.archive.put({ ...tx.item.get('a') }), Item.omit({ title: true }));
    expect(runOnce(app, { dev, items: [{ id: 'a', title: 'Roof' }] })).toMatchObject(failedWith('bad-row'));
    expect(runOnce(app, { dev, items: [{ id: 'a', code: 7 }] }).outcome).toEqual({ kind: 'applied' });
  });
});
