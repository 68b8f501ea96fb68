// npm run cluster: starts three servers that form a cluster with 256 partitions, and the calendar,
// all on this machine. Each server is a process of its own. So you can kill one, and watch the
// others continue. With `-- --engine postgres`, it starts a PostgreSQL and two servers on it.
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from './build.mjs';
import { findProgram } from './programs.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const { values: flags } = parseArgs({
  options: {
    // Clients connect to the servers at port, port + 1 and port + 2. The servers connect to each
    // other at port + 100 to port + 102.
    port: { type: 'string', default: process.env.OXBOW_PORT ?? '8787' },
    'page-port': { type: 'string', default: process.env.OXBOW_PAGE_PORT ?? '5173' },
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
const clientPort = (name) => first + names.indexOf(name);
const list = names.map((name) => `${name}=127.0.0.1:${clientPort(name) + 100}`).join(',');
const urls = names.map((name) => `ws://localhost:${clientPort(name)}/sync`);
/** A server that has ended is started again after this time, as a service manager would do. */
const RESTART_MS = 2_000;
/** When the script ends, it kills processes that have not reacted to SIGTERM after this time. */
const PATIENCE_MS = 15_000;

if (!flags['skip-build']) build();
const secretFile = join(flags.data, 'secret');
mkdirSync(flags.data, { recursive: true });
if (!existsSync(secretFile)) writeFileSync(secretFile, randomBytes(32).toString('hex'), { mode: 0o600 });
const peersFile = resolve(flags.data, 'peers.json');
if (!existsSync(peersFile)) {
  writeFileSync(peersFile, '{ "vouchers": ["*"] }', { mode: 0o600 });
  spawnSync(process.execPath, ['packages/server/bin/oxbow.js', 'peers-key', peersFile], { cwd: root });
}

const database = isOnPostgres ? await startDatabase() : undefined;
const running = new Map();
let isStopping = false;
for (const name of names) startNode(name);
start('page', [
  'packages/examples/calendar/serve.mjs', '--port', flags['page-port'], '--quiet',
  '--server', urls.join(','),
]);
await Promise.all(names.map(ready));
await tellWhere();

function fail(message) {
  console.error(message);
  process.exit(1);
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
  const storage = database === undefined
    ? ['--data', join(flags.data, name), '--cluster', list, '--partitions'] : ['--engine', database.url];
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
  for (const stream of [child.stdout, child.stderr]) {
    createInterface({ input: stream }).on('line', (line) => {
      if (line !== '' && !line.startsWith('!!')) console.log(`[${name}] ${line}`);
    });
  }
  child.on('exit', (code, signal) => {
    running.delete(name);
    if (isStopping) return;
    console.log(`[${name}] ended (${signal ?? `code ${code}`})${names.includes(name) ? ', starts again in two seconds' : ''}`);
    if (names.includes(name)) setTimeout(() => !isStopping && startNode(name), RESTART_MS);
  });
}

async function ready(name) {
  for (;;) {
    const answer = await fetch(`http://localhost:${clientPort(name)}/readyz`).catch(() => undefined);
    if (answer?.ok || isStopping) return;
    await new Promise((later) => setTimeout(later, 100));
  }
}

async function tellWhere() {
  if (isStopping) return;
  const { adminTokenOf } = await import('../packages/server/dist/admin/admin-http.js');
  const token = adminTokenOf(readFileSync(secretFile, 'utf8').trim());
  const page = `http://localhost:${flags['page-port']}/`;
  const oxbow = 'node packages/server/bin/oxbow.js cluster';
  const admin = `--server http://localhost:${first} --cluster-secret-file ${secretFile}`;
  console.log(`
  The shared calendar:  ${page}
  Other calendars:      ${page}?space=harbour, or any other name
  The cluster, live:    ${names.map((name) => `http://localhost:${clientPort(name)}/cluster#token=${token}`).join('\n                        ')}
  Nodes (process ids):  ${names.map((name) => `${name} ${running.get(name)?.pid}`).join(', ')} (end one with kill -9, and it is started again)
  At the command line:  ${oxbow} status ${admin}
                        ${oxbow} doctor ${admin}${database === undefined ? '' : `
  The rows, in SQL:     psql ${database.url} -c 'select space, tbl, data from oxbow.rows'`}
  (Ctrl-C stops all)
`);
}

function stop() {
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
    process.exit(0);
  }, 50);
}
process.on('SIGINT', stop);
process.on('SIGTERM', stop);
