/** The reference in docs/api, which TypeDoc makes from the types and the doc comments. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  Application, Comment, type Context, Converter, type DeclarationReflection, type ProjectReflection,
  ReflectionKind, TSConfigReader, type TypeDocOptions, UnknownType,
} from 'typedoc';
import type { PluginOptions } from 'typedoc-plugin-markdown';
import { joinedExports } from './api-entry-page.js';
import { type Gaps, gapsIn } from './api-gaps.js';
import { linked, linkToPage } from './api-links.js';
import { tableOf } from './table.js';
import { wrapped } from './wrapped.js';

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** These entries exist for `@oxbow/server`. Apps do not need them, so they are only named. */
const FOR_THE_SERVER = ['@oxbow/sdk/internal', '@oxbow/sdk/internal/disk'];

/** What each entry is for, and the page of the manual that teaches it. */
const TOPICS: Readonly<Record<string, readonly [purpose: string, guide: string]>> = {
  '@oxbow/sdk': ['Define an app, open a replica, and read and write its spaces', 'build/app.md'],
  '@oxbow/sdk/node': ['Everything in the main entry, plus storage, sockets and peers for Node', 'backend/node.md'],
  '@oxbow/sdk/sqlite': ['Store a replica in SQLite, for native apps', 'frameworks/phones.md'],
  '@oxbow/sdk/storage': ['Write a storage driver of your own', 'reference/platforms.md'],
  '@oxbow/sdk/peers': ['Sync directly between browsers', 'features/peers.md'],
  '@oxbow/sdk/group': ['Share spaces between devices without any server', 'previews/groups.md'],
  '@oxbow/sdk/pairing': ['Connect two devices with QR codes', 'features/peers.md'],
  '@oxbow/sdk/workspaces': ['Add members, roles and invitation links', 'features/workspaces.md'],
  '@oxbow/sdk/backend': ['Run jobs, locks, the change feed and reports in a backend', 'backend/backends.md'],
  '@oxbow/sdk/mirror': ['Sync the tables of your own PostgreSQL database', 'backend/mirror.md'],
  '@oxbow/sdk/files': ['Attach photos, PDFs and videos to rows', 'features/files.md'],
  '@oxbow/sdk/watch': ['Find out which rows have changed', 'reference/live-queries.md'],
  '@oxbow/sdk/search': ['Rank the results of a full-text search', 'features/search.md'],
  '@oxbow/sdk/forms': ['Build forms that lose no typing, and list refused changes', 'build/forms.md'],
  '@oxbow/sdk/forms/react': ['Use those forms and lists in a React component', 'build/forms.md'],
  '@oxbow/sdk/order': ['Let users reorder lists', 'features/lists.md'],
  '@oxbow/sdk/calls': ['Run a query over HTTP, for example during server rendering', 'backend/calls.md'],
  '@oxbow/sdk/queries': ['Query spaces that are not open on the device', 'features/queries.md'],
  '@oxbow/sdk/queries/react': ['Run a named query in a React component', 'features/queries.md'],
  '@oxbow/sdk/offline': ['Keep spaces available offline without opening them', 'features/many-documents.md'],
  '@oxbow/sdk/undo': ['Add an undo stack with redo', 'build/undo.md'],
  '@oxbow/sdk/pages': ['Open server-rendered pages offline', 'frameworks/offline-pages.md'],
  '@oxbow/sdk/text': ['Let several people edit the same text', 'features/text.md'],
  '@oxbow/sdk/text/react': ['Open a shared text in a React component', 'features/text.md'],
  '@oxbow/sdk/text/codemirror': ['Edit a shared text in CodeMirror', 'features/text.md'],
  '@oxbow/sdk/text/prosemirror': ['Edit a shared text in ProseMirror or Tiptap', 'features/text.md'],
  '@oxbow/sdk/react': ['Use Oxbow from React components', 'frameworks/react.md'],
  '@oxbow/sdk/vue': ['Composables for Vue', 'frameworks/vue.md'],
  '@oxbow/sdk/svelte': ['Hooks for Svelte', 'frameworks/svelte.md'],
  '@oxbow/sdk/tanstack': ['Use spaces as TanStack DB collections', 'frameworks/tanstack.md'],
  '@oxbow/sdk/inspector': ['See what a replica holds and does', 'build/dev-loop.md'],
  '@oxbow/server': ['Run the sync server inside your own program', 'operate/embedding.md'],
  '@oxbow/server/in-page': ['Run the server on the primary device of a group', 'previews/groups.md'],
  '@oxbow/server/testing': ['Test an app with a server and signed-in devices, or with a fuzzer', 'build/testing.md'],
  '@oxbow/server/vite': ["Run the server inside Vite's dev server", 'build/dev-loop.md'],
};

