/** The reference in docs/api, which TypeDoc makes from the types and the doc comments. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Application, TSConfigReader, type TypeDocOptions } from 'typedoc';
import type { PluginOptions } from 'typedoc-plugin-markdown';
import { tableOf } from './table.js';
import { wrapped } from './wrapped.js';

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** These entries exist for `@oxbow/server`. Apps do not need them, so they are only named. */
const FOR_THE_SERVER = ['model', 'guard', 'several-spaces', 'protocol', 'disk', 'internal']
  .map((name) => `@oxbow/sdk/${name}`);

const TOPICS: Readonly<Record<string, string>> = {
  '@oxbow/sdk': 'defining an app; replicas, spaces, receipts and conflicts',
  '@oxbow/sdk/node': 'all of that, and the storage, sockets and peers of Node',
  '@oxbow/sdk/sqlite': 'the storage of native apps',
  '@oxbow/sdk/storage': 'writing a storage driver',
  '@oxbow/sdk/peers': 'direct connections between browsers',
  '@oxbow/sdk/group': 'devices that share spaces without any server',
  '@oxbow/sdk/workspaces': 'members, roles and invitation links',
  '@oxbow/sdk/backend': 'locks, jobs, the change feed and reports',
  '@oxbow/sdk/mirror': 'tables of your own PostgreSQL database',
  '@oxbow/sdk/files': 'photos, PDFs and videos in rows',
  '@oxbow/sdk/watch': 'the rows that have changed',
  '@oxbow/sdk/search': 'ranked full-text search',
  '@oxbow/sdk/order': 'lists that users reorder',
  '@oxbow/sdk/calls': 'a query over HTTP, for pages that render on a server',
  '@oxbow/sdk/queries': 'queries that also read spaces that are not open',
  '@oxbow/sdk/queries/react': 'a React hook for such a query',
  '@oxbow/sdk/offline': 'spaces that are available offline without being open',
  '@oxbow/sdk/undo': 'an undo stack with redo',
  '@oxbow/sdk/text': 'text that several people edit',
  '@oxbow/sdk/text/react': 'a React hook that opens such a text',
  '@oxbow/sdk/text/codemirror': 'such a text in CodeMirror',
  '@oxbow/sdk/text/prosemirror': 'such a text in ProseMirror and Tiptap',
  '@oxbow/sdk/react': 'hooks',
  '@oxbow/sdk/tanstack': 'collections for TanStack DB',
  '@oxbow/sdk/inspector': 'what a replica holds and does',
  '@oxbow/server': 'a server in your own program',
  '@oxbow/server/in-page': 'the server for the primary of a group',
  '@oxbow/server/testing': 'a server with signed-in devices, and a fuzzer, for the tests of an app',
  '@oxbow/server/vite': 'the server of the dev loop',
};

const LAYOUT: Partial<PluginOptions> = {
  pageTitleTemplates: { member: '{name}' }, indexFormat: 'table',
  hidePageHeader: true, hideBreadcrumbs: true, useCodeBlocks: true,
  parametersFormat: 'table', interfacePropertiesFormat: 'table', classPropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table', propertyMembersFormat: 'table', typeDeclarationFormat: 'table',
  typeDeclarationVisibility: 'compact', expandParameters: true, expandObjects: true,
  tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true, hideSources: true },
};

/** A heading and a section that only repeat the signature. */
const REPEATED = /^#+ Get Signature\n\n|^#+ Returns\n\n.+\n\n(?=#|\*\*\*)/gm;

const pageOf = (entry: string): string => entry.replace('@oxbow/', '').replaceAll('/', '-');

export const pagesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.md')).sort();

/** Replaces the folder. Each export gets a page. */
export async function writeApiPages(out: string): Promise<void> {
  const entries = ['sdk', 'server'].flatMap(entriesOf).filter(({ name }) => !FOR_THE_SERVER.includes(name));
  const options: TypeDocOptions = {
    entryPoints: entries.map(({ file }) => file), tsconfig: here('tsconfig.api.json'),
    plugin: ['typedoc-plugin-markdown'], router: 'member', out, readme: 'none',
    sort: ['alphabetical-ignoring-documents'], groupOrder: ['Functions', 'Variables', 'Classes', '*'],
    skipErrorChecking: true, disableSources: true, excludeInternal: true, excludeExternals: true,
    excludeReferences: true, validation: { notExported: false }, logLevel: 'Warn', ...LAYOUT,
  };
  const typedoc = await Application.bootstrapWithPlugins(options, [new TSConfigReader()]);
  const project = await typedoc.convert();
  if (project === undefined) throw new Error('TypeDoc could not read the entries.');
  for (const module of project.children ?? []) {
    const { name = '' } = entries.find(({ file }) => ['', '/index'].some((end) => file.endsWith(`/${module.name}${end}.ts`))) ?? {};
    module.name = pageOf(name);
  }
  // Apps construct none of the classes but errors.
  for (const one of Object.values(project.reflections)) {
    if (one.name === 'constructor' && !/Error|Store/.test(one.parent?.name ?? '')) project.removeReflection(one);
  }
  rmSync(out, { recursive: true, force: true });
  await typedoc.generateOutputs(project);
  for (const file of pagesIn(out)) {
    const { name } = entries.find((entry) => file === join(pageOf(entry.name), 'README.md')) ?? {};
    const text = readFileSync(join(out, file), 'utf8').replace(REPEATED, '');
    writeFileSync(join(out, file), name === undefined ? text : text.replace(/^# .*/, `# \`${name}\``));
  }
  writeFileSync(join(out, 'README.md'), overview(entries.map(({ name }) => name)));
}

function entriesOf(folder: string): { name: string; file: string }[] {
  // reason: both packages describe their entries in this way.
  const { name, exports } = JSON.parse(readFileSync(here(`../../packages/${folder}/package.json`), 'utf8')) as {
    name: string; exports: Record<string, string | { 'oxbow-source': string }>;
  };
  return Object.entries(exports).flatMap(([path, target]) => (typeof target === 'string' ? []
    : { name: name + path.slice(1), file: here(`../../packages/${folder}/${target['oxbow-source']}`) }));
}

function overview(entries: readonly string[]): string {
  const unknown = entries.find((name) => !(name in TOPICS));
  if (unknown !== undefined) throw new Error(`Say in test/docs/api-pages.ts what ${unknown} is for.`);
  const rows = Object.entries(TOPICS).map(([name, topic]) => [`[\`${name}\`](${pageOf(name)}/README.md)`, topic]);
  return `# API

Begin with [\`openReplica\`](sdk/functions/openReplica.md). It takes what [\`defineApp\`](sdk/functions/defineApp.md)
returns, and gives a [\`Replica\`](sdk/interfaces/Replica.md), whose \`open\` gives a [\`Space\`](sdk/interfaces/Space.md).

${tableOf(['import', 'for'], rows)}

The command has [its flags](../flags.md), and each error [its code](../errors.md).

${wrapped(`${FOR_THE_SERVER.map((name) => `\`${name}\``).join(', ')} are what the server imports of the SDK. Apps do not need them, and \`@oxbow/sdk/internal\` carries no promise.`)}

<!-- \`npm run docs\` writes this folder with TypeDoc. Change the doc comments in packages/*/src. -->
`;
}
