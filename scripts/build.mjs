// Builds everything that is published or served: the SDK and the server (with tsc), the command
// `oxbow`, the web page of the calendar, and the calendar's app module for the server.
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { bundleCommand } from './bundle-command.mjs';
import { ensureInstalled } from './setup.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));

/** `npm test` leaves the types to `npm run check`. */
export function build({ checksTypes = true } = {}) {
  ensureInstalled(root);
  console.error('Building the SDK and the server …');
  step('tsc', ['node_modules/typescript-7/bin/tsc', '-b', ...(checksTypes ? [] : ['--noCheck'])]);
  bundleCommand();
  buildCalendar();
}

/** Needs no other build, because the page takes the SDK from its source. */
export function buildCalendar() {
  console.error('Building the calendar and the demo …');
  step('calendar', [process.env.npm_execpath ?? '', 'run', 'build', '-w', 'packages/examples/calendar', '--silent']);
}

function step(name, args) {
  const [script, ...rest] = args;
  const run = script === ''
    ? spawnSync('npm', rest, { cwd: root, stdio: ['ignore', 2, 2] })
    : spawnSync(process.execPath, [script, ...rest], { cwd: root, stdio: ['ignore', 2, 2] });
  if (run.status !== 0) {
    console.error(`The build failed at: ${name}`);
    process.exit(run.status ?? 1);
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) build();
