/**
 * Generates a pnpm monorepo in the form that docs/build/large-apps.md teaches. Its package `app`
 * has ten features, each with ten tables and forty mutations, and all ready-made tables. Its
 * package `web` calls every one of those mutations.
 */

const FEATURES = 10;
const TABLES_PER_FEATURE = 10;

/** Texts by their paths. */
export type Files = Record<string, string>;

/** What the packages ask for as `@oxbow/sdk` and as `zod`. */
export interface Versions {
  readonly sdk: string;
  readonly zod: string;
}

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const features = upTo(FEATURES).map((feature) => ({
  name: `feature${feature}`,
  tables: upTo(TABLES_PER_FEATURE).map((table) => `item${feature * TABLES_PER_FEATURE + table}`),
}));
type Feature = typeof features[number];

const eachFeature = (line: (name: string) => string, separator = '\n'): string =>
  features.map(({ name }) => line(name)).join(separator);

const STRICT_OPTIONS = {
  target: 'es2023', module: 'nodenext', types: [], skipLibCheck: true,
  strict: true, exactOptionalPropertyTypes: true, noUncheckedIndexedAccess: true,
  noPropertyAccessFromIndexSignature: true, noImplicitOverride: true, noImplicitReturns: true,
  noUnusedLocals: true, noUnusedParameters: true, verbatimModuleSyntax: true,
  erasableSyntaxOnly: true,
};

/** Each table has a field of its own, so that the compiler can't share work between them. */
const tablesOf = ({ name, tables }: Feature): string => `import { table } from '@oxbow/sdk';
import * as z from 'zod';

export const ${name}Tables = {${tables.map((table) => `
  ${table}: table({
    schema: z.object({
      id: z.string(), title: z.string(), owner: z.string().nullable(), rank: z.number(),
      state: z.enum(['open', 'done']), tags: z.array(z.string()), ${table}Note: z.string().optional(),
    }),
    key: 'id',
    indexes: { byOwner: ['owner', 'rank'], byTitle: ['title'] },
  }),`).join('')}
};
`;

const mutationsOf = ({ name, tables }: Feature): string => `import { reject } from '@oxbow/sdk';
import * as z from 'zod';
import { define, forAdmins } from '../define.js';

export const ${name}Mutations = {${tables.map((table) => `
  ${table}Add: define({
    args: z.object({ id: z.string(), title: z.string(), ${table}Note: z.string() }),
    check: (tx, { title }) => tx.${table}.index('byTitle').get(title).none() || reject('taken'),
    apply: (tx, args) => tx.${table}.put({ ...args, owner: tx.user, rank: 0, state: 'open', tags: [] }),
  }),
  ${table}Rename: define({
    args: z.object({ ${table}: z.string(), title: z.string() }),
    check: (tx, args) => tx.${table}.has(args.${table}),
    apply: (tx, args) => tx.${table}.update(args.${table}, { title: args.title }),
  }),
  ${table}Take: define({
    args: z.object({ ${table}: z.string() }),
    check: (tx, args) => tx.${table}.get(args.${table})?.owner === null,
    apply: (tx, args) => {
      const rank = tx.${table}.index('byOwner').get(tx.user).count();
      tx.${table}.update(args.${table}, { owner: tx.user, rank });
    },
  }),
  ${table}Remove: forAdmins({
    args: z.object({ ${table}: z.string() }),
    apply: (tx, args) => tx.${table}.delete(args.${table}),
  }),`).join('')}
};
`;

const pageOf = ({ tables }: Feature): string => `import type { TrackerApp } from '@tracker/app';
import type { Space } from '@oxbow/sdk';
${tables.map((table) => `
export function ${table}Page(space: Space<TrackerApp>) {
  space.mutate.${table}Add({ id: 'a', title: 'A', ${table}Note: '' });
  space.mutate.${table}Rename({ ${table}: 'a', title: 'B' });
  space.mutate.${table}Take({ ${table}: 'a' });
  space.mutate.${table}Remove({ ${table}: 'a' });
  return space.live((tx) => tx.${table}.index('byOwner').get('ann').all());
}`).join('\n')}
`;

