// Measures how many KiB the SDK adds to a web page, bundled and compressed. Fails if a size is
// above its limit. It prints two sizes: what is loaded with the page, and what is loaded later when
// it is needed.
//
// Each module is measured alone. If a page already has the core of the SDK, a further module adds
// less.
import { gzipSync } from 'node:zlib';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

/**
 * The last number in each line is the limit in KiB. The check fails if the size exceeds it by more
 * than `SLACK`.
 */
const CASES = [
  ['core with IndexedDB and WebSocket', '{ openReplica, indexedDb, server }', '', 82.9],
  ['whole entry', '*', '', 104],
  ['an app definition', '{ defineApp, mutation, reject, table, unchecked }', '', 9.3],
  ['model', '*', '/model', 17.7],
  ['protocol', '*', '/protocol', 28.3],
  ['connections to other devices', '*', '/peers', 54.5],
  ['a group without a server, with peers', '*', '/group', 78.6],
  ['files, without the part that openReplica loads', '*', '/files', 2.4],
  ['what an app with jobs gives its page', '{ coordination, enqueue, report }', '/backend', 2.6],
  ['the server, which only the primary of a group loads', '*', '@oxbow/server/in-page', 125],
  ['watch', '*', '/watch', 3.1],
  ['order', '*', '/order', 9.5],
  ['an undo stack', '*', '/undo', 1.7],
  ['shared text, without an editor', '*', '/text', 12.4],
  ['its binding for CodeMirror', '*', '/text/codemirror', 1.4],
  ['its binding for ProseMirror', '*', '/text/prosemirror', 7],
  ['React hooks', '*', '/react', 3.2],
  ['TanStack DB collections', '*', '/tanstack', 4.6],
  ['inspector', '*', '/inspector', 18.7],
];
/** This margin allows a change to add a few bytes without first saving them elsewhere. */
const SLACK = 0.02;
const root = fileURLToPath(new URL('..', import.meta.url));
/** Leaves out the code that a page loads later, with `import()`. */
const later = {
  name: 'later',
  setup: ({ onResolve }) => {
    onResolve({ filter: /^\./ }, ({ kind, path }) =>
      kind === 'dynamic-import' ? { path, external: true } : undefined);
  },
};

async function kib(names, entry, plugins) {
  const result = await build({
    stdin: {
      contents: `export ${names} from '${entry.startsWith('@') ? '' : '@oxbow/sdk'}${entry}'`,
      resolveDir: `${root}packages/sdk`,
    },
    bundle: true, minify: true, write: false, format: 'esm', target: 'es2022', platform: 'browser',
    conditions: ['oxbow-source'], external: ['react', '@codemirror/*', 'prosemirror-*'], legalComments: 'none', plugins,
  });
  return gzipSync(result.outputFiles[0].contents, { level: 9 }).length / 1024;
}

let isTooLarge = false;
for (const [what, names, entry, limitKib] of CASES) {
  const startKib = await kib(names, entry, [later]);
  const moreKib = (await kib(names, entry, [])) - startKib;
  const more = moreKib > 0.05 ? `, ${moreKib.toFixed(1)} more when needed` : '';
  console.log(`${what}: ${startKib.toFixed(1)} KiB gzip (limit ${limitKib})${more}`);
  isTooLarge ||= startKib > limitKib * (1 + SLACK);
}
if (isTooLarge) process.exit(1);
