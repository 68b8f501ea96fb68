/**
 * Gives an app the SDK and the server as packed files. So the app needs neither the clone nor the
 * registry for them, where anybody could take their names.
 */
import { existsSync, mkdirSync, mkdtempSync, readFileSync } from 'node:fs';
import { cp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { step } from './step.js';

/** Exists only in the packed create-oxbow. */
export const OWN_VENDOR = fileURLToPath(new URL('../vendor', import.meta.url));
const CLONE = fileURLToPath(new URL('../../..', import.meta.url));

/** @param {string} folder receives oxbow-sdk.tgz and oxbow-server.tgz */
export async function provideOxbow(folder) {
  if (!existsSync(join(CLONE, 'scripts/build-package.mjs'))) {
    // On Windows, the synchronous `cp` and `rm` of some Node versions misread paths with accents.
    return cp(OWN_VENDOR, folder, { recursive: true });
  }
  // Pack elsewhere. After a failure or Ctrl-C, the app's folder must be empty for the next attempt.
  const packed = mkdtempSync(join(tmpdir(), 'create-oxbow-'));
  try {
    const files = { sdk: await pack('sdk', packed), server: await pack('server', packed) };
    mkdirSync(folder, { recursive: true });
    for (const [name, file] of Object.entries(files)) await cp(file, join(folder, `oxbow-${name}.tgz`));
  } finally {
    await rm(packed, { recursive: true, maxRetries: 5 });
  }
}

/** @param {string} name @param {string} folder @returns {Promise<string>} the packed file */
async function pack(name, folder) {
  const source = join(CLONE, 'packages', name);
  // The user's settings must not switch off the script that builds the package.
  const command = 'npm pack --loglevel=error --ignore-scripts=false';
  await step(`Building and packing @oxbow/${name}`, command, source, {
    npm_config_pack_destination: folder,
  });
  const { version } = JSON.parse(readFileSync(join(source, 'package.json'), 'utf8'));
  return join(folder, `oxbow-${name}-${version}.tgz`);
}