const TABLES = `import { coordination } from '@oxbow/sdk/backend';
import { textTable } from '@oxbow/sdk/text';
import { defineWorkspaces } from '@oxbow/sdk/workspaces';
${eachFeature((name) => `import { ${name}Tables } from './${name}/tables.js';`)}

export const workspaces = defineWorkspaces({ roles: { admin: 'manage', member: 'rw' } });

const all = {
  ...coordination.tables, ...workspaces.tables, body: textTable(),
  ${eachFeature((name) => `...${name}Tables,`, ' ')}
};
type All = typeof all;
export interface Tables extends All {}
export const tables: Tables = all;
`;

const DEFINE = `import { mutation, reject, type MutationOptions } from '@oxbow/sdk';
import type { Tables } from './tables.js';

export const define = mutation<Tables>();

export function forAdmins<S = undefined>(options: MutationOptions<Tables, S>) {
  const { server } = options;
  return define<S>({
    ...options,
    server: {
      ...server,
      authorize: (tx, args, context) => tx.member.get(tx.user ?? '')?.role === 'admin'
        ? server?.authorize?.(tx, args, context) ?? true
        : reject('admins-only'),
    },
  });
}
`;

const APP = `import { defineApp } from '@oxbow/sdk';
import { coordination } from '@oxbow/sdk/backend';
import { query } from '@oxbow/sdk/queries';
import { textMutation } from '@oxbow/sdk/text';
import { tables, workspaces, type Tables } from './tables.js';
${eachFeature((name) => `import { ${name}Mutations } from './${name}/mutations.js';`)}

const definition = defineApp({
  name: 'tracker', version: 1, tables, files: {}, access: workspaces.access,
  mutations: {
    ...coordination.mutations, ...workspaces.mutations,
    write: textMutation<Tables>()({ table: 'body', allow: () => true }),
    ${eachFeature((name) => `...${name}Mutations,`, ' ')}
  },
  queries: { titles: query<Tables>()({ run: (tx) => tx.item0.all().map(({ title }) => title) }) },
});
type Definition = typeof definition;
export interface TrackerApp extends Definition {}
export const app: TrackerApp = definition;
`;

const CLIENT = `import { defineClient, memory } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { fetchQuery } from '@oxbow/sdk/queries';
import { app } from '@tracker/app';

export const client = defineClient({ app, storage: () => memory() });
export const replica = await client.open('ann');
export const team = await replica.open('team');
export const attachments = () => files(team);
export const titles = () => fetchQuery(replica, 'titles', { spaces: ['team'] });

// @ts-expect-error The arguments have kept their types.
export const wrongArgs = () => team.mutate.item99Take({ item99: 1 });
// @ts-expect-error So have the rows.
export const wrongField = () => team.query((tx) => tx.item99.get('a')?.item98Note);
`;

export function packageOf(
  name: string, dependencies: Readonly<Record<string, string>>, references: readonly string[],
): Files {
  return {
    [`packages/${name}/package.json`]: JSON.stringify({
      name: `@tracker/${name}`, private: true, type: 'module', exports: './dist/index.js', dependencies,
    }),
    [`packages/${name}/tsconfig.json`]: JSON.stringify({
      compilerOptions: { ...STRICT_OPTIONS, composite: true, rootDir: 'src', outDir: 'dist' },
      include: ['src'],
      references: references.map((path) => ({ path })),
    }),
  };
}

export function monorepo(versions: Versions): Files {
  const sdk = { '@oxbow/sdk': versions.sdk };
  return {
    'package.json': '{ "private": true }',
    'pnpm-workspace.yaml':
      'packages: [packages/*]\nallowBuilds: { lmdb: false, msgpackr-extract: false }\n',
    'tsconfig.json': '{ "files": [], "references": [{ "path": "packages/web" }] }',
    ...packageOf('app', { ...sdk, zod: versions.zod }, []),
    'packages/app/src/tables.ts': TABLES,
    'packages/app/src/define.ts': DEFINE,
    'packages/app/src/index.ts': APP,
    ...packageOf('web', { ...sdk, '@tracker/app': 'workspace:*' }, ['../app']),
    'packages/web/src/index.ts': CLIENT,
    ...Object.fromEntries(features.flatMap((feature) => [
      [`packages/app/src/${feature.name}/tables.ts`, tablesOf(feature)],
      [`packages/app/src/${feature.name}/mutations.ts`, mutationsOf(feature)],
      [`packages/web/src/${feature.name}.ts`, pageOf(feature)],
    ])),
  };
}
