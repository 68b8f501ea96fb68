/** A test that changes what its whole process sees would break another file, and only sometimes. */
import { existsSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { SHARING } from '../../sets.js';

const SIGNS_OF_CHANGE = new RegExp([
  'vi\\.(mock|stub|useFakeTimers)', '@vitest-env', 'globalThis', 'process\\.(env|chdir|on)', '(Object|Array)\\.prototype',
  'fake-browser', 'kept-in-session', 'node-datachannel',
].join('|'), 'u');

const inRoot = (file: string): URL => new URL(`../../../${file}`, import.meta.url);

test('no file that shares its process shows a sign of changing it', () => {
  const suspects = SHARING.filter((file) => !existsSync(inRoot(file)) || SIGNS_OF_CHANGE.test(readFileSync(inRoot(file), 'utf8')));
  expect(SHARING.length).toBeGreaterThan(0);
  expect(suspects, 'Remove these files from test/sharing-processes.txt.').toEqual([]);
});
