/** Installs the generated monorepo with pnpm and the packed SDK, and compiles it. */
import { globSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root, type Workbench } from '../../../product/install/programs.js';
import { monorepo, type Files, type Versions } from './monorepo.js';

export type Compiler = 'typescript' | 'typescript-7';

/** Returns the monorepo's folder. `more` adds packages to it. */
export async function installMonorepo(
  bench: Workbench, more: (versions: Versions) => Files = () => ({}),
): Promise<string> {
  await bench.open();
  await bench.run(root, 'npm', 'pack', '-w', 'packages/sdk', '--pack-destination', bench.folder);
  const [packed = ''] = readdirSync(bench.folder).filter((name) => name.endsWith('.tgz'));
  // reason: every package.json has a version.
  const zod = JSON.parse(readFileSync(join(root, 'node_modules/zod/package.json'), 'utf8')) as { version: string };
  const versions = { sdk: `file:${join(bench.folder, packed)}`, zod: zod.version };
  const folder = bench.project('monorepo');
  for (const [path, text] of Object.entries({ ...monorepo(versions), ...more(versions) })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  await bench.run(folder, 'pnpm', 'install');
  return folder;
}

/** Resolves with the compiler's output, or rejects with it if there are errors. */
export const tsc = (
  bench: Workbench, folder: string, compiler: Compiler, ...args: string[]
): Promise<string> =>
  bench.run(folder, process.execPath, join(root, 'node_modules', compiler, 'bin/tsc'), ...args);

/** Builds the packages `app` and `web` anew. */
export async function buildMonorepo(bench: Workbench, folder: string, compiler: Compiler) {
  // Each thread of TypeScript 7 would repeat some of the instantiations.
  const threads = compiler === 'typescript-7' ? ['--singleThreaded'] : [];
  const output = await tsc(bench, folder, compiler, '--build', '--force', '--extendedDiagnostics', ...threads);
  const [app = NaN, web = NaN] = [...output.matchAll(/^Instantiations: +(\d+)/gm)]
    .map(([, count]) => Number(count));
  const declarationBytes = globSync('packages/{app,web}/dist/**/*.d.ts', { cwd: folder })
    .reduce((sum, path) => sum + readFileSync(join(folder, path)).length, 0);
  return { instantiations: { app, web }, declarationBytes };
}
