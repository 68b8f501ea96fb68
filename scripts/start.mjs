// npm start: installs what the demo needs, builds its pages, and serves them beside a sync server
// with its own data. The server runs from its source, so nothing else has to be compiled.
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { buildCalendar } from './build.mjs';
import { ensurePeersFile, FROM_SOURCE } from './demo-peers.mjs';
import { portNear, refusalOnLocalhost } from './ports.mjs';
import { readable } from './readable-log.mjs';
import { ensureDemoInstalled } from './setup.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const syncPort = process.env.OXBOW_PORT ?? '8787';
// Not Vite's port, where the calendar's service worker would hide the user's own app afterwards.
const pagePort = process.env.OXBOW_PAGE_PORT ?? '8770';
const data = process.env.OXBOW_DATA ?? 'data';
/** The keys with which the server lets devices connect directly. */
const peers = join(root, '.tmp/peers.json');
const children = [];
let stopping = false;
process.on('SIGINT', () => stop(0));
process.on('SIGTERM', () => stop(0));

// Check the ports before the build. Otherwise the user would wait for the build, only to read that
// a port is in use.
await mustBeFree(syncPort, 'OXBOW_PORT');
await mustBeFree(pagePort, 'OXBOW_PAGE_PORT');
ensureDemoInstalled(root);
buildCalendar();
ensurePeersFile(peers);
console.error('Starting the server …');
children.push(run('server', [
  ...FROM_SOURCE, 'packages/examples/calendar/serve-all.mjs', '--data', data, '--peers', peers,
  '--port', pagePort, '--sync-port', syncPort,
]));
await answers(`http://127.0.0.1:${syncPort}/readyz`);
await answers(`http://127.0.0.1:${pagePort}/`);
if (!stopping) {
  console.log(`
  Open the demo:   http://localhost:${pagePort}/demo.html

  Plain calendar:  http://localhost:${pagePort}/
  Sync server:     ws://localhost:${syncPort}/sync
  Data folder:     ${data}   (Ctrl-C stops the demo, and the next start keeps its data)

  Anybody can sign in under any name, so this demo listens only on this machine.
`);
}

function stop(code) {
  if (stopping) return;
  stopping = true;
  process.exitCode = code;
  for (const child of children) child.kill('SIGTERM');
}

function run(name, args) {
  const child = spawn(process.execPath, args, { cwd: root, stdio: ['inherit', 'pipe', 'inherit'] });
  createInterface({ input: child.stdout }).on('line', (line) => console.log(readable(line)));
  child.on('exit', (code, signal) => {
    const how = signal ?? `code ${code}`;
    if (!stopping) console.error(`The ${name} ended (${how}): stopping the rest, too.`);
    stop(code ?? 1);
  });
  return child;
}

async function answers(url) {
  while (!stopping) {
    const answer = await fetch(url).catch(() => undefined);
    if (answer?.ok) return;
    await new Promise((later) => setTimeout(later, 50));
  }
}

async function mustBeFree(port, variable) {
  const isPort = /^\d{1,5}$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535;
  if (!isPort) {
    console.error(`Cannot use ${variable}=${port}: give a number from 1 to 65535.`);
    process.exit(1);
  }
  const code = await refusalOnLocalhost(Number(port));
  if (code === undefined) return;
  const advice = code === 'EADDRINUSE'
    ? 'another program listens there. Stop that program, or take another port'
    : `the system refuses it (${code}), and may have reserved a whole range. Take another port`;
  console.error(`Cannot use port ${port}: ${advice}:`);
  // The advice names both ports, because another `npm start` would be using the second one too.
  const [from, taken] = [20_000 + Number(port) % 10_000, new Set()];
  const settings = [`OXBOW_PORT=${await portNear(from, taken)}`, `OXBOW_PAGE_PORT=${await portNear(from, taken)}`];
  const prefixes = process.platform === 'win32' ? settings.map((setting) => `$env:${setting};`) : settings;
  console.error(`  ${prefixes.join(' ')} npm start`);
  process.exit(1);
}
