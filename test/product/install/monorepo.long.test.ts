/**
 * Compiles apps with `declaration: true` in a pnpm monorepo, against the packed SDK. There, a
 * declaration can only name the types that the SDK's entries export.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { buildMonorepo, installMonorepo, tsc } from '../../shared/bench/type-checking/installed.js';
import { packageOf, type Files, type Versions } from '../../shared/bench/type-checking/monorepo.js';
import { exampleFilesOf } from '../docs/app-guides.js';
import { INSTALL_MS, root, Workbench } from './programs.js';

const COMPILERS = ['typescript', 'typescript-7'] as const;

/** Exports what the generated app doesn't, all without type annotations. */
const INFERRED = `
import { defineApp, each, mutation, table, unchecked, withServerRules, words, type MutationOptions, type Tx } from '@oxbow/sdk';
import { coordination, report } from '@oxbow/sdk/backend';
import { mirrored } from '@oxbow/sdk/mirror';
import { query } from '@oxbow/sdk/queries';
import { textMutation, textTable } from '@oxbow/sdk/text';
import { defineInvitations, invitationTable } from '@oxbow/sdk/workspaces';

export const note = table<{ id: string; text: string; tags: string[] }>()({
  key: 'id', indexes: { byText: [words('text')], byTag: [each('tags')] },
});
export const sql = mirrored({ product: table<{ id: number }>({ key: 'id' }) });
export const links = defineInvitations({ roles: { admin: 'manage' }, join: () => undefined });
export const own = { note, body: textTable(), invitation: invitationTable<'admin'>() };
export const ready = { ...coordination.tables, ...sql.tables };
type Own = typeof own;
type Ready = typeof ready;
export interface Tables extends Own, Ready {}
export const tables: Tables = { ...own, ...ready };

export const defineQuery = query<Tables>();
export const defineReport = report<Tables>();
export const defineText = textMutation<Tables>();
export const searchable = (tx: Tx<Tables>) => tx.note.index('byText');
export const inJobs = (tx: Tx<Tables>) => tx.in('jobs');
export const checkOf = <S>(options: MutationOptions<Tables, S>) => options.check;
export const remove = mutation<Tables>()({ args: unchecked<string>(), apply: (tx, id) => tx.note.delete(id) });
export const app = defineApp({
  name: 'notes', version: 1, needsServerRules: true, tables, presence: unchecked<{ x: number }>(),
  mutations: { ...coordination.mutations, ...sql.mutations, ...links.mutations, remove },
  queries: { notes: defineQuery({ run: (tx) => tx.note.all() }) },
  reports: { count: defineReport({ map: (tx, _args, emit) => emit('notes', tx.note.all().length), reduce: (a, b) => a + b }) },
});
export default withServerRules(app, { remove: { authorize: () => false } });`;

const MISTAKES = `
import { mutation, table, unchecked } from '@oxbow/sdk';
const schema = unchecked<{ id: string; title: string }>();
const job = table({ schema, key: 'id' });
const define = mutation<{ job: typeof job }>();
table({ schema, key: 'id', indexes: { byTitle: ['titel'] } });
define({ apply: async (tx) => tx.job.delete('a') });
define({ check: (tx) => tx.job.get('a'), apply() {} });`;

/** The package that docs/build/large-apps.md prints, and one that uses it as the page says. */
function guide({ sdk, zod }: Versions): Files {
  const [manifest = '', config = '', ofUser = ''] = [...readFileSync(join(root, 'docs/build/large-apps.md'), 'utf8')
    .matchAll(/```json\n(.*?)```/gs)].map(([, json]) => json);
  const user = packageOf('user', { '@oxbow/sdk': sdk, '@bookings/app': 'workspace:*' }, []);
  return {
    ...Object.fromEntries(exampleFilesOf('build/large-apps').map(({ name, code }) => [`packages/guide/src/${name}`, code])),
    'packages/guide/package.json': JSON.stringify({ ...JSON.parse(manifest) as object, dependencies: { '@oxbow/sdk': sdk, zod } }),
    'packages/guide/tsconfig.json': config,
    ...user,
    'packages/user/tsconfig.json': ofUser.replace('../app', '../guide').replace('{', '{ "extends": "./base.json",'),
    'packages/user/base.json': user['packages/user/tsconfig.json'] ?? '',
    'packages/user/src/index.ts': `
      import { memory, openReplica } from '@oxbow/sdk';
      import app from '@bookings/app';
      export const replica = await openReplica({ app, user: 'ann', storage: memory() });
      export const team = await replica.open('team');
      for (const id of ['a', 'b']) console.log(team.mutate.book({ id, title: 'Hall' }).outcome.kind);
      await replica.close();`,
  };
}

