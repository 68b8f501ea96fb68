// Packs the packages as npm would publish them, and checks the result. The tools publint and attw
// find out whether bundlers and TypeScript will find every file.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'oxbow-packed-'));
try {
  for (const name of ['sdk', 'server']) pack(name);
  const packed = readdirSync(folder);
  if (packed.length !== 2) throw new Error(`packed: ${packed.join(', ')}`);
  for (const file of packed) {
    mustHaveNoTests(file);
    node(['node_modules/publint/src/cli.js', 'run', join(folder, file), '--strict']);
    // The packages contain ES modules only. Neither `require` nor old TypeScript versions that
    // ignore `exports` can load them.
    node(['node_modules/@arethetypeswrong/cli/dist/index.js', join(folder, file), '--profile', 'esm-only', '--quiet']);
    console.log(`${file}: publint and attw find nothing`);
  }
} finally {
  await rm(folder, { recursive: true, force: true });
}

function pack(name) {
  // On Windows npm is a script, and Node can start a script only through a shell.
  const env = { ...process.env, npm_config_pack_destination: folder };
  mustEnd(spawnSync('npm pack --silent', { cwd: join(root, 'packages', name), env, encoding: 'utf8', shell: true }), ['pack']);
}

function mustHaveNoTests(file) {
  const listed = spawnSync('tar', ['-tzf', file], { cwd: folder, encoding: 'utf8' });
  mustEnd(listed, ['tar']);
  const ofTests = listed.stdout.split(/\r?\n/)
    .filter((path) => /\.test[.-]|\/testing\//.test(path) || (path.startsWith('package/src/') && !/\.tsx?$/.test(path)));
  if (ofTests.length > 0) throw new Error(`${file} has tests or their data: ${ofTests.join(', ')}`);
}

function node(args) {
  mustEnd(spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8' }), args);
}

function mustEnd(run, [what]) {
  if (run.status === 0) return;
  console.error(run.stdout, run.stderr);
  console.error(`${what} ended with ${run.status ?? run.error?.message}`);
  process.exitCode = 1;
  throw new Error('the packages are not as they should be');
}
