// Finds Node 24, which the docs recommend. In CI, some tests run under it (test.mjs), and the others
// under the oldest version that Oxbow supports. As a program, this file prints the path, or ends
// with 1.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

/** Where `.ci/run` installs it. */
const INSTALLED = fileURLToPath(new URL('../.tmp/node-24/bin/node', import.meta.url));

/** @returns {string | undefined} the path of the program, or undefined if there is none. */
export function findNode24() {
  return [process.env.OXBOW_NODE_24, process.execPath, INSTALLED].find((path) =>
    path && spawnSync(path, ['--version'], { encoding: 'utf8' }).stdout?.startsWith('v24.'));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const path = findNode24();
  if (path === undefined) process.exitCode = 1;
  else console.log(path);
}
