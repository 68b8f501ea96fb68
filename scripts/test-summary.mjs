// The last lines of a test run: where its time went, and what it left out.

/** @typedef {import('./test-report.mjs').FileReport} FileReport */

/**
 * Files run side by side, so these times add up to more than the run took.
 * @param {readonly FileReport[]} files
 */
export function printDurations(files) {
  printSlowest('projects', files, ({ project }) => project);
  printSlowest('folders', files, ({ file }) => file.split('/').slice(0, 2).join('/'));
  printSlowest('slowest files', files, ({ file }) => file, 20);
}

/**
 * @param {string} title
 * @param {readonly FileReport[]} files
 * @param {(file: FileReport) => string} nameOf
 */
function printSlowest(title, files, nameOf, count = Infinity) {
  const sums = new Map();
  for (const file of files.filter(({ ms }) => ms > 0)) sums.set(nameOf(file), (sums.get(nameOf(file)) ?? 0) + file.ms);
  console.log(`Time in the ${title}:`);
  for (const [name, ms] of [...sums].sort((a, b) => b[1] - a[1]).slice(0, count)) {
    console.log(`${(ms / 1000).toFixed(1).padStart(8)} s  ${name}`);
  }
}

/** @param {{ isQuick: boolean, files: readonly FileReport[], absent: readonly string[] }} run */
export function printLeftOut({ isQuick, files, absent }) {
  const list = new Intl.ListFormat('en', { type: 'conjunction' });
  if (isQuick) {
    console.log(`This was the quick check. It left out the slower tests, which these commands run:
  npm test -- --gate       all simulated seeds, real faults, the data of released versions, and every kind of server
  npm test -- --extended   longer trials, in three parts that you can also name: faults, tools and examples`);
  }
  if (absent.length > 0) {
    console.log(`This machine lacks ${list.format(absent)}, so some tests were left out. See "Run the tests" in CONTRIBUTING.md.`);
  }
  const incomplete = files.filter(({ skipped }) => skipped.length > 0).map(({ file }) => file);
  if (incomplete.length > 0) console.log(`Some tests in ${list.format(incomplete)} cannot run here.`);
}
