/** Lets a benchmark run the SDK of another commit beside that of this checkout. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'esbuild';

export const root = fileURLToPath(new URL('../../../', import.meta.url));

/** Unpacks the SDK and the server of that commit into a new folder. The plugin bundles that SDK. */
export function sdkOf(commit: string, folder: string): Plugin {
  mkdirSync(folder);
  const paths = ['packages/sdk', 'packages/server', 'tsconfig.base.json'];
  const input = execFileSync('git', ['archive', commit, ...paths], { cwd: root, maxBuffer: Infinity });
  execFileSync('tar', ['-x'], { cwd: folder, input });
  const sdk = join(folder, 'packages/sdk');
  const { exports } = JSON.parse(readFileSync(join(sdk, 'package.json'), 'utf8'));
  const sourceOf = (entry: string): string => join(sdk, exports[entry].types['oxbow-source']);
  // That commit may have spread its internals over several entries.
  const internal = join(sdk, 'all-internals.ts');
  const internalEntries = ['./internal', './model', './protocol'].filter((entry) => entry in exports);
  writeFileSync(internal, internalEntries.map((entry) => `export * from ${JSON.stringify(sourceOf(entry))};\n`).join(''));
  return {
    name: 'earlier SDK',
    setup: (build) => build.onResolve({ filter: /^@oxbow\/sdk($|\/)/ }, ({ path }) =>
      ({ path: path === '@oxbow/sdk/internal' ? internal : sourceOf(path.replace('@oxbow/sdk', '.')) })),
  };
}
