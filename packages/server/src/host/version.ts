/**
 * Names this build, for operators and other servers: the version of the package, and a hash of the
 * source, as in `0.4.0+1a2b3c4d`. Two builds from git may have the same version, and then only the
 * hash shows that a cluster is half updated. A commit would not do, because an installed package
 * does not know its commit.
 */
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isStray } from '../drivers/disk/stray-files.js';

/** `server` and `sdk` are the folders of the two packages. */
export function buildOf(server: string, sdk: string | undefined): string {
  const value: unknown = JSON.parse(readFileSync(join(server, 'package.json'), 'utf8'));
  const version = typeof value === 'object' && value !== null && 'version' in value && value.version;
  if (typeof version !== 'string') return 'unknown';
  if (sdk === undefined) return version;
  const sources = [server, sdk].map((folder) => join(folder, 'src'));
  // Tools that make images smaller delete the source.
  if (!sources.every((folder) => existsSync(folder))) return version;
  const hash = createHash('sha256');
  for (const file of sources.flatMap(publishedIn)) {
    // Git on Windows changes the line ends.
    hash.update(readFileSync(file, 'latin1').replaceAll('\r', ''), 'latin1');
  }
  return `${version}+${hash.digest('hex').slice(0, 8)}`;
}

/** Leaves out the tests, so that a clone and its package are the same build. */
function publishedIn(folder: string): readonly string[] {
  const entries = readdirSync(folder, { withFileTypes: true }).filter(({ name }) => !isStray(name))
    .sort((one, other) => (one.name < other.name ? -1 : 1));
  return entries.flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return entry.name === 'testing' ? [] : publishedIn(path);
    return /(?<!\.test|\.test-d)\.tsx?$/.test(entry.name) ? [path] : [];
  });
}

/** Looks where Node would. `resolve` would throw if the SDK is bundled with this file. */
function sdkFolder(): string | undefined {
  const places = createRequire(import.meta.url).resolve.paths('@oxbow/sdk') ?? [];
  return places.map((place) => join(place, '@oxbow/sdk')).find((folder) => existsSync(folder));
}

/** The folder of this package. The bundled command lies as deep in it as this file. */
export const PACKAGE_URL = new URL('../..', import.meta.url).href;

/** Read at the start, because an update replaces the files while the old server still runs. */
export const SERVER_VERSION = buildOf(fileURLToPath(PACKAGE_URL), sdkFolder());
