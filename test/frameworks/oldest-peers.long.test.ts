/** Runs existing tests again with the oldest version of each library that the manual allows. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { fetchedPackages } from '../install/fetched-packages.js';

const folder = resolve('.tmp/oldest-peers');
const oldest = Object.fromEntries([...readFileSync('docs/reference/platforms.md', 'utf8').matchAll(/`(@?[\w/-]+)@([\d.]+)`/g)]
  .map(([, name = '', version = '']) => [name, version]));

beforeAll(() => void fetchedPackages(folder, oldest, ['--include=optional', '--legacy-peer-deps']), 900_000);

test.each(['sdk', 'server'])('the manual names the oldest version of each peer of the %s', (name) => {
  const { peerDependencies } = JSON.parse(readFileSync(`packages/${name}/package.json`, 'utf8'));
  expect(Object.keys(peerDependencies).filter((peer) => !(peer in oldest))).toEqual([]);
});

test.each([
  ['test/frameworks/hooks.test.ts', '.'],
  ['test/text/editors.test.ts', '.'],
  ['test/dev/vite.long.test.ts', 'saved code|aliases'],
  ['packages/sdk/src/tanstack/space-collection.test.ts', '.'],
  ['packages/sdk/src/features/peers/drivers/node-webrtc.test.ts', '.'],
  ['packages/server/src/app-tests/fuzz.test.ts', 'double owner'],
  ['packages/server/src/drivers/files/s3-bucket.test.ts', '.'],
])('%s passes with the oldest libraries', async (file, names) => {
  const args = ['node_modules/vitest/vitest.mjs', 'run', file, '-t', names, '--config', 'test/frameworks/oldest-peers.config.ts'];
  const { stdout } = await promisify(execFile)(process.execPath, args, { env: { ...process.env, OXBOW_OLDEST_PEERS: folder, NO_COLOR: '1' } });
  expect(stdout).toMatch(/Tests +\d+ passed/);
}, 900_000);
