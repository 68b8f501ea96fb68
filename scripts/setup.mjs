// Installs the packages that this repository needs (package-lock.json), for example in a fresh
// clone.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { spawnSync } from 'node:child_process';

const DEMO_WORKSPACES = ['packages/examples/calendar', 'packages/sdk', 'packages/server'];

/** Does nothing if all packages are installed. npm keeps a list of what it has installed. */
export function ensureInstalled(root) {
  if (isInstalled(root)) return;
  console.error('Installing dependencies (npm ci). This is needed once, and can take a few minutes …');
  install(root, []);
}

/** Installs only what the demo needs, which leaves out the compiler and the tools of the tests. */
export function ensureDemoInstalled(root) {
  if (isInstalled(root, DEMO_WORKSPACES)) return;
  // `npm ci` empties node_modules, so it would take a contributor's other packages away.
  if (existsSync(join(root, 'node_modules/vitest'))) return ensureInstalled(root);
  console.error('Installing what the demo needs …');
  // --legacy-peer-deps leaves out the optional peers of the SDK and the server.
  install(root, ['--omit=dev', '--legacy-peer-deps', ...DEMO_WORKSPACES.map((folder) => `--workspace=${folder}`)]);
}

function install(root, flags) {
  // npm's warnings are about the lock file, such as the engines of packages that only some tests
  // use, so a newcomer could do nothing about them.
  // On Windows npm is a script, and Node can start a script only through a shell.
  const run = spawnSync(`npm ci --no-audit --no-fund --loglevel=error ${flags.join(' ')}`, { cwd: root, stdio: ['ignore', 2, 2], shell: true });
  if (run.status !== 0) process.exit(run.status ?? 1);
}

/**
 * Compares the versions of the packages. The times of the files would not help: switching to
 * another branch changes the time of the lock file, although the packages are rarely different.
 * With `workspaces`, only the dependencies of these folders must be there.
 */
export function isInstalled(root, workspaces) {
  const record = join(root, 'node_modules', '.package-lock.json');
  if (!existsSync(record)) return false;
  const [installed, wanted] = [record, join(root, 'package-lock.json')]
    .map((file) => JSON.parse(readFileSync(file, 'utf8')).packages);
  // Windows and WSL may share a clone, and so may the two kinds of Node on a Mac with Rosetta.
  const binaries = Object.keys(installed).filter((path) => path.startsWith('node_modules/@esbuild/'));
  const ours = `node_modules/@esbuild/${process.platform}-${process.arch}`;
  if (binaries.length > 0 && !binaries.includes(ours)) return false;
  const needed = workspaces?.flatMap((folder) => Object.keys(wanted[folder].dependencies).map((name) =>
    (`${folder}/node_modules/${name}` in wanted ? `${folder}/node_modules/${name}` : `node_modules/${name}`)));
  return Object.entries(wanted).every(([path, { version, optional = false }]) => {
    if (!path.includes('node_modules/')) return true;
    if (path in installed) return installed[path].version === version;
    // Optional packages are often made for another operating system, so npm has not installed them.
    return needed === undefined ? optional : !needed.includes(path);
  });
}
