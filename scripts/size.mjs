// Measures how many KiB the SDK adds to a web page, bundled and compressed. Fails if a size is
// above its limit. It prints two sizes: what is loaded with the page, and what is loaded later when
// it is needed.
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
  const source = readdirSync(folder, { recursive: true }).filter((file) => /\.tsx?$/.test(file) && !/test|offline/.test(file))
    .map((file) => readFileSync(folder + file, 'utf8')).join('\n');
  const imported = [...source.matchAll(/^import \{([^}]*)\} from '@oxbow\/sdk(.*)'/gm)]
    .flatMap(([, names, entry]) => names.split(',').map((name) => name.trim())
      .filter((name) => /^\w+$/.test(name)).map((name) => from(`{ ${name} }`, entry)));
  const parts = ['files', 'several-spaces'].map((part) => `export * from './src/parts/${part}.js';`);
  return [...new Set(imported), ...parts].join('\n');
}

/**
 * The last number in each line is the limit in KiB. The check fails if the size exceeds it by more
 * than `SLACK`.
 */
const CASES = [
  ['core with IndexedDB and WebSocket', from('{ openReplica, indexedDb, server }', ''), 84.7],
  ['whole entry', from('*', ''), 110.8],
  ['all that the starter needs of the SDK to show data', starter(), 154.3],
  ['an app definition', from('{ defineApp, mutation, reject, table, unchecked }', ''), 9.5],
  ['model', from('*', '/model'), 21.4],
  ['protocol', from('*', '/protocol'), 28.9],
  ['connections to other devices', from('*', '/peers'), 55.8],
  ['a group without a server, with peers', from('*', '/group'), 80.4],
  ['files, without the part that openReplica loads', from('*', '/files'), 2.5],
  ['what an app with jobs gives its page', from('{ coordination, enqueue, report }', '/backend'), 2.6],
  ['the server, which only the primary of a group loads', from('*', '@oxbow/server/in-page'), 137.5],
  ['watch', from('*', '/watch'), 3.1],
  ['ranked search', from('*', '/search'), 6.1],
  ['order', from('*', '/order'), 10.3],
  ['spaces for offline use, with what openReplica loads anyway', from('*', '/offline'), 11.9],
  ['named queries, with what openReplica loads anyway', from('*', '/queries'), 15.1],
  ['what an app with queries gives its page to define them', from('{ query }', '/queries'), 0.5],
  ['an undo stack', from('*', '/undo'), 1.7],
  ['shared text, without an editor', from('*', '/text'), 22.2],
  ['its binding for CodeMirror', from('*', '/text/codemirror'), 1.7],
  ['its binding for ProseMirror', from('*', '/text/prosemirror'), 15.3],
  ['React hooks', from('*', '/react'), 3.2],
  ['TanStack DB collections', from('*', '/tanstack'), 4.6],
  ['inspector', from('*', '/inspector'), 19.1],
];
/** This margin allows a change to add a few bytes without first saving them elsewhere. */
const SLACK = 0.02;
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
    conditions: ['oxbow-source'], external: ['react', '@codemirror/*', 'prosemirror-*'], legalComments: 'none', plugins,
  });
  return gzipSync(result.outputFiles[0].contents, { level: 9 }).length / 1024;
}

let isTooLarge = false;
for (const [what, contents, limitKib] of CASES) {
  const startKib = await kib(contents, [later]);
  const moreKib = (await kib(contents, [])) - startKib;
  const more = moreKib > 0.05 ? `, ${moreKib.toFixed(1)} more when needed` : '';
  console.log(`${what}: ${startKib.toFixed(1)} KiB gzip (limit ${limitKib})${more}`);
  isTooLarge ||= startKib > limitKib * (1 + SLACK);
}
if (isTooLarge) process.exit(1);
