/**
 * The comparison behind `oxbow check`, with Zod. libraries.long.test.ts has the other libraries.
 */
import { caseless, defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import * as mini from 'zod/mini';
import { z as zod3 } from 'zod/v3';
import { base } from '../../../packages/create-oxbow/template/src/app/base.js';
import { rollbackAdvice } from '../../../packages/server/src/cli/check/advice.js';
import { canonicalSchema } from '../../../packages/server/src/releases/canonical-schema.js';
import { describeRows } from '../../../packages/server/src/releases/describe-schema.js';
import { narrowings } from '../../../packages/server/src/releases/narrowings.js';
import { unrecordedParts } from '../../../packages/server/src/releases/release-file.js';
import { describeRelease } from '../../../packages/server/src/releases/release.js';
import { runs } from '../../chance.js';
import {
  appWith, described, edited, problemsBetween, RAISED, recorded, STEP, testEdits, uncheckedBetween, UPGRADE, zodLibrary,
  type Edit,
} from './edits.js';

const zod = zodLibrary(z);

describe('the comparison', () => {
  testEdits(zod);

  test.each<[string, Edit, Edit]>([
    ["app's version went down", RAISED, {}],
    ['`minVersion` went down', {}, { app: { minVersion: 1 } }],
    ["mutation 'save' went down", UPGRADE, RAISED],
    ['no `upgrade` from version 1', UPGRADE, { ...RAISED, mutation: { version: 2 } }],
    ['version 3 is already released', RAISED, STEP],
    ['changed from undefined to object', { mutation: { args: undefined } }, RAISED],
  ])('reports "%s"', (problem, was, is) => {
    expect(problemsBetween(edited(zod, was), edited(zod, is))).toEqual([expect.stringContaining(problem)]);
  });

  test('reports a new function in constraints, but no constraint that is dropped, renamed or on a new table', () => {
    type Job = { id: string; title: string };
    const jobs = (name: string) => table<Job>({ key: 'id', indexes: { [name]: ['title'] }, unique: [name] });
    const appOf = (tables: Record<string, ReturnType<typeof jobs>>, constraints = {}) =>
      defineApp({ name: 'jobs', version: 1, tables, constraints, mutations: {} });
    const was = appOf({ job: jobs('byTitle') });
    expect(problemsBetween(was, appOf({ job: jobs('byTitle') }, { job: () => true })))
      .toEqual([expect.stringContaining('a function in `constraints`')]);
    expect(problemsBetween(was, appOf({ job: jobs('byName'), task: jobs('byTitle') }))).toEqual([]);
    expect(problemsBetween(was, appOf({ job: table<Job>({ key: 'id' }) }))).toEqual([]);
  });

  test('reports a unique index that begins to ignore case or stops exempting rows, but not the reverse', () => {
    type Job = { id: string; title: string; isRemoved: boolean };
    const appOf = (ignoresCase: boolean, exemption: { unless?: 'isRemoved' } = {}) => {
      const indexes = { byTitle: [ignoresCase ? caseless('title') : 'title'] } as const;
      const job = table<Job>({ key: 'id', indexes, unique: [{ index: 'byTitle', ...exemption }] });
      return defineApp({ name: 'jobs', version: 1, tables: { job }, mutations: {} });
    };
    const loose = appOf(false, { unless: 'isRemoved' });
    expect(problemsBetween(appOf(false), appOf(true))).toEqual([expect.stringContaining("'unique:caseless(title)'")]);
    expect(problemsBetween(loose, appOf(false))).toEqual([expect.stringContaining("'unique:title'")]);
    expect(problemsBetween(appOf(true), loose)).toEqual([]);
    expect(problemsBetween(loose, loose)).toEqual([]);
  });

  test('lets a mutation without arguments get optional ones', () => {
    const is = edited(zod, { ...RAISED, mutation: { args: z.object({ a: z.string() }).optional() } });
    expect(problemsBetween(edited(zod, { mutation: { args: undefined } }), is)).toEqual([]);
  });

  test.each<[Edit, RegExp]>([
    [{ table: { indexes: { byTitle: ['title'] } } }, /^This release can be rolled back\.$/],
    [{ row: { by: 'optional' } }, /^Rolling this release back can lose the values of 'job.by'\..*`put`/],
    [{ row: { note: 'nullish' } }, /can be rolled back.*values in 'job.note'/],
    [UPGRADE, /can be rolled back.*calls of 'save' would then wait/],
    [STEP, /can't be rolled back, because it migrates 'job'/],
  ])('says whether %j can be rolled back', (edit, advice) => {
    expect(rollbackAdvice(recorded(edited(zod)), described(edited(zod, edit)))).toMatch(advice);
  });

  test('names each schema that it cannot describe', () => {
    const app = defineApp({
      name: 'jobs', version: 1,
      tables: { job: table<{ id: string }>()({ key: 'id' }), tag: table({ schema: z.object({ id: z.string(), more: z.unknown() }), key: 'id' }) },
      mutations: { one: mutation({ args: unchecked<string>(), apply() {} }), two: mutation({ args: mini.string(), apply() {} }) },
    });
    const gaps = [/'one'.*`unchecked`/, /'two'.*zod\/mini/, /'job': it has no schema/, /'tag.more'/];
    expect(describeRelease(app).gaps).toEqual(gaps.map((gap) => expect.stringMatching(gap)));
    expect(uncheckedBetween(app, edited(zod))).toEqual([expect.stringContaining("table 'job'")]);
  });

  test('names a new field inside a list, which a rollback would lose', () => {
    const wider = { ...zod, textParts: z.array(z.object({ n: z.int(), unit: z.string().optional() })) };
    const advice = (edit: Edit) => rollbackAdvice(recorded(edited(zod)), described(edited(wider, { ...RAISED, ...edit })));
    expect(advice({ row: { parts: 'textParts' }, args: { parts: 'textParts' } }))
      .toMatch(/^Rolling this release back can lose the values of 'job.parts\[].unit', 'parts\[].unit' in the mutation 'save'\./);
    expect(advice({ args: { parts: 'textParts' } })).not.toContain('can be rolled back');
    expect(advice({ row: { by: 'optional' }, args: { by: 'optional' } })).not.toContain('can be rolled back');
    expect(advice({ args: { by: 'optional' } })).toContain('can be rolled back');
  });

  test('lists every change that a new step or upgrade must cover', () => {
    const fields = { by: 'text', note: null } as const;
    const [step, upgrade, ...others] = uncheckedBetween(edited(zod), edited(zod, { ...STEP, ...UPGRADE, row: fields, args: fields }));
    expect(step).toMatch(/step of the table 'job' must cover.*'job.note' is gone.*'job.by' is now required/s);
    expect(upgrade).toMatch(/`upgrade` of the mutation 'save' must cover.*'note' .* is gone.*'by' .* is now required/s);
    expect(others).toEqual([]);
  });

  const filled = z.string().refine((text) => text !== '');
  test.each<[z.ZodType, ...string[]]>([
    [z.string().pipe(z.string().max(10)), "title': its transform or pipe"],
    [z.preprocess(String, z.string()), "title': its transform or pipe"],
    [z.bigint().min(0n).optional(), "title': its limits"],
    [z.object({ a: filled, b: filled.max(3).nullable().array() }), "title.a': its refinement", "title.b[]': its refinement"],
    [z.object({ a: z.string() }).superRefine(() => undefined), "title': its refinement"],
    [z.string().trim().max(3)],
  ])('names the rules that it cannot compare: %#', (field, ...gaps) => {
    expect(describeRelease(appWith(zod, field)).gaps.filter((gap) => gap.startsWith('The field')))
      .toEqual(gaps.map((gap) => expect.stringContaining(gap)));
  });

  test('does not take a computed default for a changed one', () => {
    const app = appWith(zod, z.object({ id: z.string().default(() => crypto.randomUUID()), at: z.date().default(() => new Date()) }));
    expect(uncheckedBetween(app, app)).toEqual([]);
  });

  test('says which version of Zod it needs', () => {
    const app = defineApp({ name: 'jobs', version: 1, tables: {}, mutations: { one: mutation({ args: zod3.string(), apply() {} }) } });
    expect(describeRelease(app).gaps).toEqual([expect.stringContaining('comes from Zod 3, but Zod 4.2 or later is needed')]);
  });

  test('refuses to describe a schema that doubles with each of many levels', () => {
    const doubled = (levels: number): z.ZodType => {
      const inner = levels === 0 ? z.string() : doubled(levels - 1).optional();
      return z.object({ left: inner, right: inner });
    };
    expect(describeRelease(appWith(zod, doubled(6))).gaps).toEqual([]);
    expect(describeRelease(appWith(zod, doubled(18))).gaps).toEqual(Array(2).fill(expect.stringContaining('more than 10,000 parts')));
  });

  test("is silent when Oxbow's own tables and mutations appear, but not when they go", () => {
    const was = defineApp({ name: base.name, version: 1, tables: {}, mutations: {} });
    // The starter's own parts are not Oxbow's.
    const { setMemberName: _, createShareLink: _create, revokeShareLink: _revoke, ...mutations } = base.mutations;
    const { shareLink: _links, ...tables } = base.tables;
    const is = defineApp({ name: base.name, version: 1, files: base.files, tables, mutations });
    expect([...problemsBetween(was, is), ...describeRelease(is).gaps, ...unrecordedParts(recorded(was), described(is))]).toEqual([]);
    expect(problemsBetween(is, was)).toContain("The table 'member' is gone.");
  });
});

const treeOf = (label: z.ZodType): z.ZodType => {
  const tree: z.ZodType = z.object({ label, children: z.array(z.lazy(() => tree)) });
  return tree;
};
const [circle, square] = [z.object({ kind: z.literal('circle'), r: z.number() }), z.object({ kind: z.literal('square'), side: z.number() })];

test.each<[string, z.ZodType, z.ZodType]>([
  ['changed from null or string to string', z.string().nullable(), z.string()],
  ['changed from Date or null to Date', z.date().nullable(), z.date()],
  ['exclusiveMinimum 0', z.number().min(0), z.number().positive()],
  ['format "email"', z.string(), z.email()],
  ['offset: false', z.iso.datetime({ offset: true }), z.iso.datetime()],
  ['pattern "^a"', z.email(), z.email().regex(/^a/)],
  ['objects whose kind is "square"', z.discriminatedUnion('kind', [circle, square]), circle],
  ["title.side'", z.union([circle, square]), z.union([square.extend({ side: z.int() }), circle])],
  ["title.label'", treeOf(z.number()), treeOf(z.int())],
  ["title.*'", z.record(z.string(), z.number()), z.record(z.string(), z.int())],
  ["title[1]'", z.tuple([z.string(), z.number()]), z.tuple([z.string(), z.int()])],
  ["title.toString'", z.object({ toString: z.string().optional() }), z.object({})],
  ['no longer keeps fields', circle.loose(), circle],
])('a narrower field is reported as "%s", and the wider one passes', (problem, wide, narrow) => {
  expect(problemsBetween(appWith(zod, wide), appWith(zod, narrow, 3))).toEqual(Array(2).fill(expect.stringContaining(problem)));
  expect(problemsBetween(appWith(zod, narrow), appWith(zod, wide, 3))).toEqual([]);
});

test('whenever a change of a random schema passes, Zod keeps each old value as it is', async () => {
  const leaves = [
    z.string(), z.string().max(1), z.string().min(1), z.enum(['a']), z.enum(['a', 'bb']), z.number(), z.int(),
    z.int().positive(), z.number().min(1), z.number().lt(1), z.literal(1), z.boolean(), z.literal(true), z.date(),
  ];
  const wrappers: ((inner: z.ZodType) => z.ZodType)[] = [
    (inner) => inner, (inner) => inner.nullable(), (inner) => inner.or(z.int()), (inner) => z.array(inner),
    (inner) => z.array(inner).max(1), (inner) => z.tuple([inner]), (a) => z.object({ a }), (a) => z.object({ a }).partial(),
    (a) => z.object({ a, b: a.optional() }), (inner) => z.record(z.string(), inner),
  ];
  const nest = (values: unknown[]): unknown[] => [[], {}, ...values.flatMap((a) => [a, [a], [a, a], { a }, { a, b: a }, { c: a }])];
  const values = nest(nest(['', 'a', 'bb', 'c', 0, 0.5, 1, 2, true, false, null, new Date(0)]));
  const pairOf = <T>(all: T[]) => fc.tuple(fc.constantFrom(...all), fc.option(fc.constantFrom(...all), { freq: 2 }))
    .map(([was, is]) => [was, is ?? was] as const);
  await fc.assert(fc.property(pairOf(wrappers), pairOf(wrappers), pairOf(leaves), (outer, inner, leaf) => {
    const [was, is] = [outer[0](inner[0](leaf[0])), outer[1](inner[1](leaf[1]))];
    expect(narrowings(describeRows(was), describeRows(was))).toEqual([]);
    fc.pre(narrowings(describeRows(was), describeRows(is)).length === 0);
    const stored = values.map((value) => was.safeParse(value)).filter(({ success }) => success).map(({ data }) => data);
    expect(stored.map((value) => is.safeParse(value).data)).toEqual(stored);
  }), { numRuns: runs(500) });
});

test('any JSON in the place of a schema can be read and compared', async () => {
  const keyword = fc.constantFrom('$ref', '$defs', 'a', 'type', 'enum', 'const', 'anyOf', 'allOf', 'not', 'items',
    'prefixItems', 'properties', 'required', 'additionalProperties', 'propertyNames', 'maximum', 'pattern', '__proto__');
  const { object } = fc.letrec<{ object: Record<string, unknown>; value: unknown }>((tie) => ({
    object: fc.dictionary(keyword, tie('value'), { maxKeys: 5 }),
    value: fc.oneof({ maxDepth: 4 }, fc.constantFrom('#', '#/$defs/a', 'object', 'array', 1, null, true, false), tie('object'), fc.array(tie('value'), { maxLength: 3 })),
  }));
  await fc.assert(fc.property(object, object, (was, is) => {
    expect(() => narrowings(canonicalSchema(was), canonicalSchema(is))).not.toThrow();
  }), { numRuns: runs(3_000) });
});
