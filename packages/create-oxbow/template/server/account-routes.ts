/** The HTTP routes under /api/auth/. better-auth handles all of them except the token route. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { fromNodeHeaders, toNodeHandler } from 'better-auth/node';
import type { Auth } from './accounts.ts';
import type { AddressOf } from './client-address.ts';
import { wasDeleted } from './lost-accounts.ts';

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
    // The rate limits rely on this header, so the client must not be able to choose its value.
    headers['x-forwarded-for'] = addressOf(request);
    if (url.split('?')[0] === '/api/auth/token') await sendToken(request, response);
    else await handleByBetterAuth(request, response);
  }

  /**
   * better-auth's own route answers 401 for any error, so a database restart would look as if
   * every session had ended. This route answers 401 only if the session is really gone.
   */
  async function sendToken(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { response: session, headers } = await auth.api.getSession({
      headers: fromNodeHeaders(request.headers),
      returnHeaders: true,
    });
    // Using a session extends it, and its cookie with it.
    response.setHeader('set-cookie', headers.getSetCookie());
    const { status, ...body } =
      session === null
        ? await whyNoSession(request)
        : { status: 200, token: headers.get('set-auth-jwt') };
    response.writeHead(status, { 'content-type': 'application/json' });
    response.end(JSON.stringify(body));
  }

  /** Tells an expired session (401) from an account that was deleted or lost (410). */
  async function whyNoSession({ url = '' }: IncomingMessage) {
    const user = new URLSearchParams(url.split('?')[1]).get('user');
    const { internalAdapter } = await auth.$context;
    if (user === null || (await internalAdapter.findUserById(user))) return { status: 401 };
    return { status: 410, isDeleted: await wasDeleted(internalAdapter, user) };
  }

  return (request: IncomingMessage, response: ServerResponse, next: () => void): void => {
    if (!request.url?.startsWith('/api/auth/')) return next();
    handle(request, response).catch((error: unknown) => {
      console.error('An account request failed:', error);
      if (response.headersSent) response.destroy();
      else response.writeHead(503).end();
    });
  };
}
