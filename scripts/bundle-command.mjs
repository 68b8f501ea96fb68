// Bundles the command `oxbow` into packages/server/dist/command. Node needs longer to load the
// server's hundreds of modules one by one than the server needs to start. Packages stay outside, so
// that the command shares the SDK with the app, and an update of a library reaches it.
import {
  existsSync, mkdirSync, readdirSync, readFileSync, unlinkSync, writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const server = fileURLToPath(new URL('../packages/server', import.meta.url));

export function bundleCommand() {
  // Not an import: on a fresh clone, this file is loaded before the packages are installed.
  const { buildSync } = createRequire(join(server, 'package.json'))('esbuild');
  // As deep in the package as src/host, because the server finds its package from there.
  const outdir = join(server, 'dist/command');
  const { outputFiles } = buildSync({
    absWorkingDir: server,
    // The command starts the other two, and looks for them beside itself.
    entryPoints: ['src/cli/main.ts', 'src/cli/processes/process.ts', 'src/store/lmdb/state-worker.ts'],
    entryNames: '[name]', outdir, write: false,
    bundle: true, splitting: true, packages: 'external', platform: 'node', format: 'esm', target: 'node20',
  });
  mkdirSync(outdir, { recursive: true });
  // Leave a good file alone: another process may be loading it.
  for (const { path, text } of outputFiles) {
    if (!existsSync(path) || readFileSync(path, 'utf8') !== text) writeFileSync(path, text);
  }
  for (const name of readdirSync(outdir)) {
    if (!outputFiles.some(({ path }) => path === join(outdir, name))) unlinkSync(join(outdir, name));
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) bundleCommand();
