/** `npm start`: serves the built page, sign-in and sync on one port, and runs the backend. */
import { randomUUID } from 'node:crypto';
import { createServer as createWebServer } from 'node:http';
import { join } from 'node:path';
import { createLogger, createServer } from '@oxbow/server';
import sirv from 'sirv';
import app from '../src/app.ts';
import { openAccounts } from './accounts.ts';
import backend from './backend.ts';

const { PORT = '3000', HOST = 'localhost', DATA = '.data', ENGINE, SECRET } = process.env;
const { ORIGIN = `http://${HOST === '127.0.0.1' ? HOST : 'localhost'}:${PORT}` } = process.env;

const place = { data: DATA, engine: ENGINE, secret: SECRET };
const { authorize, routes } = await openAccounts(ORIGIN, place).catch(fail);
const token = randomUUID();
const sync = createServer({
  app, port: 0, auth: { authorize }, backendToken: token,
  ...(ENGINE ? { engine: ENGINE } : { data: join(DATA, 'sync') }),
  dev: false, logger: createLogger({ level: 'warn' }), onFailure: fail,
});
const { url } = await sync.listen().catch(fail);
const stopping = new AbortController();
const working = backend({ url, token, signal: stopping.signal }).catch(fail);

// The build has compressed the files. The name of an asset changes with its content.
const page = sirv(join(import.meta.dirname, '../page'), {
  etag: true, brotli: true, gzip: true,
  setHeaders: (response, path) =>
    response.setHeader('cache-control', path.startsWith('/assets/') ? 'max-age=31536000, immutable' : 'no-cache'),
});
const health = () => fetch(new URL('/readyz', url.replace('ws', 'http')), { method: 'HEAD' })
  .then(({ status }) => status, () => 503);

// `handleRequest` serves /sync/files/. The routes for operators stay on the sync server's own port.
const web = createWebServer((request, response) => {
  if (sync.handleRequest(request, response)) return;
  if (request.url === '/healthz') return void health().then((status) => response.writeHead(status).end());
  // The page needs no ranges, and sirv would throw at one that runs backwards.
  delete request.headers.range;
  try {
    routes(request, response, () => page(request, response));
  } catch (error) {
    console.error(error);
    response.destroy();
  }
});
web.on('upgrade', (request, socket, head) => sync.handleUpgrade(request, socket, head) || socket.destroy());
web.on('error', fail).listen(Number(PORT), HOST, () => console.log(`The app runs at ${ORIGIN}`));
// Ctrl-C just ends the process, which loses nothing. A listener for SIGINT would slow down updates.
process.once('SIGTERM', () => {
  stopping.abort();
  void working.then(() => sync.close()).then(() => process.exit());
});

function fail(error: Error): never {
  console.error(`The app stops (PORT=${PORT}, ${ENGINE ? 'with ENGINE' : `DATA=${DATA}`}): ${error.message || error}`);
  process.exit(1);
}
