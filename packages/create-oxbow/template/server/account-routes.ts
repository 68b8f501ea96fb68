/** The HTTP routes below /api/auth/. All but the one for tokens are those of better-auth. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { fromNodeHeaders, toNodeHandler } from 'better-auth/node';
import type { Auth } from './accounts.ts';
import type { AddressOf } from './client-address.ts';

const BODY_BYTES_MAX = 10_000;

export function accountRoutes(auth: Auth, addressOf: AddressOf) {
  const handleByBetterAuth = toNodeHandler(auth);

  async function handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url = '', headers } = request;
    response.setHeader('cache-control', 'no-store');
    if (headers['transfer-encoding'] || Number(headers['content-length']) > BODY_BYTES_MAX) {
      response.writeHead(413).end();
      return;
    }
    // The rate limits count by this header, so it must not say whatever the client likes.
    headers['x-forwarded-for'] = addressOf(request);
    if (url.split('?')[0] === '/api/auth/token') await sendToken(request, response);
    else await handleByBetterAuth(request, response);
  }

  /**
   * The route of better-auth answers 401 for any error, so a restart of the database would look
   * like the end of all sessions. This one says 401 only if the session is really gone.
   */
  async function sendToken(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { response: session, headers } = await auth.api.getSession({
      headers: fromNodeHeaders(request.headers),
      returnHeaders: true,
    });
    // Using a session extends it, and its cookie with it.
    response.setHeader('set-cookie', headers.getSetCookie());
    const status = session === null ? await whyNoSession(request) : 200;
    response.writeHead(status, { 'content-type': 'application/json' });
    response.end(JSON.stringify({ token: headers.get('set-auth-jwt') }));
  }

  /** The page names its user, so that it learns whether signing in again can help. */
  async function whyNoSession({ url = '' }: IncomingMessage): Promise<401 | 410> {
    const user = new URLSearchParams(url.split('?')[1]).get('user');
    const { internalAdapter } = await auth.$context;
    const isDeleted = user !== null && (await internalAdapter.findUserById(user)) === null;
    return isDeleted ? 410 : 401;
  }

  return (request: IncomingMessage, response: ServerResponse, next: () => void): void => {
    if (!request.url?.startsWith('/api/auth/')) return next();
    handle(request, response).catch((error: unknown) => {
      console.error('A request for an account has failed:', error);
      if (response.headersSent) response.destroy();
      else response.writeHead(503).end();
    });
  };
}