/** Members that only the SDK itself reads. Those in brackets are named by symbols. */
const INTERNAL_MEMBER = /\.\[[A-Z_]+\]$|^(Each|Words)\.|^App\.(?!(name|version|tables|schemas)$)/;

/** Apps only spread these into `defineApp`, and their inferred types would fill many screens. */
const SHORT_TYPES = new Map([
  ['coordination', '{ tables, mutations }'],
  ['defineWorkspaces', '{ roles, tables, mutations, access }'],
]);

const LAYOUT: Partial<PluginOptions> = {
  hidePageHeader: true, hideBreadcrumbs: true, useCodeBlocks: true,
  parametersFormat: 'table', interfacePropertiesFormat: 'table', classPropertiesFormat: 'table',
  typeAliasPropertiesFormat: 'table', propertyMembersFormat: 'table', typeDeclarationFormat: 'table',
  typeDeclarationVisibility: 'compact', expandParameters: true, expandObjects: true,
  tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true, hideSources: true },
};

/** A heading and a section that only repeat the signature. */
const REPEATED = /^#+ Get Signature\n\n|^#+ Returns\n\n.+\n\n(?=#|\*\*\*)/gm;
/** A table of type parameters without descriptions, which only repeats the signature too. */
const TYPE_PARAMETERS = /^#+ Type Parameters\n\n(?!.*Description)(?:\|.*\n)+\n?/gm;

const pageOf = (entry: string): string => entry.replace('@oxbow/', '').replaceAll('/', '-');

export const pagesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) => file.endsWith('.md')).sort();

/** Replaces the folder with a page for each entry, and returns what the reference is missing. */
export async function writeApiPages(out: string): Promise<Gaps> {
  const entries = ['sdk', 'server'].flatMap(entriesOf).filter(({ name }) => !FOR_THE_SERVER.includes(name));
  const options: TypeDocOptions = {
    entryPoints: entries.map(({ file }) => file), tsconfig: here('tsconfig.api.json'),
    plugin: ['typedoc-plugin-markdown'], router: 'member', out, readme: 'none',
    sort: ['alphabetical-ignoring-documents'],
    groupOrder: ['Functions', 'Variables', 'Classes', 'Constructors', 'Properties', '*'],
    skipErrorChecking: true, disableSources: true, excludeInternal: true, excludeExternals: true,
    excludeReferences: true, validation: { notExported: true }, logLevel: 'Warn', ...LAYOUT,
  };
  const typedoc = await Application.bootstrapWithPlugins(options, [new TSConfigReader()]);
  typedoc.converter.on(Converter.EVENT_CREATE_DECLARATION, takeOwnComment, 1);
  typedoc.converter.on(Converter.EVENT_RESOLVE_BEGIN, removeInternals);
  const project = await typedoc.convert();
  if (project === undefined) throw new Error('TypeDoc could not read the entries.');
  for (const module of project.children ?? []) {
    const { name = '' } = entries.find(({ file }) => ['', '/index'].some((end) => file.endsWith(`/${module.name}${end}.ts`))) ?? {};
    module.name = pageOf(name);
  }
  tidy(project);
  const gaps = gapsIn(typedoc, project);
  rmSync(out, { recursive: true, force: true });
  await typedoc.generateOutputs(project);
  for (const { name } of entries) {
    const folder = join(out, pageOf(name));
    const exports = pagesIn(folder).filter((file) => file !== 'README.md')
      .map((file) => [`${pageOf(name)}/${file}`, readFileSync(join(folder, file), 'utf8')] as const);
    writeFileSync(`${folder}.md`, entryPage(name, exports));
    rmSync(folder, { recursive: true });
  }
  writeFileSync(join(out, 'README.md'), overview());
  return gaps;
}

