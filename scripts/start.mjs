// npm start: installs the packages, builds the project, and starts a server with its own data. Then
// it serves the demo and the calendar as web pages.
import { spawn, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from './build.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const syncPort = process.env.OXBOW_PORT ?? '8787';
const pagePort = process.env.OXBOW_PAGE_PORT ?? '5173';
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
build();
if (!existsSync(peers)) {
  mkdirSync(dirname(peers), { recursive: true });
  // With --dev-auth anybody can take any name, so anybody may also vouch for any name.
  writeFileSync(peers, '{ "vouchers": ["*"] }', { mode: 0o600 });
  spawnSync(process.execPath, ['packages/server/bin/oxbow.js', 'peers-key', peers], { cwd: root });
}
console.error('Starting the server …');
children.push(run('server', [
  'packages/examples/calendar/serve-all.mjs', '--data', data, '--peers', peers,
  '--port', pagePort, '--sync-port', syncPort,
]));
await answers(`http://127.0.0.1:${syncPort}/readyz`);
await answers(`http://127.0.0.1:${pagePort}/`);
if (!stopping) {
  console.log(`
  Open the demo:   http://localhost:${pagePort}/demo.html

  Plain calendar:  http://localhost:${pagePort}/
  Sync server:     ws://localhost:${syncPort}/sync
  Data:            ${data}   (Ctrl-C stops, npm start goes on from there)
`);
}

function stop(code) {
  if (stopping) return;
  stopping = true;
  process.exitCode = code;
  for (const child of children) child.kill('SIGTERM');
}

function run(name, args) {
  const child = spawn(process.execPath, args, { cwd: root, stdio: 'inherit' });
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

function mustBeFree(port, variable) {
  const isPort = /^\d{1,5}$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535;
  if (!isPort) {
    console.error(`Cannot use ${variable}=${port}: give a number from 1 to 65535.`);
    process.exit(1);
  }
  const probe = createServer();
  return new Promise((free) => {
    probe.once('error', ({ code }) => {
      const why = code === 'EADDRINUSE' ? 'another program listens there' : code;
      console.error(`Cannot use port ${port}: ${why}. Stop that program, or take another port:`);
      console.error(`  ${variable}=${Number(port) + 1} npm start`);
      process.exit(1);
    });
    probe.listen(Number(port), '127.0.0.1', () => probe.close(free));
  });
}
