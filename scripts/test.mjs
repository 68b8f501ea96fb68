// npm test: installs the packages, builds the project, finds the browsers, runs the tests, and
// prints how many have passed. Files that end with .long.test.ts run only with --all, or if they
// are named.
import { mkdirSync, readFileSync } from 'node:fs';
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { build } from './build.mjs';
import { ensureBrowsers } from './browsers.mjs';
import { findNode24 } from './node-24.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
build();
const missing = ensureBrowsers();
if (findNode24() === undefined) missing.push('Node 24');
if (missing.length > 0 && process.env.CI) {
  console.log(`*** No ${missing.join(', no ')}: where CI is set, the tests must run in every engine. ***`);
  console.log('0 passed, 1 failed');
  process.exit(1);
}
mkdirSync(`${root}/.tmp`, { recursive: true });
const report = `${root}/.tmp/test-report.json`;
const args = process.argv.slice(2).filter((arg) => arg !== '--all');
const isAll = args.length < process.argv.length - 2;
const run = spawnSync(
  process.execPath,
  ['node_modules/vitest/vitest.mjs', 'run', '--reporter=default', '--reporter=json', `--outputFile.json=${report}`, ...args],
  { cwd: root, stdio: 'inherit', env: { ...process.env, ...(isAll && { OXBOW_TESTS: 'all' }) } },
);
const totals = JSON.parse(readFileSync(report, 'utf8'));
const failedFiles = totals.testResults.filter((file) => file.status === 'failed' && file.assertionResults.length === 0).length;
// An error outside of any test makes the run fail, but vitest does not count it as a failed test.
const failed = totals.numFailedTests + failedFiles || Number(run.status !== 0);
for (const engine of missing) {
  console.log(`*** NOT RUN: the tests in ${engine}, which is not installed on this machine. ***`);
}
if (!isAll && args.length === 0) console.log('Long tests were left out: npm test -- --all runs them too.');
console.log(`${totals.numPassedTests} passed, ${failed} failed`);
process.exit(run.status ?? 1);
