// npm run check: the types, the lint and the import rules, which you run after each change. With
// --source, as in CI, it leaves out the types of the tests, and also measures and packs the packages.
// It stops after the first stage in which a step has failed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { ensureInstalled } from './setup.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
ensureInstalled(root);
const isSourceOnly = process.argv.includes('--source');
const TSC = 'node_modules/typescript-7/bin/tsc';
const OXLINT = 'node_modules/oxlint/bin/oxlint';
const WITHOUT_TESTS = ['*.test.ts', '*.test-d.ts', 'testing'].map((pattern) => `--ignore-pattern=${pattern}`);
const IMPORT_RULES = ['node_modules/dependency-cruiser/bin/dependency-cruiser.mjs', 'packages', '--config', '.dependency-cruiser.cjs', '--output-type', 'err'];
/** The steps of a stage need those of the earlier stages, and run two at a time. */
const stages = [[
  ['types of the packages (pure folders without timers, DOM and Node types)', [TSC, '-b']],
  ['lint', [OXLINT]],
], [
  ...(isSourceOnly ? [
    ['types of the calendar', [TSC, '-p', 'packages/examples/calendar/tsconfig.source.json']],
  ] : [
    ['types of tests and tools', [TSC, '-p', 'tsconfig.test.json']],
    ['types of the calendar and its tests', [TSC, '-p', 'packages/examples/calendar']],
  ]),
  ['types of the inspections', [TSC, '-p', 'packages/examples/inspections']],
  ['types of create-oxbow', [TSC, '-p', 'packages/create-oxbow']],
  ['types of the server for pages', [TSC, '-p', 'packages/server/tsconfig.in-page.json']],
  ['types of the status page', [TSC, '-p', 'packages/server/status-page']],
  // Only one rule needs types, and oxlint would compile every file that it is given.
  ['exhaustive switches', [OXLINT, '--type-aware', 'packages/sdk/src', 'packages/server/src', ...WITHOUT_TESTS]],
  ['import boundaries', [...IMPORT_RULES, ...(isSourceOnly ? [] : ['--cache', '--cache-strategy', 'content'])]],
], !isSourceOnly ? [] : [
  ['packages as they would be published', ['scripts/packages.mjs']],
  ['bundle size', ['scripts/size.mjs']],
  ['public API is the committed one', ['scripts/api.mjs']],
]];
const failed = [];
for (const steps of stages) {
  if (failed.length === 0) await Promise.all([inTurn(steps), inTurn(steps)]);
}
if (failed.length > 0) {
  console.error(`check failed: ${failed.join(', ')}`);
  process.exitCode = 1;
} else console.log('check passed');

/** Takes steps from the queue until it is empty. A step prints its output in one piece. */
async function inTurn(queue) {
  while (queue.length > 0) {
    const [name, args] = queue.shift();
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
