// Builds everything that is published or served: the SDK and the server (with tsc), the command
// `oxbow`, the web page of the calendar, and the calendar's app module for the server.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { bundleCommand } from './bundle-command.mjs';
import { bundleSdk } from './bundle-sdk.mjs';
import { writeDeprecatedEntries } from './deprecated-entries.mjs';
import { ensureInstalled } from './setup.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));

/** `npm test` leaves the types to `npm run check`. */
export function build({ checksTypes = true } = {}) {
  buildPackages({ checksTypes });
  buildCalendar();
}

export function buildPackages({ checksTypes }) {
  ensureInstalled(root);
  console.error('Building the SDK and the server …');
  step('tsc', process.execPath, ['node_modules/typescript-7/bin/tsc', '-b', ...(checksTypes ? [] : ['--noCheck'])]);
  writeDeprecatedEntries();
  bundleSdk();
  bundleCommand();
}

/** Needs no other build, because the page takes the SDK from its source. */
export function buildCalendar() {
  console.error('Building the calendar and the demo …');
  // Under Vitest, NODE_ENV is `test`, and the page would be built for development.
  const env = { ...process.env, NODE_ENV: undefined };
  // On Windows npm is a script, and Node can start a script only through a shell.
  step('calendar', 'npm run build -w packages/examples/calendar --silent', [], { shell: true, env });
}

function step(name, command, args, options = {}) {
  const run = spawnSync(command, args, { cwd: root, stdio: ['ignore', 2, 2], ...options });
  if (run.status !== 0) {
    console.error(`The build failed at: ${name}`);
    process.exit(run.status ?? 1);
  }
}

if (import.meta.main) build();
