import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { findProgram } from '../../../scripts/programs.mjs';

const read = (name: string) => readFileSync(new URL(`../../../.github/workflows/${name}`, import.meta.url), 'utf8');

const lint = (input: string) => spawnSync(findProgram('actionlint') ?? 'actionlint', ['-'], { input, encoding: 'utf8' });

test.each(['test.yml', 'gate.yml', 'extended.yml'])('actionlint accepts the GitHub workflow %s, and would notice a mistake in it', (name) => {
  expect(lint(read(name))).toMatchObject({ status: 0, stdout: '' });
  expect(lint(read(name).replace('runs-on', 'runs-in'))).toMatchObject({ status: 1, stdout: expect.stringContaining('runs-in') });
});
