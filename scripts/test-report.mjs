// The reporter from which `npm test` makes its last lines. Vitest's JSON report would not do: its
// times leave out imports and `beforeAll`, and it has no errors from outside of the tests.
import { appendFileSync } from 'node:fs';

/**
 * @typedef {object} FileReport
 * @property {string} file
 * @property {string} [project]
 * @property {number} ms
 * @property {number} [processorMs] as test/setup.ts has measured it
 * @property {number} passed
 * @property {string[]} failures each with its name and the start of its message
 * @property {string[]} skipped
 */

/** Appends one `FileReport` to OXBOW_REPORT for each test file, as a line of JSON. */
export default class TestReport {
  /** @type {Set<string>} */
  #running = new Set();
  /** The quick tests print a dot for each test, but on a slow machine the next one can take long. */
  #signOfLife = process.env.OXBOW_SET !== 'quick' ? undefined : setInterval(() => {
    console.log(`\nStill running ${[...this.#running].join(', ') || 'the tests'} …`);
  }, 20_000).unref();

  /** @param {import('vitest/node').TestModule} module */
  onTestModuleQueued(module) {
    this.#running.add(module.relativeModuleId);
  }

  /** @param {import('vitest/node').TestCase} test */
  onTestCaseResult(test) {
    this.#signOfLife?.refresh();
    if (test.result().state === 'failed') printEarly(failureOf(test));
  }

  /** @param {import('vitest/node').TestModule} module */
  onTestModuleEnd(module) {
    const file = module.relativeModuleId;
    this.#running.delete(file);
    const tests = (state) => [...module.children.allTests(state)];
    const { prepareDuration, setupDuration, collectDuration, duration } = module.diagnostic();
    const failedSuites = [module, ...module.children.allSuites()].filter((suite) => suite.errors().length > 0);
    const ofSuites = failedSuites.map((suite) => described(suite === module ? file : `${file} > ${suite.fullName}`, suite.errors()));
    ofSuites.forEach(printEarly);
    write({
      file,
      project: module.project.name,
      ms: Math.round(prepareDuration + setupDuration + collectDuration + duration),
      processorMs: module.meta().processorMs,
      passed: tests('passed').length,
      failures: [...ofSuites, ...tests('failed').map(failureOf)],
      // Vitest skips the tests of a suite whose `beforeAll` has failed.
      skipped: failedSuites.length > 0 ? [] : tests('skipped').map((test) => `${file} > ${test.fullName}`),
    });
  }

  /** @param {readonly import('vitest/node').SerializedError[]} errors */
  onTestRunEnd(_modules, errors) {
    clearInterval(this.#signOfLife);
    for (const error of errors) {
      const file = String(error.VITEST_TEST_PATH ?? 'vitest');
      write({ file, ms: 0, passed: 0, failures: [described(`${file}, outside of its tests`, [error])], skipped: [] });
    }
  }
}

/** @param {FileReport} report */
const write = (report) => appendFileSync(process.env.OXBOW_REPORT, `${JSON.stringify(report)}\n`);

/**
 * Vitest explains failures only at its end, which in a long run can be an hour later.
 * @param {string} failure
 */
function printEarly(failure) {
  if (process.env.OXBOW_TESTS === 'all') console.log(failure);
}

/** @param {import('vitest/node').TestCase} test */
function failureOf(test) {
  const ms = Math.round(test.diagnostic()?.duration ?? 0);
  return described(`${test.module.relativeModuleId} > ${test.fullName} (${ms} ms)`, test.result().errors);
}

/**
 * @param {string} name
 * @param {readonly { message: string, stack?: string, diff?: string }[]} errors
 */
function described(name, errors) {
  const start = (text, lines) => text.split('\n').slice(0, lines).map((line) => line.slice(0, 300));
  const lines = errors.slice(0, 3).flatMap(({ message, stack = '', diff }) => [
    ...start(message, 12),
    ...(diff ? start(diff, 16) : []),
    ...stack.split('\n').filter((line) => /^\s+at /.test(line) && !line.includes('node_modules')).slice(0, 4),
  ]);
  return [`FAILED: ${name}`, ...lines].join('\n');
}
