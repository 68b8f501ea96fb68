// Vitest runs this before the tests, so that `npx vitest` and an editor's run button never start a
// missing or outdated `oxbow` command. `npm test` has built everything before it starts Vitest.
import { existsSync } from 'node:fs';
import { build, buildPackages } from './build.mjs';

/** These tests run from the sources alone, so they need not wait for a build. */
const FROM_SOURCE = /\/(packages\/(sdk|examples)\/|packages\/server\/src\/(?!cli\/|backup\/)|test\/shared\/checkers\/).*(?<!\.long)\.test\.ts$|\/test\/shared\/(sim|planted)\//u;
const WITH_CALENDAR = /\/test\/product\/(e2e|install)\/|\.long\.test\.ts$/u;
const CALENDAR = new URL('../packages/examples/calendar/dist-app/app.js', import.meta.url);

/** @param {import('vitest/node').TestProject} project */
export default function buildForTests(project) {
  if (!project.isRootProject() || process.env.OXBOW_SET !== undefined) return;
  const files = project.vitest.state.getPaths();
  if (!existsSync(CALENDAR) || files.some((file) => WITH_CALENDAR.test(file))) build({ checksTypes: false });
  else if (!files.every((file) => FROM_SOURCE.test(file))) buildPackages({ checksTypes: false });
}
