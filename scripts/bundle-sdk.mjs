// Bundles the SDK for Node into packages/sdk/dist/bundled, to which the condition `node` of its
// exports leads. Node needs longer to load hundreds of modules one by one than a short program
// needs for its work. All entries are built together, so that they share one copy of each module.
// Bundlers know the condition `module`, and get the compiler's files, of which they can drop more.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { writeBundle, writeIfChanged } from './bundle-command.mjs';

const sdk = fileURLToPath(new URL('../packages/sdk', import.meta.url));

/** These stay files of their own. */
const APART = [
  // It must run before `ws`, and a file's imports run before its own code.
  'drivers/transport/lent-require',
  // Svelte's plugin for Vitest recognizes this file by its name.
  'svelte/runes.svelte',
];

/** The path of each entry in `src`, without its extension. */
function entryNames() {
  /** @type {{ exports: Record<string, string | Record<string, string>> }} */
  const { exports } = JSON.parse(readFileSync(join(sdk, 'package.json'), 'utf8'));
  return Object.entries(exports).flatMap(([path, target]) => {
    if (typeof target === 'string') return [];
    const name = target['oxbow-source']?.slice('./src/'.length, -'.ts'.length);
    const wanted = { module: `./dist/${name}.js`, node: `./dist/bundled/${name}.js` };
    if (target['module'] === wanted.module && target['node'] === wanted.node) return [name];
    // Such an entry would load a second copy of the SDK.
    throw new Error(`Add ${JSON.stringify(wanted)} before "default" in the export "${path}" of packages/sdk/package.json.`);
  });
}

export function bundleSdk() {
  // esbuild makes a file for each set of entries that reach the same modules. So that the core is
  // not cut into many files, each entry is wrapped in a module that reaches all of it.
  const entryPoints = entryNames().map((name) => {
    const wrapper = join(sdk, 'dist/wrappers', `${name.replaceAll('/', '-')}.js`);
    writeIfChanged(wrapper, `export * from '../../src/${name}.js';\nexport {} from '../../src/index.js';\n`);
    return { in: wrapper, out: name };
  });
  writeBundle(sdk, 'dist/bundled', {
    entryPoints: [...entryPoints, ...APART.map((name) => ({ in: `src/${name}.ts`, out: name }))],
    sourcemap: true, sourcesContent: false, external: ['./runes.svelte.js'],
  });
}

if (import.meta.main) bundleSdk();
