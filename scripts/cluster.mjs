// npm run cluster: starts three servers that form a cluster with 256 partitions, and the calendar,
// all on this machine. Each server is a process of its own. A guided page, which is in
// packages/examples/calendar/src/cluster, kills one and adds a fourth. With `-- --engine postgres`,
// it starts a PostgreSQL and two servers on it, without that page.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from './build.mjs';
import { ensurePeersFile } from './demo-peers.mjs';
import { portNear, refusalOnLocalhost } from './ports.mjs';
import { findProgram } from './programs.mjs';
import { readable } from './readable-log.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const { values: flags } = parseArgs({
  options: {
    // Clients connect to the servers at port, port + 1 and port + 2. The servers connect to each
    // other at port + 100 to port + 102. The fourth server and the guided page take the next free
    // ports after these and after page-port.
    port: { type: 'string', default: process.env.OXBOW_PORT ?? '8787' },
    // Not the port of `npm start`, whose service worker and stored data belong to another server.
    'page-port': { type: 'string', default: process.env.OXBOW_PAGE_PORT ?? '8771' },
    data: { type: 'string', default: process.env.OXBOW_DATA ?? join(root, '.tmp', 'cluster') },
    'log-level': { type: 'string', default: 'warn' },
    engine: { type: 'string', default: 'embedded' },
    'skip-build': { type: 'boolean', default: false },
  },
});
const isOnPostgres = flags.engine === 'postgres';
if (!isOnPostgres && flags.engine !== 'embedded') fail('--engine is either embedded or postgres. This script starts its own database.');
if (isOnPostgres && findProgram('postgres') === undefined) {
  fail(`PostgreSQL is not installed: the program postgres is neither on the PATH nor where pg_config says.
Install it (Debian and Ubuntu: apt install postgresql; macOS: brew install postgresql), or leave out --engine.`);
}
const first = Number(flags.port);
const names = isOnPostgres ? ['a', 'b'] : ['a', 'b', 'c'];
/** The node that the guided page adds. */
const SPARE = 'd';
const ports = new Map(names.map((name, index) => [name, { client: first + index, peer: first + index + 100 }]));
const clientPort = (name) => ports.get(name).client;
const pagePort = Number(flags['page-port']);
const urls = names.map((name) => `ws://localhost:${clientPort(name)}/sync`);
/** A server that has ended is started again after this time, as a service manager would do. */
const RESTART_MS = 2_000;
/** When the script ends, it kills processes that have not reacted to SIGTERM after this time. */
const PATIENCE_MS = 15_000;

// Check the ports first, so that nobody waits for the build only to read that one is in use.
const taken = new Set();
for (const { client, peer } of ports.values()) {
  await mustBeFree(client, 'port');
  if (!isOnPostgres) await mustBeFree(peer, 'port');
}
if (pagePort !== 0) await mustBeFree(pagePort, 'page-port');
ports.set(SPARE, { client: await portNear(first + 3, taken), peer: await portNear(first + 103, taken) });

if (!flags['skip-build']) build();
const secretFile = join(flags.data, 'secret');
mkdirSync(flags.data, { recursive: true });
if (!existsSync(secretFile)) {
  writeFileSync(`${secretFile}.new`, randomBytes(32).toString('hex'), { mode: 0o600, flush: true });
  renameSync(`${secretFile}.new`, secretFile);
}
const peersFile = resolve(flags.data, 'peers.json');
ensurePeersFile(peersFile);

const database = isOnPostgres ? await startDatabase() : undefined;
const running = new Map();
/** Nodes that the guided page has killed. They stay down until it starts them again. */
const killed = new Set();
let isStopping = false;
let hasStarted = false;
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop(0));
// Even a crash of this script must leave no server behind.
process.on('exit', () => running.forEach((child) => child.kill('SIGKILL')));
for (const name of names) startNode(name);
if (!isOnPostgres && existsSync(join(flags.data, SPARE))) startNode(SPARE);
start('page', [
  'packages/examples/calendar/serve.mjs', '--port', flags['page-port'], '--quiet',
  '--server', urls.join(','),
]);
await Promise.all(names.map(ready));
hasStarted = true;
const { adminTokenOf } = await import('../packages/server/dist/admin/admin-http.js');
const token = adminTokenOf(readFileSync(secretFile, 'utf8').trim());
const page = `http://localhost:${flags['page-port']}/`;
tellWhere(isOnPostgres || isStopping ? undefined : await startGuide());

function fail(message) {
  console.error(message);
  process.exit(1);
}

async function mustBeFree(port, flag) {
  if (!Number.isInteger(port) || port < 1 || port > 65_535) {
    fail(`Cannot use --${flag} ${flags[flag]}: give a number from 1 to 65000.`);
  }
  const code = taken.has(port) ? 'EADDRINUSE' : await refusalOnLocalhost(port);
  taken.add(port);
  if (code === undefined) return;
  const advice = code === 'EADDRINUSE'
    ? 'it is in use, perhaps by npm start or another npm run cluster. Stop that program, or choose'
    : `the system refuses it (${code}). Choose`;
  fail(`Cannot use port ${port}: ${advice} other ports:
  npm run cluster -- --port ${20_010 + first % 10_000} --page-port ${20_020 + pagePort % 10_000}`);
}

