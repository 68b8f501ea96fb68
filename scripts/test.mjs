// npm test: installs the packages and browsers, builds the project, starts Vitest, and prints how
// many tests have passed. By default it runs the quick tests, briefly. --gate, --extended and --all
// run those sets of test/sets.ts at length, and a NAME after the first two selects a part or a piece.
// All other arguments go to Vitest.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { constants, setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { Worker } from 'node:worker_threads';
import { build } from './build.mjs';
import { ensureBrowsers, ensureChromium } from './browsers.mjs';
import { isMissing, needsOf } from './programs.mjs';
import { ensureInstalled } from './setup.mjs';
import { printDurations, printLeftOut } from './test-summary.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const VITEST = 'node_modules/vitest/vitest.mjs';
// The preparations block this thread, and some of them print nothing for minutes.
const signOfLife = new Worker(
  "setInterval(() => require('node:fs').writeSync(2, 'Still preparing the tests …\\n'), 20_000)", { eval: true },
);
ensureInstalled(root);
// On a fresh clone, tsx has only just been installed.
const { tsImport } = await import('tsx/esm/api');
const { filesOf, GATE_PARTS, PARTS, PIECES } = await tsImport('../test/sets.ts', import.meta.url);

const { set, isAtLength, args } = readArguments(process.argv.slice(2));
const isQuick = set === 'quick';
const isSideBySide = isAtLength && args.length === 0;
mkdirSync(`${root}/.tmp`, { recursive: true });
// With this cache, Node starts the many workers, servers and commands faster. Each run
// begins with an empty one, because it would keep the code of temporary files forever.
process.env.NODE_COMPILE_CACHE = `${root}/.tmp/compile-cache`;
await rm(process.env.NODE_COMPILE_CACHE, { recursive: true, force: true });
const environment = { ...process.env, OXBOW_SET: set, ...(isAtLength && { OXBOW_TESTS: 'all' }) };
const projectsWithTests = isSideBySide ? listProjects() : [];
// These only compute, and no delay changes their results. So they get a low priority, and use the
// time in which the installation of the browsers and the other tests wait.
const computing = isSideBySide ? runProjects('computing', ['simulation', 'pure'], { isBehind: true }) : [];
build({ checksTypes: false });
const absent = [...(isQuick ? ensureChromium() : ensureBrowsers()), ...needsOf(filesOf(set)).filter(isMissing)];
if (absent.length > 0 && process.env.CI) {
  console.log(`*** No ${absent.join(', no ')}: where CI is set, no test may be left out. ***`);
  console.log('0 passed, 1 failed');
  process.exit(1);
}
await signOfLife.terminate();

const files = [...await (isSideBySide ? runSideBySide() : vitest('test', args)), ...await computing];
const failures = files.flatMap((file) => file.failures);
const isFiltered = args.some((arg) => /^(-t|--test-?name-?pattern)/i.test(arg) || /:\d+$/.test(arg));
const skipped = isFiltered ? [] : files.flatMap((file) => file.skipped);
if (process.env.CI) failures.push(...skipped.map((name) => `FAILED: ${name}\nWhere CI is set, no test may be skipped.`));
if (files.length === 0) failures.push('FAILED: no test has run.');
if (isAtLength) printDurations(files);
// Whoever reads only the end of a long log must learn what has failed.
for (const failure of failures.slice(0, 10)) console.log(failure);
printLeftOut({ isQuick, files: isFiltered ? [] : files, absent });
console.log(`${files.reduce((sum, file) => sum + file.passed, 0)} passed, ${failures.length} failed`);
process.exitCode = failures.length === 0 ? 0 : 1;

function readArguments(all) {
  const names = { '--gate': GATE_PARTS, '--extended': [...PARTS, ...PIECES], '--all': [] };
  const [flag, name, ...rest] = all;
  if (!Object.hasOwn(names, flag)) return { set: all.length === 0 ? 'quick' : 'all', isAtLength: false, args: all };
  if (names[flag].includes(name)) return { set: name, isAtLength: true, args: rest };
  if (flag !== '--all' && name !== undefined && !name.startsWith('-') && !filesOf('all').some((file) => file.includes(name))) {
    console.log(`There is no test and no part called ${name}. These names can follow ${flag}:\n  ${names[flag].join('\n  ')}`);
    console.log('0 passed, 1 failed');
    process.exit(1);
  }
  return { set: flag.slice(2), isAtLength: true, args: all.slice(1) };
}

function listProjects() {
  const listed = execFileSync(process.execPath, [VITEST, 'list', '--filesOnly', '--json'], { cwd: root, env: environment });
  return JSON.parse(listed.toString()).map(({ projectName }) => projectName);
}

/** A part of a set has no tests in some projects, for which Vitest would print all excluded files. */
async function runProjects(name, projects, options) {
  const flags = projects.filter((one) => projectsWithTests.includes(one)).map((one) => `--project=${one}`);
  return flags.length === 0 ? [] : await vitest(name, flags, options);
}

/**
 * One Vitest cannot run two projects side by side with different numbers of workers. The long tests
 * and the browsers begin, because they wait the most, and the short tests then keep the cores busy
 * to the end.
 */
async function runSideBySide() {
  const browsersThenIsolated = async () => [
    ...await runProjects('browsers', ['browsers']),
    ...await runProjects('isolated', ['node', 'fuzzers']),
  ];
  const runs = await Promise.all([runProjects('waiting', ['long', 'shared']), browsersThenIsolated()]);
  return [...runs.flat(), ...await runProjects('last', ['last'])];
}

/** Runs Vitest to its end, and returns a `FileReport` for each test file. */
async function vitest(name, flags, { isBehind = false } = {}) {
  const report = `${root}/.tmp/${name}-report.jsonl`;
  writeFileSync(report, '');
  const env = { ...environment, OXBOW_REPORT: report };
  const child = spawn(
    process.execPath,
    [VITEST, 'run', `--reporter=${isQuick ? 'dot' : 'default'}`, '--reporter=./scripts/test-report.mjs', ...flags],
    // In a terminal, each Vitest would redraw the last lines of the others.
    { cwd: root, stdio: ['ignore', isAtLength ? 'pipe' : 'inherit', 'inherit'], env },
  );
  child.stdout?.on('data', (text) => process.stdout.write(text));
  if (isBehind) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  process.once('exit', () => child.kill());
  const [status, signal] = await once(child, 'close');
  const files = readFileSync(report, 'utf8').split('\n').filter((line) => line !== '').map((line) => JSON.parse(line));
  if (status !== 0 && files.every((file) => file.failures.length === 0)) {
    const failure = `FAILED: vitest ${flags.join(' ')} has ended with ${status ?? signal}. Its output above says why.`;
    files.push({ file: 'vitest', ms: 0, passed: 0, failures: [failure], skipped: [] });
  }
  return files;
}
