/** `oxbow check` with the other schema libraries, and across an update of Zod. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { defineApp, mutation, table } from '@oxbow/sdk';
import type { Row } from '@oxbow/sdk/internal';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { rowToStore, Sources } from '../../../packages/sdk/src/model/rows/stored-values.js';
import { unrecordedParts } from '../../../packages/server/src/releases/release-file.js';
import { describeRelease } from '../../../packages/server/src/releases/release.js';
import { mustHaveSoundSchemas } from '../../../packages/server/src/host/schema-mistakes.js';
import { fetchedPackages } from '../install/fetched-packages.js';
import { appWith, described, problemsBetween, recorded, testEdits, zodLibrary } from './edits.js';

const load = createRequire(fetchedPackages(join(import.meta.dirname, '../../../.tmp/schema-libraries'), {
  arktype: '3.0.11', valibot: '1.6.0', '@valibot/to-json-schema': '1.8.1', zod: '4.2.0',
}));
const lowercase = (title: string): string => title.toLowerCase();
const isFilled = (title: string): boolean => title !== '';

describe('with ArkType, the comparison', () => {
  const { type } = load('arktype');
  testEdits({
    object: type,
    text: 'string', optional: 'string?', nullish: '(string | null)?',
    withDefault: "string = ''", described: type('string').describe('The ID'),
    otherDefault: "string = 'me'", lateDate: type('Date').atOrAfter(new Date(0)),
    max80: 'string <= 80', max100: 'string <= 100', max200: 'string <= 200',
    refined: type('string <= 100').narrow(isFilled), transformed80: type('string <= 80').pipe(lowercase),
    states: "'open' | 'done'", onlyOpen: "'open'", date: 'Date',
    parts: type({ n: 'number.integer' }).array(), textParts: type({ n: 'string' }).array(),
  });
});

describe('with Valibot, the comparison', () => {
  const v = load('valibot');
  const text = (...actions: unknown[]): unknown => v.pipe(v.string(), ...actions);
  testEdits({
    object: (fields) => load('@valibot/to-json-schema').toStandardJsonSchema(v.object(fields)),
    text: v.string(), optional: v.optional(v.string()), nullish: v.nullish(v.string()),
    withDefault: v.optional(v.string(), ''), described: text(v.description('The ID')),
    otherDefault: v.optional(v.string(), 'me'), lateDate: v.pipe(v.date(), v.minValue(new Date(0))),
    max80: text(v.maxLength(80)), max100: text(v.maxLength(100)), max200: text(v.maxLength(200)),
    refined: text(v.maxLength(100), v.check(isFilled)), transformed80: text(v.maxLength(80), v.transform(lowercase)),
    states: v.picklist(['open', 'done']), onlyOpen: v.picklist(['open']), date: v.date(),
    parts: v.array(v.object({ n: v.pipe(v.number(), v.integer()) })), textParts: v.array(v.object({ n: v.string() })),
  });
});

describe('the search for mistakes in schemas', () => {
  const { type } = load('arktype');
  const v = load('valibot');
  const { toStandardJsonSchema } = load('@valibot/to-json-schema');
  const old: typeof z = load('zod').z;
  const withArgs = (args: z.ZodType) => (): void => mustHaveSoundSchemas(defineApp({
    name: 'a', version: 1, tables: {}, mutations: { edit: mutation({ args, apply: () => undefined }) },
  }));
  const withIndex = (schema: z.ZodType<{ id: string; mail: string }>) => (): void => mustHaveSoundSchemas(defineApp({
    name: 'a', version: 1, mutations: {}, tables: { member: table({ schema, key: 'id', indexes: { byMail: ['mail'] } }) },
  }));

  test('refuses partial() over a default in Zod 4.2', () => {
    const Job = old.object({ done: old.boolean().default(false) });
    expect(withArgs(Job.partial())).toThrow("'done'");
    expect(withArgs(Job)).not.toThrow();
  });

  test('accepts the defaults of ArkType and Valibot', () => {
    const Job = v.object({ done: v.optional(v.boolean(), false) });
    expect(withArgs(toStandardJsonSchema(Job))).not.toThrow();
    expect(withArgs(toStandardJsonSchema(v.partial(Job)))).not.toThrow();
    expect(withArgs(type({ done: 'boolean = false' }))).not.toThrow();
  });

  test('refuses an index only if the schema can have no such field', () => {
    const Strict = v.strictObject({ id: v.string(), at: v.date() });
    const Closed = type({ '+': 'reject', id: 'string', at: 'Date' });
    const addMail = (row: object): object => ({ ...row, mail: '' });
    expect(withIndex(toStandardJsonSchema(Strict))).toThrow("'mail'");
    expect(withIndex(Closed)).toThrow("'mail'");
    expect(withIndex(toStandardJsonSchema(v.pipe(Strict, v.transform(addMail))))).not.toThrow();
    expect(withIndex(Closed.pipe(addMail))).not.toThrow();
    expect(withIndex(type({ id: 'string' }))).not.toThrow();
  });
});

const FIELDS: Readonly<Record<string, (zod: typeof z) => z.ZodType>> = {
  formats: (zod) => zod.object({
    a: zod.email(), b: zod.iso.datetime(), c: zod.uuid(), d: zod.url(), e: zod.string().email().regex(/x/).nullable(),
    f: zod.iso.date(), g: zod.string().startsWith('a'), h: zod.base64(), i: zod.ulid(), j: zod.hostname(), k: zod.hex(),
  }),
  numbers: (zod) => zod.object({ a: zod.int().positive(), b: zod.number().min(0).multipleOf(5), c: zod.int32() }),
  unions: (zod) => zod.union([zod.string().nullable(), zod.number(), zod.literal([true, 3]), zod.date().nullable()]),
  tuples: (zod) => zod.tuple([zod.string(), zod.number().optional()]),
  records: (zod) => zod.record(zod.enum(['a', 'b']), zod.partialRecord(zod.enum(['c']), zod.record(zod.string(), zod.bigint()))),
  intersections: (zod) => zod.object({ a: zod.string() }).and(zod.object({ b: zod.instanceof(Uint8Array) })),
  defaults: (zod) => zod.object({ a: zod.date().default(() => new Date()), b: zod.string().catch(''), c: zod.string().prefault('') }),
  recursion: (zod) => zod.json(),
};

test.each(Object.entries(FIELDS))('an update from Zod 4.2 changes nothing for %s', (_name, fieldOf) => {
  const old: typeof z = load('zod').z;
  expect(old.core.version.minor).toBeLessThan(z.core.version.minor);
  const [was, is] = [appWith(zodLibrary(old), fieldOf(old)), appWith(zodLibrary(z), fieldOf(z))];
  expect(describeRelease(is).gaps).toEqual([]);
  expect(problemsBetween(was, is)).toEqual([]);
  expect(unrecordedParts(recorded(was), described(is))).toEqual([]);
});

describe('with Zod 4.2, the comparison', () => testEdits(zodLibrary(load('zod').z)));

test.each([
  ['Valibot', (v = load('valibot')) => v.strictObject({
    title: v.pipe(v.string(), v.startsWith('R')), state: v.picklist(['open', 'done']), note: v.optional(v.string()),
  })],
  ['ArkType', ({ type } = load('arktype')) => type({ '+': 'reject', title: /^R/, state: "'open' | 'done'", note: 'string?' })],
  ['Zod 3', ({ z: old } = load('zod/v3')) => old.object({
    title: old.string().startsWith('R'), state: old.enum(['open', 'done']), note: old.string().optional(),
  }).strict()],
])('a strict schema of %s excuses the untouched fields and enum values of a newer release, and nothing else', (_, schemaOf) => {
  const schema = schemaOf();
  const row = { title: 'Roof', state: 'dropped', code: 7, tags: ['x'] };
  const written = (old: Row, patch: Row) => rowToStore(new Sources(schema, old), { input: { ...old, ...patch }, edit: { old, patch } });
  expect(written(row, { title: 'Rail' })).toEqual({ ...row, title: 'Rail' });
  for (const patch of [{ isAdmin: true }, { state: 'nonsense' }, { title: 'Wall' }]) expect(written(row, patch)).toBeUndefined();
  for (const odd of [{ note: null }, { title: 'Wall' }]) expect(written({ ...row, ...odd }, { state: 'done' })).toBeUndefined();
});

test.each([
  ['Valibot', (v = load('valibot')) => v.object({
    title: v.string(),
    name: v.pipe(v.string(), v.minLength(3), v.trim()),
    phone: v.undefinedable(v.string()),
    due: v.pipe(v.string(), v.isoDate(), v.transform((text: string) => new Date(text))),
  })],
  ['ArkType', ({ type } = load('arktype')) => type({
    title: 'string', name: 'string.trim', phone: 'string | undefined', due: 'string.date.parse',
  })],
])('a schema of %s lets an edit keep the values that it has produced', (_, schemaOf) => {
  const old = { title: 'Roof', name: 'Al', due: new Date('2026-03-01') };
  const patch = { title: 'Wall' };
  const input = { ...old, ...patch };
  expect(rowToStore(new Sources(schemaOf(), old), { input, edit: { old, patch } })).toEqual(input);
});
