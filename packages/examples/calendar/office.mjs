/**
 * Keeps calendars in sync in an office while the server cannot be reached (docs/features/peers.md):
 *
 *   node office.mjs --server wss://rooms.example.com/sync --token-file office-token
 *
 * Run it on a computer that is always on and always has the same address. README.md lists the other
 * flags. Without any, it serves the calendar of `npm start`.
 */
import { mkdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

const OPTIONS = {
  server: { type: 'string', multiple: true, default: ['ws://localhost:8787/sync'] },
  token: { type: 'string', default: 'dev:office' },
  'token-file': { type: 'string' },
  space: { type: 'string', multiple: true, default: ['team-42'] },
  port: { type: 'string', default: '4100' },
  host: { type: 'string' },
  data: { type: 'string', default: 'office' },
  app: { type: 'string', default: fileURLToPath(new URL('dist-app/app.js', import.meta.url)) },
};

function notBuilt(error) {
  if (error.code !== 'ERR_MODULE_NOT_FOUND') throw error;
  throw new Error(`Run "npm run build" in the repository's root folder first. (${error.message})`);
}

/** Windows PowerShell saves a file as UTF-16, and some editors add a byte order mark. */
const tokenIn = (path) => legacyHookDecode(readFileSync(path)).trim();

/** Says whether the program can help in an outage. It can't until the server has certified it. */
function statusOf({ health, peers }, spaces) {
  if (health.links.some(({ code }) => code?.startsWith('token-')))
    return 'The server refuses the token. Pass the file office-token from its data folder with --token-file.';
  const closed = spaces.find((space) => ['forbidden', 'access-ended'].includes(space.health.stalled?.code));
  if (closed) return `The token does not open the calendar ${closed.id}. Check --space.`;
  if (health.online) return 'Connected with the server.';
  return peers.isCertified
    ? 'The server cannot be reached. The devices in the office can go on through this program.'
    : 'Waiting for the server. This program cannot help anybody until it has reached it once. Check --server if this stays so.';
}

/** Returns a function that prints `line()` unless that is what it has printed last. */
function printing(line) {
  let last;
  return () => {
    const now = line();
    if (now !== last) console.log(now);
    last = now;
  };
}

async function start() {
  const { values } = parseArgs({ options: OPTIONS });
  const { host, data, 'token-file': tokenFile } = values;
  const token = tokenFile === undefined ? values.token : tokenIn(tokenFile);
  const port = Number(values.port);
  const { file, nodePeers, openReplica, server } = await import('@oxbow/sdk/node').catch(notBuilt);
  const { default: app } = await import(pathToFileURL(resolve(values.app)).href).catch(notBuilt);

  mkdirSync(data, { recursive: true, mode: 0o700 });
  const replica = await openReplica({
    app,
    storage: file(join(data, 'replica')),
    sync: [
      server(values.server, { token }),
      nodePeers(join(data, 'keys'), { port, ...(host && { host }) }),
    ],
  });
  const spaces = await Promise.all(
    values.space.map((name) => replica.open(name, { wait: false })));
  console.log(`Ready on UDP port ${port}. Calendars: ${values.space.join(', ')}`);

  const printStatus = printing(() => statusOf(replica, spaces));
  const subscriptions = [replica, ...spaces].map(({ health }) => health.subscribe(printStatus));
  const nameOf = (user) => spaces[0].query((tx) => tx.person.get(user)?.name) ?? user;
  replica.peers.subscribe(printing(() => {
    const names = replica.peers.list.flatMap(({ user }) => (user ? nameOf(user) : []));
    return `Connected directly: ${names.join(', ') || 'nobody'}`;
  }));

  for (const signal of ['SIGINT', 'SIGTERM']) {
    process.once(signal, async () => {
      // Closing the connection is no outage, and must not be printed as one.
      for (const unsubscribe of subscriptions) unsubscribe();
      await replica.close();
      process.exit();
    });
  }
}

await start().catch((error) => {
  console.error(`Cannot start: ${error.message}`);
  process.exit(1);
});
