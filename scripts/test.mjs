// npm test: installs the packages, builds the project, finds the browsers, runs the tests, and
// prints how many have passed. By default it runs the quick tests, briefly. --gate, --extended and
// --all run those sets of test/sets.ts at length, and a NAME after the first two selects a part. All
// other arguments go to vitest.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { build } from './build.mjs';
import { ensureBrowsers } from './browsers.mjs';
import { findNode24 } from './node-24.mjs';
import { isMissing, needsOf } from './programs.mjs';
import { ensureInstalled } from './setup.mjs';
import { printDurations, printLeftOut } from './test-summary.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const SET_FLAGS = ['--gate', '--extended', '--all'];
const PARTS = { '--gate': ['simulation', 'ways', 'long', 'short'], '--extended': ['faults', 'tools', 'examples'] };
const part = process.argv.find((name, at) => SET_FLAGS.includes(process.argv[at - 1]) && PARTS[process.argv[at - 1]]?.includes(name));
const args = process.argv.slice(2).filter((arg) => !SET_FLAGS.includes(arg) && arg !== part);
const named = SET_FLAGS.filter((flag) => process.argv.includes(flag));
const isAtLength = named.length > 0;
const isQuick = !isAtLength && args.length === 0;
const set = isQuick ? 'quick' : named.length === 1 ? part ?? named[0].slice(2) : 'all';
ensureInstalled(root);
mkdirSync(`${root}/.tmp`, { recursive: true });
// The build uses one core, and most tests wait much of their time, for timers, disks and browsers.
// The tests of these projects only compute, and no delay changes their results. So they run beside
// everything else, with a lower priority.
// Node 24 needs a third less time for them. It also runs the long tests, those that share processes, and
// those in browsers. The others run on the present Node, which in CI is the oldest that Oxbow supports.
const node24 = findNode24();
const behind = [];
if (args.length === 0 && ['quick', 'gate', 'simulation', 'long', 'short', 'all'].includes(set)) {
  behind.push(vitest('computing', projects('simulation', 'pure'), { isQuiet: true, isBehind: true, node: node24 }));
}
if (args.length === 0 && ['tools', 'extended', 'all'].includes(set)) behind.push(searchPlantedBugs(node24));
build({ checksTypes: false });
const missing = ensureBrowsers();
if (node24 === undefined && !isQuick) missing.push('Node 24');
// On a fresh clone, tsx has only just been installed.
const { tsImport } = await import('tsx/esm/api');
const { filesOf } = await tsImport('../test/sets.ts', import.meta.url);
const absent = [...missing, ...needsOf(filesOf(set)).filter(isMissing)];
if (absent.length > 0 && process.env.CI) {
  console.log(`*** No ${absent.join(', no ')}: where CI is set, no test may be left out. ***`);
  console.log('0 passed, 1 failed');
  process.exit(1);
}
const runs = (await Promise.all(args.length > 0
  ? [vitest('test', args)]
  : [longThenShort(), vitest('browsers', projects('shared', 'browsers'), { isQuiet: true, node: node24 })])).flat();
if (isAtLength && args.length === 0) runs.push(await vitest('last', projects('last'), { node: node24 }));
runs.push(...await Promise.all(behind));
for (const { output } of runs) process.stdout.write(output);

const files = runs.flatMap((run) => run.files);
const failures = files.flatMap((file) => file.failures);
const isFiltered = args.some((arg) => /^(-t|--test-?name-?pattern)/i.test(arg) || /:\d+$/.test(arg));
const skipped = isFiltered ? [] : files.flatMap((file) => file.skipped);
if (process.env.CI) failures.push(...skipped.map((name) => `FAILED: ${name}\nWhere CI is set, no test may be skipped.`));
if (isAtLength) printDurations(files);
// Whoever reads only the end of a long log must learn what has failed.
for (const failure of failures.slice(0, 10)) console.log(failure);
printLeftOut({ isQuick, files: isFiltered ? [] : files, absent });
console.log(`${files.reduce((sum, file) => sum + file.passed, 0)} passed, ${failures.length} failed`);
process.exitCode = failures.length === 0 ? 0 : 1;

function projects(...names) {
  // A part of a set has no tests in some projects. test/house/sets.test.ts checks that none is lost.
  return [...names.map((name) => `--project=${name}`), '--passWithNoTests'];
}

async function longThenShort() {
  const long = isAtLength ? [await vitest('long', projects('long'), { node: node24 })] : [];
  return [...long, await vitest('test', projects('node', 'fuzzers'))];
}

/** Runs `npm run sim -- --planted` with a lower priority, and reports it as one test. */
async function searchPlantedBugs(node = process.execPath) {
  const [entry, log] = ['test/sim/cli.ts', `${root}/.tmp/planted.log`];
  const out = openSync(log, 'w');
  const started = Date.now();
  const child = spawn(node, ['--conditions=oxbow-source', '--import', 'tsx', entry, '--planted'], { cwd: root, stdio: ['ignore', out, out] });
  setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  process.once('exit', () => child.kill());
  const [status] = await once(child, 'exit');
  const output = readFileSync(log, 'utf8');
  const failures = status === 0 ? [] : [['FAILED: the search for planted bugs', ...output.trimEnd().split('\n').slice(-2)].join('\n')];
  const file = { file: entry, project: 'planted bugs', ms: Date.now() - started, passed: 1 - failures.length, failures, skipped: [] };
  return { output, files: [file] };
}

/** Runs vitest to its end. A run that `isQuiet` prints nothing, and returns its output. */
async function vitest(name, flags, { isQuiet = false, isBehind = false, node = process.execPath } = {}) {
  const [report, log] = [`${root}/.tmp/${name}-report.jsonl`, `${root}/.tmp/${name}.log`];
  writeFileSync(report, '');
  const out = isQuiet ? openSync(log, 'w') : 'inherit';
  const env = { ...process.env, OXBOW_REPORT: report, OXBOW_SET: set, ...(isAtLength && { OXBOW_TESTS: 'all' }) };
  const child = spawn(
    node,
    ['node_modules/vitest/vitest.mjs', 'run', `--reporter=${isQuick ? 'dot' : 'default'}`, '--reporter=./scripts/test-report.mjs', ...flags],
    { cwd: root, stdio: ['ignore', out, out], env },
  );
  if (isBehind) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  // If the build fails, this process ends early.
  process.once('exit', () => child.kill());
  const [status, signal] = await once(child, 'exit');
  const files = readFileSync(report, 'utf8').split('\n').filter((line) => line !== '').map((line) => JSON.parse(line));
  if (status !== 0 && files.every((file) => file.failures.length === 0)) {
    const failure = `FAILED: vitest ${flags.join(' ')} has ended with ${status ?? signal}. Its output above says why.`;
    files.push({ file: 'vitest', ms: 0, passed: 0, failures: [failure], skipped: [] });
  }
  return { output: isQuiet ? readFileSync(log, 'utf8') : '', files };
}
