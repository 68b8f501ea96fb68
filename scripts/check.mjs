// npm run check: everything that a change must pass before you share it. It takes a few minutes.
// With --source, as in CI, it leaves out the steps that concern tests, and stops at the first failure.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { ensureInstalled } from './setup.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
ensureInstalled(root);
const isSourceOnly = process.argv.includes('--source');
const OF_TESTS = true;
const OXLINT = 'node_modules/oxlint/bin/oxlint';
const WITHOUT_TESTS = ['*.test.ts', '*.test-d.ts', 'testing'].map((pattern) => `--ignore-pattern=${pattern}`);
/** The steps of a stage need those of the earlier stages, and run two at a time. */
const stages = [[
  ['types of the packages (pure folders without timers, DOM and Node types)', ['node_modules/typescript-7/bin/tsc', '-b']],
  ['lint', [OXLINT]],
], [
  // Only one rule needs types, and oxlint would compile every file that it is given.
  ['exhaustive switches', [OXLINT, '--type-aware', 'packages/sdk/src', 'packages/server/src', ...WITHOUT_TESTS]],
  ['import boundaries', ['node_modules/dependency-cruiser/bin/dependency-cruise.mjs', 'packages', '--config', '.dependency-cruiser.cjs', '--output-type', 'err']],
  ['types of create-oxbow', ['node_modules/typescript-7/bin/tsc', '-p', 'packages/create-oxbow']],
], [
  ['types of the calendar', ['node_modules/typescript-7/bin/tsc', '-p', 'packages/examples/calendar/tsconfig.source.json']],
  ['types of the inspections', ['node_modules/typescript-7/bin/tsc', '-p', 'packages/examples/inspections']],
  ['types of the status page', ['node_modules/typescript-7/bin/tsc', '-p', 'packages/server/status-page']],
  ['bundle size', ['scripts/size.mjs']],
  ['public API is the committed one', ['scripts/api.mjs']],
  ['packages as they would be published', ['scripts/packages.mjs']],
  ['types of tests and tools', ['node_modules/typescript-7/bin/tsc', '-p', 'tsconfig.test.json'], OF_TESTS],
  ['types of the tests of the calendar', ['node_modules/typescript-7/bin/tsc', '-p', 'packages/examples/calendar'], OF_TESTS],
], [
  ['unit tests and transcripts', ['node_modules/vitest/vitest.mjs', 'run', 'packages', 'test/house', '--reporter=dot'], OF_TESTS],
  ['a short simulation', ['scripts/run.mjs', 'test/sim/cli.ts', '--seeds', '1..60'], OF_TESTS],
]];
const failed = [];
for (const steps of stages) await Promise.all([inTurn(steps), inTurn(steps)]);
if (failed.length > 0) {
  console.error(`check failed: ${failed.join(', ')}`);
  process.exitCode = 1;
} else console.log('check passed');

/** Takes steps from the queue until it is empty. A step prints its output in one piece. */
async function inTurn(queue) {
  while (queue.length > 0) {
    const [name, args, isOfTests] = queue.shift();
    if (isSourceOnly && (isOfTests || failed.length > 0)) continue;
    const started = Date.now();
    const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] });
    const output = [];
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => output.push(chunk));
    const [status] = await once(child, 'close');
    const seconds = ((Date.now() - started) / 1000).toFixed(1);
    console.log(`${Buffer.concat(output)}${status === 0 ? 'ok  ' : 'FAIL'} ${name} (${seconds} s)`);
    if (status !== 0) failed.push(name);
  }
}
