import { caseless, defineApp, each, mutation, table, unchecked, words } from '@oxbow/sdk';
import type { AnySchema } from '@oxbow/sdk/internal';
import { describe, expect, it } from 'vitest';
import * as z from 'zod';
import { fuzz, testServer } from '../app-tests/index.js';
import { createServer } from './create-server.js';
import { mustHaveSoundSchemas } from './schema-mistakes.js';

const id = z.string();
const done = z.boolean().default(false);
const Job = z.object({ id, done, due: z.date().optional() });

const appWithArgs = (args: AnySchema, more: object = {}) => defineApp({
  name: 'test', version: 1, tables: {},
  mutations: { edit: mutation({ args, apply: () => undefined, ...more }) },
});
const refusal = (text: string): Error =>
  expect.objectContaining({ code: 'bad-app', message: expect.stringContaining(text) });

function treeOf(field: z.ZodType): z.ZodType {
  const Tree: z.ZodType = z.object({ done: field, children: z.array(z.lazy(() => Tree)) });
  return Tree;
}

describe('an optional argument with a default', () => {
  it.each<[string, string, AnySchema]>([
    ['at the top', 'done', Job.partial()],
    ['in a nested object', 'patch.done', z.object({ id, patch: Job.partial() })],
    ['in a list', 'patches.done', z.object({ patches: z.array(Job.partial()) })],
    ['in a record', 'done', z.record(id, Job.partial())],
    ['in a union', 'done', z.union([z.object({ id }), Job.partial()])],
    ['in a recursive schema', 'done', treeOf(done.optional())],
    ['before a transform', 'done', Job.partial().transform((patch) => patch)],
    ['at the end of a pipe', 'done', z.any().pipe(Job.partial())],
    ['under a refinement', 'done', Job.partial().refine((patch) => patch.id !== undefined)],
    ['with nullish()', 'done', z.object({ done: done.nullish() })],
    ['with prefault()', 'done', z.object({ done: z.boolean().prefault(false) }).partial()],
    ['if the default is null', 'done', z.object({ done: id.nullable().default(null) }).partial()],
  ])('is refused %s', (_where, field, args) => {
    expect(() => mustHaveSoundSchemas(appWithArgs(args)))
      .toThrow(refusal(`The argument '${field}' of mutation 'edit' is optional but has a default`));
  });

  it('is refused by the server and the test helpers', async () => {
    const app = appWithArgs(Job.partial());
    const refused = refusal("'done'");
    expect(() => createServer({ app, data: 'unused', auth: { devAuth: true } })).toThrow(refused);
    await expect(testServer({ app, rights: () => ({}) })).rejects.toThrow(refused);
    await expect(fuzz({ app, spaces: {}, invariant: () => true })).rejects.toThrow(refused);
  });
});

describe('the arguments of a mutation may have', () => {
  it.each<[string, AnySchema]>([
    ['a plain default', Job],
    ['a default around optional()', z.object({ done: z.boolean().optional().default(false) })],
    ['a default inside an optional object', z.object({ job: Job }).partial()],
    ['a default in a recursive schema', treeOf(done)],
    ['a default that is required again', Job.partial().required()],
    ['partial() without defaults', Job.omit({ done: true }).partial()],
    ['a default that only documents', z.object({ n: z.number().meta({ default: 1 }) }).partial()],
    ['catch() under partial()', z.object({ n: z.number().catch(0) }).partial()],
    ['a field with the name default', z.object({ properties: z.object({ default: id }) }).partial()],
    ['no JSON Schema', unchecked()],
  ])('%s', (_what, args) => {
    expect(() => mustHaveSoundSchemas(appWithArgs(args))).not.toThrow();
  });

  it('had the mistake in an older version', () => {
    const older = { version: 2, upgrade: { 1: (args: object) => args }, olderArgs: { 1: Job.partial() } };
    expect(() => mustHaveSoundSchemas(appWithArgs(Job, older))).not.toThrow();
  });
});

describe('a key or an index', () => {
  const check = (options: object) => (): void => mustHaveSoundSchemas(defineApp({
    name: 'test', version: 1, mutations: {},
    tables: { job: table({ schema: Job, key: 'id', ...options }) },
  }));
  const Either = z.union([Job, z.object({ id, mail: id })]);

  it.each([
    [{ key: 'ID' }, "The key of table 'job' names the field 'ID', which its schema lacks"],
    [{ indexes: { byDue: ['done', 'dew'] } }, "The index 'byDue' of table 'job' names the field 'dew'"],
    [{ indexes: { byTag: [each('tags')] } }, "The index 'byTag' of table 'job' names the field 'tags'"],
    [{ indexes: { text: [words('title')] } }, "The index 'text' of table 'job' names the field 'title'"],
    [{ indexes: { byName: [caseless('name')] } }, "The index 'byName' of table 'job' names the field 'name'"],
    [{ indexes: { byDue: ['due'] }, unique: [{ index: 'byDue', unless: 'isGone' }] }, "The `unless` of the index 'byDue' of table 'job' names the field 'isGone'"],
    [{ schema: Either, indexes: { byMail: ['email'] } }, 'one of its fields: id, done, due, mail.'],
  ])('is refused for a field that the schema lacks (%#)', (options, message) => {
    expect(check(options)).toThrow(refusal(message));
  });

  it.each<[string, AnySchema]>([
    ['only one variant has', Either],
    ['one side of an intersection has', Job.and(z.object({ mail: id }))],
    ['a loose schema keeps', Job.loose()],
    ['a transform adds', Job.transform((job) => ({ ...job, mail: job.id }))],
    ['an unchecked schema may have', unchecked()],
  ])('may name a field that %s', (_what, schema) => {
    expect(check({ schema, indexes: { byMail: ['mail'] } })).not.toThrow();
  });
});
