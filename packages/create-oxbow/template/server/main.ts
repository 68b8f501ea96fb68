/** `npm start`: runs sync, the accounts and the backend. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createLogger, createServer } from '@oxbow/server';
import app from '../src/app/app.ts';
import { accountRoutes } from './account-routes.ts';
import { storeInFolder, storeInPostgres } from './account-store.ts';
import { openAccounts } from './accounts.ts';
import backend, { eraseData } from './backend.ts';
import { behindProxies, withoutProxy } from './client-address.ts';
import { ADMIN_URL_FILE, openDataFolder, SYNC } from './data-folder.ts';
import { limits } from './limits.ts';
import { printMail, smtpSender, verifySmtp } from './mail.ts';
import { ADMIN_HOST, ADMIN_TOKEN, DATA, ENGINE, PEER, PEER_HOST, SECRET } from './settings.ts';
import { HOST, MAIL_FROM, ORIGIN, PORT, PROXIES, SMTP_URL } from './settings.ts';
import { adminUrlOf, createWebServer } from './web.ts';

async function start(): Promise<void> {
  // This server has no HTTPS of its own, so an https origin means that a proxy is in front.
  const hasProxy = ORIGIN.startsWith('https:') || PROXIES !== undefined;
  const addressOf = hasProxy ? behindProxies(PROXIES?.split(',')) : withoutProxy;
  if (!SMTP_URL) {
    console.warn('SMTP_URL is not set, so addresses are not verified and emails are printed here.');
  }

  const { secret = '', adminToken } = ENGINE ? { secret: SECRET } : openDataFolder(DATA);
  const token = randomUUID();
  const { auth, authorize } = await openAccounts({
    baseURL: ORIGIN,
    store: ENGINE ? storeInPostgres(ENGINE, secret) : storeInFolder(DATA, secret),
    sendMail: SMTP_URL ? smtpSender(SMTP_URL, MAIL_FROM) : printMail,
    verifyMailServer: async () => SMTP_URL && verifySmtp(SMTP_URL),
    verifiesEmail: Boolean(SMTP_URL),
    reauthorize: (user) => sync.reauthorize(user),
    eraseData: (user) => eraseData({ url, token }, user),
  });

  const sync = createServer({
    app,
    ...(ENGINE
      ? { engine: { url: ENGINE, peer: PEER || undefined, peerHost: PEER_HOST || undefined } }
      : { data: join(DATA, SYNC) }),
    host: ADMIN_HOST || '127.0.0.1',
    ...(ADMIN_TOKEN ? { port: 8787, adminToken: ADMIN_TOKEN } : { port: 0, adminToken }),
    auth: { authorize },
    backendToken: token,
    calls: true,
    // Users whose network blocks WebSockets sync over HTTP instead.
    mountFallback: true,
    limits,
    dev: false,
    logger: createLogger({ level: 'warn' }),
    onFailure: fail,
  });
  const { url } = await sync.listen();
  if (!ENGINE) writeFileSync(join(DATA, ADMIN_URL_FILE), adminUrlOf(sync));

  const stopping = new AbortController();
  const backendEnded = backend({ url, token, signal: stopping.signal }).catch(fail);

  const web = createWebServer(sync, accountRoutes(auth, addressOf));
  web.on('error', fail);
  web.listen(Number(PORT), HOST, announceStart);

  // Ctrl-C just ends the process, which loses nothing. Listening for SIGINT would slow updates.
  process.once('SIGTERM', async () => {
    stopping.abort();
    await backendEnded;
    await sync.close();
    process.exit();
  });
}

function announceStart(): void {
  console.log(`The app runs at ${ORIGIN}`);
  // `systemctl start` waits for this message, which Node cannot send by itself.
  if (process.env.NOTIFY_SOCKET) {
    execFile('systemd-notify', ['--ready'], (error) => error && fail(error));
  }
}

function fail(error: Error): never {
  const place = ENGINE ? 'with ENGINE' : `DATA=${DATA}`;
  console.error(`The app stops (PORT=${PORT}, ${place}): ${error.message || error}`);
  process.exit(1);
}

start().catch(fail);