/** TypeDoc would take the header of an entry's file for the comment of its first export. */
function takeOwnComment(context: Context, one: DeclarationReflection): void {
  const symbol = context.getSymbolFromReflection(one);
  if (symbol === undefined || !one.parent?.kindOf(ReflectionKind.Module)) return;
  const comment = context.getComment(symbol, one.kind);
  if (comment === undefined) delete one.comment;
  else one.comment = comment;
}

/** This must run before TypeDoc sorts the members into groups, from which it writes the pages. */
function removeInternals({ project }: Context): void {
  for (const one of Object.values(project.reflections)) {
    // Apps construct none of the classes but errors and stores.
    const isConstructor = one.name === 'constructor' && !/Error|Store/.test(one.parent?.name ?? '');
    const isInternal = INTERNAL_MEMBER.test(`${one.parent?.name}.${one.name}`);
    if (isConstructor || isInternal) project.removeReflection(one);
  }
}

/** Shortens long types, and puts the usual form of an overloaded function first. */
function tidy(project: ProjectReflection): void {
  for (const one of Object.values(project.reflections)) {
    if (one.name === '__namedParameters') one.name = 'options';
    const shortType = SHORT_TYPES.get(one.name);
    if (shortType !== undefined && (one.isSignature() || (one.isDeclaration() && one.type))) {
      one.type = new UnknownType(shortType);
    }
    if (!one.isDeclaration() || one.signatures === undefined) continue;

    // `table` declares its usual form last, for the sake of the compiler's messages.
    if (one.name === 'table') one.signatures.reverse();
    // `mutation<T>()` must be declared before `mutation(options)`, but is the rarer form.
    one.signatures.sort((a, b) => Number(!a.parameters?.length) - Number(!b.parameters?.length));
    const [first, ...others] = one.signatures;
    for (const other of others) {
      const [text, firstText] = [other, first].map((signature) => Comment.combineDisplayParts(signature?.comment?.summary));
      if (text === firstText) delete other.comment;
    }
  }
}

function topicOf(entry: string): readonly [purpose: string, guide: string] {
  const topic = TOPICS[entry];
  if (topic === undefined) throw new Error(`Say in test/product/docs/api-pages.ts what ${entry} is for.`);
  return topic;
}

/** Joins TypeDoc's pages without the parts that say nothing, and links them to the manual. */
function entryPage(entry: string, exports: readonly (readonly [path: string, page: string])[]): string {
  const [purpose, guide] = topicOf(entry);
  const shortened = exports.map(([path, page]) =>
    [path, page.replace(REPEATED, '').replace(TYPE_PARAMETERS, '')] as const);
  return `# \`${entry}\`

${purpose}. For a guide, see ${linkToPage(guide, '../')}.

${linked(joinedExports(new Map(shortened)), '../')}`;
}

function entriesOf(folder: string): { name: string; file: string }[] {
  // reason: both packages describe their entries in this way.
  const { name, exports } = JSON.parse(readFileSync(here(`../../../packages/${folder}/package.json`), 'utf8')) as {
    name: string; exports: Record<string, string | { 'oxbow-source': string }>;
  };
  return Object.entries(exports).flatMap(([path, target]) => (typeof target === 'string' ? []
    : { name: name + path.slice(1), file: here(`../../../packages/${folder}/${target['oxbow-source']}`) }));
}

function overview(): string {
  const rows = Object.entries(TOPICS).map(([name, [purpose, guide]]) =>
    [`[\`${name}\`](${pageOf(name)}.md)`, purpose, linkToPage(guide, '../')]);
  const forTheServer = FOR_THE_SERVER.map((name) => `\`${name}\``).join(', ');
  return `# API

Most apps need only [ten functions](../start/core.md). This reference lists all exports by the path that you import them from.

${tableOf(['import', 'use it to', 'guide'], rows)}

For the \`oxbow\` command, see [Commands and flags](../reference/flags.md). For errors, see [Error codes](../errors.md).

${wrapped(`The SDK's other entries are **internal**: ${forTheServer}. They exist for \`@oxbow/server\` and can change in any release, so your editor shows their names as deprecated.`)}

<!-- \`npm run docs\` writes this folder with TypeDoc. Change the doc comments in packages/*/src. -->
`;
}
