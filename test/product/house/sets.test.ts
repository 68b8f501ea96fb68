import { execFile } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { needsOf } from '../../../scripts/programs.mjs';
import {
  EXAMPLES, filesOf, FUZZERS, GATE_PARTS, LONG_IN_GATE, PARTS, PIECES, plantedBugsOf, QUICK, TOOLS,
} from '../../sets.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));

/** Asks Vitest, because a file could also be missing from all its projects, or be in two. */
async function listedFor(set: string): Promise<string[]> {
  const env = { ...process.env, CI: 'true', OXBOW_TESTS: 'all', OXBOW_SET: set, NO_COLOR: '1' };
  const { stdout } = await promisify(execFile)(process.execPath, ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly'], { cwd: root, env });
  return stdout.match(/\S+\.test\.ts$/gm) ?? [];
}

const inBoth = globSync([...FUZZERS], { cwd: root });

test('every test file runs once, in the gate or in a part of the extended set, and the fuzzers run in both', async () => {
  const [gate, ...parts] = await Promise.all([listedFor('gate'), ...PARTS.map(listedFor)]);
  expect([...gate, ...parts.flat()].sort()).toEqual([...filesOf('all'), ...inBoth].sort());
  expect(gate).toEqual(expect.arrayContaining([...filesOf('quick'), ...inBoth]));
});

test('the jobs of the GitHub workflow run each file of the gate once', () => {
  expect(GATE_PARTS.flatMap(filesOf).sort()).toEqual(filesOf('gate').sort());
  expect(readFileSync(`${root}/.github/workflows/gate.yml`, 'utf8')).toContain(`part: [${GATE_PARTS.join(', ')}]`);
});

test.each(['faults', 'tools', 'examples'])('the pieces of "%s" have each of its files once, and none is empty', (part) => {
  const pieces = PIECES.filter((name) => name.startsWith(`${part}/`)).map(filesOf);
  expect(pieces.flat().sort()).toEqual(filesOf(part).sort());
  expect(pieces).not.toContainEqual([]);
});

test('the pieces of "planted" have each bug once', () => {
  const bugs = Array.from({ length: 100 }, (_, index) => index);
  const dealt = PIECES.filter((name) => name.startsWith('planted/')).flatMap((piece) => plantedBugsOf(piece, bugs));
  expect(dealt.sort((a, b) => a - b)).toEqual(bugs);
  expect(plantedBugsOf('planted', bugs)).toEqual(bugs);
});

test('the nightly workflow has a job for each piece', () => {
  const [, listed = ''] = /piece: \[([^\]]*)\]/.exec(readFileSync(`${root}/.github/workflows/extended.yml`, 'utf8')) ?? [];
  expect(listed.trim().split(/,\s*/)).toEqual(PIECES);
});

test('the gate has all short tests, every seed and every kind of server', () => {
  const belongsToGate = /(?<!\.long)\.test\.ts$|^test\/(shared\/sim\/|servers\/ways\/ways)/;
  expect(filesOf('gate')).toEqual(expect.arrayContaining(filesOf('all').filter((file) => belongsToGate.test(file))));
});

test('the quick tests need no other program than PostgreSQL', () => {
  expect(needsOf(filesOf('quick'))).toEqual(['postgres']);
});

test.each(['gate', 'faults', 'examples'] as const)('the set "%s" needs no program that .ci/run installs only for "tools"', (set) => {
  const onlyForTools = /has_tools; then packages\+=\((.+)\)/.exec(readFileSync(`${root}/.ci/run`, 'utf8'))?.[1]?.split(' ') ?? [];
  const isOnlyForTools = (need: string) => onlyForTools.includes(need);
  expect(needsOf(filesOf('tools')).filter(isOnlyForTools)).toContain('nginx');
  expect(needsOf(filesOf(set)).filter(isOnlyForTools)).toEqual([]);
});

test('each name in the lists is that of a file', () => {
  const patterns = [...LONG_IN_GATE, ...QUICK, ...FUZZERS, ...TOOLS, ...EXAMPLES].flatMap((pattern) => {
    const [before, names = '', after = ''] = pattern.split(/[{}]/);
    return names.split(',').map((name) => `${before}${name}${after}`);
  });
  expect(patterns.filter((pattern) => globSync(pattern, { cwd: root }).length === 0)).toEqual([]);
});
