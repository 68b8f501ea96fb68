/** Safe and unsafe edits of a small app, which can be written with any schema library. */
import { defineApp, mutation, table } from '@oxbow/sdk';
import type { AppDefinition } from '@oxbow/sdk/internal';
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { expect, test } from 'vitest';
import type * as Zod from 'zod';
import { uncheckedChanges } from '../../../packages/server/src/cli/check/advice.js';
import { compareReleases } from '../../../packages/server/src/releases/compare.js';
import { releaseIn, textOf } from '../../../packages/server/src/releases/release-file.js';
import { describeRelease, type Release } from '../../../packages/server/src/releases/release.js';

export const zodLibrary = (z: typeof Zod) => ({
  object: (fields: object): StandardSchemaV1 => z.object({ ...fields }),
  text: z.string(), optional: z.string().optional(), nullish: z.string().nullish(),
  withDefault: z.string().default(''), described: z.string().describe('The ID'),
  otherDefault: z.string().default('me'), lateDate: z.date().min(new Date(0)),
  max80: z.string().max(80), max100: z.string().max(100), max200: z.string().max(200),
  refined: z.string().max(100).refine((title) => title !== ''),
  transformed80: z.string().max(80).transform((title) => title.toLowerCase()),
  states: z.enum(['open', 'done']), onlyOpen: z.enum(['open']), date: z.date(),
  parts: z.array(z.object({ n: z.number().int() })), textParts: z.array(z.object({ n: z.string() })),
});

type Field = Exclude<keyof ReturnType<typeof zodLibrary>, 'object'>;
export type Library = Record<Field, unknown> & { object(fields: object): StandardSchemaV1 };
/** Null removes a field. */
type Fields = Readonly<Record<string, Field | null>>;

export interface Edit {
  readonly app?: Partial<Pick<AppDefinition, 'name' | 'version' | 'minVersion' | 'accept'>>;
  readonly row?: Fields;
  readonly args?: Fields;
  readonly tableName?: string;
  readonly table?: object;
  readonly mutationNames?: readonly string[];
  readonly mutation?: object;
}

const JOB: Fields = { id: 'text', title: 'max100', note: 'optional', state: 'states', parts: 'parts', due: 'date' };
const keep = <T>(value: T): T => value;

export function edited(library: Library, edit: Edit = {}): AppDefinition {
  const { tableName = 'job', mutationNames = ['save'] } = edit;
  // reason: no edit removes the ID.
  const schemaWith = (fields: Fields = {}) => library.object(Object.fromEntries(Object.entries({ ...JOB, ...fields })
    .flatMap(([name, field]) => (field === null ? [] : [[name, library[field]]])))) as StandardSchemaV1<{ id: string }>;
  const tables = { [tableName]: table({ schema: schemaWith(edit.row), key: 'id', migrate: { 2: keep<{ id: string }> }, ...edit.table }) };
  const save = mutation<typeof tables>()({ args: schemaWith(edit.args), apply() {}, ...edit.mutation });
  return defineApp({ name: 'jobs', version: 2, ...edit.app, tables, mutations: Object.fromEntries(mutationNames.map((name) => [name, save])) });
}

export const described = (app: AppDefinition): Release => describeRelease(app).release;
/** The release as it comes back from its file. */
export const recorded = (app: AppDefinition): Release => releaseIn(JSON.parse(textOf(described(app))));
export const problemsBetween = (was: AppDefinition, is: AppDefinition): string[] =>
  compareReleases(recorded(was), described(is)).map(({ problem }) => problem);

export const uncheckedBetween = (was: AppDefinition, is: AppDefinition): readonly string[] =>
  uncheckedChanges(recorded(was), described(is));

export const RAISED = { app: { version: 3 } };
export const STEP = { ...RAISED, table: { migrate: { 2: keep, 3: keep } } };
export const UPGRADE = { ...RAISED, mutation: { version: 2, upgrade: { 1: keep } } };
export const LOW_MIN_VERSION = { app: { version: 3, minVersion: 2 } };
export const RENAMED: Fields = { note: null, details: 'optional' };

