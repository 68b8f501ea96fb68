// npm test: installs the packages, builds the project, finds the browsers, runs the tests, and
// prints how many have passed. Files that end with .long.test.ts run only with --all, or if they
// are named.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { build } from './build.mjs';
import { ensureBrowsers } from './browsers.mjs';
import { findNode24 } from './node-24.mjs';
import { testsLeftOut } from './programs.mjs';
import { ensureInstalled } from './setup.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const args = process.argv.slice(2).filter((arg) => arg !== '--all');
const isAll = args.length < process.argv.length - 2;
ensureInstalled(root);
mkdirSync(`${root}/.tmp`, { recursive: true });
// The build uses one core, and most tests wait much of their time, for timers, disks and browsers.
// The tests of these projects only compute, and no delay changes their results. So they run beside
// everything else, with a lower priority.
const COMPUTING = ['simulation', 'pure'];
const behind = args.length > 0 ? [] : [vitest('computing', COMPUTING.map((name) => `--project=${name}`), { isBehind: true })];
build();
const missing = ensureBrowsers();
if (findNode24() === undefined) missing.push('Node 24');
const leftOut = testsLeftOut();
const absent = [...missing, ...new Set(leftOut.flatMap((tests) => tests.missing))];
if (absent.length > 0 && process.env.CI) {
  console.log(`*** No ${absent.join(', no ')}: where CI is set, no test may be left out. ***`);
  console.log('0 passed, 1 failed');
  process.exit(1);
}
const runs = await Promise.all([vitest('test', args.length > 0 ? args : ['--project=node', '--project=browsers']), ...behind]);
for (const { output } of runs) process.stdout.write(output);
const passed = runs.reduce((sum, run) => sum + run.passed, 0);
const failed = runs.reduce((sum, run) => sum + run.failed, 0);
// Whoever reads only the end of a long log must learn what has failed.
for (const failure of runs.flatMap((run) => run.failures).slice(0, 10)) console.log(failure);
for (const engine of missing) {
  console.log(`*** NOT RUN: the tests in ${engine}, which is not installed on this machine. ***`);
}
for (const tests of leftOut) {
  console.log(`*** NOT RUN: ${tests.files}, because this machine has no ${tests.missing.join(', no ')}. ***`);
}
if (!isAll && args.length === 0) console.log('Long tests were left out: npm test -- --all runs them too.');
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;

/** Runs vitest to its end. A run that `isBehind` prints nothing, and returns its output. */
async function vitest(name, flags, { isBehind = false } = {}) {
  const [report, log] = [`${root}/.tmp/${name}-report.json`, `${root}/.tmp/${name}.log`];
  rmSync(report, { force: true });
  const out = isBehind ? openSync(log, 'w') : 'inherit';
  const child = spawn(
    process.execPath,
    ['node_modules/vitest/vitest.mjs', 'run', '--reporter=default', '--reporter=json', `--outputFile.json=${report}`, ...flags],
    { cwd: root, stdio: ['ignore', out, out], env: { ...process.env, ...(isAll && { OXBOW_TESTS: 'all' }) } },
  );
  if (isBehind) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  // If the build fails, this process ends early.
  process.once('exit', () => child.kill());
  const [status] = await once(child, 'exit');
  const output = isBehind ? readFileSync(log, 'utf8') : '';
  if (!existsSync(report)) return { output, passed: 0, failed: 1, failures: [`FAILED: vitest wrote no ${report}`] };
  const totals = JSON.parse(readFileSync(report, 'utf8'));
  const failedFiles = totals.testResults.filter((file) => file.status === 'failed' && file.assertionResults.length === 0).length;
  // An error outside of any test makes the run fail, but vitest does not count it as a failed test.
  const failed = totals.numFailedTests + failedFiles || Number(status !== 0);
  return { output, passed: totals.numPassedTests, failed, failures: totals.testResults.flatMap(failuresIn) };
}

/** For each failed test of a file in vitest's report: its name, and the start of its message. */
function failuresIn(file) {
  const described = (name, message) =>
    `FAILED: ${file.name.replace(root, '')}${name}\n${message.split('\n').slice(0, 12).join('\n').slice(0, 1500)}`;
  const tests = file.assertionResults.filter((test) => test.status === 'failed');
  if (tests.length === 0) return file.status === 'failed' ? [described('', file.message)] : [];
  return tests.map((test) => described(` > ${test.fullName} (${Math.round(test.duration)} ms)`, test.failureMessages.join('\n')));
}
