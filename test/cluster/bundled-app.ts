/** Builds an app into one module that a node can load. */
import { basename, join } from 'node:path';
import { build } from 'esbuild';
import type { Version } from '../e2e/upgrade-app.js';

/** Builds an app of this folder into `folder`. Returns the path of the module. */
export async function bundledApp(
  folder: string,
  name: 'list-app' | 'account-app' | 'self-kill' | 'slow-app' | '../spaces/cards-server' | '../released/app'
    | '../reports/ledger-app' | '../keep/tally-app' | '../spaces/workspace-app' = 'list-app',
): Promise<string> {
  const outfile = join(folder, `${basename(name)}.mjs`);
  await build({
    entryPoints: [join(import.meta.dirname, `${name}.ts`)], outfile,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  return outfile;
}

/**
 * Builds one version of the tasks app (test/e2e/upgrade-app.ts) into `folder`. The new version
 * replaces the file of the old one, as when an operator installs it.
 */
export async function bundledVersion(folder: string, version: Version): Promise<string> {
  const outfile = join(folder, 'tasks-app.mjs');
  const contents = `import { apps } from './upgrade-app.ts';\nexport default apps[${version}];\n`;
  await build({
    stdin: { contents, resolveDir: join(import.meta.dirname, '../e2e'), loader: 'ts' }, outfile,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  return outfile;
}
