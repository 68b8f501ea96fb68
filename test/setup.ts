/**
 * Runs before each test file. It gives fast-check its seed and its default number of runs, so that
 * no property can forget them, and it adds the seed to the message of each failure.
 */
import type * as FastCheck from 'fast-check';
import { beforeEach, vi } from 'vitest';
import { isAtLength, runs, SEED } from './chance.js';

// This replaces nothing. Vitest calls the function only when a test imports fast-check, which takes
// about 40 ms. Nine of ten files do not need it.
vi.mock('fast-check', async (importOriginal) => {
  const fc = await importOriginal<typeof FastCheck>();
  fc.configureGlobal({ seed: SEED, numRuns: runs(100) });
  return fc;
});

const variables = `SEED=${SEED}${isAtLength ? ' OXBOW_TESTS=all' : ''}`;

beforeEach(({ onTestFailed }) => {
  onTestFailed(({ task }) => {
    const [error] = task.result?.errors ?? [];
    if (error === undefined) return;
    const message = `${error.message}\nTo repeat with the same seed: ${variables} npx vitest run ${task.file.name}`;
    // Some reporters print the stack, which begins with a copy of the message.
    if (error.stack !== undefined) error.stack = error.stack.replace(error.message, () => message);
    error.message = message;
  });
});
