// The last lines of a test run: where its time went, and what it left out.

/** @typedef {import('./test-report.mjs').FileReport} FileReport */

/**
 * Files run side by side, and the simulation waits for all others, so the processor time says more
 * about a file than the elapsed time does.
 * @param {readonly FileReport[]} files
 */
export function printDurations(files) {
  printSlowest('projects', files, ({ project }) => project);
  printSlowest('slowest folders', files, ({ file }) => file.split('/').slice(0, 2).join('/'), 12);
  printSlowest('slowest files', files, ({ file }) => file, 40);
}

/**
 * @param {string} title
 * @param {readonly FileReport[]} files
 * @param {(file: FileReport) => string} nameOf
 */
function printSlowest(title, files, nameOf, count = Infinity) {
  const sums = new Map();
  for (const file of files.filter(({ ms }) => ms > 0)) {
    const sum = sums.get(nameOf(file)) ?? { processorMs: 0, ms: 0 };
    sums.set(nameOf(file), { processorMs: sum.processorMs + (file.processorMs ?? 0), ms: sum.ms + file.ms });
  }
  const seconds = (ms) => `${(ms / 1000).toFixed(1).padStart(8)} s`;
  console.log(`Processor time and elapsed time of the ${title}:`);
  for (const [name, { processorMs, ms }] of [...sums].sort((a, b) => b[1].processorMs - a[1].processorMs).slice(0, count)) {
    console.log(`${seconds(processorMs)} ${seconds(ms)}  ${name}`);
  }
}

/** @param {{ isQuick: boolean, files: readonly FileReport[], absent: readonly string[] }} run */
export function printLeftOut({ isQuick, files, absent }) {
  const list = new Intl.ListFormat('en', { type: 'conjunction' });
  if (isQuick) {
    console.log(`This was the quick check. It left out the slower tests, which these commands run:
  npm test -- --gate       all simulated seeds, real faults, the data of released versions, and every kind of server
  npm test -- --extended   longer trials, which take hours. test/README.md shows how to run one piece of them`);
  }
  if (absent.length > 0) {
    console.log(`This machine lacks ${list.format(absent)}, so some tests were left out. test/README.md says what they need.`);
  }
  const incomplete = files.filter(({ skipped }) => skipped.length > 0).map(({ file }) => file);
  if (incomplete.length > 0) console.log(`Some tests in ${list.format(incomplete)} cannot run here.`);
}
