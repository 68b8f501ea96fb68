import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { globSync } from 'tinyglobby';
import { expect, test } from 'vitest';
import { needsOf } from '../../scripts/programs.mjs';
import { filesOf, LONG_IN_GATE, QUICK } from '../sets.js';

const root = fileURLToPath(new URL('../../', import.meta.url));

/** Asks Vitest, because a file could also be missing from all its projects, or be in two. */
async function listedFor(set: string): Promise<string[]> {
  const env = { ...process.env, CI: 'true', OXBOW_TESTS: 'all', OXBOW_SET: set, NO_COLOR: '1' };
  const { stdout } = await promisify(execFile)(process.execPath, ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly'], { cwd: root, env });
  return stdout.match(/\S+\.test\.ts$/gm) ?? [];
}

test('every test file runs exactly once, in the gate or in the extended set', async () => {
  const [gate, extended] = await Promise.all([listedFor('gate'), listedFor('extended')]);
  expect([...gate, ...extended].sort()).toEqual(filesOf('all'));
  expect(extended).toContain('test/sim/planted.long.test.ts');
  expect(gate).toEqual(expect.arrayContaining(filesOf('quick')));
});

test('the gate has all short tests, every seed and every kind of server', () => {
  const belongsToGate = /(?<!\.long)\.test\.ts$|^test\/(sim\/(?!planted)|ways)/;
  expect(filesOf('extended').filter((file) => belongsToGate.test(file))).toEqual([]);
});

test('the quick tests need no other program than PostgreSQL', () => {
  expect(needsOf(filesOf('quick'))).toEqual(['postgres']);
});

test('the gate needs no program that .ci/run installs only for the extended set', () => {
  const onlyExtended = /--gate \] \|\| packages\+=\((.+)\)/.exec(readFileSync(`${root}/.ci/run`, 'utf8'))?.[1]?.split(' ') ?? [];
  const isOnlyExtended = (need: string) => onlyExtended.includes(need);
  expect(needsOf(filesOf('extended')).filter(isOnlyExtended)).toContain('nginx');
  expect(needsOf(filesOf('gate')).filter(isOnlyExtended)).toEqual([]);
});

test('each name in the lists is that of a file', () => {
  const patterns = [...LONG_IN_GATE, ...QUICK].flatMap((pattern) => {
    const [before, names = '', after = ''] = pattern.split(/[{}]/);
    return names.split(',').map((name) => `${before}${name}${after}`);
  });
  expect(patterns.filter((pattern) => globSync(pattern, { cwd: root }).length === 0)).toEqual([]);
});
