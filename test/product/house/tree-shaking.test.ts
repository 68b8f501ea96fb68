/**
 * Checks that a web page contains only the parts of the SDK that it uses. For this, no module of
 * the SDK may do anything merely because it is imported.
 */
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { expect, test } from 'vitest';

const sdk = fileURLToPath(new URL('../../../packages/sdk', import.meta.url));

/** Returns the folders of packages/sdk/src whose code is in a bundle of this script. */
async function foldersIn(contents: string): Promise<string[]> {
  const { metafile } = await build({
    stdin: { contents, resolveDir: sdk },
    bundle: true, write: false, metafile: true, format: 'esm', platform: 'browser',
    conditions: ['oxbow-source'], external: ['react'], absWorkingDir: sdk, logLevel: 'error',
  });
  const folders = new Set<string>();
  for (const { inputs } of Object.values(metafile.outputs)) {
    for (const [file, { bytesInOutput }] of Object.entries(inputs)) {
      const folder = /^src\/(\w+)\//.exec(file)?.[1];
      if (folder !== undefined && bytesInOutput > 0) folders.add(folder);
    }
  }
  return [...folders].sort();
}

test('a page that opens a replica contains the whole core', async () => {
  const folders = await foldersIn("import { openReplica } from '@oxbow/sdk'; console.log(openReplica)");
  expect(folders).toEqual(expect.arrayContaining(['drivers', 'host', 'model', 'protocol', 'replica']));
});

test('a page that only defines an app contains no replica', async () => {
  const folders = await foldersIn("import { defineApp, table } from '@oxbow/sdk'; console.log(defineApp, table)");
  expect(folders).toEqual(['model', 'protocol']);
});

test('the React hooks and TanStack collections do not contain another copy of the core', async () => {
  expect(await foldersIn("export * from '@oxbow/sdk/react'")).toEqual(['bindings', 'features', 'model', 'protocol', 'react']);
  expect(await foldersIn("export * from '@oxbow/sdk/tanstack'")).toEqual(['api', 'features', 'model', 'protocol', 'replica', 'tanstack']);
});

test('a bundle of the shared app lacks the rules that the module of the server adds', async () => {
  const bundleOf = async (name: string): Promise<string> => {
    const { outputFiles } = await build({
      entryPoints: [fileURLToPath(new URL(`../../features/spaces/${name}.ts`, import.meta.url))],
      bundle: true, write: false, format: 'esm', conditions: ['oxbow-source'],
    });
    return outputFiles.map(({ text }) => text).join();
  };
  expect(await bundleOf('cards-server')).toContain('no-manager');
  expect(await bundleOf('cards-app')).not.toContain('no-manager');
});

test('an import without names adds no code', async () => {
  expect(await foldersIn("import '@oxbow/sdk'; import '@oxbow/sdk/react'; import '@oxbow/sdk/tanstack'")).toEqual([]);
});

test('an app with mirrored tables brings a page no SQL and no worker', async () => {
  const { metafile } = await build({
    stdin: { contents: "export { mirrored } from '@oxbow/sdk/mirror'", resolveDir: sdk },
    bundle: true, write: false, metafile: true, format: 'esm', conditions: ['oxbow-source'], absWorkingDir: sdk,
  });
  const files = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.entries(inputs))
    .flatMap(([file, { bytesInOutput }]) => (bytesInOutput > 0 ? [file] : []));
  expect(files.filter((file) => !/^src\/(model|protocol|features\/backend\/rows)\//.test(file)))
    .toEqual(['src/features/mirror/base/mirrored.ts']);
});

test('an app with jobs brings a page the rows of coordination, and no worker, feed, report or library', async () => {
  const { metafile } = await build({
    stdin: { contents: "export { coordination, enqueue, failedJobs, holderOf, holds } from '@oxbow/sdk/backend'", resolveDir: sdk },
    bundle: true, write: false, metafile: true, format: 'esm', conditions: ['oxbow-source'], absWorkingDir: sdk,
  });
  const files = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.entries(inputs))
    .flatMap(([file, { bytesInOutput }]) => (bytesInOutput > 0 ? [file] : []));
  expect(files).toContain('src/features/backend/rows/jobs.ts');
  expect(files.filter((file) => !/^src\/(model|protocol|features\/backend\/rows)\//.test(file))).toEqual([]);
});
