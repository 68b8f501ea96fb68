/** `npm start`: serves the built page, sign-in and sync on one port. */
import { createServer as createWebServer } from 'node:http';
import { join } from 'node:path';
import { createLogger, createServer } from '@oxbow/server';
import sirv from 'sirv';
import app from '../src/app.ts';
import { Accounts } from './accounts.ts';
import { signInRoutes } from './routes.ts';

const { PORT = '3000', HOST = 'localhost', DATA = '.data' } = process.env;
const { ORIGIN = `http://${HOST === '127.0.0.1' ? HOST : 'localhost'}:${PORT}` } = process.env;

const accounts = new Accounts(DATA);
const sync = createServer({
  app,
  data: join(DATA, 'sync'),
  port: 0,
  auth: { secret: accounts.secret },
  dev: false,
  logger: createLogger({ level: 'warn' }),
  onFailure: () => process.exit(1),
});
await sync.listen().catch(cannotStart);

const api = signInRoutes(accounts);
const page = sirv(join(import.meta.dirname, '../page'), { single: true, etag: true, maxAge: 0 });

// This serves /sync and /sync/files/. The routes for operators stay on the sync server's own port.
const web = createWebServer((request, response) => {
  if (sync.handleRequest(request, response)) return;
  // The page needs no ranges, and sirv would throw at one that runs backwards.
  delete request.headers.range;
  try {
    api(request, response, () => page(request, response));
  } catch (error) {
    console.error(error);
    response.destroy();
  }
});
web.on('upgrade', (request, socket, head) => {
  if (!sync.handleUpgrade(request, socket, head)) socket.destroy();
});

web.on('error', cannotStart).listen(Number(PORT), HOST, () => {
  console.log(`The app runs at ${ORIGIN}`);
  accounts.printFirstInvitation(new URL(ORIGIN).href);
});
// Ctrl-C just ends the process, which loses nothing. A listener for SIGINT would slow down updates.
process.once('SIGTERM', () => void sync.close().then(() => process.exit()));

function cannotStart(error: Error): never {
  console.error(`Cannot start (PORT=${PORT}, DATA=${DATA}): ${error.message}`);
  process.exit(1);
}
