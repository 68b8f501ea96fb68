/** Builds an app into one module that a node can load. */
import { join } from 'node:path';
import { build } from 'esbuild';
import type { Version } from '../../product/e2e/upgrade-app.js';

const SOURCES = {
  'list-app': 'list-app.ts',
  'account-app': 'account-app.ts',
  'self-kill': 'self-kill.ts',
  'slow-app': 'slow-app.ts',
  'tally-app': '../keep/tally-app.ts',
  'cards-server': '../../features/spaces/cards-server.ts',
  'cards-safe-release': '../../features/spaces/cards-safe-release.ts',
  'cards-unsafe-release': '../../features/spaces/cards-unsafe-release.ts',
  'workspace-app': '../../features/spaces/workspace-app.ts',
  'ledger-app': '../../features/reports/ledger-app.ts',
  'booking-app': '../../product/released/app.ts',
};

/** Builds an app into `folder`. Returns the path of the module. */
export async function bundledApp(folder: string, name: keyof typeof SOURCES = 'list-app'): Promise<string> {
  const outfile = join(folder, `${name}.mjs`);
  await build({
    entryPoints: [join(import.meta.dirname, SOURCES[name])], outfile,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  return outfile;
}

/**
 * Builds one version of the tasks app (test/product/e2e/upgrade-app.ts) into `folder`. The new
 * version replaces the file of the old one, as when an operator installs it.
 */
export async function bundledVersion(folder: string, version: Version): Promise<string> {
  const outfile = join(folder, 'tasks-app.mjs');
  const contents = `import { apps } from './upgrade-app.ts';\nexport default apps[${version}];\n`;
  await build({
    stdin: { contents, resolveDir: join(import.meta.dirname, '../../product/e2e'), loader: 'ts' }, outfile,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  return outfile;
}
