// Bundles the command `oxbow` into packages/server/dist/command. Node needs longer to load the
// server's hundreds of modules one by one than the server needs to start. Packages stay outside, so
// that the command shares the SDK with the app, and an update of a library reaches it.
import {
  existsSync, mkdirSync, readdirSync, readFileSync, statSync, unlinkSync, writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const server = fileURLToPath(new URL('../packages/server', import.meta.url));

export function bundleCommand() {
  // As deep in the package as src/host, because the server finds its package from there.
  writeBundle(server, 'dist/command', {
    // The command starts the other two, and looks for them beside itself.
    entryPoints: ['src/cli/main.ts', 'src/cli/processes/process.ts', 'src/store/lmdb/state-worker.ts'],
    entryNames: '[name]',
  });
}

/**
 * Bundles a package for Node into one of its folders, and deletes all other files there.
 * @param {string} root @param {string} folder @param {import('esbuild').BuildOptions} options
 */
export function writeBundle(root, folder, options) {
  // Not an import: on a fresh clone, this file is loaded before the packages are installed.
  const { buildSync } = createRequire(join(server, 'package.json'))('esbuild');
  const outdir = join(root, folder);
  const { outputFiles } = buildSync({
    ...options, absWorkingDir: root, outdir, write: false,
    bundle: true, splitting: true, packages: 'external', platform: 'node', format: 'esm', target: 'node26',
  });
  writeFolder(outdir, outputFiles);
}

/**
 * Makes the folder hold exactly these files. Several processes may do that at the same time.
 * @param {string} folder @param {{ path: string, contents: string | Uint8Array }[]} files
 */
export function writeFolder(folder, files) {
  for (const { path, contents } of files) writeIfChanged(path, contents);
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    const file = join(folder, name);
    if (files.some(({ path }) => path === file)) continue;
    if (statSync(file, { throwIfNoEntry: false })?.isFile()) unlinkSync(file);
  }
}

/**
 * Leaves a good file alone: another process may be loading or packing it.
 * @param {string} path @param {string | Uint8Array} contents
 */
export function writeIfChanged(path, contents) {
  mkdirSync(dirname(path), { recursive: true });
  if (!existsSync(path) || !readFileSync(path).equals(Buffer.from(contents))) writeFileSync(path, contents);
}

if (import.meta.main) bundleCommand();
