/** `npm start`: serves the built page, sign-in and sync on one port. */
import { createServer as createWebServer, request as send, type RequestListener } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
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
const syncUrl = new URL((await sync.listen().catch(cannotStart)).url);

const api = signInRoutes(accounts);
const page = sirv(join(import.meta.dirname, '../page'), { single: true, etag: true, maxAge: 0 });

// Pass only /sync and /sync/files/ on to the sync server. Its other routes are for operators.
const files: RequestListener = (request, response) => {
  const { method, url: path, headers } = request;
  const inner = send(`http://${syncUrl.host}`, { method, path, headers }, (answer) => {
    response.writeHead(answer.statusCode ?? 502, answer.headers);
    pipeline(answer, response, () => inner.destroy());
  });
  inner.on('error', () => response.headersSent || response.destroy());
  response.on('close', () => inner.destroy());
  request.pipe(inner);
};
const web = createWebServer((request, response) => {
  if (request.url?.startsWith('/sync/files/')) files(request, response);
  else api(request, response, () => page(request, response));
});
web.on('upgrade', (request, socket, head) => {
  if (request.url?.split('?')[0] !== '/sync') return void socket.destroy();
  const inner = connect({ port: Number(syncUrl.port), host: syncUrl.hostname, noDelay: true });
  const headers = Object.entries(request.headers).map(([name, value]) => `${name}: ${value}\r\n`);
  inner.write(`GET ${request.url} HTTP/1.1\r\n${headers.join('')}\r\n`, 'latin1');
  inner.write(head);
  // A broken connection is normal: the page connects again.
  pipeline(socket, inner, socket, () => inner.destroy());
});

web.on('error', cannotStart).listen(Number(PORT), HOST, () => {
  console.log(`The app runs at ${ORIGIN}`);
  accounts.printFirstInvitation(new URL(ORIGIN).href);
});
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => void sync.close().then(() => process.exit()));
}

function cannotStart(error: Error): never {
  console.error(`Cannot start (PORT=${PORT}, DATA=${DATA}): ${error.message}`);
  process.exit(1);
}