async function startGuide() {
  const { tsImport } = await import('tsx/esm/api');
  const { serveGuide } = await tsImport('../packages/examples/calendar/src/cluster/guide/serve.ts', import.meta.url);
  const { partitionOf } = await import('../packages/server/dist/cluster/placement/space-hash.js');
  return serveGuide({ port: await portNear((pagePort || first) + 1, taken), calendarUrl: page }, {
    founders: names, spare: SPARE, token, partitionOf,
    portOf: clientPort,
    pidOf: (name) => running.get(name)?.pid,
    start: startNode,
    async kill(name) {
      killed.add(name);
      const child = running.get(name);
      if (child?.kill('SIGKILL')) await once(child, 'exit');
    },
  });
}

async function startDatabase() {
  const { tsImport } = await import('tsx/esm/api');
  const { PostgresServer } = await tsImport('../packages/server/src/engine/postgres/testing/postgres-server.ts', import.meta.url);
  const data = resolve(flags.data, 'postgres');
  // PostgreSQL refuses to run as root, and another user may be unable to enter the folder.
  const isOpenToAll = (folder) => (statSync(folder).mode & 0o001) !== 0 && (folder === dirname(folder) || isOpenToAll(dirname(folder)));
  const isKept = process.getuid?.() !== 0 || isOpenToAll(dirname(data));
  if (!isKept) console.log(`Only root can enter ${flags.data}, so the database is temporary. To keep it, give another --data.`);
  return PostgresServer.start({ settings: { fsync: 'on' }, ...(isKept && { data }) });
}

function startNode(name) {
  if (isStopping || running.has(name)) return;
  killed.delete(name);
  const list = [...new Set([...names, name])].map((each) => `${each}=127.0.0.1:${ports.get(each).peer}`).join(',');
  const storage = database === undefined
    ? ['--data', join(flags.data, name), '--cluster', list, '--partitions', '--history', '1d'] : ['--engine', database.url];
  start(name, [
    'packages/server/bin/oxbow.js', 'serve', '--app', 'packages/examples/calendar/dist-app/app.js',
    ...storage, '--port', String(clientPort(name)), '--dev-auth', '--peers', peersFile,
    '--node', name, '--cluster-secret-file', secretFile,
    '--client-url', `ws://localhost:${clientPort(name)}/sync`, '--log-level', flags['log-level'],
  ]);
}

function start(name, args) {
  const child = spawn(process.execPath, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] });
  running.set(name, child);
  if (hasStarted) console.log(`[${name}] starts as process ${child.pid}`);
  for (const stream of [child.stdout, child.stderr]) {
    createInterface({ input: stream }).on('line', (line) => {
      // While all nodes stop, each would warn that it has lost the others.
      if (isStopping && line.startsWith('{"level":"warn"')) return;
      if (line !== '' && !line.startsWith('!!') && !isPlanned(line)) console.log(`[${name}] ${readable(line)}`);
    });
  }
  child.on('exit', (code, signal) => {
    running.delete(name);
    if (isStopping) return;
    if (!hasStarted && signal === null) {
      console.error(`[${name}] could not start, so the other processes are stopping too.`);
      return stop(1);
    }
    if (killed.has(name)) return console.log(`[${name}] was killed by the demo, so the other nodes have lost their links to it.`);
    const restarts = ports.has(name);
    console.log(`[${name}] ended (${signal ?? `code ${code}`})${restarts ? ', starts again in two seconds' : ''}`);
    if (restarts) setTimeout(() => !killed.has(name) && startNode(name), RESTART_MS);
  });
}

/** True for a warning that the demo causes on purpose, and explains in a sentence of its own. */
function isPlanned(line) {
  if (!/^\{"level":"warn".*\}$/.test(line)) return false;
  const { event, warning, peer } = JSON.parse(line);
  if (event === 'insecure') return warning.startsWith('DEVELOPMENT AUTHENTICATION');
  return event === 'peer-cut' && killed.has(peer);
}

async function ready(name) {
  for (;;) {
    const answer = await fetch(`http://localhost:${clientPort(name)}/readyz`).catch(() => undefined);
    if (answer?.ok || isStopping) return;
    await new Promise((later) => setTimeout(later, 100));
  }
}

function tellWhere(guide) {
  if (isStopping) return;
  if (guide !== undefined) console.log(`\n  Open the demo:        ${guide}`);
  const oxbow = 'node packages/server/bin/oxbow.js cluster';
  const admin = `--server http://localhost:${first} --cluster-secret-file ${secretFile}`;
  console.log(`
  The shared calendar:  ${page}
  Other calendars:      ${page}?space=harbour, or any other name
  The cluster, live:    ${names.map((name) => `http://localhost:${clientPort(name)}/cluster#token=${token}`).join('\n                        ')}
  Nodes (process ids):  ${[...ports.keys()].filter((name) => running.has(name)).map((name) => `${name} ${running.get(name).pid}`).join(', ')} (end one with kill -9, and it is started again)
  At the command line:  ${oxbow} status ${admin}
                        ${oxbow} doctor ${admin}${database === undefined ? '' : `
  The rows, in SQL:     psql ${database.url} -c 'select space, tbl, data from oxbow.rows'`}
  (Ctrl-C stops all)

  Anybody can sign in under any name, so this demo listens only on this machine.
`);
}

function stop(code) {
  if (isStopping) return;
  isStopping = true;
  for (const child of running.values()) child.kill('SIGTERM');
  const patience = setTimeout(() => {
    for (const child of running.values()) child.kill('SIGKILL');
  }, PATIENCE_MS);
  const look = setInterval(async () => {
    if (running.size > 0) return;
    clearInterval(look);
    clearTimeout(patience);
    await database?.stop();
    await database?.close();
    process.exit(code);
  }, 50);
}
