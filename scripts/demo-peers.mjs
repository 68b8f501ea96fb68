// Makes the file of --peers for the demos, with the key that lets devices connect directly.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';

export const FROM_SOURCE = ['--conditions=oxbow-source', '--import', 'tsx'];
/** With --dev-auth anybody can take any name, so anybody may also vouch for any name. */
const KEYLESS = '{ "vouchers": ["*"] }';
const ADD_KEY = "import('./packages/server/src/drivers/peers/peers-file.ts').then((file) => file.addPeersKey(process.argv[1]))";
const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * The file gets its name only once it has its key. One that was left empty or without its key is
 * replaced, and any other is kept.
 * @param {string} path An absolute path.
 */
export function ensurePeersFile(path) {
  if (existsSync(path) && !['', KEYLESS].includes(readFileSync(path, 'utf8'))) return;
  const draft = `${path}.new`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(draft, KEYLESS, { mode: 0o600 });
  const { status } = spawnSync(process.execPath, [...FROM_SOURCE, '--eval', ADD_KEY, draft], { cwd: root, stdio: 'inherit' });
  if (status !== 0) {
    console.error(`No key was made for ${path}. The next start tries again.`);
    process.exit(1);
  }
  renameSync(draft, path);
}
