/** Runs existing tests again with other versions of the libraries that Oxbow works with. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect } from 'vitest';

const { typescript = '', zod = '', ...peers } = Object.fromEntries(
  [...readFileSync('docs/reference/platforms.md', 'utf8').matchAll(/`(@?[\w/-]+)@([\d.]+)`/g)]
    .map(([, name = '', version = '']) => [name, version]),
);

/** The oldest version of each library that the manual allows. */
export const OLDEST = peers;
/** These are tested apart, because some of the tests below need a newer Zod. */
export const OLDEST_FOR_APPS = { typescript, zod };

/** The test files that use those libraries, each with a pattern for the names of its tests. */
export const TESTS_OF_PEERS: readonly (readonly [file: string, names: string])[] = [
  ['test/features/frameworks/hooks.test.ts', '.'],
  ['test/features/text/editors.test.ts', '.'],
  ['test/product/dev/vite.long.test.ts', 'saved code|aliases'],
  ['packages/sdk/src/tanstack/space-collection.test.ts', '.'],
  ['packages/sdk/src/features/peers/drivers/node-webrtc.test.ts', '.'],
  ['packages/server/src/app-tests/fuzz.test.ts', 'double owner'],
  ['packages/server/src/drivers/files/s3-bucket.test.ts', '.'],
];

export async function mustPassWith(libraries: string, file: string, names: string): Promise<void> {
  const config = 'test/features/frameworks/other-versions.config.ts';
  const args = ['node_modules/vitest/vitest.mjs', 'run', file, '-t', names, '--config', config];
  const env = { ...process.env, OXBOW_LIBRARIES: libraries, NO_COLOR: '1' };
  const { stdout } = await promisify(execFile)(process.execPath, args, { env });
  expect(stdout).toMatch(/Tests +\d+ passed/);
}
