// Measures how many KiB the SDK adds to a web page, bundled and compressed. It prints two sizes:
// what is loaded with the page, and what is loaded later when it is needed.
//
// Each module is measured alone. If a page already has the core of the SDK, a further module adds
// less.
import { readdirSync, readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('..', import.meta.url));
const from = (names, entry) => `export ${names} from '${entry.startsWith('@') ? '' : '@oxbow/sdk'}${entry}';`;

/** What the page of create-oxbow's template imports of the SDK, and the two parts that it waits for. */
function starter() {
  const folder = `${root}packages/create-oxbow/template/src/`;
  const source = readdirSync(folder, { recursive: true }).filter((file) => /\.tsx?$/.test(file) && !/test|offline|Description|copy|keep-work/.test(file))
    .map((file) => readFileSync(folder + file, 'utf8')).join('\n');
  const imported = [...source.matchAll(/^import \{([^}]*)\} from '@oxbow\/sdk(.*)'/gm)]
    .flatMap(([, names, entry]) => names.split(',').map((name) => name.trim())
      .filter((name) => /^\w+$/.test(name)).map((name) => from(`{ ${name} }`, entry)));
  const parts = ['files', 'several-spaces'].map((part) => `export * from './src/parts/${part}.js';`);
  return [...new Set(imported), ...parts].join('\n');
}

const HOOKS = '{ useReplica, useSpace, useLive, useHealth, useConflicts }';
const CASES = [
  ['core with IndexedDB and WebSocket', from('{ openReplica, indexedDb, server }', '')],
  ['whole entry', from('*', '')],
  ['all that the starter needs of the SDK to show data', starter()],
  ['an app definition', from('{ defineApp, mutation, reject, table, unchecked }', '')],
  ['connections to other devices', from('*', '/peers')],
  ['a group without a server, with peers', from('*', '/group')],
  ['pairing, with the library that draws QR codes', from('*', '/pairing')],
  ['files, without the part that openReplica loads', from('*', '/files')],
  ['what an app with jobs gives its page', from('{ coordination, enqueue, report }', '/backend')],
  ['the server, which only the primary of a group loads', from('*', '@oxbow/server/in-page')],
  ['watch', from('*', '/watch')],
  ['ranked search', from('*', '/search')],
  ['forms, with their hooks for React', from('{ defineForm }', '/forms') + from('*', '/forms/react')],
  ['order', from('*', '/order')],
  ['spaces for offline use, with what openReplica loads anyway', from('*', '/offline')],
  ['named queries, with what openReplica loads anyway', from('*', '/queries')],
  ['what an app with queries gives its page to define them', from('{ query }', '/queries')],
  ['an undo stack', from('{ undoStack }', '/undo')],
  ['restoring what an undo has erased, with what openReplica loads anyway', from('{ restoreOverwritten }', '/undo')],
  ['offline pages', from('*', '/pages')],
  ['shared text, without an editor', from('*', '/text')],
  ['its binding for CodeMirror', from('*', '/text/codemirror')],
  ['its binding for ProseMirror', from('*', '/text/prosemirror')],
  ['React hooks', from('*', '/react')],
  ['Vue hooks, without named queries', from(HOOKS, '/vue')],
  ['Svelte hooks, without named queries', from(HOOKS, '/svelte')],
  ['TanStack DB collections', from('*', '/tanstack')],
  ['inspector', from('*', '/inspector')],
];
/** Leaves out the code that a page loads later, with `import()`. */
const later = {
  name: 'later',
  setup: ({ onResolve }) => {
    onResolve({ filter: /^\./ }, ({ kind, path }) =>
      kind === 'dynamic-import' ? { path, external: true } : undefined);
  },
};

async function kib(contents, plugins) {
  const result = await build({
    stdin: { contents, resolveDir: `${root}packages/sdk` },
    bundle: true, minify: true, write: false, format: 'esm', target: 'es2022', platform: 'browser',
    conditions: ['oxbow-source'], external: ['react', 'vue', '@codemirror/*', 'prosemirror-*'], legalComments: 'none', plugins,
  });
  return gzipSync(result.outputFiles[0].contents, { level: 9 }).length / 1024;
}

for (const [what, contents] of CASES) {
  const startKib = await kib(contents, [later]);
  const moreKib = (await kib(contents, [])) - startKib;
  const more = moreKib > 0.05 ? `, ${moreKib.toFixed(1)} more when needed` : '';
  console.log(`${what}: ${startKib.toFixed(2)} KiB gzip${more}`);
}