const bench = new Workbench();
let folder = '';
beforeAll(async () => {
  folder = await installMonorepo(bench, (versions) => ({
    ...guide(versions),
    ...packageOf('inferred', { '@oxbow/sdk': versions.sdk }, []), 'packages/inferred/src/index.ts': INFERRED,
    ...packageOf('mistakes', { '@oxbow/sdk': versions.sdk }, []), 'packages/mistakes/src/index.ts': MISTAKES,
  }));
}, INSTALL_MS);
afterAll(() => bench.close());

test.each(COMPILERS)('%s compiles 100 tables and 400 mutations into small declarations', async (compiler) => {
  const { instantiations, declarationBytes } = await buildMonorepo(bench, folder, compiler);
  expect(declarationBytes).toBeGreaterThan(100_000);
  expect(declarationBytes).toBeLessThan(1_000_000);
  expect(instantiations.app + instantiations.web).toBeLessThan(458_000);
}, INSTALL_MS);

test.each(COMPILERS)('%s can name everything that an app exports', async (compiler) => {
  await tsc(bench, folder, compiler, '--build', '--force', 'packages/inferred');
  const declarations = readFileSync(join(folder, 'packages/inferred/dist/index.d.ts'), 'utf8');
  expect(declarations).not.toMatch(/import\("(?!@oxbow\/sdk)|\bany\b/);
}, INSTALL_MS);

test('the app of docs/build/large-apps.md compiles and runs in another package', async () => {
  await tsc(bench, folder, 'typescript-7', '--build', 'packages/user');
  expect(await bench.run(folder, process.execPath, 'packages/user/dist/index.js')).toBe('applied\nrejected\n');
}, INSTALL_MS);

test.each(COMPILERS)('%s explains an unknown field in an index, an async apply, and a check that returns a row', async (compiler) => {
  const output = await tsc(bench, folder, compiler, '-p', 'packages/mistakes').catch(String);
  expect(output).toContain(`Did you mean '"title"'?`);
  expect(output).toContain('A mutation cannot be async.');
  expect(output).toContain('To test for a row, use has().');
}, INSTALL_MS);

test('a web app and a phone app that pin two versions of React compile with the overrides of docs/build/large-apps.md', async () => {
  const [, overrides = ''] = /```yaml\n(.*?)```/s.exec(readFileSync(join(root, 'docs/build/large-apps.md'), 'utf8')) ?? [];
  const other = new Workbench();
  onTestFinished(() => other.close());
  const mixed = await installMonorepo(other, (versions) => {
    const files = guide(versions);
    const shared = { '@oxbow/sdk': versions.sdk, '@bookings/app': 'workspace:*' };
    const source = files['packages/user/src/index.ts'] ?? '';
    return {
      ...files,
      ...packageOf('site', { ...shared, react: '19.3.1', 'react-dom': '19.3.1', uqr: '*' }, ['../guide']),
      'packages/site/src/index.ts': source,
      ...packageOf('phone', { ...shared, react: '19.1.0' }, ['../guide']),
      'packages/phone/src/index.ts': source,
    };
  });
  const build = () => tsc(other, mixed, 'typescript-7', '--build', '--force', 'packages/site', 'packages/phone');
  await expect(build()).rejects.toThrow('#private');

  appendFileSync(join(mixed, 'pnpm-workspace.yaml'), overrides);
  await other.run(mixed, 'pnpm', 'install');
  await build();
  for (const name of ['site', 'phone']) {
    expect(await other.run(mixed, process.execPath, `packages/${name}/dist/index.js`)).toBe('applied\nrejected\n');
  }
}, INSTALL_MS);
