/** Runs existing tests again with the oldest version of each library that the manual allows. */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { fetchedPackages } from '../../product/install/fetched-packages.js';
import { mustPassWith, OLDEST, TESTS_OF_PEERS } from './other-versions.js';

const folder = resolve('.tmp/oldest-peers');

beforeAll(() => void fetchedPackages(folder, OLDEST, ['--include=optional', '--legacy-peer-deps']), 900_000);

test.each(['sdk', 'server'])('the manual names the oldest version of each peer of the %s', (name) => {
  const { peerDependencies } = JSON.parse(readFileSync(`packages/${name}/package.json`, 'utf8'));
  expect(Object.keys(peerDependencies).filter((peer) => !(peer in OLDEST))).toEqual([]);
});

test.each(TESTS_OF_PEERS)('%s passes with the oldest libraries', (file, names) =>
  mustPassWith(folder, file, names), 900_000);
