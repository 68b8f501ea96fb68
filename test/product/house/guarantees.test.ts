/** A promise that only the extended set tests could stay broken for many commits. */
import { existsSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { expect, test } from 'vitest';
import { filesOf } from '../../sets.js';

/**
 * The beginnings of the promises that may wait for the extended set, because breaking them loses,
 * doubles and leaks no data. Every other promise counts as one about data, and so does a new one.
 */
const NOT_ABOUT_DATA = [
  'Each secret can be rotated without a failed request',
  '20 nodes on one database share the spaces evenly',
  'No space is migrated while a node with an older app runs',
  'In [the dev loop](../build/dev-loop.md)',
];

const inRoot = (file: string) => new URL(`../../../${file}`, import.meta.url);
const read = (file: string) => readFileSync(inRoot(file), 'utf8');

/** A promise may also name a checker or a topic, which the gate's tests import. */
function reachedByGate(): Set<string> {
  const reached = new Set(filesOf('gate'));
  for (const file of reached) {
    for (const [, path] of read(file).matchAll(/from '(\.[^']*)\.js'/g)) {
      const imported = posix.join(posix.dirname(file), `${path}.ts`);
      if (existsSync(inRoot(imported))) reached.add(imported);
    }
  }
  return reached;
}

test('every promise about lost, doubled or leaked data names a test of the gate', () => {
  const reached = reachedByGate();
  const rows = read('docs/internals/guarantees.md').split('\n').filter((line) => /^\| (?!promise \||---)/.test(line));
  const outside = rows.filter((row) => !row.split('`').some((name) => reached.has(name)));
  expect(rows.length).toBeGreaterThan(150);
  expect(outside).toEqual(NOT_ABOUT_DATA.map((start) => expect.stringContaining(`| ${start}`)));
});
