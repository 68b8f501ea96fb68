import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { findProgram } from '../../scripts/programs.mjs';

const workflow = readFileSync(new URL('../../.github/workflows/test.yml', import.meta.url), 'utf8');

const lint = (input: string) => spawnSync(findProgram('actionlint') ?? 'actionlint', ['-'], { input, encoding: 'utf8' });

test('actionlint accepts the GitHub workflow, and would notice a mistake in it', () => {
  expect(lint(workflow)).toMatchObject({ status: 0, stdout: '' });
  expect(lint(workflow.replace('matrix.command', 'matrix.comand'))).toMatchObject({ status: 1, stdout: expect.stringContaining('comand') });
});
