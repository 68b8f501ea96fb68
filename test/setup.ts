/**
 * Runs before each test file. It gives fast-check its seed and its default number of runs, so that
 * no property can forget them, and it adds the seed to the message of each failure. It also
 * measures the processor time of the file.
 */
import { readFileSync } from 'node:fs';
import type * as FastCheck from 'fast-check';
import { afterAll, beforeEach, vi } from 'vitest';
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

/** Only Linux says what the child processes have used, and only once they have ended. */
function processorMs(): number {
  const { user, system } = process.cpuUsage();
  const ownMs = (user + system) / 1_000;
  if (process.platform !== 'linux') return ownMs;
  // The fields `cutime` and `cstime` of proc(5), in hundredths of a second.
  const fields = readFileSync('/proc/self/stat', 'utf8').replace(/^.*\) /su, '').split(' ');
  return ownMs + (Number(fields[13]) + Number(fields[14])) * 10;
}

const startMs = processorMs();

afterAll(({}, file) => {
  Object.assign(file.meta, { processorMs: Math.round(processorMs() - startMs) });
});
