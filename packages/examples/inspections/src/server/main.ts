/**
 * `npm run inspections`: starts sign-in, the sync server, two backends and the page, for this
 * machine only.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer as createWebServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname, join } from 'node:path';
import { parseArgs } from 'node:util';
import { createLogger, createServer, isWebSocketUpgrade } from '@oxbow/server';
import { contentType } from 'mime-types';
import { runBackend } from '../backend/backend.js';
import { AUDIENCE, openAccounts } from './accounts.js';
import { buildPage, type Files } from './build-page.js';
import { generate } from './demo-data.js';
import { withRules } from './rules.js';
import { mailTransport } from './transport.js';

const { values: flags } = parseArgs({
  options: {
    large: { type: 'boolean', default: false },
    'no-demo': { type: 'boolean', default: false },
    data: { type: 'string' },
    port: { type: 'string', default: '8775' },
    'sync-port': { type: 'string', default: '8788' },
    smtp: { type: 'string' },
    'summary-at': { type: 'string', default: '0 2 * * *' },
  },
});
const sites = flags.large ? 500 : 12;
const data = flags.data ?? `.tmp/inspections-${sites}`;
mkdirSync(data, { recursive: true });

const web = createWebServer({ shouldUpgradeCallback: isWebSocketUpgrade })
  .listen(Number(flags.port), '127.0.0.1');
await once(web, 'listening');
// reason: a TCP server that listens has an address with a port.
const origin = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;

const accounts = await openAccounts(join(data, 'accounts'), origin);
const sync = createServer({
  app: withRules,
  data: join(data, 'sync'),
  port: Number(flags['sync-port']),
  auth: { jwks: new URL('/api/auth/jwks', origin), issuer: origin, audience: AUDIENCE },
  // Reports read all spaces at one moment, which is in the past while they run.
  limits: { historyMs: 3_600_000 },
  mountFallback: true,
  logger: createLogger({ level: 'warn' }),
  dev: false,
  onFailure: () => process.exit(1),
});
const page: Files = new Map();
web.on('upgrade', (request, socket, head) => {
  if (!sync.handleUpgrade(request, socket, head)) socket.destroy();
});
web.on('request', (request, response) => {
  if (sync.handleRequest(request, response)) return;
  const [path = '/'] = (request.url ?? '/').split('?');
  if (!path.startsWith('/api/auth/')) return sendFile(path, response);
  accounts.answer(request, response).catch((error: unknown) => {
    console.error('A request to sign in has failed:', error);
    response.destroy();
  });
});
const stopping = new AbortController();
const backends: Promise<void>[] = [];
async function stop(): Promise<void> {
  stopping.abort();
  await Promise.all(backends);
  await sync.close();
  process.exit();
}
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => void stop());

const { url } = await sync.listen();
const generated = join(data, 'generated');
if (!existsSync(generated)) {
  console.log(`Generating ${sites} sites …`);
  const rows = await generate(url, accounts, sites);
  writeFileSync(generated, '');
  console.log(`Wrote ${rows} inspections and answers.`);
}
// In production each backend is a process on a machine of its own.
const transport = mailTransport(flags.smtp, join(data, 'mail'), (file) => {
  console.log(`  New mail:    ${file}`);
});
for (const name of ['backend-1', 'backend-2']) {
  backends.push(runBackend({
    name, url, token: () => accounts.backendToken(), signal: stopping.signal,
    post: { transport, pageUrl: `${origin}/`, addressOf: (user) => accounts.addressOf(user) },
    summaryAt: flags['summary-at'],
    onError: (error) => console.warn(`${name}:`, error),
  }));
}
const { people: { inspector, manager, viewer }, password } = accounts;
const demo = flags['no-demo'] ? undefined : { people: [inspector, manager, viewer], password };
const built = await buildPage(`${origin.replace('http', 'ws')}/sync`, demo);
for (const [path, content] of built) page.set(path, content);
console.log(`
  Inspections: ${origin}/
  Sync server: ${url}
  Accounts:    ${Object.values(accounts.people).map(({ email }) => email).join(', ')}
  Password:    ${accounts.password}
  Data:        ${data}   (Ctrl-C stops, the next start goes on from there)
`);

function sendFile(asked: string, response: ServerResponse): void {
  const path = asked === '/' ? '/index.html' : asked;
  const content = page.get(path);
  if (content === undefined) {
    response.writeHead(page.size === 0 ? 503 : 404).end();
    return;
  }
  const type = contentType(extname(path)) || 'application/octet-stream';
  response.writeHead(200, { 'content-type': type, 'cache-control': 'no-cache' }).end(content);
}