const UNSAFE: readonly (readonly [string, Edit, ...problems: string[]])[] = [
  ['a required field', { row: { by: 'text' } }, "'job.by' is now required"],
  ['a field with a default', { row: { by: 'withDefault' } }, "'job.by' is now required"],
  ['a tighter limit', { row: { title: 'max80' } }, "'job.title' now has the maxLength 80 instead of 100"],
  ['another key', { table: { key: 'title' } }, "changed from 'id' to 'title'"],
  ['a renamed optional field', { row: RENAMED }, "'job.note' is gone"],
  ['a renamed table', { tableName: 'task' }, "table 'job' is gone"],
  ['a removed value', { row: { state: 'onlyOpen' } }, `'job.state' no longer allows "done"`],
  ['another type of a nested field', { row: { parts: 'textParts' } }, "'job.parts[].n' changed from integer to string"],
  ['a renamed mutation', { ...RAISED, mutationNames: ['store'] }, "mutation 'save' is gone"],
  ['a required argument', { ...RAISED, args: { by: 'text' } }, "'by' of the mutation 'save' is now required"],
  ['an optional argument in the same version', { args: { by: 'optional' } }, "'by' of the mutation 'save' is new, but"],
  ['a missing upgrade', { ...RAISED, mutation: { version: 2 } }, "'save' has no `upgrade` from version 1"],
  ['a removed step', { table: { migrate: {} }, app: { minVersion: 2 } }, "step 2 of the table 'job' is gone"],
  ['a new mutation in the same version', { mutationNames: ['save', 'close'] }, "'close' is new, but"],
  ['a date that becomes a string', { row: { due: 'text' } }, "'job.due' changed from Date to string"],
  ['a tighter limit before a transform', { row: { title: 'transformed80' } }, 'maxLength 80'],
  ['a renamed optional argument', { ...RAISED, args: RENAMED }, "'note' of the mutation 'save' is gone"],
  ['an upgrade in the same version', { ...UPGRADE, app: {} }, "'save' has a new version, but"],
  ['a rename with a low minVersion', { ...STEP, ...LOW_MIN_VERSION, row: RENAMED }, "changes 'job.note', but `minVersion` is below 3"],
  ['a step and an upgrade with a low minVersion', { ...STEP, ...UPGRADE, ...LOW_MIN_VERSION }, "of 'save', but `minVersion` is below 3"],
  ['a renamed app', { app: { name: 'tasks' } }, "from 'jobs' to 'tasks'"],
];

export const SAFE: Readonly<Record<string, Edit>> = {
  'an unchanged app': {},
  'an index': { table: { indexes: { byTitle: ['title'] } } },
  'an optional field': { row: { by: 'optional' } },
  'a description': { row: { id: 'described' } },
  'a wider limit': { row: { title: 'max200' } },
  'a nullable field': { row: { note: 'nullish' } },
  'an optional argument': { ...RAISED, args: { by: 'optional' } },
  'a new mutation': { ...RAISED, mutationNames: ['save', 'close'] },
  'a field with its step': { ...STEP, row: { by: 'text' } },
  'an argument with its upgrade': { ...UPGRADE, args: { by: 'text' } },
  'an argument with a default': { ...RAISED, args: { by: 'withDefault' } },
  'a rename with both steps': { ...STEP, ...UPGRADE, row: RENAMED, args: RENAMED },
};

export function testEdits(library: Library): void {
  test.for(UNSAFE)('refuses %s', ([, edit, ...problems]) => {
    expect(problemsBetween(edited(library), edited(library, edit))).toEqual(problems.map((text) => expect.stringContaining(text)));
  });

  test.each(Object.entries(SAFE))('passes %s', (_name, edit) => {
    expect(describeRelease(edited(library, edit)).gaps).toEqual([]);
    expect(problemsBetween(edited(library), edited(library, edit))).toEqual([]);
  });

  test.each<[Field, string]>([['refined', 'refinement'], ['lateDate', 'limits']])('names the rule that it cannot compare in a field that is %s', (field, rule) => {
    const name = field === 'refined' ? 'title' : 'due';
    const app = edited(library, { row: { [name]: field }, args: { [name]: field } });
    expect(problemsBetween(edited(library), app)).toEqual([]);
    expect(describeRelease(app).gaps).toEqual([
      `The argument '${name}' of the mutation 'save': its ${rule} can't be compared.`,
      `The field 'job.${name}': its ${rule} can't be compared.`,
    ]);
  });

  test('names a default that has changed, and no other', () => {
    const was = edited(library, { args: { by: 'withDefault' } });
    expect(uncheckedBetween(was, was)).toEqual([]);
    expect(uncheckedBetween(was, edited(library, { args: { by: 'otherDefault' } })))
      .toEqual([expect.stringContaining("'by' of the mutation 'save': its default is now 'me' instead of ''")]);
  });
}

/** An app whose rows and arguments have one field with this schema. */
export const appWith = (library: Library, field: unknown, version = 2): AppDefinition =>
  edited({ ...library, max100: field }, { app: { version } });
