/**
 * Vite restarts when a file that its configuration imports is saved. If the starter's app were one
 * of them, each save would disconnect the pages, which could then miss an update or an error.
 */
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { expect, test } from 'vitest';

test("the starter's Vite configuration does not import the app", async () => {
  const { metafile } = await build({
    absWorkingDir: fileURLToPath(new URL('../../../packages/create-oxbow/template', import.meta.url)),
    entryPoints: ['vite.config.ts'],
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    write: false,
    metafile: true,
  });
  const files = Object.keys(metafile.inputs);
  expect(files).toContain('server/accounts.ts');
  expect(files).not.toContain('src/app/app.ts');
});
