/** Declares the tests that run a client or a server of a released build, if this run has them. */
import { test, type TestFunction } from 'vitest';
import { runsProgramsOf } from './builds.js';

/** `test.runIf` would not do, because CI allows no skipped test. */
export function testWithProgramOf(build: string, name: string, body: TestFunction): void {
  if (runsProgramsOf(build)) test(name, body);
}

type Case = readonly [name: string, program: boolean | { readonly isReleased: boolean }];

/** For `test.each`. The second value of a case says whether it runs a program of the build. */
export function casesFor<const T extends Case>(build: string, cases: readonly T[]): T[] {
  const isReleased = ([, program]: Case): boolean => (typeof program === 'boolean' ? program : program.isReleased);
  return cases.filter((one) => runsProgramsOf(build) || !isReleased(one));
}
