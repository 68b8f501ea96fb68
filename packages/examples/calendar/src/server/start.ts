/**
 * Starts everything of the production server except its page: sync, sign-in and feeds.
 * production.mjs mounts the result in the web server that serves the page.
 */
import { hash, randomUUID, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, type Authorize, type Logger, type OxbowServer } from '@oxbow/server';
import { CALLBACK_PATH, FEED_PATH, SIGN_IN_PATH, TOKEN_PATH } from '../addresses.js';
import { calendar } from '../app.js';
import { TEAM } from '../rights.js';
import { guardedCalendar } from './app.js';
import { noteAdminUrl, openDataFolder, revokeRemoved } from './data-folder.js';
import { feedText } from './feeds.js';
import { keepDeleting } from './old-bookings.js';
import { discover } from './provider.js';
import type { Settings } from './settings.js';
import { SignIn, type Answer } from './sign-in.js';

export { readEnvFile } from './env-file.js';
export { settingsOf } from './settings.js';

export interface Running extends Pick<OxbowServer, 'handleUpgrade' | 'close'> {
  /** Returns false if the request is for a file of the page. */
  handleRequest(request: IncomingMessage, response: ServerResponse): boolean;
}

export interface Surroundings {
  readonly logger: Logger;
  /** Called if the server cannot go on safely. */
  onFailure(error: Error): void;
}

const NOT_FOUND: Answer = { status: 404, body: 'Not found.' };

const digest = (text: string): Buffer => hash('sha256', text, 'buffer');

/** The libraries keep the useful part of a message in its cause, or in the provider's own words. */
function causeOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const said = 'error' in error ? ` (${String(error.error)})` : '';
  return error.message + said + (error.cause instanceof Error ? `: ${causeOf(error.cause)}` : '');
}

function send(response: ServerResponse, { status, headers, body }: Answer): void {
  response.writeHead(status, {
    'content-type': 'text/plain; charset=utf-8',
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    ...headers,
  });
  response.end(body);
}

export async function startCalendar(
  settings: Settings, { logger, onFailure }: Surroundings,
): Promise<Running> {
  const warn = (message: string, error: unknown): void =>
    logger.log('warn', 'calendar-problem', { message: `${message}: ${causeOf(error)}` });
  const folder = openDataFolder(settings.data);
  const signIn = new SignIn({ settings, key: Buffer.from(folder.sessionKey, 'hex'), warn });
  const authorize: Authorize = (token = '') =>
    (timingSafeEqual(digest(token), digest(folder.officeToken))
      ? { user: 'office', spaces: { [TEAM]: 'r' } } : signIn.authorize(token));

  const { adminToken, adminPort } = settings;
  const backendToken = randomUUID();
  const sync = createServer({
    app: guardedCalendar,
    data: folder.sync,
    ...(adminToken === undefined ? { port: 0, adminToken: folder.adminToken }
      : { port: adminPort, adminToken }),
    auth: { authorize },
    backendToken,
    peers: { file: folder.peersFile },
    mountFallback: true,
    dev: false,
    logger,
    onFailure,
  });
  const { url } = await sync.listen();
  noteAdminUrl(settings.data, url);

  const backend = await openReplica({
    app: calendar, user: 'backend', storage: memory(), sync: [server(url, { token: backendToken })],
  });
  const team = await backend.open(TEAM);
  revokeRemoved(folder.peersFile, await team.read((tx) => tx.member.all(), { timeoutMs: 60_000 }));
  const members = team.live((tx) => tx.member.all());
  members.subscribe(() => {
    try {
      revokeRemoved(folder.peersFile, members.get());
    } catch (cause) {
      onFailure(new Error(`Cannot update ${folder.peersFile}: ${causeOf(cause)}`, { cause }));
    }
  });

  discover(settings).catch((error: unknown) =>
    warn('Nobody can sign in yet. Check OIDC_ISSUER, and whether the provider is running', error));

  const { keepMonths } = settings;
  const stopDeleting = keepMonths === undefined ? undefined : keepDeleting(backend, keepMonths,
    (error) => warn('Old bookings could not be deleted. The next attempt is in a day', error));

  async function feed(owner: string, secret: string): Promise<Answer> {
    const body = await feedText(backend, settings, owner, secret);
    const headers = { 'content-type': 'text/calendar; charset=utf-8' };
    return body === undefined ? NOT_FOUND : { status: 200, headers, body };
  }

  async function health(): Promise<Answer> {
    await team.read(() => undefined);
    return { status: 200, body: 'OK' };
  }

  function route(request: IncomingMessage): Answer | Promise<Answer> | undefined {
    const href = settings.origin.origin + request.url;
    if (!request.url?.startsWith('/') || !URL.canParse(href)) return NOT_FOUND;
    const address = new URL(href);
    const path = address.pathname;
    if (request.method === 'POST') return path === TOKEN_PATH ? signIn.token(request) : undefined;
    if (request.method !== 'GET' && request.method !== 'HEAD') return undefined;
    if (path === SIGN_IN_PATH) return signIn.begin(request, address);
    if (path === CALLBACK_PATH) return signIn.finish(backend, request, address);
    if (path === '/healthz') return health();
    const [, owner, secret] = FEED_PATH.exec(path) ?? [];
    return owner === undefined || secret === undefined ? undefined : feed(owner, secret);
  }

  return {
    handleUpgrade: (request, socket, head) => sync.handleUpgrade(request, socket, head),
    handleRequest(request, response) {
      if (sync.handleRequest(request, response)) return true;
      // A site that had the page in a frame could steer an administrator's clicks.
      response.setHeader('content-security-policy', "frame-ancestors 'none'");
      const answer = route(request);
      if (answer === undefined) return false;
      Promise.resolve(answer).then((done) => send(response, done), (error: unknown) => {
        // The address stays out of the log, because it may be the secret of a feed.
        warn('A request has failed', error);
        send(response, { status: 503, body: 'The calendar cannot answer now. Try again shortly.' });
      });
      return true;
    },
    async close() {
      await stopDeleting?.();
      await backend.close().catch((error: unknown) => warn('The backend has lost work', error));
      await sync.close();
    },
  };
}
