/** Installs packages that only one test or benchmark needs, once. Their scripts do not run. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the node_modules folder with the packages. */
export function fetchedPackages(
  folder: string, versions: Readonly<Record<string, string>>, moreFlags: readonly string[] = [],
): string {
  const wanted = JSON.stringify({ private: true, dependencies: versions }, null, 2);
  const stamp = join(folder, 'fetched.json');
  const isThere = existsSync(stamp) && readFileSync(stamp, 'utf8') === wanted;
  if (!isThere) {
    process.stderr.write(`fetching ${Object.keys(versions).join(', ')} …\n`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'package.json'), wanted);
    const flags = ['--ignore-scripts', '--omit=optional', '--no-audit', '--no-fund', '--loglevel=error'];
    execFileSync('npm', ['install', ...flags, ...moreFlags], { cwd: folder, stdio: ['ignore', 'ignore', 'inherit'] });
    writeFileSync(stamp, wanted);
  }
  return join(folder, 'node_modules');
}
