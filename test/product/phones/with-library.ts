/** Bundles the programs of this folder with one of the modules in libraries/. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { expect, onTestFinished } from 'vitest';

export const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
export const run = promisify(execFile);

export function scratch(): string {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-phones-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export async function bundled(program: string, library: string, modules = ''): Promise<string> {
  const outfile = join(scratch(), 'program.mjs');
  const [native, addon] = [here('libraries/expo-native.js'), join(modules, 'better-sqlite3/lib/index.js')];
  await build({
    entryPoints: [here(program)], outfile, bundle: true, format: 'esm', platform: 'node',
    conditions: ['oxbow-source'], define: { __DEV__: 'false' }, logLevel: 'error',
    external: ['lmdb', 'node-datachannel', 'node:sqlite', addon], nodePaths: [modules],
    banner: { js: "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);" },
    alias: {
      library: here(`libraries/${library}.js`), expo: native, 'react-native': native,
      'better-sqlite3': addon,
      'expo-sqlite': join(modules, 'expo-sqlite'),
      '@capacitor-community/sqlite': join(modules, '@capacitor-community/sqlite'),
    },
  });
  return outfile;
}

export async function expectLaws(library: string, modules?: string): Promise<void> {
  const program = await bundled('sqlite-checks.js', library, modules);
  for (const journal of ['DELETE', 'WAL']) {
    const { checks, failures } = JSON.parse((await run(process.execPath, ['--expose-gc', program, scratch(), journal])).stdout);
    expect({ journal, failures }).toEqual({ journal, failures: [] });
    expect(checks).toBeGreaterThan(20);
  }
}
